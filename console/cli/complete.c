#include "console/cli/complete.h"

#include "common/config/conf_setting.h"
#include "common/proto/fault.h"

#include <string.h>

void complete_add(struct complete *c, const char *word)
{
	if (c->n == COMPLETE_WORDS_MAX || strlen(word) >= sizeof c->words[0] ||
	    strncmp(word, c->start, strlen(c->start)) != 0)
		return;
	for (size_t i = 0; i < c->n; i++) {
		if (strcmp(c->words[i], word) == 0)
			return;
	}
	strcpy(c->words[c->n++], word);
}

static void add_flags(struct complete *c, const struct flag *flags)
{
	char word[LINK_NAME_MAX];

	for (; flags && flags->name; flags++) {
		snprintf(word, sizeof word, "--%s", flags->name);
		complete_add(c, word);
	}
}

/* Adds the literal words in a description: "ring" and "bridge" from a command's arguments, "table"
 * from a flag's value. */
static void add_words(struct complete *c, const char *text)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
	char word[32];

	for (const char *p = text; *(p += strcspn(p, letters));) {
		size_t n = strspn(p, letters);
		if (n < sizeof word) {
			snprintf(word, sizeof word, "%.*s", (int)n, p);
			complete_add(c, word);
		}
		p += n;
	}
}

static const struct command *find(const struct command *const *all, const char *name)
{
	for (; *all; all++) {
		if (strcmp((*all)->name, name) == 0)
			return *all;
	}
	return NULL;
}

const struct command *complete_command(const struct command *const *all, int n,
				       const char *const *words)
{
	const struct command *c = NULL;

	for (int i = 0; i + 1 < n; i++) {
		if (!c) {
			c = find(all, words[i]);
		} else if (c->parts && words[i][0] != '-') {
			const struct command *part = command_part(c, words[i]);
			return part ? part : c;
		}
	}
	return c;
}

static const struct flag *flag_in(const struct flag *flags, const char *word)
{
	for (; flags && flags->name; flags++) {
		bool is_long = strncmp(word, "--", 2) == 0 && strcmp(word + 2, flags->name) == 0;
		bool is_short = word[0] == '-' && flags->letter && word[1] == flags->letter;
		if (is_long || (is_short && !word[2]))
			return flags;
	}
	return NULL;
}

/* Returns the flag before `word`, if `word` can be its value. */
static const struct flag *flag_before(const struct command *c, const char *word)
{
	const struct flag *flag = c ? flag_in(c->flags, word) : NULL;

	if (!flag)
		flag = flag_in(flags_output, word);
	if (!flag)
		flag = flag_in(flags_everywhere, word);
	return flag && flag->type != FLAG_BOOL && flag->type != FLAG_OPTIONAL_REAL ? flag : NULL;
}

/* Without a command, the console's flags are valid. */
static void add_command_flags(struct complete *c, const struct command *const *all,
			      const struct command *command)
{
	const struct command *of = command ? command : find(all, "console");

	if (of)
		add_flags(c, of->flags);
	if (command && (command->traits & COMMAND_DESTRUCTIVE))
		add_flags(c, flags_destructive);
	if (!command || (command->traits & COMMAND_OUTPUT))
		add_flags(c, flags_output);
	add_flags(c, flags_everywhere);
}

bool complete_find(struct complete *c, const struct command *const *all, int n,
		   const char *const *words)
{
	static const char *const sets[] = {"all", "leader", "followers", "minority", "random"};
	const struct command *command = complete_command(all, n, words);
	const struct flag *flag = n > 1 ? flag_before(command, words[n - 2]) : NULL;

	c->n = 0;
	c->start = n > 0 ? words[n - 1] : "";
	if (flag) {
		/* "table|json|tsv" lists words to choose from; "FILE" or "SECONDS" does not. */
		if (strchr(flag->value, '|'))
			add_words(c, flag->value);
		return false;
	}
	if (c->start[0] == '-') {
		add_command_flags(c, all, command);
		return false;
	}
	if (!command || strcmp(command->name, "help") == 0) {
		for (; *all; all++) {
			if (!((*all)->traits & COMMAND_INTERNAL))
				complete_add(c, (*all)->name);
		}
		return false;
	}
	if (!command->arguments)
		return false;
	add_words(c, command->arguments);
	for (struct conf_setting s = {0};
	     strstr(command->arguments, "SETTING") && conf_setting_next(&s);)
		complete_add(c, s.name);
	for (int kind = FAULT_CUT; strstr(command->arguments, "FAULT") && kind < FAULT_KINDS;
	     kind++)
		complete_add(c, fault_forms[kind].name);
	if (!strstr(command->arguments, "NODE"))
		return false;
	for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++)
		complete_add(c, sets[i]);
	return true;
}
