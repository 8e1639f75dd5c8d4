/* Values are generated while an operation runs, from a seed that is chosen with the operation. So
 * an operation needs no memory for its repetitions, and each attempt gets the same values. */
#include "console/testing/load/workload/sql_workload_state.h"

#include "console/testing/load/datagen/mix.h"

/* What ends steps early without an error; errors are negative. */
enum { SKIP = 1, ROLL_BACK = 2 };

struct attempt {
	struct sql_caller *c;
	struct sql_link *link;
	uint64_t changed;
	bool skipped;
	struct err *e;
};

static int at_line(const struct sql_workload *w, unsigned line, int rc, struct err *e)
{
	if (e) {
		e->code = rc;
		err_wrap(e, "%s:%u", w->path, line);
	}
	return rc;
}

/* For a request that cannot have committed: turns an unknown outcome into ERR_CLOSED. */
static int not_committed(struct sql_link *l, int rc, struct err *e)
{
	if (rc != ERR_UNKNOWN_OUTCOME)
		return rc;
	l->broken = true;
	if (e)
		e->code = ERR_CLOSED;
	return ERR_CLOSED;
}

static int make_ready(const struct sql_workload *w, struct sql_link *l, struct err *e)
{
	int rc;

	if (l->broken)
		return err_set(e, ERR_CLOSED, "connection lost");
	if (l->prepared)
		return 0;
	if (w->isolation && (rc = l->protocol->set_isolation(l, w->isolation, e)))
		return at_line(w, w->isolation_line, not_committed(l, rc, e), e);
	for (uint32_t i = 0; i < w->queries_n; i++) {
		rc = l->protocol->prepare(l, &w->queries[i], e);
		if (rc)
			return at_line(w, w->queries[i].line, not_committed(l, rc, e), e);
	}
	l->prepared = true;
	return 0;
}

int sql_caller_prepare(struct sql_caller *c, struct source *s, struct err *e)
{
	struct sql_link *l = (struct sql_link *)s;
	int rc = make_ready(c->w, l, e);
	uint64_t rows;

	for (uint32_t i = 0; i < c->w->counters_n && !rc; i++) {
		const struct sql_query *q = c->w->counters[i].maximum;
		if (q)
			rc = not_committed(l, l->protocol->execute(l, q, c->slots, &rows, e), e);
		if (!rc)
			rc = sql_caller_start_counter(c, i, e);
		if (rc && q)
			at_line(c->w, q->line, rc, e);
	}
	return rc;
}

uint32_t sql_workload_choose(struct sql_caller *c)
{
	const struct sql_workload *w = c->w;
	double all = w->operations[w->operations_n - 1].weights;
	double point = (double)(prng_next(&c->choices) >> 11) * 0x1p-53 * all;

	/* New keys are never used twice, whatever became of their operation. */
	for (uint32_t i = 0; i < w->counters_n; i++) {
		struct sql_position *p = &c->positions[i];
		if (p->taken)
			p->committed = c->committed ? p->committed + p->taken : 0;
		p->next += p->taken * c->options.callers;
		p->taken = 0;
	}
	c->operation = 0;
	while (point >= w->operations[c->operation].weights &&
	       w->operations[c->operation].weights < all)
		c->operation++;
	c->operation_seed = prng_next(&c->choices);
	return c->operation;
}

static int check_rows(const struct sql_action *a, const struct sql_query *q, uint64_t rows,
		      struct err *e)
{
	bool few = rows < a->expect.least;

	if (rows == 0 && a->if_empty)
		return a->if_empty == IF_EMPTY_SKIP ? SKIP : ROLL_BACK;
	if (few || rows > a->expect.most)
		return err_set(e, few ? ERR_NOT_FOUND : ERR_INVALID,
			       "the statement %s %llu row%s, but 'expect' requires %s%llu",
			       q->writes ? "changed" : "returned", (unsigned long long)rows,
			       rows == 1 ? "" : "s",
			       a->expect.least == a->expect.most ? ""
			       : few				 ? "at least "
								 : "at most ",
			       (unsigned long long)(few ? a->expect.least : a->expect.most));
	if (rows == 0 && q->outputs_n)
		return err_set(e, ERR_NOT_FOUND,
			       "the statement returned no row for 'into'; if that is normal, add "
			       "'if_empty: skip'");
	return 0;
}

