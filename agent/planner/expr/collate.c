#include "agent/planner/expr/collate.h"

#include "agent/planner/context/param.h"
#include "agent/planner/expr/call/call.h"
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

uint16_t collate_id(const struct emit *m, uint16_t collation)
{
	return m->c->session->applications && collation != MYSQL_COLLATION_ID
		       ? collation_tailor(collation)
		       : collation;
}

void collate_require(struct emit *m, uint16_t collation)
{
	if (!m->c->session->applications && collation_is_new(collation))
		emit_fail(m, 1273, "HY000",
			  "Collation '%s' needs feature level 4; upgrade all nodes",
			  collation_of(collation)->name);
}

uint16_t collate_connection(const struct emit *m)
{
	return m->collation ? m->collation
	       : m->views   ? COLLATION_UTF8MB4_BIN
			    : m->c->session->variables->collation;
}

struct typed collate_text(const struct emit *m)
{
	struct typed t = typed_of(MY_VARCHAR);

	/* The connection's collation is not used in a view, which must give every session the same
	 * rows. Nor with a table that has SQLite's rules: expressions of its columns have no type
	 * whose collation could take precedence. */
	if (!m->function_limit && (!m->views || m->collation) && !m->older)
		t.type.collation = collate_id(m, collate_connection(m));
	t.type.legacy = emit_is_legacy(m);
	return t;
}

struct typed collate_literal(const struct emit *m, const struct ast *x)
{
	struct typed t = collate_text(m);

	if (x->word) { /* a routine's variable: overrides a literal's collation, not a column's */
		t.type.collation = collate_id(m, x->word);
		t.coercion = 3;
	}
	return t;
}

static bool is_same(struct slice charset, const char *other)
{
	return slice_eq(charset, slice_str(other));
}

/* Rejects a COLLATE that does not belong to the operand's character set. It is lenient with
 * computed values, whose character set in MySQL is not always known. */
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
	err_about(m->e, slice_str(c->name));
}

struct typed collate_resolve(struct emit *m, const struct ast *x)
{
	const struct my_collation *c = collation_named(x->text);
	struct typed t = resolve(m, x->first);

	if (!c)
		emit_fail(m, 1273, "HY000", "Unknown collation: '%.*s'",
			  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
	if (c && !m->function_limit)
		check_charset(m, x->first, t, c);
	if (!typed_is_text(t))
		t = typed_with(typed_of(MY_VARCHAR), convert_to_text(m, t).term);
	t.coercion = 0;
	t.literal = t.bare = false;
	t.type.legacy = emit_is_legacy(m);
	if (c)
		collate_warn(m, t.type.collation = collate_id(m, c->id));
	return t;
}

/* Of two equally coercible ones, the wider character set wins, then a binary collation, and then
 * true weights over a substitute. */
static unsigned rank(struct typed t)
{
	const struct my_collation *c = collation_of(t.type.collation);

	if (!c || c->id == COLLATION_BINARY || (t.type.legacy && !c->folds))
		return UINT8_MAX;
	return 4u * c->bytes_max + 2u * (c->strength == STRENGTH_BIN) +
	       (t.type.collation >= COLLATION_TAILORED);
}

struct my_type collate_chosen(struct typed a, struct typed b)
{
	bool first = a.coercion != b.coercion ? a.coercion < b.coercion
		     : rank(a) != rank(b)     ? rank(a) > rank(b)
					      : a.type.legacy;
	struct my_type t = first ? a.type : b.type;

	t.base = MY_VARCHAR;
	return t;
}

void collate_copy(struct typed *to, struct typed from)
{
	to->type.collation = from.type.collation;
	to->type.legacy = from.type.legacy;
}

bool collate_by_weights(struct my_type t)
{
	return weights_unpadded(my_type_weights(t)) > WEIGHTS_CODE_POINTS;
}

const char *collate_of_parent(const struct catalog *c, const struct my_foreign *f, uint32_t i)
{
	const struct catalog_table *parent = c ? catalog_table(c, f->table) : NULL;
	uint32_t to =
		parent && parent->ours ? my_table_column(&parent->table, f->to[i]) : UINT32_MAX;

	if (to == UINT32_MAX)
		return "";
	struct my_type t = parent->table.columns[to].type;
	return collate_by_weights(t) ? weights_clause(my_type_weights(t)) : collate_declared(t);
}

const struct my_column *collate_substituted(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct my_column *c = &t->columns[i];
		if (!c->sqlite.p && my_type_text(c->type) &&
		    collation_tailor(c->type.collation) != c->type.collation)
			return c;
	}
	return NULL;
}

