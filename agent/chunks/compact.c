#include "agent/chunks/compact.h"

#include "common/clock.h"
#include "common/log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define FULL_PASS_MS 86400000
#define RETRY_PASSES 10 /* intervals to wait after a failure, if nothing changes */
#define SEARCH_REST 9	/* after a search, sleep this multiple of its duration */
#define READ_MS 5000	/* for one new chunk, since the thread has other duties */
#define REST_MAX_US 10000000
#define FREE_BYTES_MIN (16u * CHUNK_BYTES_MAX)

/* A new chunk. */
struct chunk_rewrite {
	uint64_t ino;
	struct fs_piece chunk;
	struct buf old;	  /* the pieces that it replaces */
	struct buf bytes; /* the contents of those pieces */
};

/* --- one chunk --- */

static bool has_space(const struct decide_node *node)
{
	return node->state == DECIDE_UP && node->free_bytes >= FREE_BYTES_MIN &&
	       node->free_bytes >= node->room_bytes / 10;
}

/* Chooses the nodes with the most free space. Returns false if too few have enough. */
static bool place(const struct compact_context *x, struct fs_piece *chunk)
{
	struct chunk_nodes *nodes = x->nodes;
	bool taken[CONF_NODES_MAX] = {0};

	chunk_nodes_ask_space(nodes, x->asker->cluster);
	while (chunk->nodes_n < x->info->copies && chunk->nodes_n < nodes->n) {
		struct decide_node *best = NULL;
		for (size_t i = 0; i < nodes->n; i++) {
			if (!taken[i] && has_space(&nodes->list[i]) &&
			    (!best || nodes->list[i].free_bytes > best->free_bytes))
				best = &nodes->list[i];
		}
		if (!best)
			return false;
		taken[best - nodes->list] = true;
		best->free_bytes -= CHUNK_BYTES_MAX; /* an estimate, until the node reports again */
		chunk->nodes[chunk->nodes_n++] = best->id;
	}
	return chunk->nodes_n > 0;
}

/* Returns the piece's bytes in a response to CHUNK_GET, or NULL if they are damaged. */
static const uint8_t *verified_bytes(const struct fs_piece *p, struct slice response)
{
	uint32_t sums[CHUNK_BLOCKS_MAX];
	struct chunk_part part;

	if (!chunk_part_decode(response, &part) || part.chunk_length != p->chunk_length ||
	    part.offset > p->chunk_offset ||
	    part.offset + part.data.n < p->chunk_offset + p->length)
		return NULL;
	chunk_sums(part.data.p, (uint32_t)part.data.n, sums);
	if (memcmp(sums, part.sums, part.blocks * sizeof *sums) != 0 ||
	    (part.data.n == part.chunk_length && chunk_sum(sums, part.blocks) != p->sum))
		return NULL;
	return part.data.p + (p->chunk_offset - part.offset);
}

static bool is_up(const struct chunk_nodes *nodes, uint32_t id)
{
	for (size_t i = 0; i < nodes->n; i++) {
		if (nodes->list[i].id == id)
			return nodes->list[i].state == DECIDE_UP;
	}
	return false;
}

/* Appends the piece's bytes to `to`, from the first copy that is good. */
static int read_piece(const struct compact_context *x, const struct fs_piece *p,
		      struct buf *response, struct buf *to, struct err *e)
{
	const struct chunk_request r = {.verb = CHUNK_GET,
					.id = {x->info->volume, p->session, p->number},
					.offset = p->chunk_offset,
					.length = (uint32_t)p->length};

	for (uint32_t i = 0; i < p->nodes_n; i++) {
		buf_clear(response);
		if (!is_up(x->nodes, p->nodes[i]) ||
		    chunk_cluster_ask(x->asker->cluster, p->nodes[i], &r, response, NULL) < 0)
			continue;
		const uint8_t *bytes = verified_bytes(p, buf_slice(response));
		if (bytes) {
			buf_append(to, bytes, p->length);
			return 0;
		}
	}
	return err_set(e, ERR_IO, "no node has returned a good copy of chunk %llu/%llu",
		       (unsigned long long)p->session, (unsigned long long)p->number);
}

