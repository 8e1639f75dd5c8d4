#include "console/client/http.h"

#include "common/libcurl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct http {
	void *easy;
	char server[512];
	char why[CURL_ERROR_SIZE];
	struct slice unsent; /* rest of the request's body */
	struct buf *answer;
};

static size_t take_answer(char *p, size_t size, size_t n, void *ctx)
{
	struct http *h = ctx;

	buf_append(h->answer, p, size * n);
	return buf_ok(h->answer) ? size * n : 0;
}

/* With the body as a whole (CURLOPT_POSTFIELDS) libcurl would send it a second time when a kept
 * connection ends before the answer. */
static size_t give_body(char *p, size_t size, size_t n, void *ctx)
{
	struct http *h = ctx;
	size_t take = size * n < h->unsent.n ? size * n : h->unsent.n;

	memcpy(p, h->unsent.p, take);
	h->unsent.p += take;
	h->unsent.n -= take;
	return take;
}

int http_open(struct http **ret_http, const struct http_options *o, struct err *e)
{
	int rc = libcurl_load(e);

	if (rc)
		return rc;
	if (!o->server[0] || strlen(o->server) >= sizeof((struct http *)0)->server)
		return err_set(e, ERR_INVALID, "the HTTP server's address is empty or too long");
	struct http *h = calloc(1, sizeof *h);
	if (h)
		h->easy = curl.easy_init();
	if (!h || !h->easy) {
		free(h);
		return err_set(e, ERR_NOMEM, "no memory for an HTTP connection");
	}
	strcpy(h->server, o->server);
	curl.easy_setopt(h->easy, OPT_NOSIGNAL, 1L);
	curl.easy_setopt(h->easy, OPT_PROXY, "");
	curl.easy_setopt(h->easy, OPT_PROTOCOLS, (long)(PROTOCOL_HTTP | PROTOCOL_HTTPS));
	curl.easy_setopt(h->easy, OPT_TIMEOUT_MS, (long)o->timeout_ms);
	curl.easy_setopt(h->easy, OPT_ERRORBUFFER, h->why);
	curl.easy_setopt(h->easy, OPT_WRITEFUNCTION, take_answer);
	curl.easy_setopt(h->easy, OPT_WRITEDATA, h);
	curl.easy_setopt(h->easy, OPT_READFUNCTION, give_body);
	curl.easy_setopt(h->easy, OPT_READDATA, h);
	if (o->ca_file) {
		curl.easy_setopt(h->easy, OPT_CAINFO, o->ca_file);
		curl.easy_setopt(h->easy, OPT_CAPATH, NULL);
	}
	if (o->user && o->user[0]) {
		curl.easy_setopt(h->easy, OPT_USERNAME, o->user);
		curl.easy_setopt(h->easy, OPT_PASSWORD, o->password ? o->password : "");
	}
	*ret_http = h;
	return 0;
}

static int take_option(void *ca_file, const char *name, const char *value, struct err *e)
{
	if (strcmp(name, "ssl-ca") != 0)
		return err_set(e, ERR_INVALID,
			       "the address has the unknown option '%s'; the only one is ssl-ca",
			       name);
	snprintf(ca_file, ADDRESS_VALUE_MAX, "%s", value);
	return 0;
}

int http_open_address(struct http **ret_http, struct address *ret_address,
		      const struct connect_options *o, const struct address_form *form,
		      struct err *e)
{
	char place[ADDRESS_PLACE_MAX], server[ADDRESS_PLACE_MAX + 16],
		ca_file[ADDRESS_VALUE_MAX] = "";
	struct address *a = ret_address;
	int rc = address_parse(a, o->address, form, e);

