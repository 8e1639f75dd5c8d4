#include "agent/store/transaction/attached.h"

#include "agent/store/namespace/namespace.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/overlay.h"
#include "agent/store/sqlite/replacing.h"

#include <stdio.h>

static int attach(struct connection *c, const char *file, unsigned i, struct err *e)
{
	char *sql = sqlite3_mprintf("ATTACH %Q AS " SQL_SOURCE_NAME, file, i);

	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory to attach a database");
	replacing_hold();
	int code = connection_exec(c, sql, e);
	replacing_release();
	sqlite3_free(sql);
	return code;
}

/* The first read of each file fixes its state. */
static int execute(struct reader *reader, struct connection *c, unsigned n, struct store_request *r,
		   uint64_t *ret_applied, struct err *e)
{
	char sql[64] = "SELECT applied FROM main.drover_meta";
	int64_t applied = 0, newest = 0;
	int code = connection_exec(c, "BEGIN", e);
	bool writes;

	for (unsigned i = 0; i < n && !code; i++) {
		if (i > 0)
			snprintf(sql, sizeof sql,
				 "SELECT applied FROM " SQL_SOURCE_NAME ".drover_meta", i);
		code = connection_int(c, sql, 0, &applied, e);
		newest = applied > newest ? applied : newest;
	}
	if (code)
		return code;
	reader_execute_on(reader, c, r, 0, &writes);
	*ret_applied = (uint64_t)newest;
	return 0;
}

int attached_read_files(struct reader *reader, const char *dir, const struct attached *a,
			struct store_request *r, uint64_t *ret_applied, struct err *e)
{
	char path[STORE_PATH_MAX + 32] = "";
	struct connection_options o = reader_connection_options(reader, path);
	struct connection c = {0};
	int code = 0;

	o.attached_max = a->n - 1;
	for (unsigned i = 0; i < a->n && !code; i++) {
		namespace_path(dir, a->ns[i], path, sizeof path);
		code = i == 0 ? connection_open(&c, &o, e) : attach(&c, path, i, e);
	}
	if (!code)
		code = execute(reader, &c, a->n, r, ret_applied, e);
	connection_close(&c);
	return code;
}

/* SQLite cannot share a read transaction between connections, so overlays present their pages. */
int attached_read_frames(struct reader *reader, struct frames *const *states, unsigned n,
			 struct store_request *r, struct err *e)
{
	char uri[128] = "";
	struct connection_options o = reader_connection_options(reader, uri);
	struct overlay *overlays[SQL_SOURCES_MAX] = {0};
	struct connection c = {0};
	uint64_t applied;
	int code = 0;

	o.attached_max = n - 1;
	for (unsigned i = 0; i < n && !code; i++) {
		code = frames_measure(states[i], e);
		if (code || (code = overlay_new(&overlays[i], states[i], o.vfs, e)))
			break;
		snprintf(uri, sizeof uri, "file:snapshot?vfs=%s", overlay_vfs(overlays[i]));
		code = i == 0 ? connection_open(&c, &o, e) : attach(&c, uri, i, e);
	}
	if (!code)
		code = execute(reader, &c, n, r, &applied, e);
	connection_close(&c);
	for (unsigned i = 0; i < n; i++)
		overlay_free(overlays[i]);
	return code;
}

bool attached_is_outdated(const struct attached *a, unsigned i, uint64_t defined,
			  struct store_request *r)
{
	if (!a->sources[i].schema || defined <= a->sources[i].schema)
		return false;
	r->status =
		err_set(&r->err, ERR_OUTDATED, "the schema changed after the request was planned");
	r->statement = i;
	r->results_n = 0;
	return true;
}
