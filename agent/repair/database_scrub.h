/* One pass of the scrubber (agent/node/scrub.h) over the files of all namespaces.
 *
 * A copy that is known to be damaged is read too. If a page had failed and now all pass, the read
 * error was temporary or the page has been rewritten, and the finding ends. That matters where no
 * other node can give a copy.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_REPAIR_DATABASE_SCRUB_H
#define DROVER_AGENT_REPAIR_DATABASE_SCRUB_H

#include "agent/request/base/service.h"
#include "agent/store/namespace/damage.h"
#include "agent/store/repair/file_scrub.h"

/* All zero at the start of a pass. */
struct database_scrub {
	uint32_t group;
	struct copy_status copy; /* as it was when its file was opened */
	struct file_scrub file;
	bool in_file, done;
};

/* Reads about max_bytes, and adds them to *bytes. ERR_CORRUPT: it has found and reported damage.
 * After any error the pass continues with the next file. */
int database_scrub_step(struct database_scrub *d, struct service *svc, uint64_t max_bytes,
			uint64_t *bytes, struct err *e);
/* Closes the file of a pass that is not done. */
void database_scrub_end(struct database_scrub *d);

#endif
