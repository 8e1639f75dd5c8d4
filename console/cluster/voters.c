#include "console/cluster/voters.h"

unsigned voters_count(const struct cluster_conf *conf)
{
	unsigned voters = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		voters += conf->nodes[i].role == CONF_VOTER;
	return voters;
}

const char *voters_explain_even(unsigned voters, char ret_drawback[VOTERS_TEXT_MAX])
{
	if (voters == 0 || voters % 2)
		return NULL;
	if (voters == 2) {
		snprintf(ret_drawback, VOTERS_TEXT_MAX,
			 "with 2 voters, the cluster stops if either of them fails");
		return "add a third with 'drover member add'; a small machine will do, see "
		       "drover-runbooks(7)";
	}
	snprintf(ret_drawback, VOTERS_TEXT_MAX, "%u voters tolerate no more failures than %u",
		 voters, voters - 1);
	return "make their number odd with 'drover member add', 'demote' or 'remove'";
}

void voters_warn_if_even(unsigned voters)
{
	char drawback[VOTERS_TEXT_MAX];
	const char *remedy = voters_explain_even(voters, drawback);

	if (remedy)
		fprintf(stderr, "warning: %s: %s\n", drawback, remedy);
}
