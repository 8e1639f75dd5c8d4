#include "console/data/backup/accident.h"

#include "common/proto/loss.h"

#include <string.h>
#include <strings.h>

static const char *const verbs[] = {
	[LOSS_UPDATED] = "updated rows of", [LOSS_DELETED] = "deleted rows of",
	[LOSS_ALTERED] = "altered",	    [LOSS_TRUNCATED] = "truncated",
	[LOSS_DROPPED] = "dropped",
};

struct accident {
	uint64_t loss;
	const char *table;
	const json_t *where;
};

/* `notes` includes the per-user table `notes@alice`. name NULL: any table. */
static struct accident find_worst(json_t *losses, const char *name)
{
	struct accident worst = {0};
	const char *table;
	json_t *where;

	json_object_foreach(losses, table, where)
	{
		uint64_t loss = json_field_count(where, "loss");
		if (loss > worst.loss && loss <= LOSS_DROPPED &&
		    (!name || strcasecmp(name, table) == 0 ||
		     slice_eq_nocase(slice_str(name), slice_of(table, strcspn(table, "@")))))
			worst = (struct accident){loss, table, where};
	}
	return worst;
}

bool accident_avoid(const struct cli *cli, json_t *losses, struct until *until)
{
	bool all_empty = cli_given(cli, "table");
	struct accident first = {0};
	size_t at = 0;

	if (!cli_given(cli, "table"))
		first = find_worst(losses, NULL);
	for (const char *name; (name = cli_next(cli, "table", &at));) {
		struct accident a = find_worst(losses, name);
		all_empty &= a.loss >= LOSS_TRUNCATED;
		if (a.loss && (!first.loss || json_field_count(a.where, "tx") <
						      json_field_count(first.where, "tx")))
			first = a;
	}
	if (!first.loss || until->before)
		return false;
	struct until before = until_before(*until);
	if (before.seq)
		before.tx = json_field_count(first.where, "tx");
	if (!all_empty) {
		fprintf(stderr,
			"drover restore: warning: --until includes the transaction that %s table "
			"%s; if that is the mistake, use --before %s instead\n",
			verbs[first.loss], first.table, until_text(&before).text);
		return false;
	}
	fprintf(stderr,
		"drover restore: --until includes the transaction that %s table %s, which leaves "
		"nothing to restore; using --before %s instead\n",
		verbs[first.loss], first.table, until_text(&before).text);
	*until = before;
	return true;
}
