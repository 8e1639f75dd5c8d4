/* Creates objects, and adds and removes their guards (dictionary.h).
 *
 * MySQL cannot replace a trigger, only drop it and create it again. So the statements that change
 * guards are first committed to a journal in the database, which is dropped after all have run.
 * Running them again from the first one gives the same result. */
#include "console/data/migrate/dictionary.h"

#include "console/data/migrate/dictionary_text.h"

#define JOURNAL_TABLE MIGRATION_TABLE "_journal"
#define JOURNAL_PART_BYTES (256u << 10)
#define LOCK_NAME "CONCAT('drover ', SHA2(%Q, 224))"
#define LOCK_SECONDS "10"
#define RESET_SESSION "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '" REMOTE_SQL_MODE "'"

/* In a script each statement ends with a NUL, since it can change how the next one is read. */
static void end_statement(struct buf *script)
{
	buf_append(script, "", 1);
}

static int too_large(struct err *e)
{
	return err_set(e, ERR_LIMIT, "the definitions are too large");
}

static int run_script(struct remote *r, struct buf *script, struct err *e)
{
	const char *text = buf_str(script);
	struct err ignored;

	if (!buf_ok(script))
		return too_large(e);
	for (size_t at = 0; at < script->len; at += strlen(text + at) + 1) {
		if (remote_script(r, slice_str(text + at), NULL, NULL, e)) {
			remote_run(r, &ignored, RESET_SESSION);
			return e->code;
		}
	}
	return 0;
}

/* Appends `sql` with the settings of the session that created `o`. */
static void put_in_session(const struct side *side, const struct stored_object *o,
			   const struct buf *sql, struct buf *script)
{
	remote_format(script, "SET sql_mode = %Q", o->sql_mode ? o->sql_mode : REMOTE_SQL_MODE);
	if (o->time_zone)
		remote_format(script, ", time_zone = %Q", o->time_zone);
	if (o->client_charset)
		remote_format(script, ", character_set_client = %Q", o->client_charset);
	if (o->connection_collation)
		remote_format(script, ", collation_connection = %Q",
			      dictionary_collation(side, o->connection_collation));
	end_statement(script);
	if (buf_ok(sql))
		dictionary_put_adapted(side, buf_slice(sql), o->sql_mode, script);
	else
		script->failed = true;
	end_statement(script);
	buf_put_text(script, RESET_SESSION);
	end_statement(script);
}

static int put_definition(const struct stored_object *o, bool guarded, struct buf *sql,
			  struct err *e)
{
	if (!guarded)
		buf_put_text(sql, o->sql);
	else if (!dictionary_text_put_guarded(o, sql))
		return err_set(
			e, ERR_REFUSED,
			"the trigger %s is not in MySQL's dialect; create it again in that one",
			o->name);
	return 0;
}

/* Updates DICTIONARY_EVENTS_TABLE before an event gets its guard. */
static int record_event(struct remote *r, const struct stored_object *event,
			enum schedule_status status, struct err *e)
{
	uint64_t names;

	if (status == SCHEDULE_UNCHANGED)
		return 0;
	if (remote_run(r, e,
		       "CREATE TABLE IF NOT EXISTS %N(name VARCHAR(64) PRIMARY KEY) "
		       "ENGINE = InnoDB COLLATE utf8mb4_general_ci",
		       DICTIONARY_EVENTS_TABLE) ||
	    remote_count(r, &names, e, "SELECT COUNT(*) FROM %N", DICTIONARY_EVENTS_TABLE))
		return e->code;
	if (names == 0 &&
	    remote_run(r, e,
		       "INSERT INTO %N SELECT '' UNION SELECT event_name FROM "
		       "information_schema.events "
		       "WHERE event_schema = DATABASE() AND status NOT IN ('ENABLED', 'DISABLED')",
		       DICTIONARY_EVENTS_TABLE))
		return e->code;
	return remote_run(r, e,
			  status == SCHEDULE_OF_REPLICA ? "REPLACE INTO %N VALUES(%Q)"
							: "DELETE FROM %N WHERE name = %Q",
			  DICTIONARY_EVENTS_TABLE, event->name);
}

int dictionary_use_rules(struct remote *target, const struct side *source, struct err *e)
{
	if (target->side->flavor != FLAVOR_DROVER)
		return 0;
	return remote_run(target, e, "SET drover_schema_rules = %Q",
			  source->flavor == FLAVOR_MARIADB ? "mariadb" : "mysql");
}

