#include "agent/request/offline/conflict_lines.h"

#include "agent/store/merge/conflicts.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/change.h"
#include "common/proto/merge.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAGE_ROWS_FIRST 64
#define PAGE_ROWS_MAX 1024
#define PAGE_BYTES_MAX (1u << 20) /* unless it has only one row */

/* The other columns of a stored line are in the places of enum conflict_column. */
enum { STORED_ROWID = 0, STORED_CHANGES = CONFLICT_CLUSTER + 1, STORED_COLUMNS };

struct conflict_lines {
	const struct system_asker *who;
	const struct namespace_list_row *ns;
	int64_t last_id;
	struct buf page, text;
	struct sql_result unread; /* of the page */
	unsigned page_rows;
	bool is_last_page;
	/* The stored line that was read last; valid only if has_stored. */
	struct value stored[STORED_COLUMNS];
	bool has_stored;
	bool uses_stored; /* it belongs to the current line, and not to a later one */
	/* The current conflict: a copy of its first stored line. */
	struct buf head_bytes;
	struct value head[STORED_COLUMNS];
	struct rd changes;
	struct row_change change;
	int64_t line;
};

struct conflict_lines *conflict_lines_new(const struct system_asker *who,
					  const struct namespace_list_row *ns, int64_t first_id,
					  int64_t last_id)
{
	struct conflict_lines *l = malloc(sizeof *l);

	if (!l)
		return NULL;
	*l = (struct conflict_lines){.who = who,
				     .ns = ns,
				     .last_id = last_id,
				     .page_rows = PAGE_ROWS_FIRST,
				     .stored[CONFLICT_ID] = value_int(first_id),
				     .uses_stored = true};
	buf_init(&l->text, SIZE_MAX);
	buf_init(&l->head_bytes, SIZE_MAX);
	return l;
}

void conflict_lines_free(struct conflict_lines *l)
{
	if (!l)
		return;
	buf_done(&l->page);
	buf_done(&l->text);
	buf_done(&l->head_bytes);
	free(l);
}

/* --- stored lines --- */

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a conflict");
}

static int query_page(struct conflict_lines *l, struct err *e)
{
	struct buf *sql = &l->text;

	buf_clear(sql);
	buf_printf(sql,
		   "SELECT line, id, time_us, node, user, loser, reason, detail, table_name, "
		   "operation, base, offline, cluster, changes FROM \"" MERGE_CONFLICTS
		   "\" WHERE id BETWEEN %" PRId64 " AND %" PRId64 " AND +line > %" PRId64,
		   l->stored[CONFLICT_ID].i, l->last_id, l->stored[STORED_ROWID].i);
	if (!l->who->admin) {
		buf_put_text(sql, " AND user = ");
		buf_put_quoted(sql, '\'', slice_str(l->who->user));
	}
	buf_printf(sql, " ORDER BY id, line LIMIT %u", l->page_rows);
	buf_done(&l->page);
	buf_init(&l->page, l->page_rows > 1 ? PAGE_BYTES_MAX : SQL_ANSWER_BYTES_MAX);
	if (!buf_ok(sql))
		return no_memory(e);
	return l->who->read(l->who->reader, l->ns->group, l->ns->id, buf_str(sql), &l->page, e);
}

static int read_page(struct conflict_lines *l, struct err *e)
{
	int rc;

	while ((rc = query_page(l, e)) == ERR_LIMIT && l->page_rows > 1)
		l->page_rows = (l->page_rows + 7) / 8;
	/* A namespace that has had no merge lacks the table. */
	if (rc)
		return rc == ERR_SQL && e->detail.reason == REASON_NO_TABLE ? 0 : rc;
	const struct sql_answer answer = {.results_n = 1, .results = buf_slice(&l->page)};
	if (!sql_first_result(&answer, &l->unread))
		return err_set(e, ERR_PROTOCOL, "the result is malformed");
	l->is_last_page = l->unread.rows_n < l->page_rows && !l->unread.truncated;
	if (l->page.len < PAGE_BYTES_MAX / 4 && 2 * l->page_rows <= PAGE_ROWS_MAX)
		l->page_rows *= 2;
	return 0;
}

static int next_stored(struct conflict_lines *l, struct err *e)
{
	int rc = l->unread.rows_n || l->is_last_page ? 0 : read_page(l, e);

	l->has_stored = !rc && l->unread.rows_n;
	for (size_t i = 0; l->has_stored && i < STORED_COLUMNS; i++)
		l->stored[i] = value_get(&l->unread.values);
	l->unread.rows_n -= l->has_stored;
	return rc;
}

static bool is_text(struct value v, const char *text)
{
	return v.type == VALUE_TEXT && slice_eq(v.s, slice_str(text));
}

/* --- rows as JSON --- */

static struct value row_of(struct conflict_lines *l, bool after)
{
	const struct row_change *c = &l->change;

	if (c->operation == (after ? ROW_DELETE : ROW_INSERT))
		return value_null();
	buf_clear(&l->text);
	row_change_json_row(&l->text, c, after ? c->after : c->before);
	return value_text(buf_slice(&l->text));
}

/* The values that an update writes. */
static struct value difference_of(struct conflict_lines *l)
{
	struct row_change c = l->change;

	buf_put_text(&l->text, "{");
	for (uint32_t i = 0; i < c.columns_n; i++) {
		struct slice name = rd_bytes(&c.names);
		struct value before = value_get(&c.before), after = value_get(&c.after);
		if (value_eq(&before, &after))
			continue;
		buf_put_text(&l->text, l->text.len > 1 ? "," : "");
		json_put_text(&l->text, name);
		buf_put_text(&l->text, ":");
		change_json_value(&l->text, &after);
	}
	buf_put_text(&l->text, "}");
	return value_text(buf_slice(&l->text));
}

