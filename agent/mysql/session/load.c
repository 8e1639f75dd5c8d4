#include "agent/mysql/session/load.h"

#include "agent/mysql/session/load_file.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/mysql/encoding.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/type_read.h"
#include "common/utf8.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_ROWS 500
#define BATCH_BYTES (1u << 20)
#define SINGLE_ROWS 100000
#define SINGLE_BYTES (4u << 20) /* of the file */
#define COLUMNS_MAX 1024

/* A value of the INSERT: a field, or an expression around fields. */
struct load_part {
	size_t at, n; /* in `pieces` */
	int field;    /* the field that follows this text; -1: none */
	bool ends;    /* the value is complete */
};

/* How a field's target column affects its conversion. */
enum target {
	TARGET_BYTES = 1,     /* the field is not converted from the file's character set */
	TARGET_DEFAULTED = 2, /* if the row is too short, it gets '' and not NULL */
	TARGET_STAMP = 4,     /* NULL is the current time */
};

struct load_data {
	struct load_file file;
	struct buf head, pieces; /* INSERT INTO t (a, b) VALUES; the text between fields */
	struct load_part parts[COLUMNS_MAX];
	uint8_t targets[LOAD_FIELDS_MAX]; /* enum target */
	uint32_t parts_n;		  /* 0: all fields, as they come */
	bool escapes;			  /* a backslash in a text has to be doubled */
	const char *encoding;		  /* of the file; NULL: UTF-8 */
	bool binary;			  /* each field is already in its column's character set */
	struct buf converted;		  /* the current field after character set conversion */
	bool commits;			  /* the load runs outside a transaction */
	bool single;			  /* the file may still become a single INSERT */
	bool replaces;
	uint64_t skip;		 /* IGNORE n LINES */
	uint64_t rows, finished; /* read from the file; of these, in batches that have succeeded */
	uint64_t stored, first_id;
	int status;	      /* load_note_status() */
	uint32_t fields_n;    /* expected in each row */
	struct buf sql, rest; /* the batch; the client's next statements */
	unsigned error;	      /* 0: none */
	char state[6], text[ERR_TEXT_MAX];
};

void load_free(struct load_data *l)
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

static void add_part(struct load_data *l, struct slice text, int field, bool ends)
{
	if (l->parts_n == COLUMNS_MAX) {
		l->pieces.failed = true;
		return;
	}
	l->parts[l->parts_n++] = (struct load_part){l->pieces.len, text.n, field, ends};
	buf_append(&l->pieces, text.p, text.n);
}

/* The statement as it is read. `fields` has a variable or a column for each field of the file. */
struct load_statement {
	struct load_data *l;
	const char *sql;
	const struct ast *fields, *sets;
};

/* Does one of the assignments before `end` set the column? */
static bool is_set(const struct load_statement *r, struct slice column, const struct ast *end)
{
	for (const struct ast *set = r->sets; set != end; set = set->next)
		if (my_name_eq(set->first->text, column))
			return true;
	return false;
}

/* The field that a variable stands for, or a column that `set` or a later assignment replaces. -1:
 * there is none. */
static int field_of(const struct load_statement *r, const struct ast *x, const struct ast *set)
{
	int i = 0, found = -1;

	if (x->kind == AST_COLUMN ? x->first || !is_set(r, x->text, NULL) || is_set(r, x->text, set)
				  : x->kind != AST_VARIABLE)
		return -1;
	for (const struct ast *f = r->fields; f; f = f->next, i++)
		if (f->kind == x->kind && my_name_eq(f->text, x->text))
			found = i;
	return found;
}

/* Cuts the expression's text at the names that stand for fields. */
static void cut(const struct load_statement *r, const struct ast *set, const struct ast *x,
		bool nested, size_t *from)
{
	int field = nested && x->kind == AST_COLUMN ? -1 : field_of(r, x, set);

	if (field >= 0) {
		add_part(r->l, slice_of(r->sql + *from, x->at - *from), field, false);
		*from = x->at + x->n;
	}
	for (const struct ast *child = x->first; child; child = child->next)
		cut(r, set, child, nested || x->kind == AST_FROM || ast_find(x, AST_FROM), from);
}

