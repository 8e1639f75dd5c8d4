#include "agent/sql/names.h"

#include "agent/sql/private.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

#define DEPTH_MAX 64 /* names of namespaces inside deeper parentheses are ignored */

struct name_scanner {
	struct slice sql;
	size_t at;
	size_t kept; /* the text up to here is in *out */
	struct buf *out;
	names_is_namespace *is_namespace;
	void *ctx;
	char *namespace;
	bool create; /* the statement begins with CREATE or DROP */
	bool drop, view, trigger, has_with;
	bool derived;  /* CREATE VIRTUAL TABLE, CREATE TABLE … AS */
	bool on;       /* CREATE INDEX, CREATE TRIGGER: the next ON names a table */
	bool per_user; /* the table to create is kept per user; known after the first pass */
	const char *own_table, *own_user; /* for names_own() */
	struct token by;		  /* the keyword that introduced the current table */
	void (*take)(void *ctx, const char *name); /* for names_used() */
	bool surveys, unqualified;		   /* for names_survey() */
	unsigned depth;
	bool in_from[DEPTH_MAX]; /* a comma there is followed by another table */
	struct err *e;
};

bool names_may_change(struct slice sql, bool unqualified)
{
	return (!unqualified && memchr(sql.p, '.', sql.n)) || memchr(sql.p, '@', sql.n) ||
	       (token_is_word(token_peek(sql, 0), "CREATE") && token_occurs(sql, "( TYPE ="));
}

/* Copies the text up to `from` and skips the part from there to `to`. */
static void leave_out(struct name_scanner *r, const uint8_t *from, const uint8_t *to)
{
	buf_append(r->out, r->sql.p + r->kept, (size_t)(from - (r->sql.p + r->kept)));
	r->kept = (size_t)(to - r->sql.p);
}

/* Whether the table already has an alias. */
static bool has_alias(const struct name_scanner *r)
{
	static const char *const others[] = {
		"on",	     "where",	  "join",    "inner",  "left",	 "right",   "full",
		"cross",     "set",	  "natural", "order",  "group",	 "limit",   "union",
		"intersect", "except",	  "using",   "values", "select", "default", "indexed",
		"not",	     "returning", "having",  "with",   "window", "outer",   NULL};
	struct token t = token_peek(r->sql, r->at);

	return t.kind == TOKEN_QUOTED || (t.kind == TOKEN_WORD && !token_is_any(t, others));
}

/* Writes table@user AS table, if an alias is allowed here. */
static void put_own(struct name_scanner *r, struct token t, const char *name, const char *user)
{
	static const char *const aliased[] = {"from", "join", "into", "update", NULL};

	leave_out(r, t.text.p, t.text.p + t.text.n);
	buf_printf(r->out, "\"%s@%s\"", name, user);
	if (r->own_table && (token_is_any(r->by, aliased) || token_is_char(r->by, ',')) &&
	    !has_alias(r))
		buf_printf(r->out, " AS \"%s\"", name);
}

/* Why the user's own table cannot be put in this place; NULL: it can. */
static const char *own_refusal(const struct name_scanner *r)
{

	if (r->drop)
		return "must be dropped in a separate request";
	if (r->view || (r->trigger && !token_is_word(r->by, "on")))
		return "a view or the body of a trigger cannot use";
	if (token_is_word(r->by, "references"))
		return "a foreign key cannot reference";
	if (token_is_word(r->by, "table") && token_follows(r->sql, r->at, "RENAME TO"))
		return "cannot be renamed";
	return NULL;
}

static int own_table(struct name_scanner *r, struct token t)
{
	char name[NAMES_TABLE_BYTES];

	if (!token_name(t, false, name, sizeof name))
		return 0;
	if (r->own_table && strcasecmp(name, r->own_table) == 0) {
		if (own_refusal(r))
			return err_set(r->e, ERR_UNSUPPORTED, "'%s' is a per-user table, which %s",
				       name, own_refusal(r));
		put_own(r, t, r->own_table, r->own_user);
	} else if (r->per_user && token_is_word(r->by, "table")) {
		put_own(r, t, name, "");
	}
	return 0;
}

