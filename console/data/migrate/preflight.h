/* Finds all that would stop a migration or behave differently after it. Changes neither side.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_PREFLIGHT_H
#define DROVER_CONSOLE_DATA_MIGRATE_PREFLIGHT_H

#include "console/data/migrate/migration.h"

#include <jansson.h>

enum preflight_scope {
	PREFLIGHT_FOLLOW, /* only the settings and privileges that following needs; quick */
	PREFLIGHT_COPY,	  /* also the definitions, the accounts and the space */
	PREFLIGHT_ALL,	  /* also the statements that the source has seen */
};

/* The report has "ok", which is false if there is an error, sizes, and "findings". Each of these
 * has a "severity" (error, warning or note), "subject", "message" and "advice". What only prevents
 * following is an error if m->follows. The caller checks that the target's databases are unused. */
int preflight_run(const struct migration *m, enum preflight_scope scope, json_t **ret_report,
		  struct err *e);
void preflight_add_error(json_t *report, const char *subject, const char *message,
			 const char *advice);
void preflight_print(const json_t *report, FILE *out);

#endif
