#include "agent/mysql/session/show_warnings.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"

#include <stdlib.h>

static uint64_t whole(const struct ast *x, uint64_t otherwise)
{
	char text[24];

	if (!x || x->kind != AST_INTEGER || x->text.n >= sizeof text)
		return otherwise;
	slice_copy(x->text, text, sizeof text);
	return strtoull(text, NULL, 10);
}

/* Without rows, the types could not be guessed. */
static void describe_warnings(struct plan *d)
{
	static const char *const names[] = {"Level", "Code", "Message"};

	d->columns = ast_allocate(&d->memory, 3 * sizeof *d->columns);
	d->columns_n = d->columns ? 3 : 0;
	for (uint32_t i = 0; i < d->columns_n; i++)
		d->columns[i] = (struct plan_column){.name = slice_str(names[i]),
						     .type = my_type(i == 1 ? MY_INT : MY_UNKNOWN)};
}

void show_warnings(struct mysql_session *s, const struct ast *show)
{
	const struct warnings *w = &s->warnings;
	bool errors = show && show->word == W_ERRORS;
	const struct ast *limit = show ? ast_find(show, AST_LIMIT) : NULL;
	uint64_t offset = whole(limit ? limit->first->next : NULL, 0),
		 rows_n = whole(limit ? limit->first : NULL, UINT64_MAX);
	struct value most;
	struct buf b;

	variables_get(&s->variables, slice_str("max_error_count"), &most);
	uint64_t left = offset < (uint64_t)most.i ? (uint64_t)most.i - offset : 0;
	buf_init(&b, 2 * WARNINGS_BYTES_MAX + 1024);
	if (show && show->flags & AST_F_ALL)
		buf_printf(&b, "SELECT %u AS `@@session.%s_count`", errors ? w->errors_n : w->n,
			   errors ? "error" : "warning");
	else
		warnings_select(w, errors, offset, rows_n < left ? rows_n : left, &b);
	if (s->variables.defaults.compat && !(show && show->flags & AST_F_ALL))
		describe_warnings(&s->run.d);
	query_replace(s, buf_str(&b));
	s->run.d.checked = s->run.d.keeps_found_rows = true;
	buf_done(&b);
	submit_query(s, 0);
}
