#include "agent/backup/repository/verification.h"

#include "agent/backup/repository/name_set.h"
#include "agent/backup/repository/parallel.h"
#include "agent/backup/repository/scratch_group.h"
#include "agent/backup/repository/stored_chunks.h"
#include "agent/store/namespace/namespace.h"
#include "agent/store/run/reader.h"
#include "agent/store/schema/listing.h"
#include "agent/store/sqlite/integrity.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define DIGEST_SLICE_MS 1000
#define CHECK_CACHE_KIB 32768

struct verification {
	struct repository *repository;
	const struct inventory *inventory;
	const char *dir;
	struct scratch_group g;
	json_t *expected; /* the cluster's digests at `barrier` */
	uint64_t barrier;
	struct name_set *seen;
	struct inventory_volumes volumes;
	struct chunk_scan scan;
	uint64_t bytes, entries, digests;
	json_t *copies;
	atomic_uint_fast64_t chunks;
};

static int check_chunk(void *ctx, size_t i, struct err *e)
{
	struct verification *v = ctx;
	const struct chunk_ref *c = &v->scan.batch[i];
	char name[OBJECTS_NAME_MAX];
	struct buf data;

	stored_chunks_name(c, name);
	int rc = c->unused ? 0 : name_set_add(v->seen, name, e);
	if (rc != 1)
		return rc;
	buf_init(&data, CHUNK_BYTES_MAX);
	rc = stored_chunks_get(v->repository, c, &data, e);
	buf_done(&data);
	v->chunks++;
	return rc;
}

static int check_chunks(void *ctx, const struct chunk_ref *batch, size_t n, struct err *e)
{
	(void)batch;
	return parallel_run(n, PARALLEL_THREADS_MAX, check_chunk, ctx, e);
}

static int compare_digest(struct verification *v, uint64_t ns, const char *expected, struct err *e)
{
	const struct reader_options o = {
		.cache_kib = 4096, .statements_max = 8, .connections_max = 1};
	struct reader *reader = NULL;
	struct reader_snapshot *snapshot = NULL;
	char hex[33] = "";
	uint64_t applied;
	int rc = reader_new(&reader, &o, e);

	if (!rc)
		rc = reader_snapshot_open(reader, v->g.dir, ns, &snapshot, &applied, e);
	while (snapshot && (rc = reader_snapshot_digest(snapshot, DIGEST_SLICE_MS, hex, e)) == 1)
		;
	if (!rc && strcmp(hex, expected) != 0)
		rc = err_set(e, ERR_CORRUPT,
			     "the restored namespace with id %" PRIu64
			     " has digest %s at entry %" PRIu64
			     " of group %u, but the cluster had %s; run 'drover verify'",
			     ns, hex, v->barrier, v->g.group, expected);
	reader_snapshot_free(snapshot);
	reader_free(reader);
	v->digests++;
	return rc;
}

static int compare_digests(struct verification *v, struct err *e)
{
	json_t *all = json_object_get(v->expected, "namespaces");
	int rc = scratch_group_save(&v->g, e);

	/* Digests include the stored client sessions, so they are comparable only if the limit
	 * store.sessions was the same. */
	if (json_field_count(v->expected, "sessions") != v->g.base->sessions)
		return rc;
	for (void *it = json_object_iter(all); it && !rc; it = json_object_iter_next(all, it)) {
		const char *key = json_object_iter_key(it);
		uint64_t ns = strtoull(key, NULL, 10);
		if (!store_is_dropped(v->g.store, ns))
			rc = compare_digest(v, ns, json_field_text(all, key), e);
	}
	return rc;
}

static int take_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct verification *v = ctx;
	int rc = scratch_group_apply(&v->g, entry, e);

	v->entries++;
	if (!rc)
		rc = chunk_scan_entry(&v->scan, entry->payload, e);
	return !rc && entry->index == v->barrier ? compare_digests(v, e) : rc;
}

