#include "console/testing/load/report/aggregate_print.h"

#include "common/durable.h"
#include "console/testing/load/report/aggregate_page.h"
#include "console/testing/load/report/aggregate_show.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define PAGE_BYTES_MAX (64u << 20)

int aggregate_form(const char *name, enum output output, enum aggregate_form *ret_form,
		   struct err *e)
{
	static const char *const names[] = {
		[AGGREGATE_TABLE] = "table", [AGGREGATE_JSON] = "json",
		[AGGREGATE_TSV] = "tsv",     [AGGREGATE_MARKDOWN] = "markdown",
		[AGGREGATE_HTML] = "html",
	};

	if (!name) {
		*ret_form = output == OUTPUT_JSON  ? AGGREGATE_JSON
			    : output == OUTPUT_TSV ? AGGREGATE_TSV
						   : AGGREGATE_TABLE;
		return 0;
	}
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(names[i], name) == 0) {
			*ret_form = (enum aggregate_form)i;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID,
		       "--output-format takes table, json, tsv, markdown or html, not '%s'", name);
}

void aggregate_print(FILE *f, const struct aggregate *a, const struct limits *l,
		     enum aggregate_form form)
{
	struct buf page;

	switch (form) {
	case AGGREGATE_TABLE:
		aggregate_table(f, a, l);
		break;
	case AGGREGATE_JSON:
		output_json(f, aggregate_json(a, l));
		break;
	case AGGREGATE_TSV:
		aggregate_tsv(f, a);
		break;
	case AGGREGATE_MARKDOWN:
		aggregate_markdown(f, a, l);
		break;
	case AGGREGATE_HTML:
		buf_init(&page, PAGE_BYTES_MAX);
		aggregate_page(&page, a, l, false);
		if (buf_ok(&page))
			fwrite(page.data, 1, page.len, f);
		else
			fprintf(stderr, "drover: no memory for the page\n");
		buf_done(&page);
		break;
	}
}

int aggregate_write_page(const char *path, const struct aggregate *a, const struct limits *l,
			 struct err *e)
{
	char next[4096];
	FILE *f = NULL;

	if (snprintf(next, sizeof next, "%s.%ld.next", path, (long)getpid()) >= (int)sizeof next)
		return err_set(e, ERR_INVALID, "the path %.100s… is too long", path);
	if (!(f = fopen(next, "we")))
		return err_sys(e, ERR_IO, errno, "cannot write %s", next);
	aggregate_print(f, a, l, AGGREGATE_HTML);
	return durable_replace(f, 0, next, path, e);
}
