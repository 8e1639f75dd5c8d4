#include "agent/store/rows/tally.h"

#include "agent/store/base/insert_ids.h"
#include "common/proto/sql.h"

void tally_row(struct sql_effects *t, sqlite3 *db, int op, int64_t rowid, bool same)
{
	if (sqlite3_preupdate_depth(db) > 0)
		return;
	if (op == SQLITE_INSERT) {
		t->first_id = t->inserted++ ? t->first_id : rowid;
		t->last_id = rowid;
		if (!t->generated_id && insert_ids_is_generated(rowid))
			t->generated_id = rowid;
	} else if (op == SQLITE_DELETE) {
		t->deleted++;
	} else if (same) {
		t->same++;
	} else {
		t->changed++;
		t->changed_id = rowid;
	}
}

int64_t tally_changes(const struct sql_effects *t, bool inserts, uint32_t flags)
{
	return t->inserted + t->deleted + t->changed * (inserts ? 2 : 1) +
	       (flags & SQL_COUNT_FOUND ? t->same : 0);
}
