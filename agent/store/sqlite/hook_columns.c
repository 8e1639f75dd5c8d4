#include "agent/store/sqlite/hook_columns.h"

#include <pthread.h>
#include <sqlite3.h>
#include <string.h>

/* Column b is declared at position 2 and stored at position 1. Only it ever holds 20 or 21. */
#define COLUMNS "(v AS (0), a PRIMARY KEY, b, s AS (30) STORED)"
#define DECLARED 2
#define STORED 1

enum numbering { UNKNOWN, BY_DECLARED, BY_STORED };

static pthread_once_t once = PTHREAD_ONCE_INIT;
static enum numbering numberings[2][HOOK_IMAGES]; /* [has_rowid] */

static bool holds(sqlite3 *db, enum hook_image image, int column)
{
	sqlite3_value *v = NULL;
	int rc = image == HOOK_OLD ? sqlite3_preupdate_old(db, column, &v)
				   : sqlite3_preupdate_new(db, column, &v);

	return rc == SQLITE_OK && sqlite3_value_int(v) == (image == HOOK_UPDATED ? 21 : 20);
}

static enum numbering numbering_of(sqlite3 *db, enum hook_image image)
{
	bool declared = holds(db, image, DECLARED), stored = holds(db, image, STORED);

	return declared == stored ? UNKNOWN : declared ? BY_DECLARED : BY_STORED;
}

static void on_row(void *ctx, sqlite3 *db, int op, const char *schema, const char *table,
		   sqlite3_int64 before, sqlite3_int64 after)
{
	enum numbering *found = numberings[strcmp(table, "with_rowid") == 0];
	enum hook_image image = hook_columns_new_image(op);

	(void)ctx, (void)schema, (void)before, (void)after;
	found[image] = numbering_of(db, image);
	if (op == SQLITE_UPDATE)
		found[HOOK_OLD] = numbering_of(db, HOOK_OLD);
}

static void probe(void)
{
	sqlite3 *db = NULL;

	if (sqlite3_open(":memory:", &db) == SQLITE_OK &&
	    sqlite3_exec(db,
			 "CREATE TABLE with_rowid" COLUMNS ";"
			 "CREATE TABLE without_rowid" COLUMNS " WITHOUT ROWID",
			 NULL, NULL, NULL) == SQLITE_OK) {
		sqlite3_preupdate_hook(db, on_row, NULL);
		sqlite3_exec(db,
			     "INSERT INTO with_rowid VALUES(10, 20); UPDATE with_rowid SET b = 21;"
			     "INSERT INTO without_rowid VALUES(10, 20);"
			     "UPDATE without_rowid SET b = 21",
			     NULL, NULL, NULL);
	}
	sqlite3_close(db);
}

int hook_columns_check(struct err *e)
{
	pthread_once(&once, probe);
	for (int image = 0; image < HOOK_IMAGES; image++)
		if (numberings[0][image] == UNKNOWN || numberings[1][image] == UNKNOWN)
			return err_set(
				e, ERR_UNSUPPORTED,
				"SQLite %s numbers the columns of changed rows in an unknown "
				"way: upgrade drover, or use an older SQLite",
				sqlite3_libversion());
	return 0;
}

uint16_t hook_columns_number(enum hook_image image, bool has_rowid, uint16_t declared,
			     uint16_t stored)
{
	pthread_once(&once, probe);
	return numberings[has_rowid][image] == BY_DECLARED ? declared : stored;
}

enum hook_image hook_columns_new_image(int op)
{
	return op == SQLITE_UPDATE ? HOOK_UPDATED : HOOK_INSERTED;
}
