/* keeper_view.h - what `status` says about the keeper's place: which node it is on, whether another
 * could take over, and why there is none. It goes by the keeper's statistics, and by what each node
 * sees of the lease and of etcd. */
#ifndef SHERD_CLIENT_REPORT_KEEPER_VIEW_H
#define SHERD_CLIENT_REPORT_KEEPER_VIEW_H

#include <stdio.h>

#include "client/report/health.h"

/* As the keeper says, or else a node, or else the configuration. Empty if it is not known. */
const char *report_keeper_view_endpoint(const struct report_health *h);

/* Adds the problems that explain why the keeper does not answer, if it does not. */
void report_keeper_view_judge_absence(struct report_health *h);

/* These print nothing unless the keeper answers. */
void report_keeper_view_print(FILE *out, const struct report_health *h);
void report_keeper_view_print_warnings(FILE *out, const struct report_health *h);

/* etcd's members and the state of the Raft namespaces, as the keeper's server or else any other has
 * surveyed them. It is borrowed from `h`, and nullptr if there is no survey. */
json_t *report_keeper_view_etcd(const struct report_health *h);

/* Adds a problem for each member that is down, and one if Raft namespaces fail. */
void report_keeper_view_judge_etcd(struct report_health *h);

void report_keeper_view_print_etcd(FILE *out, const struct report_health *h);

#endif
