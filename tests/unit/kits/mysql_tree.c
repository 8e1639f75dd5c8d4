#include "tests/unit/kits/mysql_tree.h"

#include <ctype.h>
#include <string.h>

static const char *const kinds[] = {"none",
#define X(name) #name,
				    AST_KINDS(X)
#undef X
};

static const char *const symbols[S_LAST] = {
	[S_COMMA] = ",",	[S_CONCAT] = "||", [S_EQ] = "=",    [S_NULL_SAFE] = "<=>",
	[S_NE] = "<>",		[S_LT] = "<",	   [S_LE] = "<=",   [S_GT] = ">",
	[S_GE] = ">=",		[S_PLUS] = "+",	   [S_MINUS] = "-", [S_STAR] = "*",
	[S_SLASH] = "/",	[S_OR] = "|",	   [S_AND] = "&",   [S_XOR] = "^",
	[S_LEFT] = "<<",	[S_RIGHT] = ">>",  [S_TILDE] = "~", [S_ARROW] = "->",
	[S_ARROW_TEXT] = "->>",
};

static void put_lower(struct buf *b, const char *s)
{
	for (; *s; s++)
		buf_printf(b, "%c", tolower((unsigned char)*s));
}

static void put_word(struct buf *b, unsigned word)
{
	if (word && word < S_LAST)
		buf_printf(b, "%s", symbols[word] ? symbols[word] : "?");
	else
		put_lower(b, word_text(word));
}

static void put_flags(struct buf *b, unsigned flags)
{
	static const char *const names[] = {"not",	 "distinct",	  "all",	"ignore",
					    "if-exists", "if-not-exists", "or-replace", "temporary",
					    "replace",	 "desc",	  "quoted",	"local"};

	for (unsigned i = 0; i < 24; i++) {
		if (!(flags >> i & 1))
			continue;
		if (i < sizeof names / sizeof names[0])
			buf_printf(b, " +%s", names[i]);
		else
			buf_printf(b, " +%u", i);
	}
}

static void put_text(struct buf *b, struct slice s)
{
	buf_printf(b, "'");
	for (size_t i = 0; i < s.n; i++) {
		if (s.p[i] < ' ' || s.p[i] == 0x7f)
			buf_printf(b, "\\x%02x", s.p[i]);
		else
			buf_append(b, s.p + i, 1);
	}
	buf_printf(b, "'");
}

static void put_name(struct buf *b, const struct ast *n)
{
	if (n->first && n->first->kind == AST_QUALIFIER) {
		put_name(b, n->first);
		buf_printf(b, ".");
	}
	buf_append(b, n->text.p, n->text.n);
}

void mysql_tree_dump(const struct ast *n, struct buf *b)
{
	const struct ast *child = n->first;

	switch (n->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
	case AST_COLUMN:
		put_name(b, n);
		return;
	case AST_TEXT:
		put_text(b, n->text);
		return;
	case AST_PARAM:
		buf_printf(b, "?%u", (unsigned)n->number);
		return;
	case AST_STAR:
		if (child)
			put_name(b, child);
		buf_printf(b, child ? ".*" : "*");
		return;
	case AST_OP:
		buf_printf(b, "(%s", n->flags ? "!" : "");
		put_word(b, n->word);
		break;
	default:
		buf_printf(b, "(");
		put_lower(b, kinds[n->kind]);
		if (n->word) {
			buf_printf(b, " ");
			put_word(b, n->word);
		}
		if (n->text.p) {
			buf_printf(b, " ");
			if (child && child->kind == AST_QUALIFIER) {
				put_name(b, n);
				child = child->next;
			} else {
				buf_append(b, n->text.p, n->text.n);
			}
		}
		put_flags(b, n->flags);
	}
	for (; child; child = child->next) {
		buf_printf(b, " ");
		mysql_tree_dump(child, b);
	}
	buf_printf(b, ")");
}
