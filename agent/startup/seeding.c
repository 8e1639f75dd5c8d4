#include "agent/startup/seeding.h"

#include "agent/base/flag_file.h"
#include "agent/members/namespace_list.h"
#include "agent/node/seed.h"
#include "agent/startup/lock.h"
#include "agent/store/namespace/group_meta.h"
#include "agent/store/namespace/namespace.h"
#include "agent/store/store.h"
#include "common/durable.h"
#include "common/file.h"
#include "common/proto/own_tables.h"
#include "common/proto/seed.h"
#include "common/sqlite/stored_schema.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define DIR_SIZE (CONF_PATH_MAX + 32)
#define PATH_SIZE (DIR_SIZE + 64)
#define SQL_BYTES_MAX (1u << 20)

struct seeding {
	const struct agent_conf *conf;
	const struct disk *disk;
	char partial[DIR_SIZE], complete[DIR_SIZE];
};

static int find_history(void *ctx, const char *name, struct err *e)
{
	(void)ctx, (void)e;
	return strcmp(name, "log") == 0 || strncmp(name, "group-", 6) == 0;
}

static int check(const struct seeding *s, struct err *e)
{
	const char *data = s->conf->data;
	bool founder = file_exists_in(data, "founding") || file_exists_in(data, SEED_PARTIAL);
	int rc = founder ? s->disk->list(s->disk->ctx, data, find_history, NULL, e) : 1;

	return rc <= 0 ? rc : err_set(e, ERR_EXISTS, "%s has already been used", data);
}

static int remove_below(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st, (void)type;
	return at->level > 0 ? remove(path) : 0;
}

static int begin(const struct seeding *s, struct err *e)
{
	char real[PATH_MAX];

	if (rename(s->complete, s->partial) < 0 &&
	    (errno != ENOENT || (mkdir(s->partial, 0700) < 0 && errno != EEXIST)))
		return err_sys(e, ERR_IO, errno, "cannot create %s", s->partial);
	int rc = durable_name(s->partial, e);
	/* If someone deletes the directory, the node must not found a cluster without the data. */
	if (rc == 0)
		rc = flag_file_remove(s->conf, s->disk, "founding", e);
	if (rc < 0)
		return rc;
	if (nftw(s->partial, remove_below, 8, FTW_DEPTH | FTW_PHYS) || !realpath(s->partial, real))
		return err_sys(e, ERR_IO, errno, "cannot empty %s", s->partial);
	puts(real);
	return 0;
}

/* Runs the statements that `query` returns as one text. */
static int edit_file(const char *path, const char *query, struct err *e)
{
	const struct connection_options o = {
		.path = path, .bare = true, .existing = true, .statements_max = 8};
	struct connection c;
	sqlite3_stmt *stmt = NULL;
	char *sql = NULL;
	int rc = connection_open(&c, &o, e);

	if (rc < 0)
		return rc;
	rc = connection_exec(&c, "PRAGMA synchronous=FULL; PRAGMA foreign_keys=OFF", e);
	if (rc == 0)
		rc = connection_prepare(&c, query, &stmt, e);
	if (rc == 0 && sqlite3_step(stmt) != SQLITE_ROW)
		rc = connection_error(&c, e);
	if (rc == 0 && !(sql = sqlite3_mprintf("%s", sqlite3_column_text(stmt, 0))))
		rc = err_set(e, ERR_NOMEM, "out of memory");
	sqlite3_finalize(stmt);
	if (rc == 0)
		rc = connection_exec(&c, sql, e);
	sqlite3_free(sql);
	if (rc == ERR_CORRUPT)
		rc = stored_schema_explain(c.db, e);
	connection_close(&c);
	return rc < 0 ? err_wrap(e, "%s", path) : 0;
}

