#include "agent/planner/planner.h"

#include "agent/planner/authorize.h"
#include "agent/planner/context/session_call.h"
#include "agent/planner/control.h"
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/create.h"
#include "agent/planner/ddl/database.h"
#include "agent/planner/ddl/defaults.h"
#include "agent/planner/ddl/drop.h"
#include "agent/planner/ddl/event.h"
#include "agent/planner/ddl/rename.h"
#include "agent/planner/ddl/restate.h"
#include "agent/planner/ddl/routine.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/ddl/view.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/dml/update.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/dump/dump_definition.h"
#include "agent/planner/error_forms.h"
#include "agent/planner/explanation.h"
#include "agent/planner/expr/lift.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/finish.h"
#include "agent/planner/maintain.h"
#include "agent/planner/optimizer/optimizer.h"
#include "common/mysql/parse/parse.h"
#include "agent/planner/per_user.h"
#include "agent/planner/qualifier.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/routine/frame.h"
#include "agent/planner/safe_updates.h"
#include "agent/planner/set.h"
#include "agent/planner/show/mysql_database.h"
#include "agent/planner/show/show.h"
#include "agent/planner/temporary.h"
#include "agent/planner/user_shards.h"
#include "agent/planner/dump/dump_load.h"

#include <stdio.h>
#include <string.h>

/* Leaves the statement's tree for agent/mysql/session/session.c to execute. */
static void leave(struct emit *m, const struct ast *x)
{
	m->d->tree = x;
}

#define CALLS_TEXT_MAX 65536 /* of a statement in which calls are looked for */

struct planner {
	enum ast_kind kind;
	void (*plan)(struct emit *m, const struct ast *x);
	enum plan_kind becomes;
};

static void explain(struct emit *m, const struct ast *x);

static const struct planner planners[] = {
	{AST_SELECT, plan_query, PLAN_READ},
	{AST_VALUES, plan_query, PLAN_READ},
	{AST_TABLE_QUERY, plan_query, PLAN_READ},
	{AST_COMPOUND, plan_query, PLAN_READ},
	{AST_INSERT, plan_insert, PLAN_WRITE},
	{AST_UPDATE, plan_update, PLAN_WRITE},
	{AST_DELETE, plan_delete, PLAN_WRITE},
	{AST_CREATE_TABLE, plan_create_table, PLAN_WRITE},
	{AST_ALTER_TABLE, plan_alter_table, PLAN_WRITE},
	{AST_CREATE_INDEX, plan_alter_table, PLAN_WRITE},
	{AST_DROP_INDEX, plan_alter_table, PLAN_WRITE},
	{AST_CREATE_VIEW, plan_create_view, PLAN_WRITE},
	{AST_CREATE_TRIGGER, plan_create_trigger, PLAN_WRITE},
	{AST_CREATE_ROUTINE, plan_create_routine, PLAN_WRITE},
	{AST_EVENT, plan_event, PLAN_WRITE},
	{AST_INVOKE, plan_invoke, PLAN_SESSION},
	{AST_BLOCK, plan_compound, PLAN_SESSION},
	{AST_IF, plan_compound, PLAN_SESSION},
	{AST_CASE, plan_compound, PLAN_SESSION},
	{AST_LOOP, plan_compound, PLAN_SESSION},
	{AST_SIGNAL, plan_compound, PLAN_SESSION},
	{AST_DIAGNOSTICS, plan_compound, PLAN_SESSION},
	{AST_DROP_OBJECTS, plan_drop, PLAN_WRITE},
	{AST_RENAME_TABLES, plan_rename, PLAN_WRITE},
	{AST_TRUNCATE, plan_truncate, PLAN_WRITE},
	{AST_SHOW, plan_show, PLAN_READ},
	{AST_DESCRIBE, plan_describe, PLAN_READ},
	{AST_EXPLAIN, explain, PLAN_READ},
	{AST_SET, plan_set, PLAN_SET},
	{AST_DO, plan_do, PLAN_SET},
	{AST_PREPARE, plan_dynamic, PLAN_SESSION},
	{AST_EXECUTE, plan_dynamic, PLAN_SESSION},
	{AST_DEALLOCATE, leave, PLAN_SESSION},
	{AST_SAVEPOINT, leave, PLAN_SESSION},
	{AST_LOAD, leave, PLAN_SESSION},
	{AST_LOCK_TABLES, leave, PLAN_SESSION},
	{AST_UNLOCK, leave, PLAN_SESSION},
	{AST_USE, plan_use, PLAN_USE},
	{AST_BEGIN, plan_begin, PLAN_BEGIN},
	{AST_END, plan_end, PLAN_COMMIT},
	{AST_KILL, plan_kill, PLAN_KILL},
	{AST_MAINTAIN, plan_maintain, PLAN_READ},
	{AST_CREATE_DATABASE, plan_create_database, PLAN_DATABASE},
	{AST_ALTER_DATABASE, plan_alter_database, PLAN_NOTHING},
	{AST_OTHER, plan_other, PLAN_NOTHING},
};

