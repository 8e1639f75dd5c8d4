/* The boundary to releases up to 0.3.0, which pass as text what later ones pass as fields.
 *
 * Their errors are a code and a message, and they act on how the message begins. So the detail of
 * their errors is recovered here, and the messages that they get begin as they expect, however ours
 * are worded. Programs that use HTTP or the command line get the same messages.
 *
 * Their statements have no descriptor. Its facts are comments in the text.
 *
 * The texts in this module are part of a released protocol, and never change.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_LEGACY_H
#define DROVER_COMMON_PROTO_LEGACY_H

#include "common/mysql/condition.h"
#include "common/proto/sql.h"

/* Fills the detail of a response that came without one. */
void legacy_error_read(struct sql_answer *a);

#define LEGACY_ERROR_BYTES_MAX (CONDITION_BYTES_MAX + 512)
/* Writes and returns the message for a reader that gets no detail. */
const char *legacy_error_print(const struct err *e, char ret_text[LEGACY_ERROR_BYTES_MAX]);

/* Appends a statement's text with the comments that stand for its descriptor. */
void legacy_statement_print(const struct sql_statement *s, struct buf *text);
/* The reverse: fills the descriptor. `flags` are the request's. Hints are read only if `space` is
 * given, into which *s may then point. */
void legacy_statement_read(struct sql_statement *s, uint32_t flags, struct buf *space);

/* Statements with TRAIT_SWEEPS and TRAIT_SAMPLES. A table's name may follow the second one, which
 * is also for clients, since they cannot send a descriptor. */
#define LEGACY_ANALYZE_SWEEPS "ANALYZE /* stale */ sqlite_schema"
#define LEGACY_ANALYZE_SAMPLES "ANALYZE /* sampled */"

/* Whether old releases reject unknown flags in a request that begins with this statement. In all
 * other requests they ignore them. */
bool legacy_rejects_flags(struct slice first_statement);

/* Replaces precondition_failed(), which old releases lack: it fails with an integer overflow. */
#define LEGACY_FAILURE "abs(-9223372036854775808)"
#define LEGACY_FAILURE_REASON REASON_INTEGER_RANGE

/* Whether an RPC failure from an old release, which has no detail, says the node is stopping. */
bool legacy_is_stopping(int status, struct slice text);
/* Does the error say that the node is too old for the RPC method, or for CLUSTER SET or PIN? */
bool legacy_lacks_method(const struct err *e);
bool legacy_lacks_placement(const struct err *e);

#endif
