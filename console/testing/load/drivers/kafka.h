/* Kafka: a topic for each table, a message for each row, with the row's key as the message's.
 *
 * kafka://user:password@host:9092,host:9092?format=json&security.protocol=sasl_ssl
 *
 * All options other than `format` are properties of librdkafka.
 *
 * Messages are Protocol Buffers (kafka_proto.h), or JSON objects. The producer is idempotent: when
 * the library sends something again the server notices. Only after a crash or a long outage must a
 * batch be written a second time (source_batch.again); then the topic is read once to see which
 * rows have arrived.
 *
 * A topic has no rows that could be read or changed one by one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_kafka;

#endif
