#include "console/data/wal/wal_tell.h"

#include "console/cluster/cluster.h"
#include "console/data/backup/filters.h"
#include "console/data/feed/namespaces.h"
#include "console/text/text.h"

#include <string.h>

#define STATUS_MS 3000

/* A replica that the user named together with members is not read, because it may lack data. With
 * `all` this needs no note. */
void wal_tell_left_out(const struct cli *cli, const struct log_reader *r,
		       const struct node_set *set)
{
	for (uint32_t i = 0; i < set->n; i++) {
		const struct conf_node *node = set->nodes[i];
		bool named = false, read = false;
		for (int k = 0; k < cli->argc; k++)
			named |= strcmp(cli->argv[k], node->name) == 0;
		for (uint32_t k = 0; k < r->nodes_n; k++)
			read |= r->nodes[k] == node;
		if (named && !read)
			fprintf(stderr,
				"drover wal: skipping replica %s, which may be incomplete, in "
				"favour of the members\n",
				node->name);
	}
}

/* If the changes feed another system, its owner must know that some are missing. */
int wal_tell_filters(struct cli *cli, const struct log_reader *r, struct err *e)
{
	char why[CONF_NODES_MAX][160], text[FILTERS_TEXT_MAX];
	json_t *status[CONF_NODES_MAX];
	int rc;

	/* Replicas are read only if no members were named, so the first node shows which case it
	 * is. */
	if (r->nodes[0]->role != CONF_REPLICA)
		return 0;
	rc = cluster_ask_nodes(cli, r->nodes, r->nodes_n, STATUS_MS, status, why, e);
	for (uint32_t i = 0; !rc && i < r->nodes_n; i++) {
		if (filters_of(status[i], text, sizeof text))
			fprintf(stderr,
				"drover wal: %s is a replica with filters (%s): filtered entries "
				"are empty in its log\n",
				r->nodes[i]->name, text);
		json_decref(status[i]);
	}
	return rc;
}

/* Other commands use main if no namespace is named. Programs see each line's namespace in the
 * line. */
void wal_tell_namespaces(struct cli *cli, uint32_t group)
{
	char names[200];
	struct text t = text_in(names, sizeof names);
	size_t n = 0;
	json_t *list = NULL;

	if (cli->output != OUTPUT_TABLE || group == 0 || cli_given(cli, "namespace") ||
	    namespaces_ask(cli->client, cli->conf, &list, NULL))
		return;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *ns = json_array_get(list, i);
		if (json_field_int(ns, "group") == (int64_t)group)
			text_put(&t, "%s%s", n++ ? ", " : "", json_field_text(ns, "name"));
	}
	if (n > 1)
		fprintf(stderr, "drover wal: changes of all %zu namespaces (%s); -d shows one\n", n,
			names);
	json_decref(list);
}
