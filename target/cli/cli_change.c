/* SPDX-License-Identifier: Apache-2.0 */
#include "target/cli/cli_change.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "target/cli/cli_ask.h"
#include "target/cli/cli_prompt.h"
#include "target/cli/cli_show.h"
#include "target/cli/cli_table.h"
#include "target/edit/edit_diff.h"

static const char as_before[] = "holdfast: %s is again as it was before this command\n";

void cli_change_note(struct cli_change *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->note, sizeof(c->note), fmt, ap);
	va_end(ap);
}

bool cli_change_fail(struct cli_change *c, int status, const char *fmt, ...)
{
	va_list ap;

	fputs("holdfast: ", stderr);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputc('\n', stderr);
	c->status = status;
	return false;
}

bool cli_change_odd(struct cli_change *c)
{
	if (!c->edit.line)
		return cli_change_fail(c, 1, "%s: %s", c->file.path, c->edit.why);
	return cli_change_fail(c, 1, "%s:%u: %s", c->file.path, c->edit.line, c->edit.why);
}

/* ---- the daemon ------------------------------------------------------------------------------ */

/* Replaces a file's name in all texts of an answer. */
static void rename_in(json_t *j, const char *from, const char *to)
{
	const char *text = json_string_value(j), *at, *key;
	json_t *v;
	size_t i;

	json_object_foreach(j, key, v)
		rename_in(v, from, to);
	json_array_foreach(j, i, v)
		rename_in(v, from, to);
	while (text && *from && (at = strstr(text, from))) {
		char *new;

		if (asprintf(&new, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from)) < 0)
			abort();
		json_string_set(j, new);
		free(new);
		text = json_string_value(j);
	}
}

json_t *cli_change_ask(struct cli_change *c, json_t *rq)
{
	json_t *answer = cli_ask(c->args->socket, rq), *result = NULL;

	json_decref(rq);
	snprintf(c->code, sizeof(c->code), "%s", json_string_value(cli_at(answer, "code")) ?: "");
	/* It is about the new text, which nobody has to correct. */
	if (*cli_file_new(&c->file) && !strcmp(c->code, "invalid"))
		json_object_set_new(answer, "hint",
				    json_string("nothing was changed; the lines are those that the "
						"file would have had"));
	if (answer) {
		rename_in(answer, cli_file_new(&c->file), c->file.path);
		rename_in(answer, cli_file_new(&c->also), c->also.path);
		result = cli_result(answer);
		json_incref(result);
		json_decref(answer);
	}
	if (!result)
		c->status = 1;
	return result;
}

static json_t *reload(struct cli_change *c, bool dry_run, bool force)
{
	return cli_change_ask(c, json_pack("{s:s, s:b, s:b}", "cmd", "reload", "dry_run", dry_run,
					   "force", force));
}

/* ---- a change -------------------------------------------------------------------------------- */

/* Opens the file that the daemon was started with. */
static bool open_file(struct cli_change *c)
{
	json_t *status = cli_change_ask(c, json_pack("{s:s}", "cmd", "status"));
	const char *name = json_string_value(cli_at(status, "config"));
	char path[PATH_MAX];

	if (!name) {
		json_decref(status);
		return false;
	}
	if (*name == '/')
		snprintf(path, sizeof(path), "%s", name);
	else
		snprintf(path, sizeof(path), "/proc/%lld/cwd/%s",
			 (long long)json_integer_value(cli_at(status, "pid")), name);
	json_decref(status);
	if (cli_file_open(&c->file, path, true))
		return true;
	c->status = 1;
	return false;
}

/* A reload would also apply what somebody else is still writing. */
static bool is_applied(struct cli_change *c)
{
	json_t *now = reload(c, true, true);
	bool good = now && !json_array_size(cli_at(now, "changes"));

	c->unfinished = json_incref(cli_at(now, "unfinished"));
	json_decref(now);
	/* It refuses a file that has no more what hosts use. */
	if (good || (*c->code && strcmp(c->code, "refused") != 0))
		return good;
	return cli_change_fail(
		c, 1,
		"%s has changes that the daemon has not applied: see 'holdfast reload "
		"--dry-run'. Apply them with 'holdfast reload' or undo them, then try "
		"again",
		c->file.path);
}

static void print_texts(json_t *texts)
{
	char text[1024];
	json_t *v;
	size_t i;

	json_array_foreach(texts, i, v)
		fprintf(stderr, "holdfast: %s\n", cli_text(v, CLI_TEXT, text, sizeof(text)));
}

bool cli_change_unserved(const struct cli_change *c, json_t *result)
{
	json_t *name;
	size_t i;

	json_array_foreach(cli_at(result, "unserved"), i, name)
		if (c->must_serve && !strcmp(json_string_value(name) ?: "", c->must_serve))
			return true;
	return false;
}

/* Takes over the result of a dry run. Returns it, or NULL after a message. */
static json_t *check_served(struct cli_change *c, json_t *result)
{
	if (!cli_change_unserved(c, result))
		return result;
	print_texts(cli_at(result, "warnings"));
	json_decref(result);
	cli_change_fail(c, 1, "nothing was changed; add --force if the disk comes later");
	return NULL;
}

/*
 * The daemon was given --force because the command is meant to end sessions. That covers no other
 * effect. Takes over result. Returns it, or NULL after a message.
 */
