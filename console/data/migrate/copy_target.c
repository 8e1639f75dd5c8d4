#include "console/data/migrate/copy_target.h"

#include "common/clock.h"
#include "console/client/libmariadb.h"
#include "console/data/migrate/bookmark.h"
#include "console/text/display.h"

#include <inttypes.h>
#include <poll.h>

#define BATCH_BYTES (1u << 20)
#define VALUE_EXTRA_BYTES 40 /* that SQL may need around a value */
#define OUTAGE_MS 60000
#define PAUSE_MS 200

#define KEY_EXISTS 1061
#define ROUTINE_EXISTS 1304
#define TRIGGER_EXISTS 1359
#define EVENT_EXISTS 1537

static const char *database_of(const struct copy_target *t)
{
	return t->m->databases[t->database];
}

static int interrupted(struct err *e)
{
	return err_set(e, ERR_REFUSED, "interrupted; run the command again to repeat the copy");
}

static int lost(const struct copy_target *t, struct err *e)
{
	return err_set(e, ERR_OUTDATED, "%s has lost a part of the copy", t->m->target->name);
}

/* --- statements --- */

static int open_session(const struct copy_target *t, struct remote *r, struct err *e)
{
	if (r->link.connection)
		return 0;
	if (remote_open(r, t->m->target, database_of(t), e) ||
	    dictionary_lock(r, database_of(t), e) || dictionary_use_rules(r, t->m->source, e))
		return e->code;
	return remote_run(r, e, "SET foreign_key_checks = 0, explicit_defaults_for_timestamp = 1");
}

static int send_statement(struct remote *r, const struct buf *sql, struct err *e)
{
	if (!buf_ok(sql))
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	if (!maria.send_query(r->link.connection, (const char *)sql->data, sql->len))
		return 0;
	mysql_error(&r->link, NULL, e);
	return remote_failed(r, e);
}

static int await_response(const struct copy_target *t, struct remote *r, struct err *e)
{
	struct pollfd socket = {.fd = maria.socket(r->link.connection), .events = POLLIN};
	uint64_t start_ms = clock_mono_ms();

	do {
		if (cli_interrupted())
			return interrupted(e);
		if (clock_mono_ms() - start_ms > REMOTE_RESPONSE_MS)
			return err_set(e, ERR_TIMEOUT, "%s does not respond", r->side->name);
		t->waiting(t->ctx);
	} while (poll(&socket, 1, PAUSE_MS) <= 0);
	if (maria.read_response(r->link.connection)) {
		mysql_error(&r->link, NULL, e);
		return remote_failed(r, e);
	}
	r->changes = maria.changes(r->link.connection);
	return 0;
}

static int check_owner(struct copy_target *t, struct err *e)
{
	struct bookmark b;

	if (bookmark_read(&t->remote, database_of(t), &b, e))
		return e->code;
	if (strcmp(b.owner, t->m->token) != 0)
		return err_set(e, ERR_OUTDATED, "another command has taken over %s",
			       database_of(t));
	return 0;
}

/* `repeats`: an earlier attempt may have succeeded. */
typedef int copy_step(struct copy_target *t, const void *what, bool repeats, struct err *e);

static int persist(struct copy_target *t, copy_step *step, const void *what, struct err *e)
{
	for (uint64_t failed_ms = 0; !cli_interrupted(); cli_sleep_ms(PAUSE_MS)) {
		t->waiting(t->ctx);
		if (!open_session(t, &t->remote, e) && !step(t, what, failed_ms != 0, e))
			return 0;
		remote_close(&t->remote);
		if (failed_ms == 0)
			failed_ms = clock_mono_ms();
		if (!remote_may_retry(e) || t->fragile || clock_mono_ms() - failed_ms > OUTAGE_MS)
			return e->code;
	}
	return interrupted(e);
}

static void disconnect(struct copy_target *t)
{
	remote_close(&t->remote);
	for (size_t i = 0; i < COPY_LANES; i++)
		remote_close(&t->lanes[i].remote);
}

void copy_target_use(struct copy_target *t, size_t database)
{
	if (database != t->database)
		disconnect(t);
	t->database = database;
}

/* --- definitions --- */

