#include "console/data/feed/change.h"

#include "common/json.h"
#include "common/clock.h"
#include "common/proto/record.h"
#include "console/text/display.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#define VALUE_COLUMNS_MAX 60 /* for one value in a table */

struct change_printer {
	struct change_options o;
	struct change_walk *walk;
	uint64_t printed; /* the newest entry of which a line was printed */
	struct tx_position first, last;
	struct buf cell;
	struct buf line;
};

int change_printer_new(struct change_printer **ret_printer, const struct change_options *o,
		       struct err *e)
{
	struct change_printer *p = calloc(1, sizeof *p);

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to print the log");
	p->o = *o;
	int rc = change_walk_new(&p->walk, &o->scope, e);
	if (rc) {
		free(p);
		return rc;
	}
	buf_init(&p->cell, 64u << 20);
	/* A row is at most as large as an entry, and each byte may become \\uNNNN in four
	 * places. */
	buf_init(&p->line, SIZE_MAX / 2);
	*ret_printer = p;
	return 0;
}

void change_printer_free(struct change_printer *p)
{
	if (!p)
		return;
	buf_done(&p->line);
	buf_done(&p->cell);
	change_walk_free(p->walk);
	free(p);
}

uint64_t change_printed(const struct change_printer *p)
{
	return p->printed;
}

void change_print_heads(struct change_printer *p)
{
	if (p->o.form == PRINT_TABLE)
		fprintf(p->o.out, "%10s %4s  %-27s  %-10s %-12s %-9s %-8s %s\n", "POSITION", "TERM",
			"TIME", "NAMESPACE", "TABLE", "OP", "USER", "KEY: VALUES");
	else if (p->o.form == PRINT_TSV)
		fputs("index\tterm\ttime\tnamespace\ttable\top\tkey\tvalues\n", p->o.out);
}

static int put_line(struct change_printer *p, struct err *e)
{
	if (!buf_ok(&p->line))
		return err_set(e, ERR_NOMEM, "no memory to print the log");
	if (p->o.take)
		return p->o.take(p->o.ctx, buf_slice(&p->line));
	errno = 0;
	if (fwrite(p->line.data, 1, p->line.len, p->o.out) != p->line.len)
		return err_sys(e, ERR_IO, errno ? errno : EIO, "cannot write the output");
	return 0;
}

void change_printer_set_incarnation(struct change_printer *p, uint64_t incarnation)
{
	p->o.scope.incarnation = incarnation;
}

void change_printer_set_ends(struct change_printer *p, struct tx_position first,
			     struct tx_position last)
{
	p->first = first;
	p->last = last;
}

int change_print_position(struct change_printer *p, const char *op, uint64_t seq, struct err *e)
{
	if (p->o.form != PRINT_JSON)
		return 0;
	buf_clear(&p->line);
	change_json_position(&p->line, op, seq, &p->o.scope);
	p->printed = seq;
	return put_line(p, e);
}

static void put_padded(FILE *f, struct slice text, size_t width)
{
	size_t used = display_put(f, text, VALUE_COLUMNS_MAX);

	fprintf(f, "%*s ", used < width ? (int)(width - used) : 0, "");
}

/* Writes text in quotes, so that 1 and '1' look different. */
static void put_value(struct change_printer *p, const struct value *v)
{
	buf_clear(&p->cell);
	if (v->type == VALUE_TEXT) {
		fputs("'", p->o.out);
		display_put(p->o.out, v->s, VALUE_COLUMNS_MAX);
		fputs("'", p->o.out);
		return;
	}
	print_cell(&p->cell, v);
	display_put(p->o.out, buf_slice(&p->cell), SIZE_MAX);
}

/* Writes the key columns or the others as "name=value name=value". */
static void put_columns(struct change_printer *p, const struct change_line *l, bool keys)
{
	const char *between = "";

	for (size_t i = 0; i < l->values_n; i++) {
		if (change_is_key(l->record, &l->values[i]) != keys)
			continue;
		fputs(between, p->o.out);
		display_put(p->o.out, record_table_column(l->record->table, l->values[i].column),
			    SIZE_MAX);
		fputs("=", p->o.out);
		put_value(p, &l->values[i].value);
		between = " ";
	}
}

/* Writes " before (name=value name=value)", if there is such a row. */
static void put_whole(struct change_printer *p, const struct record_table *t, const char *label,
		      const struct value *row)
{
	if (!row)
		return;
	fprintf(p->o.out, " %s (", label);
	for (uint32_t i = 0; i < record_whole_n(t); i++) {
		fputs(i ? " " : "", p->o.out);
		display_put(p->o.out, record_table_column(t, i), SIZE_MAX);
		fputs("=", p->o.out);
		put_value(p, &row[i]);
	}
	fputs(")", p->o.out);
}

