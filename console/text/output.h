/* Prints results on stdout: tables for people, TSV and JSON for programs.
 *
 * A table is filled cell by cell, row by row, and printed at the end, when the widths of its
 * columns are known. It is printed as aligned text with a heading (colours show meaning), or as
 * TSV: the first line contains the columns' keys, and tabs, newlines and backslashes in cells
 * become \t, \n, \\. Widths are those of a terminal (wcwidth). Control characters in cells are
 * shown as \xNN, so that data cannot affect the terminal. If memory runs out, a cell stays empty
 * and table_print reports it at the end.
 */
#ifndef DROVER_CONSOLE_TEXT_OUTPUT_H
#define DROVER_CONSOLE_TEXT_OUTPUT_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

enum output { OUTPUT_TABLE, OUTPUT_JSON, OUTPUT_TSV };
/* false: it is not "table", "json" or "tsv". */
bool output_parse(const char *name, enum output *ret_output);

enum tint { TINT_PLAIN, TINT_GOOD, TINT_WARN, TINT_BAD, TINT_DIM, TINT_HEAD, TINT_NODE };
/* TINT_NODE + k: one of a few colours that distinguish nodes. */
#define TINT_NODES 6
enum tint tint_of_node(uint32_t id);
/* Escape sequences to put around a text; "" without colour. */
const char *tint_on(bool color, enum tint tint);
const char *tint_off(bool color, enum tint tint);

enum align { ALIGN_LEFT, ALIGN_RIGHT };

struct column {
	const char *key;   /* name in the first line of TSV */
	const char *title; /* heading in the table; "" for none */
	enum align align;
};

struct output_table;
struct output_table *table_new(const struct column *columns, size_t n);
void table_free(struct output_table *t);
void table_cell(struct output_table *t, enum tint tint, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Number of complete rows. */
size_t table_rows(const struct output_table *t);
/* form: TABLE or TSV. Lines end with `eol` ("\n", or with an erase-line sequence in front). */
void table_print(const struct output_table *t, FILE *f, enum output form, bool color,
		 const char *eol);

/* Prints one line; takes ownership of the reference. */
void output_json(FILE *f, json_t *take_json);

/* Returns the width of the terminal at f; 0: there is none, or its width is unknown. */
unsigned output_columns(FILE *f);
/* Whether the terminal shows UTF-8. */
bool output_utf8(void);
/* Columns that a text takes on a terminal. */
size_t output_width(const char *text);
/* "12s", "3m05s", "2h07m", "4d03h" */
void output_uptime(double seconds, char *ret_text, size_t size);

#endif
