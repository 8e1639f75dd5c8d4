#include "agent/planner/expr/term.h"

#include "common/mysql/number.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define DEPTH_MAX 4000 /* far more than SQLite parses */

enum kind { FORM, LIST, SLOT, SQL, NAME, TEXT, BLOB, NUMBER };

struct term_link {
	struct term_link *next;
	const struct term *term;
};

struct term {
	enum kind kind;
	bool printed;	  /* of a slot */
	const char *form; /* of a list: its separator */
	union {
		struct slice bytes;
		int64_t number;
		struct {
			struct term_link *first, *last;
		};
		struct {
			const struct term *content;
			uint64_t tables;
		};
	};
	const struct term *operands[];
};

static struct term *make(struct emit *m, const struct term *head, size_t operands_n)
{
	struct term *t = emit_memory(m, sizeof *t + operands_n * sizeof *t->operands);

	if (t)
		*t = *head;
	return t;
}

static size_t count_places(const char *form)
{
	size_t n = 0;

	for (; *form; form++)
		n += *form == '%';
	return n;
}

const struct term *term_new(struct emit *m, const char *form, const struct term *const *operands,
			    size_t n)
{
	struct term *t = make(m, &(struct term){.kind = FORM, .form = form}, n);

	assert(count_places(form) == n);
	if (t)
		memcpy(t->operands, operands, n * sizeof *operands);
	return t;
}

const struct term *term_first_operand(const struct term *t)
{
	assert(!t || t->kind == FORM);
	return t ? t->operands[0] : NULL;
}

const struct term *term_sql(struct emit *m, struct slice sql)
{
	return sql.n ? make(m, &(struct term){.kind = SQL, .bytes = sql}, 0) : NULL;
}

const struct term *term_word(struct emit *m, const char *sql)
{
	return term_sql(m, slice_str(sql));
}

const struct term *term_name(struct emit *m, struct slice name)
{
	return make(m, &(struct term){.kind = NAME, .bytes = name}, 0);
}

const struct term *term_text(struct emit *m, struct slice text)
{
	return make(m, &(struct term){.kind = TEXT, .bytes = text}, 0);
}

const struct term *term_blob(struct emit *m, struct slice bytes)
{
	return make(m, &(struct term){.kind = BLOB, .bytes = bytes}, 0);
}

const struct term *term_number(struct emit *m, int64_t v)
{
	return make(m, &(struct term){.kind = NUMBER, .number = v}, 0);
}

const struct term *term_unsigned(struct emit *m, uint64_t v)
{
	uint8_t bytes[NUMBER_LARGE_BYTES];

	if (v <= INT64_MAX)
		return term_number(m, (int64_t)v);
	number_write_large(v, bytes);
	return term_blob(m, emit_keep(m, slice_of(bytes, sizeof bytes)));
}

struct term *term_list(struct emit *m, const char *separator)
{
	return make(m, &(struct term){.kind = LIST, .form = separator}, 0);
}

void term_add(struct emit *m, struct term *list, const struct term *t)
{
	struct term_link *link = list && t ? emit_memory(m, sizeof *link) : NULL;

	if (!link)
		return;
	link->term = t;
	*(list->first ? &list->last->next : &list->first) = link;
	list->last = link;
}

void term_clear(struct term *list)
{
	if (list)
		list->first = NULL;
}

struct term *term_slot(struct emit *m, const struct term *content, uint64_t tables)
{
	return make(m, &(struct term){.kind = SLOT, .content = content, .tables = tables}, 0);
}

void term_fill(struct term *slot, const struct term *content)
{
	if (slot)
		slot->content = content;
}

const struct term *term_content(const struct term *t)
{
	return t && t->kind == SLOT ? t->content : t;
}

bool term_was_printed(const struct term *slot)
{
	return !slot || slot->printed;
}

static uint64_t tables_within(struct emit *m, const struct term *t, unsigned depth)
{
	uint64_t tables = 0;

	if (!t)
		return 0;
	emit_spend(m, 1);
	if (depth == DEPTH_MAX || !emit_ok(m))
		return UINT64_MAX;
	if (t->kind == SLOT)
		return t->tables | tables_within(m, t->content, depth + 1);
	for (size_t i = t->kind == FORM ? count_places(t->form) : 0; i-- > 0;)
		tables |= tables_within(m, t->operands[i], depth + 1);
	for (const struct term_link *l = t->kind == LIST ? t->first : NULL; l; l = l->next)
		tables |= tables_within(m, l->term, depth + 1);
	return tables;
}

uint64_t term_tables(struct emit *m, const struct term *t)
{
	return tables_within(m, t, 0);
}

const struct term *term_series(struct emit *m, const char *form, uint32_t first, uint32_t n)
{
	struct term *list = term_list(m, ",");

	for (uint32_t i = 0; i < n; i++) {
		const struct term *number = term_number(m, first + i);
		term_add(m, list, term_new(m, form, &number, 1));
	}
	return list;
}

/* Shared terms can make the text exponentially long, so this stops as soon as the output is full.
 */
static void put(struct emit *m, const struct term *t, unsigned depth)
{
	if (!t || !emit_ok(m))
		return;
	if (depth == DEPTH_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT, "the statement is nested too deeply");
		return;
	}

	const struct term *const *operand = t->operands;
	const char *rest = t->form;
	switch (t->kind) {
	case FORM:
		for (const char *place; (place = strchr(rest, '%')); rest = place + 1) {
			emit_slice(m, slice_of(rest, (size_t)(place - rest)));
			put(m, *operand++, depth + 1);
		}
		emit_put(m, rest);
		break;
	case LIST:
		for (const struct term_link *l = t->first; l && emit_ok(m); l = l->next) {
			put(m, l->term, depth + 1);
			emit_put(m, l->next ? t->form : "");
		}
		break;
	case SLOT:
		((struct term *)t)->printed = true;
		m->unrepeatable += t->tables != 0; /* term_tables() cannot see into the text */
		put(m, t->content, depth + 1);
		break;
	case SQL:
		emit_slice(m, t->bytes);
		break;
	case NAME:
		emit_name(m, t->bytes);
		break;
	case TEXT:
		emit_text(m, t->bytes);
		break;
	case BLOB:
		emit_blob(m, t->bytes);
		break;
	case NUMBER:
		emit_printf(m, "%" PRId64, t->number);
		break;
	}
}

void emit_term(struct emit *m, const struct term *t)
{
	put(m, t, 0);
}

struct slice term_print(struct emit *m, const struct term *t)
{
	size_t at = m->out->len;

	emit_term(m, t);
	return emit_take(m, at);
}

const struct term *term_take(struct emit *m, size_t at)
{
	return term_sql(m, emit_take(m, at));
}
