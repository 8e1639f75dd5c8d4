#include "agent/backup/objects/s3.h"

#include "agent/backup/objects/s3_lifecycle.h"
#include "agent/backup/objects/s3_request.h"
#include "agent/backup/objects/s3_xml.h"
#include "common/url.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_BYTES_MAX (8u << 20) /* 1,000 keys of 1,024 bytes, escaped */
#define TOKEN_MAX 4096

/* Not HEAD, whose 404 does not say whether the object or the bucket is missing. */
static int get(struct objects *o, const char *name, struct buf *data, struct err *e)
{
	struct s3_request r = {"GET", "read", name, .header = data ? NULL : "Range: bytes=0-0",
			       .response = data};

	return s3_request_run((struct s3 *)o, &r, e);
}

/* Returns 0 if the object has these bytes, and ERR_EXISTS, without a message, if it has not. */
static int compare(struct objects *o, const char *name, struct slice data, struct err *e)
{
	struct buf stored;

	buf_init(&stored, data.n + 1);
	int rc = get(o, name, &stored, e);
	if (rc == ERR_LIMIT || rc == ERR_NOT_FOUND || (!rc && !slice_eq(buf_slice(&stored), data)))
		rc = ERR_EXISTS;
	buf_done(&stored);
	return rc;
}

static int put(struct objects *o, const char *name, struct slice data, bool exclusive,
	       struct err *e)
{
	struct s3 *s = (struct s3 *)o;
	struct s3_request r = {"PUT", "write", name, .body = data};
	struct err why;

	if (!exclusive)
		return s3_request_run(s, &r, e);
	int rc = get(o, name, NULL, &why); /* some servers ignore the condition */
	if (rc == ERR_NOT_FOUND) {
		r.header = "If-None-Match: *";
		rc = s3_request_run(s, &r, &why);
		if (rc == ERR_UNSUPPORTED)
			rc = put(o, name, data, false, &why);
		else if (rc == ERR_EXISTS)
			rc = compare(o, name, data, &why);
	} else if (rc == 0) {
		rc = ERR_EXISTS;
	}
	if (rc == ERR_EXISTS)
		return err_set(e, rc, "s3://%s/%s%s already exists", s->url.bucket, s->url.prefix,
			       name);
	return rc ? err_set(e, rc, "%s", why.text) : 0;
}

static int remove_object(struct objects *o, const char *name, struct err *e)
{
	struct s3_request r = {"DELETE", "delete", .name = name};
	struct err why;
	int rc = s3_request_run((struct s3 *)o, &r, &why);

	return rc && rc != ERR_NOT_FOUND ? err_set(e, rc, "%s", why.text) : 0;
}

static bool remove_version(struct s3 *s, const char *name, const char *version)
{
	struct buf query;

	buf_init(&query, 4 * S3_VERSION_MAX);
	buf_put_text(&query, "versionId=");
	url_encode(&query, version);
	struct s3_request r = {"DELETE", "delete", name, .query = buf_str(&query)};
	bool removed = buf_ok(&query) && s3_request_run(s, &r, NULL) == 0;
	buf_done(&query);
	return removed;
}

static int discard(struct objects *o, const char *name, struct err *e)
{
	struct s3 *s = (struct s3 *)o;
	char version[S3_VERSION_MAX] = "";
	struct s3_request r = {"GET", "read", name, .header = "Range: bytes=0-0",
			       .version = version};

	if (s->keeps_versions || s3_request_run(s, &r, NULL) || !version[0])
		return remove_object(o, name, e);
	if (remove_version(s, name, version))
		return 0;
	/* Servers disagree on the error for a locked version. If a plain delete works, the failure
	 * was no outage, so stop trying to delete versions. */
	int rc = remove_object(o, name, e);
	s->keeps_versions = rc == 0;
	return rc;
}

static void review(struct objects *o, char *ret_warning)
{
	struct s3 *s = (struct s3 *)o;
	struct buf xml;
	struct s3_request r = {"GET",	      "read",		"",
			       "versioning=", .response = &xml, .of_bucket = true};

	buf_init(&xml, PAGE_BYTES_MAX);
	/* A bucket whose versioning is suspended still gets delete markers. */
	bool versioned = s3_request_run(s, &r, NULL)
				 ? o->versioned
				 : strstr(buf_str(&xml), ">Enabled</Status>") ||
					   strstr(buf_str(&xml), ">Suspended</Status>");
	r.query = "lifecycle=";
	int rc = s3_request_run(s, &r, NULL);
	s3_lifecycle_review(rc == ERR_NOT_FOUND ? ""
			    : rc		? NULL
						: buf_str(&xml),
			    s->url.prefix, versioned, ret_warning);
	buf_done(&xml);
}

