/* An object store: named byte strings in a directory or an S3-compatible bucket.
 *
 *   /var/backups/drover, file:///var/backups/drover
 *   s3://BUCKET[/PREFIX][?endpoint=https://HOST:PORT&region=REGION&style=virtual]
 *
 * A name consists of a-z, 0-9 and '-', with '/' between its parts. Anything else that is in the
 * directory or under the prefix is ignored. An object is written whole or not at all, and is
 * durable when objects_put() returns. Objects are far below S3's limit for one PUT, so there are no
 * multipart uploads.
 *
 * Errors: ERR_NOT_FOUND means only that the store exists and lacks this object. A missing bucket or
 * root directory is ERR_UNREACHABLE, as is a server that still fails after a few seconds of
 * retries. ERR_AUTH: access was denied. ERR_CORRUPT: the object is archived, and cannot be read
 * until it is restored or written again. ERR_CLOSED: `stop` became true. No message contains
 * credentials.
 *
 * Threads: any, concurrently. Calls block.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_OBJECTS_H
#define DROVER_AGENT_BACKUP_OBJECTS_OBJECTS_H

#include "common/buf.h"
#include "common/err.h"

#define OBJECTS_NAME_MAX 160 /* with the NUL */
#define OBJECTS_BYTES_MAX (1u << 30)
#define OBJECTS_WARNING_MAX 1024

struct objects;

/* The strings are copied. All but the URL may be NULL. */
struct objects_options {
	const char *url;
	const char *access_key, *secret_key, *session_token;
	const char *ca_pem;	 /* the certificates to trust instead of the system's */
	bool create;		 /* creates a missing root directory; never a bucket */
	const atomic_bool *stop; /* ends network requests within a second; borrowed */
};

/* The path within a URL that names a directory; else NULL. */
const char *objects_directory(const char *url);

/* Sends no request. ERR_INVALID: a malformed URL, or credentials are missing. ERR_UNSUPPORTED:
 * libcurl is not installed. */
int objects_open(struct objects **ret_objects, const struct objects_options *o, struct err *e);
void objects_free(struct objects *o);

int objects_put(struct objects *o, const char *name, struct slice data, struct err *e);
/* The same, but ERR_EXISTS if the name is taken. */
int objects_create(struct objects *o, const char *name, struct slice data, struct err *e);
/* Replaces the content of `data`. ERR_LIMIT: the object is larger than data->max. */
int objects_get(struct objects *o, const char *name, struct buf *data, struct err *e);
/* Returns 0 or ERR_NOT_FOUND, without reading the object. */
int objects_has(struct objects *o, const char *name, struct err *e);
/* Deleting a missing object succeeds. A versioned bucket keeps the content as an old version. */
int objects_delete(struct objects *o, const char *name, struct err *e);
/* The same for an object that nobody could want back. It leaves no old version and no delete
 * marker, if the permissions and the bucket's locks allow that. */
int objects_discard(struct objects *o, const char *name, struct err *e);

/* Whether any response so far has named a version of an object. */
bool objects_is_versioned(const struct objects *o);
/* Describes a setting of the bucket that harms a backup, with its remedy, in up to
 * OBJECTS_WARNING_MAX bytes; empty if none is known. Call it after a write. */
void objects_review(struct objects *o, char *ret_warning);

/* Calls found() with the full name of every object below `prefix`, which is empty or ends in '/',
 * in no particular order and in constant memory. found() may use the store, and may delete the
 * object. A nonzero result ends the listing and is returned. */
typedef int objects_found(void *ctx, const char *name, struct err *e);
int objects_list(struct objects *o, const char *prefix, objects_found *found, void *ctx,
		 struct err *e);

#endif
