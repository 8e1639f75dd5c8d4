/* Parses s3://BUCKET[/PREFIX][?endpoint=http[s]://HOST[:PORT]&region=REGION].
 *
 * With an endpoint, the bucket is the first part of the path. Without one, it is part of AWS's host
 * name, unless it has a dot, which AWS's wildcard certificates do not cover. Threads: pure.
 */
#ifndef DROVER_AGENT_OBJECTS_S3_URL_H
#define DROVER_AGENT_OBJECTS_S3_URL_H

#include "common/err.h"

#include <stdbool.h>

/* No field needs escaping in a URL or in XML. */
struct s3_url {
	bool plain_http, path_style;
	char host[256]; /* with the port, unless that is the default */
	char region[64];
	char bucket[64];
	char prefix[512]; /* empty, or ends in '/' */
};

/* `text` begins with "s3://". ERR_INVALID: the message quotes nothing, since a malformed URL may
 * contain credentials. */
int s3_url_parse(struct s3_url *ret_url, const char *text, struct err *e);

#endif
