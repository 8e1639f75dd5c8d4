#include "console/watch/ui/remember.h"

#include "console/cli/home.h"
#include "common/config/ini_edit.h"
#include "console/text/words.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HISTORY_FILE "console_history"

static size_t list_changes(const struct remember *before, const struct remember *now,
			   struct ini_setting *ret_settings)
{
	size_t n = 0;

	if (strcmp(before->theme, now->theme) != 0)
		ret_settings[n++] = (struct ini_setting){"theme", now->theme};
	if (strcmp(before->view, now->view) != 0)
		ret_settings[n++] = (struct ini_setting){"view", now->view};
	if (strcmp(before->sort, now->sort) != 0 && now->sort[0])
		ret_settings[n++] = (struct ini_setting){"sort", now->sort};
	return n;
}

int remember_settings(const struct remember *before, const struct remember *now, struct err *e)
{
	struct ini_setting settings[3];
	size_t n = list_changes(before, now, settings);
	char found[PATH_MAX], path[PATH_MAX];
	struct console_conf conf;
	struct buf was, text;

	if (n == 0 || !home_settings(found, sizeof found))
		return 0;
	/* If the file is a symbolic link, for example into a repository, it stays one. */
	if (!realpath(found, path))
		memcpy(path, found, sizeof path);
	int rc = console_conf_load(path, &conf, e);
	if (rc)
		return rc;
	if (!home_make_dir(path))
		return err_sys(e, ERR_IO, errno, "cannot create the directory of %s", path);
	buf_init(&was, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	if (access(path, F_OK) == 0)
		rc = ini_edit_read(path, &was, e);
	if (rc == 0) {
		ini_edit_set(&text, buf_slice(&was), "console", settings, n);
		rc = ini_edit_write(path, &text, e);
	}
	buf_done(&was);
	buf_done(&text);
	return rc;
}

void remember_load_commands(struct edit_history *h)
{
	char path[PATH_MAX], line[EDIT_BYTES_MAX + 1];
	FILE *f = home_state(HISTORY_FILE, path, sizeof path) ? fopen(path, "re") : NULL;

	while (f && fgets(line, sizeof line, f)) {
		line[strcspn(line, "\n")] = 0;
		edit_history_add(h, line);
	}
	if (f)
		fclose(f);
}

void remember_save_commands(const struct edit_history *h)
{
	char path[PATH_MAX];

	if (h->n == 0 || !home_state(HISTORY_FILE, path, sizeof path) || !home_make_dir(path))
		return;
	/* The typed lines may contain secrets. */
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	FILE *f = fd >= 0 ? fdopen(fd, "w") : NULL;
	for (size_t i = 0; f && i < h->n; i++)
		if (!words_have_password(h->lines[i]))
			fprintf(f, "%s\n", h->lines[i]);
	if (f)
		fclose(f);
	else if (fd >= 0)
		close(fd);
}
