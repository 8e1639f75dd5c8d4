/* A table as the target of a merge: what the merge needs to know about it, and the statements with
 * which it reads and writes rows.
 *
 * Rows are identified by the declared primary key, since a hidden rowid differs between a replica's
 * branch and the cluster. A table without one can only be inserted into.
 *
 * A row is an array of values, one for each column of the target. A change's heading is the names
 * of its table and columns (queued.h). Targets are loaded when first asked for, and are valid until
 * the table's columns, keys or policies change; the owner frees them then.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_TARGET_H
#define DROVER_AGENT_STORE_MERGE_TARGET_H

#include "agent/store/merge/schema_log.h"
#include "agent/store/merge/tables.h"
#include "agent/store/merge/versions.h"
#include "agent/store/run/run.h"
#include "common/proto/queued.h"

enum policy { POLICY_LAST_WRITER, POLICY_ADD, POLICY_REJECT, POLICIES };

#define TARGET_OMITTED (-2) /* in `places`: the column is gone, and a retry does without it */

struct target_column {
	char *name;
	struct slice first_name; /* schema_log_first_name(), for taints */
	uint32_t format;	 /* enum column_format */
	/* The format of its values in the last change that target_take() has read. */
	uint32_t taken_format;
	enum policy policy;
	bool inherits;	/* the policy is the table's */
	bool countable; /* numeric, and in neither the primary nor a foreign key */
	bool generated; /* by SQLite: it cannot be written */
	bool derived;	/* generated, or computed by a MySQL table's rules: it never conflicts */
	bool corrected; /* RETRY CONFLICT … SET replaces it in the current change (corrections.h) */
	bool assigned; /* the current change is an UPDATE that assigns it (queued.h) */
	/* Its old and new values in the current change differ, before any correction. */
	bool changed;
	bool confirmed;				       /* columns_mark_confirmed() */
	bool has_time_name, is_time, is_time_by_value; /* time_columns.h */
	struct version version;			       /* versions_find() */
};

/* A foreign key, from the side of one of its tables. */
struct target_link {
	char *other;	/* the other table */
	struct buf key; /* names the parent's key, equally on both sides */
	uint32_t *columns, columns_n;
	uint8_t *weights; /* enum weights, by which the parent compares each column */
	bool to_rowid;	  /* on the child's side: the parent's key is its INTEGER PRIMARY KEY */
	/* Has a row if the foreign key is violated. Its parameters are the child's primary key (or
	 * rowid), or on the parent's side the values that were removed. */
	sqlite3_stmt *check;
};

struct target {
	struct target *next;
	const struct targets *all;
	char *name;
	struct slice first_name; /* as for a column */
	const char *refusal;	 /* why the table cannot be written offline; or NULL */
	bool rowid, aliased;
	const char *hidden_rowid; /* as in schema.h */
	enum policy policy;
	struct target_column *columns;
	uint32_t columns_n;
	uint32_t *keys, keys_n;
	/* For the resolver: the largest key that the replica has generated. */
	int64_t generated_key;
	/* From versions_find(): */
	struct version gone, born;
	bool knows_covered;
	int covered;
	/* From target_load_links(): */
	bool has_links;
	struct target_link *parents, *children;
	uint32_t parents_n, children_n;
	/* From target_take(), for the last change: */
	struct slice heading;
	int *places;		      /* by column of the heading: the target's column, or -1 */
	bool *given;		      /* the heading has this column */
	struct value *before, *after; /* NULL for columns that are not `given` */
	/* From target_find_row(): */
	struct value *current;
	int64_t current_rowid;
	struct buf current_bytes;
	struct value *params;
	sqlite3_stmt *select, *insert, *rival, *update, *delete;
};

struct targets {
	struct namespace *ns;
	struct target *first;
	struct schema_log log; /* loaded with the first target */
};

void targets_done(struct targets *all);
/* *ret_target is NULL if there is no such table. */
int targets_find(struct targets *all, struct slice table, struct target **ret_target,
		 struct err *e);
int target_column(const struct target *s, struct slice name); /* -1: there is none */
bool target_is_key(const struct target *s, uint32_t column);
/* ERR_UNSUPPORTED, with the table's name, unless it can take part with such a change. */
int target_admit(const struct target *s, enum row_operation operation, struct err *e);
/* ERR_SQL: a foreign key names a table or column that does not exist. */
int target_load_links(struct targets *all, struct target *s, struct err *e);

/* Fills `before` and `after`. ERR_UNSUPPORTED: it has done so, but the change writes a column that
 * the table lacks. The change's memory must stay valid until targets_forget_headings(). */
int target_take(struct target *s, const struct row_change *change, struct err *e);
/* Call it after target_take(). ERR_UNSUPPORTED: the change needs a value that is not in its
 * column's format. A retry takes an unconverted value if the column has that format again. */
int target_check_formats(const struct target *s, const struct row_change *change, bool retries,
			 struct err *e);
/* Likewise. ERR_UNSUPPORTED: the primary key has changed, and might find another row. */
int target_check_key(const struct target *s, const struct row_change *change, bool retries,
		     struct err *e);
void targets_forget_headings(struct targets *all);

/* Reads the row that has the key of `row` into `current`. Returns 1, or 0: there is none. */
int target_find_row(struct connection *c, struct target *s, const struct value *row, struct err *e);
/* The same for the row whose versions_key() is `name`. */
int target_find_named(struct connection *c, struct target *s, struct value name, struct err *e);
/* Inserts `after`. */
int target_insert(struct connection *c, struct target *s, struct err *e);
/* After a failed insert: reads the row that holds one of its unique values, as target_find_row().
 * The caller must roll back. */
int target_find_rival(struct connection *c, struct target *s, struct err *e);
/* These replace `current` by `after`, or delete it. */
int target_update(struct connection *c, struct target *s, struct err *e);
int target_delete(struct connection *c, struct target *s, struct err *e);

/* Append a change's heading, or all of it, with the columns that can be written. `before` is NULL
 * for an insert, and `after` for a delete. `assigned` has a flag for each column, or is NULL. */
void target_put_heading(struct buf *b, const struct target *s, const bool *assigned);
void target_put_change(struct buf *b, const struct target *s, bool with_heading,
		       const struct value *before, const struct value *after);
void target_put_json(struct buf *b, const struct target *s, const struct value *row);

#endif