static void put_row_text(struct change_printer *p, const struct change_line *l)
{
	const struct record *r = l->record;

	if (r->kind == RECORD_SEQUENCE) {
		fputs(": seq=", p->o.out);
		put_value(p, &r->value);
		return;
	}
	if (r->table->rowid_name.n) {
		display_put(p->o.out, r->table->rowid_name, SIZE_MAX);
		fprintf(p->o.out, "=%" PRId64, r->rowid);
	} else {
		put_columns(p, l, true);
	}
	if (r->kind == RECORD_UPDATE && r->table->rowid_name.n && r->new_rowid != r->rowid)
		fprintf(p->o.out, " -> %" PRId64, r->new_rowid);
	if (change_is_whole(l)) {
		fputs(":", p->o.out);
		put_whole(p, r->table, "before", l->before);
		put_whole(p, r->table, "after", l->after);
	} else if (r->kind != RECORD_DELETE) {
		fputs(": ", p->o.out);
		put_columns(p, l, false);
	}
}

static void print_table_line(struct change_printer *p, const struct change_line *l)
{
	char time[32] = "-";

	if (l->hlc_us)
		clock_format_us(l->hlc_us, time);
	fprintf(p->o.out, "%10s %4" PRIu64 "  %-27s  ",
		tx_position_text((struct tx_position){l->entry->index, l->tx}).text, l->entry->term,
		time);
	put_padded(p->o.out, slice_str(l->namespace ? l->namespace : "-"), 10);
	put_padded(p->o.out, l->table.n ? l->table : slice_str("-"), 12);
	fprintf(p->o.out, "%-9s ", l->op);
	put_padded(p->o.out, l->user.n ? l->user : slice_str("-"), 8);
	if (l->record)
		put_row_text(p, l);
	else if (l->sql.n)
		display_put(p->o.out, l->sql, SIZE_MAX);
	fputs("\n", p->o.out);
}

/* Key and values are written as JSON, the only form that can hold any value on one line. */
static int print_tsv_line(struct change_printer *p, const struct change_line *l, struct err *e)
{
	struct buf *b = &p->line;
	char time[32] = "\\N";

	if (l->hlc_us)
		clock_format_us(l->hlc_us, time);
	fprintf(p->o.out, "%" PRIu64 "\t%" PRIu64 "\t%s\t%s\t", l->entry->index, l->entry->term,
		time, l->namespace ? l->namespace : "\\N");
	if (l->table.n)
		display_put(p->o.out, l->table, SIZE_MAX);
	else
		fputs("\\N", p->o.out);
	fprintf(p->o.out, "\t%s\t", l->op);
	buf_clear(b);
	if (!l->record) {
		buf_printf(b, "\\N\t");
		if (l->sql.n)
			json_put_text(b, l->sql);
		else
			buf_printf(b, "\\N");
	} else if (l->record->kind == RECORD_SEQUENCE) {
		buf_printf(b, "\\N\t\\N");
	} else if (change_is_whole(l)) {
		change_json_key(b, l);
		buf_printf(b, "\t[");
		change_json_before(b, l);
		buf_printf(b, ",");
		change_json_after(b, l);
		buf_printf(b, "]");
	} else {
		change_json_key(b, l);
		buf_printf(b, "\t");
		if (l->record->kind == RECORD_DELETE)
			buf_printf(b, "\\N");
		else
			change_json_values(b, l);
	}
	buf_printf(b, "\n");
	return put_line(p, e);
}

/* Implements change_take_line. */
static int print_line(void *printer, const struct change_line *l, struct err *e)
{
	struct change_printer *p = printer;

	if ((l->entry->index == p->first.seq && l->tx < p->first.tx) ||
	    (l->entry->index == p->last.seq && p->last.tx && l->tx > p->last.tx))
		return 0;
	p->printed = l->entry->index;
	if (p->o.form == PRINT_TSV)
		return print_tsv_line(p, l, e);
	if (p->o.form == PRINT_TABLE) {
		print_table_line(p, l);
		return 0;
	}
	buf_clear(&p->line);
	change_json_line(&p->line, l);
	return put_line(p, e);
}

int change_print(struct change_printer *p, const struct log_entry *entry, struct err *e)
{
	return change_walk_entry(p->walk, entry, print_line, p, e);
}
