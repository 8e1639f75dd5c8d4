#include "console/testing/load/datagen/maker.h"

#include "console/testing/load/datagen/calendar.h"
#include "console/testing/load/datagen/geometry.h"
#include "console/testing/load/datagen/ids.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"

#include <string.h>

#define STAGE_DAYS UINT64_C(2170) /* the last stage ends before 2026 */

/* One value while it is made. */
struct draw {
	const struct maker *m;
	const struct data_type *type;
	struct room *room;
	struct pattern_draw from;
	uint32_t version;
};

static void make(struct draw *d, const struct generator *g, struct cell *c);

static struct cell *take_cells(struct room *room, size_t n)
{
	uintptr_t at = ((uintptr_t)room->at + sizeof(double) - 1) & ~(sizeof(double) - 1);
	struct cell *cells = (struct cell *)at;

	room->at = (char *)(cells + n);
	return cells;
}

/* What was written from room->at on becomes the value. */
static void end_text(struct draw *d, struct cell *c, enum cell_kind kind, const char *end)
{
	*c = (struct cell){.kind = kind, .s = slice_of(d->room->at, (size_t)(end - d->room->at))};
	d->room->at += c->s.n;
}

static uint64_t pick(const struct draw *d, const struct generator *g, uint64_t last)
{
	if (d->m->picker)
		return key_part_choose(d->m->picker, d->from.row, 0);
	if (d->m->column->unique)
		return permutation_at(&d->m->order, d->from.row);
	if (g->skew > 0)
		return zipf_at(&d->m->zipf, d->from.random) - 1;
	return mix_upto(d->from.random, last);
}

static void make_number(struct draw *d, const struct generator *g, int64_t number, struct cell *c)
{
	enum cell_kind kind = cell_kind_of(d->type->kind);

	*c = (struct cell){.kind = kind, .i = number};
	if (kind == CELL_REAL) {
		c->r = (double)number / (double)number_powers[g->scale];
		if (d->type->kind == DATA_FLOAT)
			c->r = (double)(float)c->r;
	} else if (kind == CELL_TEXT) {
		char *to = stpcpy(d->room->at, "PT");
		to = number_put(to, number);
		*to++ = 'S';
		end_text(d, c, CELL_TEXT, to);
	}
}

static void make_clock(struct draw *d, struct cell *c)
{
	int64_t us = CLOCK_FIRST_US + (int64_t)d->from.row * CLOCK_STEP_US +
		     d->version % CLOCK_VERSIONS * DAY_US;

	us += (int64_t)mix_below(d->from.random, CLOCK_STEP_US / 1000) * 1000;
	if (d->type->kind == DATA_DATE)
		us -= us % DAY_US;
	if (d->type->kind == DATA_TIME || d->type->kind == DATA_TIME_TZ)
		us %= DAY_US;
	*c = (struct cell){.kind = CELL_TIME, .i = us};
}

/* Each stage has a window of its own after the row's time. A date is rounded down by less than the
 * gap between two windows. Stage 0, the creation of the row, changes only with its anchor. */
static void make_stage(struct draw *d, const struct generator *g, struct cell *c)
{
	bool of_day = d->type->kind == DATA_TIME || d->type->kind == DATA_TIME_TZ;
	int64_t window_us = of_day ? 3600 * SECOND_US : DAY_US, step = (int64_t)g->step;
	uint64_t random = mix_at(~d->m->table_seed, d->from.row);
	int64_t us = g->first +
		     (int64_t)mix_below(random, (uint64_t)window_us * (of_day ? 8 : STAGE_DAYS));
	struct cell anchor = {.kind = CELL_NULL};

	if (g->anchor)
		maker_make(d->m->target, d->room, d->from.row, d->version, &anchor);
	if (anchor.kind == CELL_TIME)
		us = anchor.i - 2 * window_us * g->anchor->generator->stage;
	us += 2 * window_us * g->stage;
	us += g->stage ? (int64_t)mix_below(d->from.random, (uint64_t)window_us) : 0;
	us = us < CALENDAR_FIRST_US  ? CALENDAR_FIRST_US
	     : us > CALENDAR_LAST_US ? CALENDAR_LAST_US
				     : us;
	*c = (struct cell){.kind = CELL_TIME, .i = us - (us % step + step) % step};
}

