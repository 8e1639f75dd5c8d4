/* The statements by which statistics are replicated (agent/store/run/statistics.h).
 * All are valid in SQLite, so older releases accept them. */
#ifndef DROVER_COMMON_MYSQL_ANALYZE_H
#define DROVER_COMMON_MYSQL_ANALYZE_H

/* In the log: the first one creates sqlite_stat1, the next two begin changes of its rows, and the
 * fourth loads them on the writer. The view changes the schema version, so that all other
 * connections load them too. */
#define ANALYZE_CREATE "ANALYZE sqlite_master"
#define ANALYZE_DELETE "DELETE FROM sqlite_stat1 WHERE tbl"
#define ANALYZE_INSERT "INSERT INTO sqlite_stat1 VALUES"
#define ANALYZE_LOAD "ANALYZE sqlite_schema"
#define ANALYZE_VIEW "CREATE VIEW `drover_temp_statistics` AS SELECT 1"
#define ANALYZE_VIEW_END "DROP VIEW `drover_temp_statistics`"

#endif
