#include "agent/store/base/insert_ids.h"

static thread_local struct insert_ids ids;

struct insert_ids *insert_ids(void)
{
	return &ids;
}

bool insert_ids_is_generated(int64_t rowid)
{
	return ids.offered == ids.offered_null && rowid > ids.largest;
}
