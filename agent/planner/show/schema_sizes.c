/* The row counts and sizes in TABLES and PARTITIONS.
 *
 * As in schema_locks.c, the planner first returns a query on system.table_sizes to the session, and
 * is called again with its result: {"shop.orders":[rows, bytes, bytes of indexes]}.
 */
#include "agent/planner/routine/results.h"
#include "agent/planner/show/schema.h"
#include "common/json.h"

#include <stdio.h>
#include <string.h>

#define SIZE_COLUMNS 6
#define MEASURED_COLUMNS 0x17 /* all but MAX_DATA_LENGTH and DATA_FREE */

/* The wanted tables are one string, {"database":"table",…}, because SQLite is slow to compile many
 * rows of VALUES. Each gets a member in the result, also if it has no pages. */
static const char query_begin[] =
	"WITH wanted(n, t) AS MATERIALIZED (SELECT key, value FROM json_each(";
static const char query_end[] =
	")) SELECT json_group_object(k, json(sizes)) FROM (SELECT k, "
	"json_array(sum(r), sum(d), ifnull(sum(i), 0)) AS sizes FROM (SELECT n || '.' || t AS k, "
	"NULL AS r, NULL AS d, NULL AS i FROM wanted UNION ALL SELECT lower(namespace || '.' || "
	"table_name), iif(type = 'table', rows, NULL), iif(type = 'table', bytes, NULL), "
	"iif(type = 'index', bytes, 0) FROM system.table_sizes WHERE lower(namespace) IN (SELECT n "
	"FROM wanted) AND table_name COLLATE NOCASE IN (SELECT t FROM wanted)) GROUP BY k)";

static json_t *known_sizes(const struct results *results)
{
	json_t *all = json_object();

	for (uint32_t i = 0; i < results->n; i++) {
		const struct slice *text = &results->all[i].value.s;
		if (results->all[i].at == RESULTS_SIZES)
			json_object_update_new(all,
					       json_loadb((const char *)text->p, text->n, 0, NULL));
	}

	return all;
}

/* NULL: it is not known yet, and was added to the query. */
static const json_t *sizes_of(struct schema_rows *r, struct slice table)
{
	char key[1024];

	if (!r->sizes) {
		r->sizes = known_sizes(r->m->c->session->results);
		buf_init(&r->unsized, PLAN_SQL_BYTES_MAX);
	}

	snprintf(key, sizeof key, "%.*s.%.*s", (int)r->database.n, (const char *)r->database.p,
		 (int)table.n, (const char *)table.p);
	for (char *c = key; *c; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c |= 0x20;
	if (json_object_get(r->sizes, key))
		return json_object_get(r->sizes, key);
	buf_put_text(&r->unsized, r->unsized.len ? "," : "{");
	json_put_text(&r->unsized, slice_of(key, r->database.n));
	buf_put_text(&r->unsized, ":");
	json_put_text(&r->unsized, slice_str(key + r->database.n + 1));
	return NULL;
}

void schema_sizes(struct schema_rows *r, const struct catalog_table *t)
{
	json_int_t rows, data_bytes, index_bytes;

	if (!(r->wanted >> r->at & MEASURED_COLUMNS)) {
		rows = data_bytes = index_bytes = 0;
	} else if (!schema_may_query(r) || json_unpack((json_t *)sizes_of(r, t->table.name),
						       "[III]", &rows, &data_bytes, &index_bytes)) {
		schema_skip(r, SIZE_COLUMNS);
		return;
	}

	schema_number(r, (uint64_t)rows);
	schema_number(r, (uint64_t)(rows ? data_bytes / rows : 0));
	schema_number(r, (uint64_t)data_bytes);
	schema_number(r, 0);
	schema_number(r, (uint64_t)index_bytes);
	schema_number(r, 0);
}

static void request_sizes(struct schema_rows *r)
{
	struct buf sql;

	buf_put_text(&r->unsized, "}");
	buf_init(&sql, PLAN_SQL_BYTES_MAX);
	buf_put_text(&sql, query_begin);
	buf_put_quoted(&sql, '\'', buf_slice(&r->unsized));
	buf_put_text(&sql, query_end);
	struct ast *request = buf_ok(&r->unsized) && buf_ok(&sql)
				      ? ast_allocate(&r->m->d->memory, sizeof *request + sql.len)
				      : NULL;
	if (request)
		*request = (struct ast){.kind = AST_TABLE,
					.at = RESULTS_SIZES,
					.text = {memcpy(request + 1, sql.data, sql.len), sql.len}};
	else
		emit_fail(r->m, 1037, "HY001", "Out of memory for the sizes of tables");
	r->m->wanted = request;
	buf_done(&sql);
}

void schema_sizes_end(struct schema_rows *r)
{
	if (r->unsized.len && !r->m->wanted)
		request_sizes(r);
	buf_done(&r->unsized);
	json_decref(r->sizes);
	r->sizes = NULL;
}
