/* Reads the flags of `drover stress` that say where the load goes and how it logs in: --protocol,
 * --hosts, --connections, --user, --password-file, --token-file, --tls and --tls-ca. A flag that
 * the protocol cannot honour is rejected by name.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_STRESS_TARGET_H
#define DROVER_CONSOLE_TESTING_STRESS_TARGET_H

#include "console/testing/stress/hosts.h"
#include "console/testing/stress/load.h"

struct stress_target {
	const char *protocol; /* "native", "mysql" or "http" */
	struct load_hosts hosts;
	struct channel_options channels;
	char secret[2048]; /* the password or the token */
};

/* Checks that the hosts answer, and sets o->client and o->hosts, or o->channels. These point into
 * *t. o->namespace and o->timeout_ms must be set. */
int stress_target_open(struct stress_target *t, struct cli *cli, struct load_options *o,
		       struct err *e);

#endif
