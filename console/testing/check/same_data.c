#include "console/testing/check/same_data.h"

#include "console/cli/cli.h"
#include "console/data/verify/digest.h"

#include <inttypes.h>
#include <stdlib.h>

static int judge(const struct digest_group *g, struct err *e)
{
	const char *name = json_string_value(json_array_get(g->different, 0));

	if (g->differs)
		return err_set(e, ERR_CORRUPT,
			       "the nodes' data differ at entry %" PRIu64
			       " of group %u, namespace %s; run 'drover verify' for details",
			       g->index, g->group, name ? name : "unknown");
	for (uint32_t i = 0; i < g->n; i++) {
		const struct digest_node *row = &g->nodes[i];
		if (!row->namespaces)
			return err_set(e, row->code, "%s returned no digest: %s", row->node->name,
				       row->why);
	}
	return 0;
}

int same_data(struct client *c, const struct conf_node *const *nodes, uint32_t n, uint32_t group,
	      uint32_t timeout_ms, uint64_t *ret_index, struct err *e)
{
	struct digest_group *g = calloc(1, sizeof *g);

	if (!g)
		return err_set(e, ERR_NOMEM, "no memory for the digests");
	int rc = digest_ask(c, nodes, n, group, timeout_ms, cli_interrupted, g, e);
	if (!rc) {
		*ret_index = g->index;
		rc = judge(g, e);
		digest_group_done(g);
	}
	free(g);
	return rc;
}
