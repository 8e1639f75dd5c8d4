#include "console/testing/load/drivers/files/files_reader.h"

#include <stdlib.h>

int files_reader_open(struct files_reader *r, const struct files_format *format,
		      const struct data_table *t, int fd, const char *name, struct err *e)
{
	*r = (struct files_reader){.format = format};
	line_reader_init(&r->lines, fd, name, format->quotes);
	return parsed_row_init(&r->row, t, e);
}

void files_reader_done(struct files_reader *r)
{
	line_reader_done(&r->lines);
	parsed_row_done(&r->row);
	free(r->shape.columns);
}

static int tell_line(const struct files_reader *r, int rc, struct err *e)
{
	if (rc < 0 && e)
		err_wrap(e, "%s, line %llu", r->lines.name, (unsigned long long)r->lines.number);
	return rc;
}

int files_reader_next(struct files_reader *r, struct slice *ret_line, struct err *e)
{
	for (;;) {
		int rc = line_reader_next(&r->lines, ret_line, e);
		if (rc <= 0)
			return rc;
		if (r->lines.number > 1 || !r->format->get_head) {
			if (ret_line->n)
				return 1;
			continue;
		}
		if (!r->lines.complete)
			return 0;
		rc = r->format->get_head(&r->shape, r->row.table, *ret_line, e);
		if (rc < 0)
			return tell_line(r, rc, e);
	}
}

int files_reader_parse(struct files_reader *r, struct slice line, struct err *e)
{
	parsed_row_clear(&r->row);
	return tell_line(r, r->format->get(&r->shape, &r->row, line, e), e);
}