/* Drops everything but the bookmark and this run's fence. Other runs' fences are dropped first. */
static int drop_all(struct copy_target *t, struct err *e)
{
	const char *name = database_of(t);
	struct remote_rows all;
	int rc = remote_query(
		&t->remote, &all, e,
		"SELECT IF(table_type = 'VIEW', 'VIEW', 'TABLE'), CAST(table_name AS BINARY), "
		"INSTR(table_name, %Q) <> 1 FROM information_schema.tables "
		"WHERE table_schema = %Q AND table_name NOT IN (%Q, %Q) UNION ALL "
		"SELECT CAST(routine_type AS BINARY), CAST(routine_name AS BINARY), 2 "
		"FROM information_schema.routines WHERE routine_schema = %Q UNION ALL "
		"SELECT 'EVENT', CAST(event_name AS BINARY), 2 FROM information_schema.events "
		"WHERE event_schema = %Q ORDER BY 3",
		MIGRATION_TABLE, name, MIGRATION_TABLE, t->fence, name, name);

	for (size_t i = 0; i < all.n && rc == 0; i++) {
		rc = cli_interrupted() ? interrupted(e) : check_owner(t, e);
		if (rc == 0)
			rc = remote_run(&t->remote, e, "DROP %s IF EXISTS %N",
					remote_text(&all, i, 0), remote_text(&all, i, 1));
	}
	remote_rows_done(&all);
	return rc;
}

/* The fence is created before the claim is checked, so a run that takes over later finds and drops
 * it. The fence's second row is for put_fence(). */
static int empty_database(struct copy_target *t, struct err *e)
{
	if (open_session(t, &t->remote, e) ||
	    remote_run(&t->remote, e,
		       "CREATE TABLE %N(id INT PRIMARY KEY, counter BIGINT) ENGINE = InnoDB; "
		       "INSERT INTO %N VALUES(1, 0), (2, 0)",
		       t->fence, t->fence) ||
	    check_owner(t, e))
		return e->code;
	return drop_all(t, e);
}

static int collate(struct copy_target *t, const void *collation, bool repeats, struct err *e)
{
	(void)repeats;
	return remote_run(&t->remote, e, "ALTER DATABASE %N COLLATE %Q", database_of(t),
			  dictionary_collation(t->m->target, collation));
}

int copy_target_collate(struct copy_target *t, const char *collation, struct err *e)
{
	return persist(t, collate, collation, e);
}

static int unless_done_before(bool repeats, const struct err *e)
{
	unsigned n = e->detail.number;
	bool exists = e->code == ERR_EXISTS || n == KEY_EXISTS || n == ROUTINE_EXISTS ||
		      n == TRIGGER_EXISTS || n == EVENT_EXISTS;

	return repeats && exists ? 0 : e->code;
}

static int create(struct copy_target *t, const void *object, bool repeats, struct err *e)
{
	if (check_owner(t, e) || dictionary_create(&t->remote, object, e))
		return unless_done_before(repeats, e);
	return 0;
}

int copy_target_create(struct copy_target *t, const struct stored_object *o, struct err *e)
{
	if (persist(t, create, o, e))
		return err_wrap(e, "cannot create the %s %s.%s", dictionary_kind_name(o->kind),
				database_of(t), o->name);
	return 0;
}

static int add_keys(struct copy_target *t, const void *sql, bool repeats, struct err *e)
{
	if (check_owner(t, e) || send_statement(&t->remote, sql, e) ||
	    await_response(t, &t->remote, e))
		return unless_done_before(repeats, e);
	return 0;
}

int copy_target_add_keys(struct copy_target *t, const struct buf *sql, struct err *e)
{
	return persist(t, add_keys, sql, e);
}

/* --- rows --- */

static int check_count(const struct remote *r, const struct copy_batch *b, struct err *e)
{
	if (r->changes == b->rows)
		return 0;
	return err_set(e, ERR_REFUSED, "%s has stored %" PRIu64 " of %" PRIu64 " rows",
		       r->side->name, r->changes, b->rows);
}

static int check_counter(struct copy_target *t, struct err *e)
{
	uint64_t counter;

	if (remote_count(&t->remote, &counter, e, "SELECT counter FROM %N WHERE id = 1", t->fence))
		return e->code == ERR_NOT_FOUND ? lost(t, e) : e->code;
	return counter == t->counters[t->database] ? 0 : lost(t, e);
}

static int insert(struct copy_target *t, const struct copy_batch *b, struct err *e)
{
	struct remote *r = &t->remote;
	uint64_t found = 0;

	if (!send_statement(r, &b->sql, e) && !await_response(t, r, e))
		return check_count(r, b, e);
	if (e->code == ERR_EXISTS && b->uncertain)
		remote_count(r, &found, e, "SELECT 1 FROM %N WHERE %s FOR UPDATE", t->table->name,
			     (const char *)b->first_key.data);
	return found ? 0 : e->code;
}