/* On slow disks it reads only some of the pieces, but at least two, so that something is gained. */
static int read_pieces(const struct compact_context *x, struct slice pieces,
		       struct chunk_rewrite *w, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + READ_MS;
	struct rd r = rd_of(pieces);
	struct buf response;
	struct fs_piece p;
	int rc = 0;

	buf_init(&response, 2 * CHUNK_BYTES_MAX);
	for (unsigned n = 0; !rc && (n < 2 || clock_mono_ms() < until_ms) && fs_piece_next(&r, &p);
	     n++) {
		rc = read_piece(x, &p, &response, &w->bytes, e);
		fs_piece_put(&w->old, &p);
	}
	buf_done(&response);
	if (!rc && (!buf_ok(&w->bytes) || !buf_ok(&w->old)))
		rc = err_set(e, ERR_NOMEM, "no memory for a new chunk");
	return rc;
}

static int write_copies(const struct compact_context *x, struct chunk_rewrite *w, struct err *e)
{
	struct fs_piece *chunk = &w->chunk;
	struct chunk_request r = {.verb = CHUNK_PUT,
				  .length = (uint32_t)w->bytes.len,
				  .blocks = chunk_blocks((uint32_t)w->bytes.len),
				  .data = buf_slice(&w->bytes)};
	struct buf response;
	uint64_t random;
	int rc = 0;

	/* A file system that was restored beside this one has the same volume, and may start a
	 * session with the same number in the same millisecond. */
	if (getrandom(&random, sizeof random, 0) != sizeof random)
		return err_sys(e, ERR_IO, errno, "cannot choose a chunk number");
	chunk->number = (random >> 2) + 1;
	r.id = (struct chunk_id){x->info->volume, chunk->session, chunk->number};
	chunk_sums(r.data.p, r.length, r.sums);
	chunk->sum = r.sum = chunk_sum(r.sums, r.blocks);
	chunk->length = chunk->chunk_length = r.length;
	buf_init(&response, 1024);
	for (uint32_t i = 0; i < chunk->nodes_n && !rc; i++)
		rc = chunk_cluster_ask(x->asker->cluster, chunk->nodes[i], &r, &response, e);
	buf_done(&response);
	return rc;
}

static int replace(struct compact *c, const struct compact_context *x,
		   const struct chunk_rewrite *w, struct err *e)
{
	struct fs_op op = {.verb = FS_COMPACT, .ino = w->ino, .session = w->chunk.session};
	struct fs_reply reply;
	struct buf data;

	buf_init(&data, FS_REQUEST_BYTES_MAX);
	fs_piece_put(&data, &w->chunk);
	buf_append(&data, w->old.data, w->old.len);
	op.data = buf_slice(&data);
	int rc = buf_ok(&data) ? chunk_asker_file(x->asker, x->namespace, &op, &reply, e)
			       : err_set(e, ERR_NOMEM, "no memory for a new chunk");
	buf_done(&data);
	if (!rc) {
		c->pieces += reply.number;
		c->chunks++;
	}
	return rc;
}

static int write_in_session(struct compact *c, const struct compact_context *x,
			    struct chunk_rewrite *w, struct err *e)
{
	struct fs_op op = {.verb = FS_JOIN, .name = slice_str(x->conf->name)};
	struct fs_reply reply;
	int rc = chunk_asker_file(x->asker, x->namespace, &op, &reply, e);

	if (rc < 0)
		return rc;
	w->chunk.session = reply.number;
	rc = write_copies(x, w, e);
	if (!rc)
		rc = replace(c, x, w, e);
	op = (struct fs_op){.verb = FS_LEAVE, .session = w->chunk.session};
	/* If this fails, the session expires. */
	chunk_asker_file(x->asker, x->namespace, &op, &reply, NULL);
	return rc;
}

static void rest_until(uint64_t until_us)
{
	uint64_t now_us = clock_mono_us();

	if (now_us < until_us)
		usleep((useconds_t)(until_us - now_us < REST_MAX_US ? until_us - now_us
								    : REST_MAX_US));
}

/* Rewrites the pieces that FS_FRAGMENTS has found. */
static int rewrite(struct compact *c, const struct compact_context *x, const struct fs_reply *found,
		   struct err *e)
{
	struct chunk_rewrite w = {.ino = found->attr.ino};
	uint64_t began_us = clock_mono_us();

