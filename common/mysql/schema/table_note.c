/* A table's definition as a comment in SQLite's text.
 *
 * What would end the comment or SQLite's text is written in hexadecimal digits behind a %: the
 * slash behind a star, NUL, and % itself.
 */
#include "common/mysql/marks.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/draft.h"

#include <stdio.h>
#include <string.h>

#define NOTE_BYTES_MAX (16u << 20)

void my_table_set_legacy(struct my_table *t, bool legacy)
{
	t->legacy = legacy;
	for (uint32_t i = 0; i < t->columns_n; i++)
		t->columns[i].type.legacy = legacy || t->columns[i].sqlite.p;
	for (uint32_t i = 0; legacy && i < t->keys_n; i++)
		t->keys[i].for_foreign = false;
}

void my_table_set_tailored(struct my_table *t, bool tailored)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		struct my_type *type = &t->columns[i].type;
		type->collation &= (uint16_t)~COLLATION_TAILORED;
		if (tailored && my_type_text(*type) && !t->columns[i].sqlite.p)
			type->collation = collation_tailor(type->collation);
	}
}

static bool is_tailored(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (t->columns[i].type.collation & COLLATION_TAILORED)
			return true;
	return false;
}

void my_table_set_exact(struct my_table *t, bool exact)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		t->columns[i].type.corrected =
			exact && my_type_may_be_misread(t->columns[i].type) &&
			!t->columns[i].type.legacy && !t->columns[i].sqlite.p;
}

bool my_table_has_decimals(const struct my_table *t, bool exact)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (my_type_may_be_misread(t->columns[i].type) &&
		    t->columns[i].type.corrected == exact)
			return true;
	return false;
}

void my_table_note(const struct my_table *t, struct buf *b)
{
	struct buf text;

	buf_init(&text, NOTE_BYTES_MAX);
	my_table_print(t, MY_FORM_STORED, &text);
	buf_printf(b, MARK_NOTE "%s", t->legacy ? "" : MARK_FORMAT_2);
	if (t->added_from)
		buf_printf(b, MARK_ADDED "%u\n", t->added_from);
	buf_put_text(b, is_tailored(t) ? MARK_TAILORED : "");
	buf_put_text(b, t->revised ? MARK_REVISED : "");
	buf_put_text(b, t->corrected ? MARK_CORRECTED : "");
	buf_put_text(b, my_table_has_decimals(t, true) ? MARK_EXACT : "");
	marks_escape(buf_slice(&text), b);
	buf_printf(b, "*/");
	b->failed |= text.failed;
	buf_done(&text);
}

static bool listed(const struct slice *names, size_t n, struct slice name)
{
	for (size_t i = 0; i < n; i++) {
		if (my_name_eq(names[i], name))
			return true;
	}
	return false;
}

void my_table_forget_column(struct my_table *t, uint32_t column)
{
	uint32_t keys_n = 0, foreigns_n = 0;

	for (uint32_t k = 0; k < t->keys_n; k++) {
		struct my_key key = t->keys[k];
		bool has = false;
		for (uint32_t i = 0; i < key.parts_n; i++) {
			has |= key.parts[i].column == column;
			if (key.parts[i].column != UINT32_MAX)
				key.parts[i].column -= key.parts[i].column > column;
		}
		if (!has)
			t->keys[keys_n++] = key;
	}
	for (uint32_t k = 0; k < t->foreigns_n; k++) {
		struct my_foreign f = t->foreigns[k];
		bool has = false;
		for (uint32_t i = 0; i < f.columns_n; i++) {
			has |= f.columns[i] == column;
			f.columns[i] -= f.columns[i] > column;
		}
		if (!has)
			t->foreigns[foreigns_n++] = f;
	}
	t->keys_n = keys_n;
	t->foreigns_n = foreigns_n;
	t->added_from -= column < t->added_from;
	t->columns_n--;
	memmove(t->columns + column, t->columns + column + 1,
		(t->columns_n - column) * sizeof *t->columns);
}

/* Updates the definition to the columns in `names`, which SQLite's ALTER TABLE may have changed. A
 * new name at the position of a missing one is a rename; added columns come last. */
