/* Converts SQLite's values to ours. Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_BASE_VALUES_H
#define DROVER_AGENT_STORE_BASE_VALUES_H

#include "common/proto/value.h"

#include <sqlite3.h>

/* The bytes that SQLite returned for text or a blob. SQLite gives NULL for an empty one, which must
 * not reach memcpy(). */
static inline struct slice bytes_of_sqlite(const void *p, int size_bytes)
{
	return slice_of(p ? p : "", (size_t)size_bytes);
}

/* Converts a SQLite value; text and blobs are borrowed. */
static inline struct value value_of_sqlite(sqlite3_value *v)
{
	switch (sqlite3_value_type(v)) {
	case SQLITE_INTEGER:
		return value_int(sqlite3_value_int64(v));
	case SQLITE_FLOAT:
		return value_real(sqlite3_value_double(v));
	case SQLITE_TEXT: {
		/* Not sqlite3_value_text(), which copies the text to add a NUL. */
		const void *p = sqlite3_value_blob(v);
		return value_text(bytes_of_sqlite(p, sqlite3_value_bytes(v)));
	}
	case SQLITE_BLOB: {
		const void *p = sqlite3_value_blob(v);
		return value_blob(bytes_of_sqlite(p, sqlite3_value_bytes(v)));
	}
	default:
		return value_null();
	}
}

/* The same for a column of a result. */
static inline struct value value_of_column(sqlite3_stmt *stmt, int at)
{
	const void *p;

	switch (sqlite3_column_type(stmt, at)) {
	case SQLITE_INTEGER:
		return value_int(sqlite3_column_int64(stmt, at));
	case SQLITE_FLOAT:
		return value_real(sqlite3_column_double(stmt, at));
	case SQLITE_TEXT:
		p = sqlite3_column_blob(stmt, at);
		return value_text(bytes_of_sqlite(p, sqlite3_column_bytes(stmt, at)));
	case SQLITE_BLOB:
		p = sqlite3_column_blob(stmt, at);
		return value_blob(bytes_of_sqlite(p, sqlite3_column_bytes(stmt, at)));
	default:
		return value_null();
	}
}

#endif
