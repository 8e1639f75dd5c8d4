/* An invented cluster that reports news of itself, for tests of the model and of its views. It
 * depends only on the calls made: the same story gives the same bytes.
 *
 * 	struct model_kit k;
 * 	model_kit_begin(&k, m, 3, 1);   (3 voters, 1 data group, all up and led by n1)
 * 	model_kit_run(&k, 2000);        (two seconds pass; all nodes report their status)
 * 	model_kit_kill(&k, 1);
 */
#ifndef DROVER_TESTS_UNIT_KITS_MODEL_KIT_H
#define DROVER_TESTS_UNIT_KITS_MODEL_KIT_H

#include "console/watch/model/model.h"

/* 2026-01-31T10:00:00Z, the beginning of every story. */
#define MODEL_KIT_BEGIN_US 1769853600000000u
#define MODEL_KIT_NODES_MAX 50
#define MODEL_KIT_GROUPS_MAX 33

struct model_kit_group {
	uint32_t leader; /* 0: none */
	uint64_t term, last;
	uint32_t candidate; /* 0: none */
};

struct model_kit_node {
	enum node_state state;
	pid_t pid;
	uint64_t started_us;
	uint64_t applied[MODEL_KIT_GROUPS_MAX]; /* equals the group's last entry unless `behind` */
	bool behind;				/* applies no more entries */
	uint64_t silent_ms;			/* time without a leader of group 1 */
	uint64_t snapshot;
	uint64_t writes, reads, sent_bytes, received_bytes;
	bool hears[MODEL_KIT_NODES_MAX + 1]; /* by id; false: messages from that node are dropped */
};

struct model_kit {
	struct model *m;
	/* If set, receives the news instead of the model. */
	void (*put)(void *ctx, const struct news *r);
	void *ctx;
	uint64_t at_us;	  /* current time */
	uint64_t step_ms; /* interval of a node's status reports: 100 */
	uint64_t cut_until_us;
	double writes_per_s; /* client load while there is a leader */
	uint32_t commit_p99_us;
	unsigned nodes, shards;
	struct model_kit_group groups[MODEL_KIT_GROUPS_MAX];
	struct model_kit_node all[MODEL_KIT_NODES_MAX + 1]; /* by id */
	int64_t commands;
	uint64_t seed;
};

/* Reports the members and that all processes run, at MODEL_KIT_BEGIN_US. */
void model_kit_begin(struct model_kit *k, struct model *m, unsigned nodes, unsigned shards);
/* Advances the time; running nodes report their status every step_ms. */
void model_kit_run(struct model_kit *k, uint64_t ms);

/* A process dies, starts, is paused or continues. The model learns of it at once. */
void model_kit_kill(struct model_kit *k, uint32_t id);
void model_kit_start(struct model_kit *k, uint32_t id);
void model_kit_pause(struct model_kit *k, uint32_t id);
void model_kit_resume(struct model_kit *k, uint32_t id);
/* In all groups that `id` does not lead, it starts an election in a new term. */
void model_kit_stand(struct model_kit *k, uint32_t id);
/* Makes `id` the leader of all groups, in the term of its election or else in a new one. */
void model_kit_lead(struct model_kit *k, uint32_t id);
/* Cuts the connection between two nodes in both directions. */
void model_kit_cut(struct model_kit *k, uint32_t a, uint32_t b, uint64_t for_ms);
void model_kit_heal(struct model_kit *k);

void model_kit_log(struct model_kit *k, uint32_t node, const char *level_part_text);
/* Writes a row to main.orders. */
void model_kit_entry(struct model_kit *k, unsigned group, int64_t key, const char *customer);
/* A command that starts now and ends after ms. */
void model_kit_command(struct model_kit *k, const char *text, int code, uint32_t ms,
		       const char *says);
/* Adds any news with the current time. */
void model_kit_put(struct model_kit *k, enum news_kind kind, uint32_t node, json_t *take_of);
/* Returns the complete current status of a node, which the test may change and put. */
json_t *model_kit_status(const struct model_kit *k, uint32_t id);

/* Ten minutes of three nodes and one data group, from MODEL_KIT_BEGIN_US on:
 *   0:00  n1 leads; about 400 writes per second
 *   2:00  `kill n1`; n2 wins the election a moment later
 *   3:00  `start n1`
 *   5:00  `partition 1,2/3` for 60 s: n3 is isolated, starts elections, and falls behind
 *   6:00  the partition ends; n3 catches up
 *   6:40  `snapshot n2`
 *   7:30  `stress`: 2500 writes per second for a minute, commits take longer
 *   9:00  `transfer n3` (n3 leads)
 *   9:30  `member promote n9` fails; quiet until 10:00
 */
void model_kit_story(struct model *m);
#define MODEL_KIT_STORY_END_US (MODEL_KIT_BEGIN_US + 600000000u)

#endif
