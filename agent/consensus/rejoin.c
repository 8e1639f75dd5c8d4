#include "agent/consensus/rejoin.h"

#include "agent/base/flag_file.h"
#include "common/mark.h"
#include "common/proto/wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct rejoin_answer *answer_of(struct rejoin *r, uint32_t id)
{
	for (unsigned i = 0; i < r->answers_n; i++) {
		if (r->answers[i].id == id)
			return &r->answers[i];
	}
	return NULL;
}

static struct rejoin_answer *answer_add(struct rejoin *r, uint32_t id)
{
	struct rejoin_answer *a = answer_of(r, id);

	if (a || r->answers_n == CONF_NODES_MAX)
		return a;
	r->answers[r->answers_n] = (struct rejoin_answer){.id = id};
	return &r->answers[r->answers_n++];
}

/* The other current voters, as far as known, and what each has answered. */
struct other_voter {
	char name[LINK_NAME_MAX];
	bool reported, lost;
};

bool rejoin_awaits(struct rejoin *r, uint32_t id)
{
	unsigned n = atomic_load(&r->awaited_n);
	bool found = false;

	for (unsigned i = 0; i < n && !found; i++)
		found = atomic_load(&r->awaited[i]) == id;
	return found;
}

static void await_more(struct rejoin *r, uint32_t id)
{
	unsigned n = atomic_load(&r->awaited_n);

	if (id == r->conf->id || n == CONF_NODES_MAX || rejoin_awaits(r, id))
		return;
	atomic_store(&r->awaited[n], id);
	atomic_store(&r->awaited_n, n + 1);
}

/* Builds the list from each node's last answer, so that voters removed since are no longer waited
 * for. */
static void await_anew(struct rejoin *r)
{
	atomic_store(&r->awaited_n, 0);
	for (unsigned i = 0; i < r->answers_n; i++) {
		for (unsigned k = 0; k < r->answers[i].voters_n; k++)
			await_more(r, r->answers[i].voters[k]);
	}
}

static void note_voter(struct rejoin *r, uint32_t id, const char *name, struct other_voter *o)
{
	struct rejoin_answer *a = answer_of(r, id);

	if (name)
		memcpy(o->name, name, sizeof o->name);
	else
		snprintf(o->name, sizeof o->name, "node %u", id);
	o->reported = a && a->reported;
	o->lost = a && !a->reported && a->lost;
}

static bool is_in(const struct member_row *rows, size_t n, uint32_t id)
{
	for (size_t i = 0; i < n; i++) {
		if (rows[i].id == id)
			return true;
	}
	return false;
}

/* ret_others has room for twice CONF_NODES_MAX. false: no memory. */
static bool other_voters(struct rejoin *r, struct other_voter *ret_others, unsigned *ret_n)
{
	struct member_row *rows;
	size_t rows_n;
	unsigned n = 0;

	if (member_list_all(r->members, &rows, &rows_n) < 0)
		return false;
	for (size_t i = 0; i < rows_n && n < CONF_NODES_MAX; i++) {
		bool votes = rows[i].role == MEMBER_VOTER || rejoin_awaits(r, rows[i].id);
		if (votes && rows[i].id != r->conf->id)
			note_voter(r, rows[i].id, rows[i].name, &ret_others[n++]);
	}
	for (unsigned i = 0; i < atomic_load(&r->awaited_n); i++) {
		uint32_t id = atomic_load(&r->awaited[i]);
		if (!is_in(rows, rows_n, id))
			note_voter(r, id, NULL, &ret_others[n++]);
	}
	free(rows);
	*ret_n = n;
	return true;
}

static bool is_voter(const struct rejoin *r)
{
	struct member_row row;

	return member_list_find(r->members, r->conf->id, &row) && row.role == MEMBER_VOTER;
}

static bool all_reported(struct rejoin *r)
{
	struct other_voter others[2 * CONF_NODES_MAX];
	unsigned n, reported = 0, lost = 0, missing = 0;

	/* No memory: the voters are asked again soon. */
	if (!other_voters(r, others, &n))
		return false;
	unsigned voters = n + is_voter(r);
	for (unsigned i = 0; i < n; i++) {
		reported += others[i].reported;
		lost += others[i].lost;
		missing += !others[i].reported && !others[i].lost;
	}
	return missing == 0 && (lost == 0 || reported > voters / 2);
}

int rejoin_init(struct rejoin *r, const struct agent_conf *conf, const struct disk *disk,
		struct member_list *members, uint32_t groups_n, bool empty, bool blank,
		struct err *e)
{
	bool founding = false, joining = false, rejoining = false;

	*r = (struct rejoin){.conf = conf, .disk = disk, .members = members, .groups_n = groups_n};
	int rc = flag_file_find(conf, disk, "founding", &founding, e);
	if (rc == 0)
		rc = flag_file_find(conf, disk, "joining", &joining, e);
	if (rc == 0)
		rc = flag_file_find(conf, disk, "rejoining", &rejoining, e);
	if (rc < 0 || (empty && (founding || joining)))
		return rc;
	/* all_reported() is true at once in a cluster of one, where this node cannot have voted for
	 * another. `rejoining && blank`: the node crashed when the adopted terms were durable in
	 * only some groups. */
	if ((empty || (rejoining && blank)) && !all_reported(r)) {
		r->asking = true;
		r->abstaining = true;
		return flag_file_make(conf, disk, "rejoining", e);
	}
	if (rejoining)
		MARK(rejoin_goes_on_after_a_restart);
	r->abstaining = rejoining;
	return 0;
}

