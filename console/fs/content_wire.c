/* What a job asks nodes and the cluster for, and what it makes of the answers. */
#include "console/fs/content_state.h"

#include <stdlib.h>
#include <string.h>

struct
try {
	struct content_job *job;
	unsigned node;
	uint32_t id; /* the node's */
};

static void name_chunk(struct err *e, const struct content_job *job, uint32_t node)
{
	err_wrap(e, "chunk %llu/%llu on node %u", (unsigned long long)job->piece.session,
		 (unsigned long long)job->piece.number, node);
}

/* --- nodes --- */

/* Checks what a node has sent, and finds the bytes that were asked for. */
static int check_part(const struct content_job *job, struct slice body, struct slice *ret_bytes,
		      struct err *why)
{
	uint32_t sums[CHUNK_BLOCKS_MAX];
	struct chunk_part part;

	if (!chunk_part_decode(body, &part) || part.chunk_length != job->piece.chunk_length ||
	    part.offset > job->from || part.offset + part.data.n < job->from + job->n)
		return err_set(why, ERR_PROTOCOL, "received the wrong range");
	chunk_sums(part.data.p, (uint32_t)part.data.n, sums);
	if (memcmp(sums, part.sums, part.blocks * sizeof *sums) != 0 ||
	    (part.data.n == part.chunk_length && chunk_sum(sums, part.blocks) != job->piece.sum))
		return err_set(why, ERR_CORRUPT, "checksum mismatch");
	*ret_bytes = slice_of(part.data.p + (job->from - part.offset), job->n);
	return 0;
}

static void on_answer(void *ctx, int status, struct slice body)
{
	struct try try = *(struct try *)ctx;
	struct content_job *job = try.job;
	struct slice bytes = slice_str("");
	struct err why = {0};

	free(ctx);
	if (status != 0)
		err_set(&why, status, "%.*s", (int)(body.n < 400 ? body.n : 400),
			body.n ? (const char *)body.p : "");
	else if (!job->stores)
		status = check_part(job, body, &bytes, &why);
	if (status != 0)
		name_chunk(&why, job, try.id);
	if (!job->stores && (status == ERR_CORRUPT || status == ERR_NOT_FOUND))
		content_wire_report(job, try.id);
	content_job_answer(job, try.node, status, bytes, &why);
	content_job_go(job);
	content_job_unref(job);
}

/* Encodes the request for a load. That of a store was encoded earlier, with its checksums. */
static void put_head(struct content_job *job, struct buf *b)
{
	struct chunk_request r = {
		.verb = CHUNK_GET,
		.id = {job->content->volume_number, job->piece.session, job->piece.number},
		.offset = job->from,
		.length = job->n,
	};

	chunk_request_put(b, &r);
}

static int send(struct rpc_conn *conn, const struct content_job *job, struct slice head,
		struct try *try, struct err *e)
{
	if (!job->stores)
		return rpc_start(conn, RPC_CHUNK, &head, 1, CONTENT_ANSWER_MS, on_answer, try, e);
	struct slice parts[2] = {buf_slice(&job->head), blob_slice(job->bytes)};
	return rpc_start_blob(conn, RPC_CHUNK, parts, 2, job->bytes, CONTENT_ANSWER_MS, on_answer,
			      try, e);
}

void content_wire_try(struct content_job *job, unsigned node)
{
	struct fs_content *c = job->content;
	struct try *try = malloc(sizeof *try);
	struct err why = {0};
	struct buf head;
	int rc;

	pthread_mutex_lock(&c->lock);
	uint32_t id = c->nodes[node].id;
	pthread_mutex_unlock(&c->lock);
	struct rpc_conn *conn = client_conn(c->client, id);
	buf_init(&head, 1024);
	if (!job->stores)
		put_head(job, &head);
	if (!try || !buf_ok(&head)) {
		rc = err_set(&why, ERR_NOMEM, "no memory for a request");
	} else if (!conn) {
		rc = err_set(&why, ERR_UNREACHABLE, "unknown node");
	} else {
		*try = (struct try){job, node, id};
		rc = send(conn, job, buf_slice(&head), try, &why);
	}
	buf_done(&head);
	if (rc == 0)
		return;
	free(try);
	name_chunk(&why, job, id);
	content_job_answer(job, node, rc, slice_str(""), &why);
	content_job_unref(job);
}

/* --- the cluster --- */

