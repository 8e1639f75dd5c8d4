/* The parameters of a prepared statement, as sent with COM_STMT_EXECUTE. */
#ifndef DROVER_AGENT_MYSQL_WIRE_PARAMS_H
#define DROVER_AGENT_MYSQL_WIRE_PARAMS_H

#include "agent/planner/context/param.h"
#include "common/mysql/packet.h"

/* *r must be at the bitmap of NULLs. The values point into the packet, or into the params. false:
 * malformed. Sets *retyped if a type has changed. */
bool params_decode(struct rd *r, struct param *params, uint32_t n, bool *retyped);

#endif
