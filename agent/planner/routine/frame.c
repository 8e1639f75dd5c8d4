#include "agent/planner/routine/frame.h"

#include "agent/planner/plan.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/stored.h"

#include <stdio.h>
#include <stdlib.h>

#define VALUE_BYTES_MAX (64u << 20)

static int parse(struct routine_frame *f, const struct definition *d, struct err *e)
{
	struct parse_options o = {.modes = sql_mode_of_parser(sql_mode_read(d->modes, NULL)),
				  .version = LEXER_VERSION};
	struct ast *x;
	size_t at = 0;

	f->collation = d->attributes.connection;
	f->name = ast_keep(&f->memory, d->name);
	f->sql = ast_keep(&f->memory, d->sql);
	int rc = parse_statement(f->sql, &o, &at, &f->memory, &x, e);
	if (rc == 1 && x->kind != AST_CREATE_ROUTINE)
		rc = 0;
	return rc == 1	? code_new(&f->code, x, "", d->collation, &f->memory, e)
	       : rc < 0 ? rc
			: err_set(e, ERR_CORRUPT, "the routine's definition cannot be read");
}

int frame_new(struct routine_frame **ret_frame, const struct definition *d, struct err *e)
{
	struct routine_frame *f = calloc(1, sizeof *f);
	int rc = f ? parse(f, d, e) : err_set(e, ERR_NOMEM, "no memory for a routine");

	if (!rc) {
		buf_init(&f->text, SQL_REQUEST_BYTES_MAX);
		buf_init(&f->modes, 4096);
		f->locals = calloc(f->code.names_n + 1, sizeof *f->locals);
		f->cursors = calloc(f->code.names_n + 1, sizeof *f->cursors);
		f->targets = calloc(f->code.params_n + 1, sizeof *f->targets);
		if (!f->locals || !f->cursors || !f->targets)
			rc = err_set(e, ERR_NOMEM, "no memory for a routine's variables");
	}
	if (rc) {
		frame_free(f);
		return rc;
	}
	for (uint32_t i = 0; i < f->code.names_n; i++)
		buf_init(&f->locals[i].text, VALUE_BYTES_MAX);
	*ret_frame = f;
	return 0;
}

void frame_free(struct routine_frame *f)
{
	if (!f)
		return;
	for (uint32_t i = 0; f->locals && i < f->code.names_n; i++)
		buf_done(&f->locals[i].text);
	free(f->locals);
	free(f->cursors);
	free(f->targets);
	buf_done(&f->text);
	buf_done(&f->modes);
	ast_release(&f->memory);
	free(f);
}

struct slice frame_text(const struct routine_frame *f, const struct ast *x)
{
	return slice_of(f->sql.p + x->at, x->n);
}

static bool writes_table(const struct ast *x, struct slice name)
{
	if (x->kind == AST_INSERT || x->kind == AST_UPDATE || x->kind == AST_DELETE)
		return ast_has_named(ast_find(x, x->kind == AST_INSERT ? AST_TABLE : AST_FROM),
				     AST_TABLE, name);
	for (x = x->first; x; x = x->next)
		if (writes_table(x, name))
			return true;
	return false;
}

bool frame_writes_named(const struct routine_frame *f, const struct ast *x)
{
	bool writes = false;

	for (const struct routine_frame *at = f; at && x->kind == AST_TABLE; at = at->outer) {
		writes |= writes_table(at->code.create, x->text);
		if (writes && at->code.create->word == W_FUNCTION)
			return true;
	}
	for (x = x->first; x; x = x->next)
		if (frame_writes_named(f, x))
			return true;
	return false;
}

/* --- values --- */

bool frame_assigns(const struct routine_frame *f)
{
	return f && f->at < f->code.steps_n &&
	       (f->code.steps[f->at].kind == CODE_SET || f->code.steps[f->at].kind == CODE_RETURN);
}

int frame_set(struct routine_frame *f, uint32_t i, struct value v, const struct my_type *from,
	      struct err *ret_fault)
{
	const struct code_name *to = &f->code.names[i];
	struct routine_local *l = &f->locals[i];
	struct stored_fault fault = {0};
	char digits[DECIMAL_TEXT_MAX], name[300];
	struct buf room, kept;

	if (from && from->base == MY_DECIMAL && v.type != VALUE_NULL && v.type != VALUE_BLOB)
		v = value_text(slice_of(digits, frame_digits(from, v, digits)));
	buf_init(&room, VALUE_BYTES_MAX);
	buf_init(&kept, VALUE_BYTES_MAX);
	struct my_type type = to->type;
	type.revised = my_type_moment(type);
	struct value new = stored_value(&type, v, from && my_type_number(*from), &room, &fault);
	if (new.type == VALUE_TEXT || new.type == VALUE_BLOB) {
		buf_append(&kept, new.s.p, new.s.n);
		new.s = buf_slice(&kept);
	}
	bool good = buf_ok(&room) && buf_ok(&kept);
	if (good) {
		buf_done(&l->text);
		l->text = kept;
		l->value = new;
	} else {
		buf_done(&kept);
	}
	if (fault.number) {
		snprintf(name, sizeof name, "``.``.`%.*s`",
			 (int)(to->name.n < 256 ? to->name.n : 256), (const char *)to->name.p);
		stored_error(fault, v, slice_str(name), 0, ret_fault);
	}
	buf_done(&room);
	if (!good)
		return err_set(ret_fault, ERR_NOMEM, "Out of memory for a variable");
	return fault.number ? ERR_REFUSED : 0;
}