static void make_pattern(struct draw *d, const struct generator *g, struct cell *c)
{
	bool json = cell_kind_of(d->type->kind) == CELL_JSON;
	char *end = pattern_put(g->pattern, d->room->at, &d->from);

	if (d->m->may_be_long)
		end = d->room->at +
		      cell_fit(d->type, slice_of(d->room->at, (size_t)(end - d->room->at)));
	end_text(d, c, json ? CELL_JSON : CELL_TEXT, end);
}

static void make_bytes(struct draw *d, const struct generator *g, struct cell *c)
{
	struct prng p = {d->from.random};
	size_t n = g->least + mix_below(prng_next(&p), g->most - g->least + 1);

	for (size_t i = 0; i < n; i += 8) {
		uint64_t eight = prng_next(&p);
		for (size_t k = 0; k < 8; k++, eight >>= 8)
			d->room->at[i + k] = (char)eight;
	}
	/* A unique value starts with the row's random number, which differs for every row. */
	for (size_t k = 0; d->m->column->unique && d->type == &d->m->column->type && k < 8; k++)
		d->room->at[k] = (char)(d->from.random >> 8 * k);
	end_text(d, c, CELL_BYTES, d->room->at + n);
}

static void make_id(struct draw *d, const struct generator *g, struct cell *c)
{
	if (g->kind == GENERATOR_UUID) {
		uuid_make(d->from.uuid_seed, d->from.row, (uint8_t *)d->room->at);
		end_text(d, c, CELL_UUID, d->room->at + 16);
		return;
	}
	ulid_put(d->room->at, d->from.uuid_seed, d->from.row);
	end_text(d, c, CELL_TEXT, d->room->at + ULID_TEXT_BYTES);
}

/* Values of a set do not repeat: each is chosen with probability (still needed) / (still left). */
static void make_sample(struct draw *d, const struct generator *g, struct cell *c)
{
	struct prng p = {d->from.random};
	size_t n = g->least + mix_below(prng_next(&p), g->most - g->least + 1), have = 0;
	struct cell *cells = take_cells(d->room, n);

	for (uint32_t i = 0; d->type->kind == DATA_SET && have < n; i++) {
		if (mix_below(prng_next(&p), g->values_n - i) < n - have)
			cells[have++] = g->values[i];
	}
	while (have < n)
		cells[have++] = g->values[mix_below(prng_next(&p), g->values_n)];
	*c = (struct cell){.kind = CELL_LIST, .list = {cells, n}};
}

static void make_list(struct draw *d, const struct generator *g, struct cell *c)
{
	struct prng p = {d->from.random};
	size_t n = g->least + mix_below(prng_next(&p), g->most - g->least + 1);
	struct cell *cells = take_cells(d->room, n);
	struct draw element = *d;

	element.type = d->type->element;
	for (size_t i = 0; i < n; i++) {
		element.from.random = prng_next(&p);
		element.from.shared = element.from.uuid_seed = element.from.random;
		make(&element, g->element, &cells[i]);
	}
	*c = (struct cell){.kind = CELL_LIST, .list = {cells, n}};
}

static uint64_t pick_target(const struct draw *d, const struct generator *g)
{
	const struct maker *m = d->m;
	uint64_t row;

	if (m->picker)
		return key_part_choose(m->picker, d->from.row, d->version);
	if (m->column->unique)
		return permutation_at(&m->order, d->from.row);
	/* A row references itself or one before it, so that rows can be written in their order. */
	if (m->to_itself)
		return g->skew > 0 ? (zipf_at(&m->zipf, d->from.random) - 1) % (d->from.row + 1)
				   : mix_upto(d->from.random, d->from.row);
	if (g->skew > 0) {
		row = zipf_at(&m->zipf, d->from.random) - 1;
		return permutation_at(&m->order, row);
	}
	return mix_below(d->from.random, m->target->count);
}

