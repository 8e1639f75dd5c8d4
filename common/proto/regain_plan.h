/* The file beside agent.ini with which `drover regain` names the new keys of all nodes and of an
 * admin (drover-formats(7), "Regaining control"). It contains no secrets.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_REGAIN_PLAN_H
#define DROVER_COMMON_PROTO_REGAIN_PLAN_H

#include "common/config/conf.h"

#include <jansson.h>

#define REGAIN_FILE "regain.json"

enum regain_step {
	REGAIN_PREPARE = 1, /* accept the nodes' new keys besides the old ones */
	REGAIN_COMMIT,	    /* accept only the new keys; the leader stores them in group 0 */
	REGAIN_REJOIN,	    /* accept only the new keys, which the others have stored already */
};

struct regain_plan {
	uint32_t id; /* random, not 0; the node's status repeats it */
	enum regain_step step;
	char user[LINK_NAME_MAX];
	uint8_t user_key[LINK_KEY_BYTES];
	uint32_t nodes_n;
	struct regain_key {
		uint32_t id;
		uint8_t key[LINK_KEY_BYTES];
		/* The key now on the node's host, possibly from an abandoned attempt. */
		uint8_t present[LINK_KEY_BYTES];
	} nodes[CONF_NODES_MAX];
};

json_t *regain_plan_json(const struct regain_plan *p);
/* false: it is malformed. */
bool regain_plan_take(const json_t *json, struct regain_plan *ret_plan);

#endif