void collate_warn(struct emit *m, uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);
	const char *substitute =
		c && collation < COLLATION_TAILORED ? collation_substitute(c) : NULL;

	collate_require(m, collation);
	if (substitute && collation_tailor(collation) != collation)
		emit_warning(m, 1235,
			     "Collation '%s' needs feature level 4, and for an older table ALTER "
			     "TABLE ... FORCE; strings are compared as in '%s'",
			     c->name, substitute);
	else if (substitute)
		emit_warning(m, 1235,
			     "Collation '%s' is not implemented; strings are compared as in '%s'",
			     c->name, substitute);
}

static bool folds(uint16_t collation)
{
	const struct my_collation *c = collation_of(collation);

	return c && c->folds;
}

/* The COLLATE clause for a case-insensitive collation; "" for any other. */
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
	struct my_type t = collate_chosen(column, other);

	return t.collation == column.type.collation && t.legacy == column.type.legacy;
}

bool collate_folds(struct typed a, struct typed b)
{
	return folds(collate_chosen(a, b).collation);
}

bool collate_has_index(struct typed t)
{
	return t.column && t.bare && t.column->flags & MY_FIRST_IN_KEY;
}

/* Can the legacy column's index serve a comparison by SQLite's own collation? `folding`: the
 * comparison ignores case. */
static bool keeps_index(struct typed t, bool folding)
{
	return collate_has_index(t) && t.type.legacy &&
	       folds(t.column->type.collation) == folding &&
	       (!folding || t.column->flags & MY_FREE);
}

void collate_mix(struct emit *m, struct typed a, struct typed b, const char *operation)
{
	const struct my_collation *x = collation_of(a.type.collation),
				  *y = collation_of(b.type.collation);

	if (!typed_is_text(a) || !typed_is_text(b) || a.coercion != b.coercion || a.coercion > 2 ||
	    !x || !y || x == y || strcmp(x->charset, y->charset) != 0 ||
	    (a.coercion && (x->strength == STRENGTH_BIN || y->strength == STRENGTH_BIN)))
		return;
	/* The 0900 collations exist only in MySQL 8, where CONVERT(x USING utf8mb4) has one too. So
	 * this mix may be legal there. */
	if (a.coercion && (!a.column || !b.column) &&
	    (x->family == FAMILY_900 || y->family == FAMILY_900))
		return;
	const char *how = a.coercion ? "IMPLICIT" : "EXPLICIT";
	emit_fail(m, 1267, "HY000",
		  "Illegal mix of collations (%s,%s) and (%s,%s) for operation '%s'", x->name, how,
		  y->name, how, operation);
}

const char *collate_declared(struct my_type t)
{
	return !my_type_text(t)							? ""
	       : folds(t.collation) && !weights_splits_case(my_type_weights(t)) ? " COLLATE NOCASE"
	       : !t.legacy && pads(t.collation)					? " COLLATE RTRIM"
										: "";
}

static const char *exact(struct my_type t)
{
	return collate_by_weights(t) ? weights_clause(my_type_weights(t))
	       : pads(t.collation)   ? " COLLATE RTRIM"
				     : " COLLATE BINARY";
}

static bool is_in_key(const struct scope_column *c)
{
	const struct my_table *t = c->table;

	for (uint32_t k = 0; t && k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == (uint32_t)(c->column - t->columns))
				return true;
	return false;
}

const char *collate_order(struct typed t)
{
	if (!t.type.legacy) {
		/* A CHAR has no trailing spaces, and SQLite sorts fastest by bytes. */
		bool bytes = t.type.base == MY_CHAR && typed_is_kept(t) &&
			     !collate_by_weights(t.type) && !is_in_key(t.column);
		return bytes ? " COLLATE BINARY" : exact(t.type);
	}
	const char *name = folding(t.type.collation);
	/* BINARY a: the column itself may be declared NOCASE. */
	return *name || t.coercion ? name : " COLLATE BINARY";
}

struct typed collate_sorted(struct emit *m, struct typed t)
{
	if (t.column && t.column->sorts_lower && t.coercion != 0)
		return VALUE(m, t, "% COLLATE NOCASE", t);
	return typed_is_text(t) ? VALUE(m, t, "%%", t, collate_order(t)) : t;
}

struct typed collate_key(struct emit *m, struct typed t)
{
	if (my_type_weights(t.type) && !emit_is_legacy(m))
		return VALUE(m, t, "my_sort_key(%,%)", my_type_weights(t.type), t);
	return typed_is_text(t) && folds(t.type.collation) ? VALUE(m, t, "my_fold(%)", t) : t;
}

const char *collate_of(struct typed a, struct typed b)
{
	struct my_type t = collate_chosen(a, b);
	uint16_t c = t.collation;

	if (!t.legacy)
		return exact(t);

	if (keeps_index(a, folds(c)) || keeps_index(b, folds(c)))
		return folds(c) ? " COLLATE NOCASE" : " COLLATE BINARY";
	return folds(c) ? folding(c) : pads(c) ? " COLLATE RTRIM" : " COLLATE BINARY";
}

