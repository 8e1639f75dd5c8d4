/* Keeps the statistics of a namespace, by which SQLite chooses indexes and join orders.
 *
 * The leader samples tables on its writer (sample.h), when one of the statements in
 * common/mysql/analyze.h asks for it. The figures go into the log as statements on sqlite_stat1,
 * which every release can apply, so that all nodes have the same ones. They change no definition:
 * they take no lock and end no transaction. Other connections load them because the schema version
 * rises.
 *
 * Every node counts the changed rows of each table, in memory. After STATISTICS_CHANGES of them, or
 * a schema change, the namespace is due for a sweep, which agent/node/analyze.h requests. A sweep
 * samples the tables that have changed by a tenth, that have an index without figures, or that this
 * process has not sampled yet. It writes only figures that differ clearly from the stored ones.
 * It goes in steps of STATISTICS_STEP_MS plus one table, with pauses that leave the writer to
 * others for at least 95% of the time. It leaves out per-user tables, whose sizes are private, and
 * namespaces in which no table has SAMPLE_ROWS_MIN rows.
 *
 * Threads: the store's; statistics_due any.
 */
#ifndef DROVER_AGENT_STORE_RUN_STATISTICS_H
#define DROVER_AGENT_STORE_RUN_STATISTICS_H

#include "agent/store/run/run.h"
#include "common/buf.h"
#include "common/err.h"

#include <stdatomic.h>

#define STATISTICS_CHANGES 1000
#define STATISTICS_STEP_MS 20

/* Counts a changed row of a table with rowids, by table_hash(). */
void statistics_count(struct statistics *s, uint64_t table);
/* Call it before SQLite's commit. `redefined`: definitions have changed. */
void statistics_commit(struct namespace *ns, bool redefined);

bool statistics_is_analyze(const struct statement *st);
/* Runs any ANALYZE. The statements of common/mysql/analyze.h sample tables on the leader. Any other
 * is SQLite's own ANALYZE, which every node runs. */
int statistics_run(struct run *run, struct statement *st, struct err *e);

/* The first namespace after `after` that is due for a step of a sweep; false: there is none.
 * If no step follows, it is due again after its next commit. */
bool statistics_due(struct store *s, uint64_t after, uint64_t *ret_namespace);

#endif
