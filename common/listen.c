#include "common/listen.h"

#include "common/config/conf.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 1024

static const char *origin(const char *key)
{
	return key[0] == '-' ? "" : " in agent.ini";
}

/* Returns an errno; 0: it listens. */
static int try_address(const struct addrinfo *a, int *ret_fd)
{
	int on = 1;
	int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	if (fd >= 0 && bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, BACKLOG) == 0) {
		*ret_fd = fd;
		return 0;
	}
	int failed = errno;
	if (fd >= 0)
		close(fd);
	return failed;
}

int listen_resolve(const char *address, struct addrinfo **ret_found)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
	char host[CONF_ADDRESS_MAX];

	snprintf(host, sizeof host, "%s", address);
	char *colon = strrchr(host, ':');
	if (!colon)
		return EAI_SERVICE;
	*colon = 0;
	char *name = host[0] == '[' ? host + 1 : host;
	name[strcspn(name, "]")] = 0;
	return getaddrinfo(strcmp(name, "*") == 0 ? NULL : name, colon + 1, &hints, ret_found);
}

int listen_tcp(const char *key, const char *address, int *ret_fd, struct err *e)
{
	const char *equals = key[0] == '-' ? " " : " = ", *colon = strrchr(address, ':');
	struct addrinfo *found;
	int failed = EADDRNOTAVAIL;

	if (!colon)
		return err_set(e, ERR_CONFIG, "%s%s%s is not host:port", key, equals, address);
	int rv = listen_resolve(address, &found);
	if (rv)
		return err_set(e, ERR_CONFIG, "%s%s%s: %s", key, equals, address, gai_strerror(rv));
	/* A name may have addresses of a family that this machine does not support. */
	for (const struct addrinfo *a = found;
	     a && (failed == EADDRNOTAVAIL || failed == EAFNOSUPPORT); a = a->ai_next)
		failed = try_address(a, ret_fd);
	freeaddrinfo(found);
	if (failed == EADDRINUSE)
		return err_set(e, ERR_IO,
			       "cannot listen on %s (%s%s): %s; 'ss -ltnp' shows which "
			       "process uses port %s; stop it or choose another port",
			       address, key, origin(key), strerror(failed), colon + 1);
	if (failed)
		return err_sys(e, ERR_IO, failed, "cannot listen on %s (%s%s)", address, key,
			       origin(key));
	return 0;
}

static struct sockaddr_un unix_address(const char *path)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};

	memcpy(a.sun_path, path, strnlen(path, sizeof a.sun_path - 1));
	return a;
}

static int unix_failed(const char *key, const char *path, int error, struct err *e)
{
	const char *why = strerror(error);

	if (error == EADDRINUSE)
		why = "another process listens there ('ss -lxp' shows which); stop it or choose "
		      "another path";
	else if (error == ENOTSOCK)
		why = "the file exists and is not a socket; remove it or choose another path";
	else if (error == ENOENT)
		why = "its directory does not exist; create it or choose another path";
	else if (error == EROFS)
		why = "its directory is read-only; under systemd, use the unit's RuntimeDirectory";
	return err_set(e, ERR_IO, "cannot listen on %s (%s%s): %s", path, key, origin(key), why);
}

/* Returns an errno; 0: nobody listens there, or only the process `pid`. */
static int probe_unix(const struct sockaddr_un *a, int pid)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error = 0;
	struct ucred peer;
	socklen_t n = sizeof peer;

	if (fd < 0)
		return errno;
	if (connect(fd, (const struct sockaddr *)a, sizeof *a) != 0)
		error = errno == EAGAIN ? EADDRINUSE : errno;
	else if (!pid || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &n) != 0 || peer.pid != pid)
		error = EADDRINUSE;
	close(fd);
	return error == ECONNREFUSED || error == ENOENT ? 0 : error;
}

int listen_unix_check(const char *key, const char *path, int pid, struct err *e)
{
	const struct sockaddr_un a = unix_address(path);
	struct stat st;
	int error;

	if (!path[0] || strlen(path) >= sizeof a.sun_path)
		return err_set(e, ERR_CONFIG,
			       "%s%s: the path of a Unix socket must have 1 to %zu bytes, but this "
			       "one has %zu: %s",
			       key, origin(key), sizeof a.sun_path - 1, strlen(path), path);
	if (lstat(path, &st) != 0)
		error = errno == ENOENT ? 0 : errno;
	else
		error = S_ISSOCK(st.st_mode) ? probe_unix(&a, pid) : ENOTSOCK;
	return error ? unix_failed(key, path, error, e) : 0;
}

int listen_unix(const char *key, const char *path, int *ret_fd, struct err *e)
{
	struct sockaddr_un a = unix_address(path);
	const struct addrinfo info = {
		.ai_family = AF_UNIX, .ai_addr = (struct sockaddr *)&a, .ai_addrlen = sizeof a};
	int fd = -1, rc = listen_unix_check(key, path, 0, e);

	if (rc)
		return rc;
	int error = unlink(path) == 0 || errno == ENOENT ? try_address(&info, &fd) : errno;
	if (error)
		return unix_failed(key, path, error, e);
	if (fchmodat(AT_FDCWD, path, 0666, AT_SYMLINK_NOFOLLOW) != 0) {
		rc = unix_failed(key, path, errno, e);
		unlink(path);
		close(fd);
		return rc;
	}
	*ret_fd = fd;
	return 0;
}

bool listen_is_local(const char *address)
{
	const char *colon = strrchr(address, ':');
	char any_port[CONF_ADDRESS_MAX + 2];
	int fd = -1;

	snprintf(any_port, sizeof any_port, "%.*s:0", colon ? (int)(colon - address) : 0, address);
	if (listen_tcp("", any_port, &fd, NULL))
		return false;
	close(fd);
	return true;
}

bool listen_is_held_by(const struct listen_socket *s, int pid, bool if_hidden)
{
	char path[32], wanted[48];
	bool found = false;

	snprintf(path, sizeof path, "/proc/%d/fd", pid);
	snprintf(wanted, sizeof wanted, "socket:[%lu]", s->inode);
	DIR *d = opendir(path);
	if (!d)
		return if_hidden && errno == EACCES;
	for (const struct dirent *at; !found && (at = readdir(d));) {
		char target[sizeof wanted] = "";
		found = readlinkat(dirfd(d), at->d_name, target, sizeof target - 1) < 0
				? if_hidden && errno == EACCES
				: strcmp(target, wanted) == 0;
	}
	closedir(d);
	return found;
}

static bool find_in(const char *table, unsigned port, int pid, struct listen_socket *s)
{
	FILE *f = fopen(table, "re");
	char line[512];
	bool found = false;

	if (!f)
		return false;
	while (!found && fgets(line, sizeof line, f)) {
		unsigned local;
		/* proc_net(5); the state 0A is LISTEN. */
		found = sscanf(line, "%*s %*[^:]:%x %*s 0A %*s %*s %*s %u %*s %lu", &local, &s->uid,
			       &s->inode) == 3 &&
			local == port && (!pid || listen_is_held_by(s, pid, true));
	}
	fclose(f);
	return found;
}

bool listen_find(unsigned port, int pid, struct listen_socket *ret_socket)
{
	return find_in("/proc/net/tcp", port, pid, ret_socket) ||
	       find_in("/proc/net/tcp6", port, pid, ret_socket);
}
