/* Makes a statement with large literals fit into a request.
 *
 * The planner writes bytes as x'…', which doubles them, and may write a value more than once. So a
 * statement that fits max_allowed_packet may become several times as large. Its large literals are
 * then sent as parameters, each value once.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_LARGE_LITERALS_H
#define DROVER_AGENT_MYSQL_SESSION_LARGE_LITERALS_H

#include "common/proto/sql.h"

#define LARGE_LITERAL_BYTES 1024 /* of text, at least */

/* As sql_request_put(), for a statement on rows. The new parameters follow the given ones. A
 * statement with unnumbered parameters is added as it is. */
void large_literals_put(struct buf *b, const struct sql_statement *s, struct slice text);

#endif
