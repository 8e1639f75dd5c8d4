#include "console/cluster/logs/log_older.h"

#include "console/cluster/control/control.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Matches "droverd.log.1" and "droverd.log-20260131". */
static bool is_older(const char *name)
{
	size_t n = strlen(CONTROL_LOG_FILE);

	if (strncmp(name, CONTROL_LOG_FILE, n) != 0 || (name[n] != '.' && name[n] != '-'))
		return false;
	const char *number = name + n + 1;
	return number[0] && strspn(number, "0123456789") == strlen(number);
}

static DIR *open_dir(const struct conf_node *node)
{
	char path[CONF_PATH_MAX + 32];

	if (!conf_is_here(node))
		return NULL;
	control_path(node, "", path, sizeof path);
	return opendir(path);
}

int log_older_add(struct log_stream *m, const struct conf_node *node, uint64_t last_lines,
		  struct err *e)
{
	DIR *d = open_dir(node);
	const struct dirent *entry;
	int rc = 0;

	while (d && rc == 0 && (entry = readdir(d))) {
		int fd = is_older(entry->d_name)
				 ? openat(dirfd(d), entry->d_name, O_RDONLY | O_CLOEXEC)
				 : -1;
		if (fd >= 0)
			rc = log_stream_add_older(m, node, fd, last_lines, 0, e);
	}
	if (d)
		closedir(d);
	return rc;
}

void log_older_rest(struct log_stream *m, const struct conf_node *node, off_t from)
{
	DIR *d = open_dir(node);
	const struct dirent *entry;
	struct stat st, newest = {0};
	int fd = -1;

	while (d && (entry = readdir(d))) {
		int other = is_older(entry->d_name)
				    ? openat(dirfd(d), entry->d_name, O_RDONLY | O_CLOEXEC)
				    : -1;
		if (other < 0)
			continue;
		/* If the log was truncated by hand, no older part is larger than `from`. */
		bool newer = fstat(other, &st) == 0 && st.st_size > from &&
			     (st.st_mtim.tv_sec > newest.st_mtim.tv_sec ||
			      (st.st_mtim.tv_sec == newest.st_mtim.tv_sec &&
			       st.st_mtim.tv_nsec >= newest.st_mtim.tv_nsec));
		if (newer) {
			int last = fd;
			fd = other;
			other = last;
			newest = st;
		}
		if (other >= 0)
			close(other);
	}
	if (d)
		closedir(d);
	if (fd >= 0)
		log_stream_add_older(m, node, fd, UINT64_MAX, from, NULL);
}

void log_older_remove(const struct conf_node *node)
{
	DIR *d = open_dir(node);
	const struct dirent *entry;

	while (d && (entry = readdir(d))) {
		if (is_older(entry->d_name))
			unlinkat(dirfd(d), entry->d_name, 0);
	}
	if (d)
		closedir(d);
}
