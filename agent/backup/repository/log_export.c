#include "agent/backup/repository/log_export.h"

#include <errno.h>
#include <stdio.h>

static int write_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	uint32_t size = (uint32_t)entry->payload.n;

	if (fwrite(&size, sizeof size, 1, ctx) == 1 &&
	    (!size || fwrite(entry->payload.p, size, 1, ctx) == 1))
		return 0;
	return err_sys(e, ERR_IO, errno, "cannot save the log");
}

/* Sets the epochs of the span, from the newest base copy before it. */
static bool locate(const struct inventory *v, uint64_t incarnation, struct log_span *span)
{
	for (size_t i = v->bases_n; span->group < v->groups_n && i-- > 0;) {
		const struct inventory_range *range = inventory_range_of(v, &v->bases[i]);
		if (range && range->incarnation == incarnation &&
		    v->bases[i].index[span->group] < span->first) {
			span->first_epoch = v->bases[i].epoch;
			span->last_epoch = range->last_epoch;
			return range->shipped[span->group] >= span->last;
		}
	}
	return false;
}

int log_export(struct repository *r, const struct inventory *v, const json_t *request,
	       struct err *e)
{
	const char *path = json_field_text(request, "path");
	struct log_span span = {.group = json_field_count32(request, "group"),
				.first = json_field_count(request, "first"),
				.last = json_field_count(request, "last")};

	if (!locate(v, json_field_count(request, "incarnation"), &span))
		return err_set(e, ERR_NOT_FOUND, "'drover backup list' shows what it covers");
	FILE *f = fopen(path, "we");
	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot create %s", path);
	int rc = stored_log_read(r, &span, write_entry, f, e);
	if (fclose(f) != 0 && !rc)
		rc = err_sys(e, ERR_IO, errno, "cannot save the log");
	return rc;
}
