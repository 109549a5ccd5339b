/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each script has its time of creation, which the host stores for each path. A session that exists
 * does not test a secret, so an outdated script would otherwise break the next login unnoticed.
 */
#include "target/tools/init/connect.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "target/base/deadline.h"
#include "target/base/json.h"
#include "target/base/memstream.h"
#include "target/config/config.h"

#define SETTINGS_MARK "@SETTINGS@"

/* clang-format off */
__asm__(".pushsection .rodata\n"
	".globl connect_ps1\n"
	"connect_ps1:\n"
	".incbin \"target/tools/init/connect.ps1\"\n"
	".byte 0\n"
	".popsection\n");
/* clang-format on */
extern const char connect_ps1[];

/* ---- Linux ----------------------------------------------------------------------------------- */

/* Prints a space and the text as one word of the shell. */
static void print_word(FILE *out, const char *text)
{
	(void)fputs(" '", out);
	for (; *text; text++)
		(void)(*text == '\'' ? fputs("'\\''", out) : fputc(*text, out));
	(void)fputc('\'', out);
}

static void print_words(FILE *out, const json_t *list)
{
	json_t *item;
	size_t i;

	json_array_foreach(list, i, item)
		print_word(out, json_string_value(item) ?: "");
}

static void print_node_key(FILE *out, const char *key, const char *value)
{
	if (!*value)
		return;
	(void)fprintf(out, " \\\n      -n node.session.auth.%s -v", key);
	print_word(out, value);
}

static void print_shell_login(FILE *out, const json_t *login)
{
	const json_t *auth = json_object_get(login, "auth");

	(void)fputs("for target in", out);
	print_words(out, json_object_get(login, "targets"));
	(void)fputs("; do\n  for portal in", out);
	print_words(out, json_object_get(login, "portals"));
	(void)fputs("; do\n"
		    "    prepare\n"
		    "    node -o update -n node.startup -v automatic",
		    out);
	print_node_key(out, "authmethod", *json_get_text(auth, "user") ? "CHAP" : "None");
	print_node_key(out, "username", json_get_text(auth, "user"));
	print_node_key(out, "password", json_get_text(auth, "secret"));
	print_node_key(out, "username_in", json_get_text(auth, "mutual_user"));
	print_node_key(out, "password_in", json_get_text(auth, "mutual_secret"));
	/* Status 15 means that the session exists, so the script can be run again. */
	(void)fputs("\n"
		    "    node --login || [ $? = 15 ] || status=1\n"
		    "  done\n"
		    "done\n",
		    out);
}

/* It runs in a subshell, so that a failure does not end a shell into which it is pasted. */
static void print_shell(FILE *out, const json_t *settings)
{
	const char *host = json_get_text(settings, "host");
	const json_t *logins = json_object_get(settings, "logins");
	json_t *login;
	size_t i;

	(void)fprintf(out, "# On %s as root; needs open-iscsi.\n", host);
	if (json_is_true(json_object_get(settings, "multipath")))
		(void)fputs("# Disks have several paths: set up multipathd first "
			    "(docs/multipath.md).\n",
			    out);
	(void)fprintf(
		out,
		"(\n"
		"set -e\n"
		"created=%llu status=0 known=\n"
		"systemctl enable --now iscsid\n"
		"iqn=$(sed -n 's/^InitiatorName=//p' /etc/iscsi/initiatorname.iscsi | tr A-Z a-z)\n"
		"for name in",
		(unsigned long long)json_get_int(settings, "created"));
	print_words(out, json_object_get(settings, "initiators"));
	/* On another host it would replace a good secret, and only the next login would fail. */
	(void)fputs("; do case $iqn in $name) known=yes ;; esac; done\n"
		    "[ -n \"$known\" ] || { echo \"this script is for $name, not $iqn\" >&2; exit "
		    "1; }\n"
		    "node() { iscsiadm -m node -T \"$target\" -p \"$portal\" \"$@\"; }\n"
		    "prepare() {\n"
		    "  stamp=/etc/iscsi/holdfast/$target/$portal\n"
		    "  if [ -s \"$stamp\" ] && [ \"$(cat \"$stamp\")\" -gt $created ]; then\n"
		    "    echo \"a newer script has run ($stamp): use 'holdfast host script'\" >&2; "
		    "exit 1\n"
		    "  fi\n"
		    "  mkdir -p \"${stamp%/*}\"; echo $created >\"$stamp\"\n"
		    "  node >/dev/null 2>&1 || node -o new\n"
		    "}\n",
		    out);
	json_array_foreach(logins, i, login)
		print_shell_login(out, login);
	(void)fputs("exit $status\n)\n", out);
}

