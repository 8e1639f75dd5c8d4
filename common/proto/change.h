/* Lists the changes in a log entry one by one, and formats them as the JSON of the change feed
 * (drover-change-data-capture(7)), for the command line, the console and HTTP.
 *
 * Reported are the rows that transactions inserted, updated and deleted, the statements that are
 * replicated as text, and the counters of AUTOINCREMENT. Entries that change no data (a new
 * leader's first entry, a barrier for digests, a change of members) are reported as one line each.
 * Password hashes and keys in group 0 are replaced by the text "(hidden)".
 *
 * Threads: a walk belongs to one at a time.
 */
#ifndef DROVER_COMMON_PROTO_CHANGE_H
#define DROVER_COMMON_PROTO_CHANGE_H

#include "common/err.h"
#include "common/proto/table_event.h"

enum log_entry_kind { LOG_ENTRY_NOOP = 1, LOG_ENTRY_DATA = 2, LOG_ENTRY_CONFIG = 3 };

struct log_entry {
	uint64_t index;
	uint64_t term;
	uint8_t kind;
	struct slice payload;
};

/* Returns the name of a namespace id, or NULL if it is not known. Valid until the next call. */
typedef const char *change_namespace(void *ctx, uint64_t id);

struct change_scope {
	uint32_t group;
	change_namespace *name;
	void *ctx; /* of `name` */
	/* Report only changes of these (everything: NULL, 0, NULL). With a restriction, entries
	 * that change no data are left out; schema changes are reported for all tables. */
	const char *namespace;
	uint64_t namespace_id; /* instead of the name */
	const char *table;
	const char *cluster_id; /* reported in "start"; NULL: not reported */
	uint64_t incarnation;	/* the same; 0: not reported */
};

struct change_line {
	const struct log_entry *entry;
	uint32_t group;
	uint64_t hlc_us;       /* 0: not known */
	const char *namespace; /* NULL: of none */
	uint64_t namespace_id;
	struct slice table;
	const char *op;
	struct slice sql;			  /* op "ddl" */
	const struct logged_statement *statement; /* the same; else NULL */
	uint64_t client, sequence;
	struct slice user;	     /* empty: not known */
	const struct record *record; /* of a row, or of sqlite_sequence */
	const struct record_value *values;
	size_t values_n;
	/* With whole rows, record_whole_n() values each, or NULL if there is no such row. Otherwise
	 * both are NULL. */
	const struct value *before, *after;
	/* The numbers of the transaction and of the change in their entry, from 1; 0: the line
	 * reports no change. */
	uint64_t tx, n;
	uint32_t part, parts; /* of a transaction in several entries, from 1; else 0 */
	bool last;	      /* the last reported change of its transaction */
	bool final;	      /* the last reported change of its entry */
};

struct change_walk;

/* What the scope points to must outlive the walk. */
int change_walk_new(struct change_walk **ret_walk, const struct change_scope *scope, struct err *e);
void change_walk_free(struct change_walk *w);

/* A return other than 0 ends the entry and is returned. */
typedef int change_take_line(void *ctx, const struct change_line *l, struct err *e);
/* ERR_PROTOCOL: the payload does not decode; the changes before the error were reported. */
int change_walk_entry(struct change_walk *w, const struct log_entry *entry, change_take_line *take,
		      void *ctx, struct err *e);

static inline bool change_is_whole(const struct change_line *l)
{
	return l->before || l->after;
}

/* Whether a filter selects a table or account. It ignores case. `notes` also stands for the
 * per-user table notes@alice, and `app` for the account app@host. */
bool change_name_matches(struct slice name, const char *wanted);

/* Whether a value belongs to the key. In an INSERT into a table without rowid, key columns are
 * among the other values. */
bool change_is_key(const struct record *r, const struct record_value *v);

/* Appends the object and a newline. */
void change_json_line(struct buf *b, const struct change_line *l);
/* Appends a line without a change that gives the feed's position: op "start" or "position". It
 * includes the feed's restrictions, so that readers know what is left out. */
void change_json_position(struct buf *b, const char *op, uint64_t seq,
			  const struct change_scope *o);
/* Parts of it that TSV uses too. */
void change_json_key(struct buf *b, const struct change_line *l);
void change_json_values(struct buf *b, const struct change_line *l);
void change_json_value(struct buf *b, const struct value *v);
void change_json_before(struct buf *b, const struct change_line *l);
void change_json_after(struct buf *b, const struct change_line *l);

#endif
