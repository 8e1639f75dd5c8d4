#include "console/data/backup/contents.h"

#include "common/durable.h"
#include "console/cli/cli.h"
#include "console/data/backup/holders.h"
#include "console/text/display.h"
#include "console/text/progress.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

/* Keys of fs_super (agent/store/fs/fsdb.h). */
#define COPIES "2"
#define VOLUME "4"

#define CHUNKS_OF "SELECT session, number, len, sum, copies FROM "
#define IN_USE CHUNKS_OF "main.fs_chunk WHERE refs > 0"

/* The paths of the files with a missing chunk; the length bounds a cycle in damaged metadata. */
#define AFFECTED                                                                                   \
	"WITH RECURSIVE up(ino, path) AS (SELECT DISTINCT ino, '' FROM fs_piece JOIN temp.missing" \
	" USING(session, number) UNION ALL SELECT d.parent, '/' || d.name || path FROM up"         \
	" JOIN temp.names d USING(ino) WHERE length(path) < 65536)"                                \
	" SELECT path FROM up WHERE ino = 1 ORDER BY 1"

/* One pass over the chunks. */
struct pass {
	struct contents *c;
	struct holders holders;
	int64_t volume, target_volume, copies;
	uint64_t missing_sum;	 /* identifies the set of missing chunks */
	uint64_t few;		 /* chunks that got too few copies */
	struct held_chunk chunk; /* the current one */
	char path[PATH_MAX + 80];
	uint8_t *bytes;
};

static int pass_init(struct pass *p, struct contents *c, struct err *e)
{
	*p = (struct pass){.c = c, .bytes = malloc(CHUNK_BYTES_MAX + 1)};
	c->chunks = c->bytes = c->local = c->missing = 0;
	if (!p->bytes)
		return err_set(e, ERR_NOMEM, "no memory for a chunk");
	int rc = db_int(c->db, "SELECT v FROM fs_super WHERE k = " VOLUME, &p->volume, e);
	if (!rc)
		rc = db_int(c->db, "SELECT v FROM fs_super WHERE k = " COPIES, &p->copies, e);
	if (!rc && (!p->volume || p->copies < 1 || p->copies > FS_COPIES_MAX))
		rc = err_set(e, ERR_CORRUPT, "%s: table fs_super is damaged", c->namespace);
	p->target_volume = p->volume;
	return rc ? rc
		  : db_exec(c->db,
			    "CREATE TEMP TABLE IF NOT EXISTS missing(session INTEGER, number "
			    "INTEGER,"
			    " PRIMARY KEY(session, number))",
			    e);
}

static int list_affected(struct contents *c, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	uint64_t files = 0;
	int rc = db_exec(c->db,
			 "CREATE TEMP TABLE names AS SELECT ino, parent, name FROM fs_dentry;"
			 "CREATE INDEX temp.names_ino ON names(ino)",
			 e);

	if (!rc)
		rc = db_prepare(c->db, AFFECTED, &stmt, e);
	for (; rc >= 0 && (rc = db_step(stmt, e)) == 1; files++) {
		fprintf(stderr,
			"drover %s: contents missing or damaged: %s:", c->cli->command->name,
			c->namespace);
		display_put(stderr, db_column(stmt, 0).s, SIZE_MAX);
		fputc('\n', stderr);
	}
	sqlite3_finalize(stmt);
	/* The chunks of a file that was removed while open are not needed. */
	if (rc || files == 0 || c->allow_missing)
		return rc;
	return err_set(
		e, ERR_NOT_FOUND,
		"%s: neither the backup nor a running node has the complete contents of %" PRIu64
		" file%s; use --allow-missing to continue without them",
		c->namespace, files, files == 1 ? "" : "s");
}

static int pass_done(struct pass *p, int rc, struct err *e)
{
	holders_done(&p->holders);
	free(p->bytes);
	if (rc || !p->c->missing || p->missing_sum == p->c->listed_sum)
		return rc;
	rc = list_affected(p->c, e);
	if (!rc)
		p->c->listed_sum = p->missing_sum;
	return rc;
}