const char *collate_of_range(struct typed a, struct typed b)
{
	const char *name = collate_of(a, b);

	if (!collate_chosen(a, b).legacy && (a.column || b.column))
		return name; /* as an index would */
	/* RTRIM cuts blanks off, where MySQL fills up with them: a tab comes before ''. */
	return strcmp(name, " COLLATE RTRIM") == 0 ? " COLLATE my_bin" : name;
}

void collate_join(struct typed *all, struct typed part)
{
	if (!typed_is_text(part))
		return;
	if (typed_is_text(*all) && part.coercion > all->coercion)
		return;
	if (typed_is_text(*all) && part.coercion == all->coercion && rank(part) <= rank(*all))
		return;
	all->coercion = part.coercion;
	collate_copy(all, part);
}

/* As if a COLLATE clause followed a string. */
static void impose(struct typed *t, struct typed from)
{
	if (!typed_is_text(*t))
		return;
	collate_copy(t, from);
	t->coercion = 0;
	t->literal = t->bare = false;
}

void collate_share(struct typed *subject, struct operands others)
{
	struct typed all = *subject;
	bool agree = true;

	for (uint32_t i = 0; i < others.n; i++)
		collate_join(&all, others.of[i]);
	for (uint32_t i = 0; i < others.n; i++) {
		struct typed pair = *subject;
		collate_join(&pair, others.of[i]);
		agree &= !typed_is_text(others.of[i]) || pair.type.collation == all.type.collation;
	}
	if (agree)
		return;
	impose(subject, all);
	for (uint32_t i = 0; i < others.n; i++)
		impose(&others.of[i], all);
}

/* MySQL 8.4's FIELD compares in the collation of its first argument, whatever the others have. A
 * parameter takes that of the first argument that is none. NULL: no single argument decides. */
static const struct typed *field_decider(const struct emit *m, const struct ast *call,
					 struct operands all)
{
	if (!call_is(call, "FIELD") || !emit_may_correct(m) ||
	    !m->c->session->variables->defaults.compat)
		return NULL;
	for (const struct typed *t = all.of; t < all.of + all.n; t++)
		if (!t->param)
			return typed_is_text(*t) || my_type_binary(t->type) ? t : NULL;
	return NULL;
}

/* Where strings and binary strings are compared, the less coercible ones decide, or else the binary
 * ones. Converts the others, and returns true if all are binary then. */
static bool unite_bytes(struct emit *m, const struct ast *call, struct operands all,
			struct typed texts)
{
	const struct typed *subject = call_is(call, "LOCATE INSTR POSITION")
					      ? &all.of[call_is(call, "LOCATE POSITION")]
					      : field_decider(m, call, all);
	bool any = false, bytes = false;

	for (uint32_t i = 0; i < all.n; i++) {
		struct typed t = all.of[i];
		if (my_type_number(t.type) && call_is(call, "FIELD"))
			return false;
		if (!my_type_binary(t.type))
			continue;
		any = true;
		bytes |= subject ? subject == &all.of[i] : t.coercion <= texts.coercion;
	}
	for (struct typed *t = all.of; any && t < all.of + all.n; t++) {
		if (bytes && typed_is_text(*t))
			*t = VALUE(m, typed_of(MY_VARBINARY), "CAST(% AS BLOB)",
				   collate_bytes(m, *t));
		else if (!bytes && my_type_binary(t->type))
			*t = typed_with(texts, collate_decode(m, *t, texts).term);
	}
	return bytes;
}

/* Whether the collation has Turkish case rules: i pairs with İ, and ı with I. */
static bool has_turkish_case(struct typed t)
{
	const struct my_collation *c =
		t.type.collation & COLLATION_TAILORED ? collation_of(t.type.collation) : NULL;

	return c && typed_is_text(t) && c->family == FAMILY_TURKISH;
}

enum weights collate_call(struct emit *m, const struct ast *call, struct operands arguments,
			  struct typed texts)
{
	const struct typed *decider = field_decider(m, call, arguments);

	if (decider && typed_is_text(*decider))
		texts = *decider;

	enum weights weights = emit_is_legacy(m) ? WEIGHTS_NONE : my_type_weights(texts.type);
	bool folding = typed_is_text(texts) && folds(texts.type.collation);
	bool compares = call_is(call, "FIELD STRCMP"), keys = compares && weights;
	bool searches =
		call_is(call, "FIND_IN_SET") || (folding && call_is(call, "LOCATE INSTR POSITION"));
	bool pattern = folding && call_is(call, "REGEXP_INSTR REGEXP_SUBSTR REGEXP_REPLACE");

