/* Packets of the MySQL client protocol: framing, integers and strings, and the answers that all
 * commands share.
 *
 * A packet is a payload in frames of {u24 length, u8 number}; a frame of 0xffffff bytes is followed
 * by another one, which may be empty. Numbers start at 0 in each exchange. Integers are
 * little-endian; "length-encoded" ones take 1, 3, 4 or 9 bytes. Packets are read with struct rd of
 * common/proto/wire.h and written to a struct buf; failures of both are sticky. Only the buffers
 * allocate memory, each up to its limit.
 *
 * Described in MySQL's "Client/Server Protocol" and MariaDB's knowledge base under the same name.
 */
#ifndef DROVER_COMMON_MYSQL_PACKET_H
#define DROVER_COMMON_MYSQL_PACKET_H

#include "common/err.h"
#include "common/mysql/packet_type.h"
#include "common/proto/wire.h"

#define PACKET_FRAME_MAX 0xffffffu
#define PACKET_SALT_BYTES 20
#define PACKET_LOGIN_HEAD_BYTES 32 /* before the user's name */
#define PACKET_TOO_LARGE \
	"Got a packet bigger than 'max_allowed_packet' bytes (request_mb in agent.ini)"

enum packet_capability {
	CAN_LONG_PASSWORD = 1u << 0,
	CAN_FOUND_ROWS = 1u << 1,
	CAN_LONG_FLAG = 1u << 2,
	CAN_CONNECT_WITH_DB = 1u << 3,
	CAN_COMPRESS = 1u << 5,
	CAN_LOCAL_FILES = 1u << 7,
	CAN_PROTOCOL_41 = 1u << 9,
	CAN_INTERACTIVE = 1u << 10,
	CAN_SSL = 1u << 11,
	CAN_TRANSACTIONS = 1u << 13,
	CAN_SECURE_CONNECTION = 1u << 15,
	CAN_MULTI_STATEMENTS = 1u << 16,
	CAN_MULTI_RESULTS = 1u << 17,
	CAN_PS_MULTI_RESULTS = 1u << 18,
	CAN_PLUGIN_AUTH = 1u << 19,
	CAN_CONNECT_ATTRS = 1u << 20,
	CAN_LENENC_AUTH = 1u << 21,
	CAN_SESSION_TRACK = 1u << 23,
	CAN_DEPRECATE_EOF = 1u << 24,
};

enum packet_status {
	STATUS_IN_TRANS = 1,
	STATUS_AUTOCOMMIT = 2,
	STATUS_MORE_RESULTS = 8,
	STATUS_CURSOR_EXISTS = 64,
	STATUS_LAST_ROW_SENT = 128,
	STATUS_NO_BACKSLASH_ESCAPES = 512, /* decides how clients quote text */
	STATUS_OUT_PARAMS = 4096,	   /* this result has the values of a CALL's parameters */
	STATUS_IN_READ_ONLY = 8192,
	STATUS_STATE_CHANGED = 16384,
};

enum packet_command {
	COM_QUIT = 1,
	COM_INIT_DB = 2,
	COM_QUERY = 3,
	COM_FIELD_LIST = 4,
	COM_REFRESH = 7,
	COM_STATISTICS = 9,
	COM_PROCESS_INFO = 10,
	COM_PROCESS_KILL = 12,
	COM_PING = 14,
	COM_CHANGE_USER = 17,
	COM_STMT_PREPARE = 22,
	COM_STMT_EXECUTE = 23,
	COM_STMT_SEND_LONG_DATA = 24,
	COM_STMT_CLOSE = 25,
	COM_STMT_RESET = 26,
	COM_SET_OPTION = 27,
	COM_STMT_FETCH = 28,
	COM_RESET_CONNECTION = 31,
};

/* --- input --- */

/* Joins frames to one payload at a time. */
struct packet_in {
	struct buf payload;
	uint8_t header[4];
	unsigned header_n;
	uint32_t left;	/* bytes left of the current frame */
	uint8_t number; /* of the last frame */
	bool follows;	/* another frame of the same packet follows */
};
void packet_in_init(struct packet_in *p, size_t payload_max);
void packet_in_done(struct packet_in *p);
/* Takes bytes up to the end of one packet; *ret_complete: it is complete. Returns how many it took.
 * ERR_LIMIT: the payload would exceed its limit (no memory was allocated for it); ERR_PROTOCOL:
 * wrong frame number; ERR_NOMEM. `expected`: the number of the first frame, or PACKET_ANY_NUMBER
 * to check none. */
