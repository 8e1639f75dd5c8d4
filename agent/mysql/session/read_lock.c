#include "agent/mysql/session/read_lock.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/session.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAMES_BYTES_MAX (16u << 20)
#define SQL_BYTES 256

void read_lock_init(struct read_lock *l)
{
	*l = (struct read_lock){0};
	buf_init(&l->databases, NAMES_BYTES_MAX);
}

void read_lock_done(struct read_lock *l)
{
	buf_done(&l->databases);
}

static const char *database_at(const struct read_lock *l, size_t at)
{
	return (const char *)l->databases.data + at;
}

/* The column `a *` locks all tables (agent/store/schema/held.h). */
static struct slice create_table(const struct mysql_session *s, char *sql)
{
	snprintf(sql, SQL_BYTES, "CREATE TABLE `%s%06x_" TEMPORARY_LOCK "`(`%016" PRIx64 "`,`a *`)",
		 s->temporaries.prefix, s->read_lock.number & 0xffffff, s->identity.client);
	return slice_str(sql);
}

void read_lock_leave(struct mysql_session *s)
{
	struct read_lock *l = &s->read_lock;
	char sql[SQL_BYTES];

	for (size_t at = 0; at < l->asked; at += strlen(database_at(l, at)) + 1)
		temporaries_drop(s, database_at(l, at), create_table(s, sql));
	buf_clear(&l->databases);
	l->asked = 0;
}

/* The database has been dropped, or is a file system. */
static bool has_no_tables(const struct sql_answer *a)
{
	return a->status == ERR_NOT_FOUND || a->detail.reason == REASON_FILE_SYSTEM;
}

/* Removes the database that was asked last from the list. */
static void forget_last(struct mysql_session *s)
{
	struct read_lock *l = &s->read_lock;
	size_t from = l->asked - 1;

	while (from && l->databases.data[from - 1])
		from--;
	memmove(l->databases.data + from, l->databases.data + l->asked,
		l->databases.len - l->asked);
	buf_cut(&l->databases, l->databases.len - (l->asked - from));
	l->asked = from;
}

static void lock_next(struct mysql_session *s, const struct sql_answer *a)
{
	struct read_lock *l = &s->read_lock;
	char sql[SQL_BYTES];

	if (a && a->status && !has_no_tables(a)) {
		read_lock_leave(s);
		answer_fail(s, a);
		return;
	}
	if (a && a->status)
		forget_last(s);
	if (l->asked == l->databases.len) {
		query_succeed(s, 0, 0);
		return;
	}
	const char *database = database_at(l, l->asked);
	l->asked += strlen(database) + 1;
	prerequisite_send(s, &(struct prerequisite_request){.database = database,
							    .sql = create_table(s, sql),
							    .locks = true,
							    .then = lock_next});
}

/* false: an error has been sent to the client. */
static bool list_databases(struct mysql_session *s)
{
	struct read_lock *l = &s->read_lock;
	const char *name;

	for (size_t i = 0; (name = shared_database(s->loop, i)); i++) {
		if (!(access_privileges(s, name) & PRIVILEGE_LOCK_TABLES)) {
			query_refuse(
				s, 1227, "42000",
				"Access denied; FLUSH TABLES WITH READ LOCK needs the privilege "
				"LOCK TABLES in all databases. For a dump, use "
				"--single-transaction");
			return false;
		}
		buf_append(&l->databases, name, strlen(name) + 1);
	}
	if (l->databases.len && buf_ok(&l->databases))
		return true;
	query_fail(s, ERR_BUSY, "the databases cannot be listed; try again");
	return false;
}

void read_lock_run(struct mysql_session *s)
{
	if (s->locked.database[0]) {
		query_refuse(
			s, 1192, "HY000",
			"Can't execute the given command because you have active locked tables "
			"or an active transaction");
	} else if (!local_feature_on(s->shared->service, FEATURE_READ_LOCK)) {
		query_refuse(
			s, 1235, "42000",
			"This version of drover doesn't yet support 'FLUSH TABLES WITH READ LOCK "
			"while there are nodes of an older version': upgrade them");
	} else if (s->read_lock.databases.len) {
		query_succeed(s, 0, 0);
	} else if (list_databases(s)) {
		s->read_lock.number = s->temporaries.made_n++;
		lock_next(s, NULL);
	} else {
		read_lock_leave(s);
	}
}

bool read_lock_refuses(struct mysql_session *s)
{
	const struct read_lock *l = &s->read_lock;
	const struct plan *d = &s->run.d;
	size_t at = 0;

	if (!l->databases.len)
		return false;
	if (d->kind == PLAN_DATABASE ||
	    (d->kind == PLAN_WRITE && d->temporary < TEMPORARY_CHANGED)) {
		query_refuse(s, 1223, "HY000",
			     "Can't execute the query because you have a conflicting read lock");
		return true;
	}
	while (at < l->databases.len && strcasecmp(database_at(l, at), s->run.database) != 0)
		at += strlen(database_at(l, at)) + 1;
	if (at < l->databases.len || !d->names_tables)
		return false;
	query_refuse(s, 1100, "HY000",
		     "Database '%s' is not locked: it is a file system, or was created after FLUSH "
		     "TABLES WITH READ LOCK",
		     s->run.database);
	return true;
}