static const struct planner dumped = {AST_CREATE_TABLE, dump_definition_load, PLAN_WRITE};

static const struct planner *planner_of(const struct ast *x)
{
	static const struct planner diagnostics = {AST_SHOW, leave, PLAN_SESSION};

	if (x->kind == AST_SHOW && (x->word == W_WARNINGS || x->word == W_ERRORS))
		return &diagnostics;
	for (size_t i = 0; i < sizeof planners / sizeof planners[0]; i++)
		if (planners[i].kind == x->kind)
			return &planners[i];
	return NULL;
}

static bool is_on_rows(const struct ast *x)
{
	return ast_is_query(x) || x->kind == AST_INSERT || x->kind == AST_UPDATE ||
	       x->kind == AST_DELETE;
}

static void explain(struct emit *m, const struct ast *x)
{
	const struct ast *statement = x->first;

	while (statement && statement->kind == AST_OPTION)
		statement = statement->next;
	if (statement && is_on_rows(statement))
		explanation_plan(m, x, statement, planner_of(statement)->plan);
	else
		emit_uncovered(m);
}

/* Notes for the errors that IF [NOT] EXISTS suppresses. */
static void note_existence(struct emit *m, const struct ast *x)
{
	bool drops = x->kind == AST_DROP_OBJECTS && x->flags & AST_F_IF_EXISTS && !m->d->notes &&
		     (x->word == W_TABLE || x->word == W_VIEW),
	     creates = (x->kind == AST_CREATE_TABLE || x->kind == AST_CREATE_VIEW) &&
		       x->flags & AST_F_IF_NOT_EXISTS;
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	uint64_t schema = m->d->schema; /* restored below; 0 for 0.1.0 nodes */
	const struct catalog *c =
		(drops || creates) && database[0] ? m->c->catalog(m->c->ctx, database) : NULL;
	m->d->schema = schema;

	for (const struct ast *t = c ? ast_find(x, AST_TABLE) : NULL; t; t = t->next) {
		bool known = t->kind != AST_TABLE || catalog_table(c, t->text);
		struct slice name = temporary_shown(t->text);
		int n = (int)(name.n < 256 ? name.n : 256);
		if (drops && !known && x->word == W_VIEW &&
		    !m->c->session->variables->defaults.compat)
			emit_note(m, 4092, "Unknown VIEW: '%s.%.*s'", database, n, name.p);
		else if (drops && !known)
			emit_note(m, 1051, "Unknown table '%s.%.*s'", database, n, name.p);
		else if (creates && t->kind == AST_TABLE && known)
			emit_note(m, 1050, "Table '%.*s' already exists", n, name.p);
	}
}

/* Puts the session's answers in the place of its functions (calls.h), and returns the first call
 * that has none yet. */
static struct ast *answer_calls(struct emit *m, struct ast *x, uint32_t *at)
{
	const struct plan_session *s = m->c->session;
	struct ast *found = NULL;

	for (struct ast *child = x->first; child && !found; child = child->next)
		found = answer_calls(m, child, at);
	if (found || x->kind != AST_CALL || call_of(x->text) == CALL_NONE)
		return found;
	if (!s->describes && *at == s->answers_n)
		return x;
	m->d->uncacheable = true;
	const struct value *v = s->describes ? NULL : &s->answers[(*at)++];
	char text[24];
	snprintf(text, sizeof text, "%lld", v && v->type == VALUE_INT ? (long long)v->i : 1);
	x->kind = v && v->type == VALUE_NULL ? AST_NULL : AST_INTEGER;
	x->flags |= AST_F_QUOTED; /* its column keeps the name of the call */
	x->text = emit_keep(m, slice_str(text));
	x->first = NULL;
	return NULL;
}

