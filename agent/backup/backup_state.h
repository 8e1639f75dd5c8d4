/* What the files of backup.h share. */
#ifndef DROVER_AGENT_BACKUP_BACKUP_STATE_H
#define DROVER_AGENT_BACKUP_BACKUP_STATE_H

#include "agent/backup/access_check.h"
#include "agent/backup/backup.h"

#define BACKUP_OFF_ROW "backup_off"

struct backup {
	struct shipping shipping;
	struct service_backup ports;
	atomic_uint calls;
	/* Only for the thread "backup": */
	struct shipper *shipper;
	uint64_t shipper_term;
	json_t *target;	       /* NULL: disabled */
	uint64_t target_index; /* of group 0, when the target was read */
	uint64_t asked_ms;
	struct access_check access;
};

/* backup_call.c: service_backup.take */
void backup_take_call(void *ctx, struct rpc_call *take_call);

#endif
