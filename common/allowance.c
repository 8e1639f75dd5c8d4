#include "common/allowance.h"

#include <stdatomic.h>

#define UNLIMITED_BYTES (INT64_MAX / 4)

thread_local struct allowance *allowance_current;
static const _Atomic uint64_t *_Atomic setting;

void allowance_follow_setting(const _Atomic uint64_t *max_bytes)
{
	setting = max_bytes;
}

void allowance_begin(struct allowance *a)
{
	const _Atomic uint64_t *max_bytes = setting;

	a->state = ALLOWANCE_OPEN;
	a->steps_left = ALLOWANCE_STEPS;
	a->used_bytes = 0;
	a->max_bytes = max_bytes ? (int64_t)*max_bytes : UNLIMITED_BYTES;
	a->outer = allowance_current;
	allowance_current = a;
}

void allowance_done(struct allowance *a)
{
	allowance_current = a->outer;
}

void allowance_end(struct allowance *a, enum allowance_state reason)
{
	if (a->state != ALLOWANCE_OPEN)
		return;
	a->state = reason;
	a->steps_left = -1;
	if (a->on_end)
		a->on_end(a);
}

bool allowance_check(struct allowance *a)
{
	if (a->state == ALLOWANCE_OPEN && a->should_stop && a->should_stop(a))
		allowance_end(a, ALLOWANCE_STOPPED);
	a->steps_left = a->state == ALLOWANCE_OPEN ? ALLOWANCE_STEPS : -1;
	return a->state == ALLOWANCE_OPEN;
}

int allowance_error(const struct allowance *a, struct err *e)
{
	if (a->state == ALLOWANCE_NO_DISK)
		return err_set(
			e, ERR_LIMIT,
			"there is not enough disk space for the statement's temporary files; "
			"sort or group fewer rows, add an index, or free space in the node's "
			"data directory");
	return err_set(e, ERR_LIMIT,
		       "the statement needs more than %lld MiB of memory; split it, or raise "
		       "limits.statement_mb",
		       (long long)(a->max_bytes >> 20));
}
