/* The parser below conf.c: reads one ini file line by line through inih and checks it against the
 * rows of conf_keys. Used only by this directory and its tests.
 *
 * inih does not report line numbers or sections without keys, splits lines longer than its buffer,
 * and treats an indented line as a continuation. So the reader that feeds it counts lines, opens
 * sections, refuses lines that are too long and removes indentation.
 */
#ifndef DROVER_COMMON_CONFIG_CONF_PARSE_H
#define DROVER_COMMON_CONFIG_CONF_PARSE_H

#include "common/config/conf.h"

struct parse;

/* Called when a section is opened: returns the struct to which its keys' offsets refer. kind is the
 * section's name in the table ("peer *"), word what stands for the star. */
typedef int parse_section(struct parse *p, const char *kind, const char *word, void **ret_base);
typedef int parse_check(struct parse *p);

struct parse_instance {
	const char *kind; /* the table's section */
	char word[LINK_NAME_MAX];
	void *base;
	int line;
	bool seen[CONF_ROWS_MAX]; /* the rows whose keys the file has set */
};

#define PARSE_INSTANCES_MAX (CONF_NODES_MAX + CONF_USERS_MAX + 16)

struct parse {
	FILE *f;
	const char *kind; /* "agent.ini" */
	const char *path; /* for messages */
	const char *dir;
	void *conf;
	int line;		     /* 0: the whole file */
	const struct conf_key *rows; /* this kind's */
	size_t rows_n;
	char section_text[CONF_LINE_MAX + 2];
	parse_section *section;
	struct parse_instance *now; /* NULL before the first section */
	size_t instances_n;
	struct parse_instance instances[PARSE_INSTANCES_MAX];
	int rc; /* of the first error */
	struct err *e;
};

int parse_file(FILE *f, const char *kind, const char *path, const char *dir, void *conf,
	       parse_section *section, parse_check *check, struct err *e);

/* Records "path:line: text", unless there is an error already. Returns ERR_CONFIG. */
int parse_error(struct parse *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Line where [kind id] (or [kind] with id 0) begins; 0: there is none. */
int parse_section_line(const struct parse *p, const char *kind, uint32_t id);

/* Sets the defaults of numbers and choices in sections without an id. */
void parse_defaults(const char *kind, void *conf);
/* This kind's rows. */
const struct conf_key *parse_rows(const char *kind, size_t *ret_n);

/* Values. */
bool parse_unsigned(const char *text, uint64_t *ret_number);
bool conf_word_is_name(const char *text);
/* The word's position in "a|b|c"; -1: none. */
int conf_choice_index(const char *words, const char *text);
/* The field's value for a number or a choice; false: the text is not allowed. */
bool conf_scalar_parse(const struct conf_key *row, const char *text, uint64_t *ret_number);
/* Both are atomic. */
void conf_store_number(void *field, size_t size, uint64_t number);
uint64_t conf_fetch_number(const void *field, size_t size);
/* "n<ID>" with id 2 -> "n2" */
void conf_expand_id(const char *text, uint32_t id, char *ret_text, size_t size);
/* ERR_LIMIT: dir/value does not fit. */
int conf_join(const char *dir, const char *value, char *ret_path, size_t size);

#endif
