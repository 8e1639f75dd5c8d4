/* Private to the parser: what its files share.
 *
 * `tok` is the current token, not taken yet. The first error stays: after it `tok` is
 * S_END, so that every loop ends, and nodes are still returned, but mean nothing. No function here
 * returns NULL unless it says so.
 *
 * A node is added to its parent when it is complete, since its height is counted then.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_PARSE_STATE_H
#define DROVER_COMMON_MYSQL_PARSE_PARSE_STATE_H

#include "common/mysql/parse/lexer.h"

struct parser {
	struct my_lexer s; /* behind `tok` */
	struct my_token tok;
	const uint8_t *start; /* of the statement */
	uint32_t end;	      /* of the token that was taken last */
	struct ast_memory *memory;
	struct err *e;
	int rc;
	unsigned depth;
	unsigned queries; /* query nesting depth, including this one */
	uint32_t params_n;
	bool interval;	     /* an INTERVAL may stand alone here */
	bool body;	     /* in a trigger's or routine's body */
	struct ast lost;     /* instead of a node, after an error */
	bool leaves_collate; /* the next value ends before COLLATE */
};

/* --- parse.c: the text --- */
void parse_take(struct parser *p);
bool parse_take_if(struct parser *p, enum word word);
/* Takes both words, if the current one is the first; the second one must follow. */
bool parse_take_both(struct parser *p, enum word first, enum word second);
void parse_expect(struct parser *p, enum word word);
enum word parse_peek(const struct parser *p); /* the word after the current one */
/* The current token is wrong: MySQL's error 1064. */
void parse_wrong(struct parser *p);
void parse_too_much(struct parser *p, const char *what);
/* Around each recursion; after false, the recursion must not go on. */
bool parse_enter(struct parser *p);
void parse_leave(struct parser *p);

/* --- parse_build.c: nodes --- */
struct builder {
	struct ast *node;
	struct ast **last;
};

/* The new node begins at the current token, or with `first`, which becomes its child. */
struct builder parse_begin(struct parser *p, enum ast_kind kind);
struct builder parse_begin_with(struct parser *p, enum ast_kind kind, struct ast *first);
void parse_add(struct parser *p, struct builder *b, struct ast *child); /* NULL: none */
struct ast *parse_end(struct parser *p, struct builder *b);
/* Takes the current token as a node without children. */
struct ast *parse_leaf(struct parser *p, enum ast_kind kind);
/* The same with its word. */
struct ast *parse_word(struct parser *p, enum ast_kind kind);

bool parse_is_name(const struct parser *p);
struct slice parse_content(struct parser *p); /* takes the current token, whatever it is */
struct slice parse_name(struct parser *p);
struct slice parse_name_behind_dot(struct parser *p); /* accepts reserved words too */
struct slice parse_text(struct parser *p);	      /* a text in quotes */
struct slice parse_name_or_text(struct parser *p);
struct ast *parse_named(struct parser *p, enum ast_kind kind); /* a node whose text is the name */
/* a, a.b or a.b.c; also a.* with `star`, which makes it a STAR. */
struct ast *parse_qualified(struct parser *p, enum ast_kind kind, bool star);
struct ast *parse_names(struct parser *p); /* (a, b) */

/* --- parse_expression.c --- */
struct ast *parse_expression(struct parser *p);
/* Parses an expression that begins with this column, which was taken already. */
struct ast *parse_expression_from(struct parser *p, struct ast *column);
struct ast *parse_operand(struct parser *p);	 /* without operators, but with a sign */
struct ast *parse_calculation(struct parser *p); /* without comparisons: IN may follow */
struct ast *parse_value(struct parser *p);	 /* also DEFAULT */
/* x, y … into a node of this kind, without parentheses. */
struct ast *parse_list(struct parser *p, enum ast_kind kind);

/* --- parse_literal.c --- */
struct ast *parse_literal(struct parser *p); /* NULL: there is none */

/* --- parse_call.c --- */
struct ast *parse_call(struct parser *p, struct ast *name); /* at "("; `name` is a COLUMN */
struct ast *parse_match(struct parser *p);
struct ast *parse_window(struct parser *p, struct slice name);
/* NULL ON EMPTY, DEFAULT x ON ERROR */
void parse_json_rest(struct parser *p, struct builder *b);
enum word parse_unit(struct parser *p);

