/* JSONL: one JSON object a line, {"id":7,"name":"Ada"}. files.h tells which files. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_JSONL_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_JSONL_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_jsonl;

#endif