static int commit_batch(struct copy_target *t, const void *batch, bool repeats, struct err *e)
{
	const struct copy_batch *b = batch;
	struct remote *r = &t->remote;
	uint64_t counter = t->counters[t->database];

	(void)repeats;
	if (remote_run(r, e,
		       "SET sql_mode = %Q; BEGIN; UPDATE %N SET counter = %U WHERE id = 1 AND "
		       "counter = %U",
		       b->lax ? REMOTE_LAX_MODE : REMOTE_SQL_MODE, t->fence, counter, counter - 1))
		return e->code == ERR_NOT_FOUND ? lost(t, e) : e->code;
	if (r->changes ? insert(t, b, e) : check_counter(t, e))
		return e->code;
	return remote_run(r, e, "COMMIT");
}

static void clear_batch(struct copy_batch *b)
{
	buf_trim(&b->sql, 2 * BATCH_BYTES);
	buf_clear(&b->first_key);
	b->rows = 0;
	b->uncertain = false;
}

static int store_batch(struct copy_target *t, struct copy_batch *b, struct err *e)
{
	t->counters[t->database]++;
	int rc = persist(t, commit_batch, b, e);

	clear_batch(b);
	return rc;
}

/* Resends a failed lane's batch as a transaction, which reports the error if it persists. */
static int recover_lane(struct copy_target *t, struct copy_lane *l, struct err *e)
{
	remote_close(&l->remote);
	l->batch.uncertain = remote_may_retry(e);
	return store_batch(t, &l->batch, e);
}

static int await_lane(struct copy_target *t, struct copy_lane *l, struct err *e)
{
	if (l->batch.rows == 0)
		return 0;
	if (await_response(t, &l->remote, e))
		return recover_lane(t, l, e);
	int rc = check_count(&l->remote, &l->batch, e);

	clear_batch(&l->batch);
	return rc;
}

/* Appends a clause that names the fence, so that the INSERT fails if the fence is gone. A duplicate
 * key is still an error, because the subquery returns two rows. */
static void put_fence(const struct copy_target *t, struct buf *sql)
{
	remote_format(sql, " ON DUPLICATE KEY UPDATE %N = (SELECT id FROM %N)",
		      t->table->columns[t->table->key[0]].name, t->fence);
}

static int send_batch(struct copy_target *t, struct copy_batch *b, struct err *e)
{
	size_t length = b->sql.len;

	if (b->rows == 0)
		return 0;
	if (b->first_key.len == 0)
		return store_batch(t, b, e);
	struct copy_lane *l = &t->lanes[t->next_lane++ % COPY_LANES];

	if (await_lane(t, l, e))
		return e->code;
	struct copy_batch empty = l->batch;

	l->batch = *b;
	*b = empty;
	put_fence(t, &l->batch.sql);
	bool failed =
		open_session(t, &l->remote, e) || send_statement(&l->remote, &l->batch.sql, e);

	buf_cut(&l->batch.sql, length);
	return failed ? recover_lane(t, l, e) : 0;
}

/* Strings that differ in the source can be equal in the target's collation. */
static bool has_exact_key(const struct relation *table)
{
	for (size_t i = 0; i < table->key_n; i++) {
		enum field_form form = table->columns[table->key[i]].form;
		if (form != FORM_NUMBER && form != FORM_BYTES && form != FORM_TIME)
			return false;
	}
	return table->key_n > 0;
}

int copy_target_add_row(struct copy_target *t, const struct relation *table,
			const struct slice *row, struct err *e)
{
	bool lax = relation_needs_lax_mode(table, row), is_cluster = !migration_exports(t->m);
	struct copy_batch *b = &t->filling[lax];
	uint64_t packet_bytes = t->remote.link.packet_bytes;
	size_t full_bytes = packet_bytes / 2 < BATCH_BYTES ? packet_bytes / 2 : BATCH_BYTES;
	size_t bytes_max = 0;

	t->table = table;
	for (size_t i = 0; i < table->columns_n; i++)
		bytes_max += 2 * row[i].n + VALUE_EXTRA_BYTES;
	if (b->sql.len + bytes_max > full_bytes && send_batch(t, b, e))
		return e->code;
	if (b->rows++) {
		buf_append(&b->sql, ",", 1);
	} else {
		b->lax = lax;
		relation_put_insert(table, &b->sql);
		if (is_cluster && !lax && bytes_max <= full_bytes && has_exact_key(table))
			relation_put_match(table, row, &b->first_key);
		if (!*buf_str(&b->first_key))
			buf_clear(&b->first_key);
	}
	relation_put_row(table, row, &b->sql);
	if (!buf_ok(&b->sql))
		return err_set(e, ERR_LIMIT,
			       "a row is too large for a migration, which handles %u MiB",
			       REMOTE_SQL_BYTES_MAX >> 21);
	if (b->sql.len + 1 >= packet_bytes)
		return err_set(e, ERR_LIMIT,
			       "a row needs %zu bytes, but %s accepts %" PRIu64 "; raise %s",
			       b->sql.len + 2, t->m->target->name, packet_bytes,
			       is_cluster ? "limits.request_mb" : "max_allowed_packet");
	return 0;
}

