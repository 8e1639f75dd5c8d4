/* The rows of EVENTS, and SHOW CREATE EVENT. */
#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/event.h"
#include "agent/planner/show/schema.h"
#include "common/proto/privileges.h"

/* .p is NULL for the time 0. */
static struct slice time_text(struct emit *m, struct slice zone_name, int64_t time_s)
{
	struct zone *zone =
		time_s ? event_zone(m, zone_name.n ? zone_name : slice_str("UTC")) : NULL;
	char text[MOMENT_TEXT_MAX];

	if (!zone)
		return (struct slice){0};
	struct moment local = event_local(zone, time_s);
	zone_free(zone);
	return emit_keep(m, slice_of(text, moment_text(&local, text)));
}

/* 2 or '1:30' */
static struct slice interval_value(struct emit *m, const struct event *e)
{
	size_t at = m->out->len;

	EMIT(m, slice_has(e->unit, "_") ? "$t" : "$s", e->every);
	return emit_take(m, at);
}

/* With `must`, a user who may not see them gets an error, so that a dump does not omit them. */
static bool may_see(struct emit *m, const char *database, bool must)
{
	bool may = plan_privileges(m->c->session, database, slice_str("")) & PRIVILEGE_EVENT;

	if (!may && must)
		emit_fail(m, 1044, "42000",
			  "Access denied for user '%s' to database '%s': EVENT is needed",
			  m->c->session->user, database);
	return may;
}

void schema_event(struct schema_rows *r, const struct definition *d)
{
	struct emit *m = r->m;
	const struct variables *v = m->c->session->variables;
	const char *const statuses[] = {"ENABLED", "DISABLED",
					v->defaults.compat ? "REPLICA_SIDE_DISABLED"
							   : "SLAVESIDE_DISABLED"};
	const struct slice none = {0};
	/* With mysql_compat its two columns are TIMESTAMPs, which the query converts. */
	const struct slice own_zone = v->defaults.compat ? none : v->zone;
	struct event e;

	if (!may_see(m, r->catalog->database, r->wish->one_database != NULL) ||
	    !schema_may_query(r) || !event_read(d->view, d->sql, m->memory, &e) ||
	    (!r->event_states && !(r->event_states = event_states(m))))
		return;
	int64_t started_s = event_apply_state(&e, r->event_states, r->catalog->database);
	struct slice starts = time_text(m, e.time_zone, e.starts_s);
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, e.name);
	schema_text(r, definer_column(m, &e.attributes));
	schema_text(r, e.time_zone);
	schema_word(r, "SQL");
	schema_text(r, e.body);
	schema_word(r, e.every.n ? "RECURRING" : "ONE TIME");
	schema_text(r, e.every.n ? none : starts);
	schema_text(r, e.every.n ? interval_value(m, &e) : none);
	schema_text(r, e.every.n ? e.unit : none);
	schema_text(r, schema_modes(m, sql_mode_read(e.sql_mode, NULL)));
	schema_text(r, e.every.n ? starts : none);
	schema_text(r, time_text(m, e.time_zone, e.ends_s));
	schema_word(r, statuses[e.status]);
	schema_word(r, e.preserve ? "PRESERVE" : "NOT PRESERVE");
	schema_text(r, time_text(m, own_zone, e.attributes.created_s));
	schema_text(r, time_text(m, own_zone, e.altered_s));
	schema_text(r, time_text(m, e.time_zone, started_s));
	schema_text(r, e.comment);
	schema_number(r, 0);
	schema_word(r, collation_of(e.attributes.client)->charset);
	schema_word(r, collation_of(e.attributes.connection)->name);
	schema_word(r, collation_of(e.attributes.database)->name);
}

static struct slice statement_of(struct emit *m, const struct event *e)
{
	/* MariaDB knows only SLAVE, which MySQL 8.4 still accepts. */
	bool replica = m->c->session->variables->defaults.compat && !emit_is_dump(m);
	const char *const statuses[] = {"ENABLE", "DISABLE",
					replica ? "DISABLE ON REPLICA" : "DISABLE ON SLAVE"};
	struct slice starts = time_text(m, e->time_zone, e->starts_s);
	size_t at = m->out->len;

	EMIT(m, "CREATE $sEVENT $n ON SCHEDULE ", definer_clause(m, &e->attributes), e->name);
	if (e->every.n)
		EMIT(m, "EVERY $s $s STARTS $t", interval_value(m, e), e->unit, starts);
	else
		EMIT(m, "AT $t", starts);
	if (e->ends_s)
		EMIT(m, " ENDS $t", time_text(m, e->time_zone, e->ends_s));
	emit_printf(m, " ON COMPLETION %sPRESERVE %s", e->preserve ? "" : "NOT ",
		    statuses[e->status]);
	if (e->comment.n) {
		emit_put(m, " COMMENT ");
		if (sql_mode_read(e->sql_mode, NULL) & MODE_NO_BACKSLASH_ESCAPES)
			buf_put_quoted(m->out, '\'', e->comment);
		else
			my_text_print(e->comment, m->out);
	}
	EMIT(m, " DO $s", e->body);
	return emit_take(m, at);
}

void schema_show_event(struct emit *m, const struct ast *name)
{
	const struct catalog *c = emit_catalog(m, name);
	const struct definition *d = c ? catalog_routine(c, W_EVENT, name->text) : NULL;
	struct event e;

	if (!c || !may_see(m, c->database, true))
		return;
	if (!d || !event_read(d->view, d->sql, m->memory, &e)) {
		emit_fail(m, 1539, "HY000", "Unknown event '%.*s'", (int)name->text.n,
			  (const char *)name->text.p);
		return;
	}
	json_t *states = m->c->session->describes ? NULL : event_states(m);
	event_apply_state(&e, states, c->database);
	json_decref(states);
	struct slice text = statement_of(m, &e);

	EMIT(m, "SELECT $t AS Event,$t AS sql_mode,$t AS time_zone,$t AS `Create Event`,", e.name,
	     schema_modes(m, sql_mode_read(e.sql_mode, NULL)), e.time_zone, text);
	emit_printf(m,
		    "'%s' AS character_set_client,'%s' AS collation_connection,'%s' AS `Database "
		    "Collation`",
		    schema_client_charset(&e.attributes, text),
		    collation_of(e.attributes.connection)->name,
		    collation_of(e.attributes.database)->name);
	emit_end_statement(m);
}