static bool may_call(const struct ast *x)
{
	return x->n < CALLS_TEXT_MAX &&
	       (x->kind == AST_SELECT || x->kind == AST_DO || x->kind == AST_SET);
}

/* Removes the features that 0.1.0 nodes do not understand from the plan. */
static void suit_release(struct emit *m)
{
	struct plan *d = m->d;

	d->counts = d->gives_id = d->defines = false;
	d->lifts = 0;
	d->ids = IDS_GUESSED;
	d->schema = 0;
	if (m->function_limit && finish_calls_ours(d))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'this statement while there "
			  "are nodes of an older version': upgrade them");
}

/* Replaces the plan by a statement that checks for the missing table on the leader. If its schema
 * is newer, the statement is planned again; otherwise it reports the missing table. */
static void ask_for_missing(struct emit *m)
{
	struct plan *d = m->d;
	struct buf sql = d->sql, names = d->names;
	struct ast_memory memory = d->memory;
	/* At PREPARE only queries are sent for checking, so a write is planned as a query then. */
	bool reads = d->kind == PLAN_READ || (m->c->session->describes && is_on_rows(m->statement));
	struct plan none = {.kind = reads ? PLAN_READ : PLAN_WRITE,
			    .uncacheable = true,
			    .schema = d->schema,
			    .temporary = d->temporary,
			    .needs_database = d->needs_database,
			    .tables.any = true,
			    .names_tables = true};

	memcpy(none.database, d->database, sizeof none.database);
	buf_clear(&sql);
	buf_clear(&names);
	*d = none;
	d->sql = sql;
	d->names = names;
	d->memory = memory;
	m->uncovered = false;
	m->out = &d->sql;
	d->authorized = true; /* it touches no row */
	emit_put(m, d->kind == PLAN_READ ? "SELECT 1 FROM " : "DELETE FROM ");
	emit_no_table(m, m->missing);
	emit_put(m, " WHERE 0");
	emit_end_statement(m);
}

/* IF EXISTS or IF NOT EXISTS left nothing to do, judging by this node's definitions, which may be
 * outdated. A statement without effect lets the leader check them. */
static void confirm_skipped(struct emit *m)
{
	struct plan *d = m->d;

	if (!emit_ok(m) || d->kind != PLAN_NOTHING || !d->notes || !d->schema || d->temporary)
		return;
	d->kind = PLAN_WRITE;
	d->defines = false;
	emit_put(m, "DROP VIEW IF EXISTS `#none`");
	emit_end_statement(m);
}

/* Below feature level 5, results have no effects. Appends a query for those that the statement is
 * likely to have, which agent/mysql/session/counts.c reads. */
static void query_effects(struct emit *m, const struct ast *x)
{
	bool tallies = m->d->info == INFO_TALLIED && x->kind == AST_INSERT;
	bool generated = m->d->offers_ids;
	bool reports_id = m->d->gives_id && m->c->session->applications &&
			  (generated || x->kind != AST_INSERT);

	if (!(m->warns || tallies || reports_id || generated) || !m->d->statements_n ||
	    !(is_on_rows(x) || x->kind == AST_SET))
		return;
	emit_put(m, "SELECT my_warned()");
	emit_put(m, tallies ? ",my_tally(0),my_tally(1),my_tally(2)" : "");
	if (reports_id || generated)
		emit_printf(m, ",ifnull(%s,%s)", generated ? "my_id()" : "NULL",
			    reports_id ? "my_last_id()" : "NULL");
	emit_end_statement(m);
	m->d->warned = m->d->statements_n;
}

static enum word verb_of(const struct ast *x)
{
	switch (x->kind) {
	case AST_INSERT:
		return W_INSERT;
	case AST_UPDATE:
		return W_UPDATE;
	case AST_DELETE:
		return W_DELETE;
	case AST_TRUNCATE:
		return W_TRUNCATE;
	case AST_DROP_OBJECTS:
		return W_DROP;
	case AST_MAINTAIN:
		return x->word;
	default:
		return ast_is_query(x) ? W_SELECT : S_NAME;
	}
}

