#include "agent/mysql/session/load.h"

#include "agent/mysql/session/load_file.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/mysql/encoding.h"
#include "common/mysql/number.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_ROWS 500
#define BATCH_BYTES (1u << 20)
#define COLUMNS_MAX 1024

/* A value of the INSERT: a field, or an expression around fields. */
struct load_part {
	size_t at, n; /* in `pieces` */
	int field;    /* which follows; -1: none */
	bool ends;    /* the value is complete */
};

struct load {
	struct load_file file;
	struct buf head, pieces; /* INSERT INTO t (a, b) VALUES; the text between fields */
	struct load_part parts[COLUMNS_MAX];
	uint32_t parts_n;     /* 0: all fields, as they come */
	bool escapes;	      /* a backslash in a text has to be doubled */
	const char *encoding; /* of the file; NULL: UTF-8 */
	struct buf converted; /* a field of it */
	uint64_t skip;	      /* lines at the beginning */
	uint64_t rows, stored, first_id;
	uint32_t fields_n;    /* that a row is to have */
	struct buf sql, rest; /* the batch; the client's next statements */
	unsigned error;	      /* 0: none */
	char state[6], text[ERR_TEXT_MAX];
};

void load_free(struct load *l)
{
	if (!l)
		return;
	load_file_done(&l->file);
	buf_done(&l->head);
	buf_done(&l->pieces);
	buf_done(&l->sql);
	buf_done(&l->rest);
	buf_done(&l->converted);
	free(l);
}

/* --- the statement --- */

static void add_part(struct load *l, struct slice text, int field, bool ends)
{
	if (l->parts_n == COLUMNS_MAX) {
		l->pieces.failed = true;
		return;
	}
	l->parts[l->parts_n++] = (struct load_part){l->pieces.len, text.n, field, ends};
	buf_append(&l->pieces, text.p, text.n);
}

/* The number of the field that goes into @name; -1: none does. */
static int field_of(const struct ast *columns, struct slice name)
{
	int i = 0;

	for (const struct ast *c = columns ? columns->first : NULL; c; c = c->next, i++)
		if (c->kind == AST_VARIABLE && my_name_eq(c->text, name))
			return i;
	return -1;
}

/* Cuts the expression's text at the variables that stand for fields. */
static void cut(struct load *l, const char *sql, const struct ast *columns, const struct ast *x,
		size_t *from)
{
	int field = x->kind == AST_VARIABLE ? field_of(columns, x->text) : -1;

	if (field >= 0) {
		add_part(l, slice_of(sql + *from, x->at - *from), field, false);
		*from = x->at + x->n;
	}
	for (const struct ast *child = x->first; child; child = child->next)
		cut(l, sql, columns, child, from);
}

static void put_column(struct load *l, struct slice name, bool first)
{
	buf_printf(&l->head, "%s", first ? " (" : ", ");
	my_name_print(name, &l->head);
}

static void read_statement(struct load *l, const char *sql, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE), *columns = ast_find(x, AST_LIST),
			 *sets = ast_find(x, AST_SET), *database = ast_find(table, AST_QUALIFIER);
	bool first = true;
	int i = 0;

	/* The client cannot be stopped, so MySQL passes over rows that it cannot take. */
	buf_printf(&l->head, x->flags & AST_F_REPLACE ? "REPLACE INTO " : "INSERT IGNORE INTO ");
	if (database) {
		my_name_print(database->text, &l->head);
		buf_append(&l->head, ".", 1);
	}
	my_name_print(table->text, &l->head);
	for (const struct ast *c = columns ? columns->first : NULL; c; c = c->next, i++) {
		if (c->kind != AST_COLUMN)
			continue;
		put_column(l, c->text, first);
		add_part(l, slice_str(""), i, true);
		first = false;
	}
	for (const struct ast *set = sets && columns ? sets->first : NULL; set; set = set->next) {
		const struct ast *value = set->first->next;
		size_t from = value->at;
		put_column(l, set->first->text, first);
		cut(l, sql, columns, value, &from);
		add_part(l, slice_of(sql + from, value->at + value->n - from), -1, true);
		first = false;
	}
	buf_printf(&l->head, "%s VALUES ", first ? "" : ")");
}

static bool read_mark(const struct ast *option, char *ret_mark)
{
	struct slice text = option->first->text;

	if (option->first->kind != AST_TEXT || text.n >= LOAD_MARK_MAX ||
	    (text.n && memchr(text.p, 0, text.n)))
		return false;
	memset(ret_mark, 0, LOAD_MARK_MAX);
	if (text.n)
		memcpy(ret_mark, text.p, text.n);
	return true;
}

