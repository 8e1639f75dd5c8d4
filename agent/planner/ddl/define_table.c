/* A table with its keys, constraints, indexes and triggers in SQLite's SQL. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/unindexed.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/typed.h"
#include "agent/planner/per_user.h"
#include "agent/planner/rules/hidden.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/moment.h"

#include <string.h>

static const char *action_text(enum my_action action)
{
	switch (action) {
	case MY_CASCADE:
		return "CASCADE";
	case MY_SET_NULL:
		return "SET NULL";
	case MY_SET_DEFAULT:
		return "SET DEFAULT";
	case MY_NO_ACTION:
		return "NO ACTION";
	case MY_RESTRICT:
		break;
	}
	return NULL;
}

static void put_foreign(struct emit *m, const struct my_table *t, const struct my_foreign *f)
{
	const char *deletes = action_text(f->on_delete), *updates = action_text(f->on_update);

	if (f->name.n) {
		EMIT(m, ",CONSTRAINT $n FOREIGN KEY", f->name);
	} else {
		emit_put(m, ",FOREIGN KEY");
	}
	for (uint32_t i = 0; i < f->columns_n; i++) {
		emit_put(m, i ? "," : "(");
		emit_name(m, t->columns[f->columns[i]].name);
	}
	EMIT(m, ") REFERENCES $n", f->table);
	for (uint32_t i = 0; i < f->columns_n; i++) {
		emit_put(m, i ? "," : "(");
		emit_name(m, f->to[i]);
	}
	emit_put(m, ")");
	if (deletes)
		emit_printf(m, " ON DELETE %s", deletes);
	if (updates)
		emit_printf(m, " ON UPDATE %s", updates);
}

/* Writes a CHECK that stops AUTO_INCREMENT at the type's maximum. error.c recognizes its name. */
static void put_end(struct emit *m, const struct my_column *c)
{
	static const uint8_t bits[] = {
		[MY_TINYINT] = 8, [MY_SMALLINT] = 16, [MY_MEDIUMINT] = 24, [MY_INT] = 32};

	/* While 0.1.0 nodes run, tables follow SQLite's rules and have 64-bit ids. */
	if (m->function_limit == FUNCTION_LIMIT_RELEASED || c->type.base >= sizeof bits ||
	    !bits[c->type.base])
		return;
	EMIT(m, " CONSTRAINT $n CHECK($n",
	     define_joined(m, slice_str("auto_increment"), c->name, ""), c->name);
	emit_printf(m, "<=%lld)", (1ll << (bits[c->type.base] - !c->type.is_unsigned)) - 1);
}

static void warn_unpartitioned(struct emit *m)
{
	emit_warning(m, 1235,
		     "PARTITION BY, which has no effect, was removed from the definition; repeat "
		     "it if dumps should have it");
}

void define_note(struct emit *m, const struct my_table *t)
{
	size_t at = m->out->len - strlen("("); /* my_table_of_note() needs the parenthesis */
	struct my_table again;
	struct err why = {0};

	my_table_note(t, m->out);
	if (!buf_ok(m->out))
		return;
	int rc = my_table_of_note(slice_of(m->out->data + at, m->out->len - at), t->name, NULL, 0,
				  m->memory, &again, &why);
	if (rc != 1 && why.detail.number)
		emit_fail(m, why.detail.number, why.detail.state, "%s", why.text);
	else if (rc != 1)
		m->rc = err_set(m->e, rc ? rc : ERR_REFUSED,
				"the table's definition cannot be stored: %s", why.text);
	else if (t->partitions.n && !again.partitions.n)
		warn_unpartitioned(m);
}

void define_columns(struct emit *m, const struct my_table *t)
{
	uint32_t rowid = define_rowid(t);
	const struct my_key *primary = t->keys_n && t->keys[0].kind == MY_PRIMARY ? t->keys : NULL;
	bool said = primary && primary->parts_n == 1 && primary->parts[0].column == rowid;

	emit_put(m, "(");
	/* Omit MySQL's definition while 0.1.0 nodes run, which would not enforce it. */
	if (emit_ok(m) && m->function_limit != FUNCTION_LIMIT_RELEASED)
		define_note(m, t);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct my_column *c = &t->columns[i];
		emit_put(m, i ? "," : "");
		if (i == rowid) {
			EMIT(m, "$n INTEGER PRIMARY KEY", c->name);
			emit_put(m, c->flags & MY_AUTO_INCREMENT ? " AUTOINCREMENT" : "");
			emit_put(m, c->flags & MY_NOT_NULL ? " NOT NULL" : "");
			put_end(m, c);
			if (c->check.n && !t->legacy)
				define_check(m, t, c->name, c->check, " ");
		} else {
			define_column(m, t, c);
		}
	}
	if (primary && !said) {
		emit_put(m, rowid == UINT32_MAX ? ",PRIMARY KEY" : ",UNIQUE");
		define_parts(m, t, primary, false);
	}
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		put_foreign(m, t, &t->foreigns[i]);
	for (uint32_t i = 0; i < t->checks_n; i++)
		if (!t->checks[i].ignored)
			define_check(m, t, t->checks[i].name, t->checks[i].expression, ",");
	emit_put(m, ")");
}