static int run(struct emit *m, const struct planner *p, struct ast *x)
{
	struct plan *d = m->d;

	bool assigns = is_on_rows(x) || x->kind == AST_DO || x->kind == AST_SET;

	m->statement = x;
	d->kind = p->becomes;
	d->verb = verb_of(x);
	/* Release 0.2.0, like MariaDB, lets DELETE compare a number with any string. */
	bool deletes = x->kind == AST_DELETE && m->c->session->variables->defaults.mysql;
	bool stores =
		m->c->session->variables->defaults.compat && frame_assigns(m->c->session->frame);
	m->strict = (x->kind == AST_INSERT || x->kind == AST_UPDATE || deletes || stores) &&
		    !stored_lax(m, x);
	if (drop_lacks_database(m, x))
		return m->rc ? m->rc : PLAN_DONE;
	authorize_statement(m, x);
	defaults_apply(m, x);
	optimizer_begin(m, x);
	if (assigns)
		assigned_begin(m, x);
	if (x->kind == AST_INSERT && emit_ok(m))
		view_insert(m, x);
	user_shards_check(m, x);
	if (emit_ok(m) && per_user_check(m, x))
		p->plan(m, x);
	qualifier_check(m, x);
	dump_load_check_names(m, x);
	confirm_skipped(m);
	view_check(m, m->checked);
	authorize_planned(m);
	d->drops_warnings = m->fires && !m->warns;
	if (m->c->session->effects)
		for (unsigned i = 0; assigns && i < d->descriptors_n; i++)
			d->descriptors[i].traits |= TRAIT_EFFECTS;
	else if (!m->function_limit)
		query_effects(m, x);
	if (assigns)
		assigned_end(m);
	if (m->uncovered && m->missing.n && !m->rc)
		ask_for_missing(m);
	if (!m->c->session->functions && emit_ok(m))
		suit_release(m);
	d->changes_schema = (d->kind == PLAN_WRITE || d->kind == PLAN_DATABASE) && !is_on_rows(x);
	/* DDL can be left with nothing to execute. In the releases, FLUSH and CHECK do not commit.
	 */
	d->commits = x->kind == AST_MAINTAIN || (x->kind == AST_OTHER && d->kind != PLAN_SESSION)
			     ? m->c->session->variables->defaults.compat
			     : d->kind == PLAN_NOTHING;
	d->on_rows = assigns || x->kind == AST_EXPLAIN;
	d->tables.any |= !assigns;
	d->uncacheable |= !(is_on_rows(x) || x->kind == AST_BEGIN || x->kind == AST_END) ||
			  d->names_n || d->notes;
	if (m->waits)
		return PLAN_WAITS;
	if (m->wanted && emit_ok(m)) {
		d->kind = PLAN_SESSION;
		d->tree = m->wanted;
		return PLAN_DONE;
	}
	if (m->uncovered)
		return PLAN_NOT;
	if (p != &dumped)
		restate_statement(m, x);
	if (!m->rc && (!buf_ok(&d->sql) || !buf_ok(&d->names)))
		m->rc = err_set(m->e, ERR_LIMIT, "the statement is too large");
	if (m->rc)
		return m->rc;
	note_existence(m, x);
	if (d->values || plan_params(x) || (m->c->lifting && m->c->lifting->any))
		finish_params(d);
	return PLAN_DONE;
}

/* COLLATE NOCASE and RTRIM are SQLite's, and so is the whole statement. */
static bool is_of_sqlite(const struct ast *x)
{
	struct slice name = x->kind == AST_COLLATE ? x->text
			    : x->kind == AST_OPTION && x->word == W_COLLATE && x->first
				    ? x->first->text
				    : slice_str("");

	if (my_name_eq(name, slice_str("NOCASE")) || my_name_eq(name, slice_str("RTRIM")))
		return true;
	for (x = x->first; x; x = x->next)
		if (is_of_sqlite(x))
			return true;
	return false;
}

