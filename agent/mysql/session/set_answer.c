/* Takes over the values that a SET has asked for. */
#include "agent/mysql/wire/conn.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* "next transaction_read_only": SET TRANSACTION without SESSION. */
static bool set_next(struct mysql_conn *c, const char *name, const struct value *v)
{
	struct mysql_session *s = &c->session;

	if (strncmp(name, "next ", 5) != 0)
		return false;
	if (strcmp(name + 5, "transaction_read_only") == 0) {
		s->next_read_only = v->type == VALUE_INT && v->i;
		return true;
	}
	struct slice level = v->type == VALUE_TEXT ? v->s : slice_str("");
	s->next_serializable = slice_eq(level, slice_str("SERIALIZABLE"));
	s->next_committed = slice_eq(level, slice_str("READ-COMMITTED")) ||
			    slice_eq(level, slice_str("READ-UNCOMMITTED"));
	return true;
}

static void track_names(struct mysql_conn *c)
{
	const char *name = (const char *)c->run.d.names.data;

	for (uint32_t i = 0; i < c->run.d.names_n; i++, name += strlen(name) + 1)
		track_variable(&c->session.track, name);
}

void set_assigned(struct mysql_conn *c, const struct sql_result *r)
{
	struct variables *all = &c->session.variables;
	struct rd values = r->values;
	struct err e;

	for (uint32_t i = 0; i < c->run.d.assigned_n && r->rows_n; i++) {
		const struct plan_assigned *a = &c->run.d.assigned[i];
		struct value v = value_get(&values);
		if (a->is_id)
			c->session.last_id = v.type == VALUE_INT ? (uint64_t)v.i : 0;
		else if (variables_assign(all, a->name, &v, a->type, &e) < 0)
			warnings_add(&c->session.warnings, WARNING_NOTE, 1105, slice_str(e.text));
	}
}

static struct my_type type_of(const struct plan *d, uint32_t i)
{
	return i < d->columns_n ? d->columns[i].type : my_type(MY_UNKNOWN);
}

static bool is_last_id(const char *name)
{
	return strcasecmp(name, "@@last_insert_id") == 0 || strcasecmp(name, "@@identity") == 0;
}

void set_answered(struct mysql_conn *c, const struct sql_result *r)
{
	struct run *run = &c->run;
	bool into = run->purpose != FOR_SET; /* SELECT … INTO */
	const char *name = (const char *)run->d.names.data;
	struct rd values = r->values;
	bool autocommit = c->session.variables.autocommit;
	struct err e;
	int rc = 0;

	if (run->d.evaluates) {
		named_evaluated(c, r);
		return;
	}
	if (run->d.names_n && c->session.in_transaction && strncmp(name, "next ", 5) == 0) {
		query_refuse(c, 1568, "25001",
			     "Transaction characteristics can't be changed while a transaction is "
			     "in progress");
		return;
	}
	if (into && r->rows_n > 1) {
		query_refuse(c, 1172, "42000", "Result consisted of more than one row");
		return;
	}
	if (into && r->rows_n == 0)
		warnings_add(&c->session.warnings, WARNING_WARNING, 1329,
			     slice_str("No data - zero rows fetched, selected, or processed"));
	for (uint32_t i = 0; i < run->d.names_n && i < r->columns_n && r->rows_n && !rc; i++) {
		struct value v = value_get(&values);
		if (strncmp(name, "@@global.", 9) == 0 && c->session.role != LINK_ROLE_ADMIN)
			rc = err_set(&e, ERR_REFUSED,
				     "#1227/42000 Access denied; you need (at least one of) the "
				     "SUPER privilege(s) for this operation");
		else if (name[0] == '@' && name[1] != '@')
			rc = variables_assign(&c->session.variables, slice_str(name + 1), &v,
					      type_of(&run->d, i), &e);
		else if (is_last_id(name) && v.type == VALUE_INT)
			c->session.last_id = (uint64_t)v.i;
		else if (!set_next(c, name, &v))
			rc = variables_set(&c->session.variables, slice_str(name), &v, &e);
		name += strlen(name) + 1;
	}
	charset_choose(&c->session.charsets, &c->session.variables, c->collation);
	track_names(c);
	if (rc < 0)
		query_fail(c, rc, e.text);
	else if (!autocommit && c->session.in_transaction && c->session.variables.autocommit)
		transaction_end(c, SQL_STEP_COMMIT);
	else
		query_succeed(c, into ? r->rows_n : 0, 0);
}