/* The backup's stamp, and any client sessions and temporary tables. */
#define DROP_OWN_TABLES                                                                   \
	"SELECT group_concat(printf('DROP TABLE \"%w\"', name), ';') FROM sqlite_schema " \
	"WHERE type = 'table' AND " OWN_DROVER_SQL("name")

static void group_path(const struct seeding *s, uint32_t group, char ret_path[PATH_SIZE])
{
	snprintf(ret_path, PATH_SIZE, "%s/group-%u", s->partial, group);
}

static int add_options(uint64_t ns, const char *text, struct buf *schema, struct err *e)
{
	struct namespace_options options;
	size_t at = 0;
	int rc = namespace_options_parse(slice_str(text), &at, &options, e);

	if (rc)
		return rc;
	buf_put_text(schema,
		     ";INSERT INTO secrets(name, value) SELECT " NAMESPACE_OPTIONS_ROW ", '");
	namespace_options_encode(&options, schema);
	buf_printf(schema, "' FROM namespaces WHERE id = %" PRIu64, ns);
	return 0;
}

/* Moves the file of one line of SEED_LIST to its group, and adds its name to group 0's `schema`. */
static int take_file(const struct seeding *s, const struct namespace_list *list, const char *line,
		     struct buf *schema, struct err *e)
{
	char hex[33], name[256], dir[PATH_SIZE], from[PATH_SIZE], to[PATH_SIZE];
	struct manifest_file f = {0};

	if (sscanf(line, "%" SCNu64 " %" SCNu64 " %32s %255s", &f.ns, &f.bytes, hex, name) != 4 ||
	    f.ns == 0 || f.ns > NAMESPACE_LIST_MAX || strlen(name) >= SQL_NAMESPACE_MAX ||
	    sodium_hex2bin(f.digest, sizeof f.digest, hex, strlen(hex), NULL, NULL, NULL))
		return err_set(e, ERR_CORRUPT, "%s/" SEED_LIST " has an invalid line", s->partial);
	if (f.ns > 1) {
		buf_printf(schema, ";INSERT INTO namespaces VALUES(%" PRIu64 ",", f.ns);
		buf_put_quoted(schema, '\'', slice_str(name));
		buf_put_text(schema, ")");
	}
	group_path(s, namespace_list_group(list, f.ns), dir);
	namespace_path(s->partial, f.ns, from, sizeof from);
	namespace_path(dir, f.ns, to, sizeof to);
	int rc = strchr(line, '(') ? add_options(f.ns, strchr(line, '('), schema, e) : 0;
	if (rc == 0)
		rc = manifest_verify_file(&f, s->disk, s->partial, NULL, NULL, e);
	if (rc == 0)
		rc = disk_sync_file(s->disk, from, e);
	if (rc == 0)
		rc = edit_file(from, DROP_OWN_TABLES, e);
	return rc ? rc : s->disk->rename(s->disk->ctx, from, to, e);
}

static int take_files(const struct seeding *s, const char *path, struct buf *schema, struct err *e)
{
	struct namespace_list *list = NULL;
	char line[512];
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot read %s", path);
	int rc = namespace_list_new(&list, s->conf->shards, e);
	while (rc == 0 && fgets(line, sizeof line, f))
		rc = take_file(s, list, line, schema, e);
	if (rc == 0 && (ferror(f) || !buf_ok(schema)))
		rc = err_set(e, ERR_IO, "cannot read all of %s", path);
	namespace_list_free(list);
	fclose(f);
	return rc;
}

