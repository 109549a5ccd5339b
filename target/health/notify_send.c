/* SPDX-License-Identifier: Apache-2.0 */
#include "target/health/notify_send.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "target/base/json.h"
#include "target/base/random.h"
#include "target/config/config.h"
#include "target/config/config_notify.h"
#include "target/snapshot/command.h"

enum {
	COMMAND_MS = 30000,
	CURL_S = 25,	  /* so that curl can say what it was waiting for */
	BODY_MAX = 12000, /* bytes; curl limits the length of an option, with its escapes */
};

const char *const notify_channel_names[] = { "command", "mail", "webhook" };

bool notify_is_configured(const struct config *cfg, enum notify_channel channel)
{
	if (channel == NOTIFY_COMMAND)
		return cfg->notify;
	return channel == NOTIFY_MAIL ? cfg->notifications.nmail_to > 0
				      : cfg->notifications.webhook[0] != '\0';
}

/* ---- curl's options -------------------------------------------------------------------------- */

/* escape: what precedes a quote or a backslash. */
static void put_escaped(FILE *out, const char *text, const char *escape)
{
	for (; *text; text++) {
		if (*text == '\n')
			(void)fputs("\\r\\n", out);
		else
			(void)fprintf(out, "%s%c", strchr("\"\\", *text) ? escape : "", *text);
	}
}

/* The value is the concatenation of the other arguments. */
#define OPTION(out, name, ...) put_option(out, name, (const char *const[]){ __VA_ARGS__, NULL })

static void put_option(FILE *out, const char *name, const char *const *parts)
{
	(void)fprintf(out, "%s = \"", name);
	for (; *parts; parts++)
		put_escaped(out, *parts, "\\");
	(void)fputs("\"\n", out);
}

static const char *sender(const struct config_notifications *c)
{
	char why[64];

	if (c->mail_from)
		return c->mail_from;
	return c->user && text_is_mail_address(c->user, why, sizeof(why)) ? c->user : c->mail_to[0];
}

static void put_headers(FILE *out, const struct config_notifications *c, const char *subject)
{
	const time_t now = time(NULL);
	char date[64], id[24];
	struct tm tm;

	(void)strftime(date, sizeof(date), "%a, %d %b %Y %T +0000", gmtime_r(&now, &tm));
	(void)snprintf(id, sizeof(id), "%016llx", random_u64());
	OPTION(out, "header", "From: Holdfast <", sender(c), ">");
	OPTION(out, "header", "Date: ", date);
	OPTION(out, "header", "Message-ID: <", id, strchr(sender(c), '@'), ">");
	OPTION(out, "header", "Subject: ", subject);
	OPTION(out, "header", "Auto-Submitted: auto-generated");
	(void)fputs("header = \"To:", out);
	for (unsigned i = 0; i < c->nmail_to; i++)
		(void)fprintf(out, "%s %s", i ? ",\\r\\n" : "", c->mail_to[i]);
	(void)fputs("\"\n", out);
}

static void put_mail(FILE *out, const struct config_notifications *c, const struct notification *n,
		     const char *body)
{
	OPTION(out, "url", c->smtp);
	OPTION(out, "mail-from", sender(c));
	for (unsigned i = 0; i < c->nmail_to; i++)
		OPTION(out, "mail-rcpt", c->mail_to[i]);
	/* A deleted mailbox must not keep alerts from the others, but a test should find it. */
	if (strcmp(n->state, "TEST") != 0)
		(void)fputs("mail-rcpt-allowfails\n", out);
	if (c->user || c->starttls)
		(void)fputs("ssl-reqd\n", out);
	if (c->user)
		OPTION(out, "user", c->user, ":", c->password);
	put_headers(out, c, n->summary);
	/* The text is quoted twice: for --form, and for --config. */
	(void)fputs("form = \"=\\\"", out);
	put_escaped(out, body, "\\\\\\");
	(void)fputs("\\\";type=text/plain;charset=utf-8;encoder=quoted-printable\"\n", out);
}

/* Returns false if memory is out. */
static bool put_webhook(FILE *out, const char *url, const struct notification *n, const char *body)
{
	json_t *o = json_pack("{s:o, s:s, s:s, s:s++}", "host", json_text(n->host), "state",
			      n->state, "summary", n->summary, "text", n->summary, "\n\n", body);
	char *document = o ? json_line(o, JSON_COMPACT) : NULL;

	json_decref(o);
	if (!document)
		return false;
	OPTION(out, "url", url);
	OPTION(out, "header", "Content-Type: application/json");
	OPTION(out, "data-raw", document);
	free(document);
	return true;
}

/* A new string, or NULL. */
static json_t *shortened(const char *body)
{
	const char *end;

	if (strlen(body) <= BODY_MAX)
		return json_text(body);
	end = memrchr(body, '\n', BODY_MAX);
	return json_sprintf("%.*s\n... see 'holdfast status'\n", end ? (int)(end - body) : 0, body);
}

/* The caller wipes and frees the result. NULL: memory is out. */
static char *curl_options(const struct config_notifications *c, enum notify_channel channel,
			  const struct notification *n)
{
	json_t *body = shortened(n->body);
	char *text = NULL;
	size_t len;
	FILE *out = body ? open_memstream(&text, &len) : NULL;
	bool complete = true;

	if (out) {
		(void)fprintf(out, "silent\nshow-error\ngloboff\nmax-time = %d\n", CURL_S);
		OPTION(out, "output", "/dev/null");
		OPTION(out, "write-out", "%{response_code}");
		if (c->ca_file)
			OPTION(out, "cacert", c->ca_file);
		if (channel == NOTIFY_MAIL)
			put_mail(out, c, n, json_string_value(body));
		else
			complete = put_webhook(out, c->webhook, n, json_string_value(body));
		complete &= !ferror(out);
		complete &= !fclose(out);
	}
	json_decref(body);
	if (complete)
		return text;
	free(text);
	return NULL;
}

/* ---- sending --------------------------------------------------------------------------------- */

static int run_curl(struct snapshot_command *c, enum notify_channel channel,
		    struct snapshot_error *e)
{
	struct snapshot_error cause;
	int err;

	c->key = "curl";
	c->text = "exec curl --disable --config -";
	err = snapshot_command_run(c, &cause);
	if (err)
		return snapshot_fail(
			e, err, "failed", NULL, "the notification by %s has failed: %s",
			notify_channel_names[channel], strstr(cause.text, "curl: ") ?: cause.text);
	/* --fail would take a redirection for a success. */
	if (channel == NOTIFY_WEBHOOK && c->output[0] != '2')
		return snapshot_fail(e, -EIO, "failed", NULL,
				     "the notification by webhook has failed: HTTP status %.3s",
				     c->output);
	return 0;
}

int notify_send(const struct config *cfg, enum notify_channel channel, const struct notification *n,
		const atomic_bool *cancel, struct snapshot_error *e)
{
	struct snapshot_command c = { .key = "notify",
				      .text = cfg->notify,
				      .state = n->state,
				      .summary = n->summary,
				      .input = n->body,
				      .timeout_ms = COMMAND_MS,
				      .cancel = cancel };
	char *options;
	int err;

	if (channel == NOTIFY_COMMAND)
		return snapshot_command_run(&c, e);
	options = curl_options(&cfg->notifications, channel, n);
	if (!options)
		return snapshot_fail(e, -ENOMEM, "internal", NULL, "no memory for a notification");
	c.input = options;
	err = run_curl(&c, channel, e);
	explicit_bzero(options, strlen(options));
	free(options);
	return err;
}
