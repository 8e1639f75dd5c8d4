/* Status reports of an invented cluster, for tests of how they are judged and printed. */
#ifndef DROVER_TESTS_UNIT_KITS_MADE_UP_CLUSTER_H
#define DROVER_TESTS_UNIT_KITS_MADE_UP_CLUSTER_H

#include "console/cluster/cluster.h"

/* An invented cluster with n voters and `shards` data groups, all up and led by n1. Tests change
 * it. */
struct fake {
	struct cluster_conf conf;
	struct cluster_view view;
};

struct fake *fake_new(uint32_t n, unsigned shards);
void fake_free(struct fake *f);
void take_down(struct fake *f, uint32_t id, enum node_state state);
/* Changes a field of what the node reports about a group. */
void set_group(struct fake *f, uint32_t id, unsigned group, const char *key, json_t *take_value);

/* Asserts this verdict on the cluster's health, and that its text contains `words`. */
void judge(struct fake *f, enum health health, const char *words);
/* Returns the output of `drover status`, valid until the next call. */
const char *print(struct fake *f, enum output form, bool groups);

#endif