static int follow(struct my_table *t, const struct slice *names, size_t n,
		  struct ast_memory *memory, struct err *e)
{
	size_t i = 0;

	while (i < t->columns_n) {
		struct my_column *c = &t->columns[i];
		if (i < n && my_name_eq(names[i], c->name)) {
			i++;
		} else if (i < n && !listed(names, n, c->name) &&
			   my_table_column(t, names[i]) == UINT32_MAX) {
			c->name = names[i++];
		} else {
			my_table_forget_column(t, (uint32_t)i);
		}
	}
	if (i == n)
		return 0;
	struct my_column *columns = ast_allocate(memory, n * sizeof *columns);
	if (!columns)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	memcpy(columns, t->columns, i * sizeof *columns);
	for (; i < n; i++)
		columns[i] = (struct my_column){
			.name = names[i], .type = my_type(MY_LONGTEXT), .flags = MY_HAS_DEFAULT};
	t->columns = columns;
	t->columns_n = (uint32_t)n;
	return 0;
}

/* Views of release 0.2.0 can have names that no column may have: the text of a long expression. */
static int create_view(struct ast *create, struct slice text, struct ast_memory *memory,
		       struct my_table *ret_table, struct err *e)
{
	struct slice *names = ast_allocate(memory, ast_count(create) * sizeof *names);
	char other[32];
	uint32_t n = 0;

	if (!names)
		return err_set(e, ERR_NOMEM, "no memory for a view's definition");
	for (struct ast *x = create->first; x; x = x->next) {
		if (x->kind != AST_COLUMN_DEF)
			continue;
		names[n++] = x->text;
		if (!my_name_is_valid(x->text))
			x->text = ast_keep(memory,
					   slice_of(other, (size_t)snprintf(other, sizeof other,
									    " column %u", n)));
	}
	int rc = my_table_create(create, text, COLLATION_UTF8MB4_BIN, memory, ret_table, e);
	for (uint32_t i = 0; !rc && i < n && i < ret_table->columns_n; i++)
		ret_table->columns[i].name = names[i];
	return rc;
}

int my_table_of_note(struct slice sqlite, struct slice name, const struct slice *names, size_t n,
		     struct ast_memory *memory, struct my_table *ret_table, struct err *e)
{
	static const struct parse_options options = {.version = LEXER_VERSION};
	struct slice text = marks_table_note(sqlite);
	struct ast *create = NULL;
	struct my_table t;
	uint32_t added_from;
	size_t at = 0;

	if (!text.p)
		return 0;
	bool legacy = !marks_take_format(&text, &added_from);
	bool tailored = slice_take(&text, added_from ? "\n" MARK_TAILORED : MARK_TAILORED);
	bool revised = slice_take(&text, MARK_REVISED) || slice_take(&text, "\n" MARK_REVISED);
	bool corrected = slice_take(&text, MARK_CORRECTED);
	bool exact = slice_take(&text, MARK_EXACT) || slice_take(&text, "\n" MARK_EXACT);
	uint8_t *space = ast_allocate(memory, text.n + 1);
	if (!space)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	text = marks_unescape(text, space);
	int rc = parse_statement(text, &options, &at, memory, &create, e);
	if (rc == 1)
		create->flags |= AST_F_STORED;
	if (rc == 1 && create->kind == AST_CREATE_TABLE && slice_begins(sqlite, "CREATE VIEW"))
		rc = create_view(create, text, memory, &t, e);
	else if (rc == 1 && create->kind == AST_CREATE_TABLE)
		rc = my_table_create(create, text, COLLATION_UTF8MB4_BIN, memory, &t, e);
	else if (rc >= 0)
		return 0;
	if (rc)
		return rc == ERR_NOMEM ? rc : 0;
	t.added_from = added_from;
	t.revised = revised;
	t.corrected = corrected;
	rc = table_rename(&t, name, memory, e);
	if (!rc && names)
		rc = follow(&t, names, n, memory, e);
	if (rc)
		return rc;
	rc = my_table_finish(&t, memory, e);
	if (rc)
		return rc == ERR_NOMEM ? rc : 0;
	my_table_set_legacy(&t, legacy);
	my_table_set_tailored(&t, tailored);
	my_table_set_exact(&t, exact);
	*ret_table = t;
	return 1;
}
