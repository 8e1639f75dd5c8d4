/* Percent-encoding for URLs (RFC 3986). Threads: pure. */
#ifndef DROVER_COMMON_URL_H
#define DROVER_COMMON_URL_H

#include "common/buf.h"

/* Appends `text`, with all but the unreserved characters encoded. */
void url_encode(struct buf *b, const char *text);

#endif