	if (call_is(call, "FIELD STRCMP FIND_IN_SET LOCATE INSTR POSITION") &&
	    unite_bytes(m, call, arguments, texts))
		return WEIGHTS_NONE;
	if (searches && weights)
		return weights;
	for (uint32_t i = 0; i < arguments.n; i++)
		keys &= typed_is_text(arguments.of[i]) || (i && arguments.of[i].param);
	for (uint32_t i = 0; i < arguments.n; i++) {
		struct typed *a = &arguments.of[i];
		if (keys)
			a->term = TERM(m, "my_sort_key(%,%)", weights, *a);
		else if (has_turkish_case(*a) && call_is(call, "UPPER UCASE"))
			a->term = TERM(m, "replace(%,'i','İ')", *a);
		else if (has_turkish_case(*a) && call_is(call, "LOWER LCASE"))
			a->term = TERM(m, "replace(%,'I','ı')", *a);
		else if (pattern && i == 1)
			a->term = TERM(m, "'(?i)'||%", *a);
		else if (folding && (compares || searches) && typed_is_text(*a))
			a->term = TERM(m, "my_fold(%)", *a);
	}
	return WEIGHTS_NONE;
}

/* A character set whose bytes are others than UTF-8's; NULL: it has none. */
static const char *other_charset(struct slice charset)
{
	const struct my_collation *c = collation_of_charset(charset, false);
	const char *encoding = NULL;

	return c && encoding_named(charset, &encoding) && encoding ? c->charset : NULL;
}

const char *collate_charset(struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);

	return c && my_type_text(t) ? other_charset(slice_str(c->charset)) : NULL;
}

struct typed collate_bytes(struct emit *m, struct typed t)
{
	const char *charset = collate_charset(t.type);

	if (charset)
		t.term = TERM(m, "my_encode(%,'%')", t, charset);
	else if (typed_is_text(t) && t.type.collation == COLLATION_BINARY)
		t.term = TERM(m, "CAST(% AS BLOB)", t);
	else
		return t;
	t.type = my_type(MY_VARBINARY);
	return t;
}

bool collate_restores(const struct emit *m, struct my_type column)
{
	return my_type_binary(column) && emit_is_revised(m) &&
	       collate_charset(collate_text(m).type);
}

struct typed collate_parameter(struct emit *m, struct typed t, struct my_type column)
{
	const struct plan_session *s = m->c->session;

	if (!t.param || !t.node || t.node->kind != AST_PARAM || !collate_restores(m, column))
		return t;
	m->d->uncacheable = true;
	if (t.node->number >= s->params_n || s->params[t.node->number].long_data)
		return t;

	unsigned type = s->params[t.node->number].type & 0xff;
	bool string = type == TYPE_VARCHAR || type == TYPE_VAR_STRING || type == TYPE_STRING;
	return string ? typed_with(collate_text(m), t.term) : t;
}

struct typed collate_decode(struct emit *m, struct typed bytes, struct typed text)
{
	const char *charset = collate_charset(text.type);

	return charset ? VALUE(m, bytes, "my_decode(%,'%')", bytes, charset)
		       : VALUE(m, bytes, "CAST(% AS TEXT)", bytes);
}

struct typed collate_convert(struct emit *m, struct typed t, struct slice charset)
{
	const struct my_collation *c = variables_charset(m->c->session->variables, charset);
	const char *name = other_charset(charset);
	struct typed r = typed_of(MY_VARCHAR);

	if (!c && !my_name_eq(charset, slice_str("binary")))
		emit_fail(m, 1115, "42000", "Unknown character set: '%.*s'",
			  (int)(charset.n < 64 ? charset.n : 64), (const char *)charset.p);
	if (!c || c->id == COLLATION_BINARY) {
		uint64_t most = 4ull * typed_length(t);
		r = typed_of(MY_VARBINARY);
		r.coercion = 2;
		r.type.length = (uint32_t)(most < PLAN_LENGTH_MAX ? most : PLAN_LENGTH_MAX);
		return VALUE(m, r, "my_as_binary(%)", collate_bytes(m, t));
	}

	if (t.type.collation == COLLATION_BINARY)
		t = collate_bytes(m, t);
	if (name && !my_type_binary(t.type))
		t.term = TERM(m, "my_encode(%,'%')", t, name);
	r.type.length = typed_length(t);
	r.coercion = 2;
	r.type.collation = collate_id(m, c->id);
	r.type.legacy = emit_is_legacy(m);
	if (name)
		return VALUE(m, r, "my_decode(%,'%')", t, name);
	if (!my_type_binary(t.type) || r.type.legacy)
		return VALUE(m, r, "my_as_char(%)", t);
	m->warns = true;
	return VALUE(m, r, "my_as_utf8(%,%)", t, (int)emit_has_mode(m, MODE_STRICT));
}