/* Is it the name of a WITH query: name [(columns)] AS [NOT] [MATERIALIZED] ( ? */
static bool is_query_name(struct slice sql, const char *name)
{
	static const char *const before_name[] = {"with", "recursive", NULL};
	static const char *const hints[] = {"not", "materialized", NULL};
	struct token t, before = {0};

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		if (!(token_is_any(before, before_name) || token_is_char(before, ',')) ||
		    !token_is_name(t, false, slice_str(name)))
			continue;
		size_t ahead = at;
		if (token_take(sql, &ahead, "("))
			token_take_group(sql, &ahead);
		if (token_take(sql, &ahead, "AS") &&
		    (token_follows(sql, ahead, "(") || token_is_any(token_peek(sql, ahead), hints)))
			return true;
	}
	return false;
}

/* Does `t` name a stored table without a namespace, in a place where a namespace is allowed? */
static bool is_unqualified(const struct name_scanner *r, struct token t)
{
	static const char *const keywords[] = {"select",  "values",   "with", "set",
					       "cascade", "restrict", "no",   NULL};
	char name[NAMES_TABLE_BYTES];

	if (r->trigger || r->on || token_is_word(r->by, "on") ||
	    token_is_word(r->by, "references") || token_is_any(t, keywords) ||
	    !token_name(t, false, name, sizeof name) || own_table_is(slice_str(name), OWN_SQLITE))
		return false;
	if (token_is_char(token_peek(r->sql, r->at), '(') && !r->create &&
	    !token_is_word(r->by, "into"))
		return false; /* a table-valued function */
	return !is_query_name(r->sql, name);
}

static void report_use(const struct name_scanner *r, struct token t)
{
	static const char *const defined[] = {"index", "view", "trigger", "references", NULL};
	char name[NAMES_TABLE_BYTES];

	if (r->view || (r->trigger && !token_is_word(r->by, "on")) ||
	    token_is_any(r->by, defined) ||
	    (r->create && !r->drop && token_is_word(r->by, "table")))
		return;
	if (token_name(t, r->drop, name, sizeof name) &&
	    !(r->has_with && is_query_name(r->sql, name)))
		r->take(r->ctx, name);
}

/* Handles a name where a table is expected. */
static int table(struct name_scanner *r, struct token t)
{
	char name[SQL_NAMESPACE_MAX];
	size_t at = r->at;

	if (r->take)
		report_use(r, t);
	if (r->surveys && !r->unqualified && !token_is_char(token_peek(r->sql, at), '.'))
		r->unqualified = is_unqualified(r, t);
	if (!token_is_char(token_next(r->sql, &at), '.') || !r->is_namespace ||
	    !token_name(t, false, name, sizeof name) || !r->is_namespace(r->ctx, slice_str(name)))
		return own_table(r, t);
	if (r->namespace[0] && strcasecmp(r->namespace, name) != 0)
		return err_set(r->e, ERR_INVALID,
			       "a transaction cannot span namespaces: this one uses both %s and %s",
			       r->namespace, name);
	memcpy(r->namespace, name, sizeof name);
	leave_out(r, t.text.p, r->sql.p + at);
	r->at = at;
	t = token_next(r->sql, &r->at);
	return own_table(r, t);
}

/* Handles namespace.table.column. */
static void column(struct name_scanner *r, struct token t)
{
	char name[SQL_NAMESPACE_MAX];
	size_t at = r->at, behind;

	if (!r->namespace[0] || !token_is_char(token_next(r->sql, &at), '.') ||
	    !token_name(t, false, name, sizeof name) || strcasecmp(name, r->namespace) != 0)
		return;
	behind = at;
	token_next(r->sql, &at);
	if (!token_is_char(token_next(r->sql, &at), '.'))
		return;
	leave_out(r, t.text.p, r->sql.p + behind);
	r->at = at;
}

/* Handles WITH (TYPE = 'SHARED') after CREATE TABLE t(…). */
static int with(struct name_scanner *r, struct token with)
{
	size_t before = r->at;
	char type[16] = "";

	if (!token_take(r->sql, &r->at, "( TYPE =") ||
	    !token_name(token_next(r->sql, &r->at), true, type, sizeof type) ||
	    !token_take(r->sql, &r->at, ")")) {
		r->at = before;
		return 0;
	}
	r->per_user = strcasecmp(type, "user") == 0;
	if (!r->per_user && strcasecmp(type, "shared") != 0)
		return err_set(r->e, ERR_UNSUPPORTED, "tables of type '%s' are not supported",
			       type);
	if (r->per_user && r->derived)
		return err_set(r->e, ERR_UNSUPPORTED,
			       "a per-user table needs a list of columns: it cannot be a virtual "
			       "table or be created from a query");
	leave_out(r, with.text.p, r->sql.p + r->at);
	return 0;
}

