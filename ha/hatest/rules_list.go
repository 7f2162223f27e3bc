// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"strings"
)

// Rule is one of the rules that decisions and simulated clusters are checked
// against.
type Rule struct {
	Code string // prefix of the error that reports a violation
	Says string // the property that must hold
}

// Rules returns all rules: those that [CheckDecision] checks and those that a [Cluster] checks
// after every event. Most are checked by both. Each code identifies one rule and never changes its
// meaning.
func Rules() []Rule { return slices.Clone(rules[:]) }

// RuleOf returns the violated rule that an error refers to. The error may come from
// [CheckDecision], [PlayedRule], [Cluster.Broken] or a [Report].
func RuleOf(err error) (Rule, bool) {
	if err == nil {
		return Rule{}, false
	}
	text := err.Error()
	if b := (*brokenRule)(nil); errors.As(err, &b) {
		text = b.text
	}
	code, _, _ := strings.Cut(text, ":")
	i := slices.IndexFunc(rules[:], func(r Rule) bool { return r.Code == code })
	if i < 0 {
		return Rule{}, false
	}
	return rules[i], true
}

// rules is also the source of the table in docs/safety.md#the-rules. It has a series of codes for
// each part of the safety argument, followed by the rules that have names.
var rules = [...]Rule{ // read-only
	// One writable server.
	{"R1", "two servers never accept writes at the same time, and no server does without the grant and an unexpired lease, except as E1 allows"},
	{"R2", "each term is assigned once, and the grant and the reign have the same term"},
	{"R3", "a manager makes its server writable only just after it has read that it holds the grant"},
	{"R4", "no server is made writable in a term older than the latest"},

	// Without the store: fail-safe mode.
	{"E1", "a primary accepts writes without a lease only while each member that may take the grant has pledged not to become primary"},
	{"E2", "until its pledge expires, a member reports no final position, takes no grant and makes no server writable, even after its manager restarts"},
	{"E3", "in fail-safe mode only the primary changes the list of members that may take the grant, and no other member takes it"},

	// Quorum mode.
	{"Q1", "once a later primary accepts writes, no earlier one acknowledges any"},
	{"Q2", "a primary continues past its deadline only while its synchronous set is active and recorded, in a term that is recorded as a quorum term"},
	{"Q3", "only a detached member promises a position, and the write is conditional on the revision of its previous status"},
	{"Q4", "a member receives no WAL from the holder of a quorum term while its stored status may promise otherwise"},
	{"Q5", "taking the grant from the holder of a quorum term needs enough promises for every set that may be active, and fails if one is withdrawn"},
	{"Q6", "neither the reign record nor the active set becomes weaker than what the manager relies on"},
	{"Q7", "a synchronous set is recorded before it takes effect"},
	{"Q8", "while there are enough other members, a synchronous set includes none that is not streaming, lags, or could not become primary"},

	// Watchdog, probes, pings of the primary, and fencing.
	{"W1", "a watchdog is armed and fed only if it would then fire before the lease can expire"},
	{"W2", "no server is made writable, or left writable, while a required watchdog is not armed"},
	{"W3", "at most one member at a time reports that clients should send their writes to it"},
	{"P1", "a member does not take the grant if a probe vetoes it, or if its server could not become primary"},
	{"P2", "a primary gives up the grant for a failed probe only while another member could take over"},
	{"V1", "pinging the server of a quorum term's holder never makes a member suspect that holder earlier, unless the holder's host refuses the connection"},
	{"V2", "no response from that server delays a member's suspicion for long"},
	{"L1", "no server is promoted below the required fencing level, and the members that must still be fenced stay recorded"},

	// No needless loss of a primary.
	{"N1", "a primary that relies on its standbys does not stop because its lease expires"},
	{"N2", "no manager gives up a grant because of records that are older than the grant"},
	{"N3", "a member does not detach from the holder of a quorum term if it alone suspects the holder and another member could judge"},
	{"N4", "a starting manager leaves a writable server running if that server relies on its standbys and nothing speaks against it"},
	{"N5", "a manager that shuts down during a pause does not move the primary"},
	{"N6", "no member suspects the holder of a quorum term whose server is being restarted in place, as long as its manager is running and asks for that time"},
	{"N7", "no member suspects the holder of a quorum term whose server has just rejected it, as long as that holder's manager reports a writable server; this lasts at most HangLimit, unless the member's own server would reject the others too"},
	{"N8", "no manager considers a server lost that has just responded as a writable server, even if the response was an error"},

	// Cascade standbys.
	{"C1", "no cascade standby is in a synchronous set that takes effect"},
	{"C2", "each cascade standby follows the primary or an untagged member, based on records that show its own tag, so there are no cycles"},
	{"C3", "a cascade standby that may not be promoted neither suspects a primary nor promises a position"},
	{"C4", "a cascade standby that may not be promoted does not win an election, unless a forced failover names it or it was the last primary"},
	{"C6", "a cascade standby that could receive WAL does so soon"},

	// Shadow mode.
	{"S1", "while another HA tool is in control, a manager only observes its server, and changes only its own records"},
	{"S2", "before the first term, only the manager that the take-over names acts, and it does not stop its server while it cannot hold that term"},
	{"S3", "the first term begins on a writable server, after every other member has confirmed that its own is not writable; the active synchronous set is recorded with it"},
	{"S4", "a running server is not touched when it is taken over"},

	// Databases that elect their own leader (ArbitrationDCF).
	{"G0", "the manager requests a promotion only for a switchover that names its member, and never sets a synchronous set or an upstream, because the database manages those"},
	{"G1", "one record names one survivor, and every step is conditional on that record"},
	{"G2", "the survivor enters minority mode only if all other servers are known to be stopped, and no running member has more WAL"},
	{"G3", "a server that the record keeps stopped runs again only on copied data"},
	{"G4", "no write is acknowledged without the survivor until a majority has all WAL, and normal mode is not set before that"},
	{"G5", "the record is deleted when it no longer keeps any server stopped"},
	{"G6", "a group is founded on the only copy of the data, by the member that claimed the creation of the database, and no other data of that database is replaced"},
	{"G7", "a change of the group's nodes is recorded before it is requested, is requested by the responsible member, leaves a majority connected to the leader, and is answered truthfully; no server runs whose node is not in the group"},
	{"G8", "intact data is replaced by a copy only after its server was stopped and a majority without it has then confirmed that it follows the leader"},
	{"G9", "the leader of an older term of the group acknowledges nothing that the leader of a newer term lacks"},
	{"G10", "everything that a server has applied is in the WAL of every later leader"},

	// Shared storage (ArbitrationStorage).
	{"M0", "as in G0, the manager does nothing that the database manages itself"},
	{"M1", "a member is removed from the list only after it was observed stopped or was fenced"},
	{"M2", "a host is fenced only after it was marked in the store"},
	{"M3", "each list is conditional on the previous one, and no two lists have the same version"},
	{"M4", "a lock is not reassigned while its former owner may still act, and each term belongs to the lock's owner"},
	{"M5", "each start of a server has its own entry in the list"},
	{"M6", "no reform waits for a member that is only starting, and no server that waits for a reform is stopped too early"},
	{"M7", "two servers never write to one volume"},

	// Standby clusters.
	{"F1", "no server of a standby cluster is made writable, or left writable"},
	{"F2", "a cluster starts or stops following another only on request, in the transaction that closes its WAL or gives the main standby the next term (on shared storage, the one that removes the last member from the list); without force it does not stop following while a server of the source accepts writes"},
	{"F3", "a cluster stops following another only when it has all required WAL, unless the request is forced"},
	{"F4", "only the main standby attaches to the other cluster"},
	{"F5", "intact data is rewound or replaced only while the source has a primary"},
	{"F6", "a cluster accepts no writes once it has detected that its partner was promoted to replace it, and stands down for no other reason; its data is kept until a request decides"},
	{"F7", "two clusters accept writes at the same time only if a request has accepted that risk"},
	{"F8", "while a cluster on shared storage follows another, none of its servers is started for a primary cluster"},
	{"F9", "a server that another tool has configured for a standby cluster is neither taken over nor promoted until the records show that this cluster is a standby cluster, or was promoted to replace its partner"},

	// Data.
	{"identity", "the server and data of a different database are never touched, except that a copy replaces new data that no client can have written to"},
	{"durability", "a new primary has every row that standbys, or a majority, had confirmed"},
	{"asynchronous loss", "any other rows that a failover loses are within the limit, and the loss is recorded"},
	{"verdict", "a term that is recorded as lossless has lost nothing"},
	{"survivor", "a member that enters minority mode without force has all rows that any running member has"},
	{"switchover", "a switchover loses nothing"},
	{"reinit", "a request discards data only if other members have everything that standbys had confirmed"},
	{"agreement", "in a healthy cluster, each follower's WAL is a prefix of the primary's"},
	{"reign", "the database's elections are recorded as they were observed, and an older one never follows a newer one"},

	// Operator controls.
	{"tags", "a member that is tagged never to be promoted is never promoted"},
	{"pause", "no member takes another member's grant during a pause"},
	{"downtime", "no member takes the grant while it is in downtime"},
	{"approval", "where approval is required, no automatic failover happens without it"},
	{"flapping", "automatic failovers do not exceed the limit, and each is recorded"},
	{"expiry", "a pause or a downtime ends automatically at its end time, and not earlier"},
	{"schedule", "a scheduled switchover does not begin before its time"},
	{"take over", "a healthy cluster in shadow mode can be taken over"},

	// Behaviour of nodes.
	{"recovery", "once all faults have ended, the cluster is healthy again within a bounded time"},
	{"determinism", "the same input gives the same decision"},
	{"table", "a manager never encounters a trigger that its state forbids"},
	{"duties", "a manager requests only the actions that its state allows"},
	{"busy", "a manager does not spin"},
	{"records", "every record that a manager writes can be parsed"},

	// The simulation itself. A violation of these rules is not a fault of the nodes.
	{"script", "each command of a schedule can be executed"},
	{"model", "the simulated servers are in a state that real servers can be in"},
}
