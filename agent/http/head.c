#include "agent/http/head.h"

#include <string.h>
#include <strings.h>

#define BODY_DIGITS_MAX 9

static const char first_line[] = "POST /v1/api/sql HTTP/1.1\r\n";
#define FIRST_BYTES (sizeof first_line - 1)

/* A name's characters (RFC 9110, 5.6.2: token). */
static bool is_token(const char *p, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		char c = p[i];
		bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
		if (!letter && !(c >= '0' && c <= '9') && (!c || !strchr("-_!#$%&'*+.^`|~", c)))
			return false;
	}
	return n > 0;
}

static bool is_visible(const char *p, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (p[i] < 0x20 || p[i] > 0x7e)
			return false;
	return true;
}

static bool take_length(const char *digits, size_t *ret_bytes)
{
	size_t n = strspn(digits, "0123456789"), bytes = 0;

	if (n == 0 || n > BODY_DIGITS_MAX || digits[n])
		return false;
	for (size_t i = 0; i < n; i++)
		bytes = 10 * bytes + (size_t)(digits[i] - '0');
	*ret_bytes = bytes;
	return true;
}

/* Whether direct.c can serve a request with these headers: one Host, one Content-Length, and none
 * that changes the framing, ends keep-alive or asks for a streamed result. */
static bool is_plain(const struct http_head *h, const char *bytes, size_t *ret_body_bytes)
{
	static const char *const others[] = {"Transfer-Encoding", "Expect", "Upgrade", "Trailer",
					     "TE"};
	unsigned hosts = 0, lengths = 0;

	for (unsigned i = 0; i < h->fields_n; i++) {
		const char *name = bytes + h->fields[i].name, *value = bytes + h->fields[i].value;
		for (size_t k = 0; k < sizeof others / sizeof others[0]; k++)
			if (strcasecmp(name, others[k]) == 0)
				return false;
		if (strcasecmp(name, "Connection") == 0 && strcasecmp(value, "keep-alive") != 0)
			return false;
		if (strcasecmp(name, "Accept") == 0 && strcasestr(value, HTTP_LINES_TYPE))
			return false;
		hosts += strcasecmp(name, "Host") == 0;
		if (strcasecmp(name, "Content-Length") == 0 &&
		    (++lengths > 1 || !take_length(value, ret_body_bytes)))
			return false;
	}
	return hosts == 1 && lengths == 1;
}

/* Takes a line without its end. */
static bool take_field(struct http_head *h, char *bytes, size_t from, size_t to)
{
	char *colon = memchr(bytes + from, ':', to - from);
	size_t value;

	if (!colon || h->fields_n == HTTP_HEAD_FIELDS_MAX)
		return false;
	size_t name_n = (size_t)(colon - bytes) - from;
	value = from + name_n + 1;
	while (value < to && bytes[value] == ' ')
		value++;
	if (!is_token(bytes + from, name_n) || !is_visible(bytes + value, to - value) ||
	    (to > value && bytes[to - 1] == ' '))
		return false;
	h->fields[h->fields_n].name = (uint16_t)from;
	h->fields[h->fields_n].name_n = (uint16_t)name_n;
	h->fields[h->fields_n++].value = (uint16_t)value;
	return true;
}

static void terminate(const struct http_head *h, char *bytes)
{
	for (unsigned i = 0; i < h->fields_n; i++) {
		bytes[h->fields[i].name + h->fields[i].name_n] = 0;
		*strchr(bytes + h->fields[i].value, '\r') = 0;
	}
}

enum http_head_is http_head_parse(char *bytes, size_t n, struct http_head *ret_head)
{
	struct http_head *h = ret_head;
	size_t at = FIRST_BYTES, most = n < HTTP_HEAD_BYTES_MAX ? n : HTTP_HEAD_BYTES_MAX;

	if (memcmp(bytes, first_line, n < FIRST_BYTES ? n : FIRST_BYTES) != 0)
		return HTTP_HEAD_OTHER;
	h->fields_n = 0;
	while (at < most) {
		char *end = memchr(bytes + at, '\r', most - at);
		if (!end || end + 1 == bytes + most)
			break;
		size_t to = (size_t)(end - bytes);
		if (end[1] != '\n')
			return HTTP_HEAD_OTHER;
		if (to == at) {
			terminate(h, bytes);
			h->head_bytes = to + 2;
			return is_plain(h, bytes, &h->body_bytes) ? HTTP_HEAD_WHOLE
								  : HTTP_HEAD_OTHER;
		}
		if (!take_field(h, bytes, at, to))
			return HTTP_HEAD_OTHER;
		at = to + 2;
	}
	return most == HTTP_HEAD_BYTES_MAX ? HTTP_HEAD_OTHER : HTTP_HEAD_PART;
}

const char *http_head_field(const struct http_head *h, const char *bytes, const char *name)
{
	size_t n = strlen(name);

	for (unsigned i = 0; i < h->fields_n; i++)
		if (h->fields[i].name_n == n && strcasecmp(bytes + h->fields[i].name, name) == 0)
			return bytes + h->fields[i].value;
	return NULL;
}
