#include "agent/store/merge/corrections.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/moment.h"
#include "common/mysql/stored.h"
#include "common/mysql/zone.h"
#include "common/proto/correction.h"
#include "common/proto/privileges.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FOLLOWERS_MAX 256

struct correction {
	struct conflict_correction asked;
	struct target *s;
	uint32_t column;
	uint64_t line;	   /* the first that it applies to, */
	struct value *row; /* and that row, as the transaction has left it */
	bool several_rows;
	bool deletes; /* it chooses the row that a delete removes */
	bool omits;   /* the value of a dropped column; `s` may then be NULL */
	bool applies; /* to the current change */
	struct value value;
	struct buf value_bytes;
};

/* A column that gets a correction's value, in the rows that have the old values. */
struct follower {
	const struct correction *of;
	const struct target_link *link; /* NULL: it is the corrected row's own key */
	struct target *s;
	uint32_t column;
	struct value *old; /* by column; NULL: any */
	/* A change has written the old values; before that, they refer to another row. */
	bool begun;
	bool in_before, in_after; /* of the current change */
};

struct corrections {
	struct correction each[CONFLICT_CORRECTIONS_MAX];
	struct follower followers[FOLLOWERS_MAX];
	size_t n, followers_n;
};

void corrections_free(struct corrections *all)
{
	for (size_t i = 0; all && i < all->n; i++) {
		free(all->each[i].row);
		buf_done(&all->each[i].value_bytes);
	}
	for (size_t i = 0; all && i < all->followers_n; i++)
		free(all->followers[i].old);
	free(all);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a correction");
}

static bool contains(const uint32_t *columns, uint32_t n, uint32_t column)
{
	while (n && columns[n - 1] != column)
		n--;
	return n > 0;
}

static bool is_key(const struct correction *c)
{
	return target_is_key(c->s, c->column);
}

/* --- the rows that a correction applies to --- */

static bool is_in_lines(const struct correction *c, uint64_t line)
{
	return !c->asked.first_line || (line >= c->asked.first_line && line <= c->asked.last_line);
}

static bool is_same_row(const struct correction *c, enum row_operation operation)
{
	const struct target *s = c->s;

	for (const uint32_t *k = s->keys; k < s->keys + s->keys_n; k++)
		if (!value_eq(&s->after[*k], &c->row[*k]) ||
		    (operation == ROW_UPDATE && !value_eq(&s->before[*k], &c->row[*k])))
			return false;
	return s->keys_n > 0;
}

/* Its owner knows the per-user table notes@ann as notes. */
static bool is_named(const struct target *s, struct slice table)
{
	return !table.n || slice_is(table, s->name) ||
	       slice_eq_nocase(table, slice_of(s->name, strcspn(s->name, "@")));
}

/* Also takes a change that the schema no longer allows, since a correction may mend it. */
static int take(struct target *s, const struct row_change *change, struct err *e)
{
	int code = target_take(s, change, e);

	return code == ERR_UNSUPPORTED ? 0 : code;
}

static bool names_column(const struct correction *c, const struct target *s, struct slice column,
			 uint64_t line)
{
	return is_named(s, c->asked.table) && slice_eq_nocase(column, c->asked.column) &&
	       is_in_lines(c, line);
}

/* Call it after take(). Marks the dropped columns that corrections name, so that the next
 * target_take() omits their values. */
static void omit_dropped(struct corrections *all, struct target *s, const struct row_change *change,
			 uint64_t line)
{
	struct rd names = change->names;

	for (uint32_t i = 0; i < change->columns_n; i++) {
		struct slice name = rd_bytes(&names);
		if (s->places[i] >= 0)
			continue;
		s->places[i] = -1;
		for (struct correction *c = all->each; c < all->each + all->n; c++) {
			if (names_column(c, s, name, line) &&
			    (c->s == s || c->asked.value.type == VALUE_NULL)) {
				s->places[i] = TARGET_OMITTED;
				c->omits = true;
			}
		}
	}
}

static int consider(struct correction *c, struct target *s, const struct row_change *change,
		    uint64_t line, struct err *e)
{
	int column = is_named(s, c->asked.table) ? target_column(s, c->asked.column) : -1;

	if (column < 0 || (c->deletes && !target_is_key(s, (uint32_t)column)) ||
	    (s != c->s && !is_in_lines(c, line)))
		return 0;
	if (!c->s) {
		c->s = s;
		c->column = (uint32_t)column;
		c->line = line;
		if (!(c->row = calloc(s->columns_n, sizeof *c->row)))
			return no_memory(e);
	}
	if (s != c->s)
		return err_set(e, ERR_SQL, "both %s and %s have this column; name its table",
			       c->s->name, s->name);
	if (line == c->line || is_same_row(c, change->operation))
		memcpy(c->row, s->after, s->columns_n * sizeof *c->row);
	else
		c->several_rows |= is_in_lines(c, line);
	return 0;
}

