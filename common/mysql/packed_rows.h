/* The rows of an INSERT as one parameter, so that SQLite's statement does not grow with them.
 *
 * The parameter is a blob with the values of each row in turn (common/proto/value.h). The table
 * ` packed`(blob, width) returns them in the columns ` 0`, ` 1` and so on, and a row's number,
 * from 1, as its rowid. Nodes have that table from feature level 4 on.
 */
#ifndef DROVER_COMMON_MYSQL_PACKED_ROWS_H
#define DROVER_COMMON_MYSQL_PACKED_ROWS_H

#define PACKED_ROWS_TABLE " packed"
#define PACKED_ROWS_WIDTH_MAX 1017 /* as many columns as InnoDB allows */

#endif
