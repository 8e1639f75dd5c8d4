/* What the planner and the store agree on for writes that run row by row
 * (agent/planner/rules/rules.h, agent/store/run/each_row.h). */
#ifndef DROVER_COMMON_MYSQL_EACH_ROW_H
#define DROVER_COMMON_MYSQL_EACH_ROW_H

/* The beginning of a script that runs once for each queued row. */
#define EACH_ROW_MARK "/*drover:each row*/"

#endif