static int find_rows(struct resolver *m, struct correction *c, struct err *e)
{
	struct row_change change = {0};
	struct rd r = rd_of(m->t->changes);
	struct target *s;

	for (uint64_t line = 1; row_change_next(&r, &change); line++) {
		if (targets_find(&m->targets, change.table, &s, e))
			return e->code;
		if (!s || (change.operation == ROW_DELETE) != c->deletes)
			continue;
		if (take(s, &change, e) || consider(c, s, &change, line, e))
			return e->code;
		omit_dropped(m->corrections, s, &change, line);
	}
	if (!c->s && !c->omits && !c->deletes) {
		c->deletes = true;
		return find_rows(m, c, e);
	}
	if (!c->s && !c->omits)
		return err_set(e, ERR_SQL,
			       "the conflict inserts or updates no row with this column%s; see "
			       "system.conflicts",
			       c->asked.first_line ? " in these lines" : "");
	if (c->several_rows && !c->asked.first_line)
		return err_set(e, ERR_SQL,
			       "the conflict has several rows of %s; add WHERE line = n, or WHERE "
			       "line BETWEEN m AND n",
			       c->s->name);
	return 0;
}

/* A corrected value bypasses the table's triggers, so it needs the TRIGGER privilege if the table
 * has any. */
static int check_triggers(struct resolver *m, const struct target *s, struct err *e)
{
	const struct store_request *r = m->run->r;
	struct slice table = slice_str(s->name);
	int64_t any = 0;

	if (!(m->denied & PRIVILEGE_TRIGGER) ||
	    r->privileges_of(r, m->t->user, &table) & PRIVILEGE_TRIGGER)
		return 0;
	int code = own_sql_int(m->run->c, &any, e,
			       "SELECT 1 FROM main.sqlite_schema WHERE type = 'trigger' AND "
			       "tbl_name = %Q COLLATE NOCASE AND NOT my_is_rule(sql)",
			       s->name);
	if (code || !any)
		return code;
	return err_set(e, ERR_AUTH,
		       "that bypasses the triggers of %s, and needs the privilege TRIGGER",
		       s->name);
}

static int admit(struct resolver *m, const struct correction *c, struct err *e)
{
	if (c->s->columns[c->column].derived)
		return err_set(e, ERR_SQL, "the table computes this column");
	if (is_key(c) && c->asked.value.type == VALUE_NULL)
		return err_set(e, ERR_SQL, "a primary key needs a value");
	for (const struct correction *o = m->corrections->each; o < c; o++)
		if (o->s == c->s && o->column == c->column &&
		    (is_in_lines(o, c->line) || is_in_lines(c, o->line)))
			return err_set(e, ERR_SQL, "it is set twice");
	return check_triggers(m, c->s, e);
}

/* --- values --- */

/* `text` has MOMENT_TEXT_MAX bytes. An invalid time is left unchanged, and rejected later. */
static int to_utc(struct value *v, struct slice zone, char *text, struct err *e)
{
	struct moment local;
	bool is_local = v->type == VALUE_INT ? moment_of_number(v->i, &local)
					     : v->type == VALUE_TEXT && !slice_ends(v->s, "Z") &&
						       moment_without_offset(v->s).n == v->s.n &&
						       moment_read(v->s, &local);

	if (!is_local || moment_days(&local) < 0)
		return 0;
	struct zone *z = zone_find(zone);
	if (!z)
		return err_set(e, ERR_SQL, "the leader does not know the time zone; use an offset");
	int64_t second = (moment_us(&local) - MOMENT_EPOCH_DAYS * MOMENT_DAY_US) / MOMENT_SECOND_US;
	struct moment utc = moment_of_us(moment_us(&local) +
					 (zone_skip_gap(z, second) - second) * MOMENT_SECOND_US);
	zone_free(z);
	utc.digits = local.digits;
	*v = value_text(slice_of(text, moment_text(&utc, text)));
	return 0;
}

static int convert_for_mysql(struct correction *c, const struct my_type *type, struct slice zone,
			     struct err *e)
{
	char time[MOMENT_TEXT_MAX], name[ERR_TEXT_MAX];
	struct value in = c->asked.value;
	struct stored_fault fault;
	struct buf space;

