/* SQLite's rules for the names and declared types of columns. Pure. */
#ifndef DROVER_COMMON_SQLITE_COLUMN_H
#define DROVER_COMMON_SQLITE_COLUMN_H

#include "common/buf.h"

/* Each of these names refers to the rowid unless a column has it. The first free one is used. */
#define ROWID_NAMES_N 3
static const char *const rowid_names[ROWID_NAMES_N] = {"rowid", "_rowid_", "oid"};

/* Returns the one of rowid_names that is `name` in any case, or NULL. */
static inline const char *column_rowid_name(struct slice name)
{
	for (size_t i = 0; i < ROWID_NAMES_N; i++)
		if (slice_is(name, rowid_names[i]))
			return rowid_names[i];
	return NULL;
}

enum affinity { AFFINITY_BLOB, AFFINITY_TEXT, AFFINITY_NUMERIC, AFFINITY_INTEGER, AFFINITY_REAL };

/* "Datatypes In SQLite", section 3.1. `type` may be NULL. */
static inline enum affinity column_affinity(const char *type)
{
	if (!type || !type[0])
		return AFFINITY_BLOB;
	if (strcasestr(type, "INT"))
		return AFFINITY_INTEGER;
	if (strcasestr(type, "CHAR") || strcasestr(type, "CLOB") || strcasestr(type, "TEXT"))
		return AFFINITY_TEXT;
	if (strcasestr(type, "BLOB"))
		return AFFINITY_BLOB;
	if (strcasestr(type, "REAL") || strcasestr(type, "FLOA") || strcasestr(type, "DOUB"))
		return AFFINITY_REAL;
	return AFFINITY_NUMERIC;
}

#endif
