#include "common/link/socket.h"

#include <dirent.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

typedef int name_of(int fd, struct sockaddr *ret_sa, socklen_t *n);

static bool is_named(int fd, name_of *name, const nng_sockaddr *want)
{
	struct sockaddr_storage sa;
	socklen_t n = sizeof sa;

	if (name(fd, (struct sockaddr *)&sa, &n) != 0)
		return false;
	if (want->s_family == NNG_AF_INET && sa.ss_family == AF_INET) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)&sa;
		return in->sin_port == want->s_in.sa_port &&
		       in->sin_addr.s_addr == want->s_in.sa_addr;
	}
	if (want->s_family == NNG_AF_INET6 && sa.ss_family == AF_INET6) {
		const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&sa;
		return in6->sin6_port == want->s_in6.sa_port &&
		       memcmp(&in6->sin6_addr, want->s_in6.sa_addr, sizeof in6->sin6_addr) == 0;
	}
	return false;
}

/* The local and the remote address together identify a socket. Both must be compared, because the
 * other end may be in this process too, with the two addresses swapped. */
int socket_of(nng_stream *stream)
{
	nng_sockaddr local, remote;
	int found = -1;

	if (nng_stream_get_addr(stream, NNG_OPT_LOCADDR, &local) != 0 ||
	    nng_stream_get_addr(stream, NNG_OPT_REMADDR, &remote) != 0)
		return -1;
	DIR *d = opendir("/proc/self/fd");
	if (!d)
		return -1;
	for (struct dirent *entry; found < 0 && (entry = readdir(d));) {
		int fd = atoi(entry->d_name); /* 0 for "." and ".." */
		if (fd > 0 && is_named(fd, getsockname, &local) &&
		    is_named(fd, getpeername, &remote))
			found = fd;
	}
	closedir(d);
	/* NNG keeps it open as long as the stream lives, so it is still the same socket. */
	int fd = found < 0 ? -1 : fcntl(found, F_DUPFD_CLOEXEC, 0);
#ifdef __SANITIZE_THREAD__
	/* ThreadSanitizer knows that a send happens before its receive only for descriptors that it
	 * tracks. It misses those from fcntl(), but not from dup3(). */
	if (fd >= 0)
		dup3(found, fd, O_CLOEXEC);
#endif
	return fd;
}
