/* PARTITION BY, as MySQL shows it. It is only kept: tables are stored in one piece. */
#include "common/mysql/schema/draft.h"

#define PARTITIONS_BYTES_MAX (4u << 20)

static void put_name(struct buf *b, struct slice name)
{
	if (my_name_needs_quotes(name))
		my_name_print(name, b);
	else
		buf_append(b, name.p, name.n);
}

static bool is_value(const struct ast *x)
{
	return x->kind != AST_OPTION && x->kind != AST_PARTITIONED && x->kind != AST_SHARE;
}

static void put_values(struct table_draft *d, const struct ast *list, struct buf *b)
{
	bool names = list->word == W_KEY || list->flags & AST_F_COLUMNS;
	const char *between = "";

	buf_put_text(b, "(");
	for (const struct ast *x = list->first; x; x = x->next) {
		if (!is_value(x))
			continue;
		buf_put_text(b, between);
		between = ",";
		if (names && x->kind == AST_COLUMN)
			put_name(b, x->text);
		else
			my_expression_show(draft_expression(d, x, "PARTITION BY", d->t.name, false),
					   0, b);
	}
	buf_put_text(b, ")");
}

static void put_partitions(struct table_draft *d, const struct ast *parent, const char *before,
			   struct buf *b);

static void put_partition(struct table_draft *d, const struct ast *x, const struct ast *parent,
			  struct buf *b)
{
	const struct ast *less = ast_find(x, AST_LESS_THAN), *in = ast_find(x, AST_IN_VALUES);

	buf_put_text(b, parent->kind == AST_SHARE ? "SUBPARTITION " : "PARTITION ");
	put_name(b, x->text);
	buf_put_text(b, less ? " VALUES LESS THAN " : in ? " VALUES IN " : "");
	if (less && less->first->kind == AST_UNIT && !less->first->next &&
	    !(parent->flags & AST_F_COLUMNS))
		buf_put_text(b, "MAXVALUE");
	else if (less || in)
		put_values(d, less ? less : in, b);
	for (const struct ast *o = x->first; o; o = o->next) {
		if (o->word == W_COMMENT) {
			buf_put_text(b, " COMMENT = ");
			my_text_print(o->first->text, b);
		} else if ((o->word == W_MAX_ROWS || o->word == W_MIN_ROWS) &&
			   o->first->kind == AST_INTEGER) {
			buf_printf(b, " %s = %.*s", word_text(o->word), SLICE(o->first->text));
		}
	}
	if (!ast_find(x, AST_SHARE))
		buf_printf(b, " ENGINE = %.*s",
			   SLICE(d->t.engine.n ? d->t.engine : slice_str("InnoDB")));
	put_partitions(d, x, "\n (", b);
}

static void put_partitions(struct table_draft *d, const struct ast *parent, const char *before,
			   struct buf *b)
{
	for (const struct ast *x = ast_find(parent, AST_SHARE); x; x = x->next) {
		buf_put_text(b, before);
		put_partition(d, x, parent, b);
		buf_put_text(b, x->next ? "" : ")");
		before = parent->kind == AST_SHARE ? ",\n  " : ",\n ";
	}
}

static void put_method(struct table_draft *d, const struct ast *x, const char *word, struct buf *b)
{
	const struct ast *amount = ast_option(x, W_PARTITIONS);

	buf_printf(b, "%s BY %s%s %s", word, x->flags & AST_F_LINEAR ? "LINEAR " : "",
		   word_text(x->word), x->flags & AST_F_COLUMNS ? " COLUMNS" : "");
	put_values(d, x, b);
	if (amount && amount->first->kind == AST_INTEGER && !ast_find(x, AST_SHARE))
		buf_printf(b, "\n%sS %.*s", word, SLICE(amount->first->text));
}

/* Do its columns exist, and does every unique key have them? */
static bool fits(const struct table_draft *d, const struct ast *x)
{
	uint32_t column = x->kind == AST_COLUMN ? draft_column(d, x->text) : 0;
	bool ok = column != NO_COLUMN;

	for (uint32_t k = 0; x->kind == AST_COLUMN && k < d->t.keys_n && ok; k++) {
		ok = !my_key_is_unique(&d->t.keys[k]);
		for (uint32_t i = 0; i < d->t.keys[k].parts_n; i++)
			ok |= d->t.keys[k].parts[i].column == column;
	}
	for (x = x->first; x && ok; x = x->next)
		ok = fits(d, x);
	return ok;
}

static void keep(struct table_draft *d, struct buf *take_text)
{
	if (!buf_ok(take_text))
		draft_refuse(d, 1499, "HY000", "Too many partitions were defined");
	d->t.partitions = draft_keep(d, buf_slice(take_text));
	buf_done(take_text);
}

void draft_read_partitions(struct table_draft *d, const struct ast *by)
{
	struct buf b;

	d->t.partitions.n = 0;
	if (!by || d->rc || d->t.foreigns_n || !fits(d, by))
		return;
	buf_init(&b, PARTITIONS_BYTES_MAX);
	put_method(d, by, "PARTITION", &b);
	if (ast_find(by, AST_PARTITIONED)) {
		buf_put_text(&b, "\n");
		put_method(d, ast_find(by, AST_PARTITIONED), "SUBPARTITION", &b);
	}
	put_partitions(d, by, "\n(", &b);
	keep(d, &b);
	d->t.partitions_by_columns = by->flags & AST_F_COLUMNS;
	d->t.lists_partitions = ast_find(by, AST_SHARE);
}

void draft_alter_partitions(struct table_draft *d, const struct ast *alter)
{
	struct buf b;

	for (const struct ast *x = alter->first; x; x = x->next) {
		bool adds = x->kind == AST_ADD && ast_find(x, AST_SHARE);
		if (x->kind == AST_PARTITIONED) {
			draft_read_partitions(d, x);
		} else if (adds && d->t.partitions.n && d->t.lists_partitions) {
			buf_init(&b, PARTITIONS_BYTES_MAX);
			buf_append(&b, d->t.partitions.p, d->t.partitions.n - strlen(")"));
			put_partitions(d, x, ",\n ", &b);
			keep(d, &b);
		} else if (adds || ast_option(x, W_PARTITIONS) ||
			   (x->kind == AST_OPTION &&
			    (x->word == W_REMOVE || x->word == W_COALESCE ||
			     x->word == W_REORGANIZE))) {
			d->t.partitions.n = 0;
		}
	}
}
