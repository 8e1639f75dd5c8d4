/* Finds the row that has a key of any number of columns (key_part.h). */
#include "console/testing/load/datagen/maker.h"

/* One part of a key, or a column that is unique by itself. */
struct key_finder {
	struct key_finder *after;
	const struct picker *picker; /* NULL: a column that is unique by itself */
	struct key_finder *parent;   /* for a link: finds the parent's row */
	struct maker maker;	     /* used if it is not a link */
	struct data_columns places;  /* where its values are among those of the key */
};

static int new_part(struct key_finder **ret_finder, const struct rows_options *o,
		    const struct data_table *t, const struct data_columns *key,
		    const struct picker *picker, struct pool *pool, struct err *e)
{
	const struct key_part *part = picker->part;
	struct key_finder *f = *ret_finder = pool_take(pool, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "out of memory");
	f->picker = picker;
	for (; f->places.n < part->columns.n; f->places.n++)
		f->places.at[f->places.n] =
			(uint32_t)schema_columns_find(key, part->columns.at[f->places.n]);
	int rc = part->parent
			 ? maker_finder(&f->parent, o, part->parent, &part->referenced, pool, e)
			 : maker_init(&f->maker, o, t, &t->columns[part->columns.at[0]], pool, e);
	return rc || !picker->after ? rc : new_part(&f->after, o, t, key, picker->after, pool, e);
}

int maker_finder(struct key_finder **ret_finder, const struct rows_options *o,
		 const struct data_table *t, const struct data_columns *key, struct pool *pool,
		 struct err *e)
{
	struct picker *picker;

	for (uint32_t i = 0; i < key->n; i++) {
		const struct data_column *c = &t->columns[key->at[i]];
		if (!c->unique || c->generator->part)
			continue;
		struct key_finder *f = *ret_finder = pool_take(pool, sizeof *f);
		if (!f)
			return err_set(e, ERR_NOMEM, "out of memory");
		f->places = (struct data_columns){1, {i}};
		return maker_init(&f->maker, o, t, c, pool, e);
	}
	int rc = key_part_picker(&picker, key_part_ending(t, key), o, t, pool, e);
	return rc ? rc : new_part(ret_finder, o, t, key, picker, pool, e);
}

static bool find_choice(const struct key_finder *f, const struct room *room, const struct cell *key,
			uint64_t *ret_choice)
{
	struct cell values[SCHEMA_KEY_MAX];

	if (!f->parent)
		return maker_find(&f->maker, room, &key[f->places.at[0]], ret_choice);
	for (uint32_t i = 0; i < f->places.n; i++)
		values[i] = key[f->places.at[i]];
	return maker_find_key(f->parent, room, values, ret_choice);
}

static bool find_run(const struct key_finder *f, const struct room *room, const struct cell *key,
		     struct key_run *ret_run)
{
	uint64_t choice;

	*ret_run = (struct key_run){0, f->picker->rows};
	return (!f->after || find_run(f->after, room, key, ret_run)) &&
	       find_choice(f, room, key, &choice) && key_part_narrow(f->picker, choice, ret_run);
}

bool maker_find_key(const struct key_finder *f, const struct room *room, const struct cell *key,
		    uint64_t *ret_row)
{
	struct key_run run;

	if (!f->picker)
		return find_choice(f, room, key, ret_row);
	if (!find_run(f, room, key, &run))
		return false;
	*ret_row = run.first;
	return true;
}
