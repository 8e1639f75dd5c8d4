/* Registers all functions and collations. */
#include "agent/store/functions/aggregate.h"
#include "agent/store/functions/checked.h"
#include "agent/store/functions/collation.h"
#include "agent/store/functions/json.h"
#include "agent/store/functions/local.h"
#include "agent/store/functions/many.h"
#include "agent/store/functions/match.h"
#include "agent/store/functions/optimizations.h"
#include "agent/store/functions/packed.h"
#include "agent/store/functions/queue.h"
#include "agent/store/functions/sizes.h"
#include "agent/store/functions/spatial.h"
#include "agent/store/functions/warned.h"
#include "common/mysql/sqlite_collations.h"

int functions_register(sqlite3 *db, struct err *e)
{
	static const struct function_row *const tables[] = {
		released_functions,
		time_functions,
		schema_functions,
		number_functions,
		math_functions,
		text_functions,
		list_functions,
		pattern_functions,
		hash_functions,
		moment_functions,
		calendar_functions,
		json_change_functions,
		store_functions,
		json_table_functions,
		warned_functions,
		cast_functions,
		identifier_functions,
		sformat_functions,
		lock_functions,
		collated_functions,
		local_functions,
		queue_functions,
		many_functions,
		dumped_functions,
		spatial_functions,
		json_members_functions,
		json_search_functions,
		checked_functions,
		NULL,
	};
	/* Modules that need their own registration code, not just a table of functions. */
	static int (*const others[])(sqlite3 * db, struct err * e) = {sizes_register,
								      functions_register_json,
								      functions_register_aggregate,
								      functions_register_group,
								      functions_register_keep,
								      functions_register_variable,
								      functions_register_numbering,
								      functions_register_spelling,
								      functions_register_walk,
								      packed_register,
								      match_register,
								      functions_register_percentile,
								      sqlite_collations_register,
								      NULL};
	int rc = 0;

	for (size_t i = 0; tables[i] && !rc; i++)
		rc = functions_add(db, tables[i], e);
	for (size_t i = 0; others[i] && !rc; i++)
		rc = others[i](db, e);
	optimizations_set(db, false);
	return rc;
}