	if (type->base == MY_TIMESTAMP && zone.n && to_utc(&in, zone, time, e))
		return e->code;
	buf_init(&space, SIZE_MAX);
	struct value stored = c->asked.is_number ? stored_value(type, in, true, &space, &fault)
						 : stored_again(type, in, &space, &fault);
	value_put(&c->value_bytes, &stored);
	c->value_bytes.failed |= !buf_ok(&space);
	buf_done(&space);
	if (!fault.number)
		return 0;
	snprintf(name, sizeof name, "`%s`.`%s`", c->s->name, c->s->columns[c->column].name);
	stored_error(fault, in, slice_str(name), c->line, e);
	return e->code = ERR_SQL;
}

/* Before the write, so that constraints and followers see the stored form. */
static int convert(struct resolver *m, struct correction *c, struct slice zone, struct err *e)
{
	const struct my_type *type;
	char number[CONFLICT_NUMBER_MAX];

	c->value = c->asked.value;
	if (conform_type(&m->run->ns->schema, c->s->name, c->asked.column, &type, e))
		return e->code;
	if (!type && c->asked.is_number) {
		slice_copy(c->value.s, number, sizeof number);
		c->value = value_real(strtod(number, NULL));
	}
	if (!type)
		return 0;
	buf_init(&c->value_bytes, SIZE_MAX);
	if (convert_for_mysql(c, type, zone, e))
		return e->code;
	struct rd r = rd_of(buf_slice(&c->value_bytes));
	c->value = value_get(&r);
	return buf_ok(&c->value_bytes) ? 0 : no_memory(e);
}

/* --- followers --- */

/* NULL: see *e. */
static struct follower *add_follower(struct corrections *all, struct follower f, struct err *e)
{
	if (f.of->several_rows)
		err_set(e, ERR_SQL, "a key is corrected row by row; use WHERE line = n");
	else if (all->followers_n == FOLLOWERS_MAX)
		err_set(e, ERR_SQL, "more than %d foreign keys depend on the corrected values",
			FOLLOWERS_MAX);
	else if (!(f.old = calloc(f.s->columns_n, sizeof *f.old)))
		no_memory(e);
	if (!f.old)
		return NULL;
	all->followers[all->followers_n] = f;
	return &all->followers[all->followers_n++];
}

static int follow_links(struct resolver *m, const struct follower *parent, struct err *e);

/* `down` and `up` are the two sides of one foreign key. */
static int follow_link(struct resolver *m, const struct follower *parent,
		       const struct target_link *down, struct target *child,
		       const struct target_link *up, struct err *e)
{
	struct corrections *all = m->corrections;

	for (size_t i = 0; i < all->followers_n; i++)
		if (all->followers[i].of == parent->of && all->followers[i].link == up)
			return 0;
	struct follower *f =
		add_follower(all, (struct follower){.of = parent->of, .link = up, .s = child}, e);
	if (!f)
		return e->code;
	for (uint32_t i = 0; i < up->columns_n; i++) {
		f->old[up->columns[i]] = parent->old[down->columns[i]];
		if (down->columns[i] == parent->column)
			f->column = up->columns[i];
	}
	return follow_links(m, f, e);
}

/* Whether the correction propagates to child rows through this foreign key: the key must include
 * the corrected column, and distinguish the corrected parent rows from all others. */
static bool passes_on(const struct follower *parent, const struct target_link *down)
{
	for (uint32_t i = 0; i < parent->s->columns_n; i++) {
		bool is_known = parent->old[i].type != VALUE_NULL,
		     is_part = contains(down->columns, down->columns_n, i);
		if (parent->link ? is_known && !is_part : is_part && !is_known)
			return false;
	}
	return contains(down->columns, down->columns_n, parent->column);
}

static int follow_links(struct resolver *m, const struct follower *parent, struct err *e)
{
	struct target *s = parent->s, *child;
	int code = target_load_links(&m->targets, s, e);

	for (uint32_t i = 0; !code && i < s->children_n; i++) {
		const struct target_link *down = &s->children[i];
		if (!passes_on(parent, down) ||
		    (code = targets_find(&m->targets, slice_str(down->other), &child, e)) || !child)
			continue;
		code = target_load_links(&m->targets, child, e);
		for (uint32_t k = 0; !code && k < child->parents_n; k++)
			if (slice_eq(buf_slice(&child->parents[k].key), buf_slice(&down->key)))
				code = follow_link(m, parent, down, child, &child->parents[k], e);
	}
	return code;
}

