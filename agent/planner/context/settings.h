/* The system variables: their defaults, and the values that they may have.
 *
 * A setting that is accepted takes effect, or does not affect MySQL's results either, like a buffer
 * size. One that should change results but is not implemented is rejected by name (1235).
 *
 * Pure. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_SETTINGS_H
#define DROVER_AGENT_PLANNER_CONTEXT_SETTINGS_H

#include "common/err.h"
#include "common/proto/value.h"

#define SETTINGS_MAX 256

enum setting_kind {
	SETTING_FIXED, /* read-only */
	SETTING_SWITCH,
	SETTING_WHOLE, /* `values`: the minimum and maximum */
	SETTING_REAL,
	SETTING_WORD, /* one of `values`, or its position */
	SETTING_TEXT,
	SETTING_ONLY, /* accepts only its default value */
	SETTING_MODES,
	SETTING_ZONE,
	SETTING_CHARSET,   /* the client's: texts are converted */
	SETTING_COLLATION, /* collation_connection */
};

struct setting {
	const char *name, *fallback;
	enum setting_kind kind;
	const char *values;
};

/* NULL: there is none of that name, which is in lower case. */
const struct setting *setting_find(const char *name);
/* The same in any case, and slower. */
const struct setting *setting_named(struct slice name);
/* The variable's other name; NULL: it has none. */
const char *setting_alias(const char *name);
/* Of a variable's two names, the one that MySQL or drover prefers. */
const struct setting *setting_preferred(const struct setting *s);
/* The i-th, sorted by name; NULL after the last. */
const struct setting *setting_at(size_t i);
/* The position of a value of a SETTING_WORD, from 0. */
unsigned setting_position(const struct setting *s, struct slice text);
/* Writes the value as it is kept: ON, utf8mb4, modes in MySQL's order. ERR_REFUSED with MySQL's
 * error: 1231, 1232, 1235, 1238, 1298 … NULL is the default. */
int setting_take(const struct setting *s, const struct value *value, struct buf *ret_text,
		 struct err *e);
/* Would setting_take() clamp the number to the setting's range? Then *e gets MySQL's warning 1292.
 * Accepts NULL for `s`. */
bool setting_truncates(const struct setting *s, const struct value *value, struct err *e);

#endif
