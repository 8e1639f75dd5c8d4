#include "agent/mysql/session/counts.h"

#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/mysql/stored.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

uint32_t counts_flags(const struct plan *d, bool found)
{
	if (!d->counts)
		return 0;
	return SQL_COUNT_CHANGED | (found ? SQL_COUNT_FOUND : 0) |
	       (d->info == INFO_FOUND && d->ids == IDS_NONE ? SQL_COUNT_SAME : 0) |
	       (d->ids == IDS_NUMBERED || d->ids == IDS_PARAM ? SQL_FIRST_ID : 0);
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
static void tell_tallied(struct mysql_session *s, uint64_t changes, struct rd told)
{
	bool found = s->counts_found;

	value_get(&told);
	uint64_t inserted = (uint64_t)value_get(&told).i, changed = (uint64_t)value_get(&told).i,
		 same = (uint64_t)value_get(&told).i;
	snprintf(s->info, sizeof s->info,
		 "Records: %" PRIu64 "  Duplicates: %" PRIu64 "  Warnings: %u",
		 s->run.d.records ? s->run.d.records : inserted + changed + same,
		 changed + same > 0 ? changed + (found && s->run.d.records ? same : 0)
				    : changes - inserted,
		 warnings_current(&s->warnings));
}

void counts_info(struct mysql_session *s, uint64_t changes, uint64_t same, struct rd told)
{
	const struct plan *d = &s->run.d;
	bool found = s->counts_found;
	uint64_t rows = d->info == INFO_GIVEN ? d->records : changes;

	if (d->skips)
		warn_skipped(s, changes);
	if (d->info == INFO_NONE || s->load)
		return;
	unsigned warnings = warnings_current(&s->warnings);
	if (d->ids != IDS_NONE)
		same = 0;
	if (d->info == INFO_TALLIED)
		tell_tallied(s, changes, told);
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

uint64_t counts_id(struct mysql_session *s, uint64_t changes, int64_t last_rowid, struct rd told)
{
	const struct query_run *run = &s->run;
	uint64_t unused = 0,
		 *last_id = run->d.hides_id && run->d.ids != IDS_TOLD ? &unused : &s->last_id;

	/* An id may follow the warnings and tallies. */
	for (int i = run->d.info == INFO_TALLIED ? 4 : 1; i > 0 && rd_left(&told); i--)
		value_get(&told);
	struct value id = rd_left(&told) ? value_get(&told) : value_null();
	if (id.type == VALUE_INT)
		return *last_id = (uint64_t)id.i;

	if (run->d.ids == IDS_GUESSED)
		return guess(s, changes, (uint64_t)last_rowid);
	if (run->d.ids == IDS_NONE)
		return 0;
	if (last_rowid > 0 && !run->d.asks_generated_id &&
	    (run->d.ids == IDS_TOLD || is_numbered(run)))
		*last_id = (uint64_t)last_rowid;
	/* A single row that was inserted may have a negative number, too. */
	return (uint64_t)(last_rowid < 0 && changes != 1 ? -last_rowid : last_rowid);
}
