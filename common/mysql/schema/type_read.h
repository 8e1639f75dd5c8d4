/* Reads types and binary literals from the syntax tree. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_TYPE_READ_H
#define DROVER_COMMON_MYSQL_SCHEMA_TYPE_READ_H

#include "common/mysql/parse/tree.h"
#include "common/mysql/type.h"

/* Reads a TYPE node. `collation`: of the table, for strings without their own. `name`: of the
 * column or, in a CAST, the value's text: MySQL's errors quote it ("Too big precision specified for
 * 'a'. Maximum is 65"). */
int my_type_read(const struct ast *type, uint16_t collation, struct slice name,
		 struct ast_memory *memory, struct my_type *ret_type, struct err *e);
/* `word`: that of a TYPE node. */
enum my_base my_type_base(enum word word);
/* The bytes that a HEX or BITS node stands for; .p is NULL: no memory. */
struct slice my_bytes_read(const struct ast *x, struct ast_memory *memory);

#endif
