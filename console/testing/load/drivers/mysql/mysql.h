/* MySQL and MariaDB as sources, and drover by its MySQL port, by MariaDB's client library.
 *
 * Rows are written by INSERT statements that are prepared once. MariaDB gets the values of a batch
 * as arrays, which was 1.2 times as fast as statements with many rows; others get one statement for
 * each 65,535 values. A batch is one transaction.
 *
 * LOAD DATA LOCAL is not used: MySQL 8 refuses it unless its administrator allows it, and it turns
 * errors into warnings. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_mysql;
/* The same for drover, which source_kind_at chooses for a mysql:// address. */
extern const struct source_kind source_drover_mysql;

#endif