	if (rc == 0)
		rc = address_each_option(a, take_option, ca_file, e);
	if (rc)
		return rc;
	if (ca_file[0] && strcmp(a->scheme, "https") != 0)
		return err_set(e, ERR_INVALID, "an address with ssl-ca must begin with https://");
	address_place(a->hosts, place, sizeof place);
	snprintf(server, sizeof server, "%s://%s", a->scheme, place);
	const struct http_options options = {
		.server = server,
		.user = a->user,
		.password = o->password ? o->password : a->password,
		.timeout_ms = o->timeout_ms,
		.ca_file = ca_file[0] ? ca_file : NULL,
	};
	rc = http_open(ret_http, &options, e);
	explicit_bzero(a->password, sizeof a->password);
	return rc;
}

void http_close(struct http *h)
{
	if (!h)
		return;
	curl.easy_cleanup(h->easy);
	free(h);
}

static void *make_headers(const struct http_client_request *r)
{
	/* Without the wait for "100 Continue" that libcurl begins large requests with. */
	void *list = curl.slist_append(NULL, "Expect:");

	if (r->body.p)
		list = curl.slist_append(list, "Content-Type: application/json");
	for (size_t i = 0; i < HTTP_HEADERS_MAX && r->headers[i]; i++)
		list = curl.slist_append(list, r->headers[i]);
	return list;
}

static int explain(struct http *h, int code, uint64_t sent, struct err *e)
{
	const char *why = h->why[0] ? h->why : curl.easy_strerror(code);

	if (code == CURL_WRITE_ERROR)
		return err_set(e, ERR_LIMIT, "%s: the response is larger than %zu bytes", h->server,
			       h->answer->max);
	if (sent == 0)
		return err_set(e, ERR_UNREACHABLE, "%s: %s", h->server, why);
	return err_set(e, ERR_UNKNOWN_OUTCOME, "no response from %s: %s", h->server, why);
}

/* libcurl 8.14 remembers that it could not rewind a body, and fails the next request for that too.
 * A copy of the handle has its options but not its state. */
static void renew_handle(struct http *h)
{
	void *fresh = curl.easy_duphandle(h->easy);

	if (!fresh)
		return;
	curl.easy_cleanup(h->easy);
	h->easy = fresh;
}

int http_ask(struct http *h, const struct http_client_request *r, struct buf *ret_body,
	     unsigned *ret_status, uint64_t *ret_sent, struct err *e)
{
	struct buf url;
	long status = 0, request_bytes = 0;
	void *headers = make_headers(r);

	buf_init(&url, 8192);
	buf_printf(&url, "%s%s", h->server, r->path);
	if (!headers || !buf_ok(&url)) {
		curl.slist_free_all(headers);
		buf_done(&url);
		return err_set(e, ERR_NOMEM, "no memory for an HTTP request");
	}
	buf_clear(ret_body);
	h->answer = ret_body;
	h->unsent = r->body;
	h->why[0] = 0;
	curl.easy_setopt(h->easy, OPT_URL, buf_str(&url));
	curl.easy_setopt(h->easy, OPT_HTTPHEADER, headers);
	if (r->body.p) {
		curl.easy_setopt(h->easy, OPT_POST, 1L);
		curl.easy_setopt(h->easy, OPT_POSTFIELDSIZE_LARGE, (int64_t)r->body.n);
	} else {
		curl.easy_setopt(h->easy, OPT_HTTPGET, 1L);
	}
	int code = curl.easy_perform(h->easy);
	curl.easy_getinfo(h->easy, INFO_REQUEST_SIZE, &request_bytes);
	curl.easy_getinfo(h->easy, INFO_RESPONSE_CODE, &status);
	curl.easy_setopt(h->easy, OPT_HTTPHEADER, NULL);
	curl.slist_free_all(headers);
	buf_done(&url);
	uint64_t sent = (uint64_t)request_bytes;
	if (curl.version_info(0)->number < VERSION_COUNTS_BODY)
		sent += r->body.n - h->unsent.n;
	if (ret_sent)
		*ret_sent = sent;
	if (code) {
		int rc = explain(h, code, sent, e);
		renew_handle(h);
		return rc;
	}
	*ret_status = (unsigned)status;
	return 0;
}