static void put_column(struct load_data *l, struct slice name)
{
	buf_printf(&l->head, "%s", l->parts_n ? ", " : " (");
	my_name_print(name, &l->head);
}

static void read_statement(const struct load_statement *r, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE),
			 *database = ast_find(table, AST_QUALIFIER);
	struct load_data *l = r->l;

	/* The client's upload cannot be stopped, so MySQL skips rows that it cannot store. */
	buf_printf(&l->head, x->flags & AST_F_REPLACE ? "REPLACE INTO " : "INSERT IGNORE INTO ");
	if (database) {
		my_name_print(database->text, &l->head);
		buf_append(&l->head, ".", 1);
	}
	my_name_print(table->text, &l->head);
	for (const struct ast *f = r->fields; f; f = f->next, l->fields_n++) {
		if (f->kind != AST_COLUMN || is_set(r, f->text, NULL))
			continue;
		put_column(l, f->text);
		add_part(l, slice_str(""), (int)l->fields_n, true);
	}
	for (const struct ast *set = r->sets; set; set = set->next) {
		const struct ast *value = set->first->next;
		size_t from = value->at;
		put_column(l, set->first->text);
		cut(r, set, value, false, &from);
		add_part(l, slice_of(r->sql + from, value->at + value->n - from), -1, true);
	}
	buf_printf(&l->head, "%s VALUES ", l->parts_n ? ")" : "");
}

static void choose_targets(const struct load_statement *r, const struct my_table *t)
{
	uint32_t i = 0;

	for (const struct ast *f = r->fields; f && i < LOAD_FIELDS_MAX; f = f->next, i++) {
		uint32_t at = f->kind == AST_COLUMN ? my_table_column(t, f->text) : UINT32_MAX;
		const struct my_column *c = at == UINT32_MAX ? NULL : &t->columns[at];
		if (!c || c->flags & MY_FREE)
			continue;
		if (my_type_binary(c->type) || c->type.base == MY_BIT)
			r->l->targets[i] |= TARGET_BYTES;
		if (c->type.base == MY_TIMESTAMP && c->flags & MY_NOT_NULL)
			r->l->targets[i] |= TARGET_STAMP;
		else if (c->value.p && !(c->flags & MY_NOT_NULL))
			r->l->targets[i] |= TARGET_DEFAULTED;
	}
}

/* Without a list, the file has a field for each visible column. The caller frees them. */
static struct ast *all_columns(const struct my_table *t)
{
	struct ast *all = calloc(t->columns_n + 1, sizeof *all), *last = all;

	for (uint32_t i = 0; all && i < t->columns_n; i++) {
		if (t->columns[i].flags & MY_INVISIBLE)
			continue;
		last = last->next = last + 1;
		*last = (struct ast){.kind = AST_COLUMN, .text = t->columns[i].name};
	}
	return all;
}

static bool read_mark(const struct ast *x, char *ret_mark)
{
	struct ast_memory memory = {0};
	struct slice text = x->kind == AST_HEX || x->kind == AST_BITS ? my_bytes_read(x, &memory)
			    : x->kind == AST_TEXT		      ? x->text
								      : (struct slice){0};
	bool good = (text.p || x->kind == AST_TEXT) && text.n < LOAD_MARK_MAX &&
		    !(text.n && memchr(text.p, 0, text.n));

	memset(ret_mark, 0, LOAD_MARK_MAX);
	if (good && text.n)
		memcpy(ret_mark, text.p, text.n);
	ast_release(&memory);
	return good;
}

