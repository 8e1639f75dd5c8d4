/* What the files of checks.h share. */
#ifndef DROVER_CONSOLE_ADMIN_DOCTOR_CHECKS_PARTS_H
#define DROVER_CONSOLE_ADMIN_DOCTOR_CHECKS_PARTS_H

#include "console/admin/doctor/checks.h"

struct finding {
	enum check_result result;
	const char *node; /* NULL: the whole cluster */
	const char *remedy;
	const char *command; /* may be NULL */
};

void checks_add(struct check_outcome *o, struct finding finding, const char *detail, ...)
	__attribute__((format(printf, 3, 4)));
/* The command that upgrades nodes with this one's `control`; NULL: no single command does. */
const char *checks_upgrade_command(const struct conf_node *node);
/* These return a field of a status, or record why it is missing and return NULL. */
const json_t *checks_node_field(struct check_outcome *o, const struct cluster_node *node,
				const char *key);
const json_t *checks_leader_field(struct check_outcome *o, const struct facts *f, const char *key);

/* checks_nodes.c: does the cluster stay available? */
void checks_health(struct check_outcome *o, const struct facts *f);
void checks_voters(struct check_outcome *o, const struct facts *f);
void checks_placement(struct check_outcome *o, const struct facts *f);
void checks_clocks(struct check_outcome *o, const struct facts *f);
void checks_disk(struct check_outcome *o, const struct facts *f);
void checks_versions(struct check_outcome *o, const struct facts *f);
void checks_boot(struct check_outcome *o, const struct facts *f);
void checks_mysql(struct check_outcome *o, const struct facts *f);

/* checks_protection.c: are the data safe? */
void checks_tls(struct check_outcome *o, const struct facts *f);
void checks_accounts(struct check_outcome *o, const struct facts *f);
void checks_backup(struct check_outcome *o, const struct facts *f);
void checks_verification(struct check_outcome *o, const struct facts *f);
void checks_keys(struct check_outcome *o, const struct facts *f);
void checks_undo(struct check_outcome *o, const struct facts *f);
void checks_alerts(struct check_outcome *o, const struct facts *f);

#endif
