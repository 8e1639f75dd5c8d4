/* The marks that the MySQL planner (agent/planner/query/hint.h) leaves in a query for the store
 * (agent/store/hints/hints.h).
 *
 * A mark is a pair of comments around a piece of SQL. Marks do not nest. The first comment has the
 * mark's kind, the quoted names of a table and of its alias, and arguments.
 */
#ifndef DROVER_COMMON_MYSQL_HINT_H
#define DROVER_COMMON_MYSQL_HINT_H

/* Around a condition that compares a column with constants. Four numbers: one that the marks of a
 * SELECT share; a bit for each key that would search by this condition; the rows at which the
 * query stops, or 0; and 1 if an index has the rows in the wanted order. */
#define HINT_KEY "/*?key "
/* Around what is to be left out if a key has many rows for each value of its first column, whose
 * quoted name follows. */
#define HINT_DENSE "/*?dense "
/* Around what is to be left out if the keys of the SELECT whose number follows find fewer rows than
 * the table has. */
#define HINT_FEW "/*?few "
/* The same if each of them finds many rows, for that SELECT's LIMIT. */
#define HINT_MANY "/*?many "
/* Around a condition that is false if its my_match() is 0. The quoted columns follow. */
#define HINT_WORDS "/*?words "
#define HINT_END "/*?*/"

#define HINT_NAME_MAX 260 /* bytes of a name, with its NUL */
#define HINT_MARKS_MAX 32 /* in a statement; further ones are ignored */
#define HINT_KEYS_MAX 8	  /* of a SELECT */

#endif