static bool read_format(const struct ast *x, struct load_format *o, struct slice *ret_charset)
{
	const struct ast *format = ast_find(x, AST_FORMAT);
	char mark[LOAD_MARK_MAX];

	for (const struct ast *p = format ? format->first : NULL; p; p = p->next) {
		bool lines = p->flags & AST_F_LINES;
		if (p->word == W_CHARSET) {
			*ret_charset = p->first->text;
			continue;
		}
		if (!read_mark(p->first, mark))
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
	return o->field[0] || o->enclosed; /* else the fields have fixed widths */
}

/* false: the tables have to be read. *ret_catalog is NULL if no database is chosen. */
static bool find_catalog(struct mysql_session *s, const struct ast *table,
			 const struct catalog **ret_catalog)
{
	const struct ast *database = ast_find(table, AST_QUALIFIER);
	struct slice text = database ? database->text : slice_str(s->database);
	char name[SQL_NAMESPACE_MAX];

	*ret_catalog = NULL;
	if (!text.n)
		return true;
	slice_copy(text, name, sizeof name);
	*ret_catalog = catalogs_for_plan(s, name);
	if (!*ret_catalog)
		memcpy(s->run.d.database, name, sizeof name);
	return *ret_catalog;
}

static struct load_data *load_new(const struct mysql_session *s, const struct load_format *format)
{
	uint64_t bytes = s->shared->conf->request_bytes;
	struct load_data *l = calloc(1, sizeof *l);

	if (!l)
		return NULL;
	load_file_init(&l->file, format, bytes + (1u << 24));
	buf_init(&l->head, 1u << 20);
	buf_init(&l->pieces, 1u << 20);
	buf_init(&l->sql, bytes + (1u << 24));
	buf_init(&l->rest, bytes);
	buf_init(&l->converted, bytes);
	l->escapes = !(s->variables.modes & MODE_NO_BACKSLASH_ESCAPES);
	l->commits = l->single = !s->in_transaction && s->variables.autocommit;
	return l;
}

/* false: the statement has been rejected. */
static bool prepare(struct mysql_session *s, struct load_data *l, const struct ast *x,
		    const struct catalog *catalog)
{
	const struct query_run *run = &s->run;
	const struct ast *list = ast_find(x, AST_LIST), *sets = ast_find(x, AST_SET),
			 *skip = ast_find(x, AST_OPTION);
	const struct catalog_table *t =
		catalog ? catalog_table(catalog, ast_find(x, AST_TABLE)->text) : NULL;
	bool listed = list && list->first, named = run->prepared && run->prepared->name[0];
	struct ast *all = t && !listed ? all_columns(&t->table) : NULL;
	struct load_statement r = {.l = l,
				   .sql = named ? run->prepared->text
						: (const char *)run->at.end - run->left,
				   .fields = listed ? list->first
					     : all  ? all->next
						    : NULL,
				   .sets = sets ? sets->first : NULL};

	l->replaces = x->flags & AST_F_REPLACE;
	l->file.skip = l->skip = skip ? (uint64_t)number_read_int(skip->first->text) : 0;
	read_statement(&r, x);
	l->file.expected_n = l->fields_n;
	if (t)
		choose_targets(&r, &t->table);
	free(all);
	buf_append(&l->rest, run->at.p, (size_t)(run->at.end - run->at.p));
	if (!r.fields && sets && !t)
		query_refuse(s, 1235, "42000",
			     "LOAD DATA with SET needs a list of columns, unless it names an "
			     "existing table");
	else if (l->fields_n > LOAD_FIELDS_MAX)
		query_refuse(s, 1117, "42000",
			     "Too many columns: LOAD DATA reads at most %d fields of a line",
			     LOAD_FIELDS_MAX);
	else if ((t && !r.fields) || !buf_ok(&l->head) || !buf_ok(&l->pieces) || !buf_ok(&l->rest))
		query_refuse(
			s, 1037, "HY001",
			"Out of memory for LOAD DATA: its columns and its SET can have 1 MiB each");
	else
		return true;
	return false;
}

void load_begin(struct mysql_session *s, const struct ast *x)
{
	bool escapes = !(s->variables.modes & MODE_NO_BACKSLASH_ESCAPES);
	struct load_format format = {.field = "\t", .line = "\n", .escaped = escapes ? '\\' : 0};
	const struct catalog *catalog;
	struct slice charset = {0};
	const char *encoding = NULL;
	bool binary = false;

	if (s->procedure) {
		query_refuse(s, 1314, "0A000", "LOAD DATA is not allowed in stored procedures");
		return;
	}
	if (!(x->flags & AST_F_LOCAL) || x->word != W_DATA || !read_format(x, &format, &charset) ||
	    (charset.n && !encoding_named(charset, &encoding))) {
		query_refuse(
			s, 1235, "42000",
			"This version of drover doesn't yet support 'LOAD DATA' without LOCAL "
			"or with fields of fixed width, LOAD XML, and some character sets in it");
		return;
	}
	if (!variables_on(&s->variables, "local_infile") ||
	    !variables_on(s->variables.global, "local_infile") || !s->local_files) {
		query_refuse(s, 3948, "42000",
			     "Loading local data is disabled; this must be enabled on both the "
			     "client and server sides");
		return;
	}
	if (ast_find(ast_find(x, AST_TABLE), AST_PARTITIONS)) {
		query_refuse(s, 1747, "HY000",
			     "Tables are stored in one piece; remove PARTITION ()");
		return;
	}
	if (!find_catalog(s, ast_find(x, AST_TABLE), &catalog)) {
		catalogs_read(s);
		return;
	}
	const struct my_collation *usual = catalog ? collation_of(catalog->collation) : NULL;
	if (!charset.n && usual) {
		charset = slice_str(usual->charset);
		encoding_named(charset, &encoding);
	} else {
		binary = my_name_eq(charset, slice_str("binary"));
	}
	format.pairs = load_file_pairs(charset);

	struct load_data *l = load_new(s, &format);
	if (!l) {
		query_refuse(s, 1037, "HY001", "Out of memory for LOAD DATA");
		return;
	}
	l->encoding = encoding;
	l->binary = binary;
	if (!prepare(s, l, x, catalog)) {
		load_free(l);
		return;
	}
	s->load = l;
	warnings_clear(&s->warnings);
	s->client->request_file(s, x->text);
}

/* --- rows --- */

static void put_field(struct load_data *l, int i)
{
	const struct load_field *f = &l->file.fields[i];
	const uint8_t *p = l->file.letters.data + f->at;
	size_t n = f->n;

	bool missing = (uint32_t)i >= l->file.fields_n;
	if (missing || f->is_null) {
		buf_printf(&l->sql, l->targets[i] & TARGET_STAMP		  ? "NOW(6)"
				    : missing && l->targets[i] & TARGET_DEFAULTED ? "''"
										  : "NULL");
		return;
	}
	if ((l->binary || (l->encoding && l->targets[i] & TARGET_BYTES)) && n &&
	    !slice_is_ascii(slice_of(p, n))) {
		buf_printf(&l->sql, "_binary");
	} else if (l->encoding) {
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

static void put_row(struct load_data *l)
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
	const struct load_data *l = s->load;
	bool few = l->file.fields_n < l->fields_n;
	char text[128];

	if (!few && !l->file.truncated)
		return;
	snprintf(text, sizeof text,
		 few ? "Row %" PRIu64 " doesn't contain data for all columns"
		     : "Row %" PRIu64
		       " was truncated; it contained more data than there were input columns",
		 row);
	warnings_add(&s->warnings, WARNING_WARNING, few ? 1261 : 1262, slice_str(text));
}

/* Appends to the error how many rows of a load outside a transaction remain committed. */
static void report_kept(struct load_data *l)
{
	uint64_t kept = l->replaces ? l->finished : l->stored; /* a replaced row counts twice */
	char skipped[64] = "", unknown[96] = "", end[256];

	if (kept < l->finished)
		snprintf(skipped, sizeof skipped, " and skipped %" PRIu64, l->finished - kept);
	if (l->status == ERR_UNKNOWN_OUTCOME)
		snprintf(unknown, sizeof unknown,
			 "; the next %" PRIu64 " rows were stored either all or not at all",
			 l->rows - l->finished);
	size_t n = (size_t)snprintf(end, sizeof end, " (LOAD DATA kept %" PRIu64 " row%s%s%s)",
				    kept, kept == 1 ? "" : "s", skipped, unknown);
	size_t at = strlen(l->text);
	if (at + n >= sizeof l->text)
		at = utf8_sound(slice_of(l->text, sizeof l->text - 1 - n));
	memcpy(l->text + at, end, n + 1);
}

static void finish(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct load_data *l = s->load;

	s->load = NULL;
	s->warnings.rows_before = 0;
	buf_clear(&run->sql);
	buf_append(&run->sql, l->rest.data, l->rest.len);
	run->at = lexer_of(buf_slice(&run->sql), false);
	if (l->error) {
		if (l->commits)
			report_kept(l);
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

static void refuse(struct load_data *l, unsigned number, const char *state, const char *text)
{
	l->error = number;
	snprintf(l->state, sizeof l->state, "%s", state);
	snprintf(l->text, sizeof l->text, "%s", text);
}

/* Gives up the single INSERT, of which nothing was done. */
static void split_into_batches(struct mysql_session *s)
{
	struct load_data *l = s->load;

	l->single = false;
	l->rows = 0;
	l->status = 0;
	load_file_rewind(&l->file, l->skip);
	warnings_clear(&s->warnings);
}

/* Writes the next INSERT, and returns its number of rows; -1: a line is too long. */
static int put_batch(struct mysql_session *s)
{
	struct load_data *l = s->load;
	int rows_max = l->single ? SINGLE_ROWS : BATCH_ROWS, n = 0, got = 0;
	size_t bytes_max = l->single ? 4 * SINGLE_BYTES : BATCH_BYTES;

	buf_clear(&l->sql);
	buf_append(&l->sql, l->head.data, l->head.len);
	s->warnings.rows_before = l->rows;
	while (n < rows_max && l->sql.len < bytes_max && (got = load_file_next(&l->file)) == 1) {
		buf_append(&l->sql, ",", n++ > 0);
		put_row(l);
		warn_row(s, l->rows + (unsigned)n);
	}
	if (l->single && got == 1 && load_file_next(&l->file) != 0) {
		split_into_batches(s);
		return put_batch(s);
	}
	l->rows += (unsigned)n;
	return got < 0 || !buf_ok(&l->sql) || !buf_ok(&l->file.text) ? -1 : n;
}

/* The next batch, if there are rows for one, or the end. */
static void go_on(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct load_data *l = s->load;
	bool done = l->file.whole && l->file.at == l->file.text.len;

	if (!l->error && !done && atomic_load(&s->stop))
		refuse(l, 1317, "70100", "Query execution was interrupted");
	l->single &= l->file.text.len <= SINGLE_BYTES;
	int n = l->error || (l->single && !l->file.whole) ? 0 : put_batch(s);
	if (n < 0)
		refuse(l, 1105, "HY000", "a line of the file is too long");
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
	struct load_data *l = s->load;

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
	s->load->finished = s->load->rows;
	s->load->status = 0;
	if (!s->load->first_id)
		s->load->first_id = last_id;
	go_on(s);
}

void load_note_status(struct load_data *l, int status)
{
	if (l)
		l->status = status;
}

bool load_refused(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	struct load_data *l = s->load;

	if (!l)
		return false;
	/* The planner reports its own limits, as on calls of stored functions, with 1235. */
	bool too_large = l->status == ERR_LIMIT || l->status == ERR_TIMEOUT ||
			 l->status == ERR_NOMEM || number == 1235;
	if (l->single && l->rows > 1 && too_large && !atomic_load(&s->stop)) {
		split_into_batches(s);
		go_on(s);
		return true;
	}
	refuse(l, number, state, text);
	if (l->file.whole)
		finish(s);
	return true;
}
