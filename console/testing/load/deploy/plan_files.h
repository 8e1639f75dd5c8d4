/* The directory of a load test in containers:
 *
 *	docker-compose.loadtest.yml   for Compose
 *	kubernetes/                   for Kubernetes, to be applied as a whole
 *	loadtest.yaml                 the same in one file, without namespace and password
 *	verify-job.yaml               to be applied after the test
 *	config/                       copies of the schema and the workload
 *	secrets/password              made once, for its owner only
 *	results/, data/               what workers write
 *
 * A second call for the same directory rewrites all files except the password, which a database's
 * volume may already use. Files of these names that somebody else has made are refused. Each file
 * with the password has a .gitignore beside it.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_FILES_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_FILES_H

#include "console/testing/load/deploy/plan.h"

#define PLAN_COMPOSE_FILE "docker-compose.loadtest.yml"
#define PLAN_KUBERNETES_FILE "loadtest.yaml"
#define PLAN_VERIFY_FILE "verify-job.yaml"

enum plan_platform { PLAN_COMPOSE = 1, PLAN_KUBERNETES = 2 };

/* Makes the directory, too. ret_names gets the files' names, relative to it, each with a newline.
 * With dry_run all is checked and nothing written. ERR_EXISTS, ERR_IO, ERR_LIMIT. */
int plan_files_write(const struct deploy_plan *p, const char *dir, unsigned platforms, bool dry_run,
		     struct buf *ret_names, struct err *e);

#endif
