/* Texts with a special meaning in requests with SQL_DEFINE (agent/store/run/define.h). */
#ifndef DROVER_COMMON_PROTO_DEFINE_H
#define DROVER_COMMON_PROTO_DEFINE_H

/* Precedes an INSERT … SELECT that makes each new row from one old row, and keeps its rowid. */
#define DEFINITION_BY_ROW "/* by row */ "

/* Follows a statement that replaces a table's text: no row lacks a column whose default changes. */
#define DEFINITION_SAME_DEFAULTS " /* rows keep their values */"

/* ALTER INDEX old RENAME TO new, which does nothing if there is no such index. */
#define DEFINITION_RENAME_INDEX "ALTER INDEX "

#endif