int copy_target_flush(struct copy_target *t, struct err *e)
{
	int rc = send_batch(t, &t->filling[false], e);

	for (size_t i = 0; i < COPY_LANES && rc == 0; i++)
		rc = await_lane(t, &t->lanes[i], e);
	t->next_lane = 0;
	return rc ? rc : send_batch(t, &t->filling[true], e);
}

/* --- the beginning and the end --- */

static bool has_object(const struct stored_objects *all, size_t hint, const struct stored_object *o)
{
	for (size_t i = 0; i < all->n; i++) {
		const struct stored_object *x = &all->all[(hint + i) % all->n];
		if (x->kind == o->kind && strcasecmp(x->name, o->name) == 0)
			return true;
	}
	return false;
}

/* CREATE EVENT drops one whose time has passed, as can happen during a long copy. */
static void report_expired(const struct copy_target *t, const struct stored_object *event)
{
	char line[2 * REMOTE_NAME_SIZE + 80];

	snprintf(line, sizeof line, "warning: the event %s.%s has expired, and is not in the copy",
		 database_of(t), event->name);
	progress_end(t->m->progress);
	display_put(stderr, slice_str(line), SIZE_MAX);
	fputc('\n', stderr);
}

static int check_complete(struct copy_target *t, const void *objects, bool repeats, struct err *e)
{
	const struct stored_objects *wanted = objects;
	struct stored_objects found;
	int rc = 0;

	(void)repeats;
	if (check_counter(t, e) || dictionary_read(&t->remote, database_of(t), &found, e))
		return e->code;
	for (size_t i = 0; i < wanted->n && rc == 0; i++) {
		const struct stored_object *o = &wanted->all[i];
		if (has_object(&found, i, o))
			continue;
		if (o->kind == STORED_EVENT)
			report_expired(t, o);
		else
			rc = err_set(e, ERR_REFUSED,
				     "%s has not kept the %s %s.%s; run the command again",
				     t->m->target->name, dictionary_kind_name(o->kind),
				     database_of(t), o->name);
	}
	dictionary_done(&found);
	return rc;
}

static int drop_fence(struct copy_target *t, const void *fence, bool repeats, struct err *e)
{
	(void)repeats;
	return remote_run(&t->remote, e, "DROP TABLE IF EXISTS %N", (const char *)fence);
}

int copy_target_finish(struct copy_target *t, const struct stored_objects *objects, struct err *e)
{
	return persist(t, check_complete, objects, e) ? e->code
						      : persist(t, drop_fence, t->fence, e);
}

static struct copy_batch *batch_at(struct copy_target *t, size_t i)
{
	return i < COPY_LANES ? &t->lanes[i].batch : &t->filling[i - COPY_LANES];
}

int copy_target_open(struct copy_target *t, struct err *e)
{
	snprintf(t->fence, sizeof t->fence, MIGRATION_TABLE "_%" PRIx64, clock_wall_us());
	for (size_t i = 0; i < COPY_LANES + 2; i++) {
		buf_init(&batch_at(t, i)->sql, REMOTE_SQL_BYTES_MAX);
		buf_init(&batch_at(t, i)->first_key, BATCH_BYTES);
	}
	for (size_t i = 0; i < t->m->databases_n; i++) {
		copy_target_use(t, i);
		if (empty_database(t, e))
			return e->code;
	}
	return 0;
}

void copy_target_close(struct copy_target *t)
{
	disconnect(t);
	for (size_t i = 0; i < COPY_LANES + 2; i++) {
		buf_done(&batch_at(t, i)->sql);
		buf_done(&batch_at(t, i)->first_key);
	}
}
