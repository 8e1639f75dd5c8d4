/* One HTTP/1.1 exchange with an S3 server, through libcurl, on a pool of kept-alive connections.
 *
 * Redirects are not followed. The proxy variables of the environment apply. Connecting may take
 * 10 s, and a transfer fails when it has stalled for 15 s. Threads: any, concurrently.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_HTTP_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_HTTP_H

#include "agent/backup/objects/objects.h"

#include <time.h>

#define S3_VERSION_MAX 256 /* a longer id is ignored */

struct s3_http;

struct s3_exchange {
	const char *method, *url;
	char *headers;	      /* one per line; overwritten */
	struct slice body;    /* of a PUT; not copied */
	struct buf *response; /* receives the body of a 2xx response; may be NULL */

	/* Results, which start as zeros. */
	int status;
	time_t date;
	char region[64];	      /* x-amz-bucket-region */
	char version[S3_VERSION_MAX]; /* x-amz-version-id */
	char error[4096];	      /* the start of any other response's body */
};

/* Uses o->ca_pem and o->stop. */
int s3_http_new(struct s3_http **ret_http, const struct objects_options *o, struct err *e);
void s3_http_free(struct s3_http *h);

/* Returns 0 for a complete response with any status. ERR_BUSY: the network failed, and a retry may
 * help. ERR_UNREACHABLE: the certificate is not trusted. Also ERR_LIMIT and ERR_NOMEM. */
int s3_http_send(struct s3_http *h, struct s3_exchange *x, struct err *e);

#endif