struct slice define_joined(struct emit *m, struct slice table, struct slice name,
			   const char *suffix)
{
	size_t end = strlen(suffix), n = table.n + 1 + name.n + end;
	uint8_t *p = emit_memory(m, n);

	if (!p)
		return slice_str("");
	memcpy(p, table.p, table.n);
	p[table.n] = '.';
	memcpy(p + table.n + 1, name.p, name.n);
	memcpy(p + n - end, suffix, end);
	return slice_of(p, n);
}

void define_show(struct emit *m, size_t at, const struct my_column *c)
{
	struct typed t =
		convert_to_key(m, (struct typed){.term = term_take(m, at), .type = c->type});

	t = convert_to_text(m, convert_from_key(m, t));
	emit_term(m, my_type_binary(t.type) ? TERM(m, "'0x'||hex(%)", t) : t.term);
}

void define_duplicates(struct emit *m, size_t at, const struct my_key *key, struct slice table)
{
	/* The only form of SELECT that a definition may have (agent/store/run/define.h). */
	emit_wrap(m, at,
		  "SELECT count(my_fail(told)) FROM (SELECT '" CONDITION(
			  1062, "23000") "Duplicate entry "
					 "'''||substr(my_concat_ws('-',",
		  "),1,64)||''' for key '''||");
	emit_text(m, key->kind == MY_PRIMARY ? slice_str("PRIMARY") : key->name);
	EMIT(m, "||'''' AS told FROM $n", table);
}

static bool counts(const struct my_table *t, const struct my_column *c)
{
	/* In format 1, each ON UPDATE column is set by an UPDATE of its own. */
	return !(c->flags & (MY_STORED | MY_VIRTUAL | (t->legacy ? MY_NOW_ON_UPDATE : 0)));
}

static void put_row(struct emit *m, const struct my_table *t, const char *row)
{
	const char *between = "(";

	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!counts(t, &t->columns[i]))
			continue;
		emit_printf(m, "%s%s.", between, row);
		emit_name(m, t->columns[i].name);
		emit_put(m, my_type_text(t->columns[i].type) ? " COLLATE BINARY" : "");
		between = ",";
	}
	emit_put(m, ")");
}

/* In MySQL, an UPDATE that changes no value leaves the row's ON UPDATE timestamp as it was. */
void define_if_changed(struct emit *m, const struct my_table *t)
{
	bool any = false;

	for (uint32_t i = 0; i < t->columns_n; i++)
		any |= counts(t, &t->columns[i]);
	if (!any)
		return;
	emit_put(m, " AND ");
	put_row(m, t, "NEW");
	emit_put(m, " IS NOT ");
	put_row(m, t, "OLD");
}

/* Sets a column to the current time in each UPDATE that does not set it. */
static void define_touch(struct emit *m, const struct my_table *t, const struct my_column *c,
			 bool if_not_exists)
{
	const char *now = define_now(c->type);

	emit_put(m, "CREATE TRIGGER ");
	emit_put(m, if_not_exists ? "IF NOT EXISTS " : "");
	EMIT(m, "$n AFTER UPDATE ON $n WHEN NEW.$n IS OLD.$n AND NEW.$n",
	     define_joined(m, t->name, c->name, MARK_RULE), t->name, c->name, c->name, c->name);
	emit_printf(m, " IS NOT %s", now);
	/* This condition names the other columns, which 0.1.0 nodes then could not drop. */
	if (m->function_limit != FUNCTION_LIMIT_RELEASED)
		define_if_changed(m, t);
	EMIT(m, " BEGIN UPDATE $n SET $n", t->name, c->name);
	emit_printf(m, " = %s WHERE _rowid_ = NEW._rowid_; END", now);
	emit_end_statement(m);
}

void define_touches(struct emit *m, const struct my_table *t, bool if_not_exists)
{
	if (!t->legacy)
		rules_create(m, t, if_not_exists);
	for (uint32_t i = 0; i < t->columns_n && t->legacy; i++)
		if (t->columns[i].flags & MY_NOW_ON_UPDATE)
			define_touch(m, t, &t->columns[i], if_not_exists);
}

bool define_is_touch(const struct my_table *t, const struct catalog_trigger *trigger)
{
	struct slice name = trigger->name;

	return trigger->is_rule && slice_ends(name, MARK_RULE) && name.n > t->name.n &&
	       name.p[t->name.n] == '.' && my_name_eq(slice_of(name.p, t->name.n), t->name);
}

void define_drop_touches(struct emit *m, const struct my_table *t)
{
	if (!t->legacy)
		rules_drop(m, t);
	for (uint32_t i = 0; i < t->columns_n && t->legacy; i++) {
		if (!(t->columns[i].flags & MY_NOW_ON_UPDATE))
			continue;
		EMIT(m, "DROP TRIGGER IF EXISTS $n",
		     define_joined(m, t->name, t->columns[i].name, MARK_RULE));
		emit_end_statement(m);
	}
}