	if (x->info->trash_hours && x->info->used_bytes > x->info->quota_bytes / 4 * 3)
		return err_set(
			e, ERR_DISK_FULL,
			"more than three quarters of the quota are used; see 'drover fs set'");
	if (!place(x, &w.chunk))
		return err_set(e, ERR_DISK_FULL,
			       "too few nodes are up and have a tenth of their space free; see "
			       "'drover fs df'");
	buf_init(&w.old, FS_REQUEST_BYTES_MAX);
	buf_init(&w.bytes, 2 * CHUNK_BYTES_MAX);
	int rc = read_pieces(x, found->data, &w, e);
	if (!rc)
		rc = write_in_session(c, x, &w, e);
	rest_until(began_us + w.bytes.len * UINT64_C(2000000) / x->conf->files_heal_bytes);
	buf_done(&w.old);
	buf_done(&w.bytes);
	return rc;
}

/* --- passes --- */

/* Returns the cutoff time: files that have not changed since then count as idle. */
static int64_t idle_since_ns(const struct compact_context *x)
{
	return ((int64_t)clock_wall_us() - x->conf->files_compact_s * INT64_C(1000000)) * 1000;
}

/* Returns whether a pass is in progress. */
static bool begin_if_due(struct compact *c, const struct compact_context *x)
{
	uint64_t now_ms = clock_mono_ms(), interval_ms = x->conf->files_compact_s * UINT64_C(1000);
	const struct fs_info *info = x->info;

	if (info->bytes != c->seen.bytes || info->chunks != c->seen.chunks ||
	    info->chunk_bytes != c->seen.chunk_bytes)
		c->changed_ms = now_ms;
	c->seen = *info;
	if (c->ino)
		return true;
	if (info->chunks == 0 || (c->began_ms && now_ms < c->began_ms + interval_ms))
		return false;
	if (now_ms >= c->full_ms) {
		c->full_ms = now_ms + FULL_PASS_MS;
		c->since_ns = 0;
	} else if (c->began_ms > c->changed_ms + interval_ms && now_ms < c->retry_ms) {
		return false;
	}
	c->began_ms = now_ms;
	c->retry_ms = UINT64_MAX;
	c->next_since_ns = idle_since_ns(x);
	c->ino = FS_ROOT;
	c->offset = c->pieces = c->chunks = 0;
	return true;
}

static void end_pass(struct compact *c, const struct compact_context *x)
{
	c->ino = 0;
	if (c->chunks == 0)
		return;
	c->changed_ms = clock_mono_ms(); /* the new chunks may be worth joining */
	log_info("files", "%s: compacted %llu pieces into %llu chunks", x->namespace,
		 (unsigned long long)c->pieces, (unsigned long long)c->chunks);
}

static int search(struct compact *c, const struct compact_context *x, struct fs_reply *ret_found,
		  struct err *e)
{
	const struct fs_op op = {.verb = FS_FRAGMENTS,
				 .ino = c->ino,
				 .offset = c->offset,
				 .atime_ns = c->since_ns,
				 .mtime_ns = idle_since_ns(x)};
	uint64_t began_us = clock_mono_us();
	int rc = chunk_asker_file(x->asker, x->namespace, &op, ret_found, e);

	if (rc < 0)
		return rc;
	rest_until(began_us + (clock_mono_us() - began_us) * (1 + SEARCH_REST));
	c->ino = ret_found->attr.ino;
	c->offset = ret_found->number;
	/* The next pass returns to this file. */
	if (ret_found->data.n && ret_found->attr.ctime_ns < c->next_since_ns)
		c->next_since_ns = ret_found->attr.ctime_ns;
	return 0;
}

int compact_step(struct compact *c, const struct compact_context *x, bool *ret_busy, struct err *e)
{
	struct fs_reply found;

	*ret_busy = false;
	if (x->conf->files_compact_s == 0 || !begin_if_due(c, x))
		return 0;
	int rc = search(c, x, &found, e);
	if (rc < 0)
		return rc;
	if (!found.more) {
		c->since_ns = c->next_since_ns;
		end_pass(c, x);
		return 0;
	}
	if (found.data.n)
		rc = rewrite(c, x, &found, e);
	if (rc < 0) {
		c->retry_ms =
			clock_mono_ms() + x->conf->files_compact_s * UINT64_C(1000) * RETRY_PASSES;
		c->ino++;
		c->offset = 0;
	}
	if (rc == ERR_DISK_FULL)
		end_pass(c, x);
	*ret_busy = c->ino != 0;
	return rc;
}
