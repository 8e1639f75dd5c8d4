/* AWS Signature Version 4 for S3, with a signed payload. Threads: pure. */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_SIGN_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_SIGN_H

#include "common/buf.h"

#include <time.h>

struct s3_credentials {
	char access_key[256], secret_key[256];
	char session_token[8192]; /* may be empty */
};

struct s3_signed {
	const char *method, *host, *region;
	const char *path, *query; /* percent-encoded; the parameters are sorted */
	struct slice body;
	time_t time;
};

/* Replaces the content of `headers` with the signed headers and Authorization, one per line. */
void s3_sign(struct buf *headers, const struct s3_credentials *c, const struct s3_signed *r);

#endif
