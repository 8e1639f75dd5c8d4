#include "agent/request/admin/lock_rows.h"

#include "agent/members/namespace_list.h"
#include "agent/request/base/service.h"
#include "agent/sql/command.h"

#define NAME "'lock ' || ?1"
#define LOCKS "name >= 'lock ' AND name < 'lock!'"
#define OURS LOCKS " AND substr(value, 1, 16) = ?1 AND "
#define PARAMS_MAX 3

struct lock_rows_query {
	const char *sql;
	uint32_t params_n;
};

/* Counting is cheap: a cluster has at most 4096 locks. */
static const struct lock_rows_query parts[][2] = {
	[LOCK_TAKE] = {{"INSERT INTO secrets(name, value) SELECT " NAME ", ?2 WHERE (SELECT "
			"count(*) FROM secrets WHERE " LOCKS
			") < 4096 ON CONFLICT(name) DO UPDATE SET value = "
			"excluded.value WHERE value = ?3",
			3},
		       {"SELECT value FROM secrets WHERE name = " NAME, 1}},
	[LOCK_GIVE] = {{"DELETE FROM secrets WHERE name = " NAME
			" AND substr(value, 1, length(?2)) = ?2",
			2}},
	[LOCK_SEE] = {{"SELECT value FROM secrets WHERE name = " NAME, 1}},
	[LOCK_RENEW] = {{"DELETE FROM secrets WHERE " OURS
			 "substr(value, -16) < ?2 AND instr(?3, ',' || lower(hex(substr(name, 6))) "
			 "|| ',') = 0",
			 3},
			{"UPDATE secrets SET value = substr(value, 1, length(value) - 16) || ?2 "
			 "WHERE " OURS "substr(value, -16) <= ?2",
			 2}},
	[LOCK_LIST] = {{"SELECT substr(value, 1, 16) AS process, max(substr(value, -16)) AS number "
			"FROM secrets WHERE " LOCKS " GROUP BY 1",
			0}},
	[LOCK_CLEAR] = {{"DELETE FROM secrets WHERE " OURS "substr(value, -16) <= ?2", 2}},
};

static int take_values(const struct job *job, struct value *ret_values, struct err *e)
{
	const struct lock_rows_query *part = parts[job->command->lock];
	struct sql_statement s = sql_first_statement(&job->sql);

	if (s.params_n != part[0].params_n)
		return err_set(e, ERR_INVALID, "this CLUSTER LOCK takes %u parameters",
			       part[0].params_n);
	for (uint32_t i = 0; i < s.params_n; i++) {
		ret_values[i] = value_get(&s.params);
		if (ret_values[i].type != VALUE_TEXT)
			return err_set(e, ERR_INVALID, "CLUSTER LOCK parameters must be strings");
	}
	return 0;
}

void lock_rows_work(struct job *take_job)
{
	struct job *job = take_job;
	const struct lock_rows_query *part = parts[job->command->lock];
	struct value values[PARAMS_MAX];
	struct core_view v;
	struct err e;

	service_view(job->service, META_GROUP, &v);
	if (v.role != RAFT_LEADER) {
		job_fail_not_leader(job);
		return;
	}
	if (take_values(job, values, &e)) {
		job_fail_err(job, &e);
		return;
	}
	for (unsigned i = 0; i < 2 && part[i].sql; i++)
		job_add(job, part[i].sql, values);
	service_write_meta(job, 0);
}
