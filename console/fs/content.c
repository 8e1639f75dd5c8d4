#include "console/fs/content_state.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/latch.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* How long content_space waits for the nodes: the first time, and when it has older figures. */
#define SPACE_FIRST_US 2000000
#define SPACE_NEWER_US 200000

/* --- life --- */

bool content_enter(struct fs_content *c)
{
	pthread_mutex_lock(&c->lock);
	bool open = !c->closing;
	c->inside += open;
	pthread_mutex_unlock(&c->lock);
	return open;
}

void content_leave(struct fs_content *c)
{
	pthread_mutex_lock(&c->lock);
	if (--c->inside == 0 && c->closing)
		pthread_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
}

void content_unref(struct fs_content *c)
{
	if (atomic_fetch_sub_explicit(&c->refs, 1, memory_order_acq_rel) != 1)
		return;
	buf_done(&c->status);
	buf_done(&c->given_up);
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

int content_new(struct fs_content **ret_content, struct volume *v, struct err *e)
{
	struct fs_content *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the contents of files");
	atomic_init(&c->refs, 1);
	pthread_mutex_init(&c->lock, NULL);
	cond_init_monotonic(&c->changed);
	buf_init(&c->status, CONTENT_STATUS_BYTES_MAX);
	buf_init(&c->given_up, CONTENT_GIVEN_UP_BYTES_MAX);
	randombytes_buf(&c->random, sizeof c->random);
	c->volume = v;
	c->client = volume_client(v);
	c->volume_number = volume_number(v);
	c->copies = volume_copies(v);
	int rc = hub_timer_init(&v->timers, &c->tick, content_tick, c, e);
	if (rc == 0)
		rc = content_nodes_find(c, e);
	if (rc) {
		content_free(c);
		return rc;
	}
	*ret_content = c;
	return 0;
}

void content_free(struct fs_content *c)
{
	if (!c)
		return;
	content_send_given_up(c);
	pthread_mutex_lock(&c->lock);
	c->closing = true;
	pthread_mutex_unlock(&c->lock);
	hub_timer_done(&c->volume->timers, &c->tick);
	content_job_stop(c);
	pthread_mutex_lock(&c->lock);
	while (c->inside > 0)
		pthread_cond_wait(&c->changed, &c->lock);
	pthread_mutex_unlock(&c->lock);
	content_unref(c);
}

/* --- stored chunks that no file will refer to --- */

static void on_given_up(void *ctx, int status, const struct fs_reply *replies, size_t n,
			const struct err *why)
{
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
	/* If the request failed, the chunks are collected after the session has ended. */
}

void content_send_given_up(struct fs_content *c)
{
	struct fs_op op = {.verb = FS_GIVE_UP};
	struct buf ids;

	pthread_mutex_lock(&c->lock);
	ids = c->given_up;
	op.session = c->given_up_from;
	op.data = buf_slice(&ids);
	buf_init(&c->given_up, CONTENT_GIVEN_UP_BYTES_MAX);
	pthread_mutex_unlock(&c->lock);
	if (ids.len > 0)
		volume_start(c->volume, &op, 1, 0, on_given_up, c, NULL);
	buf_done(&ids);
}

void content_give_up(struct fs_content *c, const struct fs_piece *piece)
{
	pthread_mutex_lock(&c->lock);
	/* One request is for one session. */
	while (c->given_up.len > 0 && c->given_up_from != piece->session) {
		pthread_mutex_unlock(&c->lock);
		content_send_given_up(c);
		pthread_mutex_lock(&c->lock);
	}
	c->given_up_from = piece->session;
	fs_id_put(&c->given_up, piece->session, piece->number);
	content_keep_ticking(c);
	bool many = c->given_up.len > CONTENT_GIVEN_UP_BYTES_MAX / 2;
	pthread_mutex_unlock(&c->lock);
	if (many)
		content_send_given_up(c);
}

/* --- jobs --- */

static struct content_job *job_new(struct fs_content *c, void *ctx, struct err *e)
{
	struct content_job *job = calloc(1, sizeof *job);

	if (!job) {
		err_set(e, ERR_NOMEM, "no memory for a chunk");
		return NULL;
	}
	atomic_init(&job->refs, 1);
	atomic_fetch_add(&c->refs, 1);
	job->content = c;
	job->ctx = ctx;
	job->created_us = clock_mono_us();
	buf_init(&job->head, 1024);
	return job;
}

int content_start_store(struct fs_content *c, uint64_t session, struct blob *bytes,
			content_stored *done, void *ctx, struct err *e)
{
	uint32_t n = bytes->size_bytes;

	if (n == 0 || n > CHUNK_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "a chunk must have 1 to %u bytes", CHUNK_BYTES_MAX);
	struct content_job *job = job_new(c, ctx, e);
	if (!job)
		return ERR_NOMEM;
	struct chunk_request r = {
		.verb = CHUNK_PUT,
		.id = {c->volume_number, session,
		       atomic_fetch_add(&c->volume->chunk_number, 1) + 1},
		.length = n,
		.blocks = chunk_blocks(n),
	};
	chunk_sums(bytes->data, n, r.sums);
	r.sum = chunk_sum(r.sums, r.blocks);
	chunk_request_put(&job->head, &r);
	job->stores = true;
	job->stored = done;
	job->bytes = blob_ref(bytes);
	job->piece = (struct fs_piece){
		.length = n,
		.session = session,
		.number = r.id.number,
		.chunk_length = n,
		.sum = r.sum,
	};
	content_nodes_refresh(c);
	return content_job_start(job, e);
}

int content_start_load(struct fs_content *c, const struct fs_piece *piece, uint64_t from,
		       uint32_t n, content_loaded *done, void *ctx, struct err *e)
{
	if (n == 0 || from > piece->length || n > piece->length - from ||
	    piece->chunk_offset + from + n > piece->chunk_length)
		return err_set(e, ERR_INVALID, "the requested range is outside the piece");
	struct content_job *job = job_new(c, ctx, e);
	if (!job)
		return ERR_NOMEM;
	job->loaded = done;
	job->piece = *piece;
	job->from = piece->chunk_offset + (uint32_t)from;
	job->n = n;
	pthread_mutex_lock(&c->lock);
	for (uint32_t i = 0; i < piece->nodes_n; i++) {
		unsigned node = content_node(c, piece->nodes[i]);
		if (node < DISTRIBUTION_NODES_MAX)
			job->among |= UINT64_C(1) << node;
	}
	bool asks = content_any_late(c);
	pthread_mutex_unlock(&c->lock);
	/* Poll the nodes, so that one that was late is used again once it responds. */
	if (asks)
		content_nodes_refresh(c);
	return content_job_start(job, e);
}

/* --- the blocking form --- */

struct content_waiter {
	struct latch latch;
	int status;
	void *to;
	struct err *e;
};

static void on_loaded(void *ctx, int status, struct slice bytes, const struct err *why)
{
	struct content_waiter *w = ctx;

	w->status = status;
	if (status == 0)
		memcpy(w->to, bytes.p, bytes.n);
	else if (w->e)
		*w->e = *why;
	latch_done(&w->latch);
}

int content_load(struct fs_content *c, const struct fs_piece *piece, uint64_t from, uint32_t n,
		 void *to, struct err *e)
{
	struct content_waiter w = {.latch = LATCH(1), .to = to, .e = e};
	int rc = content_start_load(c, piece, from, n, on_loaded, &w, e);

	if (rc)
		return rc;
	latch_wait(&w.latch);
	return w.status;
}

/* --- space --- */

int content_space(struct fs_content *c, struct content_space *ret_space, struct err *e)
{
	uint64_t total[DISTRIBUTION_NODES_MAX], left[DISTRIBUTION_NODES_MAX];
	struct content_space s = {0};
	unsigned n = 0;

	content_nodes_refresh(c);
	pthread_mutex_lock(&c->lock);
	uint64_t until_us = c->space_us + (c->space_known ? SPACE_NEWER_US : SPACE_FIRST_US);
	while (c->space_pending && cond_wait_until_us(&c->changed, &c->lock, until_us) == 0)
		;
	for (unsigned i = 0; i < c->nodes_n; i++) {
		const struct chunk_space *node = &c->nodes[i].space;
		s.nodes_n += c->nodes[i].member;
		if (!c->nodes[i].member || node->disk_bytes == 0)
			continue;
		total[n] = node->disk_bytes;
		left[n++] = node->free_bytes;
		s.reported_n += node->has_volume;
		s.disk_bytes += node->volume_bytes + node->volume_trash_bytes;
		s.trash_bytes += node->volume_trash_bytes;
	}
	pthread_mutex_unlock(&c->lock);
	if (n == 0)
		return err_set(e, ERR_UNREACHABLE, "no node reports its free space");
	unsigned copies = n < c->copies ? n : c->copies;
	s.total_bytes = distribution_room(total, n, copies);
	s.free_bytes = distribution_room(left, n, copies);
	*ret_space = s;
	return 0;
}

void content_space_within_quota(struct content_space *space, const struct fs_info *info)
{
	uint64_t quota = info->quota_bytes;
	uint64_t left = quota > info->used_bytes ? quota - info->used_bytes : 0;

	if (quota && quota < space->total_bytes)
		space->total_bytes = quota;
	if (quota && left < space->free_bytes)
		space->free_bytes = left;
}
