/* The hints of the MySQL planner (agent/planner/query/hint.h) for the store
 * (agent/store/hints/hints.h).
 *
 * A hint concerns a piece of the query. Hints do not nest. While the planner assembles the text, a
 * hint is a pair of comments around that piece. The first has the hint's kind and its arguments,
 * which begin with the quoted names of a table and of its alias. They are then moved to the
 * descriptor.
 */
#ifndef DROVER_COMMON_MYSQL_HINT_H
#define DROVER_COMMON_MYSQL_HINT_H

#include "common/proto/wire.h"

/* Around a condition that compares a column with constants. The arguments are four numbers: the
 * number of the SELECT, which all its hints share; a mask with a bit for each candidate index that
 * could use this condition; the number of rows after which the query stops, or 0; and 1 if an index
 * has the rows in the wanted order. A further 1 asks to count even in a small table. */
#define HINT_KEY "/*?key "
/* Encloses SQL to omit if an index has many rows for each value of its first column. The argument
 * is that column's quoted name. */
#define HINT_DENSE "/*?dense "
/* Encloses SQL to omit if the candidate indexes of a SELECT find fewer rows than the table has. The
 * arguments are that SELECT's number (see HINT_KEY); optionally a mask of the indexes that count;
 * and optionally 1 if their rows must be so few that a join of them with themselves costs no more
 * than a few scans. Releases before 0.5.0 ignore the optional ones. */
#define HINT_FEW "/*?few "
/* Like HINT_FEW, but omitted if each index finds many rows relative to that SELECT's LIMIT. */
#define HINT_MANY "/*?many "
/* Around a condition that is false if its my_match() is 0. The quoted columns follow. */
#define HINT_WORDS "/*?words "
/* Around a subquery of my_word_totals() over the whole table, with the same arguments. */
#define HINT_TOTALS "/*?totals "
/* The next two need feature level 5. They enclose HINT_TRUE and an expression in parentheses: a
 * condition that always holds, and that the store may replace.
 *
 * The expression is the JSON value that a multi-valued key is searched for. The arguments are 1 if
 * a row must have all of its members, or 0 for any; the number of rows after which the query could
 * stop without this key, or 0; the quoted path; and the quoted column. */
#define HINT_MEMBERS "/*?members "
/* The expression is a condition on this table alone that WHERE implies, and that no index serves.
 * No outer join makes the table optional. The arguments are the SELECT's number (see HINT_KEY) and
 * the quoted names of the tables that it joins. */
#define HINT_FILTER "/*?filter "
/* Encloses the SQL by which a subquery looks only for the partner of one outer row. It is omitted
 * if listing the subquery is better. The arguments are the outer SELECT's number (see HINT_KEY); a
 * mask of the indexes that lead to its rows; a mask of those of the subquery; and the quoted column
 * that is searched, or 0 if its first row with a value will do. If the outer SELECT can stop early,
 * the quoted names of its table and of the subquery's tables follow. */
#define HINT_PROBE "/*?probe "
#define HINT_TRUE "1 OR "
#define HINT_END "/*?*/"

#define HINT_NAME_MAX 260 /* bytes of a name, with its NUL */
#define HINT_MARKS_MAX 32 /* hints in a statement; further ones are ignored */
#define HINT_KEYS_MAX 8	  /* candidate indexes of a SELECT */

struct hint {
	enum hint_kind {
		HINTED_KEY,
		HINTED_DENSE,
		HINTED_FEW,
		HINTED_MANY,
		HINTED_WORDS,
		HINTED_TOTALS,
		HINTED_MEMBERS,
		HINTED_FILTER,
		HINTED_PROBE,
		HINT_KINDS
	} kind;
	struct slice arguments;
	size_t from, to; /* in the text */
};

extern const char *const hint_openings[HINT_KINDS];

/* Appends the query without these comments to *text, and their encoded hints to *hints. */
void hint_extract(struct slice sql, struct buf *text, struct buf *hints);
/* Reads the hint after *h, which is zero at first. false: there is none that lies within `text`. */
bool hint_next(struct rd *hints, struct slice text, struct hint *h);

#endif
