/* Reads JSON value by value and makes no objects of it: for requests, which come often and are
 * small. Everything else is easier with jansson (json.h).
 *
 *   json_reader_init(&r, text, &decoded);
 *   if (json_next(&r) == JSON_READ_OBJECT)
 *           while ((what = json_next(&r)) > JSON_READ_END)
 *                   … r.key is the value's name, r.text or r.i or r.real the value
 *
 * Strict as RFC 8259, and as jansson: texts are UTF-8 without lone surrogates, integers have 64
 * bits, reals are finite. Repeated keys are for the caller to find.
 *
 * Texts and keys are slices of the input, or of `decoded` if they had escapes. That buffer gets its
 * whole size at the first of them and does not move.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_JSON_READ_H
#define DROVER_COMMON_JSON_READ_H

#include "common/buf.h"

#define JSON_READ_DEPTH 8 /* objects and arrays in one another */

enum json_read {
	JSON_READ_BAD, /* invalid input: `why` has the reason, `at` the offset */
	JSON_READ_END, /* of the innermost object or array, or of the input */
	JSON_READ_OBJECT,
	JSON_READ_ARRAY,
	JSON_READ_NULL,
	JSON_READ_TRUE,
	JSON_READ_FALSE,
	JSON_READ_INT,
	JSON_READ_REAL,
	JSON_READ_TEXT,
};

struct json_reader {
	struct slice json;
	size_t at;
	const char *why;
	struct slice key; /* in an object */
	struct slice text;
	int64_t i;
	double real;
	/* Private: */
	struct buf *decoded;
	unsigned depth;
	bool objects[JSON_READ_DEPTH]; /* by depth: an object, not an array */
	bool first;		       /* no value read yet at the current depth */
};

/* `decoded`: an empty buffer that was not initialised. The caller frees it, whatever happened. */
void json_reader_init(struct json_reader *r, struct slice json, struct buf *ret_decoded);
enum json_read json_next(struct json_reader *r);
/* Reads the rest of a value that json_next has returned. false: it is bad. */
bool json_skip(struct json_reader *r, enum json_read value);

#endif