static bool read_format(const struct ast *x, struct load_format *o, const char **ret_encoding)
{
	const struct ast *format = ast_find(x, AST_FORMAT);
	char mark[LOAD_MARK_MAX];
	bool good = true;

	*o = (struct load_format){.field = "\t", .line = "\n", .escaped = '\\'};
	for (const struct ast *p = format ? format->first : NULL; p; p = p->next) {
		bool lines = p->flags & AST_F_LINES;
		if (p->word == W_CHARSET) {
			good &= encoding_named(p->first->text, ret_encoding);
			continue;
		}
		good &= read_mark(p, mark);
		if (!good)
			return false;
		if (p->word == W_STARTING)
			memcpy(o->start, mark, sizeof mark);
		else if (p->word == W_TERMINATED)
			memcpy(lines ? o->line : o->field, mark, sizeof mark);
		else if (p->word == W_ESCAPED)
			o->escaped = mark[0];
		else
			o->enclosed = mark[0];
	}
	return good;
}

/* Without a list of columns the file has one field for each. false: the tables have to be read. */
static bool count_columns(struct mysql_session *s, const struct ast *x, uint32_t *ret_n)
{
	const struct ast *table = ast_find(x, AST_TABLE),
			 *database = ast_find(table, AST_QUALIFIER);
	char name[SQL_NAMESPACE_MAX];

	*ret_n = 0;
	if (ast_find(x, AST_LIST) || (!database && !s->database[0]))
		return true;
	if (database)
		snprintf(name, sizeof name, "%.*s", (int)database->text.n,
			 (const char *)database->text.p);
	else
		snprintf(name, sizeof name, "%s", s->database);
	const struct catalog *catalog = catalogs_for_plan(s, name);
	const struct catalog_table *t = catalog ? catalog_table(catalog, table->text) : NULL;
	if (t)
		*ret_n = t->table.columns_n;
	if (!catalog)
		memcpy(s->run.d.database, name, sizeof name);
	return catalog != NULL;
}

void load_begin(struct mysql_session *s, const struct ast *x)
{
	struct run *run = &s->run;
	const struct ast *skip = ast_find(x, AST_OPTION);
	uint64_t bytes = s->shared->conf->request_bytes;
	const char *encoding = NULL;
	struct load_format format;

	if (s->procedure) {
		query_refuse(s, 1314, "0A000", "LOAD DATA is not allowed in stored procedures");
		return;
	}
	if (!(x->flags & AST_F_LOCAL) || x->word != W_DATA || !read_format(x, &format, &encoding)) {
		query_refuse(
			s, 1235, "42000",
			"This version of drover doesn't yet support 'LOAD DATA' without LOCAL, "
			"LOAD XML, and some character sets in it");
		return;
	}
	if (!variables_on(&s->variables, "local_infile") || !s->local_files) {
		query_refuse(s, 3948, "42000",
			     "Loading local data is disabled; this must be enabled on both the "
			     "client and server sides");
		return;
	}
	uint32_t columns_n;
	if (!count_columns(s, x, &columns_n)) {
		catalogs_read(s);
		return;
	}
	struct load *l = calloc(1, sizeof *l);
	if (!l) {
		query_refuse(s, 1037, "HY001", "Out of memory for LOAD DATA");
		return;
	}
	load_file_init(&l->file, &format, bytes + (1u << 24));
	buf_init(&l->head, 1u << 20);
	buf_init(&l->pieces, 1u << 20);
	buf_init(&l->sql, bytes + (1u << 24));
	buf_init(&l->rest, bytes);
	buf_init(&l->converted, bytes);
	l->encoding = encoding;
	l->escapes = !(s->variables.modes & MODE_NO_BACKSLASH_ESCAPES);
	l->skip = skip ? (uint64_t)number_read_int(skip->first->text) : 0;
	bool named = run->prepared && run->prepared->name[0];
	read_statement(l, named ? run->prepared->text : (const char *)run->at.end - run->left, x);
	for (uint32_t i = 0; i < columns_n; i++)
		add_part(l, slice_str(""), (int)i, true);
	const struct ast *fields = ast_find(x, AST_LIST);
	l->fields_n = columns_n;
	for (const struct ast *f = fields ? fields->first : NULL; f; f = f->next)
		l->fields_n++;
	buf_append(&l->rest, run->at.p, (size_t)(run->at.end - run->at.p));
	if (!buf_ok(&l->head) || !buf_ok(&l->pieces) || !buf_ok(&l->rest)) {
		load_free(l);
		query_refuse(s, 1235, "42000", "LOAD DATA has too many columns");
		return;
	}
	s->load = l;
	warnings_clear(&s->warnings);
	s->client->request_file(s, x->text);
}

/* --- rows --- */

