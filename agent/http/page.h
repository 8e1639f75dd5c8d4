/* GET / for a browser: one page that shows the cluster and suggests what to do next.
 *
 * The server renders all of it, including the part that changes: the script only requests the page
 * again and replaces that part. Style and script are inline and named by their hashes in a
 * Content-Security-Policy that allows nothing else, so a name that contains markup stays harmless
 * even if it got past put_text().
 *
 * Visitors who have not logged in see only what /health tells everybody.
 */
#ifndef DROVER_AGENT_HTTP_PAGE_H
#define DROVER_AGENT_HTTP_PAGE_H

#include "agent/http/exchange.h"

/* Is this a browser that requests the page at this path? */
bool http_is_page(const struct exchange *x, const char *path);
void http_page(struct exchange *x);

#endif