/* The error for a statement that parses but is not covered. */
static void report_uncovered(const struct emit *m, const struct ast *x)
{
	const struct ast *cause = m->cause ? m->cause : x;
	struct slice text = m->cause ? cause->text : slice_of(m->sql.p + x->at, x->n);
	int n = (int)(text.n < 80 ? text.n : 80);

	while (n > 0 && (size_t)n < text.n && (text.p[n] & 0xc0) == 0x80)
		n--;
	if (is_of_sqlite(x))
		my_refuse(m->e, 1273, "HY000", "Unknown collation: NOCASE and RTRIM are SQLite's");
	else if (cause->kind == AST_CALL)
		my_refuse(m->e, 1305, "42000", "FUNCTION %.*s does not exist", n, text.p);
	else
		my_refuse(m->e, 1235, "42000",
			  "This version of drover doesn't yet support %s'%.*s' in MySQL's dialect",
			  cause->kind == AST_TABLE ? "the table or view " : "", n, text.p);
}

/* `x`: NULL if the text does not parse. */
static int plan_tree(struct plan *d, struct slice sql, unsigned modes, struct ast *x,
		     const struct plan_context *c, struct err *e)
{
	const struct plan_session *s = c->session;
	struct emit m = {.c = c,
			 .sql = sql,
			 .d = d,
			 .out = &d->sql,
			 .memory = &d->memory,
			 .e = e,
			 .modes = modes,
			 .collation = s->frame ? s->frame->collation : 0};
	const struct planner *p = x ? planner_of(x) : NULL;
	int rc;

	if (p && (is_on_rows(x) || p->becomes == PLAN_WRITE) &&
	    (s->variables->modes & MODE_SQLITE || is_of_sqlite(x)))
		p = NULL;
	if (x && dump_definition_is_in(sql, x))
		p = &dumped;

	bool has_variables = x && s->frame && !s->dynamic && frame_put(s->frame, x, &d->memory);
	if (p) {
		mysql_database_resolve(&m, x);
		temporary_resolve(&m, x);
	}
	uint32_t answered = 0, params_n = x ? plan_params(x) : 0;
	struct ast *call = x && may_call(x) ? answer_calls(&m, x, &answered) : NULL;
	if (call) {
		d->kind = PLAN_SESSION;
		d->tree = call;
		d->uncacheable = true;
		rc = PLAN_DONE;
	} else if (p) {
		d->params_n = params_n;
		safe_updates_apply(&m, x);
		if (!s->functions && !(s->reads_here && ast_is_query(x)))
			m.function_limit = FUNCTION_LIMIT_RELEASED;
		if (is_on_rows(x))
			lift_statement(&m, x);
		rc = run(&m, p, x);
		d->reads_written = s->frame && (d->kind == PLAN_READ || d->kind == PLAN_SET) &&
				   d->names_tables && frame_writes_named(s->frame, x);
	} else {
		rc = PLAN_NOT;
	}
	if (rc == PLAN_NOT && !(x && x->kind == AST_MAINTAIN) &&
	    (d->temporary ||
	     (temporaries_any(c->temporaries) && temporary_is_named(c->temporaries, sql))))
		rc = m.rc = my_refuse(e, 1235, "42000",
				      "This version of drover doesn't yet support 'this "
				      "statement on a temporary table'");
	/* The fallback translates the text, in which a variable would be taken for a column. */
	if (rc == PLAN_NOT && has_variables) {
		report_uncovered(&m, x);
		rc = m.rc = ERR_REFUSED;
	}
	if (d->temporary)
		temporary_tell(&m);
	bool uncacheable = d->uncacheable;
	if (rc == PLAN_NOT && x)
		report_uncovered(&m, x);
	if (rc == PLAN_NOT)
		plan_clear(d);
	d->params_n = params_n;
	d->uncacheable = uncacheable;
	return rc;
}

/* What stands behind SET STATEMENT … FOR; NULL: it is another statement. */
static struct ast *statement_for(const struct ast *x)
{
	struct ast *last = x && x->kind == AST_SET ? x->first : NULL;

	while (last && last->next)
		last = last->next;
	return last && last->kind != AST_ASSIGN && last->kind != AST_OPTION &&
			       last->kind != AST_ISOLATION
		       ? last
		       : NULL;
}

