#include "agent/backup/objects/s3_http.h"

#include "common/libcurl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IDLE_MAX 16 /* further connections are closed after use */
#define CONNECT_S 10L
#define STALL_S 15L
#define STALL_BYTES_PER_S 100L

struct s3_http {
	const atomic_bool *stop;
	struct libcurl_trust trust;
	void *_Atomic idle[IDLE_MAX]; /* easy handles, each with its connection */
};

int s3_http_new(struct s3_http **ret_http, const struct objects_options *o, struct err *e)
{
	struct err why;

	if (libcurl_load(&why))
		return err_set(e, ERR_UNSUPPORTED, "cannot use S3: %s", why.text);
	struct s3_http *h = calloc(1, sizeof *h);
	if (!h)
		return err_set(e, ERR_NOMEM, "no memory for S3 connections");
	h->stop = o->stop;
	int rc = libcurl_trust_init(&h->trust, o->ca_pem, false, e);
	if (rc)
		s3_http_free(h);
	else
		*ret_http = h;
	return rc;
}

void s3_http_free(struct s3_http *h)
{
	if (!h)
		return;
	for (size_t i = 0; i < IDLE_MAX; i++)
		curl.easy_cleanup(h->idle[i]);
	libcurl_trust_done(&h->trust);
	free(h);
}

static void *acquire(struct s3_http *h)
{
	void *easy = NULL;

	for (size_t i = 0; i < IDLE_MAX && !easy; i++)
		easy = atomic_exchange(&h->idle[i], NULL);
	return easy ? easy : curl.easy_init();
}

static void release(struct s3_http *h, void *easy)
{
	curl.easy_reset(easy);
	for (size_t i = 0; i < IDLE_MAX && easy; i++)
		easy = atomic_exchange(&h->idle[i], easy);
	curl.easy_cleanup(easy);
}

static size_t on_header(char *p, size_t size, size_t n, void *ctx)
{
	struct s3_exchange *x = ctx;
	char line[S3_VERSION_MAX] = "";
	struct tm tm = {0};

	memcpy(line, p, size * n < sizeof line ? size * n : sizeof line - 1);
	if (strncmp(line, "HTTP/", 5) == 0)
		sscanf(line, "%*s %3d", &x->status);
	else if (strncasecmp(line, "x-amz-bucket-region:", 20) == 0)
		sscanf(line + 20, " %63[a-zA-Z0-9_-]", x->region);
	else if (strncasecmp(line, "x-amz-version-id:", 17) == 0 && size * n < sizeof line)
		sscanf(line + 17, " %255s", x->version);
	else if (strncasecmp(line, "date:", 5) == 0 && strptime(line + 5, " %a, %d %b %Y %T", &tm))
		x->date = timegm(&tm);
	return size * n;
}

static size_t on_body(char *p, size_t size, size_t n, void *ctx)
{
	struct s3_exchange *x = ctx;

	n *= size;
	if (x->status / 100 != 2) {
		size_t used = strlen(x->error), space = sizeof x->error - 1 - used;
		memcpy(x->error + used, p, n < space ? n : space);
	} else if (x->response) {
		buf_append(x->response, p, n);
		return buf_ok(x->response) ? n : 0;
	}
	return n;
}

static int on_progress(void *ctx, int64_t to_receive, int64_t received, int64_t to_send,
		       int64_t sent)
{
	const struct s3_http *h = ctx;

	(void)to_receive, (void)received, (void)to_send, (void)sent;
	return h->stop && *h->stop;
}

static void *header_list(char *lines)
{
	void *list = NULL;
	char *rest;

	for (char *line = strtok_r(lines, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		void *longer = curl.slist_append(list, line);
		if (!longer) {
			curl.slist_free_all(list);
			return NULL;
		}
		list = longer;
	}
	return list;
}

static void configure(struct s3_http *h, void *easy, struct s3_exchange *x)
{
	libcurl_configure(easy, &h->trust);
	curl.easy_setopt(easy, OPT_CONNECTTIMEOUT, CONNECT_S);
	curl.easy_setopt(easy, OPT_LOW_SPEED_TIME, STALL_S);
	curl.easy_setopt(easy, OPT_LOW_SPEED_LIMIT, STALL_BYTES_PER_S);
	curl.easy_setopt(easy, OPT_NOPROGRESS, 0L);
	curl.easy_setopt(easy, OPT_XFERINFOFUNCTION, on_progress);
	curl.easy_setopt(easy, OPT_XFERINFODATA, h);
	curl.easy_setopt(easy, OPT_HEADERFUNCTION, on_header);
	curl.easy_setopt(easy, OPT_HEADERDATA, x);
	curl.easy_setopt(easy, OPT_WRITEFUNCTION, on_body);
	curl.easy_setopt(easy, OPT_WRITEDATA, x);
	curl.easy_setopt(easy, OPT_URL, x->url);
	curl.easy_setopt(easy, OPT_CUSTOMREQUEST, x->method);
	if (strcmp(x->method, "PUT") == 0) {
		curl.easy_setopt(easy, OPT_POSTFIELDSIZE_LARGE, (int64_t)x->body.n);
		curl.easy_setopt(easy, OPT_POSTFIELDS, x->body.n ? (const char *)x->body.p : "");
	}
}

static int explain(const struct s3_exchange *x, int code, const char *why, struct err *e)
{
	if (x->response && !buf_ok(x->response))
		return err_set(e, ERR_LIMIT, "it is larger than %zu bytes", x->response->max);
	if (code == CURL_PEER_FAILED_VERIFICATION || code == CURL_BAD_CA_FILE)
		return err_set(e, ERR_UNREACHABLE,
			       "the server's certificate is not trusted (%s); install "
			       "ca-certificates, or set AWS_CA_BUNDLE for a private authority",
			       why);
	return err_set(e, ERR_BUSY, "%s", why);
}

int s3_http_send(struct s3_http *h, struct s3_exchange *x, struct err *e)
{
	char why[CURL_ERROR_SIZE] = "";
	void *headers = header_list(x->headers), *easy = headers ? acquire(h) : NULL;

	if (!easy) {
		curl.slist_free_all(headers);
		return err_set(e, ERR_NOMEM, "no memory for a request");
	}
	if (x->response)
		buf_clear(x->response);
	configure(h, easy, x);
	curl.easy_setopt(easy, OPT_HTTPHEADER, headers);
	curl.easy_setopt(easy, OPT_ERRORBUFFER, why);
	int code = curl.easy_perform(easy);
	/* A new connection may reach a healthier server. */
	if (code || x->status >= 500)
		curl.easy_cleanup(easy);
	else
		release(h, easy);
	curl.slist_free_all(headers);
	return code ? explain(x, code, why[0] ? why : curl.easy_strerror(code), e) : 0;
}
