/* Reads the planner's description of a statement (common/proto/descriptor.h). */
#include "agent/store/footprint/footprint_state.h"

#include "agent/store/schema/relations.h"

#include <stdlib.h>

#define NAME_BYTES 512

static int read_equalities(struct schema *s, const char *table, struct rd *r, struct finder *f,
			   struct err *e)
{
	struct schema_table *t = NULL;
	struct record_table def;
	char name[NAME_BYTES];
	int code = schema_table(s, table, &t, e);

	if (!t || !record_table_decode(buf_slice(&t->definition), &def))
		return code;
	while (rd_left(r) && f->equalities_n < FINDER_EQUALITIES_MAX) {
		rd_text(r, name, sizeof name);
		f->equalities[f->equalities_n].column = relations_column(&def, name);
		f->equalities[f->equalities_n].param = (int)rd_varint(r);
		f->equalities_n += f->equalities[f->equalities_n].column != RELATIONS_NO_COLUMN;
	}
	return 0;
}

/* A query has no triggers or cascades, so its finder shows all that its bytecode would. */
static int take_tables(struct footprint *f, struct err *e)
{
	const struct finder_keys *keys = &f->finders->keys;

	for (uint32_t i = 0; i < keys->n; i++)
		if (!footprint_list_add(&f->tables, keys->tables[i]))
			return err_set(e, ERR_NOMEM, "no memory for a statement's tables");
	f->scans = !f->finders->point;
	f->explained = true;
	return 0;
}

int footprint_read_access(struct schema *s, const struct sql_descriptor *d, struct footprint *f,
			  struct err *e)
{
	struct finder finder = {.role = f->query ? FINDER_SOURCE : FINDER_TARGET,
				.unfiltered = d->traits & TRAIT_UNFILTERED};
	struct rd r = rd_of(d->access);
	uint64_t tables_n = rd_varint(&r);
	char table[NAME_BYTES] = "";

	for (; finder.keys.n < tables_n && finder.keys.n < FINDER_TABLES_MAX; finder.keys.n++) {
		rd_text(&r, table, sizeof table);
		finder.keys.tables[finder.keys.n] = table_hash(table);
		finder.keys.columns[finder.keys.n] = 1;
	}
	struct slice sql = rd_bytes(&r);
	if (!rd_ok(&r) || finder.keys.n != tables_n)
		return 0;
	f->timed = d->traits & TRAIT_TIMED;
	f->skips_locked = d->traits & TRAIT_SKIPS_LOCKED;
	if (!sql.n)
		return 1;

	char *text = strndup((const char *)sql.p, sql.n);
	f->finders = text ? malloc(sizeof finder) : NULL;
	int code = f->finders ? read_equalities(s, table, &r, &finder, e)
			      : err_set(e, ERR_NOMEM, "no memory to find a statement's rows");
	if (!code)
		code = footprint_prepare_finder(s, text, true, &finder, e);
	free(text);
	if (code || !finder.stmt) {
		free(f->finders);
		f->finders = NULL;
		return code;
	}
	f->finders[f->finders_n++] = finder;
	return f->query && take_tables(f, e) ? e->code : 1;
}
