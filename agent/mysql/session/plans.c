#include "agent/mysql/session/plans.h"

#include "agent/mysql/session/session.h"
#include "agent/planner/context/param.h"
#include "agent/planner/translate/fallback.h"
#include "common/allowance.h"
#include "common/mysql/number.h"
#include "common/mysql/zone_notes.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NUMBERED_PARAMS_MAX 1000

/* Whose definitions a plan was resolved with. */
struct origin {
	char database[SQL_NAMESPACE_MAX]; /* "": it needed none */
	uint64_t namespace, group, index;
};

/* One piece of memory: the columns, the texts that they point to, and the other texts. */
struct cached_plan {
	struct plan d;			  /* without memory of its own */
	char database[SQL_NAMESPACE_MAX]; /* the session's */
	struct origin origin;
	size_t end;	      /* the statement's, in the text */
	bool plain_backslash; /* how the text goes on */
	struct slice text, settings, sql;
	struct plan_note note; /* the warning of a statement that falls back to SQLite */
	size_t columns_bytes;  /* with their texts */
	struct plan_column columns[];
};

static uint64_t mix(uint64_t h, uint64_t word)
{
	h = (h ^ word) * 0x9e3779b97f4a7c15u;
	return h ^ h >> 32;
}

static uint64_t hash_of(struct slice text)
{
	uint64_t h = text.n, word;

	for (; text.n >= 8; text = slice_of(text.p + 8, text.n - 8)) {
		memcpy(&word, text.p, 8);
		h = mix(h, word);
	}
	word = 0;
	if (text.n)
		memcpy(&word, text.p, text.n);
	return mix(h, word);
}

/* --- using --- */

static struct origin origin_of(const struct catalog *c)
{
	struct origin o = {.namespace = c->namespace, .group = c->group, .index = c->index};

	memcpy(o.database, c->database, sizeof o.database);
	return o;
}

static bool is_good(const struct cached_plan *p, struct slice sql, const struct plan_context *c)
{
	const struct plan_session *s = c->session;
	const struct origin *o = &p->origin;

	if (!slice_eq(p->text, sql) || strcmp(p->database, s->database) != 0 ||
	    !slice_eq(p->settings, buf_slice(&s->variables->settings)))
		return false;
	if (p->d.needs && p->d.needs & plan_denied(s, p->d.needs_in))
		return false;
	for (uint32_t i = 0; i < s->params_n; i++)
		if ((p->d.text_params & plan_param_bit(i) && !params_suits_text(&s->params[i])) ||
		    (p->d.number_params & plan_param_bit(i) &&
		     !params_suits_number(&s->params[i])) ||
		    (p->d.sum_params & plan_param_bit(i) && !params_suits_sum(&s->params[i])) ||
		    (p->d.zero_free_params & plan_param_bit(i) &&
		     params_is_text_with_zero(&s->params[i])))
			return false;
	if (!o->database[0])
		return true;
	const struct catalog *now = c->catalog(c->ctx, o->database);
	return now && now->index == o->index && now->namespace == o->namespace &&
	       now->group == o->group;
}

/* A slice of one piece of memory, in a copy of that. */
static void move(struct slice *s, const void *from, void *to)
{
	if (s->n)
		s->p = (uint8_t *)to + (s->p - (const uint8_t *)from);
}

static void move_columns(struct plan_column *columns, uint32_t n, const void *from)
{
	for (uint32_t i = 0; i < n; i++) {
		move(&columns[i].name, from, columns);
		move(&columns[i].original, from, columns);
		move(&columns[i].table, from, columns);
		move(&columns[i].original_table, from, columns);
		move(&columns[i].database, from, columns);
	}
}

static bool use(const struct cached_plan *p, struct plan *d)
{
	plan_clear(d);
	struct buf sql = d->sql, names = d->names;
	struct ast_memory memory = d->memory;

	*d = p->d;
	d->sql = sql;
	d->names = names;
	d->memory = memory;
	buf_append(&d->sql, p->sql.p, p->sql.n);
	if (p->columns_bytes && (d->columns = ast_allocate(&d->memory, p->columns_bytes))) {
		memcpy(d->columns, p->columns, p->columns_bytes);
		move_columns(d->columns, d->columns_n, p->columns);
	}
	if (p->note.number) {
		if (!(d->notes = ast_allocate(&d->memory, sizeof *d->notes + p->note.text.n)))
			return false;
		*d->notes = p->note;
		d->notes->text.p = memcpy(d->notes + 1, p->note.text.p, p->note.text.n);
	}
	return buf_ok(&d->sql) && (d->columns || !p->columns_bytes);
}

/* --- keeping --- */

