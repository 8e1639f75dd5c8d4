/* Translates a column's type, as a server reports it, to a type of the schema file. */
#include "console/testing/load/drivers/introspect/introspect_found.h"

#include "common/json.h"
#include "console/testing/load/datagen/number.h"
#include "console/testing/load/datagen/type_words.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#define TYPE_BYTES_MAX (1u << 20)
#define PATTERN(text) "{type: pattern, pattern: '" text "'}"
#define SHAPE(name) "{geometry: " name "}"

enum { MY = 1 << SQL_OF_MYSQL, PG = 1 << SQL_OF_POSTGRESQL, DR = 1 << SQL_OF_DROVER, ANY = 7 };

/* The first entry whose `words` begin the declared type is used. */
static const struct {
	const char *words;
	unsigned dialects;
	const char *type;
	bool exact;
	const char *generator;
} types[] = {
	{"tinyint(1)", ANY, "bool", true, NULL},
	{"boolean", ANY, "bool", true, NULL},
	{"bool", ANY, "bool", true, NULL},
	{"bit(1)", MY | DR, "bool", false, NULL},
	{"tinyint", ANY, "tiny_int(4)", true, NULL},
	{"smallint", ANY, "small_int", true, NULL},
	{"mediumint", ANY, "int", false, NULL},
	{"int", ANY, "int", true, NULL},
	{"integer", ANY, "int", true, NULL},
	{"bigint", ANY, "big_int", true, NULL},
	{"year", ANY, "small_int", false, "{type: int_range, min: 1970, max: 2025}"},
	{"float", ANY, "float", true, NULL},
	{"real", ANY, "float", true, NULL},
	{"double", ANY, "double", true, NULL},
	{"text", ANY, "text", true, NULL},
	{"tinytext", ANY, "var_char(200)", false, NULL},
	{"mediumtext", ANY, "text", false, NULL},
	{"longtext", ANY, "text", false, NULL},
	{"clob", ANY, "text", false, NULL},
	{"citext", PG, "text", false, NULL},
	{"blob", ANY, "blob", true, NULL},
	{"bytea", ANY, "blob", true, NULL},
	{"tinyblob", ANY, "blob", false, NULL},
	{"mediumblob", ANY, "blob", false, NULL},
	{"longblob", ANY, "blob", false, NULL},
	{"date", ANY, "date", true, NULL},
	{"datetime", ANY, "date_time", true, NULL},
	{"timestamp", MY | DR, "timestamp_tz", true, NULL},
	{"timestamp", PG, "date_time", true, NULL},
	{"time", ANY, "time", true, NULL},
	{"interval", PG, "var_char(20)", false, PATTERN("0{rand:1}:00:00")},
	{"uuid", PG, "uuid", true, NULL},
	{"uuid", MY | DR, "uuid", false, NULL},
	{"json", ANY, "json", true, NULL},
	{"jsonb", ANY, "jsonb", true, NULL},
	{"xml", PG, "text", false, PATTERN("<p>{sentence}</p>")},
	{"inet", PG, "ipv4", false, NULL},
	{"inet4", MY, "ipv4", false, NULL},
	{"cidr", PG, "var_char(18)", false, PATTERN("10.{byte}.{byte}.0/24")},
	{"macaddr", PG, "mac", false, NULL},
	{"point", MY | PG, SHAPE("point"), true, NULL},
	{"path", PG, SHAPE("line_string"), true, NULL},
	{"linestring", MY, SHAPE("line_string"), true, NULL},
	{"polygon", MY | PG, SHAPE("polygon"), true, NULL},
	{"multipoint", MY, SHAPE("multi_point"), true, NULL},
	{"multilinestring", MY, SHAPE("multi_line_string"), true, NULL},
	{"multipolygon", MY, SHAPE("multi_polygon"), true, NULL},
	{"geometrycollection", MY, SHAPE("geometry_collection"), true, NULL},
	{"geomcollection", MY, SHAPE("geometry_collection"), true, NULL},
	{"geometry", MY, SHAPE("point"), false, NULL},
};

/* What follows these words; NULL: the text does not begin with them. */
static const char *after(const char *text, const char *words)
{
	size_t n = strlen(words);

	if (strncasecmp(text, words, n) != 0 || isalnum((uint8_t)text[n]) || text[n] == '_')
		return NULL;
	return text + n;
}

void introspect_put_word(struct buf *b, const char *word)
{
	static const char *const special[] = {"null", "true", "false", "yes", "no", "on", "off"};
	bool plain = isalpha((uint8_t)word[0]) || word[0] == '_';

	for (const char *c = word; *c; c++)
		plain &= isalnum((uint8_t)*c) || *c == '_';
	for (size_t i = 0; i < sizeof special / sizeof special[0]; i++)
		plain &= strcasecmp(word, special[i]) != 0;
	if (plain)
		buf_put_text(b, word);
	else
		json_put_text(b, slice_str(word));
}

