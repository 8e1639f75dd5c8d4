/* drover as a source, by any of its three protocols; the address decides:
 *
 *	/path/cluster.ini or /path/cluster.ini?namespace=shop	its own (drover-formats(7))
 *	http://user:password@127.0.0.1:8001/shop			HTTP (drover-http(7))
 *	mysql://user:password@127.0.0.1:3307/shop		MySQL's (drover-mysql(7))
 *
 * source_kind_at replaces this source by source_drover_mysql for the last of these.
 *
 * Without a name it is the namespace main. A batch that is larger than a request of 8 MiB, or over
 * HTTP has more than 32,766 values, becomes several transactions. If one of the later ones fails,
 * the outcome of the batch is unknown. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DROVER_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DROVER_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_drover;

#endif
