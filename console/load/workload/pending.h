/* Temporary: until console/load/datagen exports these. */
#pragma once
#include "console/load/datagen/schema_reading.h"
#include "console/load/datagen/rows.h"
#include <stdio.h>
#define rows_cell(r, row, version, column) (&rows_make(r, row, version)[column])
#define tree_read pending_tree_read
#define schema_from_tree pending_schema_from_tree
static inline int tree_read(struct tree **ret, struct pool *pool, const char *path,
			    const char *what, struct err *e)
{
	static char text[1 << 20];
	FILE *f = fopen(path, "re");
	if (!f)
		return err_set(e, ERR_NOT_FOUND, "cannot read the %s %s", what, path);
	size_t n = fread(text, 1, sizeof text, f);
	fclose(f);
	return tree_parse(ret, pool, slice_of(text, n), path, e);
}
static inline int schema_from_tree(struct schema **ret, const struct tree *top, const char *path,
				   struct err *e)
{
	struct buf b;
	buf_init(&b, 1 << 20);
	tree_json(&b, top);
	int rc = schema_parse(ret, buf_slice(&b), path, e);
	buf_done(&b);
	return rc;
}
