/* MySQL's spatial functions, on values in MySQL's format (common/mysql/geometry.h).
 *
 * They take MySQL's arguments, after which my_st_geomfromtext() and my_st_geomfromwkb() need the
 * expected geometry_kind. A NULL argument gives NULL. If the result would depend on a reference
 * system that is not known here, they fail with 3548.
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_SPATIAL_H
#define DROVER_AGENT_STORE_FUNCTIONS_SPATIAL_H

#include "agent/store/functions/functions.h"

extern const struct function_row spatial_functions[];

#endif
