/* Texts with a special meaning in requests with SQL_DEFINE (agent/store/run/define.h). */
#ifndef DROVER_COMMON_PROTO_DEFINE_H
#define DROVER_COMMON_PROTO_DEFINE_H

/* Precedes a statement with TRAIT_BY_ROW (descriptor.h) in the log. */
#define DEFINITION_BY_ROW "/* by row */ "

/* ALTER INDEX old RENAME TO new, which does nothing if there is no such index. */
#define DEFINITION_RENAME_INDEX "ALTER INDEX "

#endif
