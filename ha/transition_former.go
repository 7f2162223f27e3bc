// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"regexp"
	"strings"
)

// currentWording converts a Decision.Why text recorded by an earlier release to the current
// wording, so that old recordings can still be replayed. Other texts are returned unchanged.
func currentWording(why string) string {
	if now, ok := formerWordings[why]; ok {
		return now
	}
	return why
}

// formerWordings maps the reasons that earlier releases recorded to those in the transition table.
var formerWordings = map[string]string{ // read-only
	"server, data or store not known yet":                                           "the state of the server, the data or the store is not known yet",
	"another manager is in charge":                                                  "another HA tool is in control",
	"took over the grant of this member's earlier manager":                          "it has taken over the leader lock from this member's previous manager",
	"data of another database":                                                      "the data directory holds a different database",
	"the server accepts writes, and nothing shows that it may":                      "the server accepts writes without the leader lock",
	"the manager is closing":                                                        "the manager is shutting down",
	"another member decides alone, or its node is not in the group":                 "another member runs in minority mode, or its node is not in the group",
	"has this cluster's data and is not the primary":                                "it has this cluster's data and is not the primary",
	"its server is not running, or not on the list of those that share the storage": "its server is not running, or is not registered on the shared storage",
	"follows the holder, or waits":                                                  "it follows the primary, or waits for one",
	"holds the grant":                                                               "it holds the leader lock",
	"the server was promoted from outside":                                          "the server was promoted externally",
	"holds the grant of a standby cluster":                                          "it holds the leader lock of a standby cluster",
	"is ordered to decide alone, and all others are stopped":                        "minority mode was requested for it, and all other servers are stopped",
	"its server stopped, was fenced, or was taken off the list":                     "its server stopped, was fenced, or was removed from the shared storage",
	"cannot follow the primary with this data":                                      "it cannot follow the primary with its current data",
	"nobody holds the grant":                                                        "no member holds the leader lock",
	"waits for positions, for better candidates, or for its turn":                   "it waits for final positions, for better candidates, or for its turn",
	"took the grant": "it acquired the leader lock",
	"another member took the grant, or elections are paused": "another member acquired the leader lock, or the cluster is paused",
	"asks the hook, confirms the grant, promotes":            "it calls the hook, confirms the leader lock, and promotes the server",
	"the lease may run out before the promotion is done":     "the lease may expire before the promotion finishes",
	"the grant is gone before the promotion was done":        "the leader lock was lost during the promotion",
	"the partner was promoted in the place of this cluster":  "the partner was promoted to replace this cluster",
	"renews the lease and keeps the server running":          "it renews the lease and keeps the server running",
	"the grant is gone": "the leader lock was lost",
	"the data directory was replaced while the manager ran":                    "the data directory was replaced while the manager was running",
	"its watchdog failed, or a probe says that its disk has":                   "its watchdog failed, or a probe reports a disk failure",
	"another member was ordered to take over":                                  "a change of primary was requested",
	"stops the server, then gives the grant back":                              "it stops the server, then releases the leader lock",
	"the server is stopped and the grant is not held any more":                 "the server is stopped and the leader lock is no longer held",
	"rejoins the primary, or waits for one":                                    "it rejoins the primary, or waits for one",
	"it no longer has its turn to be copied":                                   "its turn to be copied has ended",
	"the data is a standby of the primary":                                     "the data can follow the primary again",
	"has complete data and no primary to rejoin: it may be the best candidate": "it has complete data and no primary to rejoin, so it may be the best candidate",
	"waits for a person; touches nothing":                                      "it changes nothing and waits for an operator",
	"the data is this cluster's again":                                         "the data directory holds this cluster's database again",
	"stops a standby's server unless told to leave it, and ends the session":   "it stops a standby's server unless configured to keep it, and ends the session",
	"is ending":                        "it is shutting down",
	"has ended":                        "it has stopped",
	"looks, and says what it would do": "it observes, and reports what it would do",
	"ends its session; the server is not its business":                      "it ends its session and leaves the server alone",
	"keeps the record of what was elected":                                  "it records the results of the database's elections",
	"the manager is closing; the others elect":                              "the manager is shutting down; the other members elect a new leader",
	"decides alone, or is about to; rebuilds the others":                    "it runs in minority mode, or is about to, and rebuilds the other members",
	"the manager is closing; its next run continues":                        "the manager is shutting down; its next run continues in minority mode",
	"an operator has ordered another member to decide alone":                "an operator has requested minority mode for another member",
	"the majority decides again":                                            "the group has a majority again",
	"keeps its server down":                                                 "it keeps its server stopped",
	"its data is copied now from the member that decides":                   "its data will now be copied from the leader",
	"may run its server again":                                              "it may run its server again",
	"makes sure that its server is stopped, signs in, and starts it":        "it makes sure that its server is stopped, registers, and starts the server",
	"its server runs and is on the list":                                    "its server is running and registered",
	"streams from the other cluster, and feeds the others":                  "it streams from the other cluster and is the upstream of the other members",
	"the manager is closing; at a shared storage another member takes over": "the manager is shutting down; on shared storage another member takes over",
	"the cluster is promoted by order, and is no standby cluster any more":  "the cluster was promoted on request and is no longer a standby cluster",
}

// formerProblemCode returns the code of a problem in a Machine from a release that stored only the
// text. The texts below are those of the releases, and must not follow later changes of wording.
func formerProblemCode(m *Machine) string {
	kind, _, found := strings.Cut(m.Problem, ": ")
	switch {
	case m.Problem == m.Veto:
		return problemVeto
	case !found:
	case kind == "no election":
		return problemElection
	case oneOf(kind, "start", "follow", "rejoin", "detach"):
		return problemUpstream
	}
	return problemOther
}

var problemCodeField = regexp.MustCompile(`,"problemCode":"\w+"`) // read-only

// withoutNewFields removes Machine.ProblemCode from the JSON of a replayed decision if the recorded
// one lacks it.
func withoutNewFields(replayed, recorded []byte) []byte {
	if problemCodeField.Match(recorded) {
		return replayed
	}
	return problemCodeField.ReplaceAll(replayed, nil)
}
