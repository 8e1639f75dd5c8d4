#include "agent/store/merge/conflict_retry.h"

#include "agent/store/merge/adapt.h"
#include "agent/store/merge/conflicts.h"
#include "agent/store/merge/corrections.h"

#include <inttypes.h>

int conflict_retry(struct run *run, int64_t id, struct value user, struct slice corrections,
		   int64_t *ret_n, struct err *e)
{
	struct queued t = {.user = user.type == VALUE_TEXT ? user.s : slice_str("")};
	struct resolver m;
	struct buf changes;

	buf_init(&changes, SIZE_MAX);
	resolver_init(&m, run);
	m.retries = true;
	m.t = &t;
	m.denied = run->r->sql->denied;
	int code = conflicts_read(run->ns, id, user, &changes, e);
	t.changes = buf_slice(&changes);
	if (!code && !(code = run_write_ready(run, e)) &&
	    !(code = adapt_changes(&m.targets, &t.changes, &m.adapted, e)) &&
	    !(code = resolver_prepare(&m, t.changes, e)) &&
	    (!corrections.n || !(code = corrections_prepare(&m, corrections, e))) &&
	    !(code = resolver_begin(&m, e)) && !(code = resolve_transaction(&m, e)))
		code = conflicts_remove(run->ns, id, user, ret_n, e);
	if (code == ERR_CONFLICT) {
		err_wrap(e, "conflict %" PRId64 " still does not fit, and stays in the list", id);
		code = e->code = ERR_SQL;
	}
	code = resolver_done(&m, code, e);
	corrections_free(m.corrections);
	buf_done(&changes);
	return code;
}
