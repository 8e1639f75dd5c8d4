/* The JSON bodies that are posted; docs/operations/alerts.md lists their fields. Threads: pure. */
#ifndef DROVER_AGENT_ALERTS_PAYLOAD_H
#define DROVER_AGENT_ALERTS_PAYLOAD_H

#include "agent/alerts/incidents.h"

/* The incident's first unsent message. */
json_t *payload_incident(const char *cluster, const char *sender, const struct alert_incident *i);
/* `state`: "test" or "heartbeat". */
json_t *payload_signal(const char *cluster, const char *sender, const char *state);

#endif
