/* Writes YAML through libyaml's emitter, so that every text stays the text it is.
 *
 * Texts are written plain where every reader takes them for text, and in quotes otherwise: "yes",
 * "1.5" and "a: b" remain strings, also for readers of YAML 1.1.
 *
 *	struct yaml_out y;
 *	yaml_out_begin(&y, &buf);
 *	yaml_out_map(&y, NULL);
 *	yaml_out_text(&y, "image", "postgres:16");
 *	yaml_out_end(&y);
 *	rc = yaml_out_done(&y, e);
 *
 * `key` is NULL in a list and for the document itself. Failures are kept until yaml_out_done.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_YAML_OUT_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_YAML_OUT_H

#include "common/buf.h"
#include "common/err.h"

#include <yaml.h>

#define YAML_OUT_DEPTH_MAX 32

struct yaml_out {
	yaml_emitter_t emitter;
	char inside[YAML_OUT_DEPTH_MAX]; /* '{' or '[' */
	size_t depth;
	/* Writes each $ of yaml_out_text twice, for readers that take $ and what follows for a
	 * variable. The caller sets and clears it. */
	bool dollars;
	bool failed;
};

/* Appends one document to b. */
void yaml_out_begin(struct yaml_out *y, struct buf *b);
/* ERR_NOMEM, ERR_LIMIT, ERR_INVALID: a text is not UTF-8. Call it always. */
int yaml_out_done(struct yaml_out *y, struct err *e);

void yaml_out_map(struct yaml_out *y, const char *key);
void yaml_out_list(struct yaml_out *y, const char *key);
/* The same on one line: {a: 1, b: 2}. */
void yaml_out_short_map(struct yaml_out *y, const char *key);
void yaml_out_short_list(struct yaml_out *y, const char *key);
void yaml_out_end(struct yaml_out *y); /* of the innermost */

void yaml_out_text(struct yaml_out *y, const char *key, const char *text);
void yaml_out_long_text(struct yaml_out *y, const char *key, struct slice text); /* of many lines */
void yaml_out_number(struct yaml_out *y, const char *key, uint64_t n);
void yaml_out_bool(struct yaml_out *y, const char *key, bool value);

#endif
