/* SPDX-License-Identifier: Apache-2.0 */
/* The values of the section `notifications`. Pure. */
#ifndef TARGET_CONFIG_NOTIFY_H
#define TARGET_CONFIG_NOTIFY_H

#include "target/config/config_schema.h"

schema_check text_is_mail_address, text_is_smtp_url, text_is_smtp_user, text_is_http_url;

#endif
