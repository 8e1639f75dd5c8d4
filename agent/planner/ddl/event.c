#include "agent/planner/ddl/event.h"

#include "agent/planner/ddl/definer.h"
#include "agent/planner/expr/resolve.h"
#include "agent/planner/routine/code.h"
#include "agent/planner/routine/results.h"
#include "common/json.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/parse.h"
#include "common/utf8.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#define NAME(s) (int)((s).n < 192 ? (s).n : 192), (const char *)(s).p
#define INTERVAL_MAX 1000000000
#define IS_PAST "Event execution time is in the past"

/* The columns of evaluate(). */
enum { NOW, RANDOM, AT, EVERY, STARTS, ENDS, VALUES_N };
static const enum word clauses[] = {[AT] = W_AT, W_EVERY, W_STARTS, W_ENDS};

/* --- the state --- */

json_t *event_states(struct emit *m)
{
	static const struct ast request = {.kind = AST_EVENT, .at = RESULTS_EVENTS};
	const struct results *results = m->c->session->results;

	for (uint32_t i = 0; results && i < results->n; i++) {
		if (results->all[i].at != RESULTS_EVENTS)
			continue;
		struct slice text = results->all[i].value.s;
		json_t *states = json_loadb((const char *)text.p, text.n, 0, NULL);
		if (!states)
			emit_fail(m, 1037, "HY001", "Out of memory for the states of events");
		return states;
	}
	if (!m->wanted)
		m->wanted = &request;
	return NULL;
}

