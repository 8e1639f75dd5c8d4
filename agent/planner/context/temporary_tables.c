#include "agent/planner/context/temporary_tables.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

void temporaries_init(struct temporaries *t, uint64_t process, uint32_t connection)
{
	*t = (struct temporaries){0};
	snprintf(t->prefix, sizeof t->prefix, TEMPORARY_PREFIX "%016" PRIx64 "_%08" PRIx32 "_",
		 process, connection);
	buf_init(&t->rows, SQL_REQUEST_BYTES_MAX);
}

void temporaries_done(struct temporaries *t)
{
	struct temporary_database *next;

	for (struct temporary_database *d = t->first; d; d = next) {
		next = d->next;
		catalog_free(d->tables);
		free(d);
	}
	for (struct temporary_gone *g = t->gone, *after; g; g = after) {
		after = g->next;
		free(g);
	}
	t->first = NULL;
	t->gone = NULL;
	buf_done(&t->rows);
}

bool temporaries_any(const struct temporaries *t)
{
	const struct temporary_database *d = t ? t->first : NULL;

	while (d && !d->stale && !(d->tables && d->tables->tables_n))
		d = d->next;
	return d != NULL;
}

struct temporary_database *temporaries_in(const struct temporaries *t, const char *database)
{
	struct temporary_database *d = t->first;

	while (d && strcasecmp(d->name, database) != 0)
		d = d->next;
	return d;
}

const struct catalog_table *temporaries_find(const struct temporary_database *in, struct slice name)
{
	for (uint32_t i = 0; in && in->tables && i < in->tables->tables_n; i++)
		if (my_name_eq(temporary_shown(in->tables->tables[i].table.name), name))
			return &in->tables->tables[i];
	return NULL;
}

uint32_t temporaries_count(const struct temporaries *t)
{
	uint32_t n = 0;

	for (const struct temporary_database *d = t->first; d; d = d->next)
		n += d->tables ? d->tables->tables_n : 0;
	return n;
}