static size_t texts_of(const struct plan_column *c)
{
	return c->name.n + c->original.n + c->table.n + c->original_table.n + c->database.n;
}

static void put(struct slice *s, uint8_t **at)
{
	if (s->n)
		memcpy(*at, s->p, s->n);
	s->p = *at;
	*at += s->n;
}

static struct cached_plan *plan_new(const struct plan *d, struct slice text,
				    const struct plan_session *s)
{
	struct slice settings = buf_slice(&s->variables->settings);
	struct plan_note note = d->notes ? *d->notes : (struct plan_note){0};
	size_t columns_bytes = d->columns_n * sizeof *d->columns;

	for (uint32_t i = 0; i < d->columns_n; i++)
		columns_bytes += texts_of(&d->columns[i]);
	size_t size = sizeof(struct cached_plan) + columns_bytes + text.n + settings.n +
		      d->sql.len + note.text.n;
	struct cached_plan *p = size <= PLAN_BYTES_MAX ? malloc(size) : NULL;
	if (!p)
		return NULL;
	*p = (struct cached_plan){.d = *d,
				  .text = text,
				  .settings = settings,
				  .sql = buf_slice(&d->sql),
				  .note = note,
				  .columns_bytes = columns_bytes};
	memcpy(p->database, s->database, strlen(s->database) + 1);
	p->d.memory = (struct ast_memory){0};
	p->d.columns = NULL;
	p->d.notes = NULL;
	if (d->columns_n)
		memcpy(p->columns, d->columns, d->columns_n * sizeof *d->columns);
	uint8_t *at = (uint8_t *)(p->columns + d->columns_n);
	for (uint32_t i = 0; i < d->columns_n; i++) {
		put(&p->columns[i].name, &at);
		put(&p->columns[i].original, &at);
		put(&p->columns[i].table, &at);
		put(&p->columns[i].original_table, &at);
		put(&p->columns[i].database, &at);
	}
	put(&p->text, &at);
	put(&p->settings, &at);
	put(&p->sql, &at);
	put(&p->note.text, &at);
	return p;
}

/* --- all of them --- */

/* The text's place, or the one that it may take. */
static struct plans_row *row_of(struct plans *all, uint64_t hash)
{
	struct plans_row *rows = &all->rows[hash % (PLANS_MAX / PLANS_WAYS) * PLANS_WAYS];
	struct plans_row *oldest = rows;

	for (size_t i = 0; i < PLANS_WAYS; i++) {
		if (rows[i].plan && rows[i].hash == hash)
			return &rows[i];
		if (rows[i].used < oldest->used)
			oldest = &rows[i];
	}
	return oldest;
}

/* Sees which tables the planner asks for. */
struct watch {
	const struct plan_context *c;
	struct origin origin;
	bool several;
	const struct plan *d;
	bool unchecked; /* it asked for a database whose tables the statement does not read */
};

static const struct catalog *watch(void *ctx, const char *database)
{
	struct watch *w = ctx;
	const struct catalog *found = w->c->catalog(w->c->ctx, database);

	if (found) {
		struct origin o = origin_of(found);
		w->several |= w->origin.database[0] && strcmp(w->origin.database, o.database) != 0;
		w->origin = o;
		const char *first = w->d->database[0] ? w->d->database : w->c->session->database;
		w->unchecked |= !w->d->names_tables || (strcasecmp(first, database) != 0 &&
							!plan_source(w->d, slice_str(database)));
	}
	return found;
}

static bool seen_before(struct plans *all, uint64_t hash)
{
	uint64_t *at = &all->seen[hash % PLANS_SEEN_MAX];
	bool seen = *at == hash;

	*at = hash;
	return seen;
}

/* Appends this node's rules to the statements that use named time zones. The session's writes and
 * reads then agree, whichever node executes them. Definitions that are stored as text get none. */
static int carry_zones(struct plan *d, struct err *e)
{
	struct buf sql;
	size_t from = 0;

	if (!d->sql.len || (!d->has_zone && !memmem(d->sql.data, d->sql.len, "_tz(", 4)))
		return 1;
	buf_init(&sql, PLAN_SQL_BYTES_MAX);
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct slice one = slice_of(d->sql.data + from, d->ends[i] - from);
		struct lexer l = lexer_of(one, true);
		struct token verb = lexer_next(&l);
		if (token_in(&verb, "CREATE ALTER"))
			buf_append(&sql, one.p, one.n);
		else
			zone_notes_add(one, &sql);
		from = d->ends[i];
		d->ends[i] = sql.len;
	}
	buf_done(&d->sql);
	d->sql = sql;
	if (buf_ok(&sql))
		return 1;
	d->statements_n = 0;
	return err_set(e, ERR_LIMIT, "the statement is too large");
}

