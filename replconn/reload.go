// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "slices"

// Mode is the role of a server at the time of a reload. Only the roles that a channel change can
// affect are distinguished.
type Mode uint8

// The modes of a server (db_role, ServerMode in replicainternal.h).
const (
	ModeNormal  Mode = iota // without replication
	ModePrimary             // primary
	ModeOther               // standby, cascade standby, main standby, pending
)

var modes = labels{ // read-only
	ModeNormal:  {code: "normal"},
	ModePrimary: {code: "primary"},
	ModeOther:   {code: "other"},
}

// String returns "normal", "primary" or "other".
func (m Mode) String() string { return modes.code("Mode", uint8(m)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (m Mode) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// Running is the state of a running server that determines the effect of a reload.
type Running struct {
	Mode Mode
	// Receiver is the setting whose channel the WAL receiver uses; zero when
	// there is no receiver.
	Receiver Slot
	// Connections is the static_connections value that the server reports. If it is 0, the number
	// of configured channels is used.
	Connections int
	// DMS is enable_dms. If it is set, a server in normal mode stays in normal mode.
	DMS bool
	// SharedStorage indicates that the WAL is on a shared device or that the server belongs to a
	// dual cluster. Such a server applies channel changes even in normal mode.
	SharedStorage bool
}

// Listener is the local address of one or more channels. The port is truncated to 16 bits.
type Listener struct {
	Host string
	Port uint16
}

// SlotChange is the effect of a reload on one setting whose text changed.
type SlotChange struct {
	Slot    Slot
	Change  Change
	Reading Reading // the result of parsing the new text
	// Refused indicates that the new text fails the check. The server logs the failure and keeps
	// the old value, but still applies the other settings.
	Refused bool
}

// Effect is what a reload does to a running server.
type Effect struct {
	Changes []SlotChange // the settings whose text changed, in slot order
	// Unpredictable indicates that the old or new value of a setting raises an error or overruns a
	// buffer in the server ([OutcomeRaised], [OutcomeOverrun]). The other fields are then accurate
	// only if the error or overrun turns out to be harmless.
	Unpredictable bool
	// Deferred indicates that the server stays in normal mode, in which it leaves all connections
	// and listeners unchanged.
	Deferred bool
	// SendersEnded lists the channels whose WAL senders are terminated. Their standbys reconnect.
	// The server identifies a sender's channel only by its number, so changing
	// cross_cluster_replconninfo<n> terminates the senders of replconninfo<n> instead.
	SendersEnded []Slot
	// Kept lists the settings whose WAL senders keep running. Only settings that defined a channel
	// before the reload are listed, including those whose channel the reload removes.
	Kept []Slot
	// ReceiverRestarted indicates that the WAL receiver is restarted.
	ReceiverRestarted bool
	// ListenersRebuilt indicates that the HA listen sockets are updated to match the new channels,
	// as listed in Opened and Closed. The listener on the server's SQL port + 1 is never closed.
	ListenersRebuilt bool
	Opened, Closed   []Listener
	// Unopened lists the addresses of new channels for which this reload opens no listener.
	Unopened []Listener
	// HeartbeatRestarted indicates that the heartbeat thread, if it is running, reopens its
	// listeners and drops its connections.
	HeartbeatRestarted bool
	// CrossRegion indicates whether the server is in cross-region mode after the reload.
	CrossRegion bool
	// Connections is the value of static_connections after the reload. The Stale field is true if
	// that value differs from the number of channels.
	Connections int
	Stale       bool
	// Mode is the server's mode after the reload. A server in normal mode becomes primary if the
	// reload assigns replconninfo1 and at least one channel is configured. A primary switches to
	// normal mode if its connection count is 0.
	Mode Mode
}

// Reload predicts what a running server does when a configuration reload changes its settings from
// old to new. It is a pure function and contacts no server. It follows the assign hooks and
// IsReplConnInfoChanged in guc_storage.cpp, UpdateCrossRegionMode, check_and_reset_ha_listen_port
// and CreateHaListenSocket in postmaster.cpp, and deal_with_sigup in heartbeat.cpp (single-node
// build, 7.0.0-RC2).
//
// Reload assumes that the settings appear in the configuration file in the order of [Slots], and
// that replconninfo1 appears there if its text is not empty.
func Reload(old, new Settings, running Running) Effect {
	r := reload{running: running, effect: Effect{Mode: running.Mode}}
	r.assign(old, new)
	r.crossRegion()
	r.effect.Deferred = r.effect.Mode == ModeNormal && !running.SharedStorage
	if r.effect.Deferred {
		r.effect.Kept = r.had
	} else {
		r.reset()
	}
	r.listeners()
	r.effect.Stale = r.effect.Connections != count(r.after)
	return r.effect
}

// channelSet holds the channels that the server has stored, indexed by Slot.
type channelSet [2*SlotsPerKind + 1]*ServerChannel

func count(set channelSet) (n int) {
	for _, c := range set {
		if c != nil {
			n++
		}
	}
	return n
}

type reload struct {
	running       Running
	before, after channelSet
	kinds         [2*SlotsPerKind + 1]Change
	had           []Slot
	effect        Effect
}

// read parses a text as the server does and records whether the result is unpredictable.
func (r *reload) read(text string) (*ServerChannel, Reading) {
	reading := ParseServer(text)
	if reading.Outcome == OutcomeRaised || reading.Outcome == OutcomeOverrun {
		r.effect.Unpredictable = true
	}
	if c, ok := reading.Effective(); ok {
		return &c, reading
	}
	return nil, reading
}

// assign runs the check and assign hooks of all settings in order.
func (r *reload) assign(old, new Settings) {
	for slot := range Slots() {
		r.before[slot], _ = r.read(old.Get(slot))
		if r.before[slot] != nil {
			r.had = append(r.had, slot)
		}
	}
	r.after = r.before
	for slot := range Slots() {
		was, is := old.Get(slot), new.Get(slot)
		channel, reading := r.read(is)
		refused := reading.Outcome == OutcomeRefused
		if !refused {
			r.after[slot] = channel
			r.kinds[slot] = classify(slot, was, is, channel, r.after[Own(1)])
			if slot == Own(1) && was+is != "" {
				r.becomePrimary()
			}
		}
		if was != is {
			r.effect.Changes = append(r.effect.Changes, SlotChange{slot, r.kinds[slot], reading, refused})
		}
	}
}

// becomePrimary mirrors the second half of the server's assign_replconninfo1. When that hook runs,
// the other settings still hold their old channels.
func (r *reload) becomePrimary() {
	if r.effect.Mode != ModeNormal || r.running.DMS {
		return
	}
	for n := 1; n <= SlotsPerKind; n++ {
		if r.after[Own(n)] != nil {
			r.effect.Mode = ModePrimary
			return
		}
	}
}

// crossRegion mirrors the server's UpdateCrossRegionMode, which recounts the connections only when
// the server enters or leaves cross-region mode.
func (r *reload) crossRegion() {
	crosses := func(set channelSet) bool {
		return slices.ContainsFunc(set[:Own(SlotsPerKind)+1], func(c *ServerChannel) bool { return c != nil && c.IsCrossRegion })
	}
	r.effect.Connections = r.running.Connections
	if r.effect.Connections == 0 {
		r.effect.Connections = count(r.before)
	}
	r.effect.CrossRegion = crosses(r.after)
	if r.effect.CrossRegion != crosses(r.before) {
		r.effect.Connections = count(r.after)
	}
}

// reset mirrors check_and_reset_ha_listen_port and the heartbeat thread's response to the same
// changes.
func (r *reload) reset() {
	e := &r.effect
	refresh := false
	for n := 1; n <= SlotsPerKind; n++ {
		own, cross := r.kinds[Own(n)], r.kinds[CrossCluster(n)] == ChangedCross
		e.HeartbeatRestarted = e.HeartbeatRestarted || own != Unchanged
		refresh = refresh || own == AddedOldLocal || own == AddedNewLocal || cross
		e.ListenersRebuilt = e.ListenersRebuilt || own == AddedNewLocal
		if own == ChangedAddress || cross {
			e.ListenersRebuilt = true
			e.SendersEnded = append(e.SendersEnded, Own(n))
			e.ReceiverRestarted = e.ReceiverRestarted || r.running.Receiver.Number() == n
		}
	}
	for _, slot := range r.had {
		if !slices.Contains(e.SendersEnded, slot) {
			e.Kept = append(e.Kept, slot)
		}
	}
	if refresh {
		e.Connections = count(r.after)
	}
	if e.Mode == ModePrimary && e.Connections == 0 {
		e.Mode = ModeNormal
	}
}

func (r *reload) listeners() {
	before, after := listenersOf(r.before), listenersOf(r.after)
	opened := without(after, before)
	if !r.effect.ListenersRebuilt {
		r.effect.Unopened = opened
		return
	}
	r.effect.Opened, r.effect.Closed = opened, without(before, after)
}

func listenersOf(set channelSet) (list []Listener) {
	for _, c := range set {
		if c == nil {
			continue
		}
		if l := (Listener{c.LocalHost, uint16(c.LocalPort)}); !slices.Contains(list, l) {
			list = append(list, l)
		}
	}
	return list
}

func without(list, other []Listener) (rest []Listener) {
	for _, l := range list {
		if !slices.Contains(other, l) {
			rest = append(rest, l)
		}
	}
	return rest
}
