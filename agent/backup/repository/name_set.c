#include "agent/backup/repository/name_set.h"

#include "agent/store/sqlite/connection.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SCHEMA                                                                                 \
	"PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN; CREATE TABLE names(name " \
	"TEXT PRIMARY KEY) WITHOUT ROWID"

struct name_set {
	pthread_mutex_t lock;
	sqlite3 *db;
	sqlite3_stmt *insert, *select;
	bool failed; /* without a journal, the content is undefined from then on */
	char path[PATH_MAX];
};

static int fail(struct name_set *s, struct err *e)
{
	s->failed = true;
	return err_set(e, ERR_IO, "cannot write %s: %s", s->path, sqlite3_errmsg(s->db));
}

int name_set_new(struct name_set **ret_set, const char *dir, struct err *e)
{
	struct name_set *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a set of names");
	pthread_mutex_init(&s->lock, NULL);
	snprintf(s->path, sizeof s->path, "%s/names", dir);
	unlink(s->path);
	connection_start_sqlite();
	if (sqlite3_open(s->path, &s->db) || sqlite3_exec(s->db, SCHEMA, NULL, NULL, NULL) ||
	    sqlite3_prepare_v2(s->db, "INSERT OR IGNORE INTO names VALUES(?)", -1, &s->insert,
			       NULL) ||
	    sqlite3_prepare_v2(s->db, "SELECT count(*) FROM names WHERE name = ?", -1, &s->select,
			       NULL)) {
		int rc = fail(s, e);
		name_set_free(s);
		return rc;
	}
	*ret_set = s;
	return 0;
}

void name_set_free(struct name_set *s)
{
	if (!s)
		return;
	sqlite3_finalize(s->insert);
	sqlite3_finalize(s->select);
	sqlite3_close(s->db);
	unlink(s->path);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

int name_set_has(struct name_set *s, const char *name, struct err *e)
{
	pthread_mutex_lock(&s->lock);
	bool done = !s->failed && !sqlite3_bind_text(s->select, 1, name, -1, SQLITE_TRANSIENT) &&
		    sqlite3_step(s->select) == SQLITE_ROW;
	int rc = done ? sqlite3_column_int(s->select, 0) : fail(s, e);
	sqlite3_reset(s->select);
	pthread_mutex_unlock(&s->lock);
	return rc;
}

int name_set_add(struct name_set *s, const char *name, struct err *e)
{
	pthread_mutex_lock(&s->lock);
	bool done = !s->failed && !sqlite3_bind_text(s->insert, 1, name, -1, SQLITE_TRANSIENT) &&
		    sqlite3_step(s->insert) == SQLITE_DONE;
	int rc = done ? sqlite3_changes(s->db) : fail(s, e);
	sqlite3_reset(s->insert);
	pthread_mutex_unlock(&s->lock);
	return rc;
}