static void put_field(struct load *l, int i)
{
	const struct load_field *f = &l->file.fields[i];
	const uint8_t *p = l->file.letters.data + f->at;
	size_t n = f->n;

	if ((uint32_t)i >= l->file.fields_n || f->is_null) {
		buf_append(&l->sql, "NULL", 4);
		return;
	}
	if (l->encoding) {
		buf_clear(&l->converted);
		encoding_read(l->encoding, slice_of(p, n), &l->converted);
		l->sql.failed |= !buf_ok(&l->converted);
		p = l->converted.data;
		n = buf_ok(&l->converted) ? l->converted.len : 0;
	}
	buf_append(&l->sql, "'", 1);
	for (size_t k = 0; k < n; k++) {
		if (p[k] == 0 && l->escapes)
			buf_append(&l->sql, "\\0", 2);
		else if (p[k] == '\'' || (p[k] == '\\' && l->escapes))
			buf_append(&l->sql, p[k] == '\'' ? "''" : "\\\\", 2);
		else
			buf_append(&l->sql, &p[k], 1);
	}
	buf_append(&l->sql, "'", 1);
}

static void put_row(struct load *l)
{
	const char *between = "(";

	for (uint32_t i = 0; l->parts_n == 0 && i < l->file.fields_n; i++) {
		buf_append(&l->sql, between, 1);
		put_field(l, (int)i);
		between = ",";
	}
	for (uint32_t i = 0; i < l->parts_n; i++) {
		const struct load_part *part = &l->parts[i];
		buf_append(&l->sql, between, strlen(between));
		buf_append(&l->sql, l->pieces.data + part->at, part->n);
		if (part->field >= 0)
			put_field(l, part->field);
		between = part->ends ? "," : "";
	}
	buf_append(&l->sql, ")", 1);
}

/* A row with too few fields or too many is stored all the same. */
static void warn_row(struct mysql_session *s, uint64_t row)
{
	const struct load *l = s->load;
	bool few = l->file.fields_n < l->fields_n;
	char text[128];

	if (!l->fields_n || l->file.fields_n == l->fields_n)
		return;
	snprintf(text, sizeof text,
		 few ? "Row %" PRIu64 " doesn't contain data for all columns"
		     : "Row %" PRIu64
		       " was truncated; it contained more data than there were input columns",
		 row);
	warnings_add(&s->warnings, WARNING_WARNING, few ? 1261 : 1262, slice_str(text));
}

static void finish(struct mysql_session *s)
{
	struct run *run = &s->run;
	struct load *l = s->load;

	s->load = NULL;
	s->warnings.rows_before = 0;
	buf_clear(&run->sql);
	buf_append(&run->sql, l->rest.data, l->rest.len);
	run->at = lexer_of(buf_slice(&run->sql), false);
	if (l->error) {
		query_refuse(s, l->error, l->state, "%s", l->text);
	} else {
		snprintf(s->info, sizeof s->info,
			 "Records: %" PRIu64 "  Deleted: 0  Skipped: %" PRIu64 "  Warnings: %u",
			 l->rows, l->rows > l->stored ? l->rows - l->stored : 0,
			 warnings_current(&s->warnings));
		if (l->first_id)
			s->last_id = l->first_id;
		query_succeed(s, l->stored, l->first_id);
	}
	load_free(l);
}

static void refuse(struct load *l, unsigned number, const char *state, const char *text)
{
	l->error = number;
	snprintf(l->state, sizeof l->state, "%s", state);
	snprintf(l->text, sizeof l->text, "%s", text);
}

/* The next batch, if there are rows for one, or the end. */
static void go_on(struct mysql_session *s)
{
	struct run *run = &s->run;
	struct load *l = s->load;
	uint32_t n = 0;
	int got = 0;

	buf_clear(&l->sql);
	buf_append(&l->sql, l->head.data, l->head.len);
	s->warnings.rows_before = l->rows;
	while (!l->error && n < BATCH_ROWS && l->sql.len < BATCH_BYTES &&
	       (got = load_file_next(&l->file)) == 1) {
		if (l->skip > 0) {
			l->skip--;
			continue;
		}
		buf_append(&l->sql, ",", n++ > 0);
		put_row(l);
		warn_row(s, l->rows + n);
	}
	l->rows += n;
	if (got < 0 || !buf_ok(&l->sql) || !buf_ok(&l->file.text)) {
		refuse(l, 1105, "HY000", "a line of the file is too long");
		n = 0;
	}
	if (n > 0) {
		run->binary = false;
		run->at = lexer_of(buf_slice(&l->sql), false);
		run->again = true;
	} else if (l->file.whole) {
		finish(s);
	}
}

void load_packet(struct mysql_session *s, struct slice payload)
{
	struct load *l = s->load;

	if (payload.n == 0)
		l->file.whole = true;
	else if (!l->error)
		load_file_add(&l->file, payload);
	go_on(s);
	query_go_on(s);
}

void load_stored(struct mysql_session *s, uint64_t rows, uint64_t last_id)
{
	s->load->stored += rows;
	if (!s->load->first_id)
		s->load->first_id = last_id;
	go_on(s);
}

bool load_refused(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	struct load *l = s->load;

	if (!l)
		return false;
	refuse(l, number, state, text);
	if (l->file.whole)
		finish(s);
	return true;
}
