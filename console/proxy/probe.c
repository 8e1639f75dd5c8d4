#include "console/proxy/probe.h"

#include "common/listen.h"
#include "console/proxy/decode.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

static int greet(const char *name, const struct sockaddr *a, socklen_t size, uint64_t timeout_ms,
		 struct err *e)
{
	const struct timeval limit = {(time_t)(timeout_ms / 1000),
				      (long)(timeout_ms % 1000 * 1000 + 1)};
	uint8_t packet[400] = {0};
	struct slice payload = slice_from(slice_of(packet, sizeof packet), DECODE_HEADER_BYTES),
		     text;
	struct greeting g;
	int rc = 0, fd = socket(a->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) || connect(fd, a, size))
		rc = err_sys(e, ERR_UNREACHABLE, errno, "cannot connect to %s", name);
	else if (recv(fd, packet, sizeof packet - 1, 0) > 0 && decode_error(payload, &text))
		rc = err_set(e, ERR_UNREACHABLE, "%s refuses clients: %s", name,
			     (const char *)text.p);
	else if (!decode_greeting(payload, &g))
		rc = err_set(e, ERR_UNREACHABLE,
			     "%s sends no MySQL greeting; check that the proxy's host reaches the "
			     "nodes' rpc and mysql addresses",
			     name);
	/* A proxy never offers compression. */
	else if (payload.p[g.capabilities_at] & CAN_COMPRESS)
		rc = err_set(e, ERR_UNREACHABLE, "%s is a database server, not a proxy", name);
	if (fd >= 0)
		close(fd);
	return rc;
}

static int greet_tcp(const char *address, uint64_t timeout_ms, struct err *e)
{
	struct addrinfo *found;
	int rc = ERR_UNREACHABLE, failed = listen_resolve(address, &found);

	if (failed)
		return err_set(e, rc, "%s: %s", address, gai_strerror(failed));
	for (const struct addrinfo *a = found; a && rc; a = a->ai_next)
		rc = greet(address, a->ai_addr, a->ai_addrlen, timeout_ms, e);
	freeaddrinfo(found);
	return rc;
}

int probe_proxy(const struct conf_proxy *p, uint64_t timeout_ms, struct err *e)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	int rc = conf_address_is_on(p->listen) ? greet_tcp(p->listen, timeout_ms, e) : 0;

	if (rc || !p->socket[0])
		return rc;
	memcpy(a.sun_path, p->socket, strnlen(p->socket, sizeof a.sun_path - 1));
	return greet(p->socket, (struct sockaddr *)&a, sizeof a, timeout_ms, e);
}
