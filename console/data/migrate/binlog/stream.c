/* binlog_changes: feeds the fetched events to the decoder, and asks the server what that needs. */
#include "common/clock.h"
#include "common/utf8.h"
#include "console/data/migrate/binlog/decoder.h"
#include "console/data/migrate/binlog/fetch.h"
#include "console/data/migrate/binlog/position.h"
#include "console/data/migrate/bookmark.h"

#include <stdlib.h>

#define SKIPPING_MS 100 /* how long a call may overrun while it skips other databases' events */
#define COLLATION_IDS 4096

struct stream {
	struct changes changes;
	const struct migration *m;
	changes_describe *describe;
	void *ctx;
	struct positions reached;
	struct source_position start; /* where the decoder's first event is */
	struct binlog_fetch *fetch;
	struct binlog_decoder *decoder;

	struct binlog_source source;
	struct remote server; /* open only while it is needed */
	struct remote_rows collations;
	/* By collation id: its row in `collations`, counted from 1; 0: unknown. */
	uint16_t collation_rows[COLLATION_IDS];
};

static int connect_server(struct stream *s, struct err *e)
{
	return s->server.link.connection ? 0 : remote_open(&s->server, s->m->source, NULL, e);
}

static int fetch_characters(void *ctx, const char *charset, struct slice prefix,
			    uint32_t ret_page[256], struct err *e)
{
	struct stream *s = ctx;
	struct remote_rows rows;
	struct buf list;

	if (connect_server(s, e))
		return e->code;
	buf_init(&list, 1u << 16);
	for (unsigned i = 0; i < 256; i++) {
		buf_printf(&list, "%sCONVERT(CONVERT(x'", i ? "," : "");
		buf_put_hex(&list, prefix);
		buf_printf(&list, "%02x", i);
		remote_format(&list, "' USING %N) USING utf8mb4) c", charset);
	}
	int rc = remote_query(&s->server, &rows, e, "SELECT %s", buf_str(&list));
	for (unsigned i = 0; i < 256; i++) {
		struct slice text = remote_cell(&rows, 0, i);
		/* What a server cannot convert becomes '?', or U+FFFD in tis620. */
		if (!text.n || utf8_next(text, &ret_page[i]) != text.n ||
		    (ret_page[i] == '?' && (prefix.n || i != '?')) ||
		    (ret_page[i] == 0xfffd && !prefix.n))
			ret_page[i] = BINLOG_NO_CHARACTER;
	}
	remote_rows_done(&rows);
	buf_done(&list);
	return rc;
}

static const char *collation_name(void *ctx, unsigned id, bool charset)
{
	const struct stream *s = ctx;
	size_t row = id < COLLATION_IDS ? s->collation_rows[id] : 0;

	return row ? remote_text(&s->collations, row - 1, charset ? 2 : 1) : NULL;
}

static int check_isolated(void *ctx, size_t database, struct err *e)
{
	struct stream *s = ctx;
	const char *name = s->m->databases[database];
	uint64_t privileges, objects;

	if (connect_server(s, e) ||
	    remote_count(&s->server, &privileges, e,
			 "SELECT COUNT(*) FROM information_schema.user_privileges "
			 "WHERE REPLACE(grantee, '''', '') = CURRENT_USER() "
			 "AND privilege_type IN ('SELECT', 'SHOW VIEW', 'TRIGGER')") ||
	    remote_count(&s->server, &objects, e,
			 "SELECT COUNT(*) FROM (SELECT trigger_schema db, action_statement body "
			 "FROM information_schema.triggers UNION ALL "
			 "SELECT routine_schema, routine_definition FROM "
			 "information_schema.routines UNION ALL "
			 "SELECT table_schema, view_definition FROM information_schema.views) o "
			 "WHERE db NOT IN ('sys', 'mysql', %Q) AND INSTR(LOWER(body), LOWER(%Q))",
			 name, name))
		return e->code;
	if (!objects && privileges == 3)
		return 0;
	return err_set(
		e, ERR_REFUSED,
		"a write in another database was logged as a statement, and a trigger, view or "
		"routine may have passed it on; %sset binlog_format = ROW for all sessions",
		objects ? ""
			: "grant SELECT, SHOW VIEW and TRIGGER on *.* so that this can be ruled "
			  "out, and run the command again; or ");
}

static int read_settings(struct stream *s, struct err *e)
{
	bool full_names = s->m->source->flavor == FLAVOR_MARIADB && s->m->source->version >= 101000;
	uint64_t folds_case;

	if (connect_server(s, e) ||
	    remote_count(&s->server, &folds_case, e, "SELECT @@lower_case_table_names") ||
	    remote_query(&s->server, &s->collations, e,
			 "SELECT id, %s, character_set_name FROM information_schema.%s",
			 full_names ? "full_collation_name" : "collation_name",
			 full_names ? "collation_character_set_applicability" : "collations"))
		return e->code;
	remote_close(&s->server);
	for (size_t i = 0; i < s->collations.n; i++) {
		uint64_t id = remote_number(&s->collations, i, 0);
		if (id < COLLATION_IDS)
			s->collation_rows[id] = (uint16_t)(i + 1);
	}
	s->source = (struct binlog_source){
		.folds_case = folds_case,
		.charsets = {.fetch = fetch_characters, .ctx = s},
		.ctx = s,
		.collation = collation_name,
		.check_isolated = check_isolated,
	};
	return 0;
}

