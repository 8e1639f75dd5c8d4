/* Any text as MySQL's SQL, in any sql_mode: it is parsed or refused. */
#include "common/mysql/parse/parse.h"
#include "tests/fuzz/target.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct parse_options o = {.version = 80036, .modes = size ? data[0] % 16 : 0};
	struct ast_memory memory = {0};
	struct ast *statement;
	struct err e;
	size_t at = size > 0;

	while (parse_statement((struct slice){data, size}, &o, &at, &memory, &statement, &e) == 1)
		;
	ast_release(&memory);
	return 0;
}
