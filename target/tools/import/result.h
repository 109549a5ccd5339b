/* SPDX-License-Identifier: Apache-2.0 */
/* What an import ends with: the configuration is checked, then printed. Main thread. */
#ifndef TARGET_IMPORT_RESULT_H
#define TARGET_IMPORT_RESULT_H

#include <stdbool.h>
#include <stdio.h>

#include "target/tools/import/import.h"
#include "target/tools/import/model.h"

/*
 * Checks the configuration as the daemon does. A target that Holdfast would refuse, alone or beside
 * those before it, becomes comments, with the reason as a remark.
 */
void import_check(struct import *im);

/*
 * Prints the configuration to out and the remarks to errors. If the source cannot be used, prints
 * only the reasons. command is what the user typed behind `holdfast`.
 */
enum import_result import_print(struct import *im, const char *command, FILE *out, FILE *errors);

/* Prints the targets that take[] has, without comments. */
void import_render(const struct import *im, const bool *take, FILE *out);

#endif
