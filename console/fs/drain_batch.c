/* The requests to the nodes during a drain: see drain.h. */
#include "console/fs/drain_state.h"

#include "common/clock.h"
#include "common/latch.h"

#include <stdlib.h>

#define ASK_MS 2000
#define CHUNK_MS 30000
#define RENEW_MS 5000
#define TRIES 3 /* of one node for one chunk, if the failure may pass */
#define BIT(i) (UINT64_C(1) << (i))

struct drain_call {
	unsigned node;
	struct chunk_request request;
	struct drain_item *item;
	unsigned source; /* of CHUNK_FETCH */
	struct latch *latch;
	struct err result;
	struct chunk_space space; /* of CHUNK_SPACE */
};

/* One chunk of a batch, with sets of nodes. */
struct drain_item {
	const struct fs_chunk *chunk;
	uint64_t good;		   /* the other nodes that have a good copy */
	uint64_t made;		   /* those of them that have just got it */
	uint64_t damaged;	   /* nodes whose copy turned out to be bad */
	uint64_t sources, targets; /* still worth trying */
	unsigned failures;
};

struct drain_batch {
	struct drain_item items[DRAIN_BATCH];
	size_t items_n;
	struct drain_call calls[DRAIN_BATCH * FS_COPIES_MAX];
	size_t calls_n;
};

static void on_answer(void *ctx, int status, struct slice body)
{
	struct drain_call *c = ctx;

	if (status)
		err_set(&c->result, status, "%.*s", (int)(body.n < 300 ? body.n : 300),
			body.n ? (const char *)body.p : "");
	else if (c->request.verb == CHUNK_SPACE && !chunk_space_decode(body, &c->space))
		err_set(&c->result, ERR_PROTOCOL, "the response about free space is malformed");
	latch_done(c->latch);
}

static void call_all(struct drain *d, struct drain_call *calls, size_t n, uint32_t timeout_ms)
{
	struct latch latch = LATCH(n);
	struct buf b;

	buf_init(&b, 1024);
	for (struct drain_call *c = calls; c < calls + n; c++) {
		struct rpc_conn *conn = client_conn(d->o.client, d->ids[c->node]);
		buf_clear(&b);
		chunk_request_put(&b, &c->request);
		struct slice body = buf_slice(&b);
		c->latch = &latch;
		if (!conn)
			err_set(&c->result, ERR_UNREACHABLE, "its address is not known");
		if (!conn ||
		    rpc_start(conn, RPC_CHUNK, &body, 1, timeout_ms, on_answer, c, &c->result))
			latch_done(&latch);
	}
	buf_done(&b);
	latch_wait(&latch);
}

void drain_probe(struct drain *d)
{
	struct drain_call calls[DISTRIBUTION_NODES_MAX];

	for (unsigned i = 0; i < d->nodes_n; i++)
		calls[i] = (struct drain_call){.node = i, .request.verb = CHUNK_SPACE};
	call_all(d, calls, d->nodes_n, ASK_MS);
	for (unsigned i = 0; i < d->nodes_n; i++) {
		d->nodes[i] = (struct distribution_node){.up = calls[i].result.code == 0 ||
							       calls[i].result.code == ERR_BUSY,
							 .free_bytes = calls[i].space.free_bytes,
							 .zone = d->nodes[i].zone};
		d->leaving |= calls[i].space.leaving ? BIT(i) : 0;
	}
	d->result.progress.answers = d->nodes[DRAIN_LEAVING].up;
}

void drain_announce(struct drain *d, uint32_t lease_ms)
{
	const struct chunk_request r = {.verb = CHUNK_DRAIN, .node = d->o.node, .length = lease_ms};
	struct drain_call calls[DISTRIBUTION_NODES_MAX];
	size_t n = 0;

	for (unsigned i = 0; i < d->nodes_n; i++) {
		if (d->announce_to & BIT(i) && d->nodes[i].up)
			calls[n++] = (struct drain_call){.node = i, .request = r};
	}
	call_all(d, calls, n, ASK_MS);
	d->renewed_ms = clock_mono_ms();
}

static uint64_t answering(const struct drain *d)
{
	uint64_t set = 0;

	for (unsigned i = 0; i < d->nodes_n; i++)
		set |= d->nodes[i].up ? BIT(i) : 0;
	return set;
}

uint64_t drain_staying(const struct drain *d)
{
	return answering(d) & ~d->leaving & ~BIT(DRAIN_LEAVING);
}

