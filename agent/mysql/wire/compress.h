/* Compressed connections (CLIENT_COMPRESS): packets travel inside of frames, each of which is
 * zlib's or, if that would be no shorter, as it is.
 *
 * A frame is {u24 length, u8 number, u24 length before}, 0 for one that is not compressed. The
 * numbers begin at 0 with each command and count both directions. The numbers of the packets inside
 * are not checked, because clients count them in different ways and MySQL and MariaDB accept all.
 * As there, the first packet of a response has the number of its frame.
 *
 * Threads: the connection's. Bounds: a frame has at most 0xffffff bytes before and after, and
 * one that is empty, or cannot have as many bytes as it says, is refused by its head.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_COMPRESS_H
#define DROVER_AGENT_MYSQL_WIRE_COMPRESS_H

#include "common/buf.h"

struct compressed;

struct compressed *compressed_new(void); /* NULL: no memory */
void compressed_free(struct compressed *z);

/* Input: compressed_read returns how many bytes of packets it had, and 0 if the next frame is not
 * complete. Then compressed_add takes at most compressed_wants() bytes from the socket; false: they
 * are no frame, or there is no memory for it. */
size_t compressed_read(struct compressed *z, uint8_t *to, size_t size);
size_t compressed_wants(const struct compressed *z);
bool compressed_add(struct compressed *z, const uint8_t *data, size_t n);

/* The number of the next frame that is sent. */
uint8_t compressed_number(const struct compressed *z);

/* Output: compressed_pack turns the packets in *out into frames, and does nothing more until
 * compressed_sent, which empties it. false: no memory. */
bool compressed_pack(struct compressed *z, struct buf *out);
void compressed_sent(struct compressed *z, struct buf *out);

#endif
