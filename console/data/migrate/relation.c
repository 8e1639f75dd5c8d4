#include "console/data/migrate/relation.h"

#include "common/mysql/number.h"
#include "console/data/migrate/migration.h"

#include <math.h>
#include <stdlib.h>

#define WHOLE_DOUBLES 0x1p52 /* doubles of this magnitude or more are integers */
#define EXACT_DIGITS 15

static const char *const types[] = {
	[FORM_NUMBER] = " tinyint smallint mediumint int bigint decimal year bit ",
	[FORM_REAL] = " float double ",
	[FORM_TIME] = " date time datetime timestamp ",
	[FORM_TEXT] = " char varchar tinytext text mediumtext longtext enum set uuid inet4 inet6 ",
	[FORM_JSON] = " json ",
	[FORM_BYTES] =
		" binary varbinary tinyblob blob mediumblob longblob geometry point linestring "
		"polygon multipoint multilinestring multipolygon geometrycollection "
		"geomcollection ",
};

static bool is_type(const struct relation_column *c, const char *type)
{
	return strcmp(c->type, type) == 0;
}

static bool find_form(struct relation_column *c)
{
	char word[64];

	snprintf(word, sizeof word, " %s ", c->type);
	for (c->form = 0; c->form < sizeof types / sizeof types[0]; c->form++) {
		if (strstr(types[c->form], word))
			return true;
	}
	return false;
}

int relation_list(struct remote *r, const char *database, struct remote_rows *ret_tables,
		  struct err *e)
{
	return remote_query(
		r, ret_tables, e,
		"SELECT table_name, engine, table_rows, data_length, index_length "
		"FROM information_schema.tables WHERE table_schema = %Q "
		"AND table_type NOT IN ('VIEW', 'TEMPORARY') AND INSTR(table_name, %Q) <> 1 "
		"ORDER BY CAST(table_name AS BINARY)",
		database, MIGRATION_TABLE);
}

static int read_columns(struct remote *r, struct relation *t, struct err *e)
{
	struct remote_rows *rows = &t->strings;
	int rc = remote_query(r, rows, e,
			      "SELECT column_name, data_type, column_type, character_set_name, "
			      "collation_name, is_nullable = 'YES', generation_expression <> '' "
			      "FROM information_schema.columns WHERE table_schema = %Q "
			      "AND table_name = %Q ORDER BY ordinal_position",
			      t->database, t->name);

	if (rc)
		return rc;
	if (rows->n == 0)
		return err_set(e, ERR_NOT_FOUND, "%s has no table %s.%s", r->side->name,
			       t->database, t->name);
	if (!(t->columns = calloc(rows->n, sizeof *t->columns)))
		return err_set(e, ERR_NOMEM, "no memory for a table's columns");
	t->columns_n = rows->n;
	for (size_t i = 0; i < rows->n; i++) {
		struct relation_column *c = &t->columns[i];
		*c = (struct relation_column){
			.name = remote_text(rows, i, 0),
			.type = remote_text(rows, i, 1),
			.full_type = remote_text(rows, i, 2),
			.charset = remote_text(rows, i, 3),
			.collation = remote_text(rows, i, 4),
			.nullable = remote_number(rows, i, 5),
			.generated = remote_number(rows, i, 6),
		};
		if (!find_form(c))
			return err_set(e, ERR_UNSUPPORTED,
				       "column %s.%s.%s has the unsupported type %s", t->database,
				       t->name, c->name, c->full_type);
	}
	return 0;
}

static bool add_to_key(struct relation *t, const char *name)
{
	for (size_t i = 0; i < t->columns_n && t->key_n < RELATION_KEY_MAX; i++) {
		const struct relation_column *c = &t->columns[i];
		if (strcmp(c->name, name) == 0 && !c->nullable && !c->generated) {
			t->key[t->key_n++] = i;
			return true;
		}
	}
	return false;
}

static int read_key(struct remote *r, struct relation *t, struct err *e)
{
	struct remote_rows parts;
	int rc = remote_query(
		r, &parts, e,
		"SELECT index_name, column_name FROM information_schema.statistics "
		"WHERE table_schema = %Q AND table_name = %Q AND non_unique = 0 "
		"ORDER BY index_name <> 'PRIMARY', CAST(index_name AS BINARY), seq_in_index",
		t->database, t->name);

	for (size_t i = 0; i < parts.n && t->key_n == 0;) {
		const char *index = remote_text(&parts, i, 0);
		bool usable = true;
		for (; i < parts.n && strcmp(remote_text(&parts, i, 0), index) == 0; i++)
			usable &= add_to_key(t, remote_text(&parts, i, 1));
		if (!usable)
			t->key_n = 0;
	}
	remote_rows_done(&parts);
	return rc;
}

