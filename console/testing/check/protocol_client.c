#include "console/testing/check/protocol_client.h"

#include "common/clock.h"
#include "common/json.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANSWER_MAX 16384
#define SQL_MAX 4096

struct protocol_client {
	enum protocol_kind kind;
	uint16_t port;
	int fd; /* -1: not connected */
	uint64_t deadline_ms;
	size_t got;
	char answer[ANSWER_MAX + 1];
};

int protocol_client_new(struct protocol_client **ret_client, enum protocol_kind kind, uint16_t port,
			struct err *e)
{
	struct protocol_client *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	d->kind = kind;
	d->port = port;
	d->fd = -1;
	*ret_client = d;
	return 0;
}

static void hang_up(struct protocol_client *d)
{
	if (d->fd >= 0)
		close(d->fd);
	d->fd = -1;
}

void protocol_client_free(struct protocol_client *d)
{
	if (!d)
		return;
	hang_up(d);
	free(d);
}

static int dial(struct protocol_client *d, struct err *e)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
				 .sin_port = htons(d->port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int one = 1;

	d->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (d->fd < 0 || connect(d->fd, (struct sockaddr *)&to, sizeof to) < 0) {
		err_sys(e, ERR_UNREACHABLE, errno, "port %u", d->port);
		hang_up(d);
		return ERR_UNREACHABLE;
	}
	setsockopt(d->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	return 0;
}

static int put(struct protocol_client *d, const void *p, size_t n, struct err *e)
{
	if (send(d->fd, p, n, MSG_NOSIGNAL) == (ssize_t)n)
		return 0;
	return err_sys(e, ERR_CLOSED, errno, "port %u: the request could not be sent", d->port);
}

/* Reads more of the answer. */
static int take_more(struct protocol_client *d, struct err *e)
{
	struct pollfd p = {.fd = d->fd, .events = POLLIN};
	uint64_t now_ms = clock_mono_ms();

	if (d->got == ANSWER_MAX)
		return err_set(e, ERR_LIMIT, "port %u: the response is too long", d->port);
	if (now_ms >= d->deadline_ms || poll(&p, 1, (int)(d->deadline_ms - now_ms)) <= 0)
		return err_set(e, ERR_TIMEOUT, "port %u: timed out", d->port);
	ssize_t n = read(d->fd, d->answer + d->got, ANSWER_MAX - d->got);
	if (n <= 0)
		return err_sys(e, ERR_CLOSED, n ? errno : ECONNRESET, "port %u", d->port);
	d->got += (size_t)n;
	d->answer[d->got] = 0;
	return 0;
}

/* --- HTTP --- */

static int ask_http(struct protocol_client *d, const char *sql, struct err *e)
{
	char request[6 * SQL_MAX + 256];
	struct buf text;
	const char *body, *length, *code;

	buf_init(&text, 6 * SQL_MAX);
	json_put_text(&text, slice_str(sql));
	int n = snprintf(request, sizeof request,
			 "POST /v1/api/sql HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: "
			 "application/json\r\nContent-Length: %zu\r\n\r\n{\"sql\":%s}",
			 text.len + strlen("{\"sql\":}"), buf_str(&text));
	buf_done(&text);
	d->got = 0;
	int rc = put(d, request, (size_t)n, e);
	do {
		if (rc || (rc = take_more(d, e)))
			return rc;
		body = strstr(d->answer, "\r\n\r\n");
		length = strstr(d->answer, "Content-Length: ");
	} while (!body || !length ||
		 d->got < (size_t)(body + 4 - d->answer) + strtoul(length + 16, NULL, 10));
	if (strncmp(d->answer, "HTTP/1.1 200", 12) == 0)
		return 0;
	code = strstr(body, "\"code\":\"");
	if (!code)
		return err_set(e, ERR_PROTOCOL, "port %u: %.300s", d->port, d->answer);
	err_set(e,
		strncmp(code + 8, "UNKNOWN_OUTCOME", 15) == 0 ? ERR_UNKNOWN_OUTCOME : ERR_REFUSED,
		"%.300s", code + 8);
	return e->code;
}

/* --- MySQL --- */

static int put_packet(struct protocol_client *d, uint8_t number, const void *p, size_t n,
		      struct err *e)
{
	uint8_t packet[SQL_MAX + 8] = {(uint8_t)n, (uint8_t)(n >> 8), 0, number};

	memcpy(packet + 4, p, n);
	return put(d, packet, n + 4, e);
}

/* Reads the next packet. Its first byte is the type. */
static int take_packet(struct protocol_client *d, uint8_t *ret_number, struct err *e)
{
	const uint8_t *head = (const uint8_t *)d->answer;
	int rc = 0;

	d->got = 0;
	while (!rc && (d->got < 5 || d->got < 4u + head[0] + 256u * head[1]))
		rc = take_more(d, e);
	*ret_number = head[3];
	return rc;
}

static int refusal(struct protocol_client *d, struct err *e)
{
	const uint8_t *p = (const uint8_t *)d->answer + 5;
	unsigned number = p[0] + 256u * p[1];

	/* 1105 is also used for errors without a number of their own, whose outcome is uncertain
	 * too. */
	return err_set(e, number == 1105 ? ERR_UNKNOWN_OUTCOME : ERR_REFUSED, "%u: %.300s", number,
		       d->answer + 7);
}

/* Logs in with protocol 41, without a password, to the database "main". */
static int log_in(struct protocol_client *d, struct err *e)
{
	static const uint8_t response[] = "\x08\xa2\x08\x00\x00\x00\x00\x01\x2d"
					  "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
					  "root\0\0main\0mysql_native_password";
	uint8_t number;
	int rc = take_packet(d, &number, e);

	if (!rc)
		rc = put_packet(d, 1, response, sizeof response, e);
	if (!rc)
		rc = take_packet(d, &number, e);
	if (!rc && (uint8_t)d->answer[4] == 0xfe) {
		rc = put_packet(d, (uint8_t)(number + 1), "", 0, e);
		if (!rc)
			rc = take_packet(d, &number, e);
	}
	if (!rc && d->answer[4] != 0)
		rc = refusal(d, e);
	return rc;
}

static int ask_mysql(struct protocol_client *d, const char *sql, struct err *e)
{
	char command[SQL_MAX + 1];
	uint8_t number;
	int n = snprintf(command, sizeof command, "\x03%s", sql);
	int rc = put_packet(d, 0, command, (size_t)n, e);

	if (!rc)
		rc = take_packet(d, &number, e);
	if (!rc && (uint8_t)d->answer[4] == 0xff)
		rc = refusal(d, e);
	return rc;
}

int protocol_client_run(struct protocol_client *d, const char *sql, uint32_t timeout_ms,
			struct err *e)
{
	struct err own = {0};
	int rc = 0;

	e = e ? e : &own;
	if (strlen(sql) > SQL_MAX - 16)
		return err_set(e, ERR_LIMIT, "a statement is limited to %d bytes", SQL_MAX - 16);
	d->deadline_ms = clock_mono_ms() + timeout_ms;
	if (d->fd < 0) {
		rc = dial(d, e);
		if (!rc && d->kind == PROTOCOL_MYSQL)
			rc = log_in(d, e);
		if (rc) {
			hang_up(d);
			return err_set(e, ERR_UNREACHABLE, "port %u: no connection", d->port);
		}
	}
	rc = d->kind == PROTOCOL_HTTP ? ask_http(d, sql, e) : ask_mysql(d, sql, e);
	if (rc == ERR_CLOSED || rc == ERR_TIMEOUT || rc == ERR_PROTOCOL || rc == ERR_LIMIT) {
		hang_up(d);
		return e->code = ERR_UNKNOWN_OUTCOME;
	}
	return rc;
}
