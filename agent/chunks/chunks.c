#include "agent/chunks/chunks.h"

#include "agent/chunks/care.h"
#include "agent/chunks/chunk_file.h"
#include "agent/chunks/decide.h"
#include "agent/chunks/last_copies.h"
#include "agent/chunks/leader.h"
#include "agent/chunks/pressure.h"
#include "agent/chunks/workers.h"
#include "agent/request/base/service.h"
#include "agent/request/leaving.h"
#include "common/metrics_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#define READERS 2
#define WRITERS 4
#define READS_MAX 1024
#define WRITES_MAX 64 /* each may have CHUNK_BYTES_MAX in memory */

struct chunks {
	struct service *service;
	struct service_chunks ports;
	uint64_t reserve_bytes;
	struct chunk_dir *directory;
	struct chunk_workers *readers, *writers;
	struct chunk_cluster *cluster;
	struct chunk_leader *leader;
	struct chunk_care *care;
	struct leaving *leaving;
	struct last_copies *last_copies;
	atomic_uint_fast64_t read_bytes, written_bytes;
};

/* --- requests --- */

/* A response: a text or an encoded chunk_part header, then the chunk's bytes, if there are any. */
struct answer {
	struct buf *head;
	struct blob *bytes;
};

static int get(struct chunks *c, const struct chunk_request *r, struct answer *a, struct err *e)
{
	const struct disk *disk = c->service->env->disk;
	struct disk_file *file;
	struct chunk_part part;
	int rc = chunk_dir_find(c->directory, &r->id, r->offset, r->length, &part, &file, e);

	if (rc < 0)
		return rc;
	chunk_part_put(a->head, &part);
	a->bytes = blob_new(NULL, (uint32_t)part.data.n);
	if (a->bytes)
		rc = chunk_file_read(disk, file, part.offset, a->bytes->size_bytes, a->bytes->data,
				     e);
	else
		rc = err_set(e, ERR_NOMEM, "no memory to read a chunk");
	atomic_fetch_add(&c->read_bytes, part.data.n);
	disk->close(file);
	return rc;
}

static bool is_leaving(struct chunks *c)
{
	return leaving_has(c->leaving, c->service->conf->id);
}

static bool is_over_quota(struct chunk_usage u)
{
	return u.limit_bytes && u.bytes >= u.limit_bytes;
}

static void put_space(struct chunks *c, uint64_t volume, struct buf *b)
{
	struct chunk_usage usage = chunk_dir_usage(c->directory, volume);
	const struct agent_conf *conf = c->service->conf;
	uint64_t left = disk_space(c->service->env->disk, conf->data);
	uint64_t log_bytes = conf->wal_keep_bytes + 2 * conf->segment_bytes;
	struct chunk_space space;

	chunk_dir_space(c->directory, &space);
	space.volume_bytes = usage.bytes;
	space.volume_trash_bytes = usage.trash_bytes;
	space.over_quota = is_over_quota(usage);
	space.critical = left < pressure_limit_bytes(space.disk_bytes, c->reserve_bytes, log_bytes);
	space.leaving = is_leaving(c);
	if (space.leaving || space.over_quota)
		space.free_bytes = 0;
	chunk_space_put(b, &space);
}

static int put(struct chunks *c, const struct chunk_request *r, struct err *e)
{
	/* Clients of every version go to another node after this error. */
	if (is_leaving(c))
		return err_set(e, ERR_DISK_FULL, "%s is being removed and accepts no chunks",
			       c->service->conf->name);
	int rc = chunk_dir_put(c->directory, r, e);
	if (rc == 0)
		atomic_fetch_add(&c->written_bytes, r->length);
	return rc;
}

/* Copies a whole chunk from another node, and verifies it like a client's CHUNK_PUT. */
static int fetch(struct chunks *c, const struct chunk_request *r, struct buf *answer, struct err *e)
{
	const struct chunk_request ask = {.verb = CHUNK_GET, .id = r->id, .length = r->length};
	struct chunk_request keep = *r;
	struct chunk_part part;
	int rc = chunk_cluster_ask(c->cluster, r->node, &ask, answer, e);

	if (rc < 0)
		return rc;
	if (!chunk_part_decode(buf_slice(answer), &part) || part.data.n != r->length)
		return err_set(e, ERR_CORRUPT, "node %u has a different chunk with this id",
			       r->node);
	keep.verb = CHUNK_PUT;
	keep.blocks = part.blocks;
	memcpy(keep.sums, part.sums, sizeof keep.sums);
	keep.data = part.data;
	rc = put(c, &keep, e);
	buf_clear(answer);
	return rc;
}