static unsigned count(uint64_t set)
{
	return (unsigned)__builtin_popcountll(set);
}

static bool is_bad_copy(int code)
{
	return code == ERR_CORRUPT || code == ERR_NOT_FOUND;
}

static bool is_silence(int code)
{
	return code == ERR_UNREACHABLE || code == ERR_TIMEOUT || code == ERR_CLOSED;
}

static struct drain_call *add_call(struct drain_batch *b, struct volume *v, struct drain_item *item,
				   unsigned node, enum chunk_verb verb)
{
	const struct fs_chunk *c = item->chunk;
	struct drain_call *call = &b->calls[b->calls_n++];

	*call = (struct drain_call){.node = node,
				    .item = item,
				    .request = {.verb = verb,
						.id = {volume_number(v), c->session, c->number},
						.length = c->length,
						.sum = c->sum}};
	return call;
}

static void run_calls(struct drain *d, struct drain_batch *b)
{
	bool silence = false;

	if (clock_mono_ms() >= d->renewed_ms + RENEW_MS) {
		drain_probe(d);
		drain_announce(d, DRAIN_LEASE_MS);
	}
	call_all(d, b->calls, b->calls_n, CHUNK_MS);
	for (size_t i = 0; i < b->calls_n; i++)
		silence |= is_silence(b->calls[i].result.code);
	if (silence)
		drain_probe(d);
}

static struct drain_item item_of(const struct drain *d, const struct fs_chunk *c)
{
	struct drain_item item = {.chunk = c, .targets = ~BIT(DRAIN_LEAVING)};

	for (uint32_t k = 0; k < c->nodes_n; k++) {
		for (unsigned i = DRAIN_LEAVING + 1; i < d->nodes_n; i++) {
			if (d->ids[i] == c->copies[k].node && c->copies[k].state == FS_COPY_GOOD &&
			    d->nodes[i].up)
				item.good |= BIT(i);
		}
	}
	/* The leaving node is a source even if its copy is marked bad, as a move also does that. */
	item.sources = item.good | BIT(DRAIN_LEAVING);
	return item;
}

static void verify(struct drain *d, struct volume *v, struct drain_batch *b)
{
	b->calls_n = 0;
	for (struct drain_item *item = b->items; item < b->items + b->items_n; item++) {
		for (unsigned i = 0; i < d->nodes_n; i++) {
			if (item->good & BIT(i))
				add_call(b, v, item, i, CHUNK_VERIFY);
		}
	}
	run_calls(d, b);
	for (const struct drain_call *c = b->calls; c < b->calls + b->calls_n; c++) {
		if (c->result.code == 0)
			continue;
		c->item->good &= ~BIT(c->node);
		c->item->sources &= ~BIT(c->node);
		if (is_bad_copy(c->result.code))
			c->item->damaged |= BIT(c->node);
		else
			d->doubts = true;
	}
}

static unsigned wanted(const struct drain *d, const struct volume *v)
{
	unsigned others = count(answering(d) & ~BIT(DRAIN_LEAVING));

	return others < volume_copies(v) ? others : volume_copies(v);
}

static void plan_copy(struct drain *d, struct volume *v, struct drain_batch *b,
		      struct drain_item *item)
{
	uint64_t up = answering(d), kept = item->good & ~d->leaving;
	int from = distribution_for_read(d->nodes, d->nodes_n, item->sources & up, &d->random);
	int to = distribution_for_copy(d->nodes, d->nodes_n, item->targets & up & ~item->good, kept,
				       &d->random);

	if (count(kept) >= wanted(d, v) || from < 0 || to < 0)
		return;
	struct drain_call *c = add_call(b, v, item, (unsigned)to, CHUNK_FETCH);
	c->source = (unsigned)from;
	c->request.node = d->ids[from];
}

static void take_copy(struct drain *d, const struct drain_call *c)
{
	struct drain_item *item = c->item;
	int code = c->result.code;

	if (code == 0) {
		item->good |= BIT(c->node);
		item->made |= BIT(c->node);
		item->damaged &= ~BIT(c->node);
		d->result.progress.copied_bytes += item->chunk->length;
		return;
	}
	err_set(&d->result.why, code, "copying from node %u to node %u: %.300s", d->ids[c->source],
		d->ids[c->node], c->result.text);
	if (is_bad_copy(code))
		item->sources &= ~BIT(c->source);
	else if (code == ERR_DISK_FULL || ++item->failures % TRIES == 0)
		item->targets &= ~BIT(c->node);
}

