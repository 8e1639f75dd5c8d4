/* One S3 request: signs it, retries it, and turns the response into an error of objects.h.
 *
 * Network failures, server errors and throttling are retried for about 3 s, with exponential
 * backoff and jitter; a timeout is retried once. If a server whose clock differs rejects a request,
 * it and all later ones are signed with the server's time. Threads: any, concurrently.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_REQUEST_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_REQUEST_H

#include "agent/backup/objects/backend.h"
#include "agent/backup/objects/s3_http.h"
#include "agent/backup/objects/s3_sign.h"
#include "agent/backup/objects/s3_url.h"

struct s3 {
	struct objects base;
	struct s3_url url;
	struct s3_credentials credentials;
	struct s3_http *http;
	const atomic_bool *stop;
	atomic_llong skew_s;	    /* the server's clock minus ours */
	atomic_bool keeps_versions; /* the server has refused to delete an object version */
};

struct s3_request {
	const char *method;
	const char *verb;   /* for messages */
	const char *name;   /* of the object, or the prefix of a listing */
	const char *query;  /* may be NULL */
	const char *header; /* an additional header, or NULL */
	struct slice body;
	struct buf *response; /* may be NULL */
	bool of_bucket;	      /* `name` is not part of the path */
	const char *end_tag;  /* XML tag that a complete response must contain, or NULL */
	char *version;	      /* receives the version id (S3_VERSION_MAX bytes); may be NULL */
};

/* Also ERR_EXISTS: a precondition failed, and ERR_UNSUPPORTED: the server lacks a feature. */
int s3_request_run(struct s3 *s, const struct s3_request *r, struct err *e);

#endif
