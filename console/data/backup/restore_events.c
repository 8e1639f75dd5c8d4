#include "console/data/backup/restore_events.h"

#include "common/json.h"
#include "common/mysql/schema/event.h"
#include "common/mysql/type.h"
#include "console/data/backup/ask.h"
#include "console/data/backup/db.h"

#include <stdio.h>

#define TEXT_BYTES_MAX (1u << 20)

int restore_events_read(sqlite3 *db, const char *namespace, struct restore_events *events,
			struct err *e)
{
	struct buf *b = &events->enable;
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db, EVENT_VIEWS_SQL, &stmt, e);

	buf_init(b, TEXT_BYTES_MAX);
	while (rc >= 0 && (rc = db_step(stmt, e)) == 1) {
		struct ast_memory memory = {0};
		struct event event;
		bool found =
			event_read(db_column(stmt, 0).s, db_column(stmt, 1).s, &memory, &event);
		events->any |= found;
		if (found && event.status == EVENT_ENABLED) {
			buf_put_text(b, "  ALTER EVENT ");
			my_name_print(slice_str(namespace), b);
			buf_put_text(b, ".");
			my_name_print(event.name, b);
			buf_put_text(b, " ENABLE;\n");
		}
		ast_release(&memory);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int forget(struct client *c, struct slice param, struct err *e)
{
	struct value value = value_text(param);
	struct client_statement statement = {slice_str("CLUSTER EVENT FORGET"), &value, 1};
	struct caller *k = NULL;
	struct sql_result rows;
	struct buf body;
	int rc = caller_new(&k, c, e);

	buf_init(&body, TEXT_BYTES_MAX);
	if (!rc)
		rc = ask_rows(k, "main", &statement, &body, &rows, e);
	caller_free(k);
	buf_done(&body);
	return rc;
}

int restore_events_prepare(const struct restore_events *events, struct client *c,
			   const char *namespace, struct err *e)
{
	struct buf text;

	buf_init(&text, TEXT_BYTES_MAX);
	buf_put_text(&text, "{\"database\":");
	json_put_text(&text, slice_str(namespace));
	buf_put_text(&text, "}");
	int rc = events->any ? forget(c, buf_slice(&text), e) : 0;
	if (rc)
		err_wrap(e, "restoring the events of %s needs an admin and feature level 4",
			 namespace);
	buf_done(&text);
	return rc;
}

void restore_events_report(const struct restore_events *events, const char *namespace)
{
	if (events->enable.len)
		fprintf(stderr,
			"drover restore: the events of %s do not run until you enable them with a "
			"MySQL client:\n%.*s",
			namespace, (int)events->enable.len, (const char *)events->enable.data);
}
