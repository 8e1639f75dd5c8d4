/* Positions in the cluster's logs: the functions of struct changes_kind that read no change.
 *
 * A position's stamp is the id of its namespace, which is never reused. The log is kept through the
 * namespace option KEEP_LOG_AFTER. That is stored in group 0, so moving it adds no entry that an
 * export would have to read. When the log is no longer kept, the option FEED_ROWS, which makes it
 * hold whole rows, stays as it is, since other readers may rely on it.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_FEED_CLUSTER_LOG_H
#define DROVER_CONSOLE_DATA_MIGRATE_FEED_CLUSTER_LOG_H

#include "console/data/feed/log_reader.h"
#include "console/data/migrate/migration.h"

struct cluster_database {
	uint64_t id, keep_log_after;
	uint32_t group;
	bool whole_rows;
};

/* A node that has applied every write that its group had acknowledged, and the index it reached. */
struct recent {
	uint32_t node;
	uint64_t index;
};

int cluster_log_recent(const struct migration *m, size_t database, struct recent *ret_recent,
		       struct err *e);
/* Looks up each of the migration's databases. ERR_REFUSED: one is missing, has user shards, or is
 * not the one that its position belongs to. `at` may be NULL. */
int cluster_log_find(const struct migration *m, const struct positions *at,
		     struct cluster_database ret_databases[MIGRATION_DATABASES_MAX], struct err *e);
/* Initializes a reader of the current members, for group 0. */
void cluster_log_reader_init(struct log_reader *r, const struct side *cluster);

int cluster_log_identify(struct remote *source, char ret_identity[MIGRATION_IDENTITY_SIZE],
			 struct err *e);
int cluster_log_end(const struct migration *m, struct remote *source, struct positions *ret_end,
		    struct err *e);
int cluster_log_snapshot(const struct migration *m, struct remote *source, struct positions *ret_at,
			 struct err *e);
int cluster_log_retain(const struct migration *m, struct remote *source,
		       const struct positions *from, struct err *e);

#endif