/* Replaces `token` with that of the next page. It is empty before the first and after the last. */
static int get_page(struct s3 *s, const char *prefix, char *token, struct buf *page, struct err *e)
{
	char next[TOKEN_MAX], truncated[8];
	struct buf query;

	buf_init(&query, 4 * TOKEN_MAX);
	buf_put_text(&query, *token ? "continuation-token=" : "");
	url_encode(&query, token);
	buf_printf(&query, "%slist-type=2&prefix=", *token ? "&" : "");
	url_encode(&query, s->url.prefix);
	url_encode(&query, prefix);
	struct s3_request r = {"GET",
			       "list",
			       prefix,
			       buf_str(&query),
			       .response = page,
			       .of_bucket = true,
			       .end_tag = "</ListBucketResult>"};
	int rc = buf_ok(&query) ? s3_request_run(s, &r, e)
				: err_set(e, ERR_NOMEM, "no memory for a listing");
	buf_done(&query);
	if (rc)
		return rc;
	s3_xml_text(buf_str(page), "<IsTruncated>", truncated, sizeof truncated);
	s3_xml_text(buf_str(page), "<NextContinuationToken>", next, sizeof next);
	if (strcmp(truncated, "false") == 0)
		next[0] = 0;
	else if (!next[0] || strcmp(next, token) == 0)
		return err_set(e, ERR_UNREACHABLE,
			       "%s returned part of a listing and no new continuation token; it "
			       "must support ListObjectsV2",
			       s->url.host);
	strcpy(token, next);
	return 0;
}

static int list(struct objects *o, const char *prefix, objects_found *found, void *ctx,
		struct err *e)
{
	struct s3 *s = (struct s3 *)o;
	char token[TOKEN_MAX] = "", key[sizeof s->url.prefix + OBJECTS_NAME_MAX];
	const char *name = key + strlen(s->url.prefix);
	struct buf page;
	int rc;

	buf_init(&page, PAGE_BYTES_MAX);
	do {
		rc = get_page(s, prefix, token, &page, e);
		const char *p = buf_str(&page);
		while (!rc && (p = s3_xml_text(p, "<Key>", key, sizeof key)))
			if (slice_begins(slice_str(key), s->url.prefix) &&
			    slice_begins(slice_str(name), prefix) &&
			    objects_is_name(slice_str(name)))
				rc = found(ctx, name, e);
	} while (!rc && token[0]);
	buf_done(&page);
	return rc;
}

static void destroy(struct objects *o)
{
	struct s3 *s = (struct s3 *)o;

	s3_http_free(s->http);
	sodium_memzero(s, sizeof *s);
	free(s);
}

/* `to` is zeroed. A line break would end the header that carries the value. */
static bool copy_credential(char *to, size_t size, const char *from)
{
	for (size_t i = 0; from && from[i]; i++) {
		if (i == size - 1 || (unsigned char)from[i] < ' ')
			return false;
		to[i] = from[i];
	}
	return true;
}

static int copy_credentials(struct s3_credentials *c, const struct objects_options *o,
			    struct err *e)
{
	if (!copy_credential(c->access_key, sizeof c->access_key, o->access_key) ||
	    !copy_credential(c->secret_key, sizeof c->secret_key, o->secret_key) ||
	    !copy_credential(c->session_token, sizeof c->session_token, o->session_token))
		return err_set(e, ERR_INVALID,
			       "an S3 credential is too long or has a control character");
	if (!c->access_key[0] || !c->secret_key[0])
		return err_set(
			e, ERR_INVALID,
			"S3 needs credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
	return 0;
}

int s3_open(struct objects **ret_objects, const struct objects_options *o, struct err *e)
{
	struct s3 *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for an object store");
	s->base =
		(struct objects){put, get, remove_object, list, destroy, discard, .review = review};
	s->stop = o->stop;
	int rc = s3_url_parse(&s->url, o->url, e);
	if (rc == 0)
		rc = copy_credentials(&s->credentials, o, e);
	if (rc == 0)
		rc = s3_http_new(&s->http, o, e);
	if (rc)
		destroy(&s->base);
	else
		*ret_objects = &s->base;
	return rc;
}