int64_t event_apply_state(struct event *e, const json_t *states, const char *database)
{
	char key[SQL_NAMESPACE_MAX + EVENT_ID_BYTES], version[EVENT_VERSION_BYTES];

	snprintf(key, sizeof key, "%s:%.16s", database, (const char *)e->id.p);
	for (char *p = key; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	const json_t *state = json_object_get(states, key);
	event_version(e, version);
	if (!state && e->status == EVENT_ENABLED)
		e->status = EVENT_REPLICA_DISABLED;
	else if (strcmp(json_field_text(state, "completed"), version) == 0)
		e->status = EVENT_DISABLED;
	return json_field_int(state, "started");
}

struct zone *event_zone(struct emit *m, struct slice name)
{
	struct zone *zone = zone_find(name);

	if (!zone)
		emit_fail(m, 1298, "HY000",
			  "Unknown or incorrect time zone: '%.*s'; install tzdata on every node",
			  NAME(name));
	return zone;
}

/* --- the schedule --- */

static void evaluate(struct emit *m, const struct ast *x)
{
	const struct ast now = {.kind = AST_CALL, .text = slice_str("UNIX_TIMESTAMP")};

	m->d->kind = PLAN_SET;
	m->d->evaluates = true;
	emit_put(m, "SELECT CAST(");
	emit_value(m, &now);
	emit_put(m, " AS INTEGER),lower(hex(randomblob(8)))");
	for (int i = AT; i < VALUES_N; i++) {
		const struct ast *clause = ast_option(x, clauses[i]);
		emit_put(m, ",ifnull(CAST(");
		if (clause)
			emit_term(m, convert_to_text(m, resolve(m, clause->first)).term);
		else
			emit_put(m, "NULL");
		emit_put(m, " AS TEXT),'NULL')");
	}
	emit_end_statement(m);
}

/* 0: it is invalid. */
static int64_t time_of(const struct zone *zone, struct slice text)
{
	struct moment local;

	if (!moment_read(text, &local) || moment_days(&local) < 0)
		return 0;
	int64_t time_s = event_utc(moment_without_offset(text).n < text.n ? NULL : zone, &local);
	return time_s > 0 && time_s <= EVENT_TIME_MAX_S ? time_s : 0;
}

static void take_interval(struct emit *m, struct event *e, struct slice text, const char *unit)
{
	char normal[INTERVAL_TEXT_MAX];
	bool compound = strchr(unit, '_');
	double count = compound ? 1 : round(number_of_text(text));
	struct interval by = {0};

	snprintf(normal, sizeof normal, "%.0f", fmin(fmax(count, 0), INTERVAL_MAX));
	bool valid = interval_read(compound ? text : slice_str(normal), unit, &by);
	if (strstr(unit, "MICROSECOND"))
		emit_fail(m, 1235, "42000", "An event's interval cannot be in microseconds");
	else if (slice_is(text, "NULL") || (compound && !valid))
		emit_fail(m, 1525, "HY000", "Incorrect INTERVAL value: '%.*s'", NAME(text));
	else if (count > INTERVAL_MAX || (by.months <= 0 && by.us <= 0))
		emit_fail(m, 1542, "HY000", "INTERVAL is either not positive or too big");
	else
		interval_text(&by, unit, normal);
	e->every = emit_keep(m, slice_str(normal));
	e->unit = slice_str(unit);
}

static void take_schedule(struct emit *m, const struct ast *x, const struct returned *values,
			  const struct zone *zone, struct event *e)
{
	const struct ast *every = ast_option(x, W_EVERY);
	int first = every ? STARTS : AT;

	e->every = e->unit = slice_str("");
	if (every)
		take_interval(m, e, values[EVERY].value.s, word_text(every->first->next->word));
	e->starts_s =
		ast_option(x, clauses[first]) ? time_of(zone, values[first].value.s) : e->altered_s;
	e->ends_s = time_of(zone, values[ENDS].value.s);
	if (!e->starts_s)
		emit_fail(m, 1525, "HY000", "Incorrect %s value: '%.*s'", word_text(clauses[first]),
			  NAME(values[first].value.s));
	else if (ast_option(x, W_ENDS) && e->ends_s <= e->starts_s)
		emit_fail(m, 1543, "HY000", "ENDS is either invalid or before STARTS");
}

/* false: the event is over, and must not be stored. */
static bool take_times(struct emit *m, const struct ast *x, const struct returned *values,
		       struct event *e)
{
	bool schedules = ast_option(x, W_AT) || ast_option(x, W_EVERY);
	bool enables = ast_option(x, W_ENABLE) && e->status != EVENT_ENABLED;
	struct value name;

	e->status = ast_option(x, W_ENABLE)    ? EVENT_ENABLED
		    : ast_option(x, W_DISABLE) ? EVENT_DISABLED
		    : ast_option(x, W_REPLICA) ? EVENT_REPLICA_DISABLED
					       : e->status;
	if (!schedules && !enables)
		return true;
	e->enabled_s = e->altered_s;
	if (schedules && variables_get(m->c->session->variables, slice_str("time_zone"), &name)) {
		struct zone *zone = event_zone(m, e->time_zone = emit_keep(m, name.s));
		take_schedule(m, x, values, zone, e);
		zone_free(zone);
	}
	int64_t last_s = e->every.n ? e->ends_s : e->starts_s;
	if (!last_s || last_s >= e->altered_s)
		return true;
	if (schedules && !e->preserve)
		return false;
	if (e->status == EVENT_ENABLED) {
		e->status = EVENT_DISABLED;
		emit_note(m, 1544, IS_PAST ". Event has been disabled");
	}
	return true;
}

/* --- the other clauses --- */

/* SIZE_MAX: it is not UTF-8. */
static size_t characters_of(struct slice text)
{
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += (text.p[i] & 0xc0) != 0x80;
	return utf8_sound(text) == text.n ? n : SIZE_MAX;
}

static void take_name(struct emit *m, const struct ast *x, const struct catalog *c, struct event *e)
{
	const struct ast *rename = ast_option(x, W_RENAME), *name = rename ? rename->first : x;
	struct slice database =
		rename && name->first ? name->first->text : slice_str(m->c->session->database);

	if (rename || x->word == W_CREATE)
		e->name = name->text;
	if (!e->name.n || slice_ends(e->name, " ") || memchr(e->name.p, 0, e->name.n))
		emit_fail(m, 1458, "42000", "Incorrect routine name '%.*s'", NAME(e->name));
	else if (characters_of(e->name) > 64)
		emit_fail(m, 1059, "42000", "Identifier name '%.*s' is too long", NAME(e->name));
	else if (rename && database.n && !slice_is(database, c->database))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'moving an event to another "
			  "database'; drop it and create it there");
	else if (rename && my_name_eq(e->name, x->text))
		emit_fail(m, 1551, "HY000", "Same old and new event name");
	else if (rename && catalog_routine(c, W_EVENT, e->name))
		emit_fail(m, 1537, "HY000", "Event '%.*s' already exists", NAME(e->name));
}

