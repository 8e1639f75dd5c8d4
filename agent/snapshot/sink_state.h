/* Private to the sink: sink.c (manifest, chunks, completion), sink_files.c (the directory it
 * fetches into). */
#ifndef DROVER_AGENT_SNAPSHOT_SINK_STATE_H
#define DROVER_AGENT_SNAPSHOT_SINK_STATE_H

#include "agent/snapshot/sink.h"

#define MANIFEST_IN "manifest.in"
/* How often one file may arrive damaged before the copy counts as bad and the source is told. After
 * a second bad copy the sink gives up, since this node itself may be the cause. */
#define DAMAGE_MAX 3

/* A requested chunk. Files are written from front to back, so that a file's size shows how far it
 * is complete; a chunk that arrives early waits in `raw`. */
struct sink_piece {
	bool used;
	bool here;
	size_t file; /* position in the manifest */
	uint64_t offset;
	uint64_t bytes;
	uint64_t asked_ms;
	struct buf raw;
};

struct sink_file {
	bool wanted;
	bool whole;
	unsigned damages;
	uint64_t asked;	  /* requested up to this offset */
	uint64_t written; /* written up to this offset */
	struct disk_file *file;
};

struct snapshot_sink {
	struct snapshot_sink_options o;
	const struct disk *disk;
	char data[4096];
	char in[SINK_PATH_MAX];
	char whole[SINK_PATH_MAX];
	enum snapshot_sink_state state;
	struct err why;
	bool opened;		    /* the manifest is known, and the directory belongs to it */
	char bad[SNAPSHOT_ID_SIZE]; /* id of a copy that was damaged; "": none */
	uint64_t open_at_ms;
	struct manifest m;
	struct sink_file *files;
	size_t first; /* all files before it are complete or not wanted */
	struct sink_piece pieces[SINK_WINDOW];
	struct snapshot_progress progress;
};

/* sink_files.c */
void sink_path_in(const struct snapshot_sink *s, const char *name, char ret_path[SINK_PATH_MAX]);
int sink_make_in(struct snapshot_sink *s, struct err *e);
int sink_empty_in(struct snapshot_sink *s, struct err *e);
/* Do the files in the directory belong to this copy? */
bool sink_same_copy(struct snapshot_sink *s, const char *id);
int sink_write_manifest_in(struct snapshot_sink *s, struct slice bytes, struct err *e);
int sink_open_file(struct snapshot_sink *s, size_t i, struct err *e);
/* The file has its full length: makes it durable and verifies it. A damaged one is fetched
 * again. */
int sink_finish_file(struct snapshot_sink *s, size_t i, struct err *e);
/* Finds out how much of a file is in the directory already. */
int sink_look_at_file(struct snapshot_sink *s, size_t i, struct err *e);

#endif
