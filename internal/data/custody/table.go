// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

// Act is something that is done with a member's data.
type Act uint8

// The acts. Resume and the acts after it cannot be undone, so they also need every relevant doubt to be checked.
const (
	Start       Act = iota // start the server, which replays its WAL
	Stream                 // receive WAL from an upstream, outside a rejoin
	ReadArchive            // restore WAL from the archive
	Vote                   // vouch for the member's position in an election
	Promote                // become the primary
	Backup                 // take a backup
	Resume                 // end a rejoin, and any hold, without changing the data
	Rewind                 // undo the changes that the upstream lacks
	Copy                   // replace the data with the upstream's
	Upgrade                // replace the system catalogs with those of a new major version
	Restore                // move the data out of the way of a restore in place
	acts
)

// String returns the act as a noun.
func (a Act) String() string {
	return [acts]string{"start", "stream", "archive recovery", "vote", "promotion", "backup", "rejoin", "rewind", "copy", "upgrade", "restore"}[a]
}

// Doubt is a reason not to trust a member's data or its upstream's, or a set of such reasons.
type Doubt uint32

// The doubts. The table describes each.
const (
	Overwritten Doubt = 1 << iota
	UnreadableMarker
	Opened
	Forked
	Commits
	SourceReset
	EarlierCluster
	OutsideStart
	UnreadableNote
	SourceDamaged
	Held
	// HeldUncompared replaces Held if only the servers can compare their WAL, as on openGauss. They refuse to stream
	// after a fork, but the engine cannot tell a fork from the other causes of a hold.
	HeldUncompared
	ShortWAL
	// WALGap can also result from a write that a power loss has interrupted, so the member may be promoted.
	WALGap
	ReusedTimeline
	Diverged
	Uncompared
	Unmatched
	Reset
	LacksConfirmed
	InUse
)

// Has reports whether the set contains any of the given doubts.
func (d Doubt) Has(other Doubt) bool { return d&other != 0 }

// String describes the most serious doubt of the set.
func (d Doubt) String() string {
	for i := range table {
		if d.Has(table[i].doubt) {
			return table[i].text
		}
	}
	return ""
}

// rule says whether a doubt allows an act.
type rule uint8

const (
	no    rule = iota
	ask        // only with an operator's consent
	later      // not yet; the doubt ends by itself
	yes
)

type rules [acts]rule

// table has the most serious doubt first. The manager applies an operator's consent before it reports Commits or
// SourceDamaged, so those refusals are final. A refused rejoin adds Held to the doubt that caused it.
var table = [...]struct { // read-only
	doubt Doubt
	rules rules
	text  string
}{
	// Start, Stream, ReadArchive, Vote, Promote, Backup, Resume, Rewind, Copy, Upgrade, Restore
	{Overwritten, rules{no, no, no, yes, no, no, no, no, ask, ask, yes}, "its WAL was overwritten, and differs from its tables"},
	{UnreadableMarker, rules{yes, no, no, yes, ask, no, no, no, ask, ask, yes}, "a marker file in its data directory cannot be read"},
	{Opened, rules{yes, no, no, no, ask, yes, yes, yes, yes, ask, yes}, "its server was started by hand as a primary"},
	{Forked, rules{yes, no, no, yes, ask, no, no, no, ask, ask, yes}, "its WAL differs from the primary's on the same timeline"},
	{Commits, rules{yes, yes, yes, yes, yes, yes, yes, no, no, yes, yes}, "it has commits that may have been acknowledged"},
	{SourceReset, rules{yes, yes, yes, yes, yes, yes, yes, no, ask, yes, yes}, "the upstream's WAL was reset"},
	{EarlierCluster, rules{yes, yes, yes, yes, yes, yes, yes, no, ask, yes, yes}, "it has commits from before the cluster's first term"},
	{OutsideStart, rules{yes, yes, yes, yes, yes, yes, yes, no, ask, yes, yes}, "the upstream was started outside gausskit"},
	{UnreadableNote, rules{yes, yes, yes, yes, yes, yes, yes, no, ask, yes, yes}, "a note of its WAL in the run directory cannot be read"},
	{SourceDamaged, rules{yes, yes, yes, yes, yes, yes, yes, no, no, yes, yes}, "the upstream's data is damaged"},
	{Held, rules{yes, no, yes, yes, yes, no, yes, yes, yes, ask, yes}, "an earlier rejoin was held"},
	{HeldUncompared, rules{yes, yes, yes, yes, ask, no, yes, yes, yes, ask, yes}, "it has commits that the primary lacks"},
	{ShortWAL, rules{yes, no, yes, yes, ask, yes, no, no, yes, ask, yes}, "it lost WAL as a primary"},
	{WALGap, rules{yes, no, yes, yes, yes, yes, no, no, yes, ask, yes}, "it lost WAL as a primary, so its data can be ahead of its WAL"},
	{ReusedTimeline, rules{yes, yes, yes, yes, yes, yes, no, no, yes, yes, yes}, "its timeline has different histories on this member and on the upstream"},
	{Diverged, rules{yes, yes, yes, yes, yes, yes, no, yes, yes, yes, yes}, "it has WAL that the upstream lacks"},
	{Uncompared, rules{yes, later, yes, yes, yes, yes, yes, yes, yes, yes, yes}, "its WAL is not known to match the upstream's"},
	{Unmatched, rules{yes, yes, yes, yes, yes, yes, yes, yes, yes, ask, ask}, "no upstream is known to have the same data"},
	{Reset, rules{no, yes, yes, yes, yes, yes, yes, yes, yes, yes, yes}, "its WAL was reset"},
	{LacksConfirmed, rules{no, yes, yes, yes, yes, yes, yes, yes, yes, yes, yes}, "it lacks WAL that it had flushed"},
	{InUse, rules{yes, yes, yes, yes, yes, yes, yes, yes, yes, yes, no}, "a server is running on the data"},
}
