/* Finds the text of a program, splits it into steps, and caches the result. */
#include "agent/store/sqlite/interpreter_state.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/number.h"
#include "common/sql_token.h"

#define CACHED_MAX 64

static void loaded_free(struct loaded *p)
{
	for (uint32_t i = 0; i < p->steps_n; i++)
		statement_release(p->steps[i].expression.st);
	for (uint32_t i = 0; i < p->writes_n; i++)
		statement_release(p->writes[i].st);
	free(p->steps);
	free(p->writes);
	free(p->routines);
	free(p->trigger);
	buf_done(&p->text);
	free(p);
}

void interpreter_trim(struct interpreter *in, unsigned keep)
{
	unsigned n = 0;

	for (struct loaded **at = &in->programs, *p; (p = *at);) {
		if (p->users || (p->clears == in->c->cache.clears && n++ < keep)) {
			at = &p->next;
		} else {
			*at = p->next;
			loaded_free(p);
		}
	}
}

void interpreter_release(void *program)
{
	((struct loaded *)program)->users--;
}

static uint32_t read_argument(struct slice sql, size_t *at)
{
	return token_take(sql, at, ",") ? (uint32_t)number_read_int(token_next(sql, at).text) : 0;
}

static bool read_step(struct loaded *p, struct slice sql, size_t *at)
{
	static const char *const kinds[STEP_KINDS] = {
		"'trigger'", "'function'",	 "'procedure'",	   "'run'",
		"'write'",   "'write numbered'", "'write parents'"};
	struct slice kind = token_next(sql, at).text;
	struct interpreter_step s = {.after = read_argument(sql, at)};

	s.writes_n = read_argument(sql, at);
	while (s.kind < STEP_KINDS && !slice_is(kind, kinds[s.kind]))
		s.kind++;
	if (s.kind == STEP_KINDS || !token_take(sql, at, ") THEN (") ||
	    !ARRAY_GROW(p->steps, p->steps_n) || !ARRAY_GROW(p->routines, p->routines_n))
		return false;
	s.expression.sql = token_take_item(sql, at);
	if (s.kind < STEP_RUN)
		p->routines[p->routines_n++] = p->steps_n;
	p->steps[p->steps_n++] = s;
	return token_take(sql, at, ")");
}

static bool read_writes(struct loaded *p, struct interpreter_step *s, struct slice sql, size_t *at)
{
	for (s->first_write = p->writes_n; p->writes_n - s->first_write < s->writes_n;) {
		size_t from = *at;
		if (!token_seek(sql, at, ";") || !ARRAY_GROW(p->writes, p->writes_n))
			return false;
		p->writes[p->writes_n++] =
			(struct sql_fragment){.sql = slice_of(sql.p + from, *at - from)};
	}
	return true;
}

static bool read_program(struct loaded *p)
{
	struct slice sql = buf_slice(&p->text);
	size_t at = 0;
	bool ok = token_take(sql, &at, "CASE");

	while (ok && token_take(sql, &at, "WHEN my_step ("))
		ok = read_step(p, sql, &at);
	token_seek(sql, &at, ";");
	for (uint32_t i = 0; ok && i < p->steps_n; i++)
		ok = read_writes(p, &p->steps[i], sql, &at);
	return ok && p->routines_n;
}

static struct loaded *use(struct interpreter *in, struct loaded *p)
{
	p->users++;
	p->next = in->programs;
	return in->programs = p;
}

/* By the trigger's name, or else by the text. */
static struct loaded *find(struct interpreter *in, const char *trigger, struct slice text)
{
	for (struct loaded **at = &in->programs, *p; (p = *at); at = &p->next) {
		bool same = trigger ? p->trigger && strcmp(p->trigger, trigger) == 0
				    : !p->trigger && slice_eq(buf_slice(&p->text), text);
		if (same && p->clears == in->c->cache.clears) {
			*at = p->next;
			return use(in, p);
		}
	}
	return NULL;
}

static struct loaded *add(struct interpreter *in, const char *trigger, struct slice text,
			  struct err *e)
{
	struct loaded *p = calloc(1, sizeof *p);

	interpreter_trim(in, CACHED_MAX);
	if (p) {
		p->clears = in->c->cache.clears;
		buf_init(&p->text, SQL_REQUEST_BYTES_MAX);
		buf_append(&p->text, text.p, text.n);
		if ((!trigger || (p->trigger = strdup(trigger))) && buf_ok(&p->text) &&
		    read_program(p))
			return use(in, p);
		loaded_free(p);
	}
	err_set(e, ERR_UNSUPPORTED,
		"a compiled trigger or function cannot be read; create it again with a MySQL "
		"client");
	return NULL;
}

/* What follows "my_program(KEY),"; empty if there is none. */
static struct slice text_after(const char *statement, const char *key)
{
	struct slice sql = slice_str(statement ? statement : "");

	for (size_t at = 0; token_seek(sql, &at, "my_program (");)
		if (token_is_name(token_next(sql, &at), true, slice_str(key)) &&
		    token_take(sql, &at, ") ,"))
			return slice_from(sql, at);
	return slice_str("");
}

struct loaded *interpreter_load_trigger(struct interpreter *in, const char *name, struct err *e)
{
	struct loaded *p = find(in, name, slice_str(""));
	char *sql = NULL;

	if (!p &&
	    !own_sql_string(in->c, &sql, e,
			    "SELECT sql FROM main.sqlite_schema WHERE type='trigger' AND name=%Q",
			    name))
		p = add(in, name, text_after(sql, name), e);
	sqlite3_free(sql);
	return p;
}

struct loaded *interpreter_load_function(struct interpreter *in, const char *key, struct err *e)
{
	struct slice text = slice_str("");

	for (sqlite3_stmt *s = NULL; !text.n && (s = sqlite3_next_stmt(in->c->db, s));)
		if (sqlite3_stmt_busy(s))
			text = text_after(sqlite3_sql(s), key);
	text = token_take_item(text, &(size_t){0});
	struct loaded *p = find(in, NULL, text);
	return p ? p : add(in, NULL, text, e);
}
