#include "agent/mysql/session/catalogs.h"

#include "agent/request/local_api.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static void take_out(struct catalogs *all, unsigned i)
{
	catalog_free(all->rows[i].catalog);
	all->n--;
	memmove(&all->rows[i], &all->rows[i + 1], (all->n - i) * sizeof all->rows[0]);
}

static struct catalogs_row *find(struct catalogs *all, const char *database)
{
	for (unsigned i = 0; i < all->n; i++)
		if (strcasecmp(all->rows[i].database, database) == 0)
			return &all->rows[i];
	return NULL;
}

static struct catalogs_row *obtain(struct catalogs *all, const char *database)
{
	struct catalogs_row *row = find(all, database);

	if (row)
		return row;
	if (all->n == CATALOGS_MAX)
		take_out(all, 0);
	row = &all->rows[all->n++];
	*row = (struct catalogs_row){0};
	snprintf(row->database, sizeof row->database, "%s", database);
	return row;
}

/* The newest definition that was answered to a client; another database of the same name may be in
 * another group, with other indexes. */
static uint64_t answered(const struct catalogs_row *row, uint64_t group)
{
	return row->group == group ? row->answered : 0;
}

struct catalog *catalogs_find(struct catalogs *all, struct service *svc, const char *database)
{
	struct catalogs_row *row = find(all, database);
	struct catalog *c = row ? row->catalog : NULL;
	uint64_t id = 0;
	uint32_t group;

	if (!c || c->index < answered(row, c->group))
		return NULL;
	local_namespace(svc, slice_str(database), &id, &group);
	return id == c->namespace && c->index >= local_defined(svc, slice_str(database)) ? c : NULL;
}

void catalogs_ask(struct catalogs *all, struct service *svc, const char *database,
		  uint64_t *ret_namespace, uint64_t *ret_index)
{
	struct catalogs_row *row = find(all, database);
	uint64_t defined = local_defined(svc, slice_str(database)), told = 0;
	uint32_t group = 0;

	*ret_namespace = 0;
	if (local_namespace(svc, slice_str(database), ret_namespace, &group) && row)
		told = answered(row, group);
	*ret_index = defined > told ? defined : told;
}

void catalogs_keep(struct catalogs *all, struct catalog *take_catalog)
{
	struct catalogs_row *row = obtain(all, take_catalog->database);

	catalog_free(row->catalog);
	row->catalog = take_catalog;
}

void catalogs_defined(struct catalogs *all, const char *database, uint64_t group, uint64_t index)
{
	struct catalogs_row *row = obtain(all, database);

	if (row->group != group || row->answered < index) {
		row->group = group;
		row->answered = index;
	}
}
