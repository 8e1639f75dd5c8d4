/* drover fs cat, where: the contents of single files, and where they are. */
#include "console/fs/commands/fs_pieces.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static int find_file(struct fs_run *r, const struct fs_place *p, struct fs_attr *ret_attr,
		     struct err *e)
{
	struct fs_reply found;
	int rc = fs_run_find(r, p, true, &found, e);

	if (!rc && S_ISDIR(found.attr.mode))
		rc = fs_run_errno(e, EISDIR, "");
	else if (!rc && !S_ISREG(found.attr.mode))
		rc = fs_run_errno(e, EINVAL, ": not a regular file");
	if (!rc)
		*ret_attr = found.attr;
	return rc;
}

/* --- cat --- */

struct printing {
	struct fs_run *run;
	struct fs_attr file;
	uint64_t at; /* how far it is printed */
	uint8_t *bytes;
};

static int print_bytes(const void *p, size_t n, struct err *e)
{
	return fwrite(p, 1, n, stdout) == n
		       ? 0
		       : err_set(e, ERR_IO, "standard output: %s", strerror(errno));
}

static int print_hole(struct printing *p, uint64_t to, struct err *e)
{
	int rc = 0;

	if (p->at < to)
		memset(p->bytes, 0, CHUNK_BYTES_MAX);
	while (!rc && p->at < to && !cli_interrupted()) {
		uint64_t n = to - p->at < CHUNK_BYTES_MAX ? to - p->at : CHUNK_BYTES_MAX;
		rc = print_bytes(p->bytes, n, e);
		p->at += n;
	}
	return rc;
}

static int print_piece(void *ctx, const struct fs_piece *piece, struct slice inside, struct err *e)
{
	struct printing *p = ctx;

	if (cli_interrupted())
		return err_set(e, ERR_CLOSED, "interrupted");
	if (!piece) {
		p->at += inside.n;
		return print_bytes(inside.p, inside.n, e);
	}
	int rc = print_hole(p, piece->offset, e);
	if (!rc)
		rc = content_load(p->run->content, piece, 0, (uint32_t)piece->length, p->bytes, e);
	if (rc == ERR_NOT_FOUND)
		rc = file_map_reload(p->run->volume, p->run->content, &p->file, piece, p->bytes, e);
	if (!rc)
		rc = print_bytes(p->bytes, piece->length, e);
	p->at = piece->offset + piece->length;
	return rc;
}

static int run_cat(struct cli *cli)
{
	struct printing p = {.bytes = malloc(CHUNK_BYTES_MAX)};
	struct err e = {0};
	struct fs_place place;
	struct fs_run r;

	fs_run_init(&r, cli);
	p.run = &r;
	for (int i = 0; i < cli->argc && !r.over && p.bytes; i++) {
		if (!fs_run_place(&r, cli->argv[i], false, &place))
			continue;
		p.at = 0;
		int rc = find_file(&r, &place, &p.file, &e);
		if (!rc)
			rc = fs_pieces_each(&r, p.file.ino, &p.file, print_piece, &p, &e);
		if (!rc)
			rc = print_hole(&p, p.file.size, &e);
		if (rc)
			fs_run_failed(&r, &e, "read", &place, NULL);
	}
	free(p.bytes);
	return fs_run_done(&r);
}

const struct command command_fs_cat = {
	.name = "fs cat",
	.arguments = "NAME:/FILE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_READS,
	.help = "print files",
	.run = run_cat,
};

/* --- where --- */

struct file_holders {
	uint32_t copies;    /* that each piece should have */
	uint64_t stored;    /* bytes in pieces */
	uint32_t inside;    /* bytes in the metadata */
	uint64_t few, none; /* bytes with fewer copies, and with none */
	struct {
		uint32_t node;
		uint64_t bytes;
	} nodes[CONF_NODES_MAX];
	size_t nodes_n;
};

static void add_holder(struct file_holders *h, uint32_t node, uint64_t bytes)
{
	size_t i = 0;

	while (i < h->nodes_n && h->nodes[i].node != node)
		i++;
	if (i == CONF_NODES_MAX)
		return;
	h->nodes[i].node = node;
	h->nodes[i].bytes += bytes;
	h->nodes_n += i == h->nodes_n;
}

