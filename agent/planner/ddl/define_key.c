/* The SQLite indexes of a key.
 *
 * Columns are declared with SQLite's own collations, so that sqlite3 can query every table. The
 * index `table.key` has those too, and serves other protocols and foreign keys. If MySQL's order is
 * another one, the index `table.key.collated` serves MySQL's statements, and enforces uniqueness
 * for all.
 *
 * sqlite3 avoids indexes whose collation it lacks, except in COUNT(*), which takes the newest of
 * the narrowest ones. So a collated index is always followed by a plain one that is no wider.
 */
#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/spelling.h"
#include "common/mysql/collation.h"
#include "common/mysql/marks.h"

static bool is_collated(const struct my_column *c)
{
	return !c->sqlite.p && collate_by_weights(c->type);
}

void define_parts(struct emit *m, const struct my_table *t, const struct my_key *key, bool collated)
{
	for (uint32_t i = 0; i < key->parts_n; i++) {
		if (key->parts[i].column == UINT32_MAX) {
			emit_fail(m, 1235, "42000",
				  "This version of drover doesn't yet support 'keys on "
				  "expressions', as in '%.*s'",
				  (int)key->name.n, (const char *)key->name.p);
			return;
		}

		const struct my_column *c = &t->columns[key->parts[i].column];
		emit_put(m, i ? "," : "(");
		struct typed part = {.term = term_name(m, c->name), .type = c->type};
		emit_term(m, (collated ? convert_to_key(m, part) : part).term);
		if (collated && is_collated(c))
			emit_put(m, weights_clause(my_type_weights(c->type)));
		emit_put(m, key->parts[i].desc ? " DESC" : "");
	}

	emit_put(m, ")");
}

struct needs {
	bool strings, decimals; /* that SQLite orders differently */
	bool prefix;		/* MARK_PREFIX */
};

static struct needs needs_of(const struct my_table *t, const struct my_key *key)
{
	struct needs n = {0};

	for (uint32_t i = 0; i < key->parts_n && key->kind <= MY_KEY; i++) {
		if (key->parts[i].column >= t->columns_n)
			return (struct needs){0};
		const struct my_column *c = &t->columns[key->parts[i].column];
		n.strings |= is_collated(c);
		n.decimals |= my_type_spills(c->type);
		n.prefix |= key->parts[i].length && my_key_is_unique(key) && !(c->flags & MY_FREE);
	}

	return n;
}

bool define_has_index(const struct my_key *key)
{
	return key->kind == MY_UNIQUE || key->kind == MY_KEY;
}

bool define_is_collated(const struct my_table *t, const struct my_key *key)
{
	return needs_of(t, key).strings;
}

struct index {
	const struct my_table *t;
	const struct my_key *key;
	bool if_not_exists;
};

static void begin(struct emit *m, const struct index *x, bool unique, const char *suffix)
{
	emit_put(m, unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ");
	emit_put(m, x->if_not_exists ? "IF NOT EXISTS " : "");
	EMIT(m, "$n ON $n", define_joined(m, x->t->name, x->key->name, suffix), x->t->name);
}

/* By weights or with padding, a short value can equal the prefix of a long one. */
static void put_prefix(struct emit *m, const struct index *x)
{
	const struct my_key *key = x->key;
	const char *between = ") WHERE length(CAST(";

	begin(m, x, true, MARK_PREFIX);
	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_column *c = &x->t->columns[key->parts[i].column];
		emit_put(m, i ? "," : "(");
		emit_put(m, key->parts[i].length ? "substr(" : "");
		emit_name(m, c->name);
		if (key->parts[i].length)
			emit_printf(m, ",1,%u)", key->parts[i].length);
		if (is_collated(c))
			emit_put(m, weights_clause(my_type_weights(c->type)));
		else if (key->parts[i].length)
			emit_put(m, collate_declared(c->type));
	}

	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_column *c = &x->t->columns[key->parts[i].column];
		if (!key->parts[i].length)
			continue;
		emit_put(m, between);
		emit_name(m, c->name);
		emit_printf(m, " AS BLOB))>=%u",
			    my_type_weights(c->type) ? 0 : key->parts[i].length);
		between = " OR length(CAST(";
	}

	emit_end_statement(m);
}