/* "('a','it''s')", in which a backslash escapes too. */
static const char *list_type(struct found_database *d, const char *kind, const char *list)
{
	struct buf all, value;

	buf_init(&all, TYPE_BYTES_MAX);
	buf_init(&value, TYPE_BYTES_MAX);
	for (const char *c = list; (*c == '(' || *c == ',') && c[1] == '\''; c += *c != 0) {
		buf_clear(&value);
		for (c += 2; *c && (*c != '\'' || c[1] == '\''); c++) {
			bool escaped = *c == '\\' && c[1];
			c += escaped || *c == '\'';
			buf_append(&value,
				   escaped && *c == 'n'	  ? "\n"
				   : escaped && *c == 'r' ? "\r"
							  : c,
				   1);
		}
		buf_put_text(&all, all.len ? ", " : "");
		introspect_put_word(&all, buf_str(&value));
	}
	const char *type = all.len ? introspect_text(d, "{%s: [%s]}", kind, buf_str(&all)) : NULL;
	buf_done(&all);
	buf_done(&value);
	return type;
}

static void set_decimal(struct found_database *d, struct found_column *c, const char *rest)
{
	unsigned precision = 15, scale = 0;

	c->exact = sscanf(rest, " (%4u ,%4u", &precision, &scale) >= 1;
	if (!c->exact)
		scale = 2;
	/* Generated values have at most 18 digits: leave some of them before the point. */
	if (scale > 12 && precision > NUMBER_SCALE_MAX && precision >= scale)
		precision -= scale - 12, scale = 12, c->exact = false;
	if (precision > 65)
		precision = 65, c->exact = false;
	c->type = scale <= precision ? introspect_text(d, "'decimal(%u,%u)'", precision, scale)
				     : NULL;
}

/* The names of cities and countries do not fit into every character set. */
static const char *text_word(const struct found_column *c, const char *word)
{
	const struct type_hint *hint = type_hint_of_name(c->name);

	return c->narrow && hint && hint->pattern &&
			       (strstr(hint->pattern, "{city}") ||
				strstr(hint->pattern, "{country}"))
		       ? "word"
		       : word;
}

/* Types with a length. */
static bool set_sized(struct found_database *d, struct found_column *c, const char *text)
{
	static const char *const words[][2] = {{"character varying", "var_char"},
					       {"varchar", "var_char"},
					       {"nvarchar", "var_char"},
					       {"character", "char"},
					       {"char", "char"},
					       {"nchar", "char"},
					       {"varbinary", "bytes"},
					       {"binary", "bytes"}};
	unsigned length = 0;

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		const char *rest = after(text, words[i][0]);
		if (!rest)
			continue;
		c->exact = sscanf(rest, " (%9u", &length) == 1 && length && length <= 65535;
		if (c->exact)
			c->type = introspect_text(d, "%s(%u)", text_word(c, words[i][1]), length);
		else
			c->type = words[i][1][0] == 'b' ? "blob" : "text";
		c->exact &= strcmp(words[i][0], "binary") != 0;
		return true;
	}
	return false;
}

static void set_listed(struct found_database *d, struct found_column *c, const char *text)
{
	for (size_t i = 0; i < sizeof types / sizeof types[0] && !c->type; i++) {
		if (!(types[i].dialects >> d->dialect & 1) || !after(text, types[i].words))
			continue;
		c->type = types[i].type;
		c->exact = types[i].exact;
		c->generator = types[i].generator;
	}
	if (!c->type)
		return;
	if (strcmp(c->type, "text") == 0)
		c->type = text_word(c, "text");
	if (strstr(text, " with time zone"))
		c->type = after(text, "time") ? "time_tz" : "timestamp_tz";
	c->is_unsigned =
		strstr(c->type, "int") && !strchr(c->type, '{') && strcasestr(text, " unsigned");
}

void introspect_type(struct found_database *d, struct found_column *c)
{
	const char *text = c->declared, *rest;
	size_t n = strlen(text);
	unsigned digits;

	c->type = c->generator = NULL;
	c->exact = true;
	if ((rest = after(text, "enum")))
		c->type = list_type(d, "enum", rest);
	else if ((rest = after(text, "set")))
		c->type = list_type(d, "set", rest);
	else if ((rest = after(text, "decimal")) || (rest = after(text, "numeric")))
		set_decimal(d, c, rest);
	else if (((rest = after(text, "float")) || (rest = after(text, "double"))) &&
		 sscanf(rest, "(%*u,%4u", &digits) == 1)
		set_decimal(d, c, rest), c->exact = false;
	else if (!set_sized(d, c, text))
		set_listed(d, c, text);
	if (!c->type || d->dialect != SQL_OF_POSTGRESQL || n < 2 || strcmp(text + n - 2, "[]") != 0)
		return;
	/* An array of shapes is one shape of several parts. */
	if (strncmp(c->type, "{geometry: ", 11) == 0)
		c->type = introspect_text(d, "{geometry: multi_%s", c->type + 11);
	else if (c->generator || after(text, "inet") || after(text, "macaddr"))
		c->type = c->generator = NULL;
	else
		c->type = introspect_text(d, "{array: %s}", c->type);
}