static void make_reference(struct draw *d, const struct generator *g, struct cell *c)
{
	const struct maker *target = d->m->target;
	uint64_t row = pick_target(d, g);

	/* The root of a tree has no parent. */
	if (g->part && g->part->role == KEY_RANDOM && d->m->picker->to_itself &&
	    row == d->from.row && d->m->column->nullable && !d->m->column->fixed) {
		*c = (struct cell){.kind = CELL_NULL};
		return;
	}
	maker_make(target, d->room, row, 0, c);
	if (d->type->kind != DATA_THING)
		return;
	buf_clear(d->room->text);
	cell_text(d->room->text, &target->column->type, c);
	char *to = stpcpy(stpcpy(d->room->at, target->table->name), ":");
	memcpy(to, d->room->text->data, d->room->text->len);
	end_text(d, c, CELL_TEXT, to + d->room->text->len);
}

static void make(struct draw *d, const struct generator *g, struct cell *c)
{
	switch (g->kind) {
	case GENERATOR_RANGE:
		make_number(d, g, (int64_t)((uint64_t)g->first + pick(d, g, g->last) * g->step), c);
		break;
	case GENERATOR_SEQUENCE:
		make_number(d, g, (int64_t)((uint64_t)g->first + d->from.row * g->step), c);
		break;
	case GENERATOR_STAGE:
		make_stage(d, g, c);
		break;
	case GENERATOR_CLOCK:
		make_clock(d, c);
		break;
	case GENERATOR_CHOICE:
		*c = g->values[pick(d, g, g->values_n - 1)];
		break;
	case GENERATOR_CHANCE:
		*c = (struct cell){.kind = CELL_BOOL, .i = d->from.random >> 11 < g->share};
		break;
	case GENERATOR_PATTERN:
		make_pattern(d, g, c);
		break;
	case GENERATOR_UUID:
	case GENERATOR_ULID:
		make_id(d, g, c);
		break;
	case GENERATOR_BYTES:
		make_bytes(d, g, c);
		break;
	case GENERATOR_SAMPLE:
		make_sample(d, g, c);
		break;
	case GENERATOR_REPEAT:
		make_list(d, g, c);
		break;
	case GENERATOR_GEOMETRY:
		end_text(d, c, CELL_JSON,
			 geometry_put(d->room->at, d->type->geometry, d->from.random));
		break;
	case GENERATOR_REFERENCE:
		make_reference(d, g, c);
		break;
	case GENERATOR_UNSET:
	case GENERATOR_NULL:
		*c = (struct cell){.kind = CELL_NULL};
	}
}

/* Each version adds a constant to the row's random number, modulo 2^64. So all versions have the
 * same distribution, and consecutive versions differ unless the value is very frequent. A generator
 * with only two values alternates between them. */
static void make_version(const struct maker *m, struct room *room, uint64_t row, uint32_t version,
			 struct cell *ret_cell)
{
	const struct generator *g = m->column->generator;
	uint64_t last = 0, turn = version * MIX_STEP;
	struct draw d = {
		.m = m,
		.type = &m->column->type,
		.room = room,
		.version = version,
		.from = {.row = row,
			 .uuid_seed = version ? mix_at(m->seed, ~(uint64_t)version) : m->seed,
			 .random = mix_at(m->seed, row),
			 .shared = mix_at(m->table_seed, row) + turn},
	};

	if (version && generator_last(g, &last) && last == 1)
		turn = (uint64_t)version << 63;
	d.from.random += turn;
	make(&d, g, ret_cell);
}

void maker_make_nth(const struct maker *m, struct room *room, uint64_t n, struct cell *ret_cell)
{
	make_version(m, room, n, 0, ret_cell);
}

void maker_make(const struct maker *m, struct room *room, uint64_t row, uint32_t version,
		struct cell *ret_cell)
{
	const struct generator *g = m->column->generator;

	if (m->column->fixed)
		version = 0;
	if (g->nulls && (mix_at(~m->seed, row) + version * MIX_STEP) >> 11 < g->nulls)
		*ret_cell = (struct cell){.kind = CELL_NULL};
	else if (g->part && g->part->role == KEY_COUNTER)
		maker_make_nth(m, room, key_part_choose(m->picker, row, 0), ret_cell);
	else
		make_version(m, room, row, version, ret_cell);
}
