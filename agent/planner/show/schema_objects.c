/* The rows of VIEWS and TRIGGERS, and SHOW CREATE TRIGGER. */
#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/per_user.h"
#include "agent/planner/show/schema.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

struct slice schema_modes(struct emit *m, unsigned modes)
{
	size_t at = m->out->len;

	sql_mode_write(emit_shows_all(m) ? modes & ~(unsigned)MODE_NO_AUTO_CREATE_USER : modes,
		       m->out);
	return m->out->len > at ? emit_take(m, at) : slice_str("");
}

const char *schema_client_charset(const struct attributes *a, struct slice text)
{
	const char *charset = a->client ? collation_of(a->client)->charset : "utf8mb4";
	uint8_t beyond = strcmp(charset, "utf8mb3") == 0 ? 0xf0 : 0x80;

	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] >= beyond)
			return "utf8mb4";
	return charset;
}

/* Only the definer, and those who may use SHOW CREATE VIEW, see the text. */
static void put_definition(struct schema_rows *r, const struct my_table *view, struct slice text)
{
	const struct plan_session *s = r->m->c->session;
	const char *definer = view->attributes.definer;
	uint32_t needed = PRIVILEGE_SHOW_VIEW | PRIVILEGE_SELECT;
	bool permitted =
		(plan_privileges(s, r->catalog->database, view->name) & needed) == needed ||
		(definer && s->account && strcmp(definer, s->account) == 0);

	if (!schema_next(r))
		return;
	if (!permitted && !s->variables->defaults.rejects)
		emit_warning(r->m, 1142,
			     "The definition of the view '%.*s' needs SHOW VIEW (it is empty with "
			     "mysql_checks = reject)",
			     (int)view->name.n, (const char *)view->name.p);
	emit_text(r->m, permitted || !s->variables->defaults.rejects ? text : slice_str(""));
}

void schema_views(struct schema_rows *r, const struct catalog_table *t)
{
	const struct attributes *a = &t->table.attributes;
	const char *check = NULL;
	struct view_base base;

	if (!t->table.is_view)
		return;
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, t->table.name);
	put_definition(r, &t->table, t->ours ? view_query(&t->table, &check) : t->sql);
	schema_word(r, check ? check : "NONE");
	schema_word(r, t->ours && view_base(r->m, r->catalog, &t->table, VIEW_ANY, &base) ? "YES"
											  : "NO");
	schema_text(r, definer_column(r->m, a));
	schema_word(r, definer_shows_invoker(r->m, a) ? "INVOKER" : "DEFINER");
	schema_word(r, schema_client_charset(a, t->sql));
	schema_word(r, collation_of(view_text_of(&t->table).collation)->name);
	schema_word(r, attributes_algorithm(a->algorithm));
}

struct listed_object {
	const struct catalog_trigger *stored;
	const char *time, *event; /* "" for a trigger in SQLite's dialect */
	unsigned rank;		  /* of both, in the order of the list */
	struct slice statement, modes, created;
	const char *client, *connection, *database;
};

/* A dump sets the sql_mode before it creates a trigger, so one in SQLite's dialect gets the mode in
 * which its text is taken as it is. */
static struct listed_object listed_of(struct emit *m, const struct catalog *c,
				      const struct catalog_trigger *stored)
{
	const struct attributes *a = &stored->attributes;
	struct listed_object l = {
		.stored = stored,
		.time = "",
		.event = "",
		.statement = stored->sql,
		.modes = slice_str("ANSI_QUOTES,NO_BACKSLASH_ESCAPES,SQLITE"),
		.client = schema_client_charset(a, stored->sql),
		.connection = "utf8mb4_bin",
		.database = collation_of(a->database ? a->database : c->collation)->name};
	time_t created = a->created_s;
	struct trigger t;
	char text[40];
	struct tm tm;

	if (!trigger_read(m, stored, &t))
		return l;
	l.time = word_text(t.time);
	l.event = word_text(t.event);
	l.rank = (t.event == W_INSERT ? 0 : t.event == W_UPDATE ? 2 : 4) + (t.time == W_AFTER);
	l.statement = slice_from(t.sql, t.body->at);
	l.modes = schema_modes(m, t.modes);
	if (t.collation)
		l.connection = collation_of(t.collation)->name;
	if (created && gmtime_r(&created, &tm))
		l.created =
			emit_keep(m, slice_of(text, strftime(text, sizeof text, "%F %T.00", &tm)));
	return l;
}

