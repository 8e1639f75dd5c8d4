#include "agent/base/conditions.h"

#include <string.h>

const struct condition_row condition_rows[CONDITIONS] = {
	[PROBLEM_DISK_FULL] = {"disk_full", PROBLEM_STOPS, "critical", 15, PER_NODE, SYMPTOM_NEVER,
			       "DiskFull"},
	[PROBLEM_NO_LEADER] = {"no_leader", PROBLEM_STOPS, "critical", 15, PER_NODE,
			       SYMPTOM_OF_NODE, "NodeStopped"},
	[PROBLEM_BEHIND] = {"behind", PROBLEM_STOPS, "critical", 60, PER_NODE, SYMPTOM_OF_NODE,
			    "NodeStopped"},
	[PROBLEM_EMPTIED] = {"emptied", PROBLEM_STOPS, "critical", 60, PER_NODE, SYMPTOM_OF_NODE,
			     "NodeStopped"},
	[PROBLEM_INCOMPATIBLE] = {"incompatible", PROBLEM_WARNS, "warning", 300, PER_CLUSTER,
				  SYMPTOM_NEVER, "NodeUnwell"},
	[PROBLEM_KEY] = {"key", PROBLEM_WARNS, "warning", 300, PER_CLUSTER, SYMPTOM_NEVER,
			 "NodeUnwell"},
	[PROBLEM_SETTING] = {"setting", PROBLEM_WARNS, "warning", 300, PER_CLUSTER, SYMPTOM_NEVER,
			     "NodeUnwell"},
	[PROBLEM_CLOCK] = {"clock", PROBLEM_WARNS, "warning", 300, PER_NODE, SYMPTOM_OF_OUTAGE,
			   "NodeUnwell"},
	[PROBLEM_DISK_SLOW] = {"disk_slow", PROBLEM_WARNS, "warning", 300, PER_NODE, SYMPTOM_NEVER,
			       "NodeUnwell"},
	[PROBLEM_LINK_SLOW] = {"link_slow", PROBLEM_WARNS, "warning", 300, PER_CLUSTER,
			       SYMPTOM_OF_OUTAGE, "NodeUnwell"},
	[PROBLEM_BACKUP] = {"backup", PROBLEM_WARNS, "critical", 15, PER_SUBJECT, SYMPTOM_NEVER,
			    "BackupLate"},
	[PROBLEM_FILES] = {"files_missing", PROBLEM_WARNS, "warning", 300, PER_SUBJECT,
			   SYMPTOM_OF_OUTAGE, "NodeUnwell"},
	[PROBLEM_DIVERGED] = {"diverged", PROBLEM_STOPS, "critical", 15, PER_NODE, SYMPTOM_NEVER,
			      "DataDiverged"},
	[PROBLEM_SUSPECT] = {"data_suspect", PROBLEM_WARNS, "critical", 15, PER_CLUSTER,
			     SYMPTOM_NEVER, "DataDiverged"},
	[PROBLEM_DISK_LOW] = {"disk_low", PROBLEM_NOTE, "warning", 60, PER_NODE, SYMPTOM_OF_NODE,
			      "DiskFillsUp"},
	[PROBLEM_CERTIFICATE] = {"certificate", PROBLEM_NOTE, "warning", 60, PER_CLUSTER,
				 SYMPTOM_NEVER, "CertificateEnds"},
	[PROBLEM_VERSION] = {"version", PROBLEM_NOTE, "warning", 86400, PER_CLUSTER, SYMPTOM_NEVER,
			     "VersionsDiffer"},
	[PROBLEM_BACKUP_GAP] = {"backup_gap", PROBLEM_NOTE, "warning", 60, PER_SUBJECT,
				SYMPTOM_NEVER, "BackupGap"},
	[PROBLEM_AGENT_INI] = {"agent_ini", PROBLEM_WARNS, "warning", 300, PER_NODE, SYMPTOM_NEVER,
			       "NodeUnwell"},
	[PROBLEM_QUEUED] = {"offline_queue", PROBLEM_WARNS, "warning", 300, PER_NODE,
			    SYMPTOM_OF_NODE, "NodeUnwell"},
	[PROBLEM_CONFLICTS] = {"conflicts", PROBLEM_NOTE, "warning", 15, PER_SUBJECT, SYMPTOM_NEVER,
			       "NeedsAttention"},
	[PROBLEM_SUSPENDED] = {"index_suspended", PROBLEM_WARNS, "warning", 300, PER_CLUSTER,
			       SYMPTOM_NEVER, "NodeUnwell"},
	[PROBLEM_GENERATED] = {"generated_differs", PROBLEM_WARNS, "warning", 300, PER_CLUSTER,
			       SYMPTOM_NEVER, "NodeUnwell"},
	[PROBLEM_EVENTS] = {"scheduled_events", PROBLEM_NOTE, "warning", 60, PER_SUBJECT,
			    SYMPTOM_NEVER, "NeedsAttention"},
	[PROBLEM_EXPORT_GAP] = {"export_gap", PROBLEM_NOTE, "warning", 60, PER_CLUSTER,
				SYMPTOM_NEVER, "NeedsAttention"},
	[PROBLEM_ALERTS] = {"alerts", PROBLEM_NOTE, "warning", 0, PER_NODE, SYMPTOM_NEVER,
			    "NeedsAttention"},
	[PROBLEM_BUCKET] = {"backup_bucket", PROBLEM_NOTE, "warning", 60, PER_SUBJECT,
			    SYMPTOM_NEVER, "NeedsAttention"},
	[PROBLEM_UNVERIFIED] = {"backup_unverified", PROBLEM_NOTE, "warning", 60, PER_SUBJECT,
				SYMPTOM_NEVER, "BackupUnverified"},
	[CONDITION_NODE_DOWN] = {"node_down", PROBLEM_STOPS, "critical", 15, PER_NODE,
				 SYMPTOM_NEVER, "NodeDown"},
	[CONDITION_REPLICA_DOWN] = {"replica_down", PROBLEM_STOPS, "critical", 15, PER_NODE,
				    SYMPTOM_NEVER, "NodeDown"},
	[CONDITION_QUORUM_LOST] = {"quorum_lost", PROBLEM_STOPS, "critical", 15, PER_CLUSTER,
				   SYMPTOM_NEVER, "NoLeader"},
};

unsigned conditions_find(const char *name)
{
	unsigned kind = 0;

	while (kind < CONDITIONS && strcmp(condition_rows[kind].name, name) != 0)
		kind++;
	return kind;
}
