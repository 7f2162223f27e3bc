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

// rules lists all rules, and is used to generate the table in docs/reference/rules.md. Numbered
// rules such as R1 come first, grouped by topic, followed by named rules such as "tags".
var rules = [...]Rule{ // read-only
	// Rules that ensure a single writable server.
	{"R1", "two servers never accept writes at the same time; a server accepts writes only while its member holds the leader lock and an unexpired lease, except as E1 allows"},
	{"R2", "each term number is assigned only once and creates at most one timeline, and the leader lock and the term record show the same term"},
	{"R3", "a manager makes its server writable only immediately after confirming in the store that it holds the leader lock"},
	{"R4", "no server is made writable in a term older than the latest term"},

	// Rules for fail-safe mode, which applies while the store is unavailable.
	{"E1", "a primary accepts writes without a lease only while every possible successor has pledged not to become primary"},
	{"E2", "after a member has pledged not to become primary, it does not report a final WAL position, take the leader lock or make its server writable until the pledge expires, even if its manager restarts"},
	{"E3", "in fail-safe mode, only the primary changes the list of possible successors, and only a listed member takes the leader lock"},

	// Quorum mode.
	{"Q1", "once a new primary accepts writes, no former primary acknowledges a write"},
	{"Q2", "a primary keeps running past its lease deadline only if its synchronous set is in effect and recorded in the store, and its term is recorded as using quorum mode"},
	{"Q3", "a member votes (publishes its final WAL position) only after detaching from the primary, and the vote is written only if the member's previous status is unchanged"},
	{"Q4", "in quorum mode, a member receives no WAL from the primary while the store may still hold that member's vote for a new term"},
	{"Q5", "in quorum mode, a candidate takes the leader lock from the primary only with enough votes from every synchronous set that may be in effect; the attempt fails if a vote is withdrawn"},
	{"Q6", "while a manager relies on quorum mode, it does not disable that mode in the term record or weaken the synchronous set that it relies on"},
	{"Q7", "a synchronous set is recorded in the store before it takes effect, and only by the holder of the leader lock"},
	{"Q8", "a synchronous set excludes members that are not streaming, lag, or could not become primary, as long as enough other members are available and have caught up"},

	// Watchdog, probes, pings of the primary, and fencing.
	{"W1", "a watchdog is armed or reset only if its timeout would end before the lease can expire"},
	{"W2", "no server is made writable, or left writable, while a required watchdog is not armed"},
	{"W3", "at most one member at a time reports that clients should send their writes to it"},
	{"P1", "a member does not take the leader lock if a probe vetoes it, or if its server could not become primary"},
	{"P2", "a primary releases the leader lock because of a failed probe only if another member could take over"},
	{"V1", "in quorum mode, pinging the primary's server never makes a standby suspect a failure sooner, unless the primary's host refuses the connection"},
	{"V2", "a standby that receives no WAL suspects a failure within a bounded time, even if the primary's server answers pings"},
	{"L1", "a server is promoted only after the required fencing level is reached, and the store keeps track of the members that still have to be fenced"},

	// Two hosts that fence each other.
	{"T1", "of two store nodes, one runs alone only if the other is not running without it"},
	{"T2", "in lease mode, after a failure of the link between two hosts, only one is powered off if the devices act within their timeout, and it is the standby's if they work"},
	{"T3", "no host is powered off because of a planned stop, a reboot or a switchover"},
	{"T4", "of two hosts, a former primary acknowledges no write that its successor lacks, even if it was only suspended or cut off"},

	// Rules that prevent the unnecessary loss of a primary.
	{"N1", "a primary in quorum mode does not stop merely because its lease expires"},
	{"N2", "a manager never releases the leader lock based on records that are older than the lock"},
	{"N3", "in quorum mode, a standby does not detach from the primary if it is the only one to suspect a failure and another member is able to check the primary"},
	{"N4", "when a manager starts, it leaves a primary in quorum mode running unless there is a reason to stop it"},
	{"N5", "a manager that shuts down during a pause does not start a switchover"},
	{"N6", "in quorum mode, standbys do not treat an in-place restart of the primary as a failure, as long as the primary's manager is running and asks them to wait"},
	{"N7", "in quorum mode, a standby that the primary has just rejected does not suspect a failure while the primary's manager reports a writable server; the standby waits at most HangLimit, unless its own server would also reject the other members"},
	{"N8", "a manager does not treat its server as failed if the server has just responded as a writable server, even with an error"},

	// Cascade standbys.
	{"C1", "a cascade standby is never part of an active synchronous set"},
	{"C2", "a cascade standby follows only the primary or a member without the cascade tag, and chooses it only after its own tag is visible in the store; this prevents replication cycles"},
	{"C3", "a cascade standby that is not promotable never reports the primary as failed and never votes"},
	{"C4", "a cascade standby that is not promotable does not win an election, unless a forced failover names it or it was the last primary"},
	{"C6", "a cascade standby starts receiving WAL soon after an upstream becomes available"},

	// Shadow mode.
	{"S1", "while another HA tool is in control, a manager only observes its server, and changes only its own records"},
	{"S2", "before the first term, only the manager named in the take-over request acts, and that manager does not stop its server until it is able to hold the first term"},
	{"S3", "the first term begins on a writable server, after every other member has confirmed that its own server is not writable; the active synchronous set is recorded together with the term"},
	{"S4", "a take-over leaves the running server untouched"},

	// Rules for databases that elect their own leader (ArbitrationDCF).
	{"G0", "the manager requests a promotion only for a switchover to its own member, and never sets a synchronous set or an upstream, because the database manages those"},
	{"G1", "a single record names the one member that may run in minority mode (the survivor), and each recovery step is applied only if that record is unchanged"},
	{"G2", "the survivor enters minority mode only if all other servers are known to be stopped, and no running member has more WAL"},
	{"G3", "a server that is kept stopped for minority mode restarts only after its data has been replaced by a new copy"},
	{"G4", "until a majority has all WAL, every acknowledged write must reach the member in minority mode, and the group does not return to normal mode"},
	{"G5", "the minority record is deleted only when no server has to be kept stopped any longer"},
	{"G6", "only the member that claimed the creation of the database creates the group, and only while it has the sole copy of the data; no other existing copy of that database is overwritten"},
	{"G7", "a change of nodes is recorded, then requested by the responsible member; it leaves a majority connected to the leader, and is reported correctly; a server runs only while its node is in the group"},
	{"G8", "a member's intact data is replaced only after its server has stopped and other members that form a majority have then confirmed that they follow the leader"},
	{"G9", "a former leader of the group never acknowledges a write that is missing on a later leader"},
	{"G10", "everything that a server has applied is in the WAL of every later leader"},
	{"G11", "before a copy discards commits that the leader lacks, the history lists their exact number, or calls it unknown; a server does not start if a comparison with the leader shows such commits"},

	// Shared storage (ArbitrationStorage).
	{"M0", "on shared storage, as in G0, the manager does not interfere with anything that the database manages itself"},
	{"M1", "a member is removed from the member list only after its server was seen to be stopped or its host was fenced"},
	{"M2", "a host is fenced only after the decision to fence it has been recorded in the store"},
	{"M3", "a new member list is written only if the previous one is unchanged, and no two lists have the same version"},
	{"M4", "a lock is not reassigned while its former owner may still act, and each term belongs to the lock's owner"},
	{"M5", "a server gets a new entry in the member list each time it starts"},
	{"M6", "a reform never waits for a member that is still starting, and a server that is waiting for a reform is not stopped too early"},
	{"M7", "two servers never write to one volume"},

	// Standby clusters.
	{"F1", "no server of a standby cluster is made writable, or left writable"},
	{"F2", "following starts or stops only on request, in the transaction that records the WAL's end, gives the main standby the next term, or empties the shared storage's member list; unless forced, it continues while a source server accepts writes"},
	{"F3", "a cluster stops following another only when it has all required WAL, unless the request is forced"},
	{"F4", "only the main standby replicates directly from the other cluster"},
	{"F5", "intact data is rewound or replaced only while the source cluster has a primary"},
	{"F6", "a cluster stops accepting writes when it detects that its partner was promoted to replace it, and is never marked as superseded for another reason; its data is kept until an operator decides which cluster's data to use"},
	{"F7", "two clusters accept writes at the same time only if an operator has accepted that risk"},
	{"F8", "while a cluster on shared storage follows another, none of its servers is started in primary cluster mode"},
	{"F9", "if another tool has configured a server to replicate from another site, the manager leaves that server alone until the store records that the manager's cluster follows that site or has replaced it"},

	// Data.
	{"identity", "a manager never touches the server or data of a different database; the only exception is a newly created database that no client can have written to, which may be replaced by a copy"},
	{"durability", "a new primary has every row that standbys, or a majority, had confirmed"},
	{"asynchronous loss", "if a failover loses rows that no standby had confirmed, the loss is within the configured limit and is recorded"},
	{"verdict", "if a promotion is recorded as lossless, no acknowledged row was lost"},
	{"survivor", "a member that enters minority mode without force has all rows that any running member has"},
	{"switchover", "a switchover loses nothing"},
	{"reinit", "a request discards a member's data only if every row that standbys had confirmed also exists on two other members, or on a degraded primary if the member needs a copy"},
	{"last copy", "a rejoin destroys the last copy of an acknowledged row only with an operator's consent, or if the history lists the loss and no guarantee covers the row"},
	{"hold", "after an ordinary failover, no member waits for an operator before it rejoins"},
	{"agreement", "in a healthy cluster, each follower's WAL is a prefix of the primary's"},
	{"reign", "the results of the database's own elections are recorded as observed, and never out of order"},

	// Operator controls.
	{"tags", "a member that is tagged never to be promoted is never promoted"},
	{"pause", "no member takes another member's leader lock while the cluster is paused"},
	{"downtime", "no member takes the leader lock while it is in downtime"},
	{"approval", "where approval is required, no automatic failover happens without it"},
	{"flapping", "the number of automatic failovers stays within the limit, and each failover is recorded"},
	{"expiry", "a pause or a downtime ends automatically at its end time, and not earlier"},
	{"schedule", "a scheduled switchover does not begin before its scheduled time"},
	{"take over", "a healthy cluster in shadow mode can be taken over"},

	// Behaviour of nodes.
	{"recovery", "once all faults have ended, the cluster is healthy again within a bounded time"},
	{"determinism", "the same input gives the same decision"},
	{"table", "a manager never receives a trigger that is invalid in its current state"},
	{"duties", "a manager requests only the actions that its state allows"},
	{"busy", "a manager never runs in a busy loop"},
	{"records", "every record that a manager writes can be parsed"},

	// The simulation itself. A violation of these rules is not a fault of the nodes.
	{"script", "every command in a simulation script can be executed"},
	{"model", "the simulated servers only reach states that are possible for real servers"},
}
