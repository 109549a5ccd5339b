/* SPDX-License-Identifier: Apache-2.0 */
#include "target/init/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "target/config/config_check.h"
#include "target/config/config_look.h"
#include "target/init/connect.h"

#define CHANGE_ADVICE "change the running server with 'holdfast host add' or 'holdfast lun add'"

static bool check_absent(const char *path, const char *advice, struct txn_error *e)
{
	struct stat st;

	if (!lstat(path, &st))
		return txn_fail_advice(e, TXN_EXISTS, advice,
				       "%s exists, and 'init' replaces no file", path);
	return errno == ENOENT || txn_fail_advice(e, TXN_FILE, errno == EACCES ? "try sudo" : NULL,
						  "%s: %s", path, strerror(errno));
}

bool init_check_unused(const char *config, const char *control, struct txn_error *e)
{
	/* Its file may have been moved away, and its next reload would take the new one. */
	if (look_daemon(control))
		return txn_fail_advice(e, TXN_EXISTS, CHANGE_ADVICE, "holdfastd is running on %s",
				       control);
	return check_absent(
		config, "to start over, move it and the connect-* scripts away; or " CHANGE_ADVICE,
		e);
}

/* host NULL: the configuration. */
static json_t *text_of(const struct init_plan *p, const json_t *host)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	json_t *string;

	if (!out)
		abort();
	if (host)
		init_print_script(out, p, host);
	else
		init_print_config(out, p);
	if (fclose(out))
		abort();
	string = json_string(text);
	free(text);
	return string;
}

json_t *init_files(const struct init_plan *p, const char *config)
{
	json_t *files = json_pack("[{s:s, s:o}]", "path", config, "text", text_of(p, NULL)), *host;
	const char *slash = strrchr(config, '/');
	const int dir_len = slash ? (int)(slash + 1 - config) : 0;
	size_t i;

	json_array_foreach(p->hosts, i, host) {
		json_t *path = json_sprintf("%.*sconnect-%s.%s", dir_len, config,
					    init_text(host, "name"), init_script_extension(p));

		json_array_append_new(
			files, json_pack("{s:o, s:o}", "path", path, "text", text_of(p, host)));
	}
	return files;
}

static bool write_text(int fd, const json_t *file)
{
	return !fchmod(fd, 0600) && dprintf(fd, "%s", init_text(file, "text")) >= 0 && !fsync(fd);
}

/* Drops "FILE:LINE: " from the messages about a file that nobody can look at. */
static json_t *without_places(const char *messages, const char *file)
{
	json_t *lines = txn_lines(messages), *line;
	size_t i;

	json_array_foreach(lines, i, line) {
		const char *text = json_string_value(line);

		if (!strncmp(text, file, strlen(file))) {
			text += strlen(file);
			json_array_set_new(lines, i,
					   json_string(text + strspn(text, ":0123456789 ")));
		}
	}
	return lines;
}

static bool check_config(const json_t *file, json_t **warnings, struct txn_error *e)
{
	const int fd = memfd_create("holdfast.yaml", MFD_CLOEXEC);
	char path[32], *messages = NULL;
	size_t len = 0;
	FILE *errors = open_memstream(&messages, &len);
	struct config *c;

	if (!errors || fd < 0 || !write_text(fd, file))
		abort();
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	c = config_load(path, CONFIG_LOOK, errors);
	close(fd);
	if (fclose(errors))
		abort();
	if (c)
		*warnings = without_places(messages, path);
	else
		txn_fail_details(e, TXN_INVALID, "nothing was written",
				 without_places(messages, path));
	config_free(c);
	free(messages);
	return !e->kind;
}

bool init_check(const json_t *files, json_t **warnings, struct txn_error *e)
{
	json_t *file;
	size_t i;

	*warnings = NULL;
	json_array_foreach(files, i, file) {
		if (!check_absent(init_text(file, "path"),
				  "remove the connect-* scripts of an earlier 'init'", e))
			return false;
	}
	return check_config(json_array_get(files, 0), warnings, e);
}

static bool cannot_create(struct txn_error *e, const char *path)
{
	return txn_fail(e, TXN_FILE, "cannot create %s: %s", path, strerror(errno));
}

bool init_create(const json_t *files, struct txn_error *e)
{
	char *dir = path_dir(init_text(json_array_get(files, 0), "path"));
	size_t created = 0;
	int fd;

	if (mkdir(dir, 0700) && errno != EEXIST)
		cannot_create(e, dir);
	while (!e->kind && created < json_array_size(files)) {
		const json_t *file = json_array_get(files, created);

		fd = open(init_text(file, "path"), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (fd < 0 || !write_text(fd, file))
			cannot_create(e, init_text(file, "path"));
		if (fd >= 0) {
			created++;
			close(fd);
		}
	}
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd))
		cannot_create(e, dir);
	if (fd >= 0)
		close(fd);
	while (e->kind && created--)
		unlink(init_text(json_array_get(files, created), "path"));
	free(dir);
	return !e->kind;
}
