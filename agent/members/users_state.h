/* Private to users.h: users.c reads the tables and finds accounts, users_passwords.c checks
 * passwords, and users_grants.c looks up privileges. */
#ifndef DROVER_AGENT_MEMBERS_USERS_STATE_H
#define DROVER_AGENT_MEMBERS_USERS_STATE_H

#include "agent/members/users.h"

#include <pthread.h>
#include <sodium.h>
#include <stdatomic.h>

struct password {
	char hash[crypto_pwhash_STRBYTES]; /* Argon2id's or MySQL's text */
	bool imported;
	bool remembered;
	uint8_t proof[32]; /* hash of the password, with this process's key */
};

/* A user with a password. */
struct user_row {
	struct login login;
	struct password passwords[LOGIN_PASSWORDS]; /* as login.hashes */
	struct login_secret secret;
	uint64_t lineage;
	uint64_t stamp; /* users_stamp() */
};

/* The content of the tables at one time. */
struct users_content {
	size_t keyed_n;
	struct conf_user keyed[CONF_USERS_MAX]; /* users with a key */
	size_t rows_n, grants_n, dropped_n, rows_max, grants_max, dropped_max;
	struct user_row *rows;
	struct grant *grants;
	char (*dropped)[ACCOUNT_MAX];
	bool has_token_key;
	uint8_t token_key[LOGIN_TOKEN_KEY_BYTES];
};

struct users {
	const struct agent_conf *conf;
	pthread_mutex_t lock; /* guards `now` */
	atomic_bool any_grants;
	uint64_t version, index;      /* of the keys: users_version(), and group 0's index then */
	uint64_t stamps;	      /* the last stamp that was assigned */
	atomic_uint_fast64_t changes; /* users_changes() */
	struct users_content now, next;
	uint8_t previous_token_key[LOGIN_TOKEN_KEY_BYTES];
	uint64_t token_key_replaced_ms; /* 0: never */
	/* Tickets are still sealed with the previous key, for at most USERS_TICKETS_SWITCH_MS. */
	bool seals_previous;
	uint8_t key[crypto_generichash_KEYBYTES];
};

/* In users.c. The caller holds the lock. NULL: no such user has a password. */
struct user_row *users_row_of(struct users_content *c, struct slice name);
/* As users_granted(). */
uint32_t users_granted_in(const struct users_content *c, const char *account, const char *place);

/* In users_passwords.c. Sets the row's hashes. false: the secret is malformed. */
bool users_take_secret(struct user_row *row, struct slice secret);
/* Keeps what was remembered of the passwords that both rows have. */
void users_keep_remembered(struct user_row *row, const struct user_row *old);

#endif
