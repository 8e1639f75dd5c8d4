#include "console/testing/load/drivers/files/jsonl.h"

#include "console/testing/load/drivers/files/files.h"

static void put(struct buf *b, const struct json_row *names, const struct cell *cells)
{
	json_row_put(names, b, cells);
}

static int get(struct files_shape *s, struct parsed_row *row, struct slice line, struct err *e)
{
	json_error_t error;
	json_t *json = json_loadb((const char *)line.p, line.n, JSON_ALLOW_NUL, &error);
	int rc = 0;

	(void)s;
	if (json_is_object(json))
		parsed_row_object(row, json);
	else
		rc = err_set(e, ERR_INVALID, "it is not a JSON object%s%s", json ? "" : ": ",
			     json ? "" : error.text);
	json_decref(json);
	return rc;
}

static const struct files_format format = {
	.text = "JSONL",
	.extension = ".jsonl",
	.put = put,
	.get = get,
};

static int jsonl_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return files_open(ret_source, &source_jsonl, &format, o, e);
}

const struct source_kind source_jsonl = {
	.name = "jsonl",
	.other = "ndjson",
	.text = "JSONL",
	.address = "./data",
	.traits = SOURCE_FILES | SOURCE_ANY_KEY,
	.check = files_check,
	.open = jsonl_open,
	.close = files_close,
	.version = files_version,
	.look = files_look,
	.create = files_create,
	.drop = files_drop,
	.write = files_write,
	.finish = files_finish,
	.scan = files_scan,
};
