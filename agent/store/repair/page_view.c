#include "agent/store/repair/page_view.h"

#include "agent/store/namespace/state.h"
#include "agent/store/snapshot/snapshot.h"

#define FIX_TRIES 100

int page_view_open(struct page_view *v, struct store *s, uint64_t id, struct err *e)
{
	char dir[STORE_PATH_MAX], path[STORE_PATH_MAX];
	const struct connection_options o = {
		.path = path, .vfs = s->vfs, .readonly = true, .statements_max = 8};
	struct namespace *ns = state_find(s, id);
	struct copy_status status;

	if (!ns || !store_copy_status(s, id, &status) || status.stopped)
		return err_set(e, ERR_NOT_FOUND, "this node has no usable file of it");
	int code = store_dir(s, dir, sizeof dir, e);
	if (code)
		return code;
	namespace_path(dir, id, path, sizeof path);
	*v = (struct page_view){0};
	code = connection_open(&v->connection, &o, e);
	v->ns = code ? NULL : ns;
	return code;
}

void page_view_close(struct page_view *v)
{
	if (!v->ns)
		return;
	page_view_release(v);
	connection_close(&v->connection);
	v->ns = NULL;
}

static bool has_moved(struct page_view *v)
{
	int moved = 0;

	sqlite3_file_control(v->connection.db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
	return moved;
}

/* Returns 1 if there was a commit meanwhile. */
static int try_fix(struct page_view *v, struct err *e)
{
	struct connection *c = &v->connection;
	struct frames before;
	int64_t applied = 0;

	v->index = state_flushed(v->ns);
	bool known = frames_locate(&before, c->db, e) == 0;
	if (connection_exec(c, "BEGIN", e) ||
	    connection_int(c, "SELECT applied FROM drover_meta", 0, &applied, e))
		return e->code;
	if (has_moved(v))
		return err_set(e, ERR_STALE, "the file has been replaced");
	if ((uint64_t)applied > v->index)
		v->index = (uint64_t)applied;
	if (frames_locate(&v->frames, c->db, e) || !known || !frames_same(&before, &v->frames))
		return 1;
	return frames_measure(&v->frames, e);
}

int page_view_fix(struct page_view *v, struct err *e)
{
	int code = 1;

	for (int i = 0; i < FIX_TRIES && code == 1; i++) {
		state_pin(v->ns);
		v->fixed = true;
		code = try_fix(v, e);
		if (code)
			page_view_release(v);
	}
	return code == 1 ? err_set(e, ERR_BUSY, "there was no moment between two commits") : code;
}

void page_view_release(struct page_view *v)
{
	if (!v->fixed)
		return;
	if (!sqlite3_get_autocommit(v->connection.db))
		connection_exec(&v->connection, "ROLLBACK", NULL);
	state_unpin(v->ns);
	v->fixed = false;
}