/* Without the marks of executable comments, since a dump puts the whole event into one. */
static struct slice body_of(struct emit *m, const struct ast *body)
{
	struct lexer l = lexer_of(slice_of(m->sql.p, body->at + body->n),
				  emit_has_mode(m, MODE_NO_BACKSLASH_ESCAPES));
	const uint8_t *copied = m->sql.p + body->at;
	size_t from = m->out->len;

	while (emit_ok(m)) {
		const struct lexer before = l;
		struct lexeme t = lexer_next(&l);
		if (t.kind == LEXEME_END || t.kind == LEXEME_BAD)
			break;
		struct slice gap = slice_of(before.p, (size_t)(t.text.p - before.p));
		emit_spend(m, 1);
		if (gap.p > copied &&
		    (l.executable != before.executable || slice_has(gap, "/*!"))) {
			EMIT(m, "$s ", slice_of(copied, (size_t)(gap.p - copied)));
			copied = t.text.p;
		}
	}
	emit_slice(m, slice_of(copied, (size_t)(l.end - copied)));
	return emit_take(m, from);
}

/* Compiles it as a run will. */
static void check_body(struct emit *m, const struct catalog *c, const struct event *e)
{
	struct parse_options o = {.modes = m->modes, .version = LEXER_VERSION};
	size_t from = m->out->len, at = 0;
	struct ast *x = NULL;
	struct code code;

	emit_put(m, "CREATE PROCEDURE block() ");
	event_print_block(e, m->out);
	struct slice text = emit_take(m, from);
	if (!emit_ok(m))
		return;
	int rc = parse_statement(text, &o, &at, m->memory, &x, m->e);
	m->rc = rc < 0 ? rc : code_new(&code, x, c->database, c->collation, m->memory, m->e);
}

static void take_clauses(struct emit *m, const struct ast *x, const struct catalog *c,
			 struct event *e)
{
	const struct ast *body = ast_option(x, W_DO), *comment = ast_option(x, W_COMMENT),
			 *preserve = ast_option(x, W_PRESERVE);
	int64_t created_s = x->word == W_CREATE ? e->altered_s : e->attributes.created_s;

	take_name(m, x, c, e);
	if (body) {
		e->body = body_of(m, body);
		e->sql_mode = emit_keep(m, m->c->session->variables->modes_text);
		e->attributes = definer_attributes(m, c, x);
		check_body(m, c, e);
	} else if (!m->c->session->admin || ast_option(x, W_DEFINER)) {
		/* Unlike in MySQL, a user's code does not get the privileges of an admin who only
		 * enables it. */
		e->attributes.definer = definer_of(m, x);
	}
	e->attributes.created_s = created_s;
	if (!e->attributes.definer)
		emit_fail(m, 1449, "HY000", "This session's account cannot be a DEFINER; name one");
	if (preserve)
		e->preserve = !(preserve->flags & AST_F_NOT);
	if (comment)
		e->comment = comment->text;
	if (characters_of(e->comment) > 2048)
		emit_fail(m, 3507, "HY000",
			  "An event's comment must be text of at most 2048 characters");
}

/* --- statements --- */

static void put_drop(struct emit *m, const struct definition *old)
{
	EMIT(m, "DROP VIEW $n", old->view);
	emit_end_statement(m);
}

static void put_create(struct emit *m, const struct event *e)
{
	emit_put(m, "CREATE VIEW ");
	event_print_view(e->name, m->out);
	emit_put(m, " AS SELECT " MARK_ROUTINE);
	attributes_write(&e->attributes, m->out);
	emit_put(m, "1 AS format");
#define PUT_TEXT(name) EMIT(m, ",$t AS " #name, e->name);
#define PUT_NUMBER(name) emit_printf(m, ",'%" PRId64 "' AS " #name, e->name);
	EVENT_FIELDS(PUT_TEXT, PUT_NUMBER)
	emit_end_statement(m);
}