/* Digests cover neither indexes nor the file's structure, and a repository may have none. */
static int check_file(const struct verification *v, uint64_t ns, struct err *e)
{
	char path[PATH_MAX];
	const struct connection_options o = {
		.path = path, .readonly = true, .cache_kib = CHECK_CACHE_KIB, .statements_max = 8};
	struct connection c;

	namespace_path(v->g.dir, ns, path, sizeof path);
	int rc = connection_open(&c, &o, e);
	if (!rc)
		rc = integrity_check_file(&c, TREE_PREFIX, e);
	connection_close(&c);
	return rc ? err_wrap(e, "the namespace with id %" PRIu64, ns) : 0;
}

static int check_group(struct verification *v, const struct inventory_base *base, uint32_t group,
		       struct err *e)
{
	const struct log_span span = stored_log_segment(v->inventory, base, group);

	v->g = (struct scratch_group){.repository = v->repository, .base = base, .group = group};
	v->expected = NULL;
	v->barrier = v->volumes.n = 0;
	int rc = scratch_group_open(&v->g, v->dir, e);
	for (size_t i = 0; i < v->g.manifest.files_n && !rc; i++) {
		rc = check_file(v, v->g.manifest.files[i].ns, e);
		if (!rc)
			rc = chunk_scan_file(&v->scan, v->g.dir, v->g.manifest.files[i].ns, e);
	}
	if (!rc)
		rc = stored_log_last_digests(v->repository, &span, &v->barrier, &v->expected, e);
	if (!rc)
		rc = stored_log_read(v->repository, &span, take_entry, v, e);
	if (!rc)
		rc = chunk_scan_flush(&v->scan, e);
	json_decref(v->expected);
	scratch_group_close(&v->g);
	int removed = disk_remove_dir(disk_real(), v->g.dir, rc ? NULL : e);
	return rc ? rc : removed;
}

static int check_base(struct verification *v, const struct inventory_base *base, struct err *e)
{
	char time[CLOCK_TEXT_BYTES];
	json_t *voters = NULL;
	int rc = stored_base_voters(v->repository, base, &voters, e);

	for (uint32_t g = 0; g < v->inventory->groups_n && !rc; g++)
		rc = check_group(v, base, g, e);
	v->bytes += base->bytes;
	clock_format_us(base->time_us, time);
	if (voters &&
	    json_array_append_new(v->copies,
				  json_pack("{s:s,s:I,s:o}", "time", time, "time_us",
					    (json_int_t)base->time_us, "compared_with", voters)) &&
	    !rc)
		rc = err_set(e, ERR_NOMEM, "no memory to verify a backup");
	return rc ? err_wrap(e, "restoring from the base copy of %s", time) : 0;
}

int verification_run(struct repository *r, const struct inventory *inventory, const char *dir,
		     bool latest, json_t **ret_result, struct err *e)
{
	const struct inventory_base *last = NULL;
	int rc = inventory_find(inventory, 0, &last, e);

	if (rc)
		return rc;
	const struct inventory_base *first = latest ? last : inventory->bases;
	struct verification *v = calloc(1, sizeof *v);
	if (!v)
		return err_set(e, ERR_NOMEM, "no memory to verify a backup");
	v->repository = r;
	v->inventory = inventory;
	v->dir = dir;
	v->copies = json_array();
	v->scan = (struct chunk_scan){.volumes = &v->volumes, .take = check_chunks, .ctx = v};
	rc = name_set_new(&v->seen, dir, e);
	for (const struct inventory_base *b = first; b <= last && !rc; b++)
		rc = check_base(v, b, e);
	if (!rc)
		*ret_result = json_pack(
			"{s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:O}", "from_us", (json_int_t)first->time_us,
			"until_us", (json_int_t)inventory_range_of(inventory, last)->until_us,
			"bases", (json_int_t)(last - first + 1), "bytes", (json_int_t)v->bytes,
			"entries", (json_int_t)v->entries, "chunks", (json_int_t)v->chunks,
			"digests", (json_int_t)v->digests, "base_copies", v->copies);
	json_decref(v->copies);
	name_set_free(v->seen);
	free(v);
	return rc;
}
