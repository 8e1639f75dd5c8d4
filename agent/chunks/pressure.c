#include "agent/chunks/pressure.h"

#include "agent/base/event_log.h"
#include "agent/chunks/nodes.h"
#include "agent/request/base/service.h"
#include "agent/request/file_limits.h"
#include "common/thread.h"

#include <pthread.h>
#include <unistd.h>

#define POLL_US 200000
#define MARGIN_BYTES (32ull << 20)

static struct pressure {
	struct service *service;
	struct chunk_cluster *cluster;
	struct chunk_nodes nodes;
} pressure;

uint64_t pressure_limit_bytes(uint64_t disk_bytes, uint64_t reserve_bytes, uint64_t log_bytes)
{
	/* A larger reserve is meant to keep chunks off this node, not metadata. */
	uint64_t usual = decide_reserve(disk_bytes);
	uint64_t reserve = reserve_bytes < usual ? reserve_bytes : usual;
	uint64_t needed = log_bytes + MARGIN_BYTES, most = reserve - reserve / 8;

	return needed < reserve / 2 ? reserve / 2 : needed < most ? needed : most;
}

static bool are_full(struct pressure *p)
{
	const struct chunk_request r = {.verb = CHUNK_SPACE};
	struct chunk_space space;
	size_t critical = 0;
	struct buf answer;

	chunk_nodes_look(&p->nodes, p->service);
	buf_init(&answer, 1024);
	for (size_t i = 0; i < p->nodes.n; i++) {
		const struct decide_node *node = &p->nodes.list[i];
		buf_clear(&answer);
		critical += node->state == DECIDE_UP &&
			    chunk_cluster_ask(p->cluster, node->id, &r, &answer, NULL) == 0 &&
			    chunk_space_decode(buf_slice(&answer), &space) && space.critical;
	}
	buf_done(&answer);
	return critical > 0 && 2 * critical >= p->nodes.n;
}

static void *run(void *arg)
{
	struct pressure *p = arg;

	for (bool full = false; !atomic_load(p->service->stopping); usleep(POLL_US)) {
		if (!(file_limits_were_consulted() || full) || are_full(p) == full)
			continue;
		full = !full;
		file_limits_set_disks_full(full);
		if (full)
			event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "chunk_disks_full"),
				  "the nodes' disks are nearly full: file systems accept "
				  "only operations that need no space; remove files, or "
				  "run 'drover fs purge'");
		else
			event_log(LOG_INFO, EVENT_ABOUT(RESOLVED, "chunk_disks_full"),
				  EVENT_LINE_DISKS_FREE);
	}
	return NULL;
}

int pressure_run(struct service *service, struct chunk_cluster *cluster, struct err *e)
{

	pressure = (struct pressure){.service = service, .cluster = cluster};
	return thread_spawn(NULL, "chunk-space", run, &pressure, e);
}
