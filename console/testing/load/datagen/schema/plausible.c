/* 'plausible: true': values that an application could have written, chosen by the words in the name
 * of a column. Only for columns without a generator. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/number.h"

#include <ctype.h>
#include <strings.h>

#define USUAL_STAGE 2
#define ROWS_PLANNED UINT64_C(1000000000) /* for which a unique text must have room */

/* The events in the life of a row, in order. Other times have USUAL_STAGE. */
static const char *const stages[] = {
	"created creation create inserted registered joined added signup",
	"ordered order placed opened issued start started starts begin begins from since hire",
	"paid approved confirmed published sent",
	"shipped ship",
	"delivered delivery received",
	"end ended ends finished completed closed until to due expires expire expiry expiration "
	"returned return cancelled canceled resolved",
	"updated update modified changed edited last",
	"deleted archived removed",
};

struct number_range {
	int64_t least, most, step;
};

static const struct {
	const char *words;
	struct number_range whole, hundredths;
	double skew;
} numbers[] = {
	{"quantity qty count attempts retries items", {1, 10, 1}, {100, 1000, 100}, 1.5},
	{"rating stars", {1, 5, 1}, {100, 500, 50}, 0},
	{"status state type kind priority level flag version", {1, 4, 1}, {100, 400, 100}, 1},
	{"position rank sort order", {1, 20, 1}, {100, 2000, 100}, 0},
	{"stock inventory", {0, 500, 1}, {0, 50000, 100}, 0},
	{"discount tax vat rate", {0, 30, 1}, {0, 30, 1}, 0},
	{"percent percentage score", {0, 100, 1}, {0, 10000, 10}, 0},
	{"cents", {99, 19999, 100}, {9900, 1999900, 10000}, 0.7},
	{"price cost fee", {1, 200, 1}, {99, 19999, 100}, 0.7},
	{"amount total subtotal balance", {1, 500, 1}, {100, 50000, 1}, 0},
};

#define CHOICES_MAX 4
static const struct {
	const char *words;
	const char *values[CHOICES_MAX];
} texts[] = {
	{"status", {"active", "pending", "completed", "cancelled"}},
	{"type kind category tier plan", {"standard", "basic", "premium", "trial"}},
	{"role", {"member", "editor", "guest", "admin"}},
	{"priority severity level", {"normal", "low", "high", "urgent"}},
	{"language lang locale", {"en", "de", "es", "fr"}},
};

static bool is_listed(const char *word, size_t n, const char *words)
{
	while (*words) {
		size_t m = strcspn(words, " ");
		if (m == n && strncasecmp(words, word, n) == 0)
			return true;
		words += m + (words[m] == ' ');
	}
	return false;
}

/* Whether a word of "unit_price" or "unitPrice" is listed; only its last one if `last`. */
static bool has_word(const char *name, const char *words, bool last)
{
	while (*name) {
		size_t n = 1;
		while (isalpha((uint8_t)name[0]) && isalpha((uint8_t)name[n]) &&
		       !(isupper((uint8_t)name[n]) && islower((uint8_t)name[n - 1])))
			n++;
		if ((!last || !name[n]) && is_listed(name, n, words))
			return true;
		name += n;
	}
	return false;
}

/* Whole seconds, which a column of any precision stores exactly. */
static void adjust_time(const struct data_column *c, struct generator *g)
{
	if (g->step < SECOND_US) {
		g->last = g->last * g->step / SECOND_US;
		g->step = SECOND_US;
	}
	if (c->unique || g->part || g->skew > 0 || strcasestr(c->name, "birth"))
		return;
	g->kind = GENERATOR_STAGE;
}

static bool has_date(const struct data_column *c)
{
	return cell_kind_of(c->type.kind) == CELL_TIME && c->type.kind != DATA_TIME &&
	       c->type.kind != DATA_TIME_TZ;
}

