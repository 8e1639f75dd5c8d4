#include "agent/startup/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* systemd sets INVOCATION_ID for the processes of a unit. */
static int cannot(const char *verb, const char *path, struct err *e)
{
	if (errno == EROFS && getenv("INVOCATION_ID"))
		return err_set(
			e, ERR_IO,
			"cannot %s %s: the file system is read-only, or the systemd unit's sandbox "
			"makes it so; add the data directory to ReadWritePaths with 'systemctl "
			"edit'",
			verb, path);
	return err_sys(e, ERR_IO, errno, "cannot %s %s", verb, path);
}

int lock_data(const struct agent_conf *conf, struct err *e)
{
	char path[CONF_PATH_MAX + 32], owner[32] = "";

	if (mkdir(conf->data, 0700) < 0 && errno != EEXIST)
		return cannot("create the data directory", conf->data, e);
	snprintf(path, sizeof path, "%s/lock", conf->data);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return cannot("open", path, e);
	if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno != EWOULDBLOCK)
			return err_sys(e, ERR_IO, errno, "cannot lock %s", path);
		ssize_t n = read(fd, owner, sizeof owner - 1);
		owner[n > 0 ? strcspn(owner, "\n") : 0] = 0;
		return err_set(e, ERR_REFUSED,
			       "another agent (pid %s) is using the data directory %s",
			       owner[0] ? owner : "unknown", conf->data);
	}
	/* The pid is only information for people, so a full disk is no error. */
	if ((ftruncate(fd, 0) < 0 || dprintf(fd, "%d\n", (int)getpid()) < 0) && errno != ENOSPC)
		return err_sys(e, ERR_IO, errno, "cannot write %s", path);
	return 0;
}