/* Whether a table name follows. *ret_from: more may follow after commas. */
static bool introduces(const struct name_scanner *r, struct token t, struct token before,
		       bool *ret_from)
{
	static const char *const always[] = {"join", "into", "update", "table", "references", NULL};
	static const char *const create[] = {"index", "view", "trigger", NULL};

	*ret_from = token_is_word(t, "from") && !token_is_word(before, "distinct");
	return *ret_from || token_is_any(t, always) || (r->create && token_is_any(t, create)) ||
	       (r->on && token_is_word(t, "on"));
}

static void note_depth(struct name_scanner *r, struct token t)
{
	static const char *const ends[] = {"where",	"group",     "order",  "limit", "having",
					   "union",	"intersect", "except", "set",	"select",
					   "returning", "window",    NULL};

	if (token_is_char(t, '(') && ++r->depth < DEPTH_MAX)
		r->in_from[r->depth] = false;
	else if (token_is_char(t, ')') && r->depth > 0)
		r->depth--;
	else if (r->depth < DEPTH_MAX && (token_is_any(t, ends) || token_is_char(t, ';')))
		r->in_from[r->depth] = false;
}

/* `first`: the statement's first token, which has just been read. */
static void begin_statement(struct name_scanner *r, struct token first)
{
	static const char *const skipped[] = {"temp", "temporary", "unique", NULL};
	size_t at = r->at;
	struct token what = token_next(r->sql, &at);
	bool create = token_is_word(first, "create");

	if (token_is_any(what, skipped))
		what = token_next(r->sql, &at);
	r->drop = token_is_word(first, "drop");
	r->create = create || r->drop;
	r->derived = token_is_word(what, "virtual");
	r->view = create && token_is_word(what, "view");
	r->trigger = create && token_is_word(what, "trigger");
	r->on = r->trigger || (create && token_is_word(what, "index"));
}

/* Tokens between the keyword that announces a table and its name. */
static bool is_between(struct token t, struct token before)
{
	static const char *const words[] = {"if", "not", "exists", "or", NULL};

	return token_is_any(t, words) || token_is_word(before, "or");
}

static int read_all(struct name_scanner *r)
{
	struct token t, before = {0};
	bool expected = false, from;
	int rc = 0;

	while (rc == 0 && (t = token_next(r->sql, &r->at)).kind != TOKEN_END) {
		bool named = t.kind == TOKEN_WORD || t.kind == TOKEN_QUOTED ||
			     (t.kind == TOKEN_STRING && r->drop);
		r->has_with |= token_is_word(t, "with");
		/* In a trigger, semicolons end the statements of the body. */
		if (before.kind == TOKEN_END ||
		    (token_is_char(before, ';') && (!r->trigger || token_is_word(t, "end"))))
			begin_statement(r, t);
		if (introduces(r, t, before, &from)) {
			expected = true;
			r->on &= !token_is_word(t, "on");
			r->by = t;
			if (from && r->depth < DEPTH_MAX)
				r->in_from[r->depth] = true;
		} else if (r->create && r->depth == 0 && token_is_word(t, "with")) {
			rc = with(r, t);
		} else if (token_is_char(t, ',') && r->depth < DEPTH_MAX && r->in_from[r->depth]) {
			expected = true;
			r->by = t;
		} else if (expected && named && !is_between(t, before)) {
			rc = table(r, t);
			expected = false;
		} else if (named && !expected) {
			column(r, t);
		}
		r->derived |= r->create && r->depth == 0 && token_is_word(t, "as");
		note_depth(r, t);
		before = t;
	}
	return rc;
}

