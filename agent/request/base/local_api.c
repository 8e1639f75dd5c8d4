#include "agent/request/base/local_api.h"

#include "agent/members/roles.h"
#include "agent/request/base/service.h"
#include "agent/store/namespace/journal.h"
#include "agent/store/transaction/frozen.h"

#include <stdlib.h>

#define LOG_ENTRIES_AT_ONCE 256
#define LOG_BYTES_AT_ONCE (1u << 20)
void local_sql(struct service *svc, const struct local_request *r)
{
	uint32_t timeout_ms = r->timeout_ms ? r->timeout_ms : svc->conf->request_ms;

	if (atomic_load(svc->stopping)) {
		r->done(r->ctx, ERR_BUSY, slice_str("this node is stopping"));
		return;
	}
	struct job *job = job_new(service_hooks.ports, svc, NULL, JOB_SQL, timeout_ms,
				  svc->conf->answer_bytes);
	if (!job) {
		r->done(r->ctx, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	job->local = r;
	job->request.stop = r->stop;
	job->request.needs_no_index = r->needs_no_index;
	service_hooks.sql(job);
}

void local_snapshot_end(struct service *svc, uint64_t group, uint64_t client, uint64_t number)
{
	if (group < svc->groups_n)
		store_frozen_end(executor_store(svc->executors->of[group]), client, number);
}

struct users *local_users(struct service *svc)
{
	return svc->users;
}

const char *local_users_incomplete(struct service *svc)
{
	if (!loop_emptied(svc->loop))
		return NULL;
	return SERVICE_REJOINING " and may lack this user; try again, or use another node";
}

struct sessions *local_sessions(struct service *svc)
{
	return svc->sessions;
}

bool local_feature_on(const struct service *svc, enum feature feature)
{
	return features_on(svc->features, feature);
}

bool local_feature_awaited(struct service *svc, enum feature feature, bool awaits_members)
{
	struct err e;

	return !features_on(svc->features, feature) &&
	       (awaits_members || features_all_heard(svc->features)) &&
	       features_missing(svc->features, feature, "MySQL schema changes", &e) == ERR_BUSY;
}

void local_metrics(struct service *svc, struct buf *b)
{
	svc->ports.put_metrics(svc->ports.ctx, b);
}

const char *local_role_name(enum link_role role)
{
	return roles_name(role);
}

bool local_namespace(struct service *svc, struct slice name, uint64_t *ret_id, uint32_t *ret_group)
{
	struct namespace_list_row row;

	if (!namespace_list_find(svc->namespace_list, name, &row))
		return false;
	*ret_id = row.id;
	*ret_group = row.group;
	return true;
}

bool local_namespace_name(struct service *svc, uint64_t id, char *ret_name)
{
	return namespace_list_name(svc->namespace_list, id, ret_name, SQL_NAMESPACE_MAX);
}

unsigned local_user_shards(struct service *svc, struct slice namespace)
{
	struct namespace_list_row row;

	return namespace_list_find(svc->namespace_list, namespace, &row) &&
			       namespace_list_is_sharded(&row)
		       ? row.options.of[OPTION_USER_SHARDS]
		       : 0;
}

bool local_is_writable(struct service *svc, struct slice namespace)
{
	struct namespace_list_row row;

	return !namespace_list_find(svc->namespace_list, namespace, &row) ||
	       row.options.of[OPTION_ACCESS] == ACCESS_READ_WRITE;
}

void local_namespace_options(struct service *svc, struct slice namespace, struct buf *b)
{
	struct namespace_list_row row;

	if (!namespace_list_find(svc->namespace_list, namespace, &row))
		return;
	if (row.options.of[OPTION_ACCESS] == ACCESS_READ_ONLY)
		row.options.of[OPTION_ACCESS] = ACCESS_READ_WRITE;
	buf_put_text(b, namespace_options_text(&row.options).text);
}

uint32_t local_privileges(struct service *svc, const char *account, struct slice namespace,
			  enum link_role role)
{
	return users_privileges(svc->users, account, namespace.n ? namespace : slice_str("main"),
				role);
}

uint64_t local_defined(struct service *svc, struct slice namespace)
{
	uint64_t id;
	uint32_t group;

	return local_namespace(svc, namespace, &id, &group)
		       ? store_defined(executor_store(svc->executors->of[group]), id)
		       : 0;
}

bool local_changed_definitions(struct service *svc, uint32_t group, uint64_t id, uint64_t since,
			       struct buf *ret_changes, uint64_t *ret_index)
{
	return journal_read(executor_store(svc->executors->of[group]), id, since, ret_changes,
			    ret_index);
}

uint64_t local_applied(struct service *svc, uint32_t group)
{
	return executor_applied(svc->executors->of[group]);
}

int local_log(struct service *svc, uint32_t group, uint64_t from,
	      int (*take)(void *ctx, const struct log_entry *entry, struct err *e), void *ctx,
	      uint64_t *ret_next, struct err *e)
{
	struct wal_entry entries[LOG_ENTRIES_AT_ONCE];
	struct wal_group_state ws;
	uint64_t to = local_applied(svc, group);
	size_t want = LOG_ENTRIES_AT_ONCE, got = 0;

	wal_group(svc->wal, group, &ws);
	*ret_next = from;
	if (from < ws.first_index) {
		*ret_next = ws.first_index;
		return err_set(e, ERR_NOT_FOUND, "the log begins at %llu",
			       (unsigned long long)ws.first_index);
	}
	if (from > to)
		return 0;
	if (want > to - from + 1)
		want = (size_t)(to - from + 1);
	int rc = executor_read_log(svc->executors->of[group], from, want, LOG_BYTES_AT_ONCE,
				   entries, &got, e);
	for (size_t i = 0; i < got && rc == 0; i++) {
		const struct log_entry entry = {.index = entries[i].index,
						.term = entries[i].term,
						.kind = entries[i].kind,
						.payload = blob_slice(entries[i].data)};
		rc = take(ctx, &entry, e);
		*ret_next = entry.index + 1;
	}
	if (got)
		wal_entries_unref(entries, got);
	return rc;
}