/* Each round makes one more copy of every chunk that needs one. A failure rules out a source or,
 * eventually, a target, so the loop terminates. */
static void copy(struct drain *d, struct volume *v, struct drain_batch *b)
{
	for (;;) {
		b->calls_n = 0;
		for (size_t i = 0; i < b->items_n; i++)
			plan_copy(d, v, b, &b->items[i]);
		if (b->calls_n == 0)
			return;
		run_calls(d, b);
		for (size_t i = 0; i < b->calls_n; i++)
			take_copy(d, &b->calls[i]);
	}
}

int drain_record(struct volume *v, const struct buf *copies, uint32_t flags, struct err *e)
{
	const struct fs_op op = {.verb = FS_COPY, .flags = flags, .data = buf_slice(copies)};
	struct fs_reply reply;
	struct buf body;

	if (!buf_ok(copies))
		return err_set(e, ERR_NOMEM, "no memory to record copies");
	buf_init(&body, 1u << 16);
	int rc = volume_ask(v, &op, 1, 0, &body, &reply, e);
	if (rc == 0 && reply.error)
		rc = err_sys(e, ERR_IO, reply.error, "cannot record copies in %s", volume_name(v));
	buf_done(&body);
	return rc;
}

static void put_copies(struct buf *b, const struct drain *d, const struct drain_item *item,
		       uint64_t set, enum fs_copy_state state)
{
	for (unsigned i = 0; i < d->nodes_n; i++) {
		if (set & BIT(i))
			fs_copy_put(b, &(struct fs_copy){item->chunk->session, item->chunk->number,
							 d->ids[i], state});
	}
}

/* The leaving node's copy is given up as in any move (FS_COPY_BAD with FS_SPARE). Otherwise a node
 * might count it, and drop its own new copy as one too many. */
static int record(struct drain *d, struct volume *v, const struct drain_batch *b, struct err *e)
{
	struct buf found, moved;

	buf_init(&found, FS_REQUEST_BYTES_MAX);
	buf_init(&moved, FS_REQUEST_BYTES_MAX);
	for (const struct drain_item *item = b->items; item < b->items + b->items_n; item++) {
		bool crowded =
			item->made && item->chunk->nodes_n + count(item->made) > FS_COPIES_MAX;
		put_copies(&found, d, item, item->damaged, FS_COPY_BAD);
		if (crowded)
			put_copies(&found, d, item, BIT(DRAIN_LEAVING), FS_COPY_NONE);
		put_copies(&found, d, item, item->made, FS_COPY_GOOD);
		if (!crowded && d->nodes[DRAIN_LEAVING].up &&
		    count(item->good & ~d->leaving) >= volume_copies(v) &&
		    (item->made || d->verifies))
			put_copies(&moved, d, item, BIT(DRAIN_LEAVING), FS_COPY_BAD);
	}
	int rc = found.len || !buf_ok(&found) ? drain_record(v, &found, 0, e) : 0;
	if (rc == 0 && moved.len)
		rc = drain_record(v, &moved, FS_SPARE, e);
	buf_done(&found);
	buf_done(&moved);
	return rc;
}

int drain_batch(struct drain *d, struct volume *v, struct drain_volume *result,
		const struct fs_chunk *chunks, size_t n, struct err *e)
{
	struct drain_batch *b = calloc(1, sizeof *b);
	bool moves = d->nodes[DRAIN_LEAVING].up;

	if (!b)
		return err_set(e, ERR_NOMEM, "no memory to move chunks");
	for (; b->items_n < n; b->items_n++)
		b->items[b->items_n] = item_of(d, &chunks[b->items_n]);
	if (d->verifies)
		verify(d, v, b);
	if (moves && !d->o.dry_run)
		copy(d, v, b);
	for (const struct drain_item *item = b->items; item < b->items + n; item++) {
		const struct drain_id id = {item->chunk->session, item->chunk->number};
		if (moves && d->o.dry_run)
			continue;
		if (item->chunk->gone) {
			d->result.lost_trash += !(item->good & ~d->leaving);
			continue;
		}
		if (!item->good)
			buf_append(&result->lost, &id, sizeof id);
		d->result.lost += !item->good;
		d->result.unmoved += moves && item->good && count(item->good) < wanted(d, v);
	}
	int rc = d->o.dry_run ? 0 : record(d, v, b, e);
	free(b);
	if (rc == 0 && !buf_ok(&result->lost))
		rc = err_set(e, ERR_NOMEM, "no memory for the list of lost chunks");
	return rc;
}