/* --- lines --- */

/* If the cluster's write has lost the conflict, the conflict's changes undo the offline write. */
static bool cluster_lost(const struct conflict_lines *l)
{
	return is_text(l->head[CONFLICT_LOSER], "cluster");
}

static bool has_same_row(struct conflict_lines *l, enum conflict_column column)
{
	struct value row = row_of(l, column == CONFLICT_OFFLINE);

	return is_text(l->stored[column], CONFLICTS_TOO_LARGE)
		       ? row.type == VALUE_TEXT && row.s.n > CONFLICTS_JSON_BYTES_MIN
		       : value_eq(&row, &l->stored[column]);
}

/* Does the last stored line belong to the current line? Lines may be missing before the line of the
 * cause, which has a detail, so that one is matched by its table and rows. */
static bool is_stored(struct conflict_lines *l)
{
	if (!l->has_stored || l->stored[CONFLICT_ID].i != l->head[CONFLICT_ID].i)
		return false;
	if (l->line == 1 || l->stored[CONFLICT_DETAIL].type == VALUE_NULL || !rd_left(&l->changes))
		return true;
	struct value table = value_text(l->change.table);
	return value_eq(&table, &l->stored[CONFLICT_TABLE]) && has_same_row(l, CONFLICT_OFFLINE) &&
	       has_same_row(l, CONFLICT_BASE);
}

static int begin_conflict(struct conflict_lines *l, struct err *e)
{
	buf_clear(&l->head_bytes);
	for (size_t i = 0; i < STORED_COLUMNS; i++)
		value_put(&l->head_bytes, &l->stored[i]);
	if (!buf_ok(&l->head_bytes))
		return no_memory(e);

	struct rd r = rd_of(buf_slice(&l->head_bytes));
	for (size_t i = 0; i < STORED_COLUMNS; i++)
		l->head[i] = value_get(&r);
	if (l->head[STORED_CHANGES].type == VALUE_BLOB)
		l->changes = rd_of(l->head[STORED_CHANGES].s);
	l->change = (struct row_change){0};
	l->line = 0;
	return 0;
}

int conflict_lines_next(struct conflict_lines *l, struct err *e)
{
	int rc = l->uses_stored ? next_stored(l, e) : 0;

	if (rc || (!rd_left(&l->changes) && (!l->has_stored || (rc = begin_conflict(l, e)))))
		return rc;
	if (!row_change_next(&l->changes, &l->change))
		return err_set(e, ERR_CORRUPT,
			       "conflict %" PRId64 " is malformed; remove it with DISCARD CONFLICT",
			       l->head[CONFLICT_ID].i);
	l->line++;
	l->uses_stored = is_stored(l);
	return 1;
}

static bool has_version(const struct conflict_lines *l, enum conflict_column column)
{
	return l->uses_stored && !is_text(l->stored[column], CONFLICTS_TOO_LARGE);
}

static struct value version_of(struct conflict_lines *l, enum conflict_column column)
{
	if (has_version(l, column))
		return l->stored[column];
	if (column == (cluster_lost(l) ? CONFLICT_BASE : CONFLICT_CLUSTER))
		return value_text(slice_str(CONFLICTS_TOO_LARGE));
	if (!cluster_lost(l))
		return row_of(l, column == CONFLICT_OFFLINE);
	if (column == CONFLICT_CLUSTER && l->change.operation == ROW_UPDATE)
		return difference_of(l);
	return row_of(l, column == CONFLICT_CLUSTER);
}

static struct value cut_of(const struct conflict_lines *l)
{
	bool base = cluster_lost(l) && !has_version(l, CONFLICT_BASE);
	bool cluster = !has_version(l, CONFLICT_CLUSTER) &&
		       (!cluster_lost(l) || l->change.operation == ROW_UPDATE);

	if (!base && !cluster)
		return value_null();
	return value_text(slice_str(!base ? "cluster" : cluster ? "base,cluster" : "base"));
}

static struct value value_of(struct conflict_lines *l, enum conflict_column column)
{
	enum row_operation operation = l->change.operation;
	char time[CLOCK_TEXT_BYTES];

	switch (column) {
	case CONFLICT_NAMESPACE:
		return value_text(slice_str(l->ns->name));
	case CONFLICT_TIME:
		clock_format_us((uint64_t)l->head[column].i, time);
		buf_put_text(&l->text, time);
		return value_text(buf_slice(&l->text));
	case CONFLICT_DETAIL:
		return l->uses_stored ? l->stored[column] : value_null();
	case CONFLICT_TABLE:
		return value_text(l->change.table);
	case CONFLICT_OPERATION:
		if (cluster_lost(l) && operation == ROW_INSERT)
			operation = ROW_DELETE;
		return value_text(slice_str(row_operation_name(operation)));
	case CONFLICT_BASE:
	case CONFLICT_OFFLINE:
	case CONFLICT_CLUSTER:
		return version_of(l, column);
	case CONFLICT_LINE:
		return value_int(l->line);
	case CONFLICT_CUT:
		return cut_of(l);
	default:
		return l->head[column];
	}
}

bool conflict_lines_get(struct conflict_lines *l, enum conflict_column column,
			struct value *ret_value)
{
	buf_clear(&l->text);
	*ret_value = value_of(l, column);
	return buf_ok(&l->text);
}
