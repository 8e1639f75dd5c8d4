#include "agent/planner/set.h"

#include "agent/planner/context/ignored_settings.h"
#include "agent/planner/expr/resolve.h"
#include "agent/planner/routine/results.h"
#include "common/mysql/collation.h"
#include "common/mysql/number.h"

#include <string.h>

static void name_of(struct emit *m, const char *scope, struct slice name)
{
	struct plan *d = m->d;

	emit_put(m, d->names_n ? "," : "SELECT ");
	buf_append(&d->names, scope, strlen(scope));
	buf_append(&d->names, name.p, name.n);
	buf_append(&d->names, "", 1);
	d->names_n++;
}

/* Records the type of the value for the last name. System variables get no type. */
static void keep_type(struct emit *m, struct my_type type)
{
	struct plan *d = m->d;

	if (d->names_n > d->columns_n) {
		struct plan_column *all = emit_memory(m, 2 * d->names_n * sizeof *all);
		if (!all)
			return;
		if (d->columns_n)
			memcpy(all, d->columns, d->columns_n * sizeof *all);
		d->columns = all;
		d->columns_n = 2 * d->names_n;
	}
	type.values = NULL;
	d->columns[d->names_n - 1].type = type;
}

/* Writes the value of an assignment. A bare word is a string: SET sql_mode = ANSI. */
static void value(struct emit *m, const struct ast *x)
{
	switch (x->kind) {
	case AST_DEFAULT:
	case AST_NULL:
		emit_put(m, "NULL");
		break;
	case AST_NAME:
	case AST_TEXT:
		emit_text(m, x->text);
		break;
	case AST_INTEGER:
		if (x->text.n > 18) /* SQLite would round one above INT64_MAX */
			emit_value(m, x);
		else
			emit_slice(m, x->text);
		break;
	case AST_FLOAT:
	case AST_DECIMAL:
		emit_slice(m, x->text);
		break;
	case AST_COLUMN:
		if (!x->first) {
			emit_text(m, x->text);
			break;
		}
		emit_value(m, x);
		break;
	default:
		emit_value(m, x);
		break;
	}
}

/* Nodes restart one at a time, so they would disagree about a value that waits for a restart. */
static const char *scope_of(struct emit *m, enum word word)
{
	if (word == W_PERSIST_ONLY)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'PERSIST_ONLY': use SET "
			  "PERSIST, which takes effect on all nodes at once");
	return word == W_GLOBAL ? "@@global." : word == W_PERSIST ? "@@persist." : "@@";
}

static void assign(struct emit *m, const struct ast *x)
{
	const struct ast *to = x->first;

	if (ast_find(to, AST_QUALIFIER)) {
		emit_fail(m, 1193, "HY000", "Unknown system variable '%.*s'", (int)to->n,
			  (const char *)m->sql.p + to->at);
		return;
	}
	name_of(m, to->kind == AST_VARIABLE ? "@" : scope_of(m, to->word), to->text);
	bool is_value = to->next->kind != AST_DEFAULT && to->next->kind != AST_NAME;
	if (to->kind == AST_VARIABLE && is_value) {
		struct typed t = resolve(m, to->next);
		if (t.quotient && t.type.base == MY_DECIMAL &&
		    t.type.scale < 27) /* groups of nine digits */
			t.type.scale = (uint8_t)((t.type.scale + 8) / 9 * 9);
		t = convert_settle(m, t);
		keep_type(m, t.type);
		emit_term(m, t.term);
	} else {
		value(m, to->next);
	}
}

/* SET NAMES x COLLATE y, SET CHARACTER SET x */
static void characters(struct emit *m, const struct ast *x)
{
	const struct ast *set = x->first, *collation = set->next;

	name_of(m, "@@", slice_str("character_set_client"));
	value(m, set);
	name_of(m, "@@", slice_str("character_set_results"));
	value(m, set);
	name_of(m, "@@", slice_str("character_set_connection"));
	if (x->word == W_NAMES)
		value(m, set);
	else
		emit_put(m, "NULL");
	if (collation && collation->kind != AST_DEFAULT) {
		name_of(m, "@@", slice_str("collation_connection"));
		value(m, collation);
	}
}

