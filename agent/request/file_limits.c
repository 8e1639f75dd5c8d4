#include "agent/request/file_limits.h"

#include "agent/store/fs/quota.h"

bool file_limits_were_consulted(void)
{
	return quota_was_asked();
}

void file_limits_set_disks_full(bool full)
{
	quota_set_disks_full(full);
}
