/* The filters of this replica: [replica] namespaces and tables in its agent.ini.
 *
 * The file `filters` in the data directory records the filters that its data were made with.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_STREAM_OWN_FILTERS_H
#define DROVER_AGENT_STREAM_OWN_FILTERS_H

#include "agent/store/store.h"
#include "agent/wal/wal.h"
#include "common/config/conf.h"

/* Is this node a replica with any filter? */
bool own_filters_exist(const struct agent_conf *conf);
/* Does this node hold the namespace ("": main)? */
bool own_filters_pass(const struct agent_conf *conf, struct slice namespace);
/* Removes from a data group's store what the table filter excludes; needed after a snapshot and at
 * the start. */
int own_filters_keep(const struct agent_conf *conf, const char *vfs, struct store *s,
		     struct err *e);

struct own_filters_home {
	const struct agent_conf *conf;
	const struct disk *disk;
	struct wal *wal;
	uint32_t groups_n;
};
/* Call it before the data are opened. ERR_CONFIG: a replica's data were made with other filters. */
int own_filters_check(const struct own_filters_home *h, struct err *e);

/* The part of own_filters_check for a replica that has data. Only reads, and needs no `wal`. */
int own_filters_compare(const struct own_filters_home *h, struct err *e);

#endif
