#include "console/testing/load/run/line.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define READ_BYTES 65536

void line_put(struct buf *out, json_t *take_json)
{
	char *text =
		take_json ? json_dumps(take_json, JSON_COMPACT | JSON_REAL_PRECISION(12)) : NULL;

	json_decref(take_json);
	if (text) {
		buf_append(out, text, strlen(text));
		buf_append(out, "\n", 1);
	} else {
		out->failed = true;
	}
	free(text);
}

int line_take(struct buf *in, json_t **ret_json, struct err *e)
{
	const uint8_t *end = in->len ? memchr(in->data, '\n', in->len) : NULL;
	json_error_t why;

	if (!end)
		return 0;
	size_t n = (size_t)(end - in->data);
	json_t *json = json_loadb((const char *)in->data, n, 0, &why);
	memmove(in->data, end + 1, in->len - n - 1);
	in->len -= n + 1;
	if (!json_is_object(json)) {
		json_decref(json);
		return err_set(
			e, ERR_PROTOCOL,
			"this port accepts only JSON lines from load test workers, and HTTP GET");
	}
	*ret_json = json;
	return 1;
}

int line_receive(int fd, struct buf *in, struct err *e)
{
	for (;;) {
		size_t room = in->max - in->len < READ_BYTES ? in->max - in->len : READ_BYTES;
		if (room == 0)
			return err_set(e, ERR_LIMIT, "a line is longer than %zu bytes", in->max);
		uint8_t *to = buf_reserve(in, room);
		if (!to)
			return err_set(e, ERR_NOMEM, "no memory for a line");
		ssize_t n = recv(fd, to, room, MSG_DONTWAIT);
		if (n > 0) {
			in->len += (size_t)n;
			if (memchr(to, '\n', (size_t)n))
				return 0;
			continue;
		}
		if (n == 0)
			return err_set(e, ERR_CLOSED, "the other end has closed the connection");
		if (errno == EINTR)
			continue;
		if (errno == EAGAIN || errno == EWOULDBLOCK)
			return 0;
		return err_sys(e, ERR_CLOSED, errno, "connection lost");
	}
}

int line_send(int fd, const struct buf *out, size_t *at, struct err *e)
{
	while (*at < out->len) {
		ssize_t n = send(fd, out->data + *at, out->len - *at, MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n >= 0) {
			*at += (size_t)n;
			continue;
		}
		if (errno == EINTR)
			continue;
		if (errno == EAGAIN || errno == EWOULDBLOCK)
			return 0;
		return err_sys(e, ERR_CLOSED, errno, "connection lost");
	}
	return 0;
}