/* SET TRANSACTION. Without a scope it is for the next transaction only: the names get "next ". */
static void isolation(struct emit *m, const struct ast *x)
{
	const char *scope = x->word ? scope_of(m, x->word) : "next ";

	for (const struct ast *o = x->first; o; o = o->next) {
		if (o->word != W_ISOLATION) {
			name_of(m, scope, slice_str("transaction_read_only"));
			emit_put(m, o->word == W_READ ? "1" : "0");
			continue;
		}
		name_of(m, scope, slice_str("transaction_isolation"));
		emit_put(m, o->first->word == W_COMMITTED     ? "'READ-COMMITTED'"
			    : o->first->word == W_UNCOMMITTED ? "'READ-UNCOMMITTED'"
			    : o->first->word == W_REPEATABLE  ? "'REPEATABLE-READ'"
							      : "'SERIALIZABLE'");
	}
}

void plan_do(struct emit *m, const struct ast *x)
{
	for (const struct ast *one = x->first; one; one = one->next) {
		emit_put(m, one == x->first ? "SELECT " : ",");
		emit_value(m, one);
	}
	emit_end_statement(m);
}

static bool is_plain(const struct ast *x)
{
	return x->kind == AST_VARIABLE || x->kind == AST_TEXT || x->kind == AST_NULL ||
	       (x->kind == AST_INTEGER && x->text.n <= 18);
}

void plan_dynamic(struct emit *m, const struct ast *x)
{
	const struct ast *one = x->first;

	while (one && is_plain(one))
		one = one->next;
	m->d->tree = x;
	if (!one || results_evaluated(m->c->session->results))
		return;
	m->d->kind = PLAN_SET;
	m->d->evaluates = true;
	plan_do(m, x);
}

/* In SET @a = 1, @b = @a the second one gets the first one's value from before the statement. */
void plan_set(struct emit *m, const struct ast *x)
{
	for (const struct ast *one = x->first; one; one = one->next) {
		if (one->kind == AST_ASSIGN)
			assign(m, one);
		else if (one->kind == AST_OPTION)
			characters(m, one);
		else if (one->kind == AST_ISOLATION)
			isolation(m, one);
		else
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'nested SET "
				  "STATEMENT'");
	}
	emit_end_statement(m);
}

/* false: it would have to be calculated. */
static bool plain_value(const struct variables *v, const struct ast *x, struct value *ret)
{
	const struct variable *own = x->kind == AST_VARIABLE ? variables_own(v, x->text) : NULL;

	if (x->kind == AST_DEFAULT)
		*ret = value_null();
	else if (x->kind == AST_TRUE || x->kind == AST_FALSE)
		*ret = value_int(x->kind == AST_TRUE);
	else if (x->kind == AST_INTEGER && x->text.n <= 18)
		*ret = value_int(number_read_int(x->text));
	else if (x->kind == AST_INTEGER || x->kind == AST_DECIMAL || x->kind == AST_FLOAT)
		*ret = value_real(number_of_text(x->text));
	else if (x->kind == AST_TEXT || x->kind == AST_NAME || (x->kind == AST_COLUMN && !x->first))
		*ret = value_text(x->text);
	else
		return own && variables_get(v, slice_str(own->name), ret);
	return true;
}

int set_for_statement(const struct ast *x, struct variables *v, struct err *e)
{
	static const char *const of_session[] = {"autocommit",
						 "character_set_client",
						 "character_set_connection",
						 "character_set_results",
						 "collation_connection",
						 "drover_plan_cache",
						 "drover_read_consistency",
						 "drover_replication_role",
						 "drover_transaction_replay",
						 "innodb_snapshot_isolation",
						 "wait_timeout",
						 "wsrep_sync_wait"};
	int rc = 0;

	for (const struct ast *one = x->first; one->next && !rc; one = one->next) {
		struct value value;
		if (one->kind != AST_ASSIGN || one->first->kind == AST_VARIABLE ||
		    one->first->word || one->first->first)
			return my_refuse(e, 1064, "42000",
					 "You have an error in your SQL syntax: SET STATEMENT "
					 "takes names of system variables");
		struct slice name = one->first->text;
		for (size_t i = 0; i < sizeof of_session / sizeof of_session[0]; i++)
			if (my_name_eq(name, slice_str(of_session[i])))
				return my_refuse(
					e, 1971, "42000",
					"The system variable %s cannot be set in SET STATEMENT.",
					of_session[i]);
		if (!plain_value(v, one->first->next, &value))
			return my_refuse(e, 1235, "42000",
					 "This version of drover doesn't yet support 'expressions "
					 "in SET STATEMENT'");
		if (v->defaults.rejects &&
		    ignored_settings_check(v, name, &value, e) != IGNORED_NOT)
			return ERR_REFUSED;
		rc = variables_set(v, name, &value, e);
	}
	return rc;
}
