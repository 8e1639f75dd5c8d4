#include "tests/torture/files.h"

#include "agent/members/namespace_list.h"
#include "agent/raft/raft.h"
#include "agent/store/repair/file_scrub.h"
#include "agent/store/run/reader.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/store.h"
#include "agent/wal/wal.h"
#include "common/proto/record.h"
#include "console/cluster/control/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAMESPACES_MAX 256
#define ENTRIES_AT_ONCE 256
#define BYTES_AT_ONCE (4u << 20)
#define SESSIONS_MAX 100000 /* the default in agent.ini, which the torture test keeps */

struct found {
	uint64_t ns;
	uint64_t applied; /* according to its own file */
	uint64_t upto;	  /* the file must contain all entries up to here */
	char hex[33];
};

/* One group of the copied directory. */
struct look {
	struct wal *wal;
	uint32_t group;
	uint64_t last; /* last entry of the log */
	char dir[PATH_MAX];
	char replay_dir[PATH_MAX];
	char opened_dir[PATH_MAX];
	struct store *replay;
	uint64_t replayed;
	struct reader *reader;
	struct found found[NAMESPACES_MAX];
	unsigned found_n;
};

static const char *copy_from, *copy_to; /* globals, since nftw passes no context */

static int copy_file(const char *from, const char *to)
{
	uint8_t bytes[64 << 10];
	int in = open(from, O_RDONLY | O_CLOEXEC);
	int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ssize_t n = -1;

	while (in >= 0 && out >= 0 && (n = read(in, bytes, sizeof bytes)) > 0)
		if (write(out, bytes, (size_t)n) != n)
			break;
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return n == 0 ? 0 : -1;
}

static int copy_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	char to[PATH_MAX];

	(void)st;
	(void)at;
	if (snprintf(to, sizeof to, "%s%s", copy_to, path + strlen(copy_from)) >= (int)sizeof to)
		return -1;
	if (kind == FTW_D)
		return mkdir(to, 0700);
	return kind == FTW_F ? copy_file(path, to) : 0;
}

static int copy_dir(const char *from, const char *to, struct err *e)
{
	copy_from = from;
	copy_to = to;
	if (nftw(from, copy_one, 16, FTW_PHYS))
		return err_sys(e, ERR_IO, errno, "copying %s to %s", from, to);
	return 0;
}

static uint64_t draw(void *ctx)
{
	uint64_t *n = ctx;

	return *n += 0x9e3779b97f4a7c15u;
}

/* *ret_made is false if SQLite created the file but its first transaction was never committed. */
static int check_integrity(const char *path, bool *ret_made, struct err *e)
{
	struct connection_options o = {.path = path, .existing = true, .statements_max = 16};
	struct connection c;
	sqlite3_stmt *stmt = NULL;
	int64_t made = 0;
	int rc = connection_open(&c, &o, e);

	if (rc)
		return rc;
	rc = connection_prepare(&c, "PRAGMA integrity_check", &stmt, e);
	if (!rc && sqlite3_step(stmt) != SQLITE_ROW)
		rc = connection_error(&c, e);
	if (!rc && strcmp((const char *)sqlite3_column_text(stmt, 0), "ok") != 0)
		rc = err_set(e, ERR_CORRUPT, "%s: integrity_check: %s", path,
			     (const char *)sqlite3_column_text(stmt, 0));
	sqlite3_finalize(stmt);
	if (!rc)
		rc = connection_int(&c,
				    "SELECT count(*) FROM sqlite_schema WHERE name = 'drover_meta'",
				    0, &made, e);
	*ret_made = made > 0;
	connection_close(&c);
	return rc;
}

/* Computes a namespace's digest in a directory; ERR_NOT_FOUND if it has no file there. */
static int take_digest(struct look *l, const char *dir, uint64_t ns, char hex[33],
		       uint64_t *ret_applied, struct err *e)
{
	struct reader_snapshot *s = NULL;
	int rc = reader_snapshot_open(l->reader, dir, ns, &s, ret_applied, e);

	if (rc)
		return rc;
	do
		rc = reader_snapshot_digest(s, 1000, hex, e);
	while (rc == 1);
	reader_snapshot_free(s);
	return rc;
}

