#include "agent/backup/chunk_upload.h"

#include "agent/backup/repository/parallel.h"
#include "agent/backup/repository/stored_chunks.h"
#include "agent/base/event_log.h"
#include "common/clock.h"
#include "common/log.h"

#define WAIT_MS 30000
#define IN_FLIGHT_BYTES (4u << 20) /* each chunk is in memory up to four times */
#define REMOTE_IN_FLIGHT_BYTES (16u << 20)

struct upload_batch {
	const struct chunk_upload *c;
	const struct chunk_ref *chunks;
	uint32_t members[CONF_NODES_MAX];
	size_t members_n;
	/* retry later if a member is unreachable, instead of counting chunks as missing */
	bool waits;
	atomic_bool unreachable;
	atomic_uint missing;
};

static bool had_copy(const struct chunk_ref *c, uint32_t node)
{
	for (size_t i = 0; i < CHUNK_SCAN_NODES; i++) {
		if (c->nodes[i] == node)
			return true;
	}
	return false;
}

/* Asks the nodes that had a copy, then the others, since it may have moved. ERR_NOT_FOUND: every
 * member responded, and none has a good copy. */
static int fetch(const struct upload_batch *b, const struct chunk_ref *c, struct buf *response,
		 struct chunk_part *ret_part, struct err *e)
{
	const struct chunk_request get = {.verb = CHUNK_GET, .id = c->id, .length = c->length};
	int result = ERR_NOT_FOUND;

	for (size_t i = 0; i < 2 * b->members_n; i++) {
		uint32_t node = b->members[i % b->members_n];
		struct err why;
		if (had_copy(c, node) != (i < b->members_n))
			continue;
		buf_clear(response);
		int rc = chunk_cluster_ask(b->c->cluster, node, &get, response, &why);
		if (!rc && chunk_part_decode(buf_slice(response), ret_part) &&
		    chunk_matches(ret_part->data, c->length, c->sum))
			return 0;
		if (rc && rc != ERR_NOT_FOUND && rc != ERR_CORRUPT)
			result = err_set(e, ERR_UNREACHABLE,
					 "cannot read file contents from node %u: %s", node,
					 why.text);
	}
	return result;
}

static int store(const struct chunk_upload *c, const char *name, struct slice data, struct err *e)
{
	int rc = repository_put(c->repository, name, data, e);

	if (!rc && c->listed)
		rc = name_set_add(c->listed, name, e);
	return rc < 0 ? rc : 0;
}

static int look_up(const struct chunk_upload *c, const char *name, struct err *e)
{
	if (!c->listed)
		return objects_has(c->repository->objects, name, e);
	int found = name_set_has(c->listed, name, e);
	return found < 0 ? found : found ? 0 : ERR_NOT_FOUND;
}

static int upload(struct upload_batch *b, const struct chunk_ref *c, const char *name,
		  struct buf *scratch, struct err *e)
{
	static struct log_limit limit;
	struct chunk_part part;
	uint64_t left_out;
	int rc = fetch(b, c, scratch, &part, e);

	if (!rc)
		return store(b->c, name, part.data, e);
	if (c->unused)
		return 0;
	/* It may have been shipped with the log since the listing, and then removed from the nodes.
	 */
	if (b->c->listed && objects_has(b->c->repository->objects, name, NULL) == 0)
		return 0;
	if (rc == ERR_UNREACHABLE) {
		b->unreachable = true;
		if (b->waits)
			return rc;
	}
	b->missing++;
	if (log_allowed_every(&limit, 60000, &left_out))
		event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "chunk_not_backed_up"),
			  "the backup lacks %s: no reachable node has a good copy", name);
	return 0;
}

static int ship_chunk(void *ctx, size_t i, struct err *e)
{
	struct upload_batch *b = ctx;
	struct repository *r = b->c->repository;
	char name[OBJECTS_NAME_MAX];
	struct buf scratch;

	stored_chunks_name(&b->chunks[i], name);
	buf_init(&scratch, 2 * CHUNK_BYTES_MAX);
	int rc = b->c->prune ? prune_keep(b->c->prune, name, e) : 0;
	if (!rc)
		rc = b->c->rereads ? stored_chunks_get(r, &b->chunks[i], &scratch, e)
				   : look_up(b->c, name, e);
	if (repository_is_damage(rc))
		rc = upload(b, &b->chunks[i], name, &scratch, e);
	buf_done(&scratch);
	return rc;
}

static int ship_all(struct upload_batch *b, size_t n, struct err *e)
{
	uint64_t max_bytes = b->c->repository->remote ? REMOTE_IN_FLIGHT_BYTES : IN_FLIGHT_BYTES;
	int rc = 0;

	for (const struct chunk_ref *end = b->chunks + n; b->chunks < end && !rc; b->chunks += n) {
		n = 0;
		for (uint64_t bytes = 0; b->chunks + n < end && bytes < max_bytes; n++)
			bytes += b->chunks[n].length;
		rc = parallel_run(n, PARALLEL_THREADS_MAX, ship_chunk, b, e);
	}
	return rc;
}

int chunk_upload_batch(void *contents, const struct chunk_ref *batch, size_t n, struct err *e)
{
	struct chunk_upload *c = contents;
	struct upload_batch b = {.c = c, .chunks = batch};
	uint64_t now_ms = clock_mono_ms();

	if (!c->last_wait_ms || now_ms > c->last_wait_ms + WAIT_MS)
		c->first_wait_ms = now_ms;
	b.waits = now_ms < c->first_wait_ms + WAIT_MS;
	b.members_n = groups_members(c->service, b.members);
	int rc = stored_chunks_put_refs(c->repository, c->epoch, batch, n, e);
	if (!rc)
		rc = ship_all(&b, n, e);
	if (b.unreachable)
		c->last_wait_ms = clock_mono_ms();
	if (!rc) {
		c->chunks += n;
		c->missing += b.missing;
	}
	return rc;
}
