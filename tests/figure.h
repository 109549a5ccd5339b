/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measured times and rates. They depend on the machine, so no test judges them: `make bench` runs
 * the tests that report them one at a time, and prints each figure beside its aim.
 * tests/figure.sh is the same for scripts.
 */
#ifndef TESTS_FIGURE_H
#define TESTS_FIGURE_H

#include <stdio.h>
#include <stdlib.h>

enum figure_bound { FIGURE_MAX, FIGURE_MIN };

/*
 * Reports a value whose aim is at most (FIGURE_MAX) or at least (FIGURE_MIN) `aim`. Appends one
 * line to the file $HF_FIGURES, if that is set; aborts if it cannot. Any thread.
 */
static inline void figure(const char *name, double value, const char *unit, enum figure_bound bound,
			  double aim)
{
	const char *path = getenv("HF_FIGURES");
	FILE *f;

	if (!path || !*path)
		return;
	f = fopen(path, "ae");
	if (!f ||
	    fprintf(f, "%s\t%g\t%s\t%s\t%g\n", name, value, unit,
		    bound == FIGURE_MAX ? "max" : "min", aim) < 0 ||
	    fclose(f)) {
		perror(path);
		abort();
	}
}

#endif