int dictionary_create(struct remote *target, const struct stored_object *o, struct err *e)
{
	bool guarded = target->side->flavor != FLAVOR_DROVER;
	struct buf sql, script;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	buf_init(&script, REMOTE_SQL_BYTES_MAX);
	int rc = put_definition(o, guarded, &sql, e);

	if (rc == 0 && guarded && o->kind == STORED_EVENT)
		rc = record_event(target, o, dictionary_text_status(o), e);
	if (rc == 0) {
		put_in_session(target->side, o, &sql, &script);
		rc = run_script(target, &script, e);
	}
	buf_done(&sql);
	buf_done(&script);
	return rc;
}

static int write_journal(struct remote *r, const struct buf *script, struct err *e)
{
	struct buf hex;
	int rc = remote_run(
		r, e,
		"CREATE TABLE %N(place INT PRIMARY KEY, part MEDIUMBLOB) ENGINE = InnoDB; BEGIN",
		JOURNAL_TABLE);

	buf_init(&hex, REMOTE_SQL_BYTES_MAX);
	for (size_t at = 0, n; at < script->len && rc == 0; at += n) {
		n = script->len - at < JOURNAL_PART_BYTES ? script->len - at : JOURNAL_PART_BYTES;
		buf_clear(&hex);
		buf_put_hex(&hex, slice_of(script->data + at, n));
		rc = remote_run(r, e, "INSERT INTO %N VALUES(%U, 0x%s)", JOURNAL_TABLE,
				(uint64_t)at, buf_str(&hex));
	}
	buf_done(&hex);
	if (rc)
		remote_run(r, &(struct err){0}, "ROLLBACK");
	return rc ? rc : remote_run(r, e, "COMMIT");
}

static int run_journal(struct remote *r, struct err *e)
{
	struct remote_rows parts;
	struct buf script;
	int rc = remote_query(r, &parts, e, "SELECT part FROM %N ORDER BY place", JOURNAL_TABLE);

	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	buf_init(&script, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < parts.n; i++)
		buf_append(&script, remote_cell(&parts, i, 0).p, remote_cell(&parts, i, 0).n);
	remote_rows_done(&parts);
	rc = run_script(r, &script, e);
	buf_done(&script);
	if (rc)
		return err_wrap(e, "a trigger may be missing until this command succeeds");
	return remote_run(r, e, "DROP TABLE %N", JOURNAL_TABLE);
}

static void put_database_collation(const char *collation, struct buf *script)
{
	remote_format(script, "ALTER DATABASE COLLATE %Q", collation);
	end_statement(script);
}

/* `collation` is that of the database, which a new trigger inherits. */
static int put_replacement(const struct side *side, const struct stored_object *trigger,
			   bool guarded, const char *collation, struct buf *script, struct err *e)
{
	const char *own = trigger->database_collation;
	bool has_own = own && strcmp(own, collation) != 0;
	struct buf sql;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	int rc = put_definition(trigger, guarded, &sql, e);

	remote_format(script, "DROP TRIGGER IF EXISTS %N", trigger->name);
	end_statement(script);
	if (has_own)
		put_database_collation(own, script);
	put_in_session(side, trigger, &sql, script);
	if (has_own)
		put_database_collation(collation, script);
	buf_done(&sql);
	return rc;
}

/* A recreated trigger fires last among its table's triggers. To keep their order, all triggers
 * after a changed one are recreated too. */
static int switch_triggers(struct remote *r, const char *database,
			   const struct stored_objects *objects, bool guarded, struct err *e)
{
	char collation[DICTIONARY_COLLATION_SIZE];
	const char *changed_table = "";
	struct buf script;
	int rc = dictionary_read_collation(r, database, collation, e);

	buf_init(&script, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < objects->n && objects->all[i].table && rc == 0; i++) {
		const struct stored_object *o = &objects->all[i];
		if (o->guarded != guarded)
			changed_table = o->table;
		if (strcmp(o->table, changed_table) != 0)
			continue;
		/* An interrupted run may have left the database with another collation. */
		if (script.len == 0)
			put_database_collation(collation, &script);
		rc = put_replacement(r->side, o, guarded, collation, &script, e);
	}
	if (rc == 0 && !buf_ok(&script))
		rc = too_large(e);
	if (rc == 0 && script.len && (write_journal(r, &script, e) || run_journal(r, e)))
		rc = e->code;
	buf_done(&script);
	return rc;
}

static int alter_event(struct remote *r, const struct stored_object *event, bool guarded,
		       struct err *e)
{
	struct buf sql, script;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	buf_init(&script, REMOTE_SQL_BYTES_MAX);
	dictionary_text_put_switch(event, guarded, &sql);
	put_in_session(r->side, event, &sql, &script);
	int rc = run_script(r, &script, e);