void schema_order_times(struct data_table *t)
{
	const struct data_column *anchor = NULL;

	for (struct data_column *c = t->columns + t->columns_n; c-- > t->columns;) {
		struct generator *g = c->generator;
		g->stage = USUAL_STAGE;
		for (uint32_t i = 0; i < sizeof stages / sizeof stages[0]; i++) {
			if (cell_kind_of(c->type.kind) == CELL_TIME &&
			    has_word(c->name, stages[i], false))
				g->stage = i;
		}
		if (has_date(c) && g->kind != GENERATOR_STAGE && g->kind != GENERATOR_NULL &&
		    c->references < 0 && !strcasestr(c->name, "birth"))
			anchor = c;
	}
	for (struct data_column *c = t->columns; c < t->columns + t->columns_n; c++) {
		if (c->generator->kind == GENERATOR_STAGE && has_date(c))
			c->generator->anchor = anchor;
	}
}

static void adjust_number(const struct data_column *c, struct generator *g)
{
	bool fine = g->scale >= 2;
	int64_t unit = (int64_t)number_powers[fine ? g->scale - 2 : g->scale], least, most;

	schema_bounds(&c->type, &least, &most);
	most /= unit;
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		const struct number_range *n = fine ? &numbers[i].hundredths : &numbers[i].whole;
		if (!has_word(c->name, numbers[i].words, true) || n->least + n->step > most)
			continue;
		g->first = n->least * unit;
		g->step = (uint64_t)(n->step * unit);
		g->last = (uint64_t)(((n->most < most ? n->most : most) - n->least) / n->step);
		g->skew = g->skew > 0 ? g->skew : numbers[i].skew;
		return;
	}
}

static int adjust_text(const struct schema_reading *r, const struct data_column *c,
		       struct generator *g)
{
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (!has_word(c->name, texts[i].words, true))
			continue;
		g->values = pool_take(r->pool, CHOICES_MAX * sizeof *g->values);
		if (!g->values)
			return schema_no_memory(r);
		for (uint32_t k = 0; k < CHOICES_MAX; k++) {
			g->values[k] = (struct cell){CELL_TEXT, .s = slice_str(texts[i].values[k])};
			g->values[k].s.n = cell_fit(&c->type, g->values[k].s);
		}
		g->kind = GENERATOR_CHOICE;
		g->values_n = CHOICES_MAX;
		g->skew = g->skew > 0 ? g->skew : 1;
		break;
	}
	return 0;
}

/* Unique integers become a sequence. Unique strings become the plain row number if their usual
 * pattern is too long for the column. */
static int adjust_unique(const struct schema_reading *r, const struct data_column *c,
			 const struct type_hint *hint, struct generator *g)
{
	if (cell_kind_of(c->type.kind) == CELL_INT && !hint->most) {
		g->kind = GENERATOR_SEQUENCE;
		g->first = 1;
	}
	if (g->kind == GENERATOR_PATTERN && c->type.length &&
	    pattern_most(g->pattern, ROWS_PLANNED) > c->type.length)
		return pattern_parse(&g->pattern, r->pool, "{index}", r->e);
	return 0;
}

int schema_make_plausible(const struct schema_reading *r, const struct data_column *c,
			  const struct type_hint *hint, struct generator *g)
{
	enum cell_kind kind = cell_kind_of(c->type.kind);

	if (c->type.kind == DATA_ARRAY && cell_kind_of(c->type.element->kind) == CELL_TIME)
		adjust_time(&(struct data_column){.type = *c->type.element, .unique = true},
			    g->element);
	if (kind == CELL_TIME)
		adjust_time(c, g);
	else if (c->unique)
		return adjust_unique(r, c, hint, g);
	else if (g->part)
		return 0;
	else if (kind == CELL_INT || kind == CELL_DECIMAL || kind == CELL_REAL)
		adjust_number(c, g);
	else if (c->type.kind == DATA_ENUM && !(g->skew > 0))
		g->skew = 1;
	else if (g->kind == GENERATOR_PATTERN && kind == CELL_TEXT && !hint->pattern)
		return adjust_text(r, c, g);
	return 0;
}