static int read_row(struct pass *p, sqlite3_stmt *stmt, struct err *e)
{
	struct held_chunk *k = &p->chunk;
	const char *at = (const char *)sqlite3_column_text(stmt, 4);

	*k = (struct held_chunk){
		.id = {(uint64_t)p->volume, (uint64_t)sqlite3_column_int64(stmt, 0),
		       (uint64_t)sqlite3_column_int64(stmt, 1)},
		.length = (uint32_t)sqlite3_column_int64(stmt, 2),
		.sum = (uint32_t)sqlite3_column_int64(stmt, 3),
	};
	/* "1 3 -2": node 2 had a damaged copy. */
	for (; at && *at && k->nodes_n < FS_COPIES_MAX; at = strchr(at + 1, ' '))
		k->nodes[k->nodes_n++] = (uint32_t)strtoul(at + strspn(at, " -"), NULL, 10);
	snprintf(p->path, sizeof p->path,
		 "%s/" CONTENTS_DIR "/%016" PRIx64 "/%016" PRIx64 "-%016" PRIx64 "-%08" PRIx32,
		 p->c->dir, k->id.volume, k->id.session, k->id.number, k->sum);
	if (k->length > CHUNK_BYTES_MAX)
		return err_set(e, ERR_CORRUPT, "%s: table fs_chunk is damaged", p->c->namespace);
	return cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted") : 0;
}

static int each_chunk(struct pass *p, const char *sql, const char *doing,
		      int (*visit)(struct pass *p, struct err *e), struct err *e)
{
	struct progress progress;
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(p->c->db, sql, &stmt, e);

	progress_init(&progress);
	p->c->chunks = p->c->bytes = 0;
	while (!rc && (rc = db_step(stmt, e)) == 1 && (rc = read_row(p, stmt, e)) == 0) {
		rc = visit(p, e);
		p->c->chunks++;
		p->c->bytes += p->chunk.length;
		progress_tell(&progress, "%s: %s file contents: %" PRIu64 " MiB", p->c->namespace,
			      doing, p->c->bytes >> 20);
	}
	progress_end(&progress);
	sqlite3_finalize(stmt);
	return rc;
}

static bool read_local(struct pass *p)
{
	FILE *f = fopen(p->path, "re");

	if (!f)
		return false;
	size_t n = fread(p->bytes, 1, CHUNK_BYTES_MAX + 1, f);
	fclose(f);
	bool good = chunk_matches(slice_of(p->bytes, n), p->chunk.length, p->chunk.sum);
	p->c->local += good;
	return good;
}

static int find_nodes(struct pass *p, struct err *e)
{
	return p->holders.n ? 0 : holders_init(&p->holders, p->c->cli, e);
}

static int note_missing(struct pass *p, struct err *e)
{
	p->c->missing++;
	p->missing_sum += XXH3_64bits(p->path, strlen(p->path));
	return db_execf(p->c->db, e, "INSERT INTO temp.missing VALUES(%lld, %lld)",
			(long long)p->chunk.id.session, (long long)p->chunk.id.number);
}

static int save_chunk(struct pass *p, struct err *e)
{
	if (read_local(p))
		return 0;
	if (find_nodes(p, e))
		return e->code;
	if (!holders_get(&p->holders, &p->chunk, p->bytes))
		return note_missing(p, e);
	return durable_save(p->path, slice_of(p->bytes, p->chunk.length), 0600, false, e);
}

static int make_directory(const char *path, struct err *e)
{
	if (mkdir(path, 0700) != 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "%s", path);
	return durable_name(path, e);
}

int contents_save(struct contents *c, struct err *e)
{
	struct pass p;
	int rc = pass_init(&p, c, e);

	snprintf(p.path, sizeof p.path, "%s/" CONTENTS_DIR "/%016" PRIx64, c->dir,
		 (uint64_t)p.volume);
	if (!rc)
		rc = make_directory(p.path, e);
	if (!rc)
		rc = each_chunk(&p, IN_USE, "saving", save_chunk, e);
	return pass_done(&p, rc, e);
}

static int check_chunk(struct pass *p, struct err *e)
{
	if (read_local(p))
		return 0;
	if (find_nodes(p, e))
		return e->code;
	return holders_send(&p->holders, CHUNK_VERIFY, &p->chunk, NULL, 1, NULL)
		       ? note_missing(p, e)
		       : 0;
}

