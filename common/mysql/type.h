/* Types of columns and of expressions' values, as MySQL has them.
 *
 * How SQLite holds them in tables with a definition of ours (common/mysql/schema/table.h): whole
 * numbers, BIT and YEAR as integers, those from 2^63 on as eight bytes (number.h), DECIMAL as
 * integers and reals rounded to their scale, or as texts that sort (my_type_keyed), dates and times
 * as the text that MySQL shows, with as many digits of the second as the type has, ENUM and SET as
 * their text, binary types as blobs, everything else as text. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_TYPE_H
#define DROVER_COMMON_MYSQL_TYPE_H

#include "common/err.h"
#include "common/mysql/collation.h"
#include "common/mysql/condition.h"
#include "common/mysql/weights.h"

/* In the order in which MySQL widens them, within each kind. */
enum my_base {
	MY_UNKNOWN, /* a parameter's, a user's variable's */
	MY_NULL,
	MY_TINYINT,
	MY_SMALLINT,
	MY_MEDIUMINT,
	MY_INT,
	MY_BIGINT,
	MY_BIT,
	MY_YEAR,
	MY_DECIMAL,
	MY_FLOAT,
	MY_DOUBLE,
	MY_DATE,
	MY_TIME,
	MY_DATETIME,
	MY_TIMESTAMP,
	MY_CHAR,
	MY_VARCHAR,
	MY_TINYTEXT,
	MY_TEXT,
	MY_MEDIUMTEXT,
	MY_LONGTEXT,
	MY_ENUM,
	MY_SET,
	MY_JSON,
	MY_BINARY,
	MY_VARBINARY,
	MY_TINYBLOB,
	MY_BLOB,
	MY_MEDIUMBLOB,
	MY_LONGBLOB,
	MY_GEOMETRY,
};

#define MY_SCALE_NONE 31 /* a FLOAT or DOUBLE that shows the digits it has */

struct my_type {
	uint8_t base;	    /* enum my_base */
	uint8_t scale;	    /* digits behind the point, or of the second */
	uint16_t collation; /* of texts; else COLLATION_BINARY */
	bool is_unsigned, zerofill;
	bool legacy;  /* stored and compared as in a table of format 1 */
	bool revised; /* for stored.h: with the corrected conversions of feature level 4 */
	/* The same for level 5. A DECIMAL column with it holds the real that is nearest to each
	 * value. */
	bool corrected;
	/* A DECIMAL from a SQLite table: its values are shown with at least `scale` digits after
	 * the point, but may have more, and must not be rounded to it. */
	bool open_scale;
	/* Digits of a DECIMAL, width of other numbers, characters of CHAR and VARCHAR, bits, bytes
	 * of other texts and binary types; of a GEOMETRY its kind. */
	uint32_t length;
	uint32_t values_n; /* of ENUM and SET; the array lives where the type was made */
	const struct slice *values;
	/* Of a GEOMETRY. Without `validated` it takes any bytes, as the columns do that were
	 * defined below feature level 4. With `has_srid`, all its values have this SRID. */
	uint32_t srid;
	bool validated, has_srid;
};

static inline bool my_type_whole(struct my_type t)
{
	return t.base >= MY_TINYINT && t.base <= MY_YEAR;
}
static inline bool my_type_number(struct my_type t)
{
	return t.base >= MY_TINYINT && t.base <= MY_DOUBLE;
}
/* A DECIMAL that is stored as decimal_key writes it, since SQLite's numbers would lose digits.
 * Types of up to 20 digits, at most 8 of them after the point, usually hold prices and are more
 * useful as SQLite numbers. */
static inline bool my_type_keyed(struct my_type t)
{
	return t.base == MY_DECIMAL && t.length > 15 && (t.length > 20 || t.scale > 8);
}
/* The other DECIMALs that SQLite's numbers cannot always hold. A value that would lose digits is
 * stored as a string of them, followed by MY_SPILLED so that SQLite does not convert it. */
#define MY_SPILLED "D"
static inline bool my_type_spills(struct my_type t)
{
	return t.base == MY_DECIMAL && !t.legacy && !my_type_keyed(t) &&
	       t.length > (t.scale ? 15 : 18);
}

/* SQLite can misread the last bit of a literal with more decimals than this. */
#define MY_EXACT_SCALE 4
/* Is it a DECIMAL with a scale above MY_EXACT_SCALE that is always stored as a SQLite number,
 * because it has at most 15 digits or is legacy? */
static inline bool my_type_may_be_misread(struct my_type t)
{
	return t.base == MY_DECIMAL && t.scale > MY_EXACT_SCALE && !my_type_keyed(t) &&
	       !my_type_spills(t);
}

static inline bool my_type_moment(struct my_type t)
{
	return t.base >= MY_DATE && t.base <= MY_TIMESTAMP;
}
static inline bool my_type_text(struct my_type t)
{
	return t.base >= MY_CHAR && t.base <= MY_JSON;
}
static inline bool my_type_binary(struct my_type t)
{
	return t.base >= MY_BINARY;
}

/* The type with MySQL's usual lengths: my_type(MY_INT).length is 11. */
struct my_type my_type(enum my_base base);

/* "int(10) unsigned", "enum('a','b')": as SHOW CREATE TABLE has it, without character set. */
void my_type_print(struct my_type t, struct buf *b);
/* "int", "enum": DATA_TYPE of information_schema. */
const char *my_type_name(struct my_type t);

/* 'it''s', with \n, \r, \0 and \\ as SHOW CREATE TABLE writes them. */
void my_text_print(struct slice text, struct buf *b);
/* `name` */
void my_name_print(struct slice name, struct buf *b);

/* The result type of a UNION, IF or CASE whose branches have these two types. */
struct my_type my_type_common(struct my_type a, struct my_type b);

/* WEIGHTS_NONE for legacy strings and for other types. */
enum weights my_type_weights(struct my_type t);

#endif
