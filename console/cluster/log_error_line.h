/* Recognizes errors in an agent's log, whose lines have the form "TIME LEVEL PART TEXT". */
#ifndef DROVER_CONSOLE_CLUSTER_LOG_ERROR_LINE_H
#define DROVER_CONSOLE_CLUSTER_LOG_ERROR_LINE_H

#include <string.h>

struct log_error_line {
	const char *error; /* where TEXT begins; NULL: the line is not an error */
	bool is_frame;	   /* of the backtrace that follows an error */
};

/* The line ends with a newline, or where the string does. */
static inline struct log_error_line log_error_line(const char *line)
{
	static const char level[] = " error ";
	const char *at = line + strcspn(line, " \n");

	if (strncmp(at, level, strlen(level)) != 0)
		return (struct log_error_line){0};
	at += strlen(level);
	at += strcspn(at, " \n");
	at += strspn(at, " ");
	return (struct log_error_line){.error = *at == '#' ? NULL : at, .is_frame = *at == '#'};
}

#endif