int relation_read(struct remote *r, const char *database, const char *table,
		  struct relation **ret_relation, struct err *e)
{
	struct relation *t = calloc(1, sizeof *t);

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for a table");
	snprintf(t->database, sizeof t->database, "%s", database);
	snprintf(t->name, sizeof t->name, "%s", table);
	if (read_columns(r, t, e) || read_key(r, t, e)) {
		relation_free(t);
		return e->code;
	}
	relation_set_target(t, r->side->flavor);
	*ret_relation = t;
	return 0;
}

void relation_set_target(struct relation *t, enum flavor target)
{
	for (size_t i = 0; i < t->columns_n; i++)
		t->columns[i].target = target;
}

void relation_free(struct relation *t)
{
	if (!t)
		return;
	remote_rows_done(&t->strings);
	free(t->columns);
	free(t);
}

static void put_column(const struct relation_column *c, struct buf *b)
{
	if (c->form == FORM_REAL)
		remote_format(b, "CAST(%N AS DOUBLE)", c->name);
	else if (is_type(c, "bit") || is_type(c, "year"))
		remote_format(b, "CAST(%N AS UNSIGNED)", c->name);
	else
		remote_format(b, "%N", c->name);
}

static bool has_empty_member(const struct relation_column *c)
{
	bool quoted = false;

	for (const char *p = c->full_type; *p; quoted ^= *p++ == '\'') {
		if (!quoted && *p != '\'' && strncmp(p + 1, "''", 2) == 0 && p[3] != '\'')
			return true;
	}
	return false;
}

void relation_put_checked(const struct relation_column *c, enum flavor flavor, struct buf *b)
{
	bool is_legacy = c->charset[0] && strncmp(c->charset, "utf8", 4) != 0 &&
			 strcmp(c->charset, "latin1") != 0 && strcmp(c->charset, "binary") != 0;

	if (flavor != FLAVOR_DROVER && is_type(c, "enum") && has_empty_member(c)) {
		remote_format(b, "IF(%N=0", c->name);
	} else if (flavor != FLAVOR_DROVER && c->form == FORM_TEXT && is_legacy) {
		remote_format(b,
			      "IF(CAST(CONVERT(CONVERT(%N USING utf8mb4) USING %N) AS BINARY)"
			      "<>CAST(%N AS BINARY)",
			      c->name, c->charset, c->name);
	} else {
		put_column(c, b);
		return;
	}
	remote_format(
		b, ",CONCAT(x'ff',CAST(%N AS BINARY)),CAST(CONVERT(%N USING utf8mb4) AS BINARY))",
		c->name, c->name);
}

void relation_put_insert(const struct relation *t, struct buf *b)
{
	remote_format(b, "INSERT INTO %N(", t->name);
	for (size_t i = 0, n = 0; i < t->columns_n; i++) {
		if (!t->columns[i].generated)
			remote_format(b, n++ ? ",%N" : "%N", t->columns[i].name);
	}
	buf_put_text(b, ") VALUES");
}

void relation_put_row(const struct relation *t, const struct slice *row, struct buf *b)
{
	buf_put_text(b, "(");
	for (size_t i = 0, n = 0; i < t->columns_n; i++) {
		if (t->columns[i].generated)
			continue;
		if (n++)
			buf_put_text(b, ",");
		relation_put_value(&t->columns[i], row[i], b);
	}
	buf_put_text(b, ")");
}

/* Whether the text is a single SQL number, with or without an exponent as `exponent` says. */
static bool is_number(struct slice value, bool exponent)
{
	return value.n > 0 && number_length(value) == value.n && slice_has(value, "e") == exponent;
}

int relation_fixed_scale(const struct relation_column *c)
{
	const char *comma = is_type(c, "double") ? strchr(c->full_type, ',') : NULL;

	return comma ? atoi(comma + 1) : -1;
}

/* The string, number, word or other character at `at`. */
static struct slice json_token(struct slice text, size_t at)
{
	struct slice rest = slice_from(text, at);
	size_t n = 1;

	if (rest.p[0] == '"') {
		while (n < rest.n && rest.p[n] != '"')
			n += rest.p[n] == '\\' ? 2 : 1;
		return slice_of(rest.p, n < rest.n ? n + 1 : rest.n);
	}
	while (n < rest.n && !strchr("[]{}:, ", rest.p[0]) && !strchr("]}, ", rest.p[n]))
		n++;
	return slice_of(rest.p, n);
}

/* Whether the JSON has a number with an exponent or many digits. MySQL's JSON parser can get the
 * last bits of those wrong, unlike its SQL parser. */
static bool has_long_double(struct slice json)
{
	struct slice t;

	for (size_t at = 0; at < json.n; at += t.n) {
		t = json_token(json, at);
		if (is_number(t, true) ||
		    (t.n > EXACT_DIGITS && is_number(t, false) && slice_has(t, ".")))
			return true;
	}
	return false;
}

