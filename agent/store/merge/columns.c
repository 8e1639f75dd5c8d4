#include "agent/store/merge/columns.h"

#include "agent/store/merge/conflicts.h"
#include "agent/store/merge/taint.h"
#include "agent/store/merge/time_columns.h"
#include "common/mark.h"

#include <math.h>
#include <stdckdint.h>

#define OVERWRITES 1

static bool is_number(struct value v)
{
	return v.type == VALUE_INT || v.type == VALUE_REAL;
}

static double real_of(struct value v)
{
	return v.type == VALUE_INT ? (double)v.i : v.r;
}

static bool is_same(struct value a, struct value b)
{
	if (a.type != b.type && is_number(a) && is_number(b))
		return fabs(real_of(a)) < 0x1p53 && real_of(a) == real_of(b);
	return value_eq(&a, &b);
}

/* *after becomes current + *after - before. false: they are not all numbers, or that overflows. */
static bool add_up(struct value current, struct value before, struct value *after)
{
	int64_t difference, sum;

	if (!is_number(current) || !is_number(before) || !is_number(*after))
		return false;
	if (current.type == VALUE_REAL || before.type == VALUE_REAL || after->type == VALUE_REAL) {
		*after = value_real(real_of(current) + (real_of(*after) - real_of(before)));
		return !isnan(after->r);
	}
	if (ckd_sub(&difference, after->i, before.i) || ckd_add(&sum, current.i, difference))
		return false;
	*after = value_int(sum);
	return true;
}

static int put_version(struct resolver *m, const struct merged_row *r, struct value column,
		       struct version v, struct err *e)
{
	m->versions++;
	return m->retries ? 0
			  : versions_put(m->run->ns, slice_str(r->s->name), r->key, column, v, e);
}

int columns_stamp(struct resolver *m, const struct merged_row *r, struct value column,
		  struct err *e)
{
	const struct version own = {.time_us = m->time_us, .writer = m->queue};

	return put_version(m, r, column, own, e);
}

void columns_mark_confirmed(struct target *s)
{
	bool assigns_all = true, changes = false;

	for (uint32_t i = 0; i < s->columns_n; i++) {
		struct target_column *c = &s->columns[i];
		bool counts = s->given[i] && !c->derived && !c->is_time && !target_is_key(s, i);
		c->confirmed = counts && c->assigned && !c->changed && c->policy != POLICY_ADD;
		assigns_all &= !counts || c->assigned;
		changes |= counts && c->changed;
	}
	for (uint32_t i = 0; assigns_all && changes && i < s->columns_n; i++)
		s->columns[i].confirmed = false;
}

/* One column of the row. */
struct merged_cell {
	const struct target_column *c;
	struct value name; /* for versions */
	struct value before, current, *after;
	bool writes, concurrent;
	bool fits;     /* the transaction's values have the column's format */
	bool is_dated; /* it is known when the current value was written */
	bool is_later; /* the transaction was made after that */
};

static struct merged_cell cell_of(const struct resolver *m, const struct merged_row *r, uint32_t i)
{
	struct target *s = r->s;
	const struct version *v = &s->columns[i].version;
	bool fits = m->retries ||
		    column_formats_match(s->columns[i].taken_format, s->columns[i].format);
	bool compares = s->given[i] && !s->columns[i].corrected && (r->deletes || fits);
	struct merged_cell x = {.c = &s->columns[i],
				.name = value_text(slice_str(s->columns[i].name)),
				.before = compares ? s->before[i] : s->current[i],
				.current = s->current[i],
				.after = &s->after[i],
				.writes = r->deletes || s->columns[i].corrected ||
					  (s->given[i] && !value_eq(&s->before[i], &s->after[i])),
				.fits = fits,
				.is_dated = v->at_us && v->writer != VERSION_BY_BULK,
				.is_later = m->time_us >= v->time_us};
	bool is_doubtful = v->writer == VERSION_BY_0_3 && x.current.type == VALUE_NULL;
	bool by_another = v->at_us && v->writer != m->queue && !is_doubtful;
	bool differs = !is_same(x.before, x.current) && (x.writes || !r->tainted || !v->at_us);

	x.concurrent = !m->retries && (by_another || differs);
	return x;
}

static int add(struct resolver *m, const struct merged_row *r, const struct merged_cell *x,
	       struct err *e)
{
	const struct version sum = {.time_us = x->is_later ? m->time_us : x->c->version.time_us,
				    .writer = x->concurrent ? VERSION_BY_CLUSTER : m->queue};

	if (!is_same(x->before, x->current)) {
		MARK(merge_adds_up);
		if (!add_up(x->current, x->before, x->after))
			return resolve_refuse(m, "changed", e,
					      "the values of %s.%s cannot be added up", r->s->name,
					      x->c->name);
	}
	return put_version(m, r, x->name, sum, e);
}

