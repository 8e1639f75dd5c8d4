/* SHOW of what information_schema does not list: lists that are always the same. */
#include "agent/planner/show/show.h"

#include "agent/planner/show/schema.h"

struct fixed {
	enum word words[6];
	const char *sql;
};

static const struct fixed lists[] = {
	{{W_OPEN}, "SELECT '' AS `Database`,'' AS `Table`,0 AS In_use,0 AS Name_locked WHERE 0"},
	{{W_PROFILES}, "SELECT 0 AS Query_ID,0 AS Duration,'' AS Query WHERE 0"},
	{{W_PROFILE}, "SELECT '' AS Status,0 AS Duration WHERE 0"},
	{{W_MASTER, W_SLAVE, W_REPLICA, W_REPLICAS, W_BINARY, W_RELAYLOG},
	 "SELECT '' AS File,0 AS Position WHERE 0"},
	{{W_BINLOG},
	 "SELECT '' AS Log_name,0 AS Pos,'' AS Event_type,0 AS Server_id,0 AS "
	 "End_log_pos,'' AS Info WHERE 0"},
};

void show_server(struct emit *m, const struct ast *x)
{
	if (x->word == W_PRIVILEGES) {
		schema_show_privileges(m);
		return;
	}
	if (x->word == W_PROCESSLIST) {
		m->d->kind = PLAN_PROCESSES;
		m->d->full = x->flags & AST_F_FULL;
		return;
	}
	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		for (size_t k = 0; k < 6 && lists[i].words[k]; k++) {
			if (lists[i].words[k] != x->word)
				continue;
			emit_put(m, lists[i].sql);
			emit_end_statement(m);
			return;
		}
	}
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support 'SHOW %s'",
		  word_text((enum word)x->word));
}