/* Checks all SQLite files of the group: integrity, applied index, digest. */
static int look_at_files(struct look *l, struct err *e)
{
	DIR *d = opendir(l->dir);
	struct dirent *name;
	int rc = 0;

	if (!d) /* the node was killed before it created the directory */
		return errno == ENOENT ? 0 : err_sys(e, ERR_IO, errno, "%s", l->dir);
	while (!rc && (name = readdir(d))) {
		char path[PATH_MAX + 300];
		unsigned long long ns;
		bool made = false;
		int end = 0;
		snprintf(path, sizeof path, "%s/%s", l->dir, name->d_name);
		if (strcmp(name->d_name, "group.db") == 0)
			rc = check_integrity(path, &made, e);
		if (sscanf(name->d_name, "ns-%llu.db%n", &ns, &end) != 1 || name->d_name[end])
			continue;
		if (l->found_n == NAMESPACES_MAX)
			rc = err_set(e, ERR_LIMIT, "more namespaces than this test makes");
		struct found *f = &l->found[l->found_n];
		f->ns = ns;
		if (!rc)
			rc = check_integrity(path, &made, e);
		if (rc || !made)
			continue;
		rc = take_digest(l, l->dir, ns, f->hex, &f->applied, e);
		l->found_n += !rc;
	}
	closedir(d);
	return rc;
}

/* Without `checksums` it would renew them, and so hide a wrong one. */
static int open_store(struct look *l, const char *dir, struct store **ret_store, struct err *e)
{
	struct store_options o = {
		.dir = dir,
		.group = l->group,
		.first_schema = l->group == META_GROUP ? NAMESPACE_LIST_SCHEMA : NULL,
		.first_schema_ns = META_NS,
		.cache_kib = 64 << 10,
		.statements_max = 256,
		.sessions_max = SESSIONS_MAX,
		.rows_max = 100000,
		.answer_bytes_max = 32u << 20,
		.entry_bytes_max = WAL_ENTRY_BYTES_MAX,
		.checksums = true,
	};

	return store_open(ret_store, &o, e);
}

static int scrub(struct store *s, uint64_t ns, struct err *e)
{
	struct file_scrub f;
	uint64_t bytes = 0;
	int rc = file_scrub_begin(&f, s, ns, e);

	if (rc)
		return rc;
	do
		rc = file_scrub_step(&f, BYTES_AT_ONCE, &bytes, e);
	while (rc == 1);
	file_scrub_end(&f);
	return rc;
}

/* Also returns the index up to which the group's metadata promises durable data. */
static int look_for_damage(struct look *l, struct files_seen *seen, uint64_t *ret_durable,
			   struct err *e)
{
	struct store *s = NULL;
	uint64_t held;

	if (access(l->dir, F_OK))
		return 0;
	if (copy_dir(l->dir, l->opened_dir, e) || open_store(l, l->opened_dir, &s, e))
		return e->code;
	*ret_durable = store_replay_from(s) - 1;
	int rc = store_held(s, &held, e);
	for (struct copy_status c = {0}; !rc && store_next_copy(s, &c);) {
		rc = c.damage.kind ? err_set(e, ERR_CORRUPT, "%s: the node has reported damage: %s",
					     l->dir, c.damage.text)
				   : scrub(s, c.ns, e);
		seen->with_checksums += l->group != META_GROUP && !c.lacks_checksums;
	}
	store_free(s);
	return rc;
}

static int open_replay(struct look *l, struct err *e)
{
	if (mkdir(l->replay_dir, 0700))
		return err_sys(e, ERR_IO, errno, "%s", l->replay_dir);
	return open_store(l, l->replay_dir, &l->replay, e);
}

static int replay_entry(struct look *l, const struct wal_entry *entry, struct err *e)
{
	struct slice payload = blob_slice(entry->data);
	struct record_head head;

	if (entry->kind != RAFT_ENTRY_DATA ||
	    (payload.n > 0 && record_head_decode(payload, &head) &&
	     head.form == RECORD_FORM_BARRIER))
		payload.n = 0;
	return store_apply(l->replay, entry->index, entry->term, payload, e);
}

static int replay_to(struct look *l, uint64_t upto, struct err *e)
{
	struct wal_entry entries[ENTRIES_AT_ONCE];
	int rc = 0;

	while (!rc && l->replayed < upto) {
		uint64_t want = upto - l->replayed;
		size_t n = 0;
		rc = wal_read(l->wal, l->group, l->replayed + 1,
			      want < ENTRIES_AT_ONCE ? (size_t)want : ENTRIES_AT_ONCE,
			      BYTES_AT_ONCE, entries, &n, e);
		for (size_t i = 0; !rc && i < n; i++) {
			rc = replay_entry(l, &entries[i], e);
			l->replayed = entries[i].index;
		}
		wal_entries_unref(entries, n);
	}
	return rc ? rc : store_flush(l->replay, 0, e);
}

static int compare(struct look *l, const struct found *f, struct err *e)
{
	char hex[33] = "";
	uint64_t applied = 0;

	if (f->upto > l->last)
		return err_set(e, ERR_CORRUPT,
			       "%s: namespace %" PRIu64 " holds entry %" PRIu64
			       ", the log ends at %" PRIu64,
			       l->dir, f->ns, f->upto, l->last);
	int rc = replay_to(l, f->upto, e);
	if (!rc)
		rc = take_digest(l, l->replay_dir, f->ns, hex, &applied, e);
	if (rc == ERR_NOT_FOUND && f->applied == 0)
		return 0;
	if (rc)
		return rc;
	if (applied != f->applied || strcmp(hex, f->hex) != 0)
		return err_set(e, ERR_CORRUPT,
			       "%s: namespace %" PRIu64
			       " says that it holds all up to entry %" PRIu64
			       " (%s); the log's entries up to %" PRIu64
			       " make %s, of which %" PRIu64 " was the last to touch it",
			       l->dir, f->ns, f->applied, f->hex, f->upto, hex, applied);
	return 0;
}