/* --- parse_select.c --- */
bool parse_at_query(const struct parser *p); /* SELECT, WITH, VALUES, TABLE */
struct ast *parse_query(struct parser *p);
/* Continues after a query that was in parentheses: UNION, ORDER BY, LIMIT … */
struct ast *parse_query_rest(struct parser *p, struct ast *query);
bool parse_at_query_rest(const struct parser *p);
struct ast *parse_items(struct parser *p, enum ast_kind kind);
struct ast *parse_where(struct parser *p); /* NULL if absent; likewise the next two */
struct ast *parse_order(struct parser *p);
struct ast *parse_limit(struct parser *p);
struct ast *parse_file_format(struct parser *p); /* NULL: there is none */

/* --- parse_from.c --- */
struct ast *parse_from(struct parser *p); /* behind FROM */
struct ast *parse_table(struct parser *p);
struct ast *parse_aliased_table(struct parser *p);
struct ast *parse_partition_names(struct parser *p); /* NULL: there are none */

/* --- parse_change.c --- */
struct ast *parse_insert(struct parser *p);
struct ast *parse_update(struct parser *p, struct ast *with);
struct ast *parse_delete(struct parser *p, struct ast *with);
struct ast *parse_load(struct parser *p);

/* --- parse_column.c --- */
struct ast *parse_type(struct parser *p);
struct ast *parse_variable_type(struct parser *p); /* in routines: it may end in COLLATE */
struct ast *parse_cast_type(struct parser *p);
struct ast *parse_column(struct parser *p);
struct ast *parse_references(struct parser *p);
struct ast *parse_check(struct parser *p, struct slice name); /* at CHECK */
/* WORD [=] value */
struct ast *parse_option(struct parser *p);
bool parse_take_charset(struct parser *p); /* CHARACTER SET, CHARSET */

/* --- parse_table.c, parse_partition.c, parse_alter.c --- */
struct ast *parse_create_table(struct parser *p, unsigned flags); /* at TABLE */
void parse_table_options(struct parser *p, struct builder *b);
bool parse_at_key(const struct parser *p);
struct ast *parse_key(struct parser *p); /* also constraints */
void parse_key_rest(struct parser *p, struct builder *key);
struct ast *parse_key_type(struct parser *p);	/* at USING or TYPE */
struct ast *parse_partitions(struct parser *p); /* at PARTITION */
struct ast *parse_share(struct parser *p);
struct ast *parse_alter_table(struct parser *p, unsigned flags); /* at TABLE */

/* --- parse_define.c, parse_trigger.c --- */
struct ast *parse_create(struct parser *p);
struct ast *parse_alter(struct parser *p);
struct ast *parse_drop(struct parser *p);
struct ast *parse_rename(struct parser *p);
struct ast *parse_truncate(struct parser *p);
unsigned parse_if_exists(struct parser *p); /* IF [NOT] EXISTS, as a flag */
struct ast *parse_create_trigger(struct parser *p, unsigned flags, struct ast *definer);
struct ast *parse_body(struct parser *p);	/* a statement inside of a trigger or routine */
bool parse_at_compound(const struct parser *p); /* one that is also valid by itself */

/* --- parse_routine.c --- */
/* At PROCEDURE or FUNCTION. */
struct ast *parse_alter_routine(struct parser *p);
struct ast *parse_create_routine(struct parser *p, unsigned flags, struct ast *definer);
struct ast *parse_invoke(struct parser *p);	 /* CALL */
struct ast *parse_diagnostics(struct parser *p); /* at GET */

/* --- parse_event.c: at EVENT --- */
struct ast *parse_event(struct parser *p, enum word verb, unsigned flags, struct ast *definer);

/* --- parse_session.c, parse_set.c, parse_show.c --- */
struct ast *parse_session(struct parser *p);	/* BEGIN, COMMIT, USE, KILL … */
struct ast *parse_deallocate(struct parser *p); /* at PREPARE, also after DROP */
struct ast *parse_set(struct parser *p);
struct ast *parse_characteristic(struct parser *p); /* of a transaction */
struct ast *parse_show(struct parser *p);
struct ast *parse_describe(struct parser *p);
struct ast *parse_explain(struct parser *p);
/* Takes all up to the end: OTHER. */
struct ast *parse_other(struct parser *p);

/* One statement, up to its end. */
struct ast *parse_any(struct parser *p);

#endif