/* Plans SET STATEMENT … FOR with a copy of the session's settings. Statements that the session
 * executes itself would not see that copy, and are rejected, except for CALL and SHOW. */
static int plan_for(struct plan *d, struct slice sql, const struct ast *x,
		    const struct plan_context *c, struct err *e)
{
	struct plan_session session = *c->session;
	struct plan_context own = *c;
	struct variables v;

	variables_init(&v);
	own.session = &session;
	session.variables = &v;
	int rc = variables_copy(&v, c->session->variables, e);
	if (!rc)
		rc = set_for_statement(x, &v, e);
	if (!rc)
		rc = plan_tree(d, sql, sql_mode_of_parser(v.modes), statement_for(x), &own, e);
	if (rc == PLAN_NOT || (rc == PLAN_DONE && d->kind == PLAN_SESSION &&
			       d->tree->kind != AST_CALL && d->tree->kind != AST_SHOW))
		rc = my_refuse(e, 1235, "42000",
			       "This version of drover doesn't yet support 'SET STATEMENT for this "
			       "statement'");
	d->has_settings = d->uncacheable = true;
	d->foreign_key_checks = v.foreign_key_checks;
	d->timeout_ms = v.timeout_ms;
	d->write_ms = v.write_ms;
	d->lock_waits = v.lock_waits;
	variables_done(&v);
	return rc;
}

static int plan_text(struct plan *d, struct slice sql, size_t *at, const struct plan_context *c,
		     struct err *e)
{
	struct parse_options o = {.version = LEXER_VERSION,
				  .modes = sql_mode_of_parser(c->session->variables->modes),
				  .interruptible = true};
	struct ast *x = NULL;
	size_t end = *at;

	plan_clear(d);
	/* What does not parse may be SQLite's own SQL. */
	if (parse_statement(sql, &o, &end, &d->memory, &x, e) == 0)
		err_set(e, ERR_INVALID, "Query was empty");
	int rc = statement_for(x) ? plan_for(d, sql, x, c, e) : plan_tree(d, sql, o.modes, x, c, e);
	if (rc == PLAN_DONE)
		*at = end;
	if (rc == ERR_REFUSED && !c->session->variables->defaults.compat)
		error_as_released(e);
	return rc;
}

static int plan_in_shard(struct plan *d, struct slice sql, size_t *at, const struct plan_context *c,
			 struct err *e)
{
	struct shard_choice choice = {0};
	struct plan_context own = *c;
	size_t from = *at;

	own.shard = &choice;
	own.functions_assign = &(bool){false};
	int rc = plan_text(d, sql, at, &own, e);
	if (rc < 0 && *own.functions_assign)
		rc = plan_text(d, sql, at, &own, e);
	if (!choice.name[0])
		return rc;
	*at = from;
	own = user_shards_enter(&choice, c, d);
	rc = plan_text(d, sql, at, &own, e);
	if (rc == PLAN_DONE || rc == PLAN_WAITS)
		user_shards_leave(&choice);
	else if (d->schema) /* translate/fallback.h may try it in the parent */
		d->schema = choice.parent->index;
	return rc;
}

int plan_next(struct plan *d, struct slice sql, size_t *at, const struct plan_context *c,
	      struct err *e)
{
	size_t from = *at;
	int rc = plan_in_shard(d, sql, at, c, e);

	if (rc != ERR_REFUSED || e->detail.number != 1235 || c->session->applications ||
	    !c->session->format_2)
		return rc;

	/* Plan again as if all nodes were upgraded, to see whether that is all it needs. The last
	 * call restores *d and *e. */
	struct plan_session session = *c->session;
	struct plan_context upgraded = *c;
	session.applications = true;
	upgraded.session = &session;
	upgraded.lifting = NULL;
	bool waits = plan_in_shard(d, sql, &(size_t){from}, &upgraded, e) == PLAN_DONE;
	*at = from;
	rc = plan_in_shard(d, sql, at, c, e);
	if (waits && rc == ERR_REFUSED)
		snprintf(e->text, sizeof e->text,
			 "The statement needs feature level 4; upgrade all nodes (see 'drover "
			 "status')");
	return rc;
}