static int run_statement(struct attempt *t, const struct sql_action *a)
{
	struct sql_caller *c = t->c;
	const struct sql_query *q = &a->queries[prng_below(&c->random, a->queries_n)];
	uint64_t rows = 0;
	int rc = t->link->protocol->execute(t->link, q, c->slots, &rows, t->e);

	if (rc == 0) {
		t->changed += q->writes ? rows : 0;
		rc = check_rows(a, q, rows, t->e);
	}
	return rc < 0 ? at_line(c->w, q->line, rc, t->e) : rc;
}

static int count_repetitions(struct attempt *t, const struct sql_action *a, uint64_t *ret_n)
{
	struct sql_caller *c = t->c;

	if (a->repeat_variable == SQL_NONE) {
		*ret_n = a->repeat.least +
			 mix_upto(prng_next(&c->random), a->repeat.most - a->repeat.least);
		return 0;
	}
	const struct value *v = &c->slots[a->repeat_variable].value;
	if (v->type != VALUE_INT || v->i < 0 || v->i > SQL_REPEAT_MAX)
		return err_set(t->e, ERR_INVALID,
			       "%s:%u: 'repeat' needs an integer from 0 to %d in '%s'", c->w->path,
			       a->line, SQL_REPEAT_MAX, c->w->variables[a->repeat_variable].name);
	*ret_n = (uint64_t)v->i;
	return 0;
}

static int run_action(struct attempt *t, const struct sql_action *a)
{
	uint64_t n = 0;
	int rc = count_repetitions(t, a, &n);

	for (uint64_t index = 1; index <= n && !rc; index++) {
		if (a->index_variable != SQL_NONE)
			t->c->slots[a->index_variable].value = value_int((int64_t)index);
		for (uint32_t i = 0; i < a->parameters_n && !rc; i++)
			rc = sql_caller_generate(t->c, a->parameters[i], t->e);
		if (!rc && a->queries_n)
			rc = run_statement(t, a);
		for (uint32_t i = 0; i < a->steps_n && !rc; i++)
			rc = run_action(t, &a->steps[i]);
		if (rc == SKIP && a->steps_n) {
			t->skipped = true;
			rc = 0;
		}
	}
	return rc;
}

static int run_transaction(struct attempt *t, const struct sql_operation *o)
{
	struct sql_link *l = t->link;
	int rc = l->protocol->control(l, SQL_CONTROL_BEGIN, t->e);

	if (rc == 0)
		rc = run_action(t, &o->action);
	rc = not_committed(l, rc, t->e);
	if (rc == 0) {
		rc = l->protocol->control(l, SQL_CONTROL_COMMIT, t->e);
		if (rc == 0)
			return 0;
		if (t->e)
			err_wrap(t->e, "%s:%u: COMMIT", t->c->w->path, o->action.line);
		if (rc == ERR_UNKNOWN_OUTCOME)
			return rc;
	}
	/* If this fails, the next attempt asks for a new connection, which ends the transaction. */
	if (!l->broken && l->protocol->control(l, SQL_CONTROL_ROLLBACK, NULL))
		l->broken = true;
	t->changed = 0;
	t->skipped = true;
	return rc == ROLL_BACK ? 0 : rc;
}

int sql_workload_attempt(struct sql_caller *c, struct source *s, uint64_t *ret_rows, struct err *e)
{
	const struct sql_operation *o = &c->w->operations[c->operation];
	struct attempt t = {.c = c, .link = (struct sql_link *)s, .e = e};
	int rc = make_ready(c->w, t.link, e);

	c->random.state = c->operation_seed;
	for (uint32_t i = 0; i < c->w->counters_n; i++)
		c->positions[i].taken = 0;
	if (rc == 0)
		rc = o->action.steps_n ? run_transaction(&t, o) : run_action(&t, &o->action);
	c->committed = rc == 0 && !t.skipped && t.changed;
	if (rc == 0) {
		*ret_rows = t.changed;
		return 0;
	}
	t.link->broken |= rc == ERR_UNKNOWN_OUTCOME;
	if (!o->writes)
		rc = not_committed(t.link, rc, e);
	if (e) {
		e->code = rc;
		err_wrap(e, "operation '%s'", o->name);
	}
	return rc;
}
