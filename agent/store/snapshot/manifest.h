/* Describes a snapshot: the file "manifest" in its directory, and the same bytes on the wire.
 *
 * A snapshot directory is complete if and only if it has a manifest. The manifest is written last:
 * under another name, synced, renamed, and then the directory is synced. One without it was left
 * by a crash and may be removed.
 *
 * The format is one line of JSON. Its last member "sum" is the XXH3-128 of all bytes before it, so
 * that a damaged manifest is detected.
 *
 *   {"manifest":1,"id":"6c1f…","group":1,"index":900,"term":3,"config_index":7,
 *    "made_us":1767…,"members":[{"id":1,"role":1}],
 *    "files":[{"ns":1,"bytes":8192,"applied":899,"xxh3":"…"}],"dropped":[4],"sum":"…"}
 *
 * The holder of a `struct manifest` owns its two arrays; manifest_done() frees them. Threads: a
 * manifest belongs to its holder; the functions have no state but the disk.
 */
#ifndef DROVER_AGENT_STORE_SNAPSHOT_MANIFEST_H
#define DROVER_AGENT_STORE_SNAPSHOT_MANIFEST_H

#include "common/buf.h"
#include "common/disk.h"
#include "common/err.h"
#include "common/version.h"

#define MANIFEST_NAME "manifest"
#define MANIFEST_BYTES_MAX (32u << 20)
#define MANIFEST_FILES_MAX 65536
#define MANIFEST_DROPPED_MAX (1u << 20)
#define MANIFEST_MEMBERS_MAX 9
#define MANIFEST_FILE_NAME_MAX 32 /* bytes of a file's name, with the NUL */

struct manifest_file {
	uint64_t ns;
	uint64_t bytes;
	uint64_t applied;   /* newest entry that touched this namespace */
	uint8_t digest[16]; /* XXH3-128 of the file's bytes, high half first, big-endian */
};

struct manifest_member {
	uint32_t id;
	uint8_t role; /* enum raft_member_role */
};

struct manifest {
	uint32_t group;
	uint64_t index, term;  /* of the last entry that it holds */
	uint64_t config_index; /* entry of the configuration below; 0: the founding one */
	unsigned members_n;
	struct manifest_member members[MANIFEST_MEMBERS_MAX];
	size_t files_n;
	struct manifest_file *files; /* by ns, ascending */
	size_t dropped_n;
	uint64_t *dropped; /* ids of dropped namespaces, ascending */
	uint64_t made_us;  /* wall clock */
	uint64_t origin; /* of its cluster (common/proto/incarnation.h); 0, and left out: not known
			  */
	char id[17];	 /* random hex; pieces of different copies are never mixed */
};

/* A manifest of all zeros is empty and may be given to manifest_done(). */
void manifest_done(struct manifest *m);
int manifest_copy(struct manifest *ret, const struct manifest *from, struct err *e);

/* Appends the JSON. ERR_LIMIT: a limit above is exceeded, or a number is over 2^63; ERR_NOMEM. */
int manifest_encode(const struct manifest *m, struct buf *b, struct err *e);
/* ERR_CORRUPT: the bytes are not a complete, unchanged manifest. ERR_UNSUPPORTED: it has a later
 * version. *ret is filled only on success; its old content is not freed. */
int manifest_decode(struct manifest *ret, struct slice bytes, struct err *e);

/* Writes the file as described above, replacing an existing one. */
int manifest_save(const struct manifest *m, const struct disk *d, const char *dir, struct err *e);
/* ERR_NOT_FOUND: the directory holds no complete snapshot; ERR_CORRUPT. */
int manifest_load(struct manifest *ret, const struct disk *d, const char *dir, struct err *e);

/* Reads all files and checks their sizes and digests. ERR_CORRUPT names the first that differs,
 * ERR_NOT_FOUND one that is missing. `stop` (or NULL) is called between pieces of 1 MiB; if it
 * returns true, the call ends with ERR_CLOSED. */
int manifest_verify(const struct manifest *m, const struct disk *d, const char *dir,
		    bool (*stop)(void *ctx), void *ctx, struct err *e);
/* The same for one file. */
int manifest_verify_file(const struct manifest_file *f, const struct disk *d, const char *dir,
			 bool (*stop)(void *ctx), void *ctx, struct err *e);

/* "ns-<id>.db", as in a store's directory. */
void manifest_file_name(uint64_t ns, char ret_name[MANIFEST_FILE_NAME_MAX]);
uint64_t manifest_bytes(const struct manifest *m); /* of all files */
/* NULL if the snapshot has no file of this namespace. */
const struct manifest_file *manifest_find(const struct manifest *m, uint64_t ns);

#endif