/* Stores the TIMESTAMP defaults that the statement gives in UTC, like the column's values. */
static void shift_defaults(struct emit *m, struct my_table *t, const struct ast *x)
{
	uint32_t i = x->kind == AST_COLUMN_DEF || x->kind == AST_ALTER_PART
			     ? my_table_column(t, x->text)
			     : UINT32_MAX;
	char text[MOMENT_TEXT_MAX];
	struct moment v;

	for (x = x->first; x; x = x->next) {
		if (i == UINT32_MAX) {
			shift_defaults(m, t, x);
		} else if (x->kind == AST_OPTION && x->word == W_DEFAULT &&
			   clock_shifts(m, &t->columns[i]) &&
			   moment_read(t->columns[i].value, &v)) {
			clock_to_utc(m, &v);
			t->columns[i].value = emit_keep(m, slice_of(text, moment_text(&v, text)));
		}
	}
}

static bool has_expressions(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (t->columns[i].generated.p || t->columns[i].check.n)
			return true;
	return t->checks_n > 0;
}

static void require_primary_key(struct emit *m, const struct my_table *t)
{
	const struct variables *v = m->c->session->variables;

	if (v->defaults.compat && variables_on(v, "sql_require_primary_key") &&
	    !(t->keys_n && t->keys[0].kind == MY_PRIMARY))
		emit_fail(m, 3750, "HY000",
			  "The table needs a primary key, because sql_require_primary_key is on");
}

void define_format(struct emit *m, struct my_table *t, const struct my_table *was, uint32_t **from,
		   bool legacy)
{
	uint16_t warned_of = 0;

	if (was && was->partitions.n && !t->partitions.n && !ast_option(m->statement, W_REMOVE))
		warn_unpartitioned(m);
	require_primary_key(m, t);
	shift_defaults(m, t, m->statement);
	my_table_set_legacy(t, legacy);
	my_table_set_exact(t, m->c->session->variables->defaults.corrected &&
				      (!was || !my_table_has_decimals(was, false) ||
				       my_table_has_decimals(was, true) ||
				       ast_option(m->statement, W_FORCE)));
	/* Only with mysql_compat is a foreign key's implicit index replaced by a later one. */
	for (uint32_t i = 0; i < t->keys_n; i++)
		t->keys[i].for_foreign &=
			m->c->session->applications && m->c->session->variables->defaults.compat;
	unindexed_check(m, t, was);
	t->revised = !legacy && m->c->session->applications &&
		     (!was || was->revised || !has_expressions(was));
	t->corrected = was && has_expressions(was) ? was->corrected
						   : m->c->session->variables->defaults.rejects;
	if (!legacy)
		hidden_update(m, t, from);
	t->revised &= has_expressions(t);
	t->corrected &= t->revised;
	my_table_set_tailored(t, !legacy && m->c->session->applications &&
					 (!was || !collate_substituted(was) ||
					  ast_option(m->statement, W_FORCE)));
	collate_require(m, t->collation);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		struct my_type type = t->columns[i].type;
		uint32_t old = was && was->legacy == legacy
				       ? my_table_column(was, t->columns[i].name)
				       : UINT32_MAX;
		if (my_type_text(type) && type.collation != warned_of &&
		    (old == UINT32_MAX || was->columns[old].type.collation != type.collation))
			collate_warn(m, warned_of = type.collation);
	}
}

void define_first_number(struct emit *m, const struct my_table *t, struct slice name)
{
	if (t->auto_increment <= 1 || my_table_numbered(t) == UINT32_MAX)
		return;
	EMIT(m, "INSERT INTO sqlite_sequence(name,seq) SELECT $t", name);
	emit_printf(m, ",%llu WHERE NOT EXISTS(SELECT 1 FROM sqlite_sequence WHERE name = ",
		    (unsigned long long)t->auto_increment - 1);
	EMIT(m, "$t)", name);
	emit_end_statement(m);
}

void define_table(struct emit *m, const struct my_table *t, bool if_not_exists, bool whole)
{
	emit_put(m, if_not_exists ? "CREATE TABLE IF NOT EXISTS " : "CREATE TABLE ");
	emit_name(m, t->name);
	define_columns(m, t);
	emit_end_statement(m);
	if (!whole)
		return;
	define_indexes(m, t, if_not_exists);
	define_touches(m, t, if_not_exists);
	define_first_number(m, t, t->name);
}

bool define_finds(struct emit *m, const struct ast *name)
{
	const struct catalog *c = emit_catalog(m, name);

	if (!c || catalog_table(c, name->text) || per_user_is(c, name->text))
		return c;
	emit_put(m, "ALTER TABLE ");
	emit_no_table(m, name->text);
	emit_put(m, " RENAME TO ");
	emit_no_table(m, name->text);
	emit_end_statement(m);
	return false;
}