/* For a concurrent column. Returns OVERWRITES, 0 or ERR_CONFLICT. */
static int apply_policy(struct resolver *m, const struct merged_row *r, const struct merged_cell *x,
			struct err *e)
{
	const struct target_column *c = x->c;
	const char *table = r->s->name;

	if (!c->version.at_us && !x->writes && r->tainted) {
		int lost = taint_has_column(m, r->s, (uint32_t)(c - r->s->columns), e);
		if (lost)
			return lost < 0 ? lost : 0;
	}
	if (!c->version.at_us)
		return resolve_refuse(m, "changed", e,
				      "%s.%s was changed at the cluster at an unknown time", table,
				      c->name);
	if (c->policy == POLICY_REJECT && (x->writes || c->inherits))
		return resolve_refuse(
			m, "changed", e,
			"%s.%s was changed at the cluster, and its policy is 'REJECT'", table,
			c->name);
	if (!x->writes)
		return 0;
	if (!x->is_dated)
		return resolve_refuse(m, "changed", e,
				      "%s.%s was changed at the cluster in very many rows at once",
				      table, c->name);
	if (x->is_later)
		return r->deletes || !columns_stamp(m, r, x->name, e) ? OVERWRITES : e->code;
	/* Equal values are listed as a conflict too: they may come from two equal decrements, one
	 * of which is lost. */
	if (!r->deletes && is_same(x->current, *x->after))
		return OVERWRITES;
	return resolve_refuse(m, "overwritten", e, "%s.%s was written later at the cluster", table,
			      c->name);
}

/* A confirmed value is written only if it replaces an earlier one. Otherwise it may still need a
 * version, so that an earlier write loses if it is merged afterwards. */
static int confirm(struct resolver *m, const struct merged_row *r, struct merged_cell *x,
		   struct err *e)
{
	if (!m->retries && x->is_dated && !x->is_later)
		return 0;
	if (!x->fits)
		return x->concurrent
			       ? resolve_refuse(
					 m, "schema", e,
					 "%s.%s has another type now, and the value could not be "
					 "converted; give it with RETRY CONFLICT ... SET",
					 r->s->name, x->c->name)
			       : 0;
	x->writes = !is_same(x->current, *x->after);
	return x->writes || x->c->policy == POLICY_REJECT ? 0 : columns_stamp(m, r, x->name, e);
}

/* Whether a column that only looks like a time column would lose a value of another kind, such as a
 * due date. Returns 1, 0 or an error. */
static int replaces_date(struct resolver *m, const struct merged_row *r,
			 const struct merged_cell *x, struct err *e)
{
	if (!x->c->is_time_by_value || !x->writes || !x->concurrent ||
	    (x->is_dated && time_columns_is_near(x->current, x->c->version.time_us)))
		return 0;
	if (x->c->version.at_us || !r->tainted)
		return 1;
	int lost = taint_has_column(m, r->s, (uint32_t)(x->c - r->s->columns), e);
	return lost < 0 ? lost : !lost;
}

/* Leaves the column's new value in `after`. Returns as apply_policy(). */
static int decide(struct resolver *m, const struct merged_row *r, struct merged_cell *x,
		  struct err *e)
{
	const struct target_column *c = x->c;
	int code = c->confirmed && !x->writes ? confirm(m, r, x, e) : 0;

	if (code)
		return code;
	if (c->derived)
		x->writes = x->writes && is_same(x->before, x->current);
	else if (c->is_time)
		x->writes = x->writes && (!x->concurrent || x->is_later);
	if (!x->writes)
		*x->after = x->current;
	if (c->derived)
		return 0;
	if (c->policy == POLICY_ADD && !c->is_time && !r->deletes)
		return x->writes ? add(m, r, x, e) : 0;
	if (x->concurrent && !c->is_time)
		return apply_policy(m, r, x, e);
	if ((code = replaces_date(m, r, x, e)))
		return code < 0 || columns_stamp(m, r, x->name, e) ? e->code : OVERWRITES;
	return x->writes && !r->deletes ? columns_stamp(m, r, x->name, e) : 0;
}

/* Also sets s->params to the row that a retry restores: `after` with the overwritten values. */
int columns_merge(struct resolver *m, const struct merged_row *r, struct err *e)
{
	struct target *s = r->s;
	const char *overwritten = NULL;

	for (uint32_t i = 0; i < s->columns_n; i++) {
		struct merged_cell x = cell_of(m, r, i);
		int code = decide(m, r, &x, e);
		if (code < 0)
			return code;
		s->params[i] = code == OVERWRITES || r->deletes ? s->current[i] : s->after[i];
		if (code == OVERWRITES && !overwritten)
			overwritten = x.c->name;
	}
	return overwritten ? conflicts_add_overwritten(m, s, overwritten, r->deletes, e) : 0;
}
