#include "agent/planner/expr/collate.h"

#include "agent/planner/expr/call.h"
#include "common/mysql/encoding.h"

#include <string.h>

/* "utf8mb3" for "utf8" */
static struct slice listed(struct slice charset)
{
	const struct my_collation *c = collation_of_charset(charset, false);

	return c ? slice_str(c->charset) : charset;
}

static struct slice connection_charset(const struct emit *m)
{
	struct value v;

	if (variables_get(m->c->session->variables, slice_str("@@character_set_connection"), &v) &&
	    v.type == VALUE_TEXT)
		return listed(v.s);
	return slice_str("utf8mb4");
}

struct typed collate_text(const struct emit *m)
{
	struct typed t = typed_of(MY_VARCHAR);

	/* A view has the same rows for every session. What is made of an older table's columns has
	 * no type by which its collation could go first. */
	if (!m->plain && !m->views && !m->older)
		t.type.collation = m->c->session->variables->collation;
	return t;
}

struct typed collate_literal(const struct emit *m, const struct ast *x)
{
	struct typed t = collate_text(m);

	if (x->word) { /* it goes before a literal's, and yields to a column's */
		t.type.collation = x->word;
		t.coercion = 3;
	}
	return t;
}

static bool is_same(struct slice charset, const char *other)
{
	return slice_eq(charset, slice_str(other));
}

/* Of what is calculated, the character set is not always known as MySQL has it. */
static void check_charset(struct emit *m, const struct ast *x, struct typed t,
			  const struct my_collation *c)
{
	const struct my_collation *own = collation_of(t.type.collation);
	struct slice charset = connection_charset(m);
	bool column = t.column && t.column->column && !(t.column->flags & MY_FREE);

	if (x->kind == AST_INTRODUCED)
		charset = listed(x->text);
	else if (column && my_type_binary(t.type))
		charset = slice_str("binary");
	else if (typed_is_text(t) && own && (column || t.coercion <= 2))
		charset = slice_str(own->charset);
	if (is_same(charset, c->charset) || !emit_ok(m))
		return;
	if (!column && x->kind != AST_TEXT && x->kind != AST_INTRODUCED &&
	    (is_same(connection_charset(m), c->charset) || strncmp(c->charset, "utf8", 4) == 0))
		return;
	emit_fail(m, 1253, "42000", "COLLATION '%s' is not valid for CHARACTER SET '%.*s'", c->name,
		  (int)charset.n, (const char *)charset.p);
}

struct typed collate_write(struct emit *m, const struct ast *x)
{
	const struct my_collation *c = collation_named(x->text);
	size_t at = m->out->len;
	struct typed t = operand_write(m, x->first);

	if (!c && emit_ok(m))
		emit_fail(m, 1273, "HY000", "Unknown collation: '%.*s'",
			  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	if (c && !m->plain)
		check_charset(m, x->first, t, c);
	if (!typed_is_text(t)) {
		typed_as_text(m, at, &t);
		t = typed_of(MY_VARCHAR);
	}
	t.coercion = 0;
	t.literal = t.plain = false;
	if (c)
		t.type.collation = c->id;
	return t;
}

static uint16_t chosen(struct typed a, struct typed b)
{
	if (a.coercion != b.coercion)
		return a.coercion < b.coercion ? a.type.collation : b.type.collation;
	const struct my_collation *c = collation_of(a.type.collation);
	return c && c->folds ? b.type.collation : a.type.collation;
}

static bool folds(uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);

	return c && c->folds;
}

/* SQLite's name for it; "": it does not ignore case. */
static const char *folding(uint16_t collation)
{
	static const char *const names[] = {
		" COLLATE my_ci",
		" COLLATE my_unicode_ci",
		" COLLATE my_swedish_ci",
		"",
		" COLLATE my_nopad_ci",
		" COLLATE my_unicode_nopad_ci",
		" COLLATE my_swedish_nopad_ci",
	};
	const struct my_collation *c = collation_of(collation);

	return c && c->folds ? names[collation_order(c)] : "";
}

static bool pads(uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);

	return c && c->pads;
}

bool collate_is_of(struct typed column, struct typed other)
{
	return chosen(column, other) == column.type.collation;
}

bool collate_folds(struct typed a, struct typed b)
{
	return folds(chosen(a, b));
}

bool collate_has_index(struct typed t)
{
	return t.column && t.plain && t.column->flags & MY_FIRST_IN_KEY;
}

/* … by SQLite's own collation for it */
static bool keeps_index(struct typed t, bool folding)
{
	return collate_has_index(t) && folds(t.column->type.collation) == folding &&
	       (!folding || t.column->flags & MY_FREE);
}

