/* Values in the form in which a column of MySQL's types keeps them (type.h).
 *
 * A value that does not fit becomes the nearest that does, and a fault tells which error MySQL has
 * for it. A strict write then rejects the value; with IGNORE, or without strict sql_mode, it is
 * stored. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_STORED_H
#define DROVER_COMMON_MYSQL_STORED_H

#include "common/mysql/decimal.h"
#include "common/mysql/type.h"
#include "common/proto/value.h"

struct stored_fault {
	unsigned number;  /* 0: none */
	bool cut;	  /* a decimal lost digits behind the point or a date its time: no error */
	const char *kind; /* 1366, 1292: what the value is not: "integer", "datetime" */
	bool beyond;	  /* 1292: it is a time, but too long or too early for the column */
	size_t at;	  /* 1366, "string": the first byte that is wrong */
};

/* The characters that a text column accepts; each set includes the later ones. Other character sets
 * accept everything, since only iconv knows their contents, and it may differ among nodes. */
enum stored_letters { STORED_ALL, STORED_UTF8MB3, STORED_LATIN1, STORED_ASCII };
enum stored_letters stored_letters_of(const struct my_type *type);
bool stored_takes(const struct my_type *type, struct slice text); /* all of its characters */

/* `number`: a text that stands for a number, like 1.50 in a statement, or a JSON value whose
 * numbers stay as they are. The result may point into `in`, into the type's values, or into *room,
 * which is overwritten. NULL stays NULL. */
struct value stored_value(const struct my_type *type, struct value in, bool number,
			  struct buf *room, struct stored_fault *ret_fault);
/* Whether stored_value() gives the integer 0, with or without a fault. */
bool stored_is_zero(const struct my_type *type, struct value in, bool number);

/* Is it an error even with IGNORE, because no value can replace the one that does not fit? */
bool stored_is_fatal(const struct my_type *type, struct stored_fault fault);

/* Like stored_value(), for a value from another protocol, which may already be in its stored form.
 * A time in UTC may end with Z. */
struct value stored_again(const struct my_type *type, struct value in, struct buf *room,
			  struct stored_fault *ret_fault);

/* The value of a NOT NULL column that was given none: 0, '', the first one of an ENUM. A
 * geometry has none, and gets NULL. */
struct value stored_nothing(const struct my_type *type, struct buf *room);
/* The same if it was given NULL. An ENUM then gets ''. */
struct value stored_for_null(const struct my_type *type, struct buf *room);

/* Dates that sql_mode does not want. */
#define STORED_NO_ZERO_DATE 1	 /* 0000-00-00 */
#define STORED_NO_ZERO_IN_DATE 2 /* 2024-00-05; it becomes 0000-00-00 */
struct value stored_wanted(const struct my_type *type, struct value v, unsigned unwanted,
			   struct stored_fault *f);

/* Returns ERR_REFUSED with MySQL's error, such as "Out of range value for column 'a' at row 1", and
 * with the column and row as its object and id. `column`: "`main`.`t`.`a`". */
int stored_error(struct stored_fault fault, struct value in, struct slice column, uint64_t row,
		 struct err *e);

/* The text of the warning when the value was cut instead, and its number. */
unsigned stored_warning(struct stored_fault fault, struct value in, struct slice column,
			uint64_t row, char *ret_text, size_t size);

/* A column's description, which SQL functions take as a string: my_type_print's text, followed by
 * any of these words:
 *   ci                  an ENUM or SET ignores case
 *   even                a real value is a DOUBLE, so halves are rounded to even
 *   exact               the type is not legacy
 *   required            NOT NULL
 *   ignore              values that do not fit are adjusted instead of refused
 *   alone               NULL is refused in spite of `ignore`, as in a single-row INSERT
 *   nozero, nozeroin    STORED_NO_ZERO_DATE, STORED_NO_ZERO_IN_DATE
 *   again               convert with stored_again()
 *   revised, corrected  these flags of struct my_type are set
 *   collate 8           the collation, if its character set lacks some characters
 *   validated, srid 0   these fields of a geometry's struct my_type */
struct stored_column {
	struct my_type type;
	bool required, ignores, alone, even, again;
	uint8_t unwanted; /* STORED_NO_… */
	bool sound;	  /* the text could be read */
	struct slice values[];
};
/* NULL: no memory. One free() ends it. */
struct stored_column *stored_column_new(struct slice text);
void stored_column_print(const struct stored_column *c, struct buf *b);

/* --- private to stored*.c --- */

struct value stored_number(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f);
struct value stored_moment(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f);
struct value stored_text(const struct my_type *type, struct value in, bool number, struct buf *room,
			 struct stored_fault *f);
struct value stored_bytes(const struct my_type *type, struct value in, struct buf *room,
			  struct stored_fault *f);
/* The value as text, written to the room if it is a number. */
struct slice stored_shown(struct value in, char *ret_room);
#define STORED_SHOWN_MAX 40
struct value stored_choice(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f);
/* The first fault counts. */
static inline void stored_wrong(struct stored_fault *f, unsigned number, const char *kind)
{
	if (!f->number)
		*f = (struct stored_fault){.number = number, .kind = kind};
}

#endif
