#include "console/fs/fstree/batch.h"

#include "console/fs/volume_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* A request is sent once it has this many operations or bytes, and no other is in flight. */
#define OPS_WORTH 256
#define BYTES_WORTH (1u << 20) /* of encoded operations */
#define PIECES_MAX 16000       /* the store's limit for one request */

struct op_group {
	fstree_changed *done;
	void *item;
	unsigned n;
};

/* One request. */
struct fstree_request {
	struct fstree_event event;
	struct fstree_batch *batch;
	struct buf ops;
	unsigned n, groups_n, pieces;
	struct op_group groups[FS_OPS_MAX];
	int errors[FS_OPS_MAX];
	struct err why;
};

void fstree_batch_init(struct fstree_batch *b, struct fstree_run *r)
{
	*b = (struct fstree_batch){.run = r};
}

/* Calls each group's callback, and frees the request. */
static void finish(struct fstree_request *s, struct fstree_run *r)
{
	unsigned at = 0;

	for (unsigned i = 0; i < s->groups_n; i++) {
		const struct op_group *g = &s->groups[i];
		g->done(r, g->item, s->why.code || !r ? NULL : &s->errors[at], g->n);
		at += g->n;
	}
	buf_done(&s->ops);
	free(s);
}

void fstree_batch_done(struct fstree_batch *b)
{
	if (b->open)
		finish(b->open, NULL);
	b->open = NULL;
}

static bool is_worth_it(const struct fstree_request *s)
{
	return s->n >= OPS_WORTH || s->ops.len >= BYTES_WORTH;
}

static void arrived(struct fstree_event *event, struct fstree_run *r)
{
	struct fstree_request *s = (struct fstree_request *)event;

	for (unsigned i = 0; r && s->why.code == 0 && i < s->n; i++) {
		if (s->errors[i] == ESTALE)
			err_set(&s->why, ERR_STALE,
				"the session expired after %u s without contact with the cluster; "
				"repeat the command",
				FS_SILENCE_MS / 1000);
	}
	if (r && s->why.code)
		fstree_fail(r, &s->why);
	if (r) {
		s->batch->under_way = false;
		if (s->batch->open && is_worth_it(s->batch->open))
			fstree_batch_push(s->batch);
	}
	finish(s, r);
}

static void on_answer(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	struct fstree_request *s = ctx;

	if (status)
		s->why = *why;
	for (size_t i = 0; i < n; i++)
		s->errors[i] = replies[i].error;
	fstree_post(&s->event);
}

static void send(struct fstree_batch *b)
{
	struct fstree_run *r = b->run;
	struct fstree_request *s = b->open;
	struct volume_encoded ops = {
		.ops = buf_slice(&s->ops),
		.n = s->n,
		.writes = true,
		.session = r->session,
	};

	b->open = NULL;
	b->under_way = true;
	fstree_expect(r, &s->event, arrived);
	if (volume_start_encoded(r->t->volume, &ops, 0, on_answer, s, &s->why))
		fstree_post(&s->event);
}

void fstree_batch_push(struct fstree_batch *b)
{
	if (b->open && !b->under_way && fstree_ok(b->run))
		send(b);
}

static void make_room(struct fstree_batch *b)
{
	/* The answer to one request sends the next. */
	while (b->under_way && b->open && fstree_ok(b->run))
		fstree_receive(b->run, true);
	fstree_batch_push(b);
}

static struct fstree_request *request_new(struct fstree_batch *b)
{
	struct fstree_request *s = calloc(1, sizeof *s);

	if (!s)
		return NULL;
	s->batch = b;
	buf_init(&s->ops, FS_REQUEST_BYTES_MAX);
	return s;
}

/* Appends the operations to the request. false: they do not fit, and the request is unchanged. */
static bool encode(struct fstree_request *s, struct fs_op *ops, unsigned n)
{
	size_t before = s->ops.len;

	for (unsigned i = 0; i < n; i++) {
		ops[i].flags |= FS_BRIEF;
		fs_op_put(&s->ops, &ops[i]);
	}
	if (buf_ok(&s->ops))
		return true;
	s->ops.failed = false;
	buf_cut(&s->ops, before);
	return false;
}

/* Adds the operations to the open request, or to a new one if that is full. Returns the request, or
 * NULL on failure. */
static struct fstree_request *put_ops(struct fstree_batch *b, struct fs_op *ops, unsigned n,
				      unsigned pieces, bool *ret_too_large)
{
	*ret_too_large = false;
	while (fstree_ok(b->run)) {
		if (!b->open && !(b->open = request_new(b))) {
			fstree_no_memory(b->run, "no memory for a request on files");
			return NULL;
		}
		struct fstree_request *s = b->open;
		if (s->n + n <= FS_OPS_MAX && s->pieces + pieces <= PIECES_MAX && encode(s, ops, n))
			return s;
		*ret_too_large = s->n == 0;
		if (s->n == 0)
			return NULL;
		make_room(b);
	}
	return NULL;
}

void fstree_change(struct fstree_batch *b, struct fs_op *ops, unsigned n, unsigned pieces,
		   fstree_changed *done, void *item)
{
	bool too_large;

	fstree_receive(b->run, false);
	struct fstree_request *s = put_ops(b, ops, n, pieces, &too_large);
	if (!s) {
		int error = E2BIG;
		done(b->run, item, too_large ? &error : NULL, too_large);
		return;
	}
	s->groups[s->groups_n++] = (struct op_group){done, item, n};
	s->n += n;
	s->pieces += pieces;
	if (is_worth_it(s))
		fstree_batch_push(b);
}

void fstree_batch_flush(struct fstree_batch *b)
{
	while ((b->open || b->under_way) && fstree_ok(b->run)) {
		fstree_batch_push(b);
		fstree_receive(b->run, true);
	}
	if (b->run->failed.code == ERR_CLOSED)
		fstree_linger(b->run, &b->under_way);
}