/* The leader reports the error, unless it has newer definitions than this node. */
static void refuse_at_leader(struct emit *m, bool exists, struct slice name)
{
	struct err e;

	if (exists)
		my_refuse(&e, 1537, "HY000", "Event '%.*s' already exists", NAME(name));
	else
		my_refuse(&e, 1539, "HY000", "Unknown event '%.*s'", NAME(name));
	emit_put(m, "DROP VIEW ");
	emit_stand_in(m, &e);
	emit_end_statement(m);
}

/* `old` may be NULL. NULL: no memory. */
static struct event_change *begin_change(struct emit *m, const struct definition *old)
{
	struct event_change *change = emit_memory(m, sizeof *change);

	m->d->defines = true;
	if (change && old && event_read(old->view, old->sql, m->memory, &change->event))
		event_version(&change->event, change->revokes);
	return change;
}

static void define(struct emit *m, const struct ast *x, const struct catalog *c,
		   const struct definition *old, const struct returned *values)
{
	struct event_change *change = begin_change(m, old);

	if (!change)
		return;
	struct event *e = &change->event;
	if (x->word == W_CREATE) {
		*e = (struct event){.id = e->id.n ? e->id : values[RANDOM].value.s,
				    .comment = slice_str("")};
	} else if (!change->revokes[0]) {
		refuse_at_leader(m, false, x->text);
		return;
	} else {
		json_t *states = event_states(m);
		if (!states)
			return;
		event_apply_state(e, states, c->database);
		json_decref(states);
	}
	e->altered_s = values[NOW].value.i;
	e->nonce = values[RANDOM].value.s;
	take_clauses(m, x, c, e);
	bool stays = take_times(m, x, values, e);
	if (!stays && x->word == W_ALTER)
		emit_fail(m, 1589, "HY000",
			  IS_PAST " and ON COMPLETION NOT PRESERVE is set. The event was not "
				  "changed. Specify a time in the future.");
	if (!emit_ok(m))
		return;
	m->d->event = change;
	if (old)
		put_drop(m, old);
	if (stays) {
		event_version(e, change->approves);
		put_create(m, e);
	} else {
		emit_note(m, 1588,
			  IS_PAST " and ON COMPLETION NOT PRESERVE is set. The event was dropped "
				  "immediately after creation.");
		m->d->kind = old ? PLAN_WRITE : PLAN_NOTHING;
	}
}

void plan_event(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;
	const struct catalog *c = emit_catalog(m, x);
	const struct definition *old = c ? catalog_routine(c, W_EVENT, x->text) : NULL;
	const struct returned *values = results_evaluated(s->results);

	if (!c)
		return;
	if (!s->applications) {
		emit_fail(m, 1235, "42000",
			  "%s EVENT needs feature level 4; upgrade all nodes (see 'drover status')",
			  word_text(x->word));
	} else if (s->describes || s->dynamic || s->params_n) {
		emit_fail(m, 1295, "HY000",
			  "This command is not supported in the prepared statement protocol yet");
	} else if (old && x->flags & AST_F_IF_NOT_EXISTS) {
		emit_note(m, 1537, "Event '%.*s' already exists", NAME(x->text));
		m->d->kind = PLAN_NOTHING;
	} else if (old && x->word == W_CREATE && !(x->flags & AST_F_OR_REPLACE)) {
		refuse_at_leader(m, true, x->text);
	} else if (!values) {
		evaluate(m, x);
	} else {
		define(m, x, c, old, values);
	}
}

void plan_drop_event(struct emit *m, const struct ast *x)
{
	const struct ast *name = x->first;
	const struct catalog *c = emit_catalog(m, name);
	const struct definition *old = c ? catalog_routine(c, W_EVENT, name->text) : NULL;

	if (old) {
		m->d->event = begin_change(m, old);
		put_drop(m, old);
	} else if (c && x->flags & AST_F_IF_EXISTS) {
		emit_note(m, 1305, "Event %.*s does not exist", NAME(name->text));
		m->d->kind = PLAN_NOTHING;
	} else if (c) {
		refuse_at_leader(m, false, name->text);
	}
}
