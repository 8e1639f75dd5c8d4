#include "agent/chunks/balance.h"

#include "agent/chunks/copy.h"
#include "common/clock.h"
#include "common/log.h"

#include <stdlib.h>
#include <unistd.h>

#define PAGE 500
#define PAUSE_MIN_MS 500
#define PAUSE_MAX_MS 60000 /* longest pause between passes that move nothing */
#define REST 20		   /* after a page with nothing to move, sleep this multiple of its time */

/* false while a node is briefly away, or is up but has not reported its disk space. */
static bool all_have_reported(const struct chunk_nodes *nodes)
{
	for (size_t i = 0; i < nodes->n; i++) {
		const struct decide_node *node = &nodes->list[i];
		if (node->state == DECIDE_AWAY ||
		    (node->state == DECIDE_UP && node->room_bytes == 0))
			return false;
	}
	return true;
}

static void judge(struct balance *b, const struct heal *h, struct chunk_asker *a,
		  struct chunk_nodes *nodes)
{
	chunk_nodes_ask_space(nodes, a->cluster);
	if (!all_have_reported(nodes))
		return;
	b->looked_ms = h->looked_ms;
	b->loads = h->loads;
	b->again_ms = 0;
	/* A pass in progress continues, even if the imbalance is now too small to start one. */
	if (b->going)
		return;
	b->uneven = decide_uneven(chunk_nodes_all(nodes), &b->loads);
	b->going = b->uneven || h->crowded;
	b->session = b->number = b->moved = 0;
	b->unsettled = false;
}

/* Reads the next page of chunks, and adds those that should move to the batch. */
static int plan(struct balance *b, const struct heal *h, struct chunk_asker *a,
		const struct fs_info *info, struct chunk_nodes *nodes, uint64_t bytes_per_s,
		struct chunk_copy_batch *batch, struct err *e)
{
	const struct fs_op op = {
		.verb = FS_CHUNKS, .session = b->session, .number = b->number, .length = PAGE};
	uint64_t begun_us = clock_mono_us();
	struct fs_reply reply;
	struct fs_chunk c;
	uint32_t from, to;
	int rc = chunk_asker_file(a, h->namespace, &op, &reply, e);

	if (rc < 0)
		return rc;
	struct rd r = rd_of(reply.data);
	while (copy_has_place(batch, bytes_per_s) && fs_chunk_next(&r, &c)) {
		b->session = c.session;
		b->number = c.number;
		b->unsettled |= !c.gone && c.nodes_n > info->copies;
		if ((b->uneven || decide_crowded(&c, chunk_nodes_all(nodes))) &&
		    decide_move(&c, info->copies, chunk_nodes_all(nodes), &b->loads, &from, &to))
			copy_add(batch, info->volume, &c, from, to);
	}
	b->going = reply.more || rd_left(&r) > 0;
	if (batch->n == 0 && b->going)
		usleep((useconds_t)((clock_mono_us() - begun_us) * REST));
	return 0;
}

static int move_some(struct balance *b, const struct heal *h, struct chunk_asker *a,
		     const struct fs_info *info, struct chunk_nodes *nodes, uint64_t bytes_per_s,
		     struct err *e)
{
	struct chunk_copy_batch *batch = calloc(1, sizeof *batch);
	size_t done = 0;

	if (!batch)
		return err_set(e, ERR_NOMEM, "no memory to move chunks");
	batch->moves = true;
	chunk_nodes_ask_space(nodes, a->cluster);
	int rc = plan(b, h, a, info, nodes, bytes_per_s, batch, e);
	if (rc == 0 && batch->n > 0)
		rc = copy_do(h->namespace, batch, a, bytes_per_s, &done, e);
	b->moved += done;
	free(batch);
	return rc;
}

/* Ends a pass, and schedules another scan if chunks were moved or may still have to be. */
static void end(struct balance *b, const struct heal *h)
{
	if (b->moved > 0)
		log_info("files", "%s: moved %llu chunks to rebalance the nodes", h->namespace,
			 (unsigned long long)b->moved);
	b->pause_ms = b->moved > 0 || !b->pause_ms     ? PAUSE_MIN_MS
		      : 2 * b->pause_ms < PAUSE_MAX_MS ? 2 * b->pause_ms
						       : PAUSE_MAX_MS;
	if (b->moved > 0 || b->unsettled)
		b->again_ms = clock_mono_ms() + b->pause_ms;
}

int balance_step(struct balance *b, struct heal *h, struct chunk_asker *a,
		 const struct fs_info *info, struct chunk_nodes *nodes, uint64_t heal_bytes_per_s,
		 bool *ret_busy, struct err *e)
{
	int rc = 0;

	*ret_busy = false;
	if (!heal_is_content(h, nodes))
		return 0;
	if (b->looked_ms != h->looked_ms)
		judge(b, h, a, nodes);
	if (b->again_ms && clock_mono_ms() >= b->again_ms)
		heal_look_again(h);
	if (!b->going)
		return 0;
	rc = move_some(b, h, a, info, nodes, heal_bytes_per_s / 2 + 1, e);
	*ret_busy = rc == 0 && b->going;
	if (!b->going)
		end(b, h);
	return rc;
}
