/* Resolves the words that denote nodes: ids, names and roles, separated by commas or spaces.
 * Nothing here talks to a node.
 */
#include "common/prng.h"
#include "console/cluster/cluster.h"
#include "console/text/text.h"

#include <assert.h>
#include <string.h>

#define WORD_MAX 128

/* Reads the next word; "1,2" is the same as "1 2". Returns the text after the word and its
 * comma. */
static const char *next_word(const char *list, char *ret_word)
{
	size_t n = strcspn(list, ",");

	snprintf(ret_word, WORD_MAX, "%.*s", (int)n, list);
	return list + n + (list[n] == ',');
}

bool cluster_words_have(int argc, char *const *argv, const char *wanted)
{
	char word[WORD_MAX];

	for (int i = 0; i < argc; i++) {
		for (const char *list = argv[i]; *list;) {
			list = next_word(list, word);
			if (strcmp(word, wanted) == 0)
				return true;
		}
	}
	return false;
}

bool cluster_words_need_view(int argc, char *const *argv)
{
	return cluster_words_have(argc, argv, "leader") ||
	       cluster_words_have(argc, argv, "followers") ||
	       cluster_words_have(argc, argv, "random");
}

static void add(struct node_set *set, const struct conf_node *node)
{
	for (uint32_t i = 0; i < set->n; i++) {
		if (set->nodes[i] == node)
			return;
	}
	set->nodes[set->n++] = node;
}

/* Adds as many random voters as may fail. */
static void add_minority(const struct cluster_conf *conf, struct prng *prng, struct node_set *set)
{
	const struct conf_node *voters[CONF_NODES_MAX];
	uint32_t n = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].role == CONF_VOTER)
			voters[n++] = &conf->nodes[i];
	}
	for (uint32_t left = n - cluster_majority(conf); left; left--) {
		uint32_t pick = prng_below(prng, n);
		add(set, voters[pick]);
		voters[pick] = voters[--n];
	}
}

/* Picks a node that is up, because a command for another node would have no effect. If none is up,
 * picks any. */
static void add_random(const struct cluster_view *view, struct prng *prng, struct node_set *set)
{
	uint32_t up = 0;

	assert(view);
	for (uint32_t i = 0; i < view->n; i++)
		up += view->nodes[i].state == NODE_UP;
	uint32_t pick = prng_below(prng, up ? up : view->n);
	for (uint32_t i = 0; i < view->n; i++) {
		if (up && view->nodes[i].state != NODE_UP)
			continue;
		if (pick-- == 0) {
			add(set, view->nodes[i].conf);
			return;
		}
	}
}

static int add_role(const struct cluster_view *view, bool leader, struct node_set *set,
		    struct err *e)
{
	assert(view);
	const struct cluster_node *who = cluster_leader(view, 1);
	if (!who)
		return err_set(e, ERR_NO_QUORUM,
			       "group 1 has no leader that can be reached, so no %s is known; see "
			       "'drover status'",
			       leader ? "leader" : "follower");
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		bool follows =
			node != who && node->state == NODE_UP && node->conf->role != CONF_REPLICA;
		if (leader ? node == who : follows)
			add(set, node->conf);
	}
	return set->n ? 0 : err_set(e, ERR_NOT_FOUND, "no follower is up");
}

static int add_named(const struct cluster_conf *conf, const char *word, struct node_set *set,
		     struct err *e)
{
	char id[16];

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		snprintf(id, sizeof id, "%u", conf->nodes[i].id);
		if (strcmp(word, id) == 0 || strcmp(word, conf->nodes[i].name) == 0) {
			add(set, &conf->nodes[i]);
			return 0;
		}
	}
	char names[200] = "";
	struct text t = text_in(names, sizeof names);
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		text_put(&t, "%s%s", i ? ", " : "", conf->nodes[i].name);
	return err_set(
		e, ERR_INVALID,
		"there is no node '%s'; nodes are %s, or leader, followers, minority, random, all",
		word, names);
}

static int add_word(const struct cluster_conf *conf, const struct cluster_view *view,
		    const char *word, struct prng *prng, struct node_set *set, struct err *e)
{
	if (strcmp(word, "all") == 0) {
		for (uint32_t k = 0; k < conf->nodes_n; k++)
			add(set, &conf->nodes[k]);
	} else if (strcmp(word, "minority") == 0) {
		add_minority(conf, prng, set);
	} else if (strcmp(word, "random") == 0) {
		add_random(view, prng, set);
	} else if (strcmp(word, "leader") == 0 || strcmp(word, "followers") == 0) {
		return add_role(view, word[0] == 'l', set, e);
	} else {
		return add_named(conf, word, set, e);
	}
	return 0;
}

int cluster_resolve(const struct cluster_conf *conf, const struct cluster_view *view, int argc,
		    char *const *argv, uint64_t seed, struct node_set *ret_set, struct err *e)
{
	struct node_set set = {0};
	struct prng prng = {seed};
	char word[WORD_MAX];
	int rc = 0;

	for (int i = 0; i < argc && rc == 0; i++) {
		const char *list = argv[i];
		do {
			list = next_word(list, word);
			rc = add_word(conf, view, word, &prng, &set, e);
		} while (rc == 0 && *list);
	}
	if (rc)
		return rc;
	if (set.n == 0)
		return err_set(e, ERR_INVALID,
			       "no node selected: a minority of this cluster is empty");
	*ret_set = set;
	return 0;
}
