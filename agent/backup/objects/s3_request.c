#include "agent/backup/objects/s3_request.h"

#include "agent/backup/objects/s3_xml.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ATTEMPTS_MAX 7
#define FIRST_PAUSE_MS 64u
#define RETRY_FOR_MS 10000
#define SKEW_MAX_S 60 /* AWS tolerates 15 minutes, other servers less */

static bool stopped(const struct s3 *s)
{
	return s->stop && *s->stop;
}

static time_t now_s(void)
{
	return (time_t)(clock_wall_us() / 1000000);
}

/* Some servers quote the request in their errors. */
static void error_field(const struct s3 *s, const struct s3_exchange *x, const char *tag,
			char *text, size_t size)
{
	const struct s3_credentials *c = &s->credentials;

	s3_xml_text(x->error, tag, text, size);
	if (strstr(text, c->access_key) || strstr(text, c->secret_key) ||
	    (c->session_token[0] && strstr(text, c->session_token)))
		text[0] = 0;
}

/* Here and below, ERR_BUSY means that a retry may help. */
static int classify(int status, const char *code)
{
	if (status == 404 &&
	    (strcmp(code, "NoSuchKey") == 0 || strcmp(code, "NoSuchLifecycleConfiguration") == 0))
		return ERR_NOT_FOUND;
	if (status == 412)
		return ERR_EXISTS;
	if (status == 501 || strcmp(code, "NotImplemented") == 0)
		return ERR_UNSUPPORTED;
	if (status == 507)
		return ERR_DISK_FULL;
	if (status >= 500 || status == 408 || status == 409 || status == 429 ||
	    strcmp(code, "RequestTimeout") == 0 || strcmp(code, "IncompleteBody") == 0 ||
	    strcmp(code, "BadDigest") == 0)
		return ERR_BUSY;
	return status == 401 || status == 403 || strstr(code, "Token") ? ERR_AUTH : ERR_UNREACHABLE;
}

static int explain(const struct s3 *s, struct s3_exchange *x, struct err *e)
{
	char code[64], message[256];

	s3_xml_text(x->error, "<Code>", code, sizeof code);
	error_field(s, x, "<Message>", message, sizeof message);
	if (!x->region[0])
		error_field(s, x, "<Region>", x->region, sizeof x->region);
	int rc = classify(x->status, code);
	if (rc == ERR_UNREACHABLE && x->status <= 400 && x->region[0] &&
	    strcmp(x->region, s->url.region) != 0)
		return err_set(e, rc, "the bucket is not in region %s; use region=%s in the URL",
			       s->url.region, x->region);
	if (strcmp(code, "NoSuchBucket") == 0)
		return err_set(e, rc, "the bucket does not exist on %s; create it first",
			       s->url.host);
	if (strcmp(code, "InvalidObjectState") == 0)
		return err_set(e, ERR_CORRUPT,
			       "it is archived, as in Glacier; retrieve it with S3's "
			       "RestoreObject, and exempt the repository from archiving");
	if (rc == ERR_NOT_FOUND)
		return err_set(e, rc, "it does not exist");
	return err_set(e, rc, "%s returned HTTP %d%s%s%s%s%s%s", s->url.host, x->status,
		       code[0] ? " " : "", code, message[0] ? " (" : "", message,
		       message[0] ? ")" : "",
		       rc == ERR_AUTH ? "; check the credentials and their permissions" : "");
}

static int interpret(struct s3 *s, const struct s3_request *r, struct s3_exchange *x,
		     long long skew_s, struct err *e)
{
	/* AWS documents that a listing may be invalid XML despite its status. */
	if (x->status / 100 == 2 && r->end_tag && !strstr(buf_str(r->response), r->end_tag))
		return err_set(e, ERR_BUSY, "%s did not return a complete S3 listing", s->url.host);
	if (x->version[0] && strcmp(x->version, "null") != 0)
		s->base.versioned = true;
	if (r->version)
		strcpy(r->version, x->version);
	/* 416 is the response to a request for the first byte of an empty object. */
	if (x->status / 100 == 2 ||
	    (x->status == 416 && strcmp(r->method, "GET") == 0 && !r->response))
		return 0;
	int rc = explain(s, x, e);
	/* Servers disagree on the error code for a wrong time. */
	if ((rc == ERR_AUTH || x->status == 400) && x->date &&
	    llabs(x->date - now_s() - skew_s) > SKEW_MAX_S) {
		s->skew_s = x->date - now_s();
		return ERR_BUSY;
	}
	return rc;
}

static int attempt(struct s3 *s, const struct s3_request *r, struct err *e)
{
	const struct s3_url *u = &s->url;
	char path[sizeof u->bucket + sizeof u->prefix + OBJECTS_NAME_MAX];
	const char *query = r->query ? r->query : "";
	long long skew_s = s->skew_s;
	struct buf url, headers;

	snprintf(path, sizeof path, "/%s%s%s%s", u->path_style ? u->bucket : "",
		 u->path_style && !r->of_bucket ? "/" : "", r->of_bucket ? "" : u->prefix,
		 r->of_bucket ? "" : r->name);
	buf_init(&url, 32 << 10);
	buf_printf(&url, "%s://%s%s%s%s", u->plain_http ? "http" : "https", u->host, path,
		   r->query ? "?" : "", query);
	buf_init(&headers, 32 << 10);
	s3_sign(&headers, &s->credentials,
		&(struct s3_signed){r->method, u->host, u->region, path, query, r->body,
				    now_s() + skew_s});
	/* The empty Content-Type removes libcurl's, which is that of a form. */
	buf_printf(&headers, "User-Agent: drover\nContent-Type:\n%s", r->header ? r->header : "");
	buf_append(&headers, "", 1);

	struct s3_exchange x = {
		.method = r->method,
		.url = buf_str(&url),
		.headers = (char *)headers.data,
		.body = r->body,
		.response = r->response,
	};
	int rc = buf_ok(&url) && buf_ok(&headers)
			 ? s3_http_send(s->http, &x, e)
			 : err_set(e, ERR_NOMEM, "no memory for a request");
	buf_done(&url);
	buf_done(&headers);
	return rc ? rc : interpret(s, r, &x, skew_s, e);
}

static void back_off(const struct s3 *s, unsigned failures)
{
	uint32_t most_ms = FIRST_PAUSE_MS << (failures - 1);
	uint64_t end_ms = clock_mono_ms() + most_ms - randombytes_uniform(most_ms / 2);

	while (!stopped(s) && clock_mono_ms() < end_ms)
		usleep(10000);
}

int s3_request_run(struct s3 *s, const struct s3_request *r, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + RETRY_FOR_MS;
	struct err why = {0};
	int rc = ERR_BUSY;

	for (unsigned n = 1; !stopped(s); n++) {
		rc = attempt(s, r, &why);
		if (rc != ERR_BUSY || n == ATTEMPTS_MAX || (n > 1 && clock_mono_ms() > end_ms))
			break;
		back_off(s, n);
	}
	if (rc == ERR_BUSY)
		rc = stopped(s) ? err_set(&why, ERR_CLOSED, "cancelled") : ERR_UNREACHABLE;
	return rc ? err_set(e, rc, "cannot %s s3://%s/%s%s: %s", r->verb, s->url.bucket,
			    s->url.prefix, r->name, why.text)
		  : 0;
}
