// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/test/fixture"
)

func faults() []event {
	return []event{
		{"kill-server", nil, (*cluster).killServer},
		{"kill-manager", nil, (*cluster).killManager},
		{"lose-standby", hasStandby, func(c *cluster) { c.powerOff(c.standbys()[0]) }},
		{"damage-standby", hasOwnCopy, (*cluster).damageStandby},
		{"lose-witness", only(witness, pool), func(c *cluster) { c.powerOff(c.hosts[2]) }},
		{"lose-primary", nil, (*cluster).losePrimary},
		{"correct-clock-and-lose-primary", hasStandby, (*cluster).losePrimaryAfterAClockJump},
		{"cut-primary", except(single), (*cluster).cutPrimary},
		{"blackout", nil, (*cluster).blackout},
		{"lose-unsynced-files", (*cluster).IsOpenGauss, (*cluster).loseUnsyncedFiles},
		{"pause-and-lose-primary", only(witness, devices, asynchronous, quorum, pool), (*cluster).losePrimaryInPause},
		{"pause-replay-and-lose-primary", pausesReplay, (*cluster).losePrimaryWithPausedReplay},
		{"lose-required-standby", canRequireTwo, (*cluster).loseRequiredStandby},
		{"lose-unconfirmed-commits", only(group), (*cluster).loseUnconfirmedCommits},
		{"lose-majority", only(witness, asynchronous, quorum, group, pool), (*cluster).loseMajority},
		{"boot-outdated-standby", only(witness, devices), (*cluster).bootOutdatedStandby},
		{"lose-site", only(twoSites), (*cluster).loseSite},
	}
}

func hasStandby(c *cluster) bool { return len(c.standbys()) > 0 }

func canRequireTwo(c *cluster) bool { return c.is(quorum, twoSites) && len(c.standbys()) == 2 }

func pausesReplay(c *cluster) bool { return !c.IsOpenGauss() && c.is(witness, quorum) }

// mayFailOver records the forecast's warning, before a fault after which either the same or another member can be the primary.
func (c *cluster) mayFailOver() {
	if f := c.status().Failover; f != nil && f.Successor != "" && !f.Lossless {
		c.trial.warning = "the forecast"
	}
}

func (c *cluster) killServer() {
	c.mayFailOver()
	c.SignalServer(syscall.SIGKILL, c.primary().Host)
	c.awaitRows(10) // the first may come from a session that has outlived the postmaster
}

func (c *cluster) killManager() {
	c.mayFailOver()
	c.Kill(c.primary().Host)
}

// damageStandby deletes a standby's WAL directory, without which its server does not start.
func (c *cluster) damageStandby() {
	h := c.standbys()[0]
	c.powerOff(h)
	c.Must(os.RemoveAll(filepath.Join(h.Data, "pg_"+c.Engine.WAL())))
	c.trial.confirms = []ha.AlarmCode{ha.AlarmMemberProblem, ha.AlarmServerDown, ha.AlarmFilesMissing}
	c.syncDisks()
	c.start(h)
}

func (c *cluster) losePrimary() { c.strikePrimary(func(h *host) { c.powerOff(h) }) }

// losePrimaryAfterAClockJump first gives a standby a clock that is ahead, and corrects it.
func (c *cluster) losePrimaryAfterAClockJump() {
	primary, standby := c.primary(), c.standbys()[0]
	for _, offset := range []time.Duration{3 * time.Hour, 0} {
		c.Note("the clock of %s is off by %v", standby, offset)
		standby.clock.Set(offset)
		c.awaitCopies()
		c.awaitRows(20)
	}
	c.awaitHealth()
	if c.primary() != primary && !c.is(group) { // DCF's own timers may cause an election
		c.Errorf("%s has replaced %s because of a standby's clock, want no failover", c.primary(), primary)
	}
	c.losePrimary()
}

func (c *cluster) isolate(h *host) { c.separate([]*host{h}, fixture.Without(c.hosts, h)) }

// cutPrimary expects no failover on two hosts, because the primary then powers its standby off.
func (c *cluster) cutPrimary() {
	if !c.is(devices) {
		c.strikePrimary(c.isolate)
		return
	}
	standby := c.standbys()[0]
	c.isolate(c.primary())
	c.Until("the power-off of the standby", func() bool { return !standby.power.IsOn() })
	c.awaitCommit()
}

func (c *cluster) blackout() {
	c.mayFailOver()
	c.powerOff(c.hosts...)
	c.start(c.hosts...)
	c.awaitCommit()
}

