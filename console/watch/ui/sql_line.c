#include "console/watch/ui/sql_line.h"

#include <stdlib.h>
#include <string.h>

static int write_down(void *ctx, const struct shell *s, const struct client_statement *statements,
		      size_t n, struct buf *ret_body, struct sql_answer *ret_answer, struct err *e)
{
	struct sql_line *l = ctx;

	(void)s;
	(void)ret_body;
	if (n > 1)
		buf_append(&l->script, "BEGIN;\n", 7);
	for (size_t i = 0; i < n; i++) {
		buf_append(&l->script, statements[i].text.p, statements[i].text.n);
		buf_append(&l->script, ";\n", 2);
	}
	if (n > 1)
		buf_append(&l->script, "COMMIT;\n", 8);
	if (!buf_ok(&l->script))
		return err_set(e, ERR_LIMIT, "the input is too long; run it in several parts");
	*ret_answer = (struct sql_answer){.offset = -1};
	return 0;
}

void sql_line_init(struct sql_line *l)
{
	*l = (struct sql_line){0};
	shell_init(&l->shell, write_down, l);
	l->shell.collects = true;
	buf_init(&l->script, SQL_REQUEST_BYTES_MAX);
}

void sql_line_done(struct sql_line *l)
{
	shell_done(&l->shell);
	buf_done(&l->script);
	free(l->said);
}

enum shell_state sql_line_take(struct sql_line *l, const char *line)
{
	size_t size;

	free(l->said);
	l->said = NULL;
	buf_clear(&l->script);
	FILE *f = open_memstream(&l->said, &size);
	if (!f)
		return SHELL_READY;
	l->shell.print.out = l->shell.errors = f;
	enum shell_state state = shell_line(&l->shell, line);
	l->shell.print.out = l->shell.errors = NULL;
	if (fclose(f) != 0 || !buf_ok(&l->script))
		buf_clear(&l->script);
	return state;
}
