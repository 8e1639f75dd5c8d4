/* Checks the source's databases and tables without creating them anywhere. */
#include "console/data/migrate/preflight_state.h"

#include "common/clock.h"
#include "common/mysql/parse/lexer.h"
#include "common/proto/user_shard.h"
#include "console/data/migrate/relation.h"
#include "common/proto/namespace_options.h"

#include <inttypes.h>
#include <strings.h>

#define SCAN_TABLE_MS 250
#define SCAN_TOTAL_MS 1000
#define SCAN_FACTOR_FOR_ALL 10
#define SYNTAX_ERROR 1064

static bool may_be_large(const struct relation_column *c)
{
	return !c->generated && (c->form == FORM_JSON || strstr(c->type, "long") ||
				 (c->form != FORM_NUMBER && strstr(c->type, "medium")));
}

/* Reads the table only for a moment, since the source is serving. */
static int find_large_row(struct preflight *p, const struct relation *t, const char *length,
			  struct err *e)
{
	uint64_t factor = p->scope == PREFLIGHT_ALL ? SCAN_FACTOR_FOR_ALL : 1;
	uint64_t limit = p->target->link.packet_bytes, start_ms = clock_mono_ms(), found = 0;
	int rc = ERR_BUSY;

	if (p->scanned_ms < SCAN_TOTAL_MS * factor)
		rc = remote_count(p->source, &found, e,
				  p->m->source->flavor == FLAVOR_MYSQL
					  ? "SELECT /*+ MAX_EXECUTION_TIME(%U) */ 1 FROM %N.%N "
					    "WHERE 0%s > %U LIMIT 1"
					  : "SET STATEMENT max_statement_time = %Ue-3 FOR SELECT 1 "
					    "FROM %N.%N WHERE 0%s > %U LIMIT 1",
				  SCAN_TABLE_MS * factor, t->database, t->name, length, limit);
	p->scanned_ms += clock_mono_ms() - start_ms;
	if (rc && rc != ERR_BUSY && !preflight_is_rejection(e))
		return rc;
	if (rc)
		preflight_add(p, FINDING_NOTE, "the copy stops if it meets one",
			      "not fully searched for rows of more than %" PRIu64 " bytes", limit);
	else if (found)
		preflight_add(p, FINDING_ERROR,
			      migration_exports(p->m)
				      ? "raise max_allowed_packet"
				      : "shorten such rows, or store their values elsewhere",
			      "it has a row of more than %" PRIu64 " bytes, the target's limit",
			      limit);
	return 0;
}

static int check_columns(struct preflight *p, const char *database, const char *table,
			 struct err *e)
{
	struct relation *t;
	struct buf length;
	int rc = relation_read(p->source, database, table, &t, e);

	if (rc == ERR_UNSUPPORTED)
		preflight_add(p, FINDING_ERROR, "change the column's type", "%s", e->text);
	if (rc) /* A table may have been dropped, and missing privileges have their own finding. */
		return rc == ERR_UNSUPPORTED || rc == ERR_NOT_FOUND || rc == ERR_AUTH ? 0 : rc;
	if (t->key_n == 0)
		preflight_add(
			p, FINDING_WARNING,
			"add a primary key if the table is large and its rows change",
			"without a key, following an update or delete may read the whole table");
	buf_init(&length, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < t->columns_n; i++) {
		if (t->columns[i].form == FORM_JSON && p->m->source->flavor == FLAVOR_MYSQL)
			preflight_add(p, FINDING_NOTE,
				      "store such values as strings if their form matters",
				      "as in a dump, decimals in JSON become doubles (1.50 becomes "
				      "1.5), and dates become strings");
		if (may_be_large(&t->columns[i]))
			remote_format(&length, " + IFNULL(LENGTH(%N), 0)", t->columns[i].name);
	}
	if (length.len)
		rc = find_large_row(p, t, buf_str(&length), e);
	buf_done(&length);
	relation_free(t);
	return rc;
}

static void check_engine(struct preflight *p, size_t database, const char *engine)
{
	static const char advice[] = "convert it with ALTER TABLE ... ENGINE = InnoDB";

	if (!engine[0] || strcasecmp(engine, "InnoDB") == 0)
		return;
	if (migration_exports(p->m))
		preflight_add(
			p, p->m->follows ? FINDING_ERROR : FINDING_WARNING, advice,
			"the engine %s has no transactions, so later changes cannot be exported",
			engine);
	else
		preflight_add(p, FINDING_WARNING, advice,
			      "the engine %s has no snapshots, so writes to the table wait while "
			      "it is copied, and an export cannot follow it",
			      engine);
	if (!migration_exports(p->m) && !(p->rights.of[database] & PRIVILEGE_LOCK_TABLES))
		preflight_need(p, FINDING_ERROR, "LOCK TABLES ON *.*", "lock it for the copy");
}

static int check_tables(struct preflight *p, size_t index, struct err *e)
{
	const char *database = p->m->databases[index];
	struct remote_rows tables;
	int rc = relation_list(p->source, database, &tables, e);

	for (size_t i = 0; i < tables.n && rc == 0; i++) {
		const char *name = remote_text(&tables, i, LISTED_NAME);
		p->tables++;
		p->rows += remote_number(&tables, i, LISTED_ROWS);
		p->bytes += remote_number(&tables, i, LISTED_DATA_BYTES) +
			    remote_number(&tables, i, LISTED_INDEX_BYTES);
		preflight_about(p, "table %s.%s", database, name);
		check_engine(p, index, remote_text(&tables, i, LISTED_ENGINE));
		rc = preflight_interrupted(e) ? e->code : check_columns(p, database, name, e);
	}
	remote_rows_done(&tables);
	return rc;
}