// loseUnsyncedFiles leaves what a power loss does only at some moments: an empty postgresql.conf, and zeros in the index of
// the audit trail. With those, the server would not finish a clean shutdown.
func (c *cluster) loseUnsyncedFiles() {
	h := c.primary()
	if hasStandby(c) {
		h = c.standbys()[0]
	}
	index := filepath.Join(c.query(h, "SHOW audit_directory"), "index_table_new")
	c.powerOff(h)
	c.Must(os.Truncate(filepath.Join(h.Data, "postgresql.conf"), 0))
	c.Must(os.WriteFile(index, make([]byte, 4096), 0o600))
	c.syncDisks()
	c.settle()
	c.Await("a new audit record", func() error {
		count, err := c.SQL(h.Host)("postgres", "SELECT count(*) FROM pg_query_audit(now() - interval '1 hour', now() + interval '1 hour')")
		if err == nil && count == "0" {
			return errors.New("the trail is empty")
		}
		return err
	})
}

func (c *cluster) losePrimaryInPause() {
	c.run(c.primary(), "pause", "--yes", "--reason", "forgotten")
	c.strikePrimary(func(h *host) { c.lose(h) })
	c.trial.confirms = []ha.AlarmCode{ha.AlarmLongPause, ha.AlarmServerDown, ha.AlarmNotStreaming, ha.AlarmWritesBlocked, ha.AlarmNoPrimary}
	c.settle()
	if c.status().Pause != nil { // a remedy may have replaced the primary without ending the pause
		c.run(c.primary(), "resume", "--yes")
	}
}

func (c *cluster) losePrimaryWithPausedReplay() {
	for _, h := range c.standbys() {
		c.run(h, "sql", "SELECT pg_wal_replay_pause()")
	}
	c.awaitRows(50)
	c.losePrimary()
}

func (c *cluster) loseRequiredStandby() {
	c.run(c.primary(), "edit-config", "--yes", "--set", "durability.k=2")
	c.awaitHealth()
	standby := c.standbys()[0]
	c.powerOff(standby)
	c.awaitAlarm(ha.AlarmWritesBlocked)
	standby.lost = c.Now()
	c.Until("the time after which a claim about writes is refuted", func() bool { return c.Now() > standby.lost+3*c.trial.settings.TTL })
}

// loseUnconfirmedCommits cuts off a DCF leader whose configuration lets commits return before the group has them.
func (c *cluster) loseUnconfirmedCommits() {
	setLevel := func(h *host, level string) {
		c.Must(conf.Edit(c.Context(), filepath.Join(h.Data, "postgresql.conf"), func(f *conf.File) error { return f.Set("synchronous_commit", level) }))
		if pid, err := h.ReadPID(); err == nil {
			_ = syscall.Kill(pid, syscall.SIGHUP) // a server that is stopped reads the file at its start
		}
	}
	setLevel(c.primary(), "off")
	since := c.Now()
	c.Until("the alarm, or the time in which it is due", func() bool {
		v := c.status()
		c.trial.unconfirmed = v.has(ha.AlarmUnconfirmedCommits)
		return c.trial.unconfirmed || c.Now() > since+time.Minute
	})
	if c.trial.unconfirmed {
		c.trial.warning = "an alarm"
	}
	c.strikePrimary(c.isolate)
	for _, h := range c.hosts { // the leader has sent its file to the followers
		setLevel(h, "on")
	}
}

// loseMajority leaves one standby, which lacks the latest rows.
func (c *cluster) loseMajority() {
	survivor := c.standbys()[0]
	c.isolate(survivor)
	c.awaitRows(20)
	c.lose(fixture.Without(c.hosts, survivor)...)
	c.reconnect(survivor)
}

// bootOutdatedStandby loses a primary that has committed alone.
func (c *cluster) bootOutdatedStandby() {
	primary, standby := c.primary(), c.standbys()[0]
	c.powerOff(standby)
	c.awaitRows(20)
	c.lose(primary)
	c.start(standby)
}

// loseSite cuts the link between the sites, and then the power of the one that accepts writes.
func (c *cluster) loseSite() {
	active := c.primary().site
	standby := fixture.Without(c.sites, active)[0]
	c.noteSafeTime(standby)
	if c.trial.safe.IsZero() {
		c.Errorf("sdr query shows no safe time for healthy sites")
	}
	c.separate(active.hosts, standby.hosts)
	c.awaitAlarm(ha.AlarmSourceUnreachable)
	c.noteSafeTime(standby)
	c.lose(active.hosts...)
	c.noteSafeTime(standby)
	c.reconnect(nil)
}
