#include "console/client/loopback_http.h"

#include "common/clock.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define RESPONSE_BYTES_MAX 16384

void loopback_http_disconnect(struct loopback_http *h)
{
	if (h->connected)
		close(h->fd);
	h->connected = false;
}

static bool dial(struct loopback_http *h)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
				 .sin_port = htons(h->port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	h->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	h->connected = h->fd >= 0;
	if (h->connected && connect(h->fd, (struct sockaddr *)&to, sizeof to) == 0)
		setsockopt(h->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	else
		loopback_http_disconnect(h);
	return h->connected;
}

/* Returns false if no whole response arrives in time. */
static bool receive(int fd, uint64_t deadline_ms, struct buf *ret_body, unsigned *ret_status)
{
	char response[RESPONSE_BYTES_MAX + 1];
	const char *body, *length;
	size_t got = 0;

	do {
		struct pollfd p = {.fd = fd, .events = POLLIN};
		uint64_t now_ms = clock_mono_ms();
		if (got == RESPONSE_BYTES_MAX || now_ms >= deadline_ms ||
		    poll(&p, 1, (int)(deadline_ms - now_ms)) <= 0)
			return false;
		ssize_t n = read(fd, response + got, RESPONSE_BYTES_MAX - got);
		if (n <= 0)
			return false;
		got += (size_t)n;
		response[got] = 0;
		body = strstr(response, "\r\n\r\n");
		length = strstr(response, "Content-Length: ");
	} while (!body || !length ||
		 got < (size_t)(body + 4 - response) + strtoul(length + 16, NULL, 10));
	buf_clear(ret_body);
	buf_put_text(ret_body, body + 4);
	return sscanf(response, "HTTP/1.1 %u", ret_status) == 1;
}

int loopback_http_post(struct loopback_http *h, const char *path, const char *json,
		       uint32_t timeout_ms, struct buf *ret_body, unsigned *ret_status,
		       struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	char *request;

	if (!h->connected && !dial(h))
		return err_set(e, ERR_UNREACHABLE, "cannot connect to 127.0.0.1:%u", h->port);
	int n = asprintf(&request,
			 "POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\n"
			 "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
			 path, strlen(json), json);
	if (n < 0)
		return err_set(e, ERR_NOMEM, "no memory for an HTTP request");
	bool sent = send(h->fd, request, (size_t)n, MSG_NOSIGNAL) == n;
	free(request);
	if (sent && receive(h->fd, deadline_ms, ret_body, ret_status))
		return 0;
	loopback_http_disconnect(h);
	return err_set(e, ERR_UNKNOWN_OUTCOME, "no response from 127.0.0.1:%u", h->port);
}
