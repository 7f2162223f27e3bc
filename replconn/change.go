// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "strings"

// Change is the kind of difference between the old and new text of a setting, as the server
// classifies it during a configuration reload.
type Change uint8

// The kinds of change; the first six are those of ReplConnInfoChangeType in
// knl_thread.h.
const (
	// Unchanged means that the server detects no change and restarts nothing. The text may still
	// differ: if the old text contains iscascade and the new text is a prefix of it, the server
	// detects no change but uses the new channel.
	Unchanged Change = iota
	// ChangedAddress means that the values differ in a way that no other Change constant describes.
	ChangedAddress
	// AddedOldLocal means that a previously empty setting now has the same local endpoint as
	// replconninfo1, so the server opens no new listener. Adding replconninfo1 itself always gives
	// this result, because the server compares the setting with itself.
	AddedOldLocal
	// AddedNewLocal means that the setting was empty and now has a local endpoint that differs from
	// that of replconninfo1.
	AddedNewLocal
	// AddedRecovery means that iscascade and iscrossregion were added. Nothing is restarted.
	AddedRecovery
	// RemovedRecovery means that the setting contained iscascade and is now empty. The channel is
	// removed, but its connections and listener remain.
	RemovedRecovery
	// ChangedCross means that the text of a cross_cluster_replconninfo setting changed.
	ChangedCross
)

var changes = labels{ // read-only
	Unchanged:       {code: "unchanged"},
	ChangedAddress:  {code: "changed-address"},
	AddedOldLocal:   {code: "added-old-local"},
	AddedNewLocal:   {code: "added-new-local"},
	AddedRecovery:   {code: "added-recovery"},
	RemovedRecovery: {code: "removed-recovery"},
	ChangedCross:    {code: "changed-cross"},
}

// String returns the kind's code, for example "changed-address".
func (c Change) String() string { return changes.code("Change", uint8(c)) }

// MarshalText implements [encoding.TextMarshaler] by returning the same text as String.
func (c Change) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// classify mirrors IsReplConnInfoChanged (guc_storage.cpp) and the comparison in
// assign_cross_cluster_replconninfo. The "channel" argument is the result of parsing the new text,
// and the "first" argument is the current channel of replconninfo1. Either is nil if there is no
// such channel.
func classify(slot Slot, old, text string, channel, first *ServerChannel) Change {
	switch {
	case slot.IsCrossCluster():
		if old != text {
			return ChangedCross
		}
		return Unchanged
	case old == "":
		return classifyAdded(text, channel, first)
	}
	was, is := strings.Contains(old, KeyIsCascade), strings.Contains(text, KeyIsCascade)
	switch {
	case !was && is && strings.Contains(text, KeyIsCrossRegion):
		return AddedRecovery
	case was && text == "":
		return RemovedRecovery
	case was && !is && hasPrefixFold(old, text):
		return Unchanged
	case old == text:
		return Unchanged
	}
	return ChangedAddress
}

func classifyAdded(text string, channel, first *ServerChannel) Change {
	switch {
	case text == "":
		return Unchanged
	case first == nil:
		return AddedNewLocal
	case channel != nil && (first.LocalHost != channel.LocalHost ||
		first.LocalPort != channel.LocalPort || first.LocalHeartbeatPort != channel.LocalHeartbeatPort):
		return AddedNewLocal
	}
	return AddedOldLocal
}

// hasPrefixFold reports whether s starts with prefix, ignoring ASCII case as strncasecmp does.
func hasPrefixFold(s, prefix string) bool {
	if len(s) < len(prefix) {
		return false
	}
	for i := 0; i < len(prefix); i++ {
		a, b := s[i], prefix[i]
		if a != b && (a^b != 0x20 || !isLetter(a)) {
			return false
		}
	}
	return true
}