int contents_check(struct contents *c, struct err *e)
{
	struct pass p;
	int rc = pass_init(&p, c, e);

	return pass_done(&p, rc ? rc : each_chunk(&p, IN_USE, "checking", check_chunk, e), e);
}

static int record_copies(struct pass *p, struct err *e)
{
	const struct held_chunk *k = &p->chunk;
	char text[FS_COPIES_MAX * 12] = "";

	for (size_t i = 0, n = 0; i < k->nodes_n; i++)
		n += (size_t)snprintf(text + n, sizeof text - n, "%s%u", i ? " " : "", k->nodes[i]);
	return db_execf(
		p->c->db, e,
		"UPDATE temp.fs_chunk SET copies = %Q WHERE session = %lld AND number = %lld", text,
		(long long)k->id.session, (long long)k->id.number);
}

/* Makes an unused chunk's row list a current member, because the row is deleted only after a listed
 * member has reported on the chunk. */
static int assign_unused(struct pass *p, struct err *e)
{
	holders_keep_members(&p->holders, &p->chunk);
	return record_copies(p, e);
}

static int store_chunk(struct pass *p, struct err *e)
{
	struct held_chunk *k = &p->chunk;
	bool has_bytes =
		read_local(p) || (p->c->new_volume && holders_get(&p->holders, k, p->bytes));

	k->id.volume = (uint64_t)p->target_volume;
	int rc = holders_send(&p->holders, has_bytes ? CHUNK_PUT : CHUNK_VERIFY, k, p->bytes,
			      (uint32_t)p->copies, e);
	if (rc && has_bytes)
		return err_wrap(e, "cannot store the file contents of %s", p->c->namespace);
	p->few += !rc && k->nodes_n < p->copies;
	if (rc)
		rc = note_missing(p, e);
	return rc ? rc : record_copies(p, e);
}

int contents_store(struct contents *c, struct err *e)
{
	struct pass p;
	int rc = pass_init(&p, c, e);

	if (c->new_volume) {
		randombytes_buf(&p.target_volume, sizeof p.target_volume);
		p.target_volume = (p.target_volume & INT64_MAX) | 1;
	}
	if (!rc)
		rc = find_nodes(&p, e);
	if (!rc)
		rc = db_execf(c->db, e,
			      "CREATE TEMP TABLE fs_super AS SELECT * FROM main.fs_super;"
			      "UPDATE temp.fs_super SET v = %lld WHERE k = " VOLUME ";"
			      "CREATE TEMP TABLE fs_chunk AS SELECT * FROM main.fs_chunk;"
			      "CREATE INDEX temp.chunk_id ON fs_chunk(session, number)",
			      (long long)p.target_volume);
	if (!rc)
		rc = each_chunk(&p, CHUNKS_OF "main.fs_chunk WHERE refs = 0 AND len > 0", "listing",
				assign_unused, e);
	if (!rc)
		rc = each_chunk(&p, IN_USE, "storing", store_chunk, e);
	if (!rc && p.few)
		fprintf(stderr,
			"drover restore: %s: %" PRIu64 " of %" PRIu64
			" chunks have fewer than %" PRId64
			" copies; the cluster adds them when enough nodes are running and have "
			"space\n",
			c->namespace, p.few, c->chunks, p.copies);
	return pass_done(&p, rc, e);
}

/* Reading a chunk takes it back from the node's trash. */
static int confirm_chunk(struct pass *p, struct err *e)
{
	if (holders_send(&p->holders, CHUNK_GET, &p->chunk, NULL, p->chunk.nodes_n, e))
		return err_wrap(e, "file contents of %s were lost during the restore",
				p->c->namespace);
	return 0;
}

int contents_confirm(const struct contents *c, struct err *e)
{
	struct contents again = *c;
	struct pass p;
	int rc = pass_init(&p, &again, e);

	if (!rc)
		rc = find_nodes(&p, e);
	if (!rc)
		rc = each_chunk(&p, CHUNKS_OF "temp.fs_chunk WHERE refs > 0 AND copies <> ''",
				"confirming", confirm_chunk, e);
	return pass_done(&p, rc, e);
}
