// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

import "slices"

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
	no rule = iota
	ask
	later
	yes
)

// row describes a doubt. The doubt allows each act that the row does not list.
type row struct {
	doubt   Doubt
	text    string
	forbids []Act
	asks    []Act // these need an operator's consent
	delays  []Act // these wait for the doubt to end by itself
}

func (r *row) rule(act Act) rule {
	switch {
	case slices.Contains(r.forbids, act):
		return no
	case slices.Contains(r.asks, act):
		return ask
	case slices.Contains(r.delays, act):
		return later
	}
	return yes
}

// table has the most serious doubt first. The manager applies an operator's consent before it reports Commits or
// SourceDamaged, so those refusals are final. A refused rejoin adds Held to the doubt that caused it.
var table = [...]row{ // read-only
	{
		doubt: Overwritten, text: "its WAL was overwritten, and differs from its tables",
		forbids: []Act{Start, Stream, ReadArchive, Promote, Backup, Resume, Rewind},
		asks:    []Act{Copy, Upgrade},
	},
	{
		doubt: UnreadableMarker, text: "a marker file in its data directory cannot be read",
		forbids: []Act{Stream, ReadArchive, Backup, Resume, Rewind},
		asks:    []Act{Promote, Copy, Upgrade},
	},
	{
		doubt: Opened, text: "its server was started by hand as a primary",
		forbids: []Act{Stream, ReadArchive, Vote},
		asks:    []Act{Promote, Upgrade},
	},
	{
		doubt: Forked, text: "its WAL differs from the primary's on the same timeline",
		forbids: []Act{Stream, ReadArchive, Backup, Resume, Rewind},
		asks:    []Act{Promote, Copy, Upgrade},
	},
	{
		doubt: Commits, text: "it has commits that may have been acknowledged",
		forbids: []Act{Rewind, Copy},
	},
	{
		doubt: SourceReset, text: "the upstream's WAL was reset",
		forbids: []Act{Rewind},
		asks:    []Act{Copy},
	},
	{
		doubt: EarlierCluster, text: "it has commits from before the cluster's first term",
		forbids: []Act{Rewind},
		asks:    []Act{Copy},
	},
	{
		doubt: OutsideStart, text: "the upstream was started outside gausskit",
		forbids: []Act{Rewind},
		asks:    []Act{Copy},
	},
	{
		doubt: UnreadableNote, text: "a note of its WAL in the run directory cannot be read",
		forbids: []Act{Rewind},
		asks:    []Act{Copy},
	},
	{
		doubt: SourceDamaged, text: "the upstream's data is damaged",
		forbids: []Act{Rewind, Copy},
	},
	{
		doubt: Held, text: "an earlier rejoin was held",
		forbids: []Act{Stream, Backup},
		asks:    []Act{Upgrade},
	},
	{
		doubt: HeldUncompared, text: "it has commits that the primary lacks",
		forbids: []Act{Backup},
		asks:    []Act{Promote, Upgrade},
	},
	{
		doubt: ShortWAL, text: "it lost WAL as a primary",
		forbids: []Act{Stream, Resume, Rewind},
		asks:    []Act{Promote, Upgrade},
	},
	{
		doubt: WALGap, text: "it lost WAL as a primary, so its data can be ahead of its WAL",
		forbids: []Act{Stream, Resume, Rewind},
		asks:    []Act{Upgrade},
	},
	{
		doubt: ReusedTimeline, text: "its timeline has different histories on this member and on the upstream",
		forbids: []Act{Resume, Rewind},
	},
	{
		doubt: Diverged, text: "it has WAL that the upstream lacks",
		forbids: []Act{Resume},
	},
	{
		doubt: Uncompared, text: "its WAL is not known to match the upstream's",
		delays: []Act{Stream},
	},
	{
		doubt: Unmatched, text: "no upstream is known to have the same data",
		asks: []Act{Upgrade, Restore},
	},
	{
		doubt: Reset, text: "its WAL was reset",
		forbids: []Act{Start},
	},
	{
		doubt: LacksConfirmed, text: "it lacks WAL that it had flushed",
		forbids: []Act{Start},
	},
	{
		doubt: InUse, text: "a server is running on the data",
		forbids: []Act{Restore},
	},
}
