#include "agent/store/rows/tally.h"

#include "agent/store/base/insert_ids.h"
#include "common/proto/sql.h"

void tally_row(struct tally *t, sqlite3 *db, int op, int64_t rowid, bool same)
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

void tally_append(struct tally *sum, const struct tally *t)
{
	sum->first_id = sum->inserted ? sum->first_id : t->first_id;
	sum->last_id = t->inserted ? t->last_id : sum->last_id;
	sum->changed_id = t->changed ? t->changed_id : sum->changed_id;
	sum->generated_id = sum->generated_id ? sum->generated_id : t->generated_id;
	sum->inserted += t->inserted;
	sum->changed += t->changed;
	sum->same += t->same;
	sum->deleted += t->deleted;
}

int64_t tally_changes(const struct tally *t, bool inserts, uint32_t flags)
{
	return t->inserted + t->deleted + t->changed * (inserts ? 2 : 1) +
	       (flags & SQL_COUNT_FOUND ? t->same : 0);
}

int64_t tally_id(const struct tally *t, int64_t told, uint32_t flags)
{
	if (flags & SQL_COUNT_SAME)
		return t->same;
	if (told && told != t->last_id)
		return told;
	if (t->inserted)
		return flags & SQL_FIRST_ID ? t->first_id : t->last_id;
	return -t->changed_id;
}
