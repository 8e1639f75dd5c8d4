#include "agent/startup/force.h"

#include "agent/consensus/recover.h"
#include "agent/members/identity_files.h"
#include "agent/startup/lock.h"
#include "agent/startup/other_nodes.h"
#include "common/clock.h"

#include <stdio.h>
#include <unistd.h>

#define EXIT_REFUSED 8

static const char *name_of(const struct agent_conf *conf, uint32_t id, char *ret_name, size_t size)
{
	snprintf(ret_name, size, "node %u", id);
	for (uint32_t i = 0; i < conf->peers_n; i++) {
		if (conf->peers[i].id == id)
			snprintf(ret_name, size, "%s", conf->peers[i].name);
	}
	return ret_name;
}

static void print_group(const struct agent_conf *conf, const struct recover *r, uint32_t group)
{
	struct recover_group g;
	char name[32], when[40] = "", member[LINK_NAME_MAX];

	recover_look(r, group, &g);
	core_group_name(group, name, sizeof name);
	if (g.time_us)
		clock_format_us(g.time_us, when);
	printf("  %-8s log up to %llu (term %llu)", name, (unsigned long long)g.last_index,
	       (unsigned long long)g.term);
	if (g.time_us)
		printf(", last written at %s", when);
	if (g.done)
		printf("; this node is already the only member");
	else
		printf("; removes");
	const char *gap = "";
	for (unsigned i = 0; i < g.members_n && !g.done; i++) {
		if (g.members[i] == conf->id)
			continue;
		printf("%s %s", gap, name_of(conf, g.members[i], member, sizeof member));
		gap = ",";
	}
	printf("\n");
}

static bool confirmed(bool yes)
{
	char answer[16] = "";

	if (yes)
		return true;
	fflush(stdout); /* before the output on stderr */
	if (!isatty(STDIN_FILENO)) {
		fputs("droverd: nothing was changed; use --yes to confirm without a terminal\n",
		      stderr);
		return false;
	}
	printf("Make this node a single-node cluster? [y/N] ");
	fflush(stdout);
	if (fgets(answer, sizeof answer, stdin) && (answer[0] == 'y' || answer[0] == 'Y'))
		return true;
	fputs("droverd: nothing was changed\n", stderr);
	return false;
}

static void explain(const struct agent_conf *conf, const struct recover *r, bool behind)
{
	printf("Node %u (%s) of cluster %s would continue alone, with these logs:\n", conf->id,
	       conf->name, conf->cluster_id);
	for (uint32_t g = 0; g <= conf->shards; g++)
		print_group(conf, r, g);
	printf("Later writes that only the other nodes acknowledged will be lost. Unacknowledged "
	       "writes\n"
	       "in this node's log will be committed.\n");
	if (behind)
		printf("This node lost its own data and has not caught up since: another survivor "
		       "may have\n"
		       "more.\n");
	printf("Never start the other nodes with their old data: they would form a second cluster "
	       "with\n"
	       "the same name. If several nodes survive, choose the one with the most recent "
	       "logs.\n");
	printf("The cluster will get a new incarnation id, so saved feed positions become "
	       "invalid.\n");
	printf("Any scheduled events will wait until you run SET GLOBAL event_scheduler = ON.\n");
}

int force_new_cluster(const struct agent_conf *conf, bool yes)
{
	struct identity_label label;
	struct recover *r;
	struct err e;
	bool behind;
	int rc = identity_files_check(conf, &label, &e);

	if (rc == 0)
		rc = lock_data(conf, &e);
	if (rc == 0)
		rc = recover_open(&r, conf, &behind, &e);
	if (rc < 0) {
		fprintf(stderr, "droverd: %s\n", e.text);
		return rc == ERR_REFUSED ? EXIT_REFUSED : 1;
	}
	explain(conf, r, behind);
	rc = other_nodes_check_recover(conf, &e);
	if (rc < 0) {
		fflush(stdout);
		fprintf(stderr, "droverd: %s\n", e.text);
		recover_free(r);
		return rc == ERR_REFUSED ? EXIT_REFUSED : 1;
	}
	if (!confirmed(yes)) {
		recover_free(r);
		return EXIT_REFUSED;
	}
	rc = recover_force(r, &e);
	recover_free(r);
	if (rc < 0) {
		fprintf(stderr, "droverd: %s\n", e.text);
		return 1;
	}
	printf("Done. Start the node (drover start %s, or droverd -c %s), check its data, then add "
	       "nodes\n"
	       "with drover member add or droverd --join.\n",
	       conf->name, conf->path);
	return 0;
}
