#include "console/data/rebuild/databases.h"

#include "common/array.h"
#include "common/proto/user_shard.h"
#include "console/data/backup/integrity.h"
#include "console/data/backup/layout.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define HAS_STORE_FORMAT                                                                        \
	"SELECT page_size = 4096 AND auto_vacuum = 0 AND journal_mode <> 'wal' AND encoding = " \
	"'UTF-8' FROM pragma_page_size, pragma_auto_vacuum, pragma_journal_mode, pragma_encoding"

/* Whether CREATE NAMESPACE would accept the name, or give it to a user shard. */
static bool is_valid_name(const char *name)
{
	bool valid = isalpha((unsigned char)name[0]) && strcasecmp(name, "system") != 0 &&
		     strcasecmp(name, "temp") != 0;

	for (const char *c = name; *c; c++)
		valid &= isalnum((unsigned char)*c) || *c == '_' || *c == '-' ||
			 (*c == '~' && user_shard_number(c));
	return valid;
}

static int count_rows(sqlite3 *db, const struct layout *l, struct rebuild_database *f,
		      struct err *e)
{
	int rc = 0;

	f->tables = l->tables_n;
	for (size_t i = 0; i < l->tables_n && !rc; i++) {
		int64_t rows = 0;
		if (!l->tables[i].filled)
			continue;
		char *sql = sqlite3_mprintf("SELECT count(*) FROM \"%w\"", l->tables[i].name);
		rc = sql ? db_int(db, sql, &rows, e) : err_set(e, ERR_NOMEM, "out of memory");
		sqlite3_free(sql);
		f->rows += (uint64_t)rows;
	}
	return rc;
}

static int hash_file(struct rebuild_database *f, struct err *e)
{
	uint8_t piece[65536];
	XXH3_state_t *state = XXH3_createState();
	FILE *in = state ? fopen(f->path, "re") : NULL;

	if (in) {
		XXH3_128bits_reset(state);
		for (size_t n; (n = fread(piece, 1, sizeof piece, in)) > 0; f->bytes += n)
			XXH3_128bits_update(state, piece, n);
		XXH128_hash_t hash = XXH3_128bits_digest(state);
		snprintf(f->digest, sizeof f->digest, "%016" PRIx64 "%016" PRIx64,
			 (uint64_t)hash.high64, (uint64_t)hash.low64);
	}
	int rc = in && !ferror(in) ? 0 : err_sys(e, ERR_IO, errno, "cannot read %s", f->path);
	if (in)
		fclose(in);
	XXH3_freeState(state);
	return rc;
}

/* Returns 1 if the file can be installed, 0 if not, or an error. */
static int examine(struct rebuild_database *f, bool check, struct err *e)
{
	struct layout l = {0};
	sqlite3 *db = NULL;
	int64_t format = 0;
	bool usable = false;
	char damaged[300];
	int rc = db_open_read(f->path, &db, e);

	snprintf(damaged, sizeof damaged, "%.280s is damaged", f->path);
	if (!rc)
		rc = stamp_read(db, &f->stamp, &usable, e);
	if (!rc)
		rc = layout_read(db, &l, e);
	if (!rc)
		rc = db_int(db, HAS_STORE_FORMAT, &format, e);
	usable = usable && format && is_valid_name(f->stamp.namespace);
	if (!rc && usable && check)
		rc = integrity_check(db, "integrity_check", damaged, e);
	if (!rc && usable)
		rc = count_rows(db, &l, f, e);
	layout_done(&l);
	sqlite3_close(db);
	if (!rc && usable)
		rc = hash_file(f, e);
	return rc ? rc : usable;
}

int databases_add(struct databases *d, const char *path, bool check, struct err *e)
{
	struct rebuild_database f = {.path = path};
	int rc = examine(&f, check, e);

	if (rc <= 0)
		return rc;
	if (!ARRAY_GROW(d->at, d->n))
		return err_set(e, ERR_NOMEM, "out of memory");
	f.id = strcasecmp(f.stamp.namespace, "main") == 0 ? 1 : 2 + d->besides_main++;
	d->at[d->n++] = f;
	return 0;
}

void databases_done(struct databases *d)
{
	free(d->at);
	*d = (struct databases){0};
}

const struct rebuild_database *databases_find(const struct databases *d, const char *path)
{
	for (size_t i = 0; i < d->n; i++) {
		if (strcmp(d->at[i].path, path) == 0)
			return &d->at[i];
	}
	return NULL;
}