	buf_done(&sql);
	buf_done(&script);
	return rc;
}

static int switch_event(struct remote *r, const struct stored_object *event, bool guarded,
			struct err *e)
{
	if (event->guarded == guarded || dictionary_text_status(event) != SCHEDULE_ON)
		return 0;
	if (guarded && record_event(r, event, SCHEDULE_ON, e))
		return e->code;
	return alter_event(r, event, guarded, e);
}

/* No event runs while a trigger is missing. */
static int switch_all(struct remote *r, const char *database, bool guarded, struct err *e)
{
	struct stored_objects objects;
	int rc = dictionary_read_from(r, database, STORED_TRIGGER, &objects, e);

	if (rc == 0)
		rc = dictionary_require_visible(r->side, &objects, e);
	if (rc == 0 && !guarded)
		rc = switch_triggers(r, database, &objects, false, e);
	for (size_t i = 0; i < objects.n && rc == 0; i++) {
		if (objects.all[i].kind == STORED_EVENT)
			rc = switch_event(r, &objects.all[i], guarded, e);
	}
	if (rc == 0)
		rc = guarded ? switch_triggers(r, database, &objects, true, e)
			     : remote_run(r, e, "DROP TABLE IF EXISTS %N", DICTIONARY_EVENTS_TABLE);
	dictionary_done(&objects);
	return rc;
}

int dictionary_lock(struct remote *target, const char *database, struct err *e)
{
	uint64_t granted = 1;

	/* Some versions of Galera have no named locks. */
	if (target->side->flavor != FLAVOR_DROVER &&
	    remote_count(target, &granted, e, "SELECT GET_LOCK(" LOCK_NAME ", " LOCK_SECONDS ")",
			 database) &&
	    e->code != ERR_UNSUPPORTED)
		return e->code;
	if (granted)
		return 0;
	if (remote_count(target, &granted, e, "SELECT IS_USED_LOCK(" LOCK_NAME ")", database))
		return e->code;
	return err_set(e, ERR_BUSY,
		       "%s: an earlier run is still changing %s; wait, or end it with KILL %llu",
		       target->side->name, database, (unsigned long long)granted);
}

static int set_guards(struct remote *r, const char *database, bool guarded, struct err *e)
{
	if (r->side->flavor == FLAVOR_DROVER)
		return 0;
	bool failed = remote_run(r, e, "USE %N", database) || dictionary_lock(r, database, e) ||
		      run_journal(r, e) || switch_all(r, database, guarded, e);

	remote_run(r, &(struct err){0}, "DO RELEASE_LOCK(" LOCK_NAME ")", database);
	return failed ? err_wrap(e, "cannot %s the triggers and events of %s",
				 guarded ? "suspend" : "resume", database)
		      : 0;
}

int dictionary_guard(struct remote *target, const char *database, struct err *e)
{
	return set_guards(target, database, true, e);
}

/* Galera repeats the ALTER on the event's own node, which stops it there. */
static int adopt_event(struct remote *source, struct remote *target, const char *database,
		       const struct stored_object *event, struct err *e)
{
	uint64_t enabled;

	if (remote_count(source, &enabled, e,
			 "SELECT COUNT(*) FROM information_schema.events "
			 "WHERE event_schema = %Q AND event_name = %Q AND status = 'ENABLED'",
			 database, event->name))
		return e->code;
	if (enabled &&
	    (remote_run(target, e, "USE %N", database) || alter_event(target, event, true, e) ||
	     record_event(target, event, SCHEDULE_ON, e)))
		return err_wrap(e, "cannot suspend the event %s.%s", database, event->name);
	return 0;
}

int dictionary_adopt_events(struct remote *source, struct remote *target, const char *database,
			    struct err *e)
{
	struct stored_objects events;

	if (target->side->flavor == FLAVOR_DROVER)
		return 0;
	int rc = dictionary_read_from(target, database, STORED_EVENT, &events, e);

	for (size_t i = 0; i < events.n && rc == 0; i++) {
		if (events.all[i].sql &&
		    dictionary_text_status(&events.all[i]) == SCHEDULE_OF_REPLICA)
			rc = adopt_event(source, target, database, &events.all[i], e);
	}
	dictionary_done(&events);
	return rc;
}

int dictionary_release(struct remote *target, const char *database, struct err *e)
{
	return set_guards(target, database, false, e);
}
