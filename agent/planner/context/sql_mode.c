#include "agent/planner/context/sql_mode.h"

#include "common/mysql/collation.h"
#include "common/mysql/parse/parse.h"

#include <string.h>

static const char *const names[] = {
	"REAL_AS_FLOAT",
	"PIPES_AS_CONCAT",
	"ANSI_QUOTES",
	"IGNORE_SPACE",
	"ONLY_FULL_GROUP_BY",
	"NO_UNSIGNED_SUBTRACTION",
	"NO_DIR_IN_CREATE",
	"ANSI",
	"NO_AUTO_VALUE_ON_ZERO",
	"NO_BACKSLASH_ESCAPES",
	"STRICT_TRANS_TABLES",
	"STRICT_ALL_TABLES",
	"NO_ZERO_IN_DATE",
	"NO_ZERO_DATE",
	"ALLOW_INVALID_DATES",
	"ERROR_FOR_DIVISION_BY_ZERO",
	"TRADITIONAL",
	"NO_AUTO_CREATE_USER",
	"HIGH_NOT_PRECEDENCE",
	"NO_ENGINE_SUBSTITUTION",
	"PAD_CHAR_TO_FULL_LENGTH",
	"SIMULTANEOUS_ASSIGNMENT",
	"TIME_TRUNCATE_FRACTIONAL",
	"SQLITE",
};
#define NAMES_N (sizeof names / sizeof names[0])

static_assert(MODE_SQLITE == 1 << (NAMES_N - 1), "each mode has a name");

static unsigned named(struct slice name)
{
	for (size_t i = 0; i < NAMES_N; i++)
		if (my_name_eq(name, slice_str(names[i])))
			return 1u << i;
	return 0;
}

unsigned sql_mode_read(struct slice list, struct slice *ret_unknown)
{
	struct slice unknown = slice_str("");
	unsigned modes = 0;

	for (size_t at = 0; at < list.n;) {
		const uint8_t *p = list.p + at, *comma = memchr(p, ',', list.n - at);
		struct slice name = slice_of(p, comma ? (size_t)(comma - p) : list.n - at);
		unsigned mode = named(name);
		if (!mode && !unknown.n)
			unknown = name;
		modes |= mode;
		at += name.n + 1;
	}
	if (ret_unknown)
		*ret_unknown = unknown;

	if (modes & MODE_ANSI)
		modes |= MODE_REAL_AS_FLOAT | MODE_PIPES_AS_CONCAT | MODE_ANSI_QUOTES |
			 MODE_IGNORE_SPACE;
	if (modes & MODE_TRADITIONAL)
		modes |= MODE_STRICT | MODE_NO_ZERO_IN_DATE | MODE_NO_ZERO_DATE |
			 MODE_ERROR_FOR_DIVISION_BY_ZERO | MODE_NO_ENGINE_SUBSTITUTION;
	return modes;
}

void sql_mode_write(unsigned modes, struct buf *to)
{
	for (size_t i = 0; i < NAMES_N; i++)
		if (modes & 1u << i)
			buf_printf(to, "%s%s", modes & ((1u << i) - 1) ? "," : "", names[i]);
}

unsigned sql_mode_of_parser(unsigned modes)
{
	return (modes & MODE_ANSI_QUOTES ? PARSE_ANSI_QUOTES : 0) |
	       (modes & MODE_PIPES_AS_CONCAT ? PARSE_PIPES_AS_CONCAT : 0) |
	       (modes & MODE_NO_BACKSLASH_ESCAPES ? PARSE_NO_BACKSLASH_ESCAPES : 0) |
	       (modes & MODE_REAL_AS_FLOAT ? PARSE_REAL_AS_FLOAT : 0) |
	       (modes & MODE_HIGH_NOT_PRECEDENCE ? PARSE_HIGH_NOT_PRECEDENCE : 0);
}
