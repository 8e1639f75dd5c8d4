#include "agent/request/report/scheduled_events.h"

#include "common/json.h"

#define TIME(name) ", '$." name "', datetime(value ->> '" name "', 'unixepoch')"
#define TIMES TIME("occurrence") TIME("started") TIME("finished")
#define QUERY                                                                            \
	"SELECT json_set(value, '$.namespace', n.name" TIMES ") FROM " EVENT_ROWS_JOINED \
	" AND n.name NOTNULL"

json_t *scheduled_events_list(struct service *svc, const struct system_asker *who)
{
	struct sql_result r;
	struct buf b;

	buf_init(&b, SQL_ANSWER_BYTES_MAX);
	int rc = who->read(who->reader, META_GROUP, META_NS, QUERY, &b, NULL);
	struct sql_answer answer = {.results_n = 1, .results = buf_slice(&b)};
	json_t *list = rc == 0 && sql_first_rows(&answer, &r) && !r.truncated ? json_array() : NULL;
	for (uint64_t i = 0; list && i < r.rows_n; i++) {
		struct slice text = value_get(&r.values).s;
		json_t *row = json_loadb((const char *)text.p, text.n, 0, NULL);
		struct slice database = slice_str(json_field_text(row, "namespace"));
		if (!who->admin && strcmp(json_field_text(row, "failed_as"), who->user) != 0)
			json_object_del(row, "error");
		if (users_privileges(svc->users, who->user, database, who->role) & PRIVILEGE_EVENT)
			json_array_append(list, row);
		json_decref(row);
	}
	buf_done(&b);
	return list;
}
