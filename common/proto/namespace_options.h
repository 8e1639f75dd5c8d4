/* The options of a namespace, as in CREATE NAMESPACE app WITH (USER_SHARDS = 4).
 *
 * A namespace that has any has the row `namespace:ID` in group 0's table `secrets`. Its value is a
 * JSON object of numbers, in which a missing option is 0, the default. Options need
 * FEATURE_NAMESPACE_OPTIONS, since an older node would ignore them.
 *
 * Outside the agent they are SQL text: in RPC_NAMESPACES, system.namespaces, dumps and a backup's
 * stamp. Only this module writes and reads that text; everything else uses the struct.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_NAMESPACE_OPTIONS_H
#define DROVER_COMMON_PROTO_NAMESPACE_OPTIONS_H

#include "common/buf.h"
#include "common/err.h"

#define NAMESPACE_OPTIONS_ROW "'namespace:' || id"
#define USER_SHARDS_MAX 32

/* In the order of the text. A console of release 0.4.0 drops whatever follows ACCESS when it
 * restores a backup, so a new option goes before that. */
enum namespace_option {
	OPTION_USER_SHARDS,
	OPTION_FEED_ROWS,
	OPTION_CONFLICTS,
	OPTION_UNDO,
	OPTION_ACCESS,
	NAMESPACE_OPTIONS
};

enum { FEED_ROWS_CHANGED, FEED_ROWS_FULL };
enum { CONFLICTS_STRICT, CONFLICTS_MERGE };
enum { ACCESS_READ_WRITE, ACCESS_READ_ONLY, ACCESS_LOADING };
enum { UNDO_AS_CREATED, UNDO_ON, UNDO_OFF };

#define GIVEN_KEEP_LOG (1u << NAMESPACE_OPTIONS)

struct namespace_options {
	uint8_t given; /* a bit for each option that the statement or row has */
	uint8_t of[NAMESPACE_OPTIONS];
	int64_t opened_s; /* "opened" in a row: when ACCESS has last become READ_WRITE, or 0 */
	bool is_new; /* the namespace was created at feature level 5 or later; not in the row */
	/* KEEP_LOG_AFTER: the last entry of its group that an export has; 0: there is no export. It
	 * means nothing in another cluster, so the text leaves it out. */
	uint64_t keep_log_after;
	/* What namespace_options_read() did not understand, as text. A backup and a restore pass it
	 * on, so that they lose no option of a later release. If it is too long it ends in "...",
	 * which no cluster accepts. */
	char unknown[128];
};

struct namespace_options_text {
	char text[256];
};

/* Whether old values are to be logged: by default only in a new namespace. */
static inline bool namespace_options_undo(const struct namespace_options *o)
{
	return o->of[OPTION_UNDO] == UNDO_AS_CREATED ? o->is_new : o->of[OPTION_UNDO] == UNDO_ON;
}

/* Parses "(NAME = value, ...)" at *at, and moves *at past it. Errors: ERR_INVALID. */
int namespace_options_parse(struct slice sql, size_t *at, struct namespace_options *ret_options,
			    struct err *e);

/* Appends the given options as a row's JSON, which can also be merged into one by json_patch(). */
void namespace_options_encode(const struct namespace_options *o, struct buf *b);
/* An empty text has no options. */
struct namespace_options namespace_options_decode(struct slice json);

/* The options that differ from their defaults, as SQL: "CONFLICTS = 'MERGE', ..."; "": none.
 * CONFLICTS = 'STRICT' appears if it was given, since replicas may still have queues from 'MERGE'.
 */
struct namespace_options_text namespace_options_text(const struct namespace_options *o);
/* Reads such a text, from any release. It cannot fail: see `unknown`. */
struct namespace_options namespace_options_read(const char *text);
const char *namespace_options_word(const struct namespace_options *o, enum namespace_option option);

#endif