static int add_followers(struct resolver *m, const struct correction *c, struct err *e)
{
	struct follower row = {.of = c, .s = c->s, .column = c->column};

	if (is_key(c)) {
		struct follower *own = add_follower(m->corrections, row, e);
		if (!own)
			return e->code;
		for (uint32_t i = 0; i < c->s->keys_n; i++)
			own->old[c->s->keys[i]] = c->row[c->s->keys[i]];
	}
	row.old = c->row;
	return follow_links(m, &row, e);
}

int corrections_prepare(struct resolver *m, struct slice encoded, struct err *e)
{
	struct corrections *all = m->corrections = calloc(1, sizeof *all);
	struct rd r = rd_of(encoded);
	struct slice zone = rd_bytes(&r);
	struct conflict_correction asked;

	if (!all)
		return no_memory(e);
	while (all->n < CONFLICT_CORRECTIONS_MAX && conflict_correction_next(&r, &asked)) {
		struct correction *c = &all->each[all->n++];
		c->asked = asked;
		if (find_rows(m, c, e) || (c->s && (admit(m, c, e) || convert(m, c, zone, e) ||
						    add_followers(m, c, e)))) {
			err_wrap(e, "cannot set %.*s", (int)asked.column.n,
				 (const char *)asked.column.p);
			return e->code;
		}
	}
	return rd_end(&r) ? 0 : err_set(e, ERR_INVALID, "the corrections are malformed");
}

/* --- changes --- */

static bool has_old(const struct follower *f, const struct value *row)
{
	for (uint32_t i = 0; i < f->s->columns_n; i++)
		if (f->old[i].type != VALUE_NULL && !value_eq(&f->old[i], &row[i]))
			return false;
	return f->old[f->column].type != VALUE_NULL;
}

static void match_follower(struct follower *f, const struct target *s, enum row_operation operation,
			   uint64_t line)
{
	f->in_before = f->in_after = false;
	if (f->s != s || (!f->link && line < f->of->line))
		return;
	bool had = operation != ROW_INSERT && has_old(f, s->before);
	f->in_before = had && (f->begun || !f->link);
	f->in_after = has_old(f, s->after) && (f->in_before || !had);
	f->begun |= f->in_after;
}

/* For a column that was added after the transaction. The next target_take() starts anew. */
static void give(struct target *s, uint32_t column)
{
	s->given[column] = s->columns[column].assigned = true;
	s->columns[column].changed = false;
	s->heading.n = 0;
	sqlite3_finalize(s->insert);
	sqlite3_finalize(s->rival);
	s->insert = s->rival = NULL;
}

int corrections_take(struct resolver *m, struct target *s, const struct row_change *change,
		     struct err *e)
{
	struct corrections *all = m->corrections;
	uint64_t line = (uint64_t)m->at + 1;

	if (take(s, change, e))
		return e->code;
	for (uint32_t i = 0; i < s->columns_n; i++)
		s->columns[i].corrected = false;
	for (struct correction *c = all->each; c < all->each + all->n; c++) {
		c->applies = c->s == s && (change->operation == ROW_DELETE) == c->deletes &&
			     line >= c->line &&
			     (is_in_lines(c, line) || is_same_row(c, change->operation));
		if (c->applies && s->columns[c->column].corrected)
			return err_set(e, ERR_SQL, "%s is set twice in line %" PRIu64,
				       s->columns[c->column].name, line);
		if (c->applies)
			s->columns[c->column].corrected = true;
	}
	for (size_t i = 0; i < all->followers_n; i++)
		match_follower(&all->followers[i], s, change->operation, line);
	omit_dropped(all, s, change, line);
	if (target_take(s, change, e))
		return e->code;

	for (const struct follower *f = all->followers; f < all->followers + all->followers_n;
	     f++) {
		if (f->in_before)
			s->before[f->column] = f->of->value;
		if (f->in_after)
			s->after[f->column] = f->of->value;
	}
	for (const struct correction *c = all->each; c < all->each + all->n; c++) {
		/* The old row has no key value if the column became the key only later. */
		if (c->applies && is_key(c) && change->operation != ROW_INSERT &&
		    s->before[c->column].type == VALUE_NULL)
			s->before[c->column] = c->value;
		if (c->applies)
			s->after[c->column] = c->value;
		if (c->applies && !s->given[c->column])
			give(s, c->column);
	}
	return 0;
}
