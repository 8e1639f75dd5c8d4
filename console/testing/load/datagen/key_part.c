#include "console/testing/load/datagen/key_part.h"

#include "console/testing/load/datagen/generator.h"
#include "console/testing/load/datagen/mix.h"

#include <inttypes.h>

#define CHOICES_MAX (UINT64_C(1) << 62) /* most values of a range that a digit uses */

bool key_part_within(const struct key_part *p, const struct data_columns *columns)
{
	for (; p; p = p->after) {
		if (!schema_columns_within(&p->columns, columns))
			return false;
	}
	return true;
}

const struct key_part *key_part_ending(const struct data_table *t,
				       const struct data_columns *columns)
{
	for (const struct key_part *p = t->parts; p; p = p->next) {
		if (p->ends_key && key_part_within(p, columns))
			return p;
	}
	return NULL;
}

/* --- choosing --- */

/* Where run `i` begins if n rows are divided into `runs`. */
static uint64_t run_start(uint64_t i, uint64_t n, uint64_t runs)
{
	return (uint64_t)(((unsigned __int128)i * n + runs - 1) / runs);
}

static struct key_run divide(struct key_run all, uint64_t i, uint64_t runs)
{
	uint64_t start = run_start(i, all.n, runs);

	return (struct key_run){all.first + start, run_start(i + 1, all.n, runs) - start};
}

/* Returns the choices open to a part in this row: all, or those within its scope's choice. */
static struct key_run options(const struct picker *p, uint64_t row, uint32_t version)
{
	struct key_run all = {0, p->choices};

	return p->scope ? divide(all, key_part_choose(p->scope, row, version), p->scope->choices)
			: all;
}

/* A random offset for a run with fewer rows than choices, so that such runs do not all use the same
 * choices. */
static uint64_t rotation(const struct picker *p, struct key_run run, uint64_t choices)
{
	return p->after && run.n < choices ? mix_below(mix_at(p->seed, run.first), choices) : 0;
}

/* The rows that agree with `row` in the digit `p` and in those before it. */
static struct key_run locate(const struct picker *p, uint64_t row, uint64_t *ret_choice)
{
	struct key_run run =
		p->after ? locate(p->after, row, ret_choice) : (struct key_run){0, p->rows};
	struct key_run from = options(p, row, 0);
	uint64_t i = (uint64_t)((unsigned __int128)(row - run.first) * from.n / run.n);

	*ret_choice = from.first + (i + rotation(p, run, from.n)) % from.n;
	return divide(run, i, from.n);
}

static uint64_t choose_freely(const struct picker *p, uint64_t row, uint32_t version)
{
	uint64_t random = mix_at(p->seed, row) + (p->part->fixed ? 0 : version * MIX_STEP), unused;
	struct key_run from;

	if (p->to_itself) {
		from.first = p->scope ? locate(p->scope, row, &unused).first : 0;
		from.n = (row - from.first) / KEY_PART_FAN_OUT + 1;
	} else {
		from = options(p, row, version);
	}
	if (p->part->skew > 0)
		return from.first +
		       permutation_at(&p->order, zipf_at(&p->zipf, random) - 1) % from.n;
	return from.first + mix_below(random, from.n);
}

uint64_t key_part_choose(const struct picker *p, uint64_t row, uint32_t version)
{
	uint64_t choice;

	row %= p->rows;
	switch (p->part->role) {
	case KEY_DIGIT:
		locate(p, row, &choice);
		return choice;
	case KEY_COUNTER:
		return row - locate(p->after, row, &choice).first;
	case KEY_OWN_ROW:
		return row;
	default:
		return choose_freely(p, row, version);
	}
}

bool key_part_narrow(const struct picker *p, uint64_t choice, struct key_run *run)
{
	if (p->part->role == KEY_COUNTER) {
		*run = (struct key_run){run->first + choice, choice < run->n};
		return run->n;
	}
	/* The scope is an earlier digit, so all rows of the run have the same options. */
	struct key_run from = options(p, run->first, 0);
	if (choice < from.first || choice - from.first >= from.n)
		return false;
	uint64_t i = (choice - from.first + from.n - rotation(p, *run, from.n)) % from.n;
	*run = divide(*run, i, from.n);
	return run->n;
}

/* --- row counts --- */

static int refuse_many(const struct picker *p, const struct data_table *t, struct err *e)
{
	struct data_columns columns = {0};
	char names[SCHEMA_NAMES_MAX];

	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct key_part *part = p->part;
		while (part && schema_columns_find(&part->columns, i) < 0)
			part = part->after;
		if (part)
			columns.at[columns.n++] = i;
	}
	return err_set(e, ERR_INVALID,
		       "%s (%s) must be unique, but has too few values for %" PRIu64
		       " rows; give the table fewer 'rows', or those it refers to more",
		       t->name, schema_columns_text(t, &columns, names), p->rows);
}

static int count_choices(struct picker *p, const struct rows_options *o, const struct data_table *t,
			 struct err *e)
{
	const struct key_part *part = p->part;
	uint64_t last = 0, before = p->after ? p->after->longest : p->rows;

	generator_last(t->columns[part->columns.at[0]].generator, &last);
	p->choices = part->parent	  ? schema_rows(part->parent, o->rows_n)
		     : last < CHOICES_MAX ? last + 1
					  : CHOICES_MAX;
	uint64_t fewest = p->scope && !p->to_itself ? p->choices / p->scope->choices : p->choices;
	if (fewest == 0)
		return err_set(e, ERR_INVALID,
			       "%s needs a row of %s for every row of %s, because its keys share "
			       "columns; give %s at least %" PRIu64 " rows",
			       t->name, part->parent->name, part->scope->parent->name,
			       part->parent->name, p->scope->choices);
	p->longest = part->role == KEY_DIGIT ? (before + fewest - 1) / fewest : before;
	return part->role == KEY_DIGIT && part->ends_key && p->longest > 1 ? refuse_many(p, t, e)
									   : 0;
}

int key_part_picker(struct picker **ret_picker, const struct key_part *part,
		    const struct rows_options *o, const struct data_table *t, struct pool *pool,
		    struct err *e)
{
	struct picker *p = pool_take(pool, sizeof *p);
	int rc = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "out of memory");
	*p = (struct picker){.part = part,
			     .to_itself = part->parent == t,
			     .seed = mix_text(~o->seed, t->name),
			     .rows = schema_rows(t, o->rows_n)};
	for (uint32_t i = 0; i < part->columns.n; i++)
		p->seed = mix_text(p->seed, t->columns[part->columns.at[i]].name);
	if (part->after)
		rc = key_part_picker(&p->after, part->after, o, t, pool, e);
	if (!rc && part->scope)
		rc = key_part_picker(&p->scope, part->scope, o, t, pool, e);
	if (!rc)
		rc = count_choices(p, o, t, e);
	if (rc)
		return rc;
	if (part->skew > 0) {
		zipf_init(&p->zipf, p->choices, part->skew);
		permutation_init(&p->order, ~p->seed, p->choices - 1);
	}
	*ret_picker = p;
	return 0;
}
