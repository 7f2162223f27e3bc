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

// RuleOf returns the rule that was violated according to an error from [CheckDecision],
// [PlayedRule], [Cluster.Broken] or a [Report].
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

// rules is read by people, too (docs/safety.md#the-rules): a series of codes for each
// part of the safety argument, then the rules that have a word for their name.
var rules = [...]Rule{ // read-only
	// One writable server.
	{"R1", "no two servers accept writes at the same time, and none does without the grant and a lease that has not ended, but as E1 allows"},
	{"R2", "a term is given once; grant and reign are of the same term"},
	{"R3", "a server is made writable only by a manager that has just read that it holds the grant"},
	{"R4", "no server is made writable in an older term than the newest"},

	// Without the store: fail-safe mode.
	{"E1", "a primary accepts writes without a lease only while each member that may take the grant has pledged not to become primary"},
	{"E2", "who has pledged says no final position, takes no grant and makes no server writable before the pledge is over, also as a new run of its manager"},
	{"E3", "only a primary changes who may take the grant while it goes by pledges, and nobody else takes it"},

	// Standbys that decide: quorum mode.
	{"Q1", "once a later primary accepts writes, no earlier one acknowledges any"},
	{"Q2", "a primary goes on after its deadline only while its synchronous set is in force and on record, in a reign that is on record as one of quorum"},
	{"Q3", "only a detached member promises a position, in a status that names the revision of its last one"},
	{"Q4", "a member receives no WAL from the holder of a quorum reign while its own record may promise the contrary"},
	{"Q5", "taking the grant from the holder of a quorum reign needs enough promises for every set that may be in force, and fails when one is taken back"},
	{"Q6", "neither the record of the reign nor the set in force becomes weaker than what the manager relies on"},
	{"Q7", "a synchronous set is on record before it comes into force"},
	{"Q8", "a synchronous set has no member that is not streaming, lags, or could not become primary, while there are enough others"},

	// A node's own means: watchdog, probes, a second view, fencing.
	{"W1", "a watchdog is armed and fed only if it then fires before the lease can end"},
	{"W2", "no server is made writable, or left writable, while a required watchdog is not armed"},
	{"W3", "at most one member at a time says that writes are to be sent to it"},
	{"P1", "a member takes no grant when a probe vetoes, or when its server could not become primary"},
	{"P2", "a primary gives up the grant for a failed probe only while another member could take over"},
	{"V1", "asking the server of a quorum reign's holder never makes a member suspect that holder earlier"},
	{"V2", "no answer of that server keeps a member from suspecting its holder for long"},
	{"L1", "no server is promoted below the required fencing level, and the members still to be fenced stay on record"},

	// No primary is given up needlessly.
	{"N1", "a primary that relies on its standbys does not stop because its lease ends"},
	{"N2", "no manager gives up a grant because of records that are older than the grant"},
	{"N3", "a member does not detach from the holder of a quorum reign when it alone suspects it and another member could judge"},
	{"N4", "a manager that starts leaves a writable server alone whose standbys decide, as long as nothing is known against it"},
	{"N5", "a manager that ends during a pause does not move the primary"},
	{"N6", "no member suspects the holder of a quorum reign whose server is being restarted in place, as long as its manager lives and asks for that time"},
	{"N7", "no member suspects the holder of a quorum reign whose server has just turned it away, as long as its manager says that it accepts writes, and for HangLimit at most, unless its own server would turn the others away as well"},
	{"N8", "no manager gives up a server as lost that has just answered as one that accepts writes, be it with an error"},

	// Cascade standbys.
	{"C1", "no cascade standby is in a synchronous set that comes into force"},
	{"C2", "each cascade standby follows the primary or a member without the tag, on records that show its own tag, so there are no loops"},
	{"C3", "a cascade standby that may not be promoted neither suspects a primary nor promises"},
	{"C4", "a cascade standby that may not be promoted takes no grant in an election, unless a failover by force names it, or it was primary last"},
	{"C6", "a cascade standby that could receive WAL soon does"},

	// Shadow mode.
	{"S1", "while another manager is in charge, a manager orders nothing of its engine but looks, and changes no records but its own"},
	{"S2", "before the first term only the manager that the take-over names acts, and it does not stop its server while that term cannot be its own"},
	{"S3", "the first term begins over a server that accepts writes, after every other member has said that its own does not; the set in force is put on record with it"},
	{"S4", "a running server that is taken over is left alone"},

	// Databases that elect by themselves (ArbitrationDCF).
	{"G0", "the manager orders no promotion but for a switchover that names its member, no synchronous set and no upstream: those are the database's business"},
	{"G1", "one record names one survivor, and every step builds on it"},
	{"G2", "the survivor decides alone only when all others are known to be stopped, and no living member has more WAL"},
	{"G3", "no server that the record keeps down runs, except on copied data"},
	{"G4", "nothing is acknowledged without the survivor until a majority has all WAL, and normal mode waits for that"},
	{"G5", "the record is deleted when it keeps nobody down any more"},
	{"G6", "a group is founded by the member that has claimed to create its database, on the only copy, and no other data of that database is replaced"},
	{"G7", "a change of the group's nodes is on record before the group is asked, is asked for by the right member, leaves a majority in touch with the leader, and is answered truthfully; no server runs whose node is not in the group"},
	{"G8", "whole data is replaced by a copy only when a majority without it has confirmed, since the server was stopped, that it follows the leader"},
	{"G9", "a leader of an older term of the group acknowledges nothing that one of a newer term lacks"},
	{"G10", "what a server has applied is in the WAL of each later leader"},

	// Members that share a storage (ArbitrationStorage).
	{"M0", "the manager leaves to the database what is the database's business, as with G0"},
	{"M1", "only a member that was seen to be stopped or fenced is removed from the list"},
	{"M2", "a host is fenced only after it was marked on record"},
	{"M3", "each list builds on the one before, and no version stands for two lists"},
	{"M4", "a lock is given to nobody while its former owner may act, and a reign is that of the owner"},
	{"M5", "each start of a server has its own place on the list"},
	{"M6", "no reform waits for a member that is only starting, and no server that waits for a reform is given up too early"},
	{"M7", "two servers never write to one volume"},

	// Standby clusters.
	{"F1", "no server of a standby cluster is made writable, or left writable"},
	{"F2", "a cluster begins and ceases to follow another only by order, in the transaction that closes its WAL or gives the main standby the next term, on shared storage in the one that takes the last member off the list; without force it does not cease while a server of the source accepts writes"},
	{"F3", "a cluster ceases to follow another only with all WAL that has to be there, unless the order is by force"},
	{"F4", "only the main standby attaches to the other cluster"},
	{"F5", "whole data is rewound or replaced only while the source has a primary"},
	{"F6", "a cluster accepts no writes once it has seen that its partner was promoted in its place, and gives up for nothing less; its data stays as it is until an order decides"},
	{"F7", "two clusters accept writes at the same time only where an order has accepted that risk"},
	{"F8", "while a cluster on shared storage follows another, no database of the storage is started as one of a primary cluster"},
	{"F9", "no server that another tool has set up for a standby cluster is taken over before the records say that this cluster is one, or was promoted in the place of its partner; until then none is promoted"},

	// Data.
	{"identity", "nothing is done with the server or the data of another database than the cluster's, except that a copy replaces new data that nobody can have written to"},
	{"durability", "a new primary has every row that standbys, or a majority, had confirmed"},
	{"asynchronous loss", "what a failover loses of the other rows is within the limit, and on record"},
	{"verdict", "a term that is on record as one without loss has lost nothing"},
	{"survivor", "a member that decides alone without force has all rows that any living member has"},
	{"switchover", "a switchover loses nothing"},
	{"reinit", "data is thrown away by order only when other members have everything that standbys had confirmed"},
	{"agreement", "when all is well, the WAL of each follower is a part of the primary's"},
	{"reign", "the database's elections are recorded as they were seen, and no older one follows a newer one"},

	// What operators say.
	{"tags", "no member is promoted that is tagged never to be"},
	{"pause", "nobody takes another member's grant during a pause"},
	{"downtime", "no member takes the grant while somebody works on it"},
	{"approval", "where approval is required, no automatic failover happens without it"},
	{"flapping", "no more automatic failovers happen than the limit allows, and each is on record"},
	{"expiry", "a pause or a downtime ends by itself when its time has come, and not earlier"},
	{"schedule", "a scheduled switchover does not begin before its time"},
	{"take over", "a cluster in shadow mode can be taken over when all is well"},

	// How nodes behave.
	{"recovery", "when all faults have ended, the cluster is whole again within a bound"},
	{"determinism", "the same input gives the same decision"},
	{"table", "a manager meets no trigger that its state forbids"},
	{"duties", "a manager orders only what its state allows"},
	{"busy", "a manager does not spin"},
	{"records", "what managers write can be read"},

	// The simulation itself: what breaks one of these says nothing of the nodes.
	{"script", "each command of a schedule can be carried out"},
	{"model", "the simulated servers are in a state that servers can be in"},
}
