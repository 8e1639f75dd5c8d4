#include "console/migrate/binlog/position.h"
#include "console/migrate/changes.h"

static int retain(const struct migration *m, struct remote *source, const struct positions *from,
		  struct err *e)
{
	(void)m, (void)source, (void)from, (void)e;
	return 0;
}

static int open_stream(const struct migration *m, const struct positions *from,
		       changes_describe *describe, void *ctx, struct changes **ret_changes,
		       struct err *e)
{
	(void)m, (void)from, (void)describe, (void)ctx, (void)ret_changes;
	return err_set(e, ERR_UNSUPPORTED, "the binary log cannot be read yet");
}

const struct changes_kind binlog_changes = {
	.identify = binlog_identify,
	.end = binlog_end,
	.snapshot = binlog_snapshot,
	.retain = retain,
	.open = open_stream,
};