void define_index(struct emit *m, const struct my_table *t, const struct my_key *key,
		  bool if_not_exists)
{
	const struct index x = {t, key, if_not_exists};
	struct needs n = needs_of(t, key);

	if (n.strings || n.decimals) {
		begin(m, &x, n.strings && my_key_is_unique(key), MARK_COLLATED);
		define_parts(m, t, key, true);
		emit_end_statement(m);
	}

	if (define_has_index(key)) {
		begin(m, &x, my_key_is_unique(key), "");
		define_parts(m, t, key, false);
		emit_end_statement(m);
	} else if (n.strings || n.decimals) {
		begin(m, &x, false, MARK_COUNT);
		emit_put(m, "(0)");
		emit_end_statement(m);
	}

	if (n.prefix && m->function_limit != FUNCTION_LIMIT_RELEASED)
		put_prefix(m, &x);
}

enum { SUFFIXES_N = 3 };

/* The ends of the names of the key's indexes; NULL for those that it lacks. */
static void list_suffixes(const struct my_table *t, const struct my_key *key,
			  const char *ret_suffixes[SUFFIXES_N])
{
	struct needs n = needs_of(t, key);
	bool collated = n.strings || n.decimals;

	ret_suffixes[0] = collated ? MARK_COLLATED : NULL;
	ret_suffixes[1] = define_has_index(key) ? "" : collated ? MARK_COUNT : NULL;
	ret_suffixes[2] = n.prefix ? MARK_PREFIX : NULL;
}

void define_drop_index(struct emit *m, const struct my_table *t, const struct my_key *key)
{
	const char *suffixes[SUFFIXES_N];

	list_suffixes(t, key, suffixes);
	for (size_t i = 0; i < SUFFIXES_N; i++) {
		if (!suffixes[i])
			continue;
		EMIT(m, "DROP INDEX IF EXISTS $n",
		     define_joined(m, t->name, key->name, suffixes[i]));
		emit_end_statement(m);
	}
}

static void put_rename(struct emit *m, struct slice was, struct slice now)
{
	emit_put(m, "ALTER INDEX ");
	EMIT(m, "$n RENAME TO $n", was, now);
	emit_end_statement(m);
}

void define_rename_index(struct emit *m, const struct my_table *t, const struct my_key *key,
			 struct slice old_table, struct slice table, struct slice name)
{
	const char *suffixes[SUFFIXES_N];

	list_suffixes(t, key, suffixes);
	for (size_t i = 0; i < SUFFIXES_N; i++)
		if (suffixes[i])
			put_rename(m, define_joined(m, old_table, key->name, suffixes[i]),
				   define_joined(m, table, name, suffixes[i]));
}

void define_rename_indexes(struct emit *m, const struct my_table *t, struct slice was,
			   struct slice now)
{
	for (uint32_t i = 0; i < t->keys_n; i++)
		define_rename_index(m, t, &t->keys[i], was, now, t->keys[i].name);
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (spelling_has_index(t, &t->columns[i]))
			put_rename(m, define_joined(m, was, t->columns[i].name, MARK_LETTERS),
				   define_joined(m, now, t->columns[i].name, MARK_LETTERS));
}

void define_indexes(struct emit *m, const struct my_table *t, bool if_not_exists)
{
	/* With dots, two keys can have the same index name. They must fail, not share an index. */
	if_not_exists &= !slice_has(t->name, ".");
	for (uint32_t i = 0; i < t->keys_n; i++)
		if_not_exists &= !slice_has(t->keys[i].name, ".");
	for (uint32_t i = 0; i < t->keys_n; i++)
		define_index(m, t, &t->keys[i], if_not_exists);
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (spelling_has_index(t, &t->columns[i]))
			spelling_index(m, t, &t->columns[i], if_not_exists);
}

void define_drop_indexes(struct emit *m, const struct my_table *t)
{
	for (uint32_t i = 0; i < t->keys_n; i++)
		define_drop_index(m, t, &t->keys[i]);
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (spelling_has_index(t, &t->columns[i]))
			spelling_drop_index(m, t, &t->columns[i]);
}
