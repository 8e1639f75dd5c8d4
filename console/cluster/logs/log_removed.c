#include "console/cluster/logs/log_removed.h"

#include "console/cluster/control/control.h"
#include "console/cluster/logs/log_older.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATH_BYTES (CONF_PATH_MAX + 300)

static int write_all(struct log_stream *m, const char *path, struct err *e)
{
	FILE *f = fopen(path, "we");
	struct log_record r;

	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", path);
	while (log_stream_next(m, false, &r))
		fprintf(f, "%s\n", r.line);
	bool failed = ferror(f);
	return fclose(f) || failed ? err_sys(e, ERR_IO, errno, "%s", path) : 0;
}

int log_removed_save(const struct cluster_conf *conf, const struct conf_node *node, struct err *e)
{
	struct log_stream *m = log_stream_new(&(struct log_filter){.events = true});
	const struct control_log all = {.lines = UINT64_MAX};
	char path[PATH_BYTES];
	int fd;

	if (!m)
		return err_set(e, ERR_NOMEM, "out of memory reading the log");
	size_t n = (size_t)snprintf(path, sizeof path, "%s/" LOG_REMOVED_DIR, conf->dir);
	mkdir(path, 0700);
	snprintf(path + n, sizeof path - n, "/%u-%s.log", node->id, node->name);
	int rc = control_of(node)->open_log(node, &all, &fd, e);
	if (rc == 0)
		rc = log_stream_add(m, node, fd, UINT64_MAX, e);
	if (rc == 0)
		rc = log_older_add(m, node, UINT64_MAX, e);
	if (rc == 0)
		rc = write_all(m, path, e);
	log_stream_free(m);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int is_saved_log(const struct dirent *entry)
{
	return fnmatch("[0-9]*-*.log", entry->d_name, 0) == 0;
}

static int add_file(struct log_stream *m, const char *dir, const char *file,
		    struct conf_node *ret_node, struct err *e)
{
	const char *name = strchr(file, '-') + 1;
	char path[PATH_BYTES];

	ret_node->id = (uint32_t)strtoul(file, NULL, 10);
	snprintf(ret_node->name, sizeof ret_node->name, "%.*s", (int)strlen(name) - 4, name);
	snprintf(path, sizeof path, "%s/%s", dir, file);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd < 0 ? err_sys(e, ERR_IO, errno, "%s", path)
		      : log_stream_add_older(m, ret_node, fd, UINT64_MAX, 0, e);
}

int log_removed_add(struct log_stream *m, const struct cluster_conf *conf,
		    struct conf_node **ret_nodes, struct err *e)
{
	char dir[CONF_PATH_MAX + sizeof LOG_REMOVED_DIR];
	struct dirent **files;

	snprintf(dir, sizeof dir, "%s/" LOG_REMOVED_DIR, conf->dir);
	int n = scandir(dir, &files, is_saved_log, alphasort);
	if (n < 0)
		return errno == ENOENT ? 0 : err_sys(e, ERR_IO, errno, "%s", dir);
	*ret_nodes = calloc((size_t)n + 1, sizeof **ret_nodes);
	int rc = *ret_nodes ? 0 : err_set(e, ERR_NOMEM, "out of memory reading the logs");
	for (int i = 0; i < n; i++) {
		if (rc == 0)
			rc = add_file(m, dir, files[i]->d_name, *ret_nodes + i, e);
		free(files[i]);
	}
	free(files);
	return rc;
}