static int by_upto(const void *a, const void *b)
{
	const struct found *x = a, *y = b;

	return x->upto < y->upto ? -1 : x->upto > y->upto;
}

static int look_at_group(struct look *l, struct files_seen *seen, struct err *e)
{
	struct wal_group_state g;
	uint64_t durable = 0;

	wal_group(l->wal, l->group, &g);
	l->last = g.last_index;
	seen->entries += g.last_index;
	if (g.first_index > 1)
		return err_set(e, ERR_UNSUPPORTED, "the log of group %u is compacted", l->group);
	int rc = look_for_damage(l, seen, &durable, e);
	if (!rc)
		rc = look_at_files(l, e);
	if (!rc && durable > l->last)
		rc = err_set(e, ERR_CORRUPT,
			     "%s/group.db promises entries to %" PRIu64
			     ", the log ends at %" PRIu64,
			     l->dir, durable, l->last);
	for (unsigned i = 0; i < l->found_n; i++) {
		struct found *f = &l->found[i];
		f->upto = f->applied > durable ? f->applied : durable;
		seen->behind += l->last > f->upto ? l->last - f->upto : 0;
	}
	seen->namespaces += l->found_n;
	qsort(l->found, l->found_n, sizeof *l->found, by_upto);
	if (!rc && l->found_n > 0)
		rc = open_replay(l, e);
	for (unsigned i = 0; !rc && i < l->found_n; i++)
		rc = compare(l, &l->found[i], e);
	store_free(l->replay);
	return rc;
}

/* SQLite goes on after some errors of a read. */
static void note_damage(void *first, const struct layer_damage *d)
{
	if (!((struct err *)first)->code)
		err_set(first, ERR_CORRUPT, "%s: %s", d->path, d->error->text);
}

static int look_at_copy(const char *scratch, uint32_t shards, struct wal *w,
			struct files_seen *seen, struct err *e)
{
	struct reader_options o = {.cache_kib = 4096, .statements_max = 64, .connections_max = 4};
	struct reader *reader;
	struct err damage = {0};
	int rc = reader_new(&reader, &o, e);

	if (rc)
		return rc;
	layer_observe(NULL, note_damage, &damage);
	for (uint32_t group = 0; !rc && group <= shards; group++) {
		struct look *l = calloc(1, sizeof *l);
		if (!l) {
			rc = err_set(e, ERR_NOMEM, "no memory to look at a group");
			break;
		}
		l->wal = w;
		l->group = group;
		l->reader = reader;
		snprintf(l->dir, sizeof l->dir, "%s/data/group-%u", scratch, group);
		snprintf(l->replay_dir, sizeof l->replay_dir, "%s/replay-%u", scratch, group);
		snprintf(l->opened_dir, sizeof l->opened_dir, "%s/opened-%u", scratch, group);
		rc = look_at_group(l, seen, e);
		free(l);
	}
	reader_free(reader);
	layer_observe(NULL, NULL, NULL);
	return rc || !damage.code ? rc : err_set(e, ERR_CORRUPT, "%s", damage.text);
}

int files_compare(const char *data, const char *scratch, uint32_t shards, uint64_t segment_bytes,
		  struct files_seen *seen, struct err *e)
{
	char copy[PATH_MAX], log[PATH_MAX + 8];
	uint64_t prng = 1;
	struct wal_options o = {.dir = log,
				.disk = disk_real(),
				.random = draw,
				.random_ctx = &prng,
				.segment_bytes = segment_bytes};
	struct wal_stats stats;
	struct wal *w;

	snprintf(copy, sizeof copy, "%s/data", scratch);
	snprintf(log, sizeof log, "%s/log", copy);
	if (mkdir(scratch, 0700))
		return err_sys(e, ERR_IO, errno, "%s", scratch);
	int rc = copy_dir(data, copy, e);
	if (!rc && access(log, F_OK)) { /* the node was killed before it created a log */
		cleanup_remove(scratch);
		return 0;
	}
	if (!rc)
		rc = wal_open(&w, &o, e);
	if (rc)
		return rc;
	wal_stats(w, &stats);
	seen->segments += (uint32_t)stats.segments;
	seen->torn_bytes += stats.torn_bytes;
	rc = look_at_copy(scratch, shards, w, seen, e);
	wal_free(w);
	if (!rc)
		cleanup_remove(scratch);
	return rc;
}
