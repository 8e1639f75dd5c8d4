/* Turns a plan into files for Compose and for Kubernetes.
 *
 * Strings reach the containers unchanged: what Compose ($NAME) or Kubernetes ($(NAME)) would expand
 * is escaped. The password is only in the Kubernetes document marked `secret`, whose file is for
 * its owner only.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_WRITE_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_WRITE_H

#include "console/cluster/control/engine.h"
#include "console/testing/load/deploy/plan.h"

#define WRITE_BYTES_MAX (8u << 20) /* of one file */

/* `u` can read and write the files that the containers mount. */
int compose_write_plan(const struct deploy_plan *p, const struct engine_user *u, struct buf *b,
		       struct err *e);

/* Each document with the name of its file: "postgresql-statefulset.yaml". */
struct kubernetes_document {
	char file[64];
	struct buf text;
	bool secret;	/* holds the password */
	bool apart;	/* left out of the combined file */
	bool on_demand; /* must not be applied with the others */
};
struct kubernetes_documents {
	struct kubernetes_document *p;
	size_t n;
};

/* ERR_LIMIT: the schema is too long for a ConfigMap. */
int kubernetes_write_plan(const struct deploy_plan *p, const char *password,
			  struct kubernetes_documents *ret_documents, struct err *e);
void kubernetes_documents_done(struct kubernetes_documents *d);

#endif
