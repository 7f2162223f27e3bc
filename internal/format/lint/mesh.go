// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/message/problem"
	"github.com/gausskit/gausskit/replconn"
)

const noReplication = "the members at the ends of this channel cannot replicate from each other"

// slotNumber is the field of a finding about a replconninfo that is set twice.
const slotNumber = "#"

// read-only
var conflictAdvice = map[replconn.ConflictKind]advice{
	replconn.ConflictName:        {notCompared, "pass each member's file once"},
	replconn.ConflictPort:        {"only one of the listeners can open the port", "give each listener its own address or port"},
	replconn.ConflictSeveral:     {"the server uses only the first channel, and gs_ctl build only the last", "put each channel in its own replconninfo"},
	replconn.ConflictSelf:        {"the channel reaches no other member", "set remotehost and remoteport to another member, or remove the line"},
	replconn.ConflictDuplicate:   {"the channel reaches no additional member", "set remotehost and remoteport to another member, or remove the line"},
	replconn.ConflictUnknownPeer: {"the channel cannot connect, unless a member is missing from this check", "pass the files of all members, or correct remotehost and remoteport"},
	replconn.ConflictUnlinked:    {"the two members cannot replicate from each other", "add a replconninfo for the other member to both files"},
	replconn.ConflictTooMany:     {"some members cannot be connected", "use at most nine members"},
	replconn.ConflictCluster:     {"the members do not form two sites", "set iscrossregion=true on the channels between the sites, and on no others"},
	replconn.ConflictRecovery:    {"the members do not form two sites", "pass the files of both sites, and use either iscrossregion or cross_cluster_replconninfo"},
}

// mesh holds the channels of Linter.servers, in the same order.
type mesh []replconn.MemberSettings

// conflicts returns the conflicts that do not follow from an error that is already reported.
func (l *Linter) conflicts(m mesh) []replconn.Conflict {
	rebuilt, found := replconn.Rebuild(m)
	if len(found) == 0 {
		found = rebuilt.Check()
	}
	broken := map[string]bool{}
	for _, s := range l.servers {
		for slot := range replconn.Slots() {
			if s.incomplete || s.flawed[slot.String()] {
				broken[s.name] = true
			}
		}
	}
	isOneSite := len(found) > 0 && m.isOneSite()
	return slices.DeleteFunc(found, func(c replconn.Conflict) bool {
		unresolved := (c.Kind == replconn.ConflictUnknownPeer && len(broken) > 0) || (isOneSite && m.needsOtherSite(c))
		return broken[c.Member] || broken[c.Peer] || unresolved
	})
}

// compareChannels checks that the channels of all members match. One wrong address causes conflicts
// on several members, so it looks for the edit that resolves the most conflicts, and reports that.
func (l *Linter) compareChannels() {
	var m mesh
	used := false
	for _, s := range l.servers {
		m = append(m, replconn.MemberSettings{Member: s.name, Settings: s.channels()})
		used = used || s.channels() != replconn.Settings{}
	}
	if !used || len(m) < 2 {
		return
	}
	// These limit the search when the files belong to unrelated servers.
	const maxEdits, maxMembers = 10, 2 * replconn.SlotsPerKind
	left := l.conflicts(m)
	for n := 0; n < maxEdits && len(left) > 0 && len(m) <= maxMembers; n++ {
		var best *edit
		for _, e := range m.edits() {
			found := l.conflicts(m.with(e))
			isSimpler := best != nil && len(found) == len(left) && m.with(e).endpoints() < m.with(*best).endpoints()
			if len(found) < len(left) || isSimpler {
				best, left = &e, found
			}
		}
		if best == nil {
			break
		}
		l.reportEdit(*best)
		m = m.with(*best)
	}
	if m.isOneSite() {
		l.compareOtherSite(m)
	}
	unknown := map[string]bool{}
	for _, c := range left {
		if c.Kind == replconn.ConflictUnknownPeer {
			if unknown[c.Got] {
				continue
			}
			unknown[c.Got] = true
		}
		l.reportConflict(m, c)
	}
}

// edit is a possible correction of one member's channels.
type edit struct {
	member   int
	slot     replconn.Slot // the first affected setting
	key, old string
	fix      string
	result   replconn.Settings
}

func (m mesh) with(e edit) mesh {
	m = slices.Clone(m)
	m[e.member].Settings = e.result
	return m
}

// endpoints counts the local endpoints. Of two corrections, the one that leaves fewer is more likely, because
// most members have only one.
func (m mesh) endpoints() int {
	seen := map[replconn.Endpoint]bool{}
	for _, member := range m {
		for _, c := range linksOf(member.Settings) {
			seen[c.Local] = true
		}
	}
	return len(seen)
}

