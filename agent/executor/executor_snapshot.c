#include "agent/executor/executor_state.h"

#include "agent/members/namespace_list.h"
#include "agent/members/users_tickets.h"
#include "agent/snapshot/place.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "agent/base/fatal.h"

#include <stdlib.h>
#include <string.h>

#define AGAIN_MS 1000
#define SAY_AGAIN_MS 60000
#define PIN_PATIENCE_MS 1000
#define PIN_AGAIN_MS 50

/* Removes from a replica's data what its table filter excludes. */
int executor_keep_own(struct executor *s, struct err *e)
{
	if (s->group == META_GROUP)
		return 0;
	return own_filters_keep(s->all->conf, s->all->env->vfs, s->store, e);
}

void executor_pin(struct executor *s)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_PIN});
}

uint64_t executor_pin_now(struct executor *s)
{
	struct store_snapshot *pinned = NULL;
	uint64_t now = clock_mono_ms();
	struct err e = {0};

	if (!s->want_pin)
		return UINT64_MAX;
	if (s->pin_until_ms == 0)
		s->pin_until_ms = now + PIN_PATIENCE_MS;
	/* Without a majority, batches may be in progress for any time, perhaps because the missing
	 * nodes wait for this very copy. What is rolled back comes again through the log. */
	if (now >= s->pin_until_ms && !executor_idle(s) && !s->taken_back) {
		MARK(batches_taken_back_for_a_copy);
		executor_take_back(s);
		executor_apply_committed(s);
	}
	/* While a flush is wanted no new batch begins, so it will happen. */
	executor_flush_now(s);
	int rc = s->want_flush ? ERR_BUSY : store_snapshot_begin(s->store, &pinned, &e);
	if (rc == ERR_BUSY)
		return now < s->pin_until_ms ? s->pin_until_ms * 1000 : (now + PIN_AGAIN_MS) * 1000;
	s->want_pin = false;
	s->pin_until_ms = 0;
	loop_pinned(s->all->loop, s->group, rc == 0 ? pinned : NULL, &e);
	return UINT64_MAX;
}

void executor_free_install(struct executor_install *i)
{
	if (!i)
		return;
	free(i->whole_dir);
	manifest_done(&i->m);
	free(i);
}

int executor_install(struct executor *s, const char *whole_dir, const struct manifest *m,
		     struct err *e)
{
	struct executor_install *i = calloc(1, sizeof *i);

	if (i)
		i->whole_dir = strdup(whole_dir);
	if (!i || !i->whole_dir) {
		executor_free_install(i);
		return err_set(e, ERR_NOMEM, "no memory to install a snapshot");
	}
	int rc = manifest_copy(&i->m, m, e);
	if (rc < 0) {
		executor_free_install(i);
		return rc;
	}
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_INSTALL, .install = i});
	return 0;
}

/* The snapshot has replaced the store. */
static void installed(struct executor *s, uint64_t index)
{
	s->awaits_snapshot = false;
	executor_options_skipped(s);
	s->applied = index;
	if (s->commit < index)
		s->commit = index;
	if (s->group == META_GROUP) {
		executor_load_namespace_list(s);
		/* The other nodes were far ahead, so they already use any new ticket secret. */
		users_ticket_switch(s->all->users);
	}
	executor_show_applied(s);
	atomic_store(&s->flushed_shown, index);
	loop_applied(s->all->loop, s->group, index);
	s->all->moved(s->all->ctx, s->group, index);
}

uint64_t executor_install_now(struct executor *s)
{
	struct store_options o;
	struct err e;

	if (!s->install)
		return UINT64_MAX;
	if (clock_mono_ms() < s->install_again_ms)
		return s->install_again_ms * 1000;
	if (!executor_idle(s) || store_speculative(s->store) > 0)
		executor_take_back(s);
	executor_store_options(s, &o);
	uint64_t index = s->install->m.index;
	const struct snapshot_home home = {s->all->conf, s->all->env->disk, s->all->wal};
	int rc = snapshot_place(&home, s->group, s->store, &o, s->install->whole_dir,
				&s->install->m, &e);
	if (rc == ERR_DISK_FULL || rc == ERR_NOMEM) {
		uint64_t now_ms = clock_mono_ms();
		if (s->install_said_ms == 0 || now_ms >= s->install_said_ms + SAY_AGAIN_MS) {
			log_error("snapshot",
				  "%s: cannot install the snapshot: %s; retrying every second",
				  s->name, e.text);
			s->install_said_ms = now_ms;
		}
		s->install_again_ms = now_ms + AGAIN_MS;
		return s->install_again_ms * 1000;
	}
	if (rc < 0)
		agent_fatal("snapshot", &e);
	if (executor_keep_own(s, &e) < 0)
		agent_fatal("snapshot", &e);
	log_info("snapshot", "%s: installed the snapshot at %llu", s->name,
		 (unsigned long long)index);
	executor_free_install(s->install);
	s->install = NULL;
	installed(s, index);
	return 0;
}
