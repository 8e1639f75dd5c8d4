/* The non-locking reads of a transaction with an isolation level, and the log of those reads, by
 * which the leader can check that what they saw has not changed.
 *
 * Until the transaction writes or locks, they run on this node: on its snapshot (read_views.h), or
 * as linearizable reads at READ COMMITTED. After that they go to the leader, unless the snapshot
 * is known to suffice (written.h). The leader answers them or sends them back to the snapshot
 * (agent/store/transaction/nonlocking.h).
 *
 * A permanent table that is newer than the snapshot can be read only while no other transaction has
 * changed the query's tables; otherwise the query fails with 1412.
 *
 * The log goes to the leader with the next step. Above ISOLATION_READS_BYTES_MAX it only says that
 * anything may have been read. A streamed result has no hash, so it counts as changed if one of its
 * tables has.
 *
 * Threads: the session's loop; nonlocking_reads_log() the one that has the connection.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_NONLOCKING_READS_H
#define DROVER_AGENT_MYSQL_SESSION_NONLOCKING_READS_H

#include "common/proto/isolation.h"

struct mysql_session;

struct read_log {
	struct buf entries;
	size_t sent; /* bytes that the leader has */
};

/* Is run.d such a read? `locks`: it has a locking clause that takes effect. */
bool nonlocking_reads_include(const struct mysql_session *s, bool locks);
/* Call with the answer to a request with SQL_NONLOCKING. true: it is not the result for the client,
 * and the statement has been retried or failed. */
bool nonlocking_reads_go_on(struct mysql_session *s, const struct sql_answer *a);
/* Whether the client may have learnt something about rows: from a result, its first parts, or some
 * errors. */
bool nonlocking_reads_has_run(const struct mysql_session *s, const struct sql_answer *a);
/* Whether the leader checks the transaction's reads. */
bool nonlocking_reads_are_validated(const struct mysql_session *s);
/* Call with each such answer to a step. */
void nonlocking_reads_log(struct mysql_session *s, const struct sql_answer *a);
/* Fills run.context for a step to the leader. */
void nonlocking_reads_put_context(struct mysql_session *s);

#endif
