/* MySQL's JSON functions and JSON_TABLE, by MariaDB's rules. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_JSON_H
#define DROVER_AGENT_STORE_FUNCTIONS_JSON_H

#include "agent/store/functions/functions.h"

int functions_register_json(sqlite3 *db, struct err *e);
extern const struct function_row json_change_functions[];
extern const struct function_row json_members_functions[];
extern const struct function_row json_search_functions[];
extern const struct function_row json_table_functions[];

#endif