static int take_piece(void *ctx, const struct fs_piece *piece, struct slice inside, struct err *e)
{
	struct file_holders *h = ctx;

	(void)e;
	if (!piece) {
		h->inside = (uint32_t)inside.n;
		return 0;
	}
	h->stored += piece->length;
	h->few += piece->nodes_n < h->copies ? piece->length : 0;
	h->none += piece->nodes_n == 0 ? piece->length : 0;
	for (uint32_t i = 0; i < piece->nodes_n; i++)
		add_holder(h, piece->nodes[i], piece->length);
	return 0;
}

static void add_row(struct fs_rows *rows, const struct fs_place *p, const char *node, uint64_t held,
		    uint64_t stored)
{
	json_t *row = json_pack("{s:s,s:I,s:I}", "node", node, "held_bytes", (json_int_t)held,
				"stored_bytes", (json_int_t)stored);
	struct buf path;

	buf_init(&path, 2 * FS_PATH_MAX);
	buf_printf(&path, "%s:/%s", p->volume, p->path);
	fs_row_name(row, "path", buf_slice(&path));
	buf_done(&path);
	fs_rows_add(rows, row);
}

/* Adds a row for each node that holds part of the file. A small file is stored inline in the
 * metadata, so every node has all of it. */
static void add_rows(const struct cli *cli, struct fs_rows *rows, const struct fs_place *p,
		     const struct file_holders *h)
{
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		const struct conf_node *node = &cli->conf->nodes[i];
		if (node->removed)
			continue;
		if (!h->stored)
			add_row(rows, p, node->name, h->inside, h->inside);
		for (size_t k = 0; k < h->nodes_n; k++) {
			if (h->nodes[k].node == node->id)
				add_row(rows, p, node->name, h->nodes[k].bytes, h->stored);
		}
	}
}

/* Warns of bytes that are lost or have too few copies. Returns the exit code. */
static int warn(const struct fs_place *p, const struct file_holders *h)
{
	char few[16], none[16];

	fs_size_text(h->few, few, sizeof few);
	fs_size_text(h->none, none, sizeof none);
	if (h->none)
		fprintf(stderr,
			"drover fs where: %s of %s:/%s are lost: no node has them; 'drover fs "
			"check %s' checks again\n",
			none, p->volume, p->path, p->volume);
	else if (h->few)
		fprintf(stderr,
			"drover fs where: %s of %s:/%s have fewer than %u copies and are being "
			"replicated\n",
			few, p->volume, p->path, h->copies);
	return h->few ? EXIT_DEGRADED : EXIT_DONE;
}

static int run_where(struct cli *cli)
{
	static const struct column columns[] = {
		{"node", "NODE", ALIGN_LEFT},
		{"held_bytes", "HOLDS", ALIGN_RIGHT},
		{"stored_bytes", "OF", ALIGN_RIGHT},
		{"path", "FILE", ALIGN_LEFT},
	};
	struct fs_rows rows;
	struct err e = {0};
	struct fs_place place;
	struct fs_attr a;
	struct fs_run r;

	fs_run_init(&r, cli);
	fs_run_learn_nodes(&r);
	fs_rows_begin(&rows, cli, columns, sizeof columns / sizeof columns[0]);
	for (int i = 0; i < cli->argc && !r.over; i++) {
		if (!fs_run_place(&r, cli->argv[i], false, &place))
			continue;
		struct file_holders h = {.copies = volume_copies(r.volume)};
		int rc = find_file(&r, &place, &a, &e);
		if (!rc)
			rc = fs_pieces_each(&r, a.ino, &a, take_piece, &h, &e);
		if (rc) {
			fs_run_failed(&r, &e, "locate", &place, NULL);
			continue;
		}
		add_rows(cli, &rows, &place, &h);
		int code = warn(&place, &h);
		r.code = r.code ? r.code : code;
	}
	fs_rows_end(&rows, r.code == EXIT_FAILED || r.over);
	return fs_run_done(&r);
}

const struct command command_fs_where = {
	.name = "fs where",
	.arguments = "NAME:/FILE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show which nodes store a file",
	.details = "Files of up to 16 KiB are in the database itself, on every node.",
	.run = run_where,
};
