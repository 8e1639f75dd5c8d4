#include "agent/planner/ddl/view_text.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/view_change.h"
#include "common/mysql/parse/lexer.h"

#include <string.h>

#define DEFAULT_MODES PARSE_PIPES_AS_CONCAT
#define DUMPED "/*!50001 " /* before CREATE */

struct view_text view_text_of(const struct my_table *view)
{
	struct view_text t = {.sql = view->comment};

	if (marks_take_view_settings(&t.sql, &t.modes, &t.collation) && collation_of(t.collation))
		return t;
	return (struct view_text){view->comment, DEFAULT_MODES, COLLATION_UTF8MB4_BIN};
}

void view_text_put_settings(struct emit *m)
{
	uint16_t collation =
		emit_is_legacy(m) ? COLLATION_UTF8MB4_BIN : m->c->session->variables->collation;

	if (m->modes != DEFAULT_MODES || collation != COLLATION_UTF8MB4_BIN ||
	    memchr(m->sql.p, '"', m->sql.n) || memchr(m->sql.p, '\\', m->sql.n))
		emit_printf(m, MARK_VIEW_SETTINGS, m->modes, collation);
}

const struct ast *view_text_parse(struct emit *m, const struct my_table *view,
				  const char **ret_check, struct slice *ret_sql)
{
	struct view_text text = view_text_of(view);
	unsigned modes = m->modes;

	m->modes = text.modes;
	/* Release 0.2.0 stored no settings, and read quotes by the session's modes. */
	if (text.sql.p == view->comment.p)
		m->modes |= modes & (PARSE_ANSI_QUOTES | PARSE_NO_BACKSLASH_ESCAPES);
	const struct ast *query = define_parse(m, view_query(view, ret_check), ret_sql);
	m->modes = modes;
	return query;
}

/* "a""b" becomes `a"b`. */
static void print_name(struct slice quoted, struct buf *out)
{
	buf_printf(out, "`");
	for (size_t i = 1; i + 1 < quoted.n; i += 1 + (quoted.p[i] == '"'))
		buf_printf(out, quoted.p[i] == '`' ? "`%c" : "%c", quoted.p[i]);
	buf_printf(out, "`");
}

/* For each offset in the text, how many concatenations begin and end there. */
struct concat_edge {
	uint16_t begins, ends;
};

static void find_concatenations(const struct ast *x, struct concat_edge *edges)
{
	for (const struct ast *child = x->first; child; child = child->next) {
		if (x->kind == AST_OP && x->word == S_CONCAT) {
			edges[child->at].begins += child == x->first;
			edges[child->at + child->n].ends += !child->next;
		}
		find_concatenations(child, edges);
	}
}

void view_text_print(struct emit *m, const struct my_table *view, const struct ast *query,
		     struct buf *out)
{
	struct view_text v = view_text_of(view);
	struct parse_options o = {.modes = v.modes, .version = LEXER_VERSION};
	struct my_lexer l = my_lexer_of(v.sql, &o);
	struct concat_edge *edges = query ? emit_memory(m, (v.sql.n + 1) * sizeof *edges) : NULL;
	size_t at = 0;

	if (edges)
		find_concatenations(query, edges);
	for (struct my_token t; (t = my_lexer_next(&l)).word != S_END && t.word != S_BAD;
	     at = t.at + t.n) {
		struct slice text = slice_of(v.sql.p + t.at, t.n);
		bool escapes = t.word != S_QUOTED && v.modes & PARSE_NO_BACKSLASH_ESCAPES;
		buf_append(out, edges ? (const uint8_t *)" " : v.sql.p + at,
			   edges ? t.at > at : t.at - at);
		for (unsigned i = 0; edges && i < edges[t.at].begins; i++)
			buf_put_text(out, " concat(");
		if (t.word == S_PIPES && !(v.modes & PARSE_PIPES_AS_CONCAT))
			buf_printf(out, " OR ");
		else if (t.word == S_PIPES && edges)
			buf_put_text(out, ",");
		else if (t.word == S_QUOTED && text.p[0] == '"')
			print_name(text, out);
		else
			for (size_t i = 0; i < text.n; i++)
				buf_printf(out, escapes && text.p[i] == '\\' ? "\\%c" : "%c",
					   text.p[i]);
		for (unsigned i = 0; edges && i < edges[t.at + t.n].ends; i++)
			buf_put_text(out, ")");
	}
	buf_append(out, v.sql.p + at, v.sql.n - at);
}

const struct ast *view_text_restore(struct emit *m, const struct ast *create)
{
	const struct ast *query = ast_find_query(create);
	struct slice sql;

	if (!slice_ends(slice_of(m->sql.p, create->at), DUMPED))
		return query;
	m->modes |= DEFAULT_MODES;
	const struct ast *again = define_parse(m, slice_of(m->sql.p + query->at, query->n), &sql);
	if (again)
		m->sql = sql;
	return again ? again : query;
}
