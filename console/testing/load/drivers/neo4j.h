/* Neo4j: a node for each row, with the table's name as its label and a constraint that its key is
 * unique.
 *
 * Properties: the key is always a text; times with a date are datetime values (texts before Neo4j
 * 3.4); decimals are numbers, but texts if they have more digits than a double keeps (15); bytes
 * are texts of hexadecimal digits, JSON and uuids texts. Lists hold plain values only: a list of
 * lists becomes JSON. There are no nulls: the node lacks the property.
 *
 * A batch is one transaction. Written again, it creates only the nodes that are missing.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_NEO4J_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_NEO4J_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_neo4j;

#endif