static int run(struct chunks *c, const struct chunk_request *r, struct answer *a, struct err *e)
{
	switch (r->verb) {
	case CHUNK_PUT:
		if (is_over_quota(chunk_dir_usage(c->directory, r->id.volume)))
			return err_set(e, ERR_DISK_FULL, "the file system has exceeded its quota");
		return put(c, r, e);
	case CHUNK_GET:
		return get(c, r, a, e);
	case CHUNK_SPACE:
		put_space(c, r->id.volume, a->head);
		return 0;
	case CHUNK_FETCH:
		return fetch(c, r, a->head, e);
	case CHUNK_VERIFY:
		return chunk_dir_verify(c->directory, &r->id, r->length, r->sum, e);
	case CHUNK_DRAIN:
		return leaving_announce(c->leaving, r->node, r->length, e);
	case CHUNK_COMPARE:
		chunk_care_compare(c->care);
		return 0;
	case CHUNK_RECLAIM:
		return chunk_care_reclaim(c->care, r, e);
	}
	return err_set(e, ERR_UNSUPPORTED, "unknown chunk request");
}

static void work(void *ctx, struct rpc_call *take_call, struct buf *scratch)
{
	struct chunks *c = ctx;
	struct answer a = {.head = scratch};
	struct chunk_request r;
	struct err e = {0};
	int rc;

	rpc_call_works(take_call, true);
	if (chunk_request_decode(rpc_call_body(take_call), &r))
		rc = run(c, &r, &a, &e);
	else
		rc = err_set(&e, ERR_PROTOCOL, "malformed chunk request");
	if ((r.verb == CHUNK_GET || r.verb == CHUNK_VERIFY) &&
	    (rc == ERR_CORRUPT || rc == ERR_NOT_FOUND))
		chunk_care_doubt(c->care, &r.id);
	if (rc == 0 && a.bytes) {
		const struct slice parts[] = {buf_slice(scratch), blob_slice(a.bytes)};
		rpc_reply_blob(take_call, parts, 2, a.bytes);
	} else {
		rpc_reply(take_call, rc, rc ? slice_str(e.text) : buf_slice(scratch));
	}
	blob_unref(a.bytes);
}

static bool may(enum link_role role, enum chunk_verb verb)
{
	switch (verb) {
	case CHUNK_PUT:
		return role != LINK_ROLE_READER;
	case CHUNK_FETCH:
	case CHUNK_DRAIN:
	case CHUNK_COMPARE:
		return role == LINK_ROLE_NODE || role == LINK_ROLE_ADMIN;
	case CHUNK_RECLAIM: /* the roles that may drop a file system */
		return role == LINK_ROLE_WRITER || role == LINK_ROLE_ADMIN;
	case CHUNK_GET:
	case CHUNK_SPACE:
	case CHUNK_VERIFY:
		break;
	}
	return true;
}

/* On a link's thread. */
static void take(void *ctx, struct rpc_call *call)
{
	struct chunks *c = ctx;
	struct slice body = rpc_call_body(call);
	enum chunk_verb verb = body.n ? (enum chunk_verb)body.p[0] : 0;
	bool reads = verb == CHUNK_GET || verb == CHUNK_SPACE || verb == CHUNK_DRAIN ||
		     verb == CHUNK_RECLAIM;

	if (!may(rpc_call_peer(call)->role, verb))
		rpc_reply(call, ERR_AUTH, slice_str("this user may only read files"));
	else if (!chunk_workers_take(reads ? c->readers : c->writers, call))
		rpc_reply(call, ERR_BUSY,
			  slice_str("too many chunk requests are queued on this node; try again"));
}

static void check_removal(void *ctx, struct job *take_job, uint64_t members_us)
{
	struct chunks *c = ctx;

	last_copies_check(c->last_copies, take_job, members_us);
}

/* --- what people see --- */

static void add_volume(void *ctx, const struct chunk_volume *v)
{
	json_array_append_new(ctx, json_pack("{s:s,s:I,s:I,s:I,s:I}", "name", v->name, "chunks",
					     (json_int_t)v->chunks, "missing",
					     (json_int_t)v->missing, "lost", (json_int_t)v->lost,
					     "healing", (json_int_t)v->healing));
}

static json_t *status(void *ctx)
{
	struct chunks *c = ctx;
	struct chunk_space s;
	json_t *volumes = json_array();

	chunk_dir_space(c->directory, &s);
	chunk_leader_volumes(c->leader, add_volume, volumes);
	return json_pack("{s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:o}", "disk_bytes",
			 (json_int_t)s.disk_bytes, "free_bytes", (json_int_t)s.free_bytes,
			 "reserve_bytes", (json_int_t)c->reserve_bytes, "chunks",
			 (json_int_t)s.chunks, "chunk_bytes", (json_int_t)s.chunk_bytes, "bad",
			 (json_int_t)chunk_care_bad(c->care), "trash_bytes",
			 (json_int_t)chunk_dir_trash_bytes(c->directory), "volumes", volumes);
}

