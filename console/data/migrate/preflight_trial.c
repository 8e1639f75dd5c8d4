/* Creates the source's definitions in a temporary node on this machine, and reports its responses.
 * So there is no list here of what drover supports. */
#include "console/data/migrate/preflight_state.h"

#include "console/cluster/testbed.h"

#include <stdlib.h>

#define NO_SUCH_DEFINER 1449
#define SETTINGS                                                              \
	"[raft]\nheartbeat_ms = 5\nelection_ms = 50\n[wal]\nsegment_mb = 1\n" \
	"[transactions]\nmysql_defaults = %s\n%s"

static int start(struct preflight *p, struct testbed **ret_testbed, struct side *side,
		 struct err *e)
{
	char settings[sizeof SETTINGS + 32];
	/* With TLS, other users of this machine cannot log in. */
	const struct testbed_options o = {.command = side->cli->command,
					  .nodes = 1,
					  .shards = 1,
					  .tls = true,
					  .settings = settings};

	snprintf(settings, sizeof settings, SETTINGS, p->defaults ? "yes" : "no",
		 p->compat ? "mysql_compat = 8.4\n" : "");
	if (testbed_new(ret_testbed, &o, e) ||
	    testbed_start(*ret_testbed, testbed_all(*ret_testbed), e) ||
	    testbed_features(*ret_testbed, e))
		return e->code;
	side->cli = &(*ret_testbed)->cli;
	strcpy(side->name, "drover");
	if (remote_open(&p->trial, side, NULL, e) ||
	    dictionary_use_rules(&p->trial, p->m->source, e))
		return e->code;
	return remote_run(&p->trial, e, "SET foreign_key_checks = 0");
}

static int report_warnings(struct preflight *p, struct err *e)
{
	struct remote_rows warnings;
	int rc = remote_query(&p->trial, &warnings, e, "SHOW WARNINGS");

	for (size_t i = 0; i < warnings.n; i++) {
		if (remote_number(&warnings, i, 1) != NO_SUCH_DEFINER)
			preflight_add(p, FINDING_WARNING,
				      "check that the application does not depend on this",
				      "treated differently: %s", remote_text(&warnings, i, 2));
	}
	remote_rows_done(&warnings);
	return rc;
}

/* Frees o->sql if the object is rejected. */
static int create_object(struct preflight *p, struct stored_object *o, struct err *e)
{
	if (dictionary_create(&p->trial, o, e) == 0)
		return report_warnings(p, e);
	if (!preflight_is_rejection(e))
		return e->code;
	if (!preflight_is_consequence(p, o->sql, e))
		preflight_add(p, FINDING_ERROR,
			      e->code == ERR_EXISTS ? "rename it: drover ignores the case of names"
						    : "change or drop it in the source; see "
						      "drover-mysql-differences(7)",
			      "rejected by %s", e->text);
	json_object_set_new(p->rejected, o->name, json_true());
	free(o->sql);
	o->sql = NULL;
	return 0;
}

static int create_database(struct preflight *p, size_t i, struct stored_objects *objects,
			   struct err *e)
{
	const char *database = p->m->databases[i];

	preflight_about(p, "database %s", database);
	if (remote_run(&p->trial, e, "CREATE DATABASE %s %N; USE %N",
		       strcmp(database, "main") ? "" : "IF NOT EXISTS", database, database)) {
		preflight_add(
			p, FINDING_ERROR,
			"move its tables to a database whose name begins with a letter, has only "
			"letters, digits, _ and -, and differs from others by more than case",
			"its name is rejected by %s", e->text);
		p->collations[i][0] = '\0';
		return preflight_is_rejection(e) ? 0 : e->code;
	}
	if (remote_run(&p->trial, e, "ALTER DATABASE COLLATE %Q", p->collations[i]))
		preflight_add(p, FINDING_ERROR, "change it with ALTER DATABASE",
			      "its collation is rejected by %s", e->text);
	/* This keeps its events from running. */
	if (remote_run(&p->trial, e, "ALTER NAMESPACE %N WITH (ACCESS = 'LOADING')", database))
		return e->code;
	int rc = preflight_read_objects(p, database, objects, e);
	for (size_t k = 0; k < objects->n && rc == 0; k++) {
		if (preflight_about_object(p, database, &objects->all[k]))
			rc = preflight_interrupted(e) ? e->code
						      : create_object(p, &objects->all[k], e);
	}
	return rc;
}

static int check_statements(struct preflight *p, const char *database,
			    const struct stored_objects *objects, struct err *e)
{
	int rc = remote_run(&p->trial, e, "USE %N", database);

	for (size_t i = 0; i < objects->n && rc == 0; i++) {
		const struct stored_object *o = &objects->all[i];
		if (o->sql && o->sql_mode && preflight_about_object(p, database, o))
			rc = preflight_body(p, database, o, e);
	}
	return rc || p->scope != PREFLIGHT_ALL ? rc : preflight_digests(p, database, e);
}

/* Statements come last, because they can use any of the databases. */
static int try_all(struct preflight *p, struct err *e)
{
	struct stored_objects objects[MIGRATION_DATABASES_MAX] = {0};
	int rc = 0;

	p->rejected = json_object();
	for (size_t i = 0; i < p->m->databases_n && rc == 0; i++) {
		if (p->collations[i][0])
			rc = create_database(p, i, &objects[i], e);
	}
	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (rc == 0 && p->collations[i][0])
			rc = check_statements(p, p->m->databases[i], &objects[i], e);
		dictionary_done(&objects[i]);
	}
	json_decref(p->rejected);
	return rc;
}

int preflight_trial(struct preflight *p, struct err *e)
{
	struct side side = *p->m->target;
	struct testbed *testbed = NULL;
	int rc;

	if (start(p, &testbed, &side, e) == 0) {
		rc = try_all(p, e);
	} else {
		/* A copy finds bad definitions itself, so this is an error only for --check. */
		preflight_about(p, "this machine");
		preflight_add(p, p->scope == PREFLIGHT_ALL ? FINDING_ERROR : FINDING_WARNING,
			      "install droverd here, or run the command on a node's machine",
			      "the definitions were not checked, because a temporary node did not "
			      "start: %s",
			      e->text);
		rc = preflight_interrupted(e);
	}
	remote_close(&p->trial);
	testbed_free(testbed, false);
	return rc;
}
