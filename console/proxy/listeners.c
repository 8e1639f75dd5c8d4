#include "console/proxy/listeners.h"

#include "common/listen.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct {
	const char *flag, *variable;
	int (*listen)(const char *key, const char *address, int *ret_fd, struct err *e);
} kinds[LISTENERS_N] = {
	[LISTENER_TCP] = {"--listen", LISTENERS_PREFIX "LISTEN", listen_tcp},
	[LISTENER_UNIX] = {"--socket", LISTENERS_PREFIX "SOCKET", listen_unix},
	[LISTENER_METRICS] = {"--metrics", LISTENERS_PREFIX "METRICS", listen_tcp},
};

/* Returns the predecessor's socket for this address, or -1. */
static int inherit(struct listeners *l, enum listener_kind kind, const char *address)
{
	const char *value = getenv(kinds[kind].variable);
	char *end = NULL;
	int fd = value ? (int)strtol(value, &end, 10) : -1;

	if (fd < 0 || *end != ' ' || fcntl(fd, F_SETFD, FD_CLOEXEC))
		return -1;
	/* A socket whose file was deleted is made anew. */
	bool same = strcmp(end + 1, address) == 0;
	if (same && (kind != LISTENER_UNIX || access(address, F_OK) == 0))
		return fd;
	if (kind == LISTENER_UNIX && !same)
		l->old_path = end + 1;
	close(fd);
	return -1;
}

int listeners_open(struct listeners *l, const struct conf_proxy *p, struct err *e)
{
	const char *const addresses[LISTENERS_N] = {p->listen, p->socket, p->metrics};

	*l = (struct listeners){.path = p->socket};
	for (enum listener_kind i = 0; i < LISTENERS_N; i++) {
		l->fds[i] = inherit(l, i, addresses[i]);
		bool is_new = l->fds[i] < 0 && conf_address_is_on(addresses[i]);
		int rc = is_new ? kinds[i].listen(kinds[i].flag, addresses[i], &l->fds[i], e) : 0;
		if (rc)
			return rc;
		if (i == LISTENER_UNIX && lstat(l->path, &l->file) == 0)
			l->owns_file = is_new;
		snprintf(l->variables[i], sizeof l->variables[i], "%s=%d %s", kinds[i].variable,
			 l->fds[i], addresses[i]);
	}
	return 0;
}

void listeners_adopt(struct listeners *l)
{
	struct stat old;

	l->owns_file = true;
	if (l->old_path && lstat(l->old_path, &old) == 0 && S_ISSOCK(old.st_mode))
		unlink(l->old_path);
}

void listeners_remove_file(struct listeners *l)
{
	struct stat now;

	if (l->owns_file && lstat(l->path, &now) == 0 && now.st_dev == l->file.st_dev &&
	    now.st_ino == l->file.st_ino)
		unlink(l->path);
	l->owns_file = false;
}