static int fetch_from(struct stream *s, struct source_position from, struct err *e)
{
	binlog_fetch_close(s->fetch);
	s->fetch = NULL;
	binlog_decoder_reconnect(s->decoder);
	return binlog_fetch_open(s->m->source, from, &s->fetch, e);
}

static int start_decoder(struct stream *s, struct err *e)
{
	binlog_decoder_free(s->decoder);
	s->decoder = binlog_decoder_new(s->m, &s->reached, &s->source, s->describe, s->ctx);
	return s->decoder ? fetch_from(s, s->start, e)
			  : err_set(e, ERR_NOMEM, "no memory to read the binary log");
}

static int start_earlier(struct stream *s, struct err *e)
{
	s->start.file -= s->start.offset == BINLOG_FIRST_OFFSET;
	s->start.offset = BINLOG_FIRST_OFFSET;
	int rc = start_decoder(s, e);
	return rc != ERR_REFUSED ? rc
				 : err_set(e, rc,
					   "an XA transaction commits whose changes are no longer "
					   "in the log");
}

static void close_stream(struct changes *c)
{
	struct stream *s = (struct stream *)c;

	if (!s)
		return;
	binlog_fetch_close(s->fetch);
	binlog_decoder_free(s->decoder);
	binlog_charsets_done(&s->source.charsets);
	remote_rows_done(&s->collations);
	remote_close(&s->server);
	free(s);
}

static int stopped(const struct stream *s, struct source_position at, struct err *e)
{
	struct err cause = *e;

	if (e->code != ERR_REFUSED)
		return e->code;
	return err_set(e, ERR_REFUSED, "%s, %s: %.330s; copy again with --restart",
		       s->m->source->name, bookmark_position_text(at.file ? at : s->start).text,
		       cause.text);
}

static int open_stream(const struct migration *m, const struct positions *from,
		       changes_describe *describe, void *ctx, struct changes **ret_changes,
		       struct err *e)
{
	struct source_position start = from->of[0];

	for (size_t i = 1; i < m->databases_n; i++) {
		if (position_compare(from->of[i], start) < 0)
			start = from->of[i];
	}
	if (!start.file)
		return err_set(e, ERR_REFUSED,
			       "the copy was made without the binary log of %s; copy again with "
			       "--restart --follow",
			       m->source->name);
	struct stream *s = malloc(sizeof *s);
	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to read the binary log");
	*s = (struct stream){{&binlog_changes}, m, describe, ctx, *from, .start = start};
	if (read_settings(s, e) || (start_decoder(s, e) && stopped(s, start, e))) {
		close_stream(&s->changes);
		return e->code;
	}
	*ret_changes = &s->changes;
	return 0;
}

static int next_change(struct changes *c, uint32_t wait_ms, struct source_change *change,
		       struct err *e)
{
	struct stream *s = (struct stream *)c;
	uint64_t until_ms = clock_mono_ms() + wait_ms;
	int rc;

	while ((rc = binlog_decoder_next(s->decoder, change, e)) != BINLOG_HAS_CHANGE) {
		struct source_position at = binlog_decoder_position(s->decoder);
		struct slice event = {0};

		if (rc == BINLOG_NEEDS_HISTORY)
			rc = start_earlier(s, e);
		if (rc == 0 && clock_mono_ms() < until_ms + SKIPPING_MS &&
		    (rc = binlog_fetch_next(s->fetch, until_ms, &event, e)) == ERR_CORRUPT)
			rc = fetch_from(
				s, (struct source_position){at.file + 1, BINLOG_FIRST_OFFSET, 0},
				e);
		if (rc)
			return stopped(s, at, e);
		if (!event.p) {
			remote_close(&s->server);
			return 0;
		}
		binlog_decoder_feed(s->decoder, event);
	}
	for (size_t i = 0; i < s->m->databases_n; i++) {
		if (change->databases >> i & 1)
			s->reached.of[i] = change->position;
	}
	return 0;
}

static int retain(const struct migration *m, struct remote *source, const struct positions *from,
		  struct err *e)
{
	(void)m, (void)source, (void)from, (void)e;
	return 0;
}

const struct changes_kind binlog_changes = {
	.identify = binlog_identify,
	.end = binlog_end,
	.snapshot = binlog_snapshot,
	.retain = retain,
	.open = open_stream,
	.next = next_change,
	.close = close_stream,
};
