#include "agent/mysql/wire/accept.h"

#include "agent/mysql/wire/login.h"
#include "common/host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

static void describe(const struct sockaddr_storage *from, char *ret_host, size_t size,
		     bool *ret_loopback)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)from;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)from;

	snprintf(ret_host, size, "?");
	if (from->ss_family == AF_INET)
		inet_ntop(AF_INET, &v4->sin_addr, ret_host, (socklen_t)size);
	else if (from->ss_family == AF_INET6)
		inet_ntop(AF_INET6, &v6->sin6_addr, ret_host, (socklen_t)size);
	*ret_loopback = from->ss_family == AF_UNIX ||
			host_address_is_loopback((const struct sockaddr *)from);
	if (*ret_loopback)
		snprintf(ret_host, size, "localhost");
}

static void refuse(int fd)
{
	struct buf b;
	struct packet_out o = {.b = &b};

	buf_init(&b, 256);
	packet_error(&o, 1040, "08004", "Too many connections");
	if (buf_ok(&b) && write(fd, b.data, b.len) < 0)
		log_debug("mysql", "cannot send 'Too many connections' to a client");
	buf_done(&b);
	close(fd);
}

/* A tie goes to the first loop, so that successive clients find warm caches. */
static struct mysql_loop *least_used_loop(struct mysql_server *s)
{
	struct mysql_loop *least = s->loops;

	for (unsigned i = 1; i < s->loops_n; i++)
		if (s->loops[i].shared.sessions_n < least->shared.sessions_n)
			least = &s->loops[i];
	return least;
}

static void add_client(struct mysql_server *s, int fd, const struct sockaddr_storage *from)
{
	static struct log_limit limit;
	uint64_t left_out;
	int on = 1, dead_ms = SERVER_WRITE_MS;
	bool loopback = false;
	char host[64];

	if (s->shared.sessions_n >= s->o.conf->mysql_connections) {
		if (log_allowed(&limit, &left_out))
			log_warn("mysql",
				 "refused a client: %u connections are open, the limit of "
				 "the setting mysql_connections (%llu similar suppressed)",
				 s->shared.sessions_n, (unsigned long long)left_out);
		refuse(fd);
		return;
	}
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms, sizeof dead_ms);
	describe(from, host, sizeof host, &loopback);
	struct mysql_loop *l = least_used_loop(s);
	shared_lock(&l->shared);
	struct mysql_conn *c = conn_new(l, fd, host, loopback);
	struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
				    .data.ptr = c};
	if (!c || epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &event) < 0) {
		conn_free(c);
		close(fd);
	} else {
		login_greet(c); /* the loop sends it at the first event */
	}
	shared_unlock(&l->shared);
}

bool accept_client(struct mysql_server *s, int listener)
{
	struct sockaddr_storage from = {0};
	socklen_t n = sizeof from;
	int fd = accept4(listener, (struct sockaddr *)&from, &n, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) {
		log_warn("mysql", "temporarily unable to accept clients: %s", strerror(errno));
		return false;
	}
	if (fd >= 0)
		add_client(s, fd, &from);
	return true;
}
