#include "console/watch/ui/view.h"

const struct view *const ui_views[UI_VIEWS] = {
	&view_nodes,	&view_dashboard,  &view_raft, &view_latency, &view_logs,
	&view_wal,	&view_events,	  &view_sql,  &view_load,    &view_files,
	&view_sessions, &view_statements, &view_data,
};
