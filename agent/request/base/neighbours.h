/* Neighbours: asks the other members for their status every other second, by RPC_STATUS.
 *
 * A node cannot detect by itself that its clock is wrong, nor how far the cluster has got while the
 * links between peers are cut or slow. Agents of every version answer; what an older one does not
 * report stays unknown.
 *
 * Threads: neighbours_ask: one (that of live_stats.h); the others: any. Answers arrive on the hub's
 * threads. It exists until the process ends.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_NEIGHBOURS_H
#define DROVER_AGENT_REQUEST_BASE_NEIGHBOURS_H

#include "agent/wal/wal.h"
#include "common/buf.h"
#include "common/config/conf.h"
#include "common/err.h"
#include "common/rpc.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

struct member_row;
struct neighbours;
struct service;

int neighbours_new(struct neighbours **ret_neighbours, struct service *svc, struct err *e);
/* Asks the members if that is due; call it about once a second. While disk space is scarce, it is
 * due several times a second. */
void neighbours_ask(struct neighbours *nb);
/* Sends a request to the same members, and ignores their responses. nb may be NULL. */
void neighbours_send(struct neighbours *nb, unsigned method, struct slice body);
/* As rpc_start(), to any member: also a replica, or this node. Connects on demand. */
int neighbours_call(struct neighbours *nb, const struct member_row *to, unsigned method,
		    struct slice body, uint32_t timeout_ms, rpc_done *done, void *ctx,
		    struct err *e);

struct neighbour {
	uint32_t id;
	/* How far its wall clock is ahead of this node's, with an error of up to `unsure_us`. */
	int64_t clock_ahead_us;
	uint64_t unsure_us;
	/* Number of problems that stop the node, and of problems that degrade the cluster. */
	unsigned stops, warns;
	bool disk_tight, disk_full; /* agent/node/disk_watch.h */
	uint64_t disk_free_bytes;
	uint64_t synced[WAL_GROUPS_MAX]; /* the end of each group's log */
	/* The node's incarnation id if it belongs to another cluster. Only `id` and this field are
	 * set then. */
	uint64_t foreign;
	uint32_t replicas[CONF_NODES_MAX]; /* ids of the node's replicas, then zeros */
	/* For display in cluster overviews. */
	uint64_t lag_entries; /* of the group with the largest lag */
	double lag_ms, writes_per_s, reads_per_s;
	char http[CONF_ADDRESS_MAX]; /* "": it serves none */
};
/* Extracts these fields, except the clock, from a node's status, which may be this node's own. */
void neighbour_read(const json_t *status, struct neighbour *ret_neighbour);

#define NEIGHBOURS_MAX 16
/* Members that answered recently; ret_list has room for NEIGHBOURS_MAX. nb NULL: none. */
size_t neighbours_list(struct neighbours *nb, struct neighbour *ret_list);

#endif
