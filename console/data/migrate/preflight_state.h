/* Private to preflight.h. A check adds findings, and fails only if it cannot go on. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_PREFLIGHT_STATE_H
#define DROVER_CONSOLE_DATA_MIGRATE_PREFLIGHT_STATE_H

#include "common/json.h"
#include "console/data/migrate/dictionary_text.h"
#include "console/data/migrate/preflight.h"
#include "console/data/migrate/rights.h"

enum finding_severity { FINDING_ERROR, FINDING_WARNING, FINDING_NOTE };

struct preflight {
	const struct migration *m;
	enum preflight_scope scope;
	json_t *report;
	/* The subject of the findings that are added next. */
	char subject[3 * REMOTE_NAME_SIZE];
	struct remote server, cluster, *source, *target;

	struct remote_rows variables; /* the server's global ones */
	struct rights rights;	      /* of the server's user */
	struct buf account;	      /* that user, in SQL */
	/* The collation of each source database; "": that database cannot be checked further. */
	char collations[MIGRATION_DATABASES_MAX][DICTIONARY_COLLATION_SIZE];
	bool compat;   /* the cluster has mysql_compat */
	bool defaults; /* the cluster has mysql_defaults */

	uint64_t tables, rows, bytes;
	uint64_t scanned_ms; /* spent in the search for large rows */

	struct remote trial; /* a temporary node on this machine */
	/* The keys are the names of the objects that `trial` has rejected. */
	json_t *rejected;
};

void preflight_about(struct preflight *p, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Adds a finding with this message, unless the subject has it already. */
void preflight_add(struct preflight *p, enum finding_severity severity, const char *advice,
		   const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Whether a side has rejected a statement, as opposed to failing to process it. */
bool preflight_is_rejection(const struct err *e);
/* Fails after cli_interrupted(). */
int preflight_interrupted(struct err *e);
/* As dictionary_read() from the source, but a rejection becomes a finding. */
int preflight_read_objects(struct preflight *p, const char *database,
			   struct stored_objects *ret_objects, struct err *e);
/* Makes `o` the subject of the next findings. If its definition is hidden from the user, adds a
 * finding and returns false. */
bool preflight_about_object(struct preflight *p, const char *database,
			    const struct stored_object *o);
/* Prepares a statement with the settings of an object, or with NULL those of a new session. */
int preflight_prepare(struct remote *r, const char *sql, const struct stored_object *o,
		      struct err *e);

/* preflight_server.c: the version, settings and privileges; the accounts and definers. */
int preflight_server(struct preflight *p, struct err *e);
int preflight_accounts(struct preflight *p, struct err *e);
/* Adds a finding that advises the GRANT of "X ON y". */
void preflight_need(struct preflight *p, enum finding_severity severity, const char *privilege,
		    const char *purpose);
/* Checks that the user may create this object on the server. */
void preflight_creator(struct preflight *p, const struct stored_object *o);
/* preflight_tables.c: what the catalogs show. */
int preflight_tables(struct preflight *p, struct err *e);
/* preflight_trial.c: tries the definitions of an import. */
int preflight_trial(struct preflight *p, struct err *e);
/* preflight_statements.c: these prepare statements in the selected database of p->trial. */
int preflight_body(struct preflight *p, const char *database, const struct stored_object *o,
		   struct err *e);
int preflight_digests(struct preflight *p, const char *database, struct err *e);
/* Whether the error comes from a missing object that has a finding of its own. Adds a note. */
bool preflight_is_consequence(struct preflight *p, const char *sql, const struct err *e);

#endif