/* ---- Windows --------------------------------------------------------------------------------- */

/* In ASCII, because PowerShell 5.1 would take some bytes of UTF-8 for quotation marks. */
static void print_powershell(FILE *out, const json_t *settings)
{
	const char *mark = strstr(connect_ps1, SETTINGS_MARK);

	assert(mark);
	(void)fwrite(connect_ps1, 1, (size_t)(mark - connect_ps1), out);
	(void)json_dumpf(settings, out, JSON_INDENT(2) | JSON_ENSURE_ASCII);
	(void)fputs(mark + strlen(SETTINGS_MARK), out);
}

/* ---- both ------------------------------------------------------------------------------------ */

static bool check_auth(const json_t *auth, const char *whose, bool windows, struct txn_error *e)
{
	static const char *const members[] = { "secret", "mutual_secret" };
	static const char advice[] = "'holdfast secret set --generate' makes one that fits";

	for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
		const json_t *secret = json_object_get(auth, members[i]);
		const char *text = json_string_value(secret);
		const size_t len = json_string_length(secret);

		if (!text)
			return txn_fail_advice(e, TXN_REFUSED, advice,
					       "the %s for %s is no text (expected UTF-8)",
					       members[i], whose);
		if (windows && len && (len < CHAP_SECRET_MIN || len > WINDOWS_SECRET_MAX))
			return txn_fail_advice(
				e, TXN_REFUSED, advice,
				"Windows cannot use the %s for %s (expected %d to %d bytes)",
				members[i], whose, CHAP_SECRET_MIN, WINDOWS_SECRET_MAX);
		if (!windows && len &&
		    (isspace((unsigned char)text[0]) || isspace((unsigned char)text[len - 1])))
			return txn_fail_advice(e, TXN_REFUSED, advice,
					       "open-iscsi cannot store the %s for %s (expected no "
					       "space at either end)",
					       members[i], whose);
	}
	return true;
}

static const char *first_text(const json_t *object, const char *list)
{
	return json_string_value(json_array_get(json_object_get(object, list), 0)) ?: "";
}

json_t *init_script(const json_t *logins, enum init_platform platform, struct txn_error *e)
{
	const bool windows =
		platform ? platform == INIT_HYPER_V
			 : strstr(first_text(logins, "initiators"), "com.microsoft") != NULL;
	const json_t *list = json_object_get(logins, "logins");
	bool multipath = !strcmp(json_get_text(logins, "deployment"), "gateways");
	json_t *login, *settings, *script;
	struct memstream m;
	size_t i;

	if (!json_array_size(list))
		txn_fail_advice(e, TXN_REFUSED,
				"use 'holdfast initiator allow' or 'holdfast lun map'",
				"no target admits %s", json_get_text(logins, "host"));
	json_array_foreach(list, i, login) {
		check_auth(json_object_get(login, "auth"), json_get_text(logins, "host"), windows,
			   e);
		multipath |= json_array_size(json_object_get(login, "portals")) > 1;
	}
	if (e->kind ||
	    (windows && !check_auth(json_object_get(logins, "discovery"), "discovery", true, e)))
		return NULL;
	settings = json_deep_copy(logins);
	json_put_bool(settings, "multipath", multipath);
	json_put_int(settings, "created", clock_get_ns(CLOCK_REALTIME) / 1000000);
	(windows ? print_powershell : print_shell)(memstream_open(&m), settings);
	script = json_pack("{s:s, s:s}", "extension", windows ? "ps1" : "sh", "text",
			   memstream_close(&m));
	free(m.text);
	json_decref(settings);
	return script;
}
