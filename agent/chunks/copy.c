#include "agent/chunks/copy.h"

#include "common/clock.h"
#include "common/log.h"

#include <unistd.h>

bool copy_has_place(const struct chunk_copy_batch *b, uint64_t bytes_per_s)
{
	return b->n < CHUNK_TASKS_MAX && (b->n == 0 || b->bytes < bytes_per_s);
}

void copy_add(struct chunk_copy_batch *b, uint64_t volume, const struct fs_chunk *c, uint32_t from,
	      uint32_t to)
{
	b->tasks[b->n++] = (struct chunk_task){.node = to,
					       .request = {.verb = CHUNK_FETCH,
							   .id = {volume, c->session, c->number},
							   .length = c->length,
							   .sum = c->sum,
							   .node = from}};
	b->bytes += c->length;
}

int copy_record(const char *namespace, struct chunk_asker *a, struct buf *copies, uint32_t flags,
		struct err *e)
{
	struct fs_op op = {.verb = FS_COPY, .flags = flags, .data = buf_slice(copies)};
	struct fs_reply reply;
	int rc = copies->len ? chunk_asker_file(a, namespace, &op, &reply, e) : 0;

	buf_clear(copies);
	return rc;
}

/* Asks the source node to verify its copy. If that is damaged, the node reports it itself. */
static void doubt_source(struct chunk_asker *a, const struct chunk_task *failed)
{
	struct chunk_task t = *failed;

	t.node = failed->request.node;
	t.request.verb = CHUNK_VERIFY;
	chunk_cluster_do(a->cluster, &t, 1);
}

int copy_do(const char *namespace, struct chunk_copy_batch *b, struct chunk_asker *a,
	    uint64_t bytes_per_s, size_t *ret_done, struct err *e)
{
	uint64_t begun_us = clock_mono_us(), due_us = b->bytes * 1000000 / bytes_per_s;
	struct buf copies;
	size_t done = 0;

	chunk_cluster_do(a->cluster, b->tasks, b->n);
	buf_init(&copies, FS_REQUEST_BYTES_MAX);
	for (size_t i = 0; i < b->n; i++) {
		const struct chunk_task *t = &b->tasks[i];
		const struct chunk_request *r = &t->request;
		if (t->result.code == 0) {
			done++;
			fs_copy_put(&copies, &(struct fs_copy){r->id.session, r->id.number, t->node,
							       FS_COPY_GOOD});
			if (b->moves)
				fs_copy_put(&copies, &(struct fs_copy){r->id.session, r->id.number,
								       r->node, FS_COPY_BAD});
			continue;
		}
		log_debug("files", "%s: cannot copy a chunk from node %u to node %u: %s", namespace,
			  r->node, t->node, t->result.text);
		if (t->result.code == ERR_CORRUPT || t->result.code == ERR_NOT_FOUND)
			doubt_source(a, t);
	}
	int rc = copy_record(namespace, a, &copies, b->moves ? FS_SPARE : 0, e);
	buf_done(&copies);
	*ret_done = done;
	uint64_t took_us = clock_mono_us() - begun_us;
	if (took_us < due_us)
		usleep((useconds_t)(due_us - took_us));
	return rc;
}