/* Writes ?N as a plain ? wherever that means the same. SQLite searches a list for each numbered
 * parameter, which takes seconds for the thousands of a bulk INSERT. */
static void drop_param_numbers(struct plan *d)
{
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct lexer l = lexer_of(plan_statement(d, i), true);
		int64_t highest = 0;
		for (struct token t;
		     (t = lexer_next(&l)).kind != TOKEN_END && t.kind != TOKEN_BAD;) {
			if (t.kind != TOKEN_PARAM)
				continue;
			if (t.text.p[0] != '?' || t.text.n == 1)
				break;
			int64_t number = number_read_int(slice_of(t.text.p + 1, t.text.n - 1));
			if (number == highest + 1)
				memset(d->sql.data + (t.text.p - d->sql.data) + 1, ' ',
				       t.text.n - 1);
			highest = number > highest ? number : highest;
		}
	}
}

static int translate(struct plan *d, struct lexer *l, const struct plan_context *c, struct err *e)
{
	size_t end = 0;
	int rc = plan_next(d, slice_of(l->p, (size_t)(l->end - l->p)), &end, c, e);

	if (!allowance_spend(0)) /* the caller discards the plan */
		return ERR_TIMEOUT;
	if (rc == PLAN_NOT || rc < 0)
		rc = fallback_next(d, l, c, rc, e);
	l->p += end;
	if (rc == 1 && d->params_n > NUMBERED_PARAMS_MAX)
		drop_param_numbers(d);
	return rc == 1 ? carry_zones(d, e) : rc;
}

/* Is it worth keeping, and does it mean the same next time? */
static bool lasts(const struct plan *d)
{
	return (d->kind == PLAN_READ || d->kind == PLAN_WRITE) && !d->fleeting && !d->names_n &&
	       !d->tree && (!d->notes || (d->falls_back && !d->notes->next));
}

bool plans_need_newest(const struct mysql_session *s)
{
	return (s->variables.read_consistency == SQL_LINEARIZABLE || s->run.plans_whole) &&
	       s->run.tries == 0 && !(read_views_active(s) && s->read_views.consistent);
}

/* Will the statement's request be rejected if its definitions are outdated (SQL_SCHEMA)? */
static bool is_checked(const struct plan *d, const struct watch *w)
{
	const char *database = d->database[0] ? d->database : w->c->session->database;

	if (d->attached_n)
		return !w->unchecked;
	return d->schema && d->statements_n && !w->several &&
	       strcasecmp(database, w->origin.database) == 0;
}

/* An error such as "no such table" comes from this node's definitions alone, so a linearizable
 * session reads them again first. Calls of routines have a cheaper check in procedure.c. */
static int translate_watched(struct plan *d, struct lexer *l, struct watch *w, struct err *e)
{
	struct plan_context watched = *w->c;

	watched.catalog = watch;
	watched.ctx = w;
	int rc = translate(d, l, &watched, e);
	bool unchecked = rc < 0 || (rc == 1 && d->kind != PLAN_SESSION && !is_checked(d, w));
	if (!unchecked || !w->origin.database[0] || !plans_need_newest(w->c->ctx))
		return rc;
	plan_clear(d);
	memcpy(d->database, w->origin.database, sizeof d->database);
	return PLAN_WAITS;
}

int plans_next(struct plans *all, struct plan *d, struct lexer *l, const struct plan_context *c,
	       struct err *e)
{
	struct slice text = slice_of(l->p, (size_t)(l->end - l->p));
	struct watch w = {.c = c, .d = d};

	if (!all || !c->session->functions || c->session->frame ||
	    temporaries_any(c->temporaries) || (c->locked && c->locked->database[0]) ||
	    text.n > PLAN_BYTES_MAX || l->executable || !buf_ok(&c->session->variables->settings))
		return translate_watched(d, l, &w, e);
	uint64_t hash = hash_of(text);
	struct plans_row *row = row_of(all, hash);
	struct cached_plan *p = row->plan;
	if (p && row->hash == hash && is_good(p, text, c) && use(p, d)) {
		row->used = ++all->uses;
		l->p += p->end;
		l->plain_backslash = p->plain_backslash;
		return 1;
	}
	int rc = translate_watched(d, l, &w, e);
	if (rc != 1 || !allowance_spend(0) || w.several || l->executable || !lasts(d) ||
	    !seen_before(all, hash) || !(p = plan_new(d, text, c->session)))
		return rc;
	p->origin = w.origin;
	p->end = (size_t)(l->p - text.p);
	p->plain_backslash = l->plain_backslash;
	free(row->plan);
	*row = (struct plans_row){.hash = hash, .used = ++all->uses, .plan = p};
	return rc;
}
