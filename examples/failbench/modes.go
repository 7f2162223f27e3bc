// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// engine is the database that the servers run.
type engine uint8

const (
	onPostgres engine = iota
	onGauss           // the installation of $GAUSSHOME, or the simulated gaussdb
	numEngines
)

var engineNames = [numEngines]string{"postgres", "opengauss"} // read-only

// String returns the engine's name.
func (e engine) String() string { return engineNames[e] }

// mode selects the cluster manager to benchmark and its configuration.
type mode uint8

// The modes.
const (
	modeLease       mode = iota // gausskit: the lease holder is primary
	modeQuorum                  // gausskit: the synchronous standbys decide which member is primary
	modePatroni                 // Patroni with its defaults
	modePatroniFast             // Patroni with the shortest timeouts that its manual allows
	numModes
)

var modeNames = [numModes]string{"lease", "quorum", "patroni", "patroni-fast"} // read-only

// String returns the mode's name.
func (m mode) String() string { return modeNames[m] }

// patroni reports whether the cluster is run by Patroni.
func (m mode) patroni() bool { return m == modePatroni || m == modePatroniFast }

func allModes() []mode { return []mode{modeLease, modeQuorum, modePatroni, modePatroniFast} }

func defaultModes() []mode { return []mode{modeLease, modeQuorum} }

// settingsOf returns the settings of a gausskit cluster: one synchronous standby, no limit on
// failovers, and defaults for everything else.
func settingsOf(m mode, ttl time.Duration) ha.Settings {
	s := ha.Settings{TTL: ttl, FailoverLimit: -1, Durability: ha.Durability{K: 1}}
	if m == modeQuorum {
		s.Durability.Quorum = true
	}
	return s
}

// settings returns the cluster settings for mode m, with command-line overrides applied.
func (o options) settings(m mode) ha.Settings {
	s := settingsOf(m, o.ttl)
	if o.atOnce {
		s.RestartLimit = ha.AtOnce
	}
	return s
}

// rhythm returns the managers' polling interval in an idle cluster. Faults are injected at a random
// point within it.
func (m mode) rhythm(ttl time.Duration) time.Duration {
	switch m {
	case modePatroni:
		return patroniTimes(m).loopWait
	case modePatroniFast:
		return patroniTimes(m).loopWait
	}
	return settingsOf(m, ttl).WithDefaults().Heartbeat
}

// patience returns the longest time for which a frozen or killed manager can go undetected, plus
// time for the takeover.
func (m mode) patience(ttl time.Duration) time.Duration {
	if m.patroni() {
		ttl = patroniTimes(m).ttl
	}
	return ttl + 15*time.Second
}
