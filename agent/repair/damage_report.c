#include "agent/repair/damage_report.h"

#include "agent/base/event_log.h"
#include "agent/consensus/fitness_watch.h"

#include <inttypes.h>
#include <stdio.h>

static const enum problem_kind kinds[] = {PROBLEM_DAMAGED, PROBLEM_DIVERGED, PROBLEM_SUSPECT};
#define KINDS (sizeof kinds / sizeof *kinds)

struct damage_finding {
	uint32_t group;
	struct copy_status copy;
	char name[SQL_NAMESPACE_MAX];
};

/* For a loop over the damaged copies. *f is all zero at first. */
static bool next_finding(struct service *svc, struct damage_finding *f)
{
	for (; f->group < svc->groups_n; f->group++, f->copy.ns = 0) {
		struct executor *executor = svc->executors->of[f->group];
		struct store *store = executor_store(executor);
		while (store_is_damaged(store) && store_next_copy(store, &f->copy)) {
			if (!f->copy.damage.kind)
				continue;
			if (executor_name_of(executor, f->copy.ns, f->name, sizeof f->name) != 1)
				snprintf(f->name, sizeof f->name, "%" PRIu64, f->copy.ns);
			return true;
		}
	}
	return false;
}

json_t *damage_report_names(struct service *svc)
{
	json_t *names = json_array();

	for (struct damage_finding f = {0}; next_finding(svc, &f);)
		json_array_append_new(names, json_string(f.name));
	return names;
}

bool damage_report_news(struct service *svc, uint32_t group)
{
	struct store *store = executor_store(svc->executors->of[group]);
	bool any = false;

	for (struct damage_finding f = {.group = group};
	     next_finding(svc, &f) && f.group == group;) {
		if (!store_take_finding(store, f.copy.ns))
			continue;
		event_log(LOG_ERROR, EVENT_ABOUT(NOTICE, "damage_found"),
			  "found damage in namespace %s: %s", f.name, f.copy.damage.text);
		any = true;
	}
	return any;
}

static void put_remedy(const struct service *svc, const struct mender *m,
		       const struct damage_finding *f, char ret_text[PROBLEM_TEXT_MAX])
{
	const char *node = svc->conf->name;
	enum mender_hold hold = mender_hold_of(svc, &f->copy);
	uint32_t others[RAFT_PEERS_MAX];
	bool self_votes;
	bool alone = member_call_voters(svc, others, &self_votes) == 0;
	bool unproven =
		hold == HOLD_UNPROVEN || (hold == HOLD_NONE && m->failure.code == ERR_REFUSED);

	if (alone)
		snprintf(ret_text, PROBLEM_TEXT_MAX,
			 "no other voter has a copy; restore the namespace from a backup with "
			 "'drover restore', see 'A damaged database' in drover-troubleshooting(7)");
	else if (unproven && f->copy.damage.kind == DAMAGE_MISMATCH)
		snprintf(
			ret_text, PROBLEM_TEXT_MAX,
			"a write does not fit this copy, and it may be the leader's that is wrong; "
			"'drover repair %s' discards this copy; to keep it instead, see "
			"'Damaged databases' in droverd(8)",
			node);
	else if (unproven)
		snprintf(ret_text, PROBLEM_TEXT_MAX,
			 "it is not proven which copy is right; if the others are, run "
			 "'drover repair %s'; see 'Nodes have different data' in "
			 "drover-troubleshooting(7)",
			 node);
	else if (hold == HOLD_TURNED_OFF)
		snprintf(ret_text, PROBLEM_TEXT_MAX, "auto_repair is off; run 'drover repair %s'",
			 node);
	else if (m->failure.code == ERR_NOT_FOUND)
		snprintf(ret_text, PROBLEM_TEXT_MAX,
			 "no voter gives an intact copy (%.120s); start one that has it, or "
			 "restore the namespace from a backup with 'drover restore'",
			 m->failure.text);
	else if (m->failure.code)
		snprintf(ret_text, PROBLEM_TEXT_MAX,
			 "the repair has failed, and is repeated: %.200s", m->failure.text);
	else
		snprintf(
			ret_text, PROBLEM_TEXT_MAX,
			"leave the node running: it is fetching an intact copy from another voter");
}

static enum problem_kind kind_of(struct service *svc, const struct damage_finding *f)
{
	if (f->copy.damage.kind == DAMAGE_DIFFERS)
		return PROBLEM_DIVERGED;
	return svc->replica || loop_best_other(svc->loop, f->group) < FITNESS_DAMAGED
		       ? PROBLEM_DAMAGED
		       : PROBLEM_SUSPECT;
}

static void report_kind(struct service *svc, const struct mender *m, enum problem_kind kind)
{
	/* The scheduled comparison has its own `data_suspect`, about the whole cluster. */
	uint32_t about = kind == PROBLEM_SUSPECT ? svc->conf->id : 0;
	char remedy[PROBLEM_TEXT_MAX];
	struct damage_finding first = {0};
	unsigned n = 0;

	for (struct damage_finding f = {0}; next_finding(svc, &f);)
		if (kind_of(svc, &f) == kind && n++ == 0)
			first = f;
	if (n == 0) {
		problem_gone(svc->problems, kind, about);
		return;
	}
	const char *more = n > 1 ? " and others" : "";
	put_remedy(svc, m, &first, remedy);
	if (kind == PROBLEM_DIVERGED)
		problem_found(svc->problems, kind, about, 0, remedy,
			      "the data of %s differs from other nodes in namespace %s%s",
			      svc->conf->name, first.name, more);
	else
		problem_found(svc->problems, kind, about, 0, remedy,
			      "a database file of %s is damaged, in namespace %s%s: %s",
			      svc->conf->name, first.name, more, first.copy.damage.text);
}

void damage_report(struct service *svc, const struct mender *m)
{
	for (size_t i = 0; i < KINDS; i++)
		report_kind(svc, m, kinds[i]);
}
