/* Result sets: writes the rows of an answer as packets, as text or in the binary format of prepared
 * statements.
 *
 * In SQLite, a column's values may have different types; in MySQL, all have the type of the column.
 * The planner types the columns (plan_column, rows_planned.c). A column whose values do not fit
 * that type, or of which nothing is known, is sent with a type that fits all its values in this
 * answer (rows_guess.c). So the values are checked before the first packet. The later parts of a
 * streamed result must fit the types of the first.
 *
 * The rows are written in portions, so that a slow client costs one buffer, not two.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_ROWS_H
#define DROVER_AGENT_MYSQL_WIRE_ROWS_H

#include "agent/mysql/wire/charset.h"
#include "agent/planner/plan.h"
#include "common/mysql/packet.h"
#include "common/proto/sql.h"

/* How values are shown. */
enum rows_form {
	ROWS_VERBATIM, /* as they are */
	ROWS_UNSIGNED,
	ROWS_ZEROS,   /* padded with leading zeros to the width */
	ROWS_BITS,    /* as bytes */
	ROWS_DECIMAL, /* with all digits of the scale */
	ROWS_FLOAT,   /* with six digits */
};

struct rows_column {
	struct slice name;
	enum packet_type type;
	enum rows_form form;
	uint8_t scale;
	uint32_t width;
	bool is_unsigned, binary;
	bool zeros;	 /* a DECIMAL with ZEROFILL */
	bool sure;	 /* all values have this type */
	bool open_scale; /* a DECIMAL whose values keep the digits that they have beyond `scale` */
	/* With open_scale, or for a time whose type was guessed: the most digits after the point
	 * that any value has in the first part of the result. */
	uint8_t most_scale;
	bool marks_reals; /* 5.0, not 5 */
};

struct wire_rows {
	struct rows_column *columns;
	/* The planner's column descriptions, or NULL. Valid only until the statement has ended. */
	const struct plan_column *planned;
	uint32_t columns_n;
	uint64_t left; /* rows to write */
	struct rd values;
	bool binary;		  /* the format of prepared statements */
	bool compat;		  /* the columns are described as by MySQL 8.4 */
	struct charsets charsets; /* the client's */
};

/* `r` must be of kind ROWS, and its bytes must outlive *ret_rows. `d` tells the columns; NULL: not
 * known. ERR_PROTOCOL: malformed. */
int rows_init(struct wire_rows *ret_rows, const struct sql_result *r, const struct plan *d,
	      bool binary, struct err *e);
/* Goes on with the next part of the same result. ERR_SQL: a value does not fit its column. */
int rows_continue(struct wire_rows *rows, const struct sql_result *r, struct err *e);
void rows_done(struct wire_rows *r);
/* Writes the number of columns, their descriptions and any packet that ends them. */
void rows_put_head(struct wire_rows *r, struct packet_out *o, uint16_t status);
/* with_default: as COM_FIELD_LIST is answered. */
void rows_put_columns(const struct wire_rows *r, struct packet_out *o, bool with_default);
/* Writes rows until the buffer has `enough` bytes. true: all are written. */
bool rows_put(struct wire_rows *r, struct packet_out *o, size_t enough);

/* Writes "2024-05-01 12:00:00.5", "12:00:00" … in the binary format; false: the text is no date or
 * time. */
bool rows_put_moment(struct buf *b, struct slice text, enum packet_type type);

/* --- between the files of rows --- */

/* Finds a type for the columns that are not sure yet. */
int rows_guess(struct wire_rows *rows, const struct sql_result *r, struct err *e);
/* Gives the columns the planner's types (rows->planned), and sets `sure` where all values fit. */
void rows_take_planned(struct wire_rows *rows);
/* Whether a value in a later part of the result fits its column's planned or guessed type. */
bool rows_fits_planned(const struct wire_rows *r, uint32_t i, const struct value *v);
bool rows_fits_guess(const struct wire_rows *r, uint32_t i, const struct value *v);
/* The digits after the point that a value needs as a decimal, up to DECIMAL_SCALE_MAX. */
uint8_t rows_scale_of(const struct value *v);
void rows_describe(const struct wire_rows *r, uint32_t i, struct packet_column *ret_column);
void rows_put_text(struct buf *b, const struct rows_column *c, const struct value *v);
/* The value is not NULL. */
void rows_put_binary(struct buf *b, const struct rows_column *c, const struct value *v);

#endif
