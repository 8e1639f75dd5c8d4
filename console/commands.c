#include "console/cluster/members.h"
#include "console/cluster/reach.h"

extern const struct command command_init, command_up, command_start, command_stop, command_restart,
	command_kill, command_pause, command_resume, command_partition, command_heal,
	command_status, command_logs, command_shell, command_clean, command_help,
	command_completion, command_member, command_transfer, command_deploy, command_upgrade,
	command_fault;
extern const struct command command_sql, command_wal, command_verify, command_stress, command_check,
	command_chaos;
extern const struct command command_console, command_replay, command_doctor, command_alerts;
extern const struct command command_repair;
extern const struct command command_backup, command_restore, command_undo, command_snapshot;
extern const struct command command_import, command_export;
extern const struct command command_user, command_config, command_cert, command_key, command_regain,
	command_sessions;
extern const struct command command_demo, command_test, command_load, command_fs;
extern const struct command command_top, command_data, command_search, command_report;
extern const struct command command_pod, command_observe, command_proxy, command_offline;

/* In the order of --help, which follows the life of a cluster. */
const struct command *const commands[] = {
	&command_console,
	&command_replay,
	&command_demo,
	&command_init,
	&command_up,
	&command_deploy,
	&command_upgrade,
	&command_proxy,
	&command_start,
	&command_stop,
	&command_restart,
	&command_kill,
	&command_pause,
	&command_resume,
	&command_partition,
	&command_heal,
	&command_fault,
	&command_status,
	&command_doctor,
	&command_logs,
	&command_search,
	&command_report,
	&command_shell,
	&command_config,
	&command_member,
	&command_transfer,
	&command_user,
	&command_cert,
	&command_key,
	&command_regain,
	&command_sessions,
	&command_offline,
	&command_alerts,
	&command_top,
	&command_data,
	&command_sql,
	&command_wal,
	&command_import,
	&command_export,
	&command_backup,
	&command_restore,
	&command_undo,
	&command_snapshot,
	&command_verify,
	&command_repair,
	&command_stress,
	&command_load,
	&command_fs,
	&command_test,
	&command_check,
	&command_chaos,
	&command_clean,
	/* About the program itself: */
	&command_help,
	&command_completion,
	/* For Pods of Kubernetes: */
	&command_pod,
	/* For the console: */
	&command_observe,
	NULL,
};

const struct cli_ports cli_ports = {.complete_members = members_complete, .explain = reach_explain};
