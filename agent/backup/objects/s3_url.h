/* Parses s3://BUCKET[/PREFIX][?endpoint=http[s]://HOST[:PORT]&region=REGION&style=path|virtual].
 *
 * The bucket is the first part of either the path or the host name. The default is the path with an
 * endpoint, and for a bucket with a dot, which AWS's wildcard certificates do not cover.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_URL_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_URL_H

#include "common/err.h"

/* No field needs escaping in a URL or in XML. */
struct s3_url {
	bool plain_http, path_style, style_given;
	char host[256]; /* with the port, unless that is the default */
	char region[64];
	char bucket[64];
	char prefix[512]; /* empty, or ends in '/' */
};

/* `text` begins with "s3://". ERR_INVALID: the message quotes nothing, since a malformed URL may
 * contain credentials. */
int s3_url_parse(struct s3_url *ret_url, const char *text, struct err *e);

#endif