/* SQLite fires the newest trigger first. */
static int by_firing(const void *a, const void *b)
{
	const struct listed_object *x = a, *y = b;

	if (x->rank != y->rank)
		return x->rank < y->rank ? -1 : 1;
	return (x->stored < y->stored) - (x->stored > y->stored);
}

static void put_trigger(struct schema_rows *r, const struct listed_object *l, uint32_t order)
{
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, l->stored->name);
	schema_word(r, l->event);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, l->stored->table);
	schema_number(r, order);
	schema_skip(r, 1);
	schema_text(r, l->statement);
	schema_word(r, "ROW");
	schema_word(r, l->time);
	schema_skip(r, 2);
	schema_word(r, "OLD");
	schema_word(r, "NEW");
	schema_text(r, l->created);
	schema_text(r, l->modes);
	schema_text(r, definer_column(r->m, &l->stored->attributes));
	schema_word(r, l->client);
	schema_word(r, l->connection);
	schema_word(r, l->database);
}

static bool is_listed(const struct catalog_trigger *trigger, const struct catalog_table *t)
{
	return !trigger->is_rule && my_name_eq(trigger->table, t->table.name);
}

void schema_triggers(struct schema_rows *r, const struct catalog_table *t)
{
	const struct catalog *c = r->catalog;
	uint32_t n = 0;

	for (uint32_t i = 0; i < c->triggers_n; i++)
		n += is_listed(&c->triggers[i], t);
	struct listed_object *all = n ? emit_memory(r->m, n * sizeof *all) : NULL;
	if (!all)
		return;
	for (uint32_t i = 0, k = 0; i < c->triggers_n; i++)
		if (is_listed(&c->triggers[i], t))
			all[k++] = listed_of(r->m, c, &c->triggers[i]);
	qsort(all, n, sizeof *all, by_firing);
	for (uint32_t i = 0, order = 0; i < n; i++) {
		order = i && all[i].rank == all[i - 1].rank ? order + 1 : 1;
		put_trigger(r, &all[i], order);
	}
}

void schema_show_trigger(struct emit *m, const struct ast *name)
{
	const struct catalog *c = emit_catalog(m, name);
	const struct catalog_trigger *t = NULL;

	if (!c)
		return;
	struct slice stored = per_user_trigger(m, c, name->text, false);
	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].name, stored))
			t = &c->triggers[i];
	if (!t || t->is_rule || per_user_hides(m, t->table)) {
		emit_fail(m, 1360, "HY000", "Trigger does not exist");
		return;
	}

	struct listed_object l = listed_of(m, c, t);
	size_t at = m->out->len;
	if (l.time[0])
		EMIT(m, "CREATE $sTRIGGER $n $s $s ON $n FOR EACH ROW ",
		     definer_clause(m, &t->attributes), t->name, slice_str(l.time),
		     slice_str(l.event), t->table);
	emit_slice(m, l.statement);
	EMIT(m, "SELECT $t AS `Trigger`,$t AS sql_mode,$t AS `SQL Original Statement`,", t->name,
	     l.modes, emit_take(m, at));
	emit_printf(m,
		    "'%s' AS character_set_client,'%s' AS collation_connection,'%s' AS `Database "
		    "Collation`,",
		    l.client, l.connection, l.database);
	EMIT(m, l.created.p ? "$t AS Created" : "NULL AS Created", l.created);
	emit_end_statement(m);
}