int names_resolve(struct slice sql, names_is_namespace *is_namespace, void *ctx, bool any,
		  char namespace[SQL_NAMESPACE_MAX], struct buf *out, struct err *e)
{
	char found[SQL_NAMESPACE_MAX];
	struct buf unused;
	struct name_scanner r = {.sql = sql,
				 .out = &unused,
				 .is_namespace = is_namespace,
				 .ctx = ctx,
				 .namespace = found,
				 .e = e};

	if (!any && private_named(sql, NULL, NULL))
		return err_set(e, ERR_AUTH, "only admins can use tables with @ in their names");
	memcpy(found, namespace, sizeof found);
	/* Columns may come before the table that names their namespace, so the first pass only
	 * finds it. */
	buf_init(&unused, 2 * sql.n + 64);
	int rc = read_all(&r);
	buf_done(&unused);
	if (rc)
		return rc;
	bool per_user = r.per_user;
	r = (struct name_scanner){.sql = sql,
				  .per_user = per_user,
				  .out = out,
				  .is_namespace = is_namespace,
				  .ctx = ctx,
				  .namespace = found,
				  .e = e};
	rc = read_all(&r);
	if (rc)
		return rc;
	buf_append(out, sql.p + r.kept, sql.n - r.kept);
	memcpy(namespace, found, sizeof found);
	return buf_ok(out) ? 0 : err_set(e, ERR_NOMEM, "no memory for the statement");
}

bool names_target_is_unqualified(struct slice sql)
{
	struct name_scanner r = {.sql = sql};
	struct token t, before = {0};
	bool expected = false, from;

	for (; (t = token_next(sql, &r.at)).kind != TOKEN_END; before = t) {
		if (before.kind == TOKEN_END)
			begin_statement(&r, t);
		note_depth(&r, t);
		if (r.depth > 0)
			continue;
		if (token_is_word(t, "select"))
			return false;
		if (introduces(&r, t, before, &from)) {
			expected = true;
			r.on &= !token_is_word(t, "on");
		} else if (expected && !is_between(t, before)) {
			if (token_is_char(token_peek(sql, r.at), '.'))
				return false;
			/* An index or trigger is where its table is. */
			if (!r.on)
				return true;
			expected = false;
		}
	}
	return false;
}

static bool is_any(void *ctx, struct slice name)
{
	(void)ctx;
	(void)name;
	return true;
}

int names_survey(struct slice sql, char ret_namespace[SQL_NAMESPACE_MAX], bool *ret_unqualified,
		 struct err *e)
{
	char found[SQL_NAMESPACE_MAX] = "";
	struct buf unused;
	struct name_scanner r = {.sql = sql,
				 .out = &unused,
				 .is_namespace = is_any,
				 .namespace = found,
				 .surveys = true,
				 .e = e};

	buf_init(&unused, 2 * sql.n + 64);
	int rc = read_all(&r);
	buf_done(&unused);
	if (rc)
		return rc;
	memcpy(ret_namespace, found, sizeof found);
	*ret_unqualified = r.unqualified || names_target_is_unqualified(sql);
	return 0;
}

void names_used(struct slice sql, void (*take)(void *ctx, const char *name), void *ctx)
{
	char none[SQL_NAMESPACE_MAX] = "";
	struct buf unused;

	buf_init(&unused, 0);
	read_all(&(struct name_scanner){
		.sql = sql, .out = &unused, .namespace = none, .take = take, .ctx = ctx});
	buf_done(&unused);
}

bool names_may_write(struct slice sql)
{
	static const char *const queries[] = {"select", "values", "with", NULL};
	static const char *const writes[] = {"into", "update", "delete", NULL};
	bool begins = true;
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;
	     begins = token_is_char(t, ';'))
		if (begins ? !token_is_any(t, queries) : token_is_any(t, writes))
			return true;
	return false;
}

bool names_dropped(struct slice sql, char *ret_name, size_t size)
{
	size_t at = 0;

	if (!token_take(sql, &at, "DROP TABLE IF EXISTS") && !token_take(sql, &at, "DROP TABLE"))
		return false;
	struct token t = token_next(sql, &at);
	token_take(sql, &at, ";");
	return token_name(t, true, ret_name, size) && token_next(sql, &at).kind == TOKEN_END;
}

int names_own(struct slice sql, const char *table, const char *user, struct buf *out, struct err *e)
{
	char none[SQL_NAMESPACE_MAX] = "";
	struct name_scanner r = {.sql = sql,
				 .out = out,
				 .namespace = none,
				 .own_table = table,
				 .own_user = user,
				 .e = e};
	int rc = read_all(&r);

	if (rc)
		return rc;
	buf_append(out, sql.p + r.kept, sql.n - r.kept);
	return buf_ok(out) ? 0 : err_set(e, ERR_NOMEM, "no memory for the statement");
}
