/* The statements by which statistics are replicated (agent/store/run/statistics.h).
 * All are valid in SQLite, so older releases accept them. */
#ifndef DROVER_COMMON_MYSQL_ANALYZE_H
#define DROVER_COMMON_MYSQL_ANALYZE_H

/* In the log, ANALYZE_CREATE creates sqlite_stat1, ANALYZE_DELETE and ANALYZE_INSERT begin the
 * statements that change its rows, and ANALYZE_LOAD loads them on the writer. Creating the view
 * changes the schema version, so that all other connections load them too. */
#define ANALYZE_CREATE "ANALYZE sqlite_master"
#define ANALYZE_DELETE "DELETE FROM sqlite_stat1 WHERE tbl"
#define ANALYZE_INSERT "INSERT INTO sqlite_stat1 VALUES"
#define ANALYZE_LOAD "ANALYZE sqlite_schema"
#define ANALYZE_VIEW "CREATE VIEW `drover_temp_statistics` AS SELECT 1"
#define ANALYZE_VIEW_END "DROP VIEW `drover_temp_statistics`"

#endif
