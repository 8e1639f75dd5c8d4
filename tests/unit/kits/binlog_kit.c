#include "tests/unit/kits/binlog_kit.h"

#include "console/data/migrate/binlog/decoder.h"
#include "console/data/migrate/binlog/event.h"

#include <stdlib.h>

#define COLUMN(kind, base, rest, encoding)                                               \
	{                                                                                \
		.name = base, .type = base, .full_type = base rest, .charset = encoding, \
		.form = FORM_##kind                                                      \
	}

static struct relation_column columns[] = {
	COLUMN(NUMBER, "mediumint", "", ""),
	COLUMN(NUMBER, "bigint", " unsigned", ""),
	COLUMN(NUMBER, "decimal", "(21,10)", ""),
	COLUMN(REAL, "double", "", ""),
	COLUMN(NUMBER, "bit", "(9)", ""),
	COLUMN(NUMBER, "year", "", ""),
	COLUMN(TIME, "date", "", ""),
	COLUMN(TIME, "time", "(3)", ""),
	COLUMN(TIME, "datetime", "(6)", ""),
	COLUMN(TIME, "timestamp", "", ""),
	COLUMN(TEXT, "enum", "('a''b','c')", "utf8mb4"),
	COLUMN(TEXT, "set", "('x','y','z')", "utf8mb4"),
	COLUMN(TEXT, "char", "(70)", "utf8mb4"),
	COLUMN(TEXT, "varchar", "(9)", "latin1"),
	COLUMN(TEXT, "text", "", "utf16"),
	COLUMN(BYTES, "binary", "(3)", ""),
	COLUMN(JSON, "json", "", ""),
	COLUMN(TEXT, "char", "(36)", "utf8mb4"),
	COLUMN(TEXT, "varchar", "(39)", "utf8mb4"),
};

static int describe(void *ctx, size_t database, const char *table,
		    const struct relation **ret_relation, struct err *e)
{
	static const struct relation t = {.columns = columns,
					  .columns_n = sizeof columns / sizeof columns[0]};

	(void)ctx, (void)database, (void)e;
	*ret_relation = strcmp(table, "t") ? NULL : &t;
	return 0;
}

static int fetch(void *ctx, const char *charset, struct slice prefix, uint32_t ret_page[256],
		 struct err *e)
{
	(void)ctx, (void)charset, (void)prefix, (void)e;
	for (uint32_t i = 0; i < 256; i++)
		ret_page[i] = i < 0xf0 ? i : BINLOG_NO_CHARACTER;
	return 0;
}

static const char *collation(void *ctx, unsigned id, bool charset)
{
	(void)ctx, (void)charset;
	return id % 2 ? "utf8mb4" : id ? "gb18030" : NULL;
}

static int check_isolated(void *ctx, size_t database, struct err *e)
{
	(void)ctx, (void)database, (void)e;
	return 0;
}

static void print_change(const struct source_change *c, struct buf *rows, struct buf *kinds)
{
	static const char letters[] = {[SOURCE_SCHEMA] = 'S',
				       [SOURCE_ACCOUNTS] = 'A',
				       [SOURCE_SAVEPOINT] = 'P',
				       [SOURCE_ROLLBACK_TO] = 'R',
				       [SOURCE_COMMIT] = '.'};

	if (c->kind == SOURCE_ROW)
		buf_put_text(kinds, !c->before ? "I" : c->after ? "U" : "D");
	else if (c->kind != SOURCE_COMMIT || (kinds->len && !slice_ends(buf_slice(kinds), ".")))
		buf_append(kinds, &letters[c->kind], 1);
	for (size_t i = 0; c->after && c->relation && i < c->relation->columns_n; i++) {
		struct slice value = c->after[i].p ? c->after[i] : slice_str("NULL");
		buf_append(rows, value.p, value.n);
		buf_put_text(rows, i + 1 < c->relation->columns_n ? "\t" : "\n");
	}
}

static uint32_t number_at(struct slice file, size_t at)
{
	struct rd r = rd_of(file);

	rd_take(&r, at);
	return rd_u32(&r);
}

size_t binlog_event_bytes(struct slice file, size_t at)
{
	size_t n = number_at(file, at + 9);

	return n && n < file.n - at ? n : file.n - at;
}

int binlog_replay(struct slice file, struct buf *rows, struct buf *kinds, struct err *e)
{
	struct side side = {.flavor = file.n && slice_has(file, "MariaDB") ? FLAVOR_MARIADB
									   : FLAVOR_MYSQL,
			    .version = 80402};
	struct migration m = {.source = &side, .databases = {"unused", "shop"}, .databases_n = 2};
	struct binlog_source source = {
		.charsets.fetch = fetch, .collation = collation, .check_isolated = check_isolated};
	struct source_position start = {.stamp = number_at(file, BINLOG_FIRST_OFFSET)};
	struct binlog_decoder *d = binlog_decoder_new(&m, &(struct positions){{start, start}},
						      &source, describe, NULL);
	struct source_change change;
	int rc = 0;

	buf_clear(rows);
	buf_clear(kinds);
	for (size_t at = BINLOG_FIRST_OFFSET, n; at < file.n && rc == 0; at += n) {
		n = binlog_event_bytes(file, at);
		void *event = malloc(n); /* so that a sanitizer sees a read beyond it */
		binlog_decoder_feed(d, slice_of(memcpy(event, file.p + at, n), n));
		while ((rc = binlog_decoder_next(d, &change, e)) == BINLOG_HAS_CHANGE)
			print_change(&change, rows, kinds);
		free(event);
	}
	binlog_decoder_free(d);
	binlog_charsets_done(&source.charsets);
	return rc;
}