static int check_exportable(struct preflight *p, const char *database, struct err *e)
{
	static const char advice[] =
		"move the data for the server into ordinary tables of another database";
	struct remote_rows rows;

	if (remote_query(p->source, &rows, e,
			 "SELECT options FROM system.namespaces WHERE lower(name) = lower(%Q)",
			 database))
		return e->code;
	if (user_shard_number(database) ||
	    namespace_options_read(remote_text(&rows, 0, 0)).of[OPTION_USER_SHARDS])
		preflight_add(p, FINDING_ERROR, advice, "user shards cannot be exported");
	remote_rows_done(&rows);
	int rc = remote_query(
		p->source, &rows, e,
		"SELECT name, CASE WHEN type = 'user table' THEN 'per-user table' "
		"WHEN sql LIKE 'CREATE VIRTUAL %%' THEN 'virtual table' "
		"WHEN name = 'fs_super' THEN 'file system' END AS kind "
		"FROM system.tables WHERE lower(namespace) = lower(%Q) AND kind NOT NULL",
		database);
	for (size_t i = 0; i < rows.n; i++) {
		preflight_about(p, "table %s.%s", database, remote_text(&rows, i, 0));
		preflight_add(p, FINDING_ERROR, advice, "a %s cannot be exported",
			      remote_text(&rows, i, 1));
	}
	remote_rows_done(&rows);
	return rc;
}

static int check_collation(struct preflight *p, const char *name, struct err *e)
{
	const char *nearest = dictionary_collation(p->m->target, name);
	int rc = remote_run(p->target, e, "SET collation_server = %Q", nearest);

	if (rc && !preflight_is_rejection(e))
		return rc;
	if (rc)
		preflight_add(p, FINDING_ERROR, "change it to one that the server has",
			      "the server lacks the collation %s", name);
	else if (strcmp(nearest, name) != 0)
		preflight_add(p, FINDING_WARNING,
			      "expect some strings to sort or compare differently",
			      "the collation %s becomes %s", name, nearest);
	return 0;
}

static int check_collations(struct preflight *p, const struct stored_object *o, struct err *e)
{
	struct parse_options options = dictionary_text_options(o->sql_mode);
	struct my_lexer l = my_lexer_of(slice_str(o->sql), &options);
	char name[DICTIONARY_COLLATION_SIZE];
	bool escaped;

	for (struct my_token t; (t = my_lexer_next(&l)).word > S_BAD;) {
		if (t.word != W_COLLATE)
			continue;
		if ((t = my_lexer_next(&l)).word == S_EQ)
			t = my_lexer_next(&l);
		slice_copy(my_token_content(&l, &t, &escaped), name, sizeof name);
		if (check_collation(p, name, e))
			return e->code;
	}
	return 0;
}

/* PREPARE parses a definition before it objects to anything else, and creates nothing. */
static int check_syntax(struct preflight *p, const struct stored_object *o, struct err *e)
{
	struct buf sql;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	dictionary_put_adapted(p->m->target, slice_str(o->sql), o->sql_mode, &sql);
	int rc = remote_run(p->target, e, "USE information_schema");
	if (rc == 0)
		rc = preflight_prepare(p->target, buf_str(&sql), o, e);
	buf_done(&sql);
	if (rc && !preflight_is_rejection(e))
		return rc;
	if (rc && e->detail.number == SYNTAX_ERROR)
		preflight_add(p, FINDING_ERROR, "create it again in the server's dialect", "%s",
			      e->text);
	return 0;
}

static int check_exported_objects(struct preflight *p, const char *database, struct err *e)
{
	struct stored_objects objects;
	int rc = preflight_read_objects(p, database, &objects, e);

	for (size_t i = 0; i < objects.n && rc == 0; i++) {
		const struct stored_object *o = &objects.all[i];
		if (!preflight_about_object(p, database, o))
			continue;
		preflight_creator(p, o);
		if (dictionary_text_is_sqlite(o))
			preflight_add(p, FINDING_ERROR,
				      o->kind == STORED_TABLE
					      ? "convert it with ALTER TABLE ... FORCE"
					      : "create it again with a MySQL client",
				      "a %s in SQLite's dialect cannot be exported",
				      dictionary_kind_name(o->kind));
		else if (check_collations(p, o, e) || check_syntax(p, o, e))
			rc = e->code;
	}
	dictionary_done(&objects);
	return rc;
}

static bool is_system_database(const char *name)
{
	return !strcasecmp(name, "mysql") || !strcasecmp(name, "sys") ||
	       !strcasecmp(name, "information_schema") || !strcasecmp(name, "performance_schema");
}

static int check_database(struct preflight *p, size_t i, struct err *e)
{
	const char *database = p->m->databases[i];
	char *collation = p->collations[i];

	preflight_about(p, "database %s", database);
	if (is_system_database(database)) {
		preflight_add(p, FINDING_ERROR, "leave it out; --users copies the accounts",
			      "a database of this name belongs to the server itself");
		return 0;
	}
	int rc = dictionary_read_collation(p->source, database, collation, e);
	if (rc == ERR_NOT_FOUND)
		preflight_add(p, FINDING_ERROR, "check its name in the URL",
			      "it does not exist in %s, or the user cannot see it",
			      p->m->source->name);
	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	if (migration_exports(p->m) &&
	    (check_collation(p, collation, e) || check_exportable(p, database, e) ||
	     check_exported_objects(p, database, e)))
		return e->code;
	return check_tables(p, i, e);
}

int preflight_tables(struct preflight *p, struct err *e)
{
	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (check_database(p, i, e))
			return e->code;
	}
	return 0;
}
