#include "agent/store/merge/taint.h"

#include "agent/store/merge/versions.h"
#include "common/mark.h"
#include "common/mysql/weights.h"

#include <inttypes.h>

/* A row, by some of its columns. */
struct name {
	struct slice of;
	const struct value *row;
	const uint32_t *columns;
	uint32_t n;
	const uint8_t *weights;	    /* of target_link; NULL: strings count as they are spelled */
	const struct slice *column; /* NULL: the row itself */
};

static struct name own_name(const struct target *s, const struct value *row)
{
	return (struct name){s->first_name, row, s->keys, s->keys_n, NULL, NULL};
}

static struct name link_name(const struct target_link *l, const struct value *row)
{
	return (struct name){buf_slice(&l->key), row, l->columns, l->columns_n, NULL, NULL};
}

/* The name that all spellings of a key share. It is empty if there is only one spelling. The
 * spelled name is used as well, since older versions know no other. */
static struct name collated_name(const struct target_link *l, const struct value *row)
{
	struct name name = {buf_slice(&l->key), row, l->columns, 0, l->weights, NULL};

	for (uint32_t i = 0; i < l->columns_n; i++)
		if (l->weights[i])
			name.n = l->columns_n;
	return name;
}

static void add_collated(struct buf *key, enum weights weights, struct slice text)
{
	struct buf weighed;

	buf_init(&weighed, key->max);
	weights_key(weights, text, &weighed);
	versions_key_add(key, value_blob(buf_slice(&weighed)));
	key->failed |= !buf_ok(&weighed);
	buf_done(&weighed);
}

static bool changes(const struct target *s, enum row_operation operation, const uint32_t *columns,
		    uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (operation != ROW_UPDATE ||
		    !value_eq(&s->before[columns[i]], &s->after[columns[i]]))
			return true;
	return false;
}

static struct name column_name(const struct target *s, uint32_t i)
{
	struct name name = own_name(s, s->before);

	name.column = &s->columns[i].first_name;
	return name;
}

/* Fills the first four parameters. false: the name has a NULL, and means no row. */
static bool put_name(struct resolver *m, struct name name, struct value *params)
{
	buf_clear(&m->key);
	for (uint32_t i = 0; i < name.n; i++) {
		struct value v = name.row[name.columns[i]];
		if (v.type == VALUE_NULL)
			return false;
		if (v.type == VALUE_TEXT && name.weights && name.weights[i])
			add_collated(&m->key, name.weights[i], v.s);
		else
			versions_key_add(&m->key, v);
	}
	if (name.column)
		wire_bytes(&m->key, *name.column);
	params[0] = value_int(m->node);
	params[1] = value_text(name.of);
	params[2] = value_blob(buf_slice(&m->key));
	params[3] = value_int((int64_t)m->queue);
	return name.n > 0;
}

static int check(struct resolver *m, struct name name, bool only_existence, struct err *e)
{
	struct value params[5];
	int64_t row[2]; /* existence, conflict */

	if (!put_name(m, name, params))
		return 0;
	params[4] = value_int((int64_t)m->t->oldest);
	int found = merge_sql_run(m->run->ns, MERGE_TAINT_GET, params, row, e);
	if (found != 1 || (only_existence && !row[0]))
		return found;
	MARK(merge_depends_on_a_conflict);
	return resolve_refuse(m, "dependent", e,
			      "it builds on a row that conflict %" PRId64 " has written", row[1]);
}

static int check_columns(struct resolver *m, const struct target *s, enum row_operation operation,
			 struct err *e)
{
	int code = 0;

	for (uint32_t i = 0; i < s->columns_n && !code; i++) {
		const struct target_column *c = &s->columns[i];
		bool adds = c->policy == POLICY_ADD && operation == ROW_UPDATE;
		if (!adds && !c->derived && !c->is_time &&
		    (c->confirmed || changes(s, operation, &i, 1)))
			code = check(m, column_name(s, i), false, e);
	}
	return code;
}

int taint_check(struct resolver *m, struct target *s, enum row_operation operation, struct err *e)
{
	int code = 0;

	for (uint32_t i = 0; operation != ROW_DELETE && i < s->parents_n && code >= 0; i++) {
		const struct target_link *l = &s->parents[i];
		if (changes(s, operation, l->columns, l->columns_n) &&
		    (code = check(m, link_name(l, s->after), false, e)) == 0)
			code = check(m, collated_name(l, s->after), false, e);
	}
	if (code >= 0 && operation != ROW_DELETE && changes(s, operation, s->keys, s->keys_n))
		code = check(m, own_name(s, s->after), true, e);
	if (code < 0 || operation == ROW_INSERT)
		return code;
	code = check(m, own_name(s, s->before), true, e);
	return code == 1 && check_columns(m, s, operation, e) ? e->code : code;
}

int taint_has_column(struct resolver *m, const struct target *s, uint32_t column, struct err *e)
{
	struct buf key = m->key; /* the caller still uses it */

	buf_init(&m->key, key.max);
	int found = check(m, column_name(s, column), true, e);
	buf_done(&m->key);
	m->key = key;
	return found;
}

static int put(struct resolver *m, struct name name, bool existence, int64_t conflict,
	       struct err *e)
{
	struct value params[7];

	if (!put_name(m, name, params))
		return 0;
	params[4] = value_int((int64_t)m->t->number);
	params[5] = value_int(existence);
	params[6] = value_int(conflict);
	m->tainted = true;
	return merge_sql_run(m->run->ns, MERGE_TAINT_PUT, params, NULL, e);
}

static int taint_row(struct resolver *m, struct target *s, enum row_operation operation,
		     int64_t conflict, struct err *e)
{
	bool existence = changes(s, operation, s->keys, s->keys_n);
	int code = put(m, own_name(s, s->after), existence, conflict, e);

	for (uint32_t i = 0; !existence && i < s->columns_n && !code; i++)
		if (changes(s, operation, &i, 1))
			code = put(m, column_name(s, i), false, conflict, e);
	if (!code && existence && operation == ROW_UPDATE)
		code = put(m, own_name(s, s->before), true, conflict, e);
	for (uint32_t i = 0; operation != ROW_DELETE && i < s->children_n && !code; i++) {
		const struct target_link *l = &s->children[i];
		if (changes(s, operation, l->columns, l->columns_n) &&
		    !(code = put(m, link_name(l, s->after), true, conflict, e)))
			code = put(m, collated_name(l, s->after), true, conflict, e);
	}
	return code;
}

int taint_record(struct resolver *m, int64_t conflict, struct err *e)
{
	struct row_change change = {0};
	struct rd r = rd_of(m->t->changes);
	struct target *s;
	int code = 0;

	while (!code && row_change_next(&r, &change)) {
		code = targets_find(&m->targets, change.table, &s, e);
		if (code || !s)
			continue;
		/* A row that no longer fits its table is still named by its key. */
		code = target_take(s, &change, e);
		if (!code || code == ERR_UNSUPPORTED)
			code = target_load_links(&m->targets, s, e);
		if (!code || code == ERR_SQL)
			code = taint_row(m, s, change.operation, conflict, e);
	}
	return code;
}