static json_t *check_confirmed(struct cli_change *c, json_t *result)
{
	json_t *reasons = json_array(), *e;
	size_t i;

	json_array_foreach(c->ends_sessions ? cli_at(result, "effects") : NULL, i, e) {
		if (!strcmp(json_string_value(cli_at(e, "effect")) ?: "", "shut_out"))
			json_object_set_new(e, "force", json_false());
		if (json_is_true(cli_at(e, "force")) && !c->args->force && !c->args->dry_run)
			json_array_append(reasons, cli_at(e, "text"));
	}
	print_texts(reasons);
	if (json_array_size(reasons)) {
		cli_change_fail(c, 1, "nothing was changed; add --force if you mean it");
		json_decref(result);
		result = NULL;
	}
	json_decref(reasons);
	return result;
}

/* Writes the new text beside the file and has the daemon check it. Returns what it would do. */
static json_t *try_beside(struct cli_change *c)
{
	if (!cli_file_write(&c->file, c->edit.text.data, c->edit.text.len)) {
		c->status = 1;
		return NULL;
	}
	/* A dry run also shows what needs --force. */
	return cli_change_ask(c, json_pack("{s:s, s:b, s:b, s:s}", "cmd", "reload", "dry_run", 1,
					   "force",
					   c->args->force || c->args->dry_run || c->ends_sessions,
					   "file", cli_file_new(&c->file)));
}

/*
 * A disk may not be able to do what the file says now, such as to grow. Then the old text is right.
 * Takes over result. Returns it, or NULL after a message.
 */
static json_t *check_done(struct cli_change *c, struct cli_file *f, json_t *result)
{
	if (!c->done || c->done(c, result))
		return result;
	if (!c->must_serve) /* that has said why */
		print_texts(cli_at(result, "warnings"));
	json_decref(result);
	c->status = 1;
	if (cli_file_undo(f)) {
		json_decref(reload(c, false, true));
		fprintf(stderr, as_before, f->path);
	}
	return NULL;
}

/* Gives the new text its name and has the daemon apply it. Returns what it did. */
static json_t *apply(struct cli_change *c)
{
	struct cli_file *f = c->secret_file ? &c->also : &c->file;
	json_t *result;

	if (!cli_file_replace(f)) {
		c->status = 1;
		return NULL;
	}
	result = reload(c, false, c->args->force || c->ends_sessions);
	if (!result && (!*c->code || !strcmp(c->code, "timeout")))
		fprintf(stderr,
			"holdfast: %s has the change, and 'holdfast reload' applies it if the "
			"daemon has not done so yet\n",
			f->path);
	else if (!result && cli_file_undo(f))
		fprintf(stderr, as_before, f->path);
	return result ? check_done(c, f, result) : NULL;
}

static void show(const struct cli_change *c, json_t *result, const char *diff)
{
	if (c->args->json) {
		json_object_set_new(result, "dry_run", json_boolean(c->args->dry_run));
		json_object_set_new(result, "diff", json_string(diff));
		json_object_set_new(result, "note", *c->note ? json_string(c->note) : json_null());
		cli_show_json(stdout, result);
		return;
	}
	if (*c->note)
		printf("%s\n", c->note);
	if (c->args->dry_run && *diff)
		printf("%s\n%s\n", c->file.path, diff);
	if (*diff || !*c->note)
		cli_show_reload(stdout, result);
}

/* The command has made its change, or found that there is nothing to do. */
static void finish(struct cli_change *c, const struct edit *before)
{
	char *diff = edit_diff(before, &c->edit);
	json_t *result;

	if (*diff)
		result = check_confirmed(c, check_served(c, try_beside(c)));
	else
		result = json_pack("{s:s, s:[], s:[], s:[], s:[], s:[], s:o}", "file", c->file.path,
				   "changes", "restart", "effects", "warnings", "unserved",
				   "unfinished", json_incref(c->unfinished) ?: json_array());
	if (*diff && result && !c->args->dry_run) {
		json_decref(result);
		result = apply(c);
	}
	if (result)
		show(c, result, c->secret_file ? "" : diff);
	if (result && !c->args->dry_run) {
		fflush(stdout);
		if (cli_show_unfinished(result) && c->must_finish)
			c->status = 1;
		else if (c->verify)
			c->verify(c);
	}
	json_decref(result);
	free(diff);
}

static void attempt(struct cli_change *c, cli_change_fn *fn)
{
	struct edit before;

	c->file.fd = c->file.dir = c->also.fd = c->also.dir = -1;
	if (open_file(c) && is_applied(c)) {
		if (!edit_open(&before, c->file.old, c->file.old_len)) {
			c->edit = before; /* the reason */
			cli_change_odd(c);
		} else {
			edit_open(&c->edit, c->file.old, c->file.old_len);
			if (fn(c))
				finish(c, &before);
			edit_close(&before);
			edit_close(&c->edit);
		}
	}
	json_decref(c->unfinished);
	cli_file_close(&c->file);
	cli_file_close(&c->also);
}

int cli_change(const struct cli_args *args, cli_change_fn *fn)
{
	struct cli_change c = { .args = args };
	char *secret;

	attempt(&c, fn);
	if (!c.prompt)
		return c.status;
	secret = cli_prompt_secret(args->n > 1 ? args->v[1] : NULL, c.prompt);
	if (!secret)
		return 1;
	c = (struct cli_change){ .args = args, .secret = secret };
	attempt(&c, fn);
	explicit_bzero(secret, strlen(secret));
	free(secret);
	return c.status;
}
