#include "console/data/migrate/writers.h"

#include "console/data/migrate/bookmark.h"
#include "console/data/migrate/changes.h"
#include "console/text/text.h"

#include <inttypes.h>

enum { READ_ONLY, EVENT, TRANSACTION, SESSION };

static int judge(const struct remote_rows *found, uint64_t galera_nodes, struct text caveat,
		 struct err *e)
{
	const char *event = remote_text(found, 0, EVENT), *session = remote_text(found, 0, SESSION);
	bool read_only = remote_number(found, 0, READ_ONLY);

	if (!read_only && galera_nodes > 1)
		return err_set(e, ERR_LOCKED,
			       "it is a Galera node that accepts writes; run SET GLOBAL read_only "
			       "= ON on all nodes");
	if (!read_only && session[0])
		return err_set(
			e, ERR_LOCKED,
			"%s is connected and may write; stop the application, or run SET GLOBAL "
			"read_only = ON there",
			session);
	if (event[0])
		return err_set(e, ERR_LOCKED,
			       "event %s may run; run SET GLOBAL event_scheduler = OFF there",
			       event);
	if (remote_cell(found, 0, TRANSACTION).p)
		return err_set(e, ERR_LOCKED,
			       "connection %s has uncommitted changes; let it finish, or KILL it",
			       remote_text(found, 0, TRANSACTION));
	if (galera_nodes > 1)
		text_put(&caveat, "the other Galera nodes need read_only too, which cannot be "
				  "checked from here");
	else if (session[0])
		text_put(&caveat,
			 "%s is still connected, and read_only does not stop a privileged account",
			 session);
	else if (!read_only)
		text_put(&caveat, "it is not read_only, so a client that connects later can write");
	return 0;
}

int writers_find(const struct migration *m, struct remote *source, char ret_caveat[ERR_TEXT_MAX],
		 struct err *e)
{
	struct remote_rows found, galera = {0};
	struct buf list;

	buf_init(&list, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < m->databases_n; i++)
		remote_format(&list, i ? ", %Q" : "%Q", m->databases[i]);
	const char *ours = buf_str(&list);
	/* innodb_trx needs PROCESS, without which the process list would silently be incomplete. */
	int rc = remote_query(
		source, &found, e,
		"SELECT " WRITERS_READ_ONLY ", "
		"(SELECT MIN(CONCAT(event_schema, '.', event_name)) FROM information_schema.events "
		"WHERE event_schema IN (%s) AND status = 'ENABLED' AND @@event_scheduler = 'ON'), "
		"(SELECT MIN(trx_mysql_thread_id) FROM information_schema.innodb_trx "
		"LEFT JOIN information_schema.processlist ON id = trx_mysql_thread_id "
		"WHERE trx_rows_modified > 0 AND (db IS NULL OR db IN (%s))), "
		"(SELECT MIN(CONCAT(user, '@', host)) FROM information_schema.processlist "
		"WHERE db IN (%s) AND id <> CONNECTION_ID())",
		ours, ours, ours);
	if (rc == ERR_AUTH)
		err_wrap(e, "a cutover needs the PROCESS privilege to see who can still write");
	if (rc == 0)
		rc = remote_query(source, &galera, e,
				  "SHOW GLOBAL STATUS LIKE 'wsrep_cluster_size'");
	if (rc == 0)
		rc = judge(&found, remote_number(&galera, 0, 1), text_in(ret_caveat, ERR_TEXT_MAX),
			   e);
	remote_rows_done(&galera);
	remote_rows_done(&found);
	buf_done(&list);
	return rc;
}

struct late_writes {
	const struct migration *m;
	const struct positions *at;
	uint64_t n;
	char first[ERR_TEXT_MAX];
};

static int count_write(void *ctx, const struct source_change *c, struct err *e)
{
	struct late_writes *w = ctx;

	(void)e;
	if (w->n++ == 0)
		snprintf(w->first, sizeof w->first, "%s%s%s, after %s",
			 w->m->databases[c->database], c->kind == SOURCE_ROW ? "." : "'s ",
			 c->kind == SOURCE_ROW ? c->table : "schema",
			 bookmark_position_text(w->at->of[c->database]).text);
	return 0;
}

int writers_since(const struct migration *m, struct remote *source, struct positions *since,
		  struct err *e)
{
	struct late_writes w = {.m = m, .at = since};
	struct positions end;

	if (changes_of(m->source)->end(m, source, &end, e))
		return e->code;
	if (changes_precede(m, &end, since))
		return err_set(e, ERR_REFUSED, "the log of %s was reset or turned off",
			       m->source->name);
	int rc = changes_scan(m, since, &end, NULL, count_write, &w, e);
	if (w.n == 0)
		return rc;
	return err_set(e, ERR_EXISTS,
		       "%s was written to after the cutover: %s lacks %" PRIu64
		       " change%s, starting with one to %s",
		       m->source->name, m->target->name, w.n, w.n == 1 ? "" : "s", w.first);
}
