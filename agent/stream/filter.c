#include "agent/stream/filter.h"

#include "common/proto/record_legacy.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool filter_has_table(const struct stream_names *tables, struct slice table)
{
	/* Suffixes of FTS3 to 5 and rtree. */
	static const char *const parts[] = {"_content", "_segments", "_segdir", "_stat",
					    "_docsize", "_data",     "_idx",	"_config",
					    "_node",	"_rowid",    "_parent"};

	if (stream_names_have(tables, table))
		return true;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		size_t n = strlen(parts[i]);
		if (table.n > n &&
		    strncasecmp((const char *)table.p + table.n - n, parts[i], n) == 0 &&
		    stream_names_have(tables, slice_of(table.p, table.n - n)))
			return true;
	}
	return false;
}

struct filtering {
	const struct filter_rule *rule;
	struct record_iter it;
	struct logged_statement statement;
	struct buf *out;
	struct buf own;
	size_t begun;  /* out's length before the transaction's BEGIN */
	unsigned kept; /* items of this transaction */
	bool left_out; /* something was left out */
	bool any;      /* something passed */
	bool snapshot;
};

static void keep(struct filtering *f, struct slice item)
{
	buf_append(f->out, item.p, item.n);
	f->kept++;
}

static void text(struct filtering *f, struct slice item)
{
	struct slice sql;

	switch (f->rule->text(f->rule->ctx, &f->statement, &f->own, &sql)) {
	case FILTER_WHOLE:
		keep(f, item);
		break;
	case FILTER_PART:
		record_put_text(f->out, sql);
		f->kept++;
		f->left_out = true;
		break;
	case FILTER_NOTHING:
		f->left_out = true;
		break;
	case FILTER_SNAPSHOT:
		f->snapshot = true;
		break;
	}
}

static void keep_events(struct filtering *f, struct rd events)
{
	struct table_event v;

	buf_clear(&f->own);
	while (table_event_next(&events, &v))
		if (f->rule->table(f->rule->ctx, v.table) ||
		    (v.change.new_name.n && f->rule->table(f->rule->ctx, v.change.new_name)))
			buf_append(&f->own, v.encoded.p, v.encoded.n);
	record_put_optional(f->out, RECORD_SCHEMA, buf_slice(&f->own));
}

static void begin(struct filtering *f, const struct record *rec)
{
	uint64_t client = rec->client ? f->rule->client(f->rule->ctx, rec->client) : 0;

	f->begun = f->out->len;
	f->kept = 0;
	record_put_begin(f->out, rec->hlc_us - f->it.head.hlc_us, client,
			 client ? rec->sequence : 0);
	if (!f->rule->user || slice_eq_nocase(rec->user, slice_str(f->rule->user)))
		record_legacy_put_user(f->out, rec->user);
}

static void one(struct filtering *f, const struct record *rec, struct slice item)
{
	struct slice name = {NULL, 0};

	switch (rec->kind) {
	case RECORD_BEGIN:
		begin(f, rec);
		return;
	case RECORD_END:
		if (f->kept == 0) {
			buf_cut(f->out, f->begun);
			f->left_out = true;
			if (!f->rule->keeps_positions)
				return;
			record_put_begin(f->out, 0, 0, 0);
		}
		f->any |= f->kept > 0;
		record_put_end(f->out, slice_of("", 1)); /* RECORD_ANSWER_NONE */
		return;
	case RECORD_TEXT:
		text(f, item);
		return;
	case RECORD_SEQUENCE:
		name = rec->text;
		break;
	case RECORD_TABLE:
	case RECORD_INSERT:
	case RECORD_UPDATE:
	case RECORD_DELETE:
		name = rec->table->name;
		break;
	default:
		if (rec->kind == RECORD_SCHEMA && f->rule->has_events)
			keep_events(f, rd_of(rec->text));
		f->left_out = true;
		return;
	}
	if (f->rule->table(f->rule->ctx, name))
		keep(f, item);
	else
		f->left_out = true;
}

/* Writes the entry's head. An entry that is one part of a large transaction is sent even if all its
 * content is filtered out, or the transaction would seem abandoned. */
static void put_head(struct filtering *f)
{
	struct record_head head = f->it.head;

	for (struct rd names = rd_of(head.part.later); rd_ok(&names) && rd_left(&names);) {
		struct slice name = rd_bytes(&names);
		if (f->rule->table(f->rule->ctx, name))
			wire_bytes(&f->own, name);
		else
			f->left_out = true;
	}
	head.part.later = buf_slice(&f->own);
	record_put_head(f->out, &head);
	buf_cut(&f->own, 0);
	f->any = head.part.count > 0;
}

static int run(struct filtering *f, struct slice payload, struct err *e)
{
	struct record rec;
	int got;

	if (!record_iter_init(&f->it, payload))
		return err_set(e, ERR_CORRUPT, "cannot decode a log entry");
	put_head(f);
	while ((got = record_next(&f->it, &rec)) == 1 &&
	       logged_statement_follow(&f->statement, &f->it, &rec))
		one(f, &rec, record_item(&f->it, &rec));
	if (got < 0)
		return err_set(e, ERR_CORRUPT, "cannot decode a log entry");
	return !got && buf_ok(f->out) && buf_ok(&f->own)
		       ? 0
		       : err_set(e, ERR_NOMEM, "no memory to filter an entry");
}

int filter_by_rule(const struct filter_rule *rule, struct slice payload, struct buf *out,
		   enum filter_outcome *ret, struct err *e)
{
	struct filtering *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to filter an entry");
	f->rule = rule;
	f->out = out;
	buf_clear(out);
	buf_init(&f->own, WAL_ENTRY_BYTES_MAX);
	int rc = run(f, payload, e);
	if (rc == 0)
		*ret = f->snapshot    ? FILTER_SNAPSHOT
		       : !f->any      ? FILTER_NOTHING
		       : !f->left_out ? FILTER_WHOLE
				      : FILTER_PART;
	buf_done(&f->own);
	logged_statement_done(&f->statement);
	free(f);
	return rc;
}

static bool has_table(void *tables, struct slice name)
{
	return filter_has_table(tables, name);
}

static enum filter_outcome take_text(void *tables, const struct logged_statement *s,
				     struct buf *own, struct slice *ret_sql)
{
	return filter_text(tables, s, own, ret_sql);
}

/* Omits the client id: only nodes that accept writes need it, to detect retries. */
static uint64_t no_client(void *tables, uint64_t client)
{
	(void)tables, (void)client;
	return 0;
}

int filter_tables(const struct stream_names *tables, struct slice payload, struct buf *out,
		  enum filter_outcome *ret, struct err *e)
{
	const struct filter_rule rule = {.table = has_table,
					 .text = take_text,
					 .client = no_client,
					 .has_events = true,
					 .ctx = (void *)(uintptr_t)tables};

	return filter_by_rule(&rule, payload, out, ret, e);
}
