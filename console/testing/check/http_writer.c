#include "console/testing/check/http_writer.h"

#include "common/clock.h"
#include "console/client/http_sql.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define BODY_BYTES_MAX 4096 /* of a request */
#define RESPONSE_BYTES_MAX 16384

void http_writer_disconnect(struct http_writer *w)
{
	if (w->connected)
		close(w->fd);
	w->connected = false;
}

static bool dial(struct http_writer *w)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
				 .sin_port = htons(w->port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	w->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	w->connected = w->fd >= 0;
	if (w->connected && connect(w->fd, (struct sockaddr *)&to, sizeof to) == 0)
		setsockopt(w->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	else
		http_writer_disconnect(w);
	return w->connected;
}

/* Returns what the node reports, or ERR_PROTOCOL if no whole report arrives in time. */
static int receive(int fd, uint64_t deadline_ms)
{
	char response[RESPONSE_BYTES_MAX + 1];
	const char *body, *length;
	size_t got = 0;

	do {
		struct pollfd p = {.fd = fd, .events = POLLIN};
		uint64_t now_ms = clock_mono_ms();
		if (got == RESPONSE_BYTES_MAX || now_ms >= deadline_ms ||
		    poll(&p, 1, (int)(deadline_ms - now_ms)) <= 0)
			return ERR_PROTOCOL;
		ssize_t n = read(fd, response + got, RESPONSE_BYTES_MAX - got);
		if (n <= 0)
			return ERR_PROTOCOL;
		got += (size_t)n;
		response[got] = 0;
		body = strstr(response, "\r\n\r\n");
		length = strstr(response, "Content-Length: ");
	} while (!body || !length ||
		 got < (size_t)(body + 4 - response) + strtoul(length + 16, NULL, 10));
	if (strncmp(response, "HTTP/1.1 200", 12) == 0)
		return 0;
	json_t *json = json_loads(body + 4, JSON_ALLOW_NUL, NULL);
	int rc = http_sql_error(json);
	json_decref(json);
	return rc;
}

int http_writer_run(struct http_writer *w, const char *sql, uint32_t timeout_ms)
{
	const struct client_statement statement = {.text = slice_str(sql)};
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	char request[BODY_BYTES_MAX + 256];
	struct buf body;

	buf_init(&body, BODY_BYTES_MAX);
	http_sql_put_request(&body,
			     &(struct client_request){.statements = &statement, .statements_n = 1});
	int n = snprintf(request, sizeof request,
			 "POST " HTTP_SQL_PATH " HTTP/1.1\r\nHost: 127.0.0.1\r\n"
			 "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
			 body.len, buf_str(&body));
	bool fits = buf_ok(&body);
	buf_done(&body);
	if (!fits)
		return ERR_LIMIT;
	if (!w->connected && !dial(w))
		return ERR_UNREACHABLE;
	bool sent = send(w->fd, request, (size_t)n, MSG_NOSIGNAL) == n;
	int rc = sent ? receive(w->fd, deadline_ms) : ERR_PROTOCOL;
	if (rc != ERR_PROTOCOL)
		return rc;
	http_writer_disconnect(w);
	return ERR_UNKNOWN_OUTCOME;
}