void collate_mix(struct emit *m, struct typed a, struct typed b, const char *operation)
{
	const struct my_collation *x = collation_of(a.type.collation),
				  *y = collation_of(b.type.collation);

	if (!typed_is_text(a) || !typed_is_text(b) || a.coercion != b.coercion || a.coercion > 2 ||
	    !x || !y || x == y || strcmp(x->charset, y->charset) != 0 ||
	    (a.coercion && (!x->folds || !y->folds)))
		return;
	/* In MySQL 8, which alone has these, CONVERT(x USING utf8mb4) has one of them, too. */
	if (a.coercion && (!a.column || !b.column) &&
	    (strstr(x->name, "_0900_") || strstr(y->name, "_0900_")))
		return;
	const char *how = a.coercion ? "IMPLICIT" : "EXPLICIT";
	emit_fail(m, 1267, "HY000",
		  "Illegal mix of collations (%s,%s) and (%s,%s) for operation '%s'", x->name, how,
		  y->name, how, operation);
}

const char *collate_order(struct typed t)
{
	const char *name = folding(t.type.collation);

	/* BINARY a: the column itself may be declared NOCASE. */
	return *name || t.coercion ? name : " COLLATE BINARY";
}

const char *collate_of(struct typed a, struct typed b)
{
	uint16_t c = chosen(a, b);

	if (keeps_index(a, folds(c)) || keeps_index(b, folds(c)))
		return folds(c) ? " COLLATE NOCASE" : " COLLATE BINARY";
	return folds(c) ? folding(c) : pads(c) ? " COLLATE RTRIM" : " COLLATE BINARY";
}

const char *collate_of_range(struct typed a, struct typed b)
{
	const char *name = collate_of(a, b);

	/* RTRIM cuts blanks off, where MySQL fills up with them: a tab comes before ''. */
	return strcmp(name, " COLLATE RTRIM") == 0 ? " COLLATE my_bin" : name;
}

void collate_join(struct typed *all, struct typed part)
{
	if (!typed_is_text(part))
		return;
	if (typed_is_text(*all) && part.coercion > all->coercion)
		return;
	if (typed_is_text(*all) && part.coercion == all->coercion &&
	    (folds(part.type.collation) || !folds(all->type.collation)))
		return;
	all->coercion = part.coercion;
	all->type.collation = part.type.collation;
}

void collate_call(struct emit *m, const struct ast *call, const struct collate_argument *a,
		  unsigned n, struct typed texts)
{
	bool pattern = call_is(call, "REGEXP_INSTR REGEXP_SUBSTR REGEXP_REPLACE");

	if (!typed_is_text(texts) || !folds(texts.type.collation) ||
	    (!pattern && !call_is(call, "LOCATE INSTR POSITION FIND_IN_SET FIELD STRCMP")))
		return;
	for (unsigned i = n; i-- > 0;) {
		if (pattern ? i != 1 : !a[i].text)
			continue;
		emit_insert(m, a[i].end, pattern ? "" : ")");
		emit_insert(m, a[i].begin, pattern ? "'(?i)'||" : "my_fold(");
	}
}

/* A character set whose bytes are others than UTF-8's; NULL: it has none. */
static const char *other_charset(struct slice charset)
{
	const struct my_collation *c = collation_of_charset(charset, false);
	const char *encoding = NULL;

	return c && encoding_named(charset, &encoding) && encoding ? c->charset : NULL;
}

void collate_bytes(struct emit *m, size_t at, struct typed *t)
{
	const struct my_collation *c = collation_of(t->type.collation);
	const char *charset = c && typed_is_text(*t) ? other_charset(slice_str(c->charset)) : NULL;

	if (charset) {
		emit_insert(m, at, "my_encode(");
		emit_printf(m, ",'%s')", charset);
	} else if (typed_is_text(*t) && t->type.collation == COLLATION_BINARY) {
		emit_wrap(m, at, "CAST(", " AS BLOB)");
	} else {
		return;
	}
	t->type = my_type(MY_VARBINARY);
}

struct typed collate_convert(struct emit *m, size_t at, struct typed t, struct slice charset)
{
	const struct my_collation *c = collation_of_charset(charset, false);
	const char *name = other_charset(charset);
	struct typed r = typed_of(MY_VARCHAR);

	if (!c && !my_name_eq(charset, slice_str("binary")))
		emit_fail(m, 1115, "42000", "Unknown character set: '%.*s'",
			  (int)(charset.n < 64 ? charset.n : 64), (const char *)charset.p);
	if (!c || c->id == COLLATION_BINARY) {
		uint64_t most = 4ull * typed_length(t);
		collate_bytes(m, at, &t);
		emit_wrap(m, at, "my_as_binary(", ")");
		r = typed_of(MY_VARBINARY);
		r.type.length = (uint32_t)(most < PLAN_LENGTH_MAX ? most : PLAN_LENGTH_MAX);
		return r;
	}
	if (t.type.collation == COLLATION_BINARY)
		collate_bytes(m, at, &t);
	if (name && !my_type_binary(t.type)) {
		emit_insert(m, at, "my_encode(");
		emit_printf(m, ",'%s')", name);
	}
	emit_insert(m, at, name ? "my_decode(" : "my_as_char(");
	emit_put(m, name ? ",'" : ")");
	if (name)
		emit_printf(m, "%s')", name);
	r.type.length = typed_length(t);
	r.coercion = 2;
	r.type.collation = c->id;
	return r;
}
