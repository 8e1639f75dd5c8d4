#include "agent/mysql/session/counts.h"

#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/mysql/stored.h"
#include "common/proto/legacy_done.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

uint32_t counts_flags(const struct plan *d, bool found)
{
	if (!d->counts)
		return 0;
	uint32_t flags = SQL_COUNT_CHANGED | (found ? SQL_COUNT_FOUND : 0);
	if (d->gives_id)
		return flags;
	return flags | (d->info == INFO_FOUND && d->ids == IDS_NONE ? SQL_COUNT_SAME : 0) |
	       (d->ids == IDS_NUMBERED || d->ids == IDS_PARAM ? SQL_FIRST_ID : 0);
}

/* Reads the row of the query that the planner appends below feature level 5. */
static void take_queried(struct mysql_session *s, struct rd row, struct sql_effects *sum)
{
	const struct plan *d = &s->run.d;
	struct value warnings = value_get(&row);

	if (warnings.type == VALUE_BLOB) {
		struct rd r = rd_of(warnings.s);
		sum->warnings_n = rd_u32(&r);
		sum->warnings = rd_take(&r, rd_left(&r));
		warnings_take(&s->warnings, sum);
	}
	if (d->info == INFO_TALLIED) {
		sum->inserted = value_get(&row).i;
		sum->changed = value_get(&row).i;
		sum->same = value_get(&row).i;
	}
	struct value id = rd_left(&row) ? value_get(&row) : value_null();
	if (id.type == VALUE_INT) {
		*(d->gives_id ? &sum->given_id : &sum->generated_id) = id.i;
		sum->has_given_id = d->gives_id;
	}
}

/* For a result that came without effects. */
static struct sql_effects derive_effects(const struct query_run *run, const struct sql_result *r)
{
	struct sql_effects x = {0};
	struct rd values = r->values;

	if (r->kind == SQL_DONE)
		return legacy_done_unpack(r, run->flags, run->d.gives_id && !run->d.offers_ids);
	for (uint64_t i = 0; run->d.returns_ids && r->columns_n == 2 && i < r->rows_n; i++) {
		value_get(&values);
		x.last_id = value_get(&values).i;
		x.first_id = i ? x.first_id : x.last_id;
		x.affected = ++x.inserted;
	}
	return x;
}

void counts_add(struct mysql_session *s, unsigned at, const struct sql_result *r,
		struct sql_effects *sum)
{
	const struct plan *d = &s->run.d;

	if (at <= d->descriptors_n && d->descriptors[at - 1].traits & TRAIT_EFFECTS) {
		s->run.timing.counts_examined = true;
		s->run.timing.examined += r->examined;
	}
	if (at == d->warned) {
		take_queried(s, r->values, sum);
		return;
	}
	struct sql_effects x = r->has_effects ? r->effects : derive_effects(&s->run, r);
	if (!d->drops_warnings)
		warnings_take(&s->warnings, &x);
	if (at != d->lifts)
		sql_effects_add(sum, &x);
	if (at == d->numbers_from)
		sum->first_id = x.first_id;
}

static void warn_skipped(struct mysql_session *s, uint64_t changes)
{
	const struct plan *d = &s->run.d;
	const char *text = d->skips == 1062   ? "Duplicate entry, or another constraint fails"
			   : d->skips == 1452 ? "Cannot add or update a child row: a foreign key "
						"constraint fails"
					      : "A constraint fails";

	for (uint64_t i = changes; i < d->records; i++)
		warnings_add(&s->warnings, WARNING_WARNING, d->skips, slice_str(text));
}

/* An upsert's duplicates are the rows that it changed and, with VALUES, also those that it only
 * matched. Those of REPLACE are the rows that it deleted. */
static void tell_tallied(struct mysql_session *s, const struct sql_effects *sum)
{
	bool found = s->counts_found;
	uint64_t changes = (uint64_t)sum->affected, inserted = (uint64_t)sum->inserted,
		 changed = (uint64_t)sum->changed, same = (uint64_t)sum->same;

	snprintf(s->info, sizeof s->info,
		 "Records: %" PRIu64 "  Duplicates: %" PRIu64 "  Warnings: %u",
		 s->run.d.records ? s->run.d.records : inserted + changed + same,
		 changed + same > 0 ? changed + (found && s->run.d.records ? same : 0)
				    : changes - inserted,
		 warnings_current(&s->warnings));
}

void counts_info(struct mysql_session *s, const struct sql_effects *sum)
{
	const struct plan *d = &s->run.d;
	bool found = s->counts_found;
	uint64_t changes = (uint64_t)sum->affected, same = (uint64_t)sum->same;
	uint64_t rows = d->info == INFO_GIVEN ? d->records : changes;

	if (d->skips)
		warn_skipped(s, changes);
	if (d->info == INFO_NONE || s->load)
		return;
	unsigned warnings = warnings_current(&s->warnings);
	if (d->info == INFO_TALLIED)
		tell_tallied(s, sum);
	else if (d->info == INFO_FOUND)
		snprintf(s->info, sizeof s->info,
			 "Rows matched: %" PRIu64 "  Changed: %" PRIu64 "  Warnings: %u",
			 found ? changes : changes + same, found ? changes - same : changes,
			 warnings);
	else
		snprintf(s->info, sizeof s->info,
			 "Records: %" PRIu64 "  Duplicates: %" PRIu64 "  Warnings: %u", rows,
			 rows > changes ? rows - changes : changes - rows, warnings);
}

/* SQLite's own statements: the rows are numbered consecutively, and MySQL reports the id
 * of the first one. */
static uint64_t guess(struct mysql_session *s, uint64_t changes, uint64_t last_rowid)
{
	struct slice sql = s->run.d.statements_n ? plan_statement(&s->run.d, 0) : slice_str("");
	bool inserts = sql.n > 7 && (strncasecmp((const char *)sql.p, "INSERT", 6) == 0 ||
				     strncasecmp((const char *)sql.p, "REPLACE", 7) == 0);
	uint64_t id =
		inserts && changes > 0 && last_rowid >= changes ? last_rowid - changes + 1 : 0;

	if (id)
		s->last_id = id;
	return id;
}

/* Did the client let the table generate the id? */
static bool is_numbered(const struct query_run *run)
{
	const struct mysql_prepared *p = run->prepared;

	if (run->d.ids != IDS_PARAM || !p || run->d.id_param >= p->params_n)
		return run->d.ids == IDS_NUMBERED;
	const struct value *v = &p->params[run->d.id_param].value;
	return v->type == VALUE_NULL || stored_is_zero(&run->d.id_type, *v, false);
}

uint64_t counts_id(struct mysql_session *s, const struct sql_effects *sum)
{
	const struct plan *d = &s->run.d;
	int64_t generated = d->offers_ids	   ? sum->generated_id
			    : is_numbered(&s->run) ? sum->first_id
						   : 0;

	if (generated > 0) {
		s->last_id = d->hides_id ? s->last_id : (uint64_t)generated;
		return (uint64_t)generated;
	}
	if (d->gives_id && sum->has_given_id)
		return s->last_id = (uint64_t)sum->given_id;
	if (d->ids == IDS_GUESSED)
		return guess(s, (uint64_t)sum->affected, (uint64_t)sum->last_id);
	if (d->ids == IDS_NONE)
		return 0;
	return (uint64_t)(sum->inserted ? sum->last_id : sum->changed_id);
}
