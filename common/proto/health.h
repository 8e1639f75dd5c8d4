/* The bodies of RPC_HEALTH, with which proxies poll the nodes (drover-formats(7), "Health").
 *
 * The response is JSON with the field names of RPC_STATUS, so one decoder also reads the status of
 * releases that lack RPC_HEALTH. The request is empty, or a proxy's report about itself.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_HEALTH_H
#define DROVER_COMMON_PROTO_HEALTH_H

#include "common/config/conf.h"
#include "common/proto/incarnation.h"

#define HEALTH_GROUPS_MAX 33
#define HEALTH_PRINT_BYTES 32
#define HEALTH_REPORT_MS 1000 /* between two reports to one node */
#define HEALTH_REPORT_BYTES_MAX 8192
#define HEALTH_TEXT_MAX 256

struct health_member {
	uint32_t id;
	char name[LINK_NAME_MAX];
	char rpc[CONF_ADDRESS_MAX];
	uint8_t key[LINK_KEY_BYTES];
	uint8_t former_key[LINK_KEY_BYTES]; /* common/tls/former.h; zeroes: none */
};

/* The voters and learners at an index of group 0. Unused bytes are zero. */
struct health_members {
	struct incarnation incarnation;
	uint64_t index;
	uint32_t n;
	struct health_member of[CONF_NODES_MAX];
};

struct health_response {
	char rpc[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX]; /* as the node knows them; "": off */
	bool starting, stopping;
	bool failing;	/* a problem such as a full disk keeps the node from serving */
	bool disk_hung; /* statements that it has begun will not end */
	bool needs_tls; /* for MySQL clients on other machines */
	uint8_t print[HEALTH_PRINT_BYTES];
	uint32_t request_ms, mysql_connections; /* 0: not reported */
	uint64_t request_bytes;
	uint64_t lag_ms, lag_entries; /* the largest of any group */
	uint32_t groups_n;
	struct {
		uint32_t leader; /* 0: none */
		uint64_t term;
	} groups[HEALTH_GROUPS_MAX];
	struct health_members members;
};

/* A new object with "incarnation", "members_index" and "members". */
json_t *health_members_json(const struct health_members *m);
/* Reads those fields. false: they are malformed, or name no member. */
bool health_members_take(const json_t *object, struct health_members *ret_members);
const struct health_member *health_members_find(const struct health_members *m, uint32_t id);

bool health_response_decode(struct slice body, struct health_response *ret_response);

/* Returns a new object with exactly the fields of a report, whose strings are printable ASCII and
 * shorter than HEALTH_TEXT_MAX. NULL: malformed, or no memory. */
json_t *health_report_decode(struct slice body);

#endif
