#include "agent/backup/log_upload.h"

#include "common/thread.h"

static void *put(void *arg)
{
	struct log_upload_slot *slot = arg;
	const struct log_object *o = &slot->object;

	slot->error.code = stored_log_put(slot->repository, &o->span, o->committed_us, &o->entries,
					  &slot->error);
	return NULL;
}

static void end_oldest(struct log_upload *u)
{
	struct log_upload_slot *slot = &u->slots[u->ended++ % LOG_UPLOAD_MAX];

	pthread_join(slot->thread, NULL);
	if (!u->error.code)
		u->error = slot->error;
	if (!u->error.code)
		u->stored(u->ctx, &slot->object);
	u->bytes -= slot->object.entries.len;
	buf_done(&slot->object.entries);
}

static bool has_space(const struct log_upload *u, size_t bytes)
{
	size_t n = u->started - u->ended;

	return !n || (u->repository->remote && n < LOG_UPLOAD_MAX &&
		      u->bytes + bytes <= LOG_UPLOAD_BYTES_MAX);
}

static int outcome(const struct log_upload *u, struct err *e)
{
	if (u->error.code && e)
		*e = u->error;
	return u->error.code;
}

int log_upload_add(struct log_upload *u, struct log_object *take_object, struct err *e)
{
	struct log_upload_slot *slot = &u->slots[u->started % LOG_UPLOAD_MAX];

	while (!has_space(u, take_object->entries.len))
		end_oldest(u);
	*slot = (struct log_upload_slot){.repository = u->repository, .object = *take_object};
	if (u->error.code || thread_spawn(&slot->thread, "backup-put", put, slot, &u->error)) {
		buf_done(&slot->object.entries);
		return outcome(u, e);
	}
	u->started++;
	u->bytes += take_object->entries.len;
	return 0;
}

int log_upload_finish(struct log_upload *u, struct err *e)
{
	while (u->ended < u->started)
		end_oldest(u);
	return outcome(u, e);
}