#define PACKET_ANY_NUMBER (-1)
int64_t packet_feed(struct packet_in *p, int expected, const uint8_t *data, size_t n,
		    bool *ret_complete);

/* How long a client may take to send a packet, of which so many bytes have arrived. */
static inline uint64_t packet_time_limit_ms(size_t bytes)
{
	return 30000 + (uint64_t)bytes * 1000 / 16384;
}

uint64_t packet_get_lenenc(struct rd *r);
struct slice packet_get_string(struct rd *r);	  /* with a length-encoded length */
struct slice packet_get_terminated(struct rd *r); /* up to a NUL, which is skipped */

/* The client's answer to the greeting; COM_CHANGE_USER has nearly the same format. */
struct packet_login {
	uint32_t capabilities;
	uint32_t packet_max;
	uint8_t charset;
	struct slice user, proof, database, plugin;
	bool wants_tls; /* everything after this packet is encrypted */
};
bool packet_login_decode(struct slice in, struct packet_login *ret_login);
bool packet_change_user_decode(struct slice in, uint32_t capabilities,
			       struct packet_login *ret_login);

/* --- output --- */

/* Writes consecutive packets and numbers them. */
struct packet_out {
	struct buf *b;
	size_t start;
	uint8_t number;
	bool deprecates_eof; /* CAN_DEPRECATE_EOF was negotiated */
};
void packet_begin(struct packet_out *o);
void packet_end(struct packet_out *o);

void packet_put_lenenc(struct buf *b, uint64_t v);
void packet_put_string(struct buf *b, struct slice s);

void packet_greeting(struct packet_out *o, uint32_t connection, const char *version,
		     uint32_t capabilities, uint16_t status, const uint8_t *salt,
		     const char *plugin);
/* A minimal login: only with wants_tls, or with user and proof. */
void packet_login_put(struct packet_out *o, const struct packet_login *l);
void packet_auth_switch(struct packet_out *o, const char *plugin, const uint8_t *salt);
/* `changes`: of the session (track.h); empty if there are none. */
void packet_ok(struct packet_out *o, uint64_t affected, uint64_t last_id, uint16_t status,
	       uint16_t warnings, const char *info, struct slice changes);
/* Ends a result or a response. With deprecates_eof it is an OK packet with the first byte of EOF.
 */
void packet_eof(struct packet_out *o, uint16_t status, uint16_t warnings);
/* Follows a list of columns whose length the client knows. With deprecates_eof nothing does. */
void packet_columns_end(struct packet_out *o, uint16_t status);
void packet_error(struct packet_out *o, unsigned number, const char *state, const char *text);

enum packet_column_flag {
	COLUMN_NOT_NULL = 1,
	COLUMN_PRIMARY_KEY = 2,
	COLUMN_UNIQUE_KEY = 4,
	COLUMN_MULTIPLE_KEY = 8,
	COLUMN_BLOB = 16,
	COLUMN_UNSIGNED = 32,
	COLUMN_ZEROFILL = 64,
	COLUMN_BINARY = 128,
	COLUMN_ENUM = 256,
	COLUMN_AUTO_INCREMENT = 512,
	COLUMN_TIMESTAMP = 1024,
	COLUMN_SET = 2048,
	COLUMN_NO_DEFAULT = 4096,
	COLUMN_NOW_ON_UPDATE = 8192,
	COLUMN_PART_OF_KEY = 16384,
	COLUMN_NUMERIC = 32768,
};
#define CHARSET_UTF8MB4 45
#define CHARSET_BINARY 63

struct packet_column {
	struct slice database, table, name;
	struct slice original_table, original; /* names, where the query gave them others */
	enum packet_type type;
	uint32_t length;
	uint16_t flags;
	uint8_t decimals;
	uint16_t charset;
};
/* with_default: in answers to COM_FIELD_LIST. */
void packet_column(struct packet_out *o, const struct packet_column *c, bool with_default);

#endif
