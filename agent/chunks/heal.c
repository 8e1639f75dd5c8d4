#include "agent/chunks/heal.h"

#include "agent/chunks/copy.h"
#include "common/clock.h"

#include <stdlib.h>

#define PAGE 2000
#define LOOK_MS 3600000 /* longest interval between scans */
#define REST 20		/* after a scan, pause for this multiple of its duration */
#define REST_MIN_MS 500
#define REST_MAX_MS 60000 /* longest backoff between scans that lead to no new copy */

/* --- looking --- */

/* Appends to `forget` the removal of each copy on a node that is no longer a member. */
static void note_former(const struct fs_chunk *c, struct decide_nodes nodes, struct buf *forget)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		bool member = false;
		for (size_t k = 0; k < nodes.n; k++)
			member |= nodes.list[k].id == c->copies[i].node;
		if (!member)
			fs_copy_put(forget, &(struct fs_copy){c->session, c->number,
							      c->copies[i].node, FS_COPY_NONE});
	}
}

static void judge(struct heal *h, const struct fs_chunk *c, const struct fs_info *info,
		  struct decide_nodes nodes, struct buf *forget)
{
	unsigned good = decide_good(c, nodes);
	bool zoned = false;

	for (size_t i = 0; i < nodes.n; i++)
		zoned |= nodes.list[i].zone != 0;
	decide_loads_add(&h->loads, c);
	h->crowded |= decide_crowded(c, nodes) || (zoned && !c->gone && good > info->copies);
	if (c->gone || good >= info->copies) {
		note_former(c, nodes, forget);
		return;
	}
	h->missing++;
	h->lost += good == 0;
	if (good > 0)
		decide_urgent_add(h->urgent, c, good);
}

/* One page of chunks. */
static int look_page(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
		     struct decide_nodes nodes, struct fs_op *op, bool *ret_more, struct err *e)
{
	struct fs_reply reply;
	struct fs_chunk c;
	struct buf forget;
	int rc = chunk_asker_file(a, h->namespace, op, &reply, e);

	if (rc < 0)
		return rc;
	buf_init(&forget, FS_REQUEST_BYTES_MAX);
	for (struct rd r = rd_of(reply.data); fs_chunk_next(&r, &c);) {
		judge(h, &c, info, nodes, &forget);
		op->session = c.session;
		op->number = c.number;
	}
	*ret_more = reply.more;
	rc = copy_record(h->namespace, a, &forget, 0, e);
	buf_done(&forget);
	return rc;
}

static int look(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
		struct chunk_nodes *nodes, struct err *e)
{
	struct fs_op op = {.verb = FS_CHUNKS, .length = PAGE};
	uint64_t begun_ms = clock_mono_ms();
	bool more = true;
	int rc = 0;

	if (!h->urgent)
		h->urgent = calloc(1, sizeof *h->urgent);
	if (!h->urgent)
		return err_set(e, ERR_NOMEM, "no memory to look for missing copies");
	h->urgent->n = h->next = 0;
	h->missing = h->lost = 0;
	h->changes = nodes->changes;
	h->loads.n = 0;
	h->crowded = false;
	while (more && rc == 0)
		rc = look_page(h, a, info, chunk_nodes_all(nodes), &op, &more, e);
	decide_urgent_sort(h->urgent);
	h->idle_ms = h->did_some || !h->idle_ms	    ? REST_MIN_MS
		     : 2 * h->idle_ms < REST_MAX_MS ? 2 * h->idle_ms
						    : REST_MAX_MS;
	h->did_some = false;
	h->looked_ms = clock_mono_ms();
	h->rest_ms = (h->looked_ms - begun_ms) * REST;
	h->again = rc < 0 || h->urgent->n < h->missing - h->lost;
	h->to_do = h->urgent->n;
	return rc;
}

/* --- copying --- */

/* Chunks that cannot be copied now are left out. */
static void plan(struct heal *h, const struct fs_info *info, struct chunk_nodes *nodes,
		 uint64_t bytes_per_s, struct chunk_copy_batch *batch)
{
	struct chunk_nodes targets = *nodes;

	/* Ignore zones after a failure, since a zone's only node may keep failing. */
	for (size_t i = 0; i < targets.n && h->failed; i++)
		targets.list[i].zone = 0;
	while (h->next < h->urgent->n && copy_has_place(batch, bytes_per_s)) {
		const struct fs_chunk *c = &h->urgent->rows[h->next++].chunk;
		uint64_t random = clock_mono_us() * 0x9e3779b97f4a7c15u;
		uint32_t from, to;
		if (decide_heal(c, info->copies, chunk_nodes_all(&targets), random ^ random >> 29,
				&from, &to))
			copy_add(batch, info->volume, c, from, to);
		else
			h->again = true;
	}
}

static int copy_some(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
		     struct chunk_nodes *nodes, uint64_t bytes_per_s, struct err *e)
{
	struct chunk_copy_batch *batch = calloc(1, sizeof *batch);
	size_t done;

	if (!batch)
		return err_set(e, ERR_NOMEM, "no memory to copy chunks");
	plan(h, info, nodes, bytes_per_s, batch);
	int rc = copy_do(h->namespace, batch, a, bytes_per_s, &done, e);
	/* Scan again after any batch, since a chunk may lack more than one copy. */
	h->again |= batch->n > 0;
	h->did_some |= done > 0;
	h->failed = done < batch->n;
	if (rc == 0) {
		h->missing -= done < h->missing ? done : h->missing;
		h->to_do = h->urgent->n - h->next;
	}
	free(batch);
	return rc;
}

/* Whether to wait before looking again. New damage, or a node that is back, ends an idle pause. */
static bool is_resting(struct heal *h, const struct fs_info *info, const struct chunk_nodes *nodes,
		       uint64_t now_ms)
{
	uint64_t situation = info->missing * 1000003 + info->lost;

	for (size_t i = 0; i < nodes->n; i++)
		situation = situation * 3 + nodes->list[i].state;
	if (situation != h->situation)
		h->idle_ms = 0;
	h->situation = situation;
	if (h->changes != nodes->changes)
		h->rest_ms = h->idle_ms = 0;
	return now_ms - h->looked_ms < (h->rest_ms > h->idle_ms ? h->rest_ms : h->idle_ms);
}

int heal_step(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
	      struct chunk_nodes *nodes, uint64_t bytes_per_s, bool *ret_busy, struct err *e)
{
	uint64_t now_ms = clock_mono_ms();
	bool wanted = h->again || info->missing > 0 || h->missing > 0 ||
		      h->changes != nodes->changes || !h->looked_ms ||
		      now_ms - h->looked_ms > LOOK_MS;
	bool resting = is_resting(h, info, nodes, now_ms);
	int rc = 0;

	*ret_busy = h->urgent && h->next < h->urgent->n;
	if (!*ret_busy && (!wanted || resting))
		return 0;
	if (!*ret_busy)
		rc = look(h, a, info, nodes, e);
	if (rc == 0 && h->next < h->urgent->n) {
		chunk_nodes_ask_space(nodes, a->cluster);
		rc = copy_some(h, a, info, nodes, bytes_per_s, e);
	}
	*ret_busy = rc == 0 && h->next < h->urgent->n;
	return rc;
}

bool heal_is_content(const struct heal *h, const struct chunk_nodes *nodes)
{
	return h->looked_ms && h->missing == h->lost && !h->again && h->changes == nodes->changes;
}

void heal_look_again(struct heal *h)
{
	h->again = h->did_some = true;
}

void heal_done(struct heal *h)
{
	free(h->urgent);
	h->urgent = NULL;
}