static void add_voter(uint32_t *ids, unsigned *n, uint32_t id)
{
	for (unsigned i = 0; i < *n; i++) {
		if (ids[i] == id)
			return;
	}
	if (*n < REJOIN_VOTERS_MAX)
		ids[(*n)++] = id;
}

void rejoin_put_voters(struct buf *b, const struct core_view *views, uint32_t n)
{
	uint32_t ids[REJOIN_VOTERS_MAX];
	unsigned ids_n = 0;

	for (uint32_t g = 0; g < n; g++) {
		const struct core_view *v = &views[g];
		for (unsigned i = 0; i < v->members_n; i++) {
			if (v->roles[i] == RAFT_VOTER)
				add_voter(ids, &ids_n, v->members[i]);
		}
		for (unsigned i = 0; i < v->before_n; i++)
			add_voter(ids, &ids_n, v->before[i]);
	}
	wire_varint(b, ids_n);
	for (unsigned i = 0; i < ids_n; i++)
		wire_varint(b, ids[i]);
}

static bool take_voters(struct rd *rd, struct rejoin_answer *ret)
{
	uint64_t n = rd_count(rd, 1);

	if (n > REJOIN_VOTERS_MAX)
		return false;
	for (uint64_t i = 0; i < n; i++)
		ret->voters[ret->voters_n++] = (uint32_t)rd_varint(rd);
	return rd_end(rd);
}

void rejoin_learn(struct member_list *r, struct slice terms)
{
	struct rd rd = rd_of(terms);

	for (uint64_t n = rd_count(&rd, 1); n > 0; n--)
		rd_varint(&rd);
	if (rd_ok(&rd) && rd_left(&rd) > 0)
		member_list_take(r, &rd);
}

bool rejoin_receive_terms(struct rejoin *r, uint32_t peer, struct slice terms)
{
	struct rd rd = rd_of(terms);
	uint64_t reported[CORE_GROUPS_MAX];
	uint64_t n = rd_count(&rd, 1);

	if (n != r->groups_n && n != 0)
		return false;
	for (uint32_t i = 0; i < n; i++)
		reported[i] = rd_varint(&rd);
	struct rejoin_answer said = {0};
	if (!rd_ok(&rd) || (rd_left(&rd) > 0 && !member_list_take(r->members, &rd)) ||
	    (rd_left(&rd) > 0 && !take_voters(&rd, &said)))
		return false;
	struct rejoin_answer *a = answer_add(r, peer);
	if (!a)
		return false;
	a->voters_n = said.voters_n;
	memcpy(a->voters, said.voters, sizeof a->voters);
	await_anew(r);
	a->reported |= n > 0;
	a->lost = n == 0;
	if (n == 0)
		MARK(rejoin_of_two_at_once);
	for (uint32_t g = 0; g < n; g++)
		r->terms[g] = reported[g] > r->terms[g] ? reported[g] : r->terms[g];
	return all_reported(r);
}

/* Lists the other voters without an answer: those that have lost their data (`lost`), or the
 * rest. */
static size_t put_names(struct rejoin *r, bool lost, char *ret_text, size_t size)
{
	struct other_voter others[2 * CONF_NODES_MAX];
	unsigned others_n = 0;
	size_t n = 0;

	ret_text[0] = 0;
	if (!other_voters(r, others, &others_n))
		return 0;
	for (unsigned i = 0; i < others_n && n < size; i++) {
		if (!others[i].reported && others[i].lost == lost)
			n += (size_t)snprintf(ret_text + n, size - n, "%s%s", n ? ", " : "",
					      others[i].name);
	}
	return n;
}

void rejoin_why(struct rejoin *r, char *ret_text, size_t size)
{
	char names[200];

	if (put_names(r, false, names, sizeof names) > 0) {
		snprintf(ret_text, size, "waiting for %s to respond before rejoining", names);
		return;
	}
	put_names(r, true, names, sizeof names);
	snprintf(ret_text, size,
		 "so was that of %s, and the remaining voters are not a majority, so past votes "
		 "and commits are unknown and this node cannot rejoin; stop the nodes and restore "
		 "a lost data directory, if it is unchanged",
		 names);
}

int rejoin_stage(struct rejoin *r, struct wal *w, struct err *e)
{
	for (uint32_t g = 0; g < r->groups_n; g++) {
		struct wal_group_state ws;
		/* If no node had a term in this group, no vote can have been given. */
		struct wal_job job = {.group = g,
				      .hard_changed = true,
				      .term = r->terms[g],
				      .vote = r->terms[g] ? r->conf->id : 0};
		wal_group(w, g, &ws);
		if (ws.term >= job.term && ws.term > 0) {
			job.term = ws.term;
			job.vote = ws.vote;
		}
		int rc = wal_stage(w, &job, e);
		if (rc < 0)
			return rc;
	}
	r->asking = false;
	return 0;
}

int rejoin_done(struct rejoin *r, struct err *e)
{
	r->abstaining = false;
	return flag_file_remove(r->conf, r->disk, "rejoining", e);
}

int rejoin_founded(const struct rejoin *r, struct err *e)
{
	int rc = flag_file_remove(r->conf, r->disk, "founding", e);

	return rc < 0 ? rc : flag_file_remove(r->conf, r->disk, "joining", e);
}
