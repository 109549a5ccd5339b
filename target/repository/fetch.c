/* SPDX-License-Identifier: Apache-2.0 */
#include "target/repository/fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "target/base/json.h"
#include "target/base/spawn.h"
#include "target/base/utf8.h"
#include "target/recovery/copy.h"
#include "target/repository/client.h"

void fetch_close(struct fetch *f)
{
	if (!f->pid)
		return;
	close(f->link.in);
	if (*f->error) /* it may hang */
		kill(f->pid, SIGTERM);
	waitpid(f->pid, NULL, 0);
	close(f->errors);
	link_free(&f->link);
	f->pid = 0;
}

static int fail(struct fetch *f, int err, const char *why)
{
	char raw[sizeof(f->error)];

	(void)snprintf(raw, sizeof(raw), "%s: %s", f->to, why);
	utf8_printable(raw, f->error, sizeof(f->error));
	fetch_close(f);
	return err;
}

static int start_child(struct fetch *f)
{
	struct client_command c;
	int pair[2], err;
	char why[128];

	client_command(&c, f->to, f->key_dir);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return fail(f, -errno, strerror(errno));
	f->link = (struct link){ pair[0], pair[0], LINK_IDLE_MS };
	f->errors = memfd_create("holdfast-backup", MFD_CLOEXEC);
	if (f->errors < 0 || fcntl(pair[0], F_SETFL, O_NONBLOCK))
		err = -errno;
	else
		err = spawn_program(&f->pid, c.argv[0], (char *const *)c.argv, environ,
				    (int[]){ pair[1], pair[1], f->errors }, 3,
				    SPAWN_UNBLOCK_SIGNALS);
	close(pair[1]);
	if (!err)
		return 0;
	f->pid = 0;
	close(pair[0]);
	if (f->errors >= 0)
		close(f->errors);
	(void)snprintf(why, sizeof(why), "cannot run %.64s: %s", c.argv[0], strerror(-err));
	return fail(f, err, why);
}

/* Takes over the request. *value: that member of the answer, or NULL. */
static int exchange(struct fetch *f, json_t *request, const char *member, json_t **value)
{
	char errors[CLIENT_ERRORS_MAX];
	struct frame frame;
	json_t *answer;
	int err = link_send_json(&f->link, request) ?: link_receive(&f->link, &frame);

	if (err == -EPROTO)
		return fail(f, err, "the answer is not that of 'holdfast backup serve'");
	if (err) {
		client_errors(f->errors, errors);
		return fail(f, err, *errors ? errors : strerror(-err));
	}
	answer = frame_json(&frame);
	if (json_object_get(answer, "error"))
		err = fail(f, -EREMOTEIO, json_get_text(answer, "error"));
	else
		*value = json_incref(json_object_get(answer, member));
	json_decref(answer);
	return err;
}

static int connect_once(struct fetch *f)
{
	struct destination_address address;
	json_t *configs = NULL;
	int err;

	if (f->pid)
		return 0;
	*f->error = '\0';
	if (!text_destination(f->to, &address))
		return fail(f, -EINVAL, "not a destination (expected " DESTINATION_FORMS ")");
	err = start_child(f);
	if (!err)
		err = exchange(f,
			       json_pack("{s:s, s:i, s:s}", "op", "hello", "protocol",
					 LINK_PROTOCOL, "directory", address.directory),
			       "configs", &configs);
	f->has_configs = json_is_true(configs);
	json_decref(configs);
	return err;
}

/* Takes over the request. */
static int ask(struct fetch *f, json_t *request, const char *member, json_t **value)
{
	int err = connect_once(f);

	*value = NULL;
	err = err ?: exchange(f, json_incref(request), member, value);
	json_decref(request);
	return err || *value ? err : fail(f, -EPROTO, "its answer is incomplete");
}

int fetch_copies(struct fetch *f, json_t **entries)
{
	const int err = connect_once(f);

	*entries = NULL;
	if (!err && !f->has_configs)
		return fail(f, -EPROTONOSUPPORT,
			    "its version of Holdfast keeps no configuration copies");
	return err ?: ask(f, json_pack("{s:s}", "op", "config_list"), "copies", entries);
}

int fetch_copy(struct fetch *f, const char *file, json_t **copy)
{
	int err = ask(f, json_pack("{s:s, s:s}", "op", "config_read", "file", file), "copy", copy);

	if (err)
		return err;
	err = recovery_copy_check(*copy);
	if (!err)
		return 0;
	json_decref(*copy);
	*copy = NULL;
	return fail(f, err, "the copy is damaged, or needs a later version of Holdfast");
}

int fetch_luns(struct fetch *f, json_t **names)
{
	return ask(f, json_pack("{s:s}", "op", "luns"), "luns", names);
}

int fetch_versions(struct fetch *f, const char *lun, const char *uuid, json_t **versions)
{
	return ask(f, json_pack("{s:s, s:s, s:s}", "op", "list", "lun", lun, "uuid", uuid),
		   "versions", versions);
}