/* {"a": [0.1]} becomes JSON_OBJECT(…'"a"'…, JSON_ARRAY(0.1e0)). */
static void put_constructed(struct slice json, struct buf *b)
{
	struct slice t;

	buf_put_text(b, "CAST(");
	for (size_t at = 0; at < json.n; at += t.n) {
		t = json_token(json, at);
		if (t.p[0] == '[' || t.p[0] == '{') {
			buf_put_text(b, t.p[0] == '[' ? "JSON_ARRAY(" : "JSON_OBJECT(");
		} else if (strchr("]}:,", t.p[0])) {
			buf_put_text(b, strchr("]}", t.p[0]) ? ")" : ",");
		} else if (number_length(t) == t.n) {
			buf_append(b, t.p, t.n);
			buf_put_text(b, slice_has(t, ".") && !slice_has(t, "e") ? "e0" : "");
		} else if (t.p[0] != ' ') {
			buf_put_text(b, t.p[0] == '"' ? "JSON_UNQUOTE(" : "CAST(");
			remote_put_string(b, t);
			buf_put_text(b, t.p[0] == '"' ? ")" : " AS JSON)");
		}
	}
	buf_put_text(b, " AS JSON)");
}

/* A real is quoted, because without an exponent it would be a DECIMAL, which has fewer digits and
 * no negative zero. */
void relation_put_value(const struct relation_column *c, struct slice value, struct buf *b)
{
	if (!value.p) {
		buf_put_text(b, "NULL");
	} else if ((c->form == FORM_NUMBER || c->form == FORM_REAL) &&
		   is_number(value, c->form == FORM_REAL)) {
		buf_append(b, value.p, value.n);
	} else if (c->form == FORM_JSON && c->target == FLAVOR_MYSQL && has_long_double(value)) {
		put_constructed(value, b);
	} else {
		if (c->form == FORM_BYTES)
			buf_put_text(b, "_binary");
		remote_put_string(b, value);
	}
}

static void put_equal(const struct relation_column *c, struct slice value, struct buf *b)
{
	int scale = value.p && c->form == FORM_REAL ? relation_fixed_scale(c) : -1;
	double v = scale < 0 ? 0 : number_of_text(value);

	if (scale < 0 || fabs(v) >= WHOLE_DOUBLES) {
		remote_format(b, value.p ? "%N=" : "%N IS ", c->name);
		relation_put_value(c, value, b);
		return;
	}
	/* A DOUBLE(m,d) can be stored as either of two doubles: the cluster takes the one nearest
	 * to the digits, a server rounds the fraction separately. MySQL's index needs an exact
	 * match. */
	double unit = pow(10, scale);
	remote_format(b, "(%N=", c->name);
	buf_printf(b, "%.*f", scale, v);
	remote_format(b, " OR %N=", c->name);
	buf_printf(b, "%.17e)", floor(v) + rint((v - floor(v)) * unit) / unit);
}

static void put_identical(const struct relation_column *c, struct slice value, struct buf *b)
{
	if (!value.p || (c->form != FORM_TEXT && c->form != FORM_JSON)) {
		put_equal(c, value, b);
		return;
	}
	if (is_type(c, "char") || is_type(c, "varchar")) { /* an index may serve this */
		put_equal(c, value, b);
		buf_put_text(b, " AND ");
	}
	bool json = c->form == FORM_JSON;
	buf_put_text(b, json ? "CAST(CONVERT(JSON_EXTRACT(" : "_binary");
	relation_put_value(c, value, b);
	buf_put_text(b, json ? ",'$') USING utf8mb4) AS BINARY)" : "");
	if (!json || c->target != FLAVOR_MYSQL) {
		remote_format(b, "=CAST(CONVERT(%N USING utf8mb4) AS BINARY)", c->name);
		return;
	}
	/* After a migration back, MySQL may still have the decimal 1.10 where the cluster has
	 * 1.1. */
	remote_format(b, " IN (CAST(%N AS BINARY),CAST(CAST(CAST(%N AS CHAR) AS JSON) AS BINARY))",
		      c->name, c->name);
}

void relation_put_match(const struct relation *t, const struct slice *row, struct buf *b)
{
	size_t n = 0;

	for (size_t k = 0; k < (t->key_n ? t->key_n : t->columns_n); k++) {
		size_t i = t->key_n ? t->key[k] : k;
		if (t->columns[i].generated)
			continue;
		if (n++)
			buf_put_text(b, " AND ");
		(t->key_n ? put_equal : put_identical)(&t->columns[i], row[i], b);
	}
	if (n == 0)
		buf_put_text(b, "TRUE");
}

bool relation_needs_lax_mode(const struct relation *t, const struct slice *row)
{
	for (size_t i = 0; i < t->columns_n; i++) {
		const struct relation_column *c = &t->columns[i];
		if (row[i].p && row[i].n == 0 && is_type(c, "enum") && !has_empty_member(c))
			return true;
	}
	return false;
}
