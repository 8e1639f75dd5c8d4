/* Random shapes as GeoJSON (RFC 7946), somewhere on land or sea, a few kilometres wide. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_GEOMETRY_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_GEOMETRY_H

#include "console/testing/load/datagen/schema.h"

#define GEOMETRY_BYTES_MAX 1024

/* Writes less than GEOMETRY_BYTES_MAX, without a NUL; returns what follows it. */
char *geometry_put(char *to, enum data_geometry kind, uint64_t random);

#endif
