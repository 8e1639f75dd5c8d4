#include "console/data/sql/pragma.h"

#include "console/data/sql/script.h"

#include <string.h>

static bool one_of(const char *word, const char *const *list)
{
	while (*list && strcmp(word, *list) != 0)
		list++;
	return *list != NULL;
}

enum pragma_kind pragma_kind(struct slice s, char *ret_name)
{
	static const char *const off[] = {"off", "0", "no", "false", NULL};
	static const char *const tuning[] = {"journal_mode",
					     "synchronous",
					     "cache_size",
					     "temp_store",
					     "locking_mode",
					     "mmap_size",
					     "page_size",
					     "busy_timeout",
					     "auto_vacuum",
					     "encoding",
					     "wal_autocheckpoint",
					     "legacy_file_format",
					     NULL};
	char value[16];
	size_t at = script_word(s, 0, value, sizeof value);

	if (strcmp(value, "pragma") != 0)
		return PRAGMA_OTHER;
	at = script_word(s, at, ret_name, PRAGMA_NAME_MAX);
	if (at < s.n && s.p[at] == '.')
		at = script_word(s, at + 1, ret_name, PRAGMA_NAME_MAX);
	bool asks = at == s.n;
	while (at < s.n && strchr(" \t\r\n=('\"", s.p[at]))
		at++;
	script_word(s, at, value, sizeof value);
	if (strcmp(ret_name, "foreign_keys") == 0)
		return asks		    ? PRAGMA_FOREIGN_KEYS_ASK
		       : one_of(value, off) ? PRAGMA_FOREIGN_KEYS_OFF
					    : PRAGMA_FOREIGN_KEYS_ON;
	if (asks)
		return PRAGMA_OTHER;
	if (strcmp(ret_name, "writable_schema") == 0)
		return one_of(value, off) ? PRAGMA_NOTHING : PRAGMA_WRITABLE_SCHEMA;
	return one_of(ret_name, tuning) ? PRAGMA_NOTHING : PRAGMA_OTHER;
}
