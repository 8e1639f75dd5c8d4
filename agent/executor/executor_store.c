/* The options of an executor's store: its settings, and its callbacks into the node. */
#include "agent/executor/executor_state.h"

#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "agent/members/sqlite_versions.h"

#define ENTRIES_AT_ONCE 64
#define BYTES_AT_ONCE (4u << 20)
/* Fixed, so that a low statement_ms cannot prevent its own correction. */
#define META_STATEMENT_MS 10000

static void flush(void *executor)
{
	executor_flush_soon(executor);
}

static int read_log(void *executor, uint64_t from, uint64_t to, store_take_entry *take,
		    void *take_ctx, struct err *e)
{
	struct wal_entry entries[ENTRIES_AT_ONCE];
	int rc = 0;

	for (size_t n = 0; from <= to && rc == 0; from += n) {
		size_t want =
			to - from < ENTRIES_AT_ONCE ? (size_t)(to - from + 1) : ENTRIES_AT_ONCE;
		rc = executor_read_log(executor, from, want, BYTES_AT_ONCE, entries, &n, e);
		if (rc || n == 0)
			return rc ? rc : err_set(e, ERR_NOT_FOUND, "the log ends before the data");
		for (const struct wal_entry *at = entries; at < entries + n && rc == 0; at++)
			if (at->kind == RAFT_ENTRY_DATA)
				rc = take(take_ctx, at->index, at->term, blob_slice(at->data), e);
		wal_entries_unref(entries, n);
	}
	return rc;
}

static void replaced(void *executor)
{
	const struct executors *all = ((struct executor *)executor)->all;

	all->replaced(all->ctx);
}

static void damaged(void *executor)
{
	const struct executors *all = ((struct executor *)executor)->all;

	all->damaged(all->ctx);
}

static bool has_feature(const struct executor *s, enum feature feature)
{
	return s->group != META_GROUP && s->all->features && features_on(s->all->features, feature);
}

void executor_store_options(struct executor *s, struct store_options *ret_options)
{
	const struct executors *all = s->all;
	const struct agent_conf *conf = all->conf;

	*ret_options = (struct store_options){
		.group = s->group,
		.disk = all->env->disk,
		.vfs = all->env->vfs,
		.first_schema = s->group == META_GROUP ? NAMESPACE_LIST_SCHEMA : NULL,
		.first_schema_ns = META_NS,
		/* Settings, accounts and DROP DATABASE must work on a nearly full disk. */
		.budget = s->group == META_GROUP ? NULL : &all->budget,
		.node_name = conf->name,
		.cache_kib = conf->cache_kib,
		.statements_max = conf->statements,
		.sessions_max = conf->sessions,
		.statement_ms_max = s->group == META_GROUP ? META_STATEMENT_MS : conf->statement_ms,
		.busy_ms_max = s->group == META_GROUP ? 0 : conf->busy_ms,
		.late = all->env->late,
		.late_ctx = all->env->late_ctx,
		.merge_format_2 =
			all->features && features_on(all->features, FEATURE_MERGE_FORMAT_2),
		.mixed_libraries = all->features ? features_mixed_libraries(all->features) : NULL,
		.rows_max = conf->rows,
		.answer_bytes_max = conf->answer_bytes,
		.entry_bytes_max = wal_entry_bytes_max(all->wal),
		.write_bytes_max = has_feature(s, FEATURE_ONLINE) ? conf->write_bytes : 0,
		.write_ms_max = s->group == META_GROUP ? 0 : conf->write_ms,
		.node = {flush, read_log, replaced, damaged, s},
		.checksums = all->features && features_on(all->features, FEATURE_CHECKSUMS),
		.online_rows = has_feature(s, FEATURE_ONLINE) ? conf->online_rows : 0,
		.compact_bytes = s->group == META_GROUP ? 0 : conf->compact_bytes,
		.transactions =
			{
				.open_max = conf->transactions,
				.idle_ms = conf->transaction_idle_ms,
				.total_ms = conf->transaction_total_ms,
				.rows_max = conf->transaction_rows,
				.bytes_max = conf->transaction_bytes,
			},
	};
	if (all->features && s->group != META_GROUP)
		ret_options->sqlite =
			(struct sqlite_gate){sqlite_versions_admit, sqlite_versions_used,
					     features_sqlite(all->features)};
}
