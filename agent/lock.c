#include "agent/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

int lock_data(const struct agent_conf *conf, struct err *e)
{
	char path[CONF_PATH_MAX + 32], owner[32] = "";

	if (mkdir(conf->data, 0700) < 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "cannot create the data directory %s", conf->data);
	snprintf(path, sizeof path, "%s/lock", conf->data);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot open %s", path);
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