// values returns the values that valid channels have for a key, on either side.
func (m mesh) values(key string) []string {
	if key == replconn.KeyIsCascade || key == replconn.KeyIsCrossRegion {
		return []string{"false", "true"}
	}
	field := strings.TrimPrefix(strings.TrimPrefix(key, "local"), "remote")
	var all []string
	for _, member := range m {
		for _, text := range member.Settings.All() {
			if _, err := replconn.Parse(text); err == nil {
				pairs := pairsOf(text)
				all = append(all, pairs["local"+field], pairs["remote"+field])
			}
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(v string) bool { return v == "" })
}

// edits lists the possible corrections, the most likely first: a member is more often wrong about
// its peer than about itself, and a later file is more often the copy of an earlier one.
func (m mesh) edits() []edit {
	var single, whole []edit
	for _, key := range slices.Backward(channelKeys) {
		values := m.values(key)
		for i, member := range slices.Backward(m) {
			first := strings.HasPrefix(key, "local")
			for slot, text := range member.Settings.All() {
				old := pairsOf(text)[key]
				for _, value := range values {
					if value == old {
						continue
					}
					e := edit{i, slot, key, old, "set " + key + "=" + value, member.Settings.With(slot, withPair(text, key, value))}
					single = append(single, e)
					if first {
						whole = append(whole, e.inAll(member.Settings, value))
					}
				}
				first = false
			}
		}
	}
	return slices.DeleteFunc(append(single, whole...), m.guessesHost)
}

// guessesHost reports whether an edit connects two hosts that no other member's file connects. Such an edit can
// remove conflicts, but the channel may lead to a server whose files were not given.
func (m mesh) guessesHost(e edit) bool {
	if e.key != replconn.KeyLocalHost && e.key != replconn.KeyRemoteHost {
		return false
	}
	before := m[e.member].Settings
	return slices.ContainsFunc(linksOf(e.result), func(c link) bool {
		old := pairsOf(before.Get(c.slot))
		isRedirected := old[replconn.KeyRemoteHost] != pairsOf(e.result.Get(c.slot))[replconn.KeyRemoteHost]
		return (isRedirected || c.slot == e.slot) && !m.isAnswered(e.member, c)
	})
}

// inAll extends the edit of a local key to all channels of the member. In a file that was copied
// from another member, the channel to the new local host must lead to the old one.
func (e edit) inAll(channels replconn.Settings, value string) edit {
	e.fix += " in every replconninfo of this file"
	for slot, text := range channels.All() {
		if e.key == replconn.KeyLocalHost && pairsOf(text)[replconn.KeyRemoteHost] == value {
			text = withPair(text, replconn.KeyRemoteHost, e.old)
			e.fix += fmt.Sprintf(", and remotehost=%s in %s", e.old, slot)
		}
		e.result = e.result.With(slot, withPair(text, e.key, value))
	}
	return e
}

func withPair(text, key, value string) string {
	for _, m := range channelPair.FindAllStringSubmatchIndex(text, -1) {
		if text[m[2]:m[3]] == key {
			return text[:m[4]] + value + text[m[5]:]
		}
	}
	return text + " " + key + "=" + value
}

// escalate turns a warning that already names the cause of a conflict into an error. It reports
// whether there was such a warning.
func (l *Linter) escalate(field string, where func(Finding) bool) bool {
	i := slices.IndexFunc(l.found, func(f Finding) bool { return f.Warning && f.field == field && where(f) })
	if i >= 0 {
		l.found[i].Warning, l.found[i].minor = false, false
		l.worst[l.found[i].place()] = severityError
	}
	return i >= 0
}

func (l *Linter) reportEdit(e edit) {
	at := l.setting(l.servers[e.member], e.slot.String())
	if l.escalate(e.key, at.samePlace) {
		return
	}
	what := e.key + "=" + e.old + " does not match the other members' channels"
	if e.old == "" {
		what = e.key + " is missing, but the other members' channels require it"
	}
	effect := "the members disagree about this channel"
	switch e.key {
	case replconn.KeyRemoteHost, replconn.KeyRemotePort, replconn.KeyLocalHost, replconn.KeyLocalPort:
		effect = noReplication
	case replconn.KeyLocalHeartbeatPort, replconn.KeyRemoteHeartbeatPort:
		effect = "heartbeats on this channel do not arrive"
	case replconn.KeyLocalService, replconn.KeyRemoteService:
		at.Warning, effect = true, "replication works, because the server does not read this key"
	}
	l.add(at.saying(what, advice{effect, e.fix}))
}

func (l *Linter) reportConflict(m mesh, c replconn.Conflict) {
	s := named(l.servers, c.Member)
	if c.Kind == replconn.ConflictOneSided { // the mistake is in the peer's file
		peer := slices.Index(l.servers, named(l.servers, c.Peer))
		if l.escalate(slotNumber, func(f Finding) bool { return f.File == l.servers[peer].path }) {
			return
		}
		fix := "replace one of the channels"
		value, _ := replconn.Parse(m[slices.Index(l.servers, s)].Settings.Get(c.Slot)) // only valid values have this conflict
		channel, _ := value.Channel()
		if free, ok := m[peer].Settings.Free(c.Slot.IsCrossCluster()); ok {
			back := replconn.ValueOf(channel.Mirror()).String()
			m[peer].Settings = m[peer].Settings.With(free, back)
			fix = fmt.Sprintf("add %s = '%s'", free, back)
		}
		l.add(Finding{File: l.servers[peer].path}.saying("no replconninfo leads to "+s.name, advice{conflictAdvice[replconn.ConflictUnlinked].effect, fix}))
		return
	}
	_, rule, _ := strings.Cut(description(replconn.Conflict{Kind: c.Kind}, c.Kind), ": ") // after the member
	what := join(": ", join(" ", c.Key, c.Got), rule) + problem.If(c.Peer != "", " (member "+c.Peer+")")
	fix := cmp.Or(problem.If(c.Key != "" && c.Want != "", "set "+c.Key+"="+c.Want), "give each member one channel to every other member")
	at := l.setting(s, problem.If(c.Slot.IsValid(), c.Slot.String()))
	l.add(at.saying(what, cmp.Or(conflictAdvice[c.Kind], advice{"the members disagree about this channel", fix})))
}
