/* Compressed connections (CLIENT_COMPRESS): packets travel inside frames, each of which is
 * compressed with zlib, or sent as it is if that would be no shorter.
 *
 * A frame's header is {u24 length, u8 number, u24 uncompressed length, or 0 if not compressed}. The
 * numbers begin at 0 with each command and count both directions. The numbers of the packets inside
 * are not checked, because clients count them in different ways and MySQL and MariaDB accept all.
 * As in those servers, the first packet of a response has the number of its frame.
 *
 * Threads: the connection's. Bounds: a frame has at most 0xffffff bytes, compressed or not. One
 * that is empty, or claims an impossible uncompressed length, is rejected from its header alone.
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