/* Lets a store add its own tables to each file, then records that they hold SEED_INDEX. */
static int prepare_group(const struct seeding *s, uint32_t group, const char *schema, struct err *e)
{
	static uint64_t ids[NAMESPACE_LIST_MAX];
	char dir[PATH_SIZE], path[PATH_SIZE], query[96];
	const struct store_options o = {.dir = dir,
					.group = group,
					.first_schema = group == META_GROUP ? schema : NULL,
					.first_schema_ns = META_NS,
					.statements_max = 8};
	struct store *store = NULL;
	uint64_t held;

	group_path(s, group, dir);
	int rc = store_open(&store, &o, e);
	if (rc == 0)
		rc = store_held(store, &held, e);
	size_t n = rc ? 0 : store_namespaces(store, ids, NAMESPACE_LIST_MAX);
	store_free(store);
	snprintf(query, sizeof query,
		 "SELECT 'UPDATE drover_meta SET applied=%d, term=%d WHERE id=1'", SEED_INDEX,
		 SEED_TERM);
	for (size_t i = 0; i < n && rc == 0; i++) {
		namespace_path(dir, ids[i], path, sizeof path);
		rc = edit_file(path, query, e);
	}
	if (rc == 0)
		rc = group_meta_adopt(dir, NULL, group, SEED_INDEX, NULL, 0, e);
	return rc ? rc : s->disk->sync_dir(s->disk->ctx, dir, e);
}

static int prepare(const struct seeding *s, struct err *e)
{
	char path[PATH_SIZE];
	struct buf schema;
	int rc = 0;

	if (!file_exists_in(s->partial, SEED_LIST))
		return err_set(e, ERR_NOT_FOUND, "%s/" SEED_LIST " is missing", s->partial);
	for (uint32_t g = 0; g <= s->conf->shards && rc == 0; g++) {
		group_path(s, g, path);
		rc = s->disk->make_dir(s->disk->ctx, path, e);
	}
	buf_init(&schema, SQL_BYTES_MAX);
	buf_put_text(&schema, NAMESPACE_LIST_SCHEMA);
	snprintf(path, sizeof path, "%s/" SEED_LIST, s->partial);
	if (rc == 0)
		rc = take_files(s, path, &schema, e);
	for (uint32_t g = 0; g <= s->conf->shards && rc == 0; g++)
		rc = prepare_group(s, g, buf_str(&schema), e);
	buf_done(&schema);
	if (rc == 0)
		rc = s->disk->unlink(s->disk->ctx, path, e);
	return rc ? rc : durable_name(path, e);
}

static int commit(const struct seeding *s, struct err *e)
{
	if (!file_exists_in(s->partial, "group-0") || file_exists_in(s->partial, SEED_LIST))
		return err_set(e, ERR_REFUSED, "%s is incomplete", s->partial);
	int rc = flag_file_make(s->conf, s->disk, "founding", e);
	return rc ? rc : durable_rename(s->partial, s->complete, e);
}

static int change(const struct seeding *s, int (*step)(const struct seeding *, struct err *),
		  struct err *e)
{
	int rc = check(s, e);

	if (rc == 0)
		rc = lock_data(s->conf, e);
	/* An agent may have run until the lock was taken. */
	if (rc == 0)
		rc = check(s, e);
	return rc ? rc : step(s, e);
}

int seeding_run(const struct agent_conf *conf, const char *step)
{
	struct seeding s = {.conf = conf, .disk = disk_real()};
	struct err e = {0};
	int rc;

	snprintf(s.partial, sizeof s.partial, "%s/" SEED_PARTIAL, conf->data);
	snprintf(s.complete, sizeof s.complete, "%s/" SEED_COMPLETE, conf->data);
	if (strcmp(step, "check") == 0)
		rc = check(&s, &e);
	else if (strcmp(step, "begin") == 0)
		rc = change(&s, begin, &e);
	else if (strcmp(step, "prepare") == 0)
		rc = change(&s, prepare, &e);
	else if (strcmp(step, "commit") == 0)
		rc = file_exists_in(conf->data, SEED_PARTIAL) ? change(&s, commit, &e) : 0;
	else
		rc = err_set(&e, ERR_INVALID, "seed has no step '%s'; use drover restore", step);
	if (rc < 0)
		fprintf(stderr, "droverd: %s\n", e.text);
	return rc == ERR_EXISTS ? SEED_EXIT_USED : rc < 0;
}
