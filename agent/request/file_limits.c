#include "agent/request/file_limits.h"

#include "agent/store/fs/quota.h"

bool file_limits_are_changed_by(const struct sql_request *sql)
{
	struct sql_cursor cursor;
	struct sql_statement s;

	sql_cursor_init(&cursor, sql);
	if (sql->statements_n != 1 || sql_cursor_next(&cursor, &s) != 1 || s.params_n != 1 ||
	    !slice_eq(s.text, slice_str(FS_STATEMENT)))
		return false;
	struct value ops = value_get(&s.params);
	return ops.type == VALUE_BLOB && fs_needs_admin(ops.s);
}

bool file_limits_were_consulted(void)
{
	return quota_was_asked();
}

void file_limits_set_disks_full(bool full)
{
	quota_set_disks_full(full);
}