static void add_up(void *ctx, const struct chunk_volume *v)
{
	struct chunk_volume *sum = ctx;

	sum->missing += v->missing;
	sum->lost += v->lost;
}

static void put_metrics(void *ctx, struct buf *b)
{
	struct chunks *c = ctx;
	struct chunk_space s;
	struct chunk_volume sum = {0};

	chunk_dir_space(c->directory, &s);
	chunk_leader_volumes(c->leader, add_up, &sum);
	metrics_one(b, "drover_files_chunks", "gauge", "File chunks stored on this node.",
		    (double)s.chunks);
	metrics_one(b, "drover_files_chunk_bytes", "gauge", "Total size of the chunks.",
		    (double)s.chunk_bytes);
	metrics_one(b, "drover_files_free_bytes", "gauge",
		    "Space available for chunks, excluding the reserve.", (double)s.free_bytes);
	metrics_one(b, "drover_files_trash_bytes", "gauge", "Removed chunks, kept for a day.",
		    (double)chunk_dir_trash_bytes(c->directory));
	metrics_one(b, "drover_files_bad_chunks", "gauge",
		    "Damaged copies on this node awaiting replacement.",
		    (double)chunk_care_bad(c->care));
	metrics_one(b, "drover_files_missing_chunks", "gauge",
		    "Under-replicated chunks in the file systems whose groups this node leads.",
		    (double)sum.missing);
	metrics_one(b, "drover_files_lost_chunks", "gauge",
		    "Under-replicated chunks that have no good copy at all.", (double)sum.lost);
	metrics_one(b, "drover_files_read_bytes_total", "counter", "Bytes read from chunks.",
		    (double)atomic_load(&c->read_bytes));
	metrics_one(b, "drover_files_written_bytes_total", "counter", "Bytes written to chunks.",
		    (double)atomic_load(&c->written_bytes));
}

/* --- start and end --- */

static uint64_t find_reserve(const struct agent_conf *conf)
{
	struct statvfs s;

	if (conf->files_reserve_bytes > 0 || statvfs(conf->data, &s) < 0)
		return conf->files_reserve_bytes;
	return decide_reserve((uint64_t)s.f_blocks * s.f_frsize);
}

static int open_dir(struct chunks *c, struct err *e)
{
	const struct agent_conf *conf = c->service->conf;
	char dir[CONF_PATH_MAX + 32];
	const struct chunk_dir_options o = {
		.dir = dir, .disk = c->service->env->disk, .reserve_bytes = c->reserve_bytes};

	snprintf(dir, sizeof dir, "%s/chunks", conf->data);
	return chunk_dir_open(&c->directory, &o, e);
}

static int start(struct chunks *c, struct err *e)
{
	const struct chunk_workers_options readers = {"chunk-read", READERS, READS_MAX, work, c};
	const struct chunk_workers_options writers = {"chunk-write", WRITERS, WRITES_MAX, work, c};
	int rc = open_dir(c, e);

	if (rc == 0)
		rc = chunk_cluster_new(&c->cluster, c->service, e);
	if (rc == 0)
		rc = leaving_new(&c->leaving, c->service->members, e);
	if (rc == 0)
		rc = last_copies_new(&c->last_copies, c->service, c->cluster, e);
	if (rc == 0)
		rc = chunk_care_run(&c->care, c->service, c->cluster, c->directory, e);
	if (rc == 0)
		rc = chunk_leader_run(&c->leader, c->service, c->cluster, c->leaving, e);
	if (rc == 0)
		rc = pressure_run(c->service, c->cluster, e);
	if (rc == 0)
		rc = chunk_workers_new(&c->readers, &readers, e);
	if (rc == 0)
		rc = chunk_workers_new(&c->writers, &writers, e);
	return rc;
}

int chunks_start(struct chunks **ret_chunks, struct service *service, struct err *e)
{
	if (service->replica)
		return 0;

	struct chunks *c = calloc(1, sizeof *c);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for chunks");
	c->service = service;
	c->ports = (struct service_chunks){take, status, check_removal, c};
	c->reserve_bytes = find_reserve(service->conf);
	int rc = start(c, e);
	if (rc < 0)
		return rc;
	service_add_metrics(service, (struct metrics_source){put_metrics, c});
	atomic_store(&service->chunks, &c->ports);
	*ret_chunks = c;
	return 0;
}

void chunks_stop(struct chunks *c)
{
	if (!c)
		return;
	chunk_workers_stop(c->readers);
	chunk_workers_stop(c->writers);
}
