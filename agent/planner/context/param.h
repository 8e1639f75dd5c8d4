/* A parameter of a prepared statement, with the type that the client sent. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_PARAM_H
#define DROVER_AGENT_PLANNER_CONTEXT_PARAM_H

#include "common/mysql/packet_type.h"
#include "common/proto/value.h"

#define PARAM_TEXT_MAX 32 /* for a date or time */

struct param {
	uint16_t type;	       /* as last sent: packet_type, and 0x8000 for unsigned */
	struct buf *long_data; /* from COM_STMT_SEND_LONG_DATA; NULL: none */
	struct value value;
	struct slice variable; /* the user variable given in EXECUTE … USING; .p NULL: none */
	char text[PARAM_TEXT_MAX];
};

/* What the usual tests for an omitted filter can tell apart: ? IS NULL, ? = '', ? = 0, ? = -1. */
enum param_class {
	PARAM_UNKNOWN,
	PARAM_NULL,
	PARAM_EMPTY,
	PARAM_WORD, /* a string that begins with an ASCII letter or digit */
	PARAM_ZERO,
	PARAM_MINUS_ONE,
	PARAM_INTEGER, /* another one */
	PARAM_OTHER,
};

enum param_class params_class(const struct param *p);
enum param_class params_class_of_value(struct value v);
bool params_is_string(const struct param *p);
/* Was it sent as a floating-point number? `value` is then an integer if it has no fraction. */
bool params_is_double(const struct param *p);
/* Does SQLite compare it as MySQL does, with a text or with a number? NULL suits both. */
bool params_suits_text(const struct param *p);
bool params_suits_number(const struct param *p);
/* The same with a binary string. */
bool params_suits_bytes(const struct param *p);
/* Is it a number, or a string that SQLite reads as the same integer? */
bool params_suits_sum(const struct param *p);
/* Is it a blob only because of a zero byte? */
bool params_is_text_with_zero(const struct param *p);
bool params_is_decimal(const struct param *p); /* SQLite gets it as a string */
bool params_is_large(const struct param *p);   /* a number from 2^63 on: common/mysql/number.h */
/* A large number, or a string whose bytes happen to be the encoding of one. */
bool params_looks_large(const struct param *p);

#endif
