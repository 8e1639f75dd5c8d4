/* The ledger of the mixed phase, read by another process (mix.h). */
#include "common/json.h"
#include "console/testing/load/run/hot.h"
#include "console/testing/load/run/mix.h"
#include "console/testing/load/run/mix_title.h"

#include <inttypes.h>
#include <stdlib.h>

struct mix_ledger {
	struct versions *versions;
	struct hot hot;
	struct deal_range *ranges;
	size_t ranges_n;
};

void mix_title_write(struct buf *b, const struct data_schema *s, uint64_t seed, uint32_t hot_n,
		     const struct deal_range *ranges, size_t ranges_n)
{
	buf_printf(b, "{\"seed\":%" PRIu64 ",\"hot\":%" PRIu32 ",\"ranges\":[", seed, hot_n);
	for (size_t i = 0; i < ranges_n; i++) {
		buf_printf(b, "%s{\"table\":", i ? "," : "");
		json_put_text(b, slice_str(s->tables[ranges[i].table].name));
		buf_printf(b, ",\"first\":%" PRIu64 ",\"rows\":%" PRIu64 "}", ranges[i].first,
			   ranges[i].n);
	}
	buf_printf(b, "]}");
}

static int read_ranges(struct mix_ledger *l, const json_t *list, const struct data_schema *s,
		       const char *path, struct err *e)
{
	uint64_t rows = 0;

	l->ranges_n = json_array_size(list);
	l->ranges = calloc(l->ranges_n + 1, sizeof *l->ranges);
	if (!l->ranges)
		return err_set(e, ERR_NOMEM, "no memory for %zu tables", l->ranges_n);
	for (size_t i = 0; i < l->ranges_n; i++) {
		const json_t *o = json_array_get(list, i);
		int table = schema_find_table(s, json_field_text(o, "table"));
		if (table < 0)
			return err_set(e, ERR_INVALID,
				       "%s refers to table '%s', which is not in the schema; give "
				       "the right test's directory with --results-dir",
				       path, json_field_text(o, "table"));
		l->ranges[i] = (struct deal_range){.table = (uint32_t)table,
						   .first = json_field_count(o, "first"),
						   .n = json_field_count(o, "rows")};
		rows += l->ranges[i].n;
	}
	if (rows != versions_keys(l->versions))
		return err_set(e, ERR_INVALID,
			       "%s is damaged: its tables have %" PRIu64 " rows, it has %" PRIu64,
			       path, rows, versions_keys(l->versions));
	return 0;
}

static int read_title(struct mix_ledger *l, const struct data_schema *s, uint64_t seed,
		      const char *path, struct err *e)
{
	json_t *title = json_loads(versions_title(l->versions), 0, NULL);
	int rc;

	if (!json_is_object(title))
		rc = err_set(e, ERR_INVALID, "%s is damaged", path);
	else if (json_field_count(title, "seed") != seed)
		rc = err_set(e, ERR_INVALID,
			     "%s is from a test with seed %" PRIu64 ", not %" PRIu64
			     "; give the right test's directory with --results-dir",
			     path, json_field_count(title, "seed"), seed);
	else
		rc = read_ranges(l, json_object_get(title, "ranges"), s, path, e);
	if (!rc)
		l->hot = hot_init(versions_keys(l->versions), json_field_count32(title, "hot"));
	json_decref(title);
	return rc;
}

int mix_ledger_open(struct mix_ledger **ret_ledger, const char *path, const struct data_schema *s,
		    uint64_t seed, struct err *e)
{
	struct mix_ledger *l = calloc(1, sizeof *l);
	int rc;

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for %s", path);
	rc = versions_read(&l->versions, path, e);
	if (!rc)
		rc = read_title(l, s, seed, path, e);
	if (rc) {
		mix_ledger_free(l);
		return rc;
	}
	*ret_ledger = l;
	return 0;
}

void mix_ledger_free(struct mix_ledger *l)
{
	if (!l)
		return;
	versions_free(l->versions);
	free(l->ranges);
	free(l);
}

bool mix_ledger_span(const struct mix_ledger *l, uint32_t table, uint64_t row,
		     struct versions_span *ret_span)
{
	uint64_t start = 0;

	for (size_t i = 0; i < l->ranges_n; start += l->ranges[i++].n) {
		const struct deal_range *r = &l->ranges[i];
		if (r->table != table || row < r->first || row - r->first >= r->n)
			continue;
		uint64_t key = start + row - r->first;
		uint32_t hot = hot_index(&l->hot, key);
		*ret_span = hot == HOT_NONE ? versions_span(l->versions, key)
					    : versions_span_shared(l->versions, hot);
		return true;
	}
	return false;
}
