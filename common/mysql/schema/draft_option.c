/* Options of the table: behind CREATE TABLE's parentheses, and in ALTER TABLE. */
#include "common/mysql/number.h"
#include "common/mysql/schema/draft.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* A character set and a collation may both be given, in any order, and must agree. */
static void agree(struct table_draft *d, const struct my_collation *c)
{
	const struct my_collation *before = d->charset_given ? collation_of(d->t.collation) : NULL;

	if (before && strcmp(before->charset, c->charset) != 0)
		draft_refuse(d, 1253, "42000", "COLLATION '%s' is not valid for CHARACTER SET '%s'",
			     c->name, before->charset);
}

static void read_charset(struct table_draft *d, const struct ast *o)
{
	struct slice name = o->first->text;
	const struct my_collation *c = collation_of_charset(name, false);

	if (my_name_eq(name, slice_str("default")))
		return;
	if (!c) {
		draft_refuse(d, 1115, "42000", "Unknown character set: '%.*s'", SLICE(name));
		return;
	}
	agree(d, c);
	if (!d->charset_given)
		d->t.collation = c->id;
	d->charset_given = true;
}

static void read_collation(struct table_draft *d, const struct ast *o)
{
	const struct my_collation *c = collation_named(o->first->text);

	if (!c) {
		draft_refuse(d, 1273, "HY000", "Unknown collation: '%.*s'", SLICE(o->first->text));
		return;
	}
	agree(d, c);
	d->t.collation = c->id;
	d->charset_given = true;
}

/* Looks up `name` in a list of options such as "A=1 B=2". .p is NULL if it is missing. */
static struct slice value_in(struct slice options, const char *name)
{
	size_t n = strlen(name), i = 0;

	while (i < options.n) {
		const uint8_t *end = memchr(options.p + i, ' ', options.n - i);
		size_t next = end ? (size_t)(end - options.p) : options.n;
		if (next - i > n && memcmp(options.p + i, name, n) == 0 && options.p[i + n] == '=')
			return slice_of(options.p + i + n + 1, next - i - n - 1);
		i = next + 1;
	}
	return (struct slice){0};
}

/* Storage options have no effect, but these are kept for SHOW CREATE TABLE. */
static const uint16_t common_options[] = {
	W_MIN_ROWS,	    W_MAX_ROWS,		 W_AVG_ROW_LENGTH,     W_PACK_KEYS,
	W_STATS_PERSISTENT, W_STATS_AUTO_RECALC, W_STATS_SAMPLE_PAGES, W_CHECKSUM,
	W_DELAY_KEY_WRITE,  W_ROW_FORMAT,	 W_KEY_BLOCK_SIZE,     0};
static const uint16_t engine_options[] = {W_COMPRESSION,
					  W_ENCRYPTION,
					  W_AUTOEXTEND_SIZE,
					  W_PAGE_CHECKSUM,
					  W_TRANSACTIONAL,
					  W_PAGE_COMPRESSED,
					  W_PAGE_COMPRESSION_LEVEL,
					  W_ENCRYPTED,
					  W_ENCRYPTION_KEY_ID,
					  0};

static void keep_option(struct table_draft *d, const struct ast *o, const uint16_t *shown,
			struct slice *options)
{
	struct slice value = o->first->text;
	bool common = shown == common_options;
	char text[512];
	size_t n = 0;

	for (size_t i = 0; i < value.n; i++) {
		if (!isalnum(value.p[i]) || value.n > 20)
			return;
	}
	if (my_name_eq(value, slice_str("default")) || my_name_eq(value, slice_str("N")) ||
	    (common && my_name_eq(value, slice_str("0")) && o->word != W_PACK_KEYS &&
	     o->word != W_STATS_PERSISTENT && o->word != W_STATS_AUTO_RECALC))
		value.n = 0;
	for (size_t i = 0; shown[i]; i++) {
		const char *name = word_text(shown[i]);
		struct slice v = shown[i] == o->word ? value : value_in(*options, name);
		if (!v.n)
			continue;
		const char *quote =
			!common && shown[i] == o->word && o->first->kind == AST_TEXT ? "'" : "";
		n += (size_t)snprintf(text + n, sizeof text - n, "%s%s=%s%.*s%s", n ? " " : "",
				      name, quote, SLICE(v), quote);
	}
	for (size_t i = 0; common && i < n; i++)
		text[i] = (char)toupper(text[i]);
	*options = draft_keep(d, slice_of(text, n));
}

/* Records the engine's canonical name, or "" for InnoDB. It does not affect how rows are stored. */
static void read_engine(struct table_draft *d, const struct ast *o)
{
	static const char *const engines[] = {"InnoDB",	 "MyISAM", "MEMORY",	"Aria",
					      "ARCHIVE", "CSV",	   "BLACKHOLE", "MRG_MyISAM",
					      "NDB",	 "RocksDB"};
	struct slice name = o->first->text;

	if (my_name_eq(name, slice_str("heap")))
		name = slice_str("MEMORY");
	for (size_t i = 0; i < sizeof engines / sizeof engines[0]; i++) {
		if (my_name_eq(name, slice_str(engines[i]))) {
			d->t.engine = slice_str(i ? engines[i] : "");
			return;
		}
	}
	draft_refuse(d, 1286, "42000", "Unknown storage engine '%.*s'", SLICE(name));
}

void draft_read_option(struct table_draft *d, const struct ast *o)
{
	bool negative;

	if (d->rc || !o->first)
		return;
	switch (o->word) {
	case W_CHARSET:
		read_charset(d, o);
		break;
	case W_COLLATE:
		read_collation(d, o);
		break;
	case W_ENGINE:
		read_engine(d, o);
		break;
	case W_COMMENT:
		d->t.comment = o->first->text;
		break;
	case W_AUTO_INCREMENT:
		d->t.auto_increment = number_from_base(o->first->text, 10, &negative);
		break;
	default:
		keep_option(d, o, common_options, &d->t.options);
		keep_option(d, o, engine_options, &d->t.engine_options);
	}
}