/* The nodes with good copies of the chunk, as a set; 0: it does not exist any more. */
static uint64_t read_where(struct content_job *job, struct slice data, bool *ret_unused)
{
	struct fs_content *c = job->content;
	struct rd rd = rd_of(data);
	struct fs_chunk chunk;
	uint64_t set = 0;

	*ret_unused = true;
	if (!fs_chunk_next(&rd, &chunk) || chunk.session != job->piece.session ||
	    chunk.number != job->piece.number)
		return 0;
	*ret_unused = chunk.gone;
	pthread_mutex_lock(&c->lock);
	for (uint32_t i = 0; i < chunk.nodes_n; i++) {
		if (chunk.copies[i].state != FS_COPY_GOOD)
			continue;
		unsigned node = content_node(c, chunk.copies[i].node);
		if (node < DISTRIBUTION_NODES_MAX)
			set |= UINT64_C(1) << node;
	}
	pthread_mutex_unlock(&c->lock);
	return set;
}

static void on_where(void *ctx, int status, const struct fs_reply *replies, size_t n,
		     const struct err *why)
{
	struct content_job *job = ctx;
	bool replied = status == 0 && n == 1 && replies[0].error == 0, unused = false;
	uint64_t among = replied ? read_where(job, replies[0].data, &unused) : 0;

	(void)why;
	content_job_where(job, among, unused);
	content_job_go(job);
	content_job_unref(job);
}

void content_wire_where(struct content_job *job)
{
	struct fs_op op = {
		.verb = FS_CHUNKS,
		.session = job->piece.session,
		.number = job->piece.number - 1,
		.length = 1,
	};

	atomic_fetch_add(&job->refs, 1);
	if (volume_start(job->content->volume, &op, 1, VOLUME_NEWEST, on_where, job, NULL) != 0)
		on_where(job, ERR_BUSY, NULL, 0, NULL);
}

static void on_inline(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	struct content_job *job = ctx;
	struct slice bytes = slice_str("");
	struct err e = {0};

	(void)n;
	if (status)
		e = *why;
	else if (replies[0].error)
		status = err_set(&e, ERR_NOT_FOUND, "file %llu: %s",
				 (unsigned long long)job->piece.number, strerror(replies[0].error));
	else if (replies[0].data.n < (size_t)job->from + job->n)
		status = err_set(&e, ERR_NOT_FOUND, "file %llu has changed",
				 (unsigned long long)job->piece.number);
	else
		bytes = slice_of(replies[0].data.p + job->from, job->n);
	content_job_inline(job, status, bytes, &e);
	content_job_go(job);
	content_job_unref(job);
}

void content_wire_inline(struct content_job *job)
{
	struct fs_op op = {.verb = FS_MAP, .ino = job->piece.number, .flags = FS_INLINE};
	struct err why = {0};

	atomic_fetch_add(&job->refs, 1);
	int rc = volume_start(job->content->volume, &op, 1, 0, on_inline, job, &why);
	if (rc)
		on_inline(job, rc, NULL, 0, &why);
}

static void on_reported(void *ctx, int status, const struct fs_reply *replies, size_t n,
			const struct err *why)
{
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
	/* A failed report can be ignored, since the agents also verify their own copies. */
}

/* The lock is held. false: this copy was reported before. */
static bool is_news(struct fs_content *c, const struct content_job *job, uint32_t node)
{
	struct prng hash = {job->piece.session * 1000003 + job->piece.number * 64 + node};
	uint64_t key = prng_next(&hash);

	for (unsigned i = 0; i < CONTENT_REPORTED; i++) {
		if (c->reported[i] == key)
			return false;
	}
	c->reported[c->reported_n++ % CONTENT_REPORTED] = key;
	return true;
}

void content_wire_report(struct content_job *job, uint32_t node)
{
	struct fs_copy copy = {job->piece.session, job->piece.number, node, FS_COPY_BAD};
	struct fs_op op = {.verb = FS_COPY};
	struct fs_content *c = job->content;
	struct buf b;

	if (!content_enter(c))
		return;
	pthread_mutex_lock(&c->lock);
	bool news = is_news(c, job, node);
	pthread_mutex_unlock(&c->lock);
	buf_init(&b, 256);
	fs_copy_put(&b, &copy);
	op.data = buf_slice(&b);
	if (news)
		volume_start(c->volume, &op, 1, 0, on_reported, c, NULL);
	buf_done(&b);
	content_leave(c);
}
