// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// unstarted replaces outdated Pods that run no member. That needs no budget, and is how a corrected
// spec reaches a Pod that cannot be scheduled or cannot start.
func (v View) unstarted() (steps []Step) {
	for _, m := range v.where(func(m Member) bool { return m.Outdated && !m.Started && !m.Stopping }) {
		steps = append(steps, step(Delete, m, "%s differs from the spec, and is not running", m.Name)...)
	}
	return steps
}

func (v View) parameters() []Step {
	record := &v.Store.Parameters
	if record.Latest().Equal(v.Parameters) {
		return v.moveTrial()
	}
	// Another attempt with the same values would stop a standby again.
	if n := len(record.Changes); n > 0 && record.Changes[n-1].Failure != "" && record.Changes[n-1].After.Equal(v.Parameters) {
		return step(ParametersFailed, Member{}, "the parameters were rolled back: %s", record.Changes[n-1].Failure)
	}
	standbys := v.where(func(m Member) bool { return m.Problem == "" && m.ID != v.Store.Status.Primary })
	if record.Version == 0 && len(standbys) == 0 && len(v.Members) > 1 { // otherwise the primary would be the first to restart
		return step(Wait, Member{}, "the parameters and access rules wait for the first standby")
	}
	return step(SetParameters, Member{}, "the parameters or access rules differ from the spec")
}

// moveTrial gives the values on trial to a standby whose server does not start. No other server may restart
// until that one works, and it may need those values.
func (v View) moveTrial() []Step {
	const patience = 15 * time.Second // longer than a normal start
	status, trial := &v.Store.Status, v.Store.Parameters.Trial
	if trial == nil || trial.Member == status.Primary || len(v.where(func(m Member) bool { return m.ID == trial.Member && m.Problem == "" })) == 0 {
		return nil
	}
	for _, m := range v.where(func(m Member) bool { return m.ID != status.Primary && m.UnreadyFor >= patience && !m.Leaving }) {
		if slices.ContainsFunc(status.Members, func(r ha.MemberReport) bool {
			return r.Name == m.ID && r.Alive && !r.Status.Running && r.Status.State != ha.StateRebuilding
		}) {
			return step(SetParameters, m, "the server of %s is down, so it tries the parameters first", m.Name)
		}
	}
	return nil
}

// WantedSettings returns the store's settings with those of the spec.
func (v View) WantedSettings(s ha.Settings) ha.Settings {
	s.TTL = v.Settings.TTL.Replace(v.Database.Settings.TTL, s.TTL)
	s.SuspectAfter = v.Settings.SuspectAfter.Replace(v.Database.Settings.SuspectAfter, s.SuspectAfter)
	return s
}

// HasSettings reports whether the store has the settings of the spec.
func (v View) HasSettings() bool {
	now := v.Store.Status.Settings.WithDefaults()
	want := v.WantedSettings(now).WithDefaults()
	return now.TTL == want.TTL && now.SuspectAfter == want.SuspectAfter
}

func (v View) settings() []Step {
	if v.HasSettings() {
		return nil
	}
	return step(SetSettings, Member{}, "the settings differ from the spec")
}

// rollout replaces the outdated Pods, and then restarts the servers that still need it.
func (v View) rollout() []Step {
	outdated := v.where(func(m Member) bool { return m.Outdated && !m.Leaving })
	if len(outdated) == 0 {
		return v.restart()
	}
	rank := func(m Member) int {
		isStandby := m.ID != v.Store.Status.Primary
		// A primary that stays unready would block the others forever. A brief problem must not put it first.
		return slices.Index([]bool{m.Problem != "" && (isStandby || m.UnreadyFor >= time.Minute), isStandby, true}, true)
	}
	m := slices.MinFunc(outdated, func(a, b Member) int { return rank(a) - rank(b) })
	if m.Stopping {
		return step(Wait, m, "%s is shutting down", m.Name)
	}
	return v.stop(Evict, m, "differs from the spec")
}

func (v View) restart() []Step {
	status := &v.Store.Status
	for _, id := range status.RestartOrder() {
		i := slices.IndexFunc(v.Members, func(m Member) bool { return m.ID == id })
		if i < 0 {
			continue
		}
		const why = "needs a restart for changed parameters"
		if id == status.Primary && lowersLimits(status) { // as a standby it could not replay the WAL of its successor
			if blocked := v.awaitOthers(v.Members[i], why); blocked != nil {
				return blocked
			}
			return v.inPlace(Restart, v.Members[i], why+", and must be the first to lower a limit")
		}
		return v.stop(Restart, v.Members[i], why)
	}
	if trial := v.Store.Parameters.Trial; trial != nil && v.Store.Parameters.Latest().Equal(v.Parameters) {
		if !slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == trial.Member && m.Alive }) {
			return step(SetParameters, Member{}, "%s is gone, so another member must try the parameters", trial.Member)
		}
		return step(Wait, Member{}, "%s is trying the parameters", trial.Member)
	}
	return nil
}

// lowersLimits reports whether a restart lowers one of the primary's limits, such as max_connections.
func lowersLimits(status *ha.ClusterStatus) bool {
	return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool {
		now, next := m.Status.Capacity, m.Status.Configured
		lowered := []bool{next.Connections < now.Connections, next.Workers < now.Workers,
			next.Senders < now.Senders, next.Prepared < now.Prepared, next.Locks < now.Locks}
		return m.Name == status.Primary && next != (ha.Capacity{}) && slices.Contains(lowered, true)
	})
}

// upgrade runs a major upgrade once every Pod has the programs of both versions.
func (v View) upgrade() []Step {
	next := v.Database.Next
	if next == nil {
		return nil
	}
	if v.Database.Engine == api.OpenGauss {
		return v.upgradeOpenGauss(next)
	}
	if waiting := v.where(func(m Member) bool { return m.Outdated || m.Problem != "" }); len(waiting) > 0 {
		return step(Wait, waiting[0], "the upgrade to version %s waits for %s", next.Major, waiting[0].Name)
	}
	record := &v.Store.Upgrade
	switch {
	case !slices.ContainsFunc(v.Store.Status.Members, func(m ha.MemberReport) bool { return !runs(m, next.Major) }):
		return step(FinishUpgrade, Member{}, "all members run version %s. %s", next.Major, strings.Join(record.Notes, " "))
	case record.Phase == upgrade.Undone && strconv.Itoa(record.To) == next.Major && !record.Began.Before(next.Since.Time):
		// Every attempt blocks writes, so only the user repeats it.
		return step(UpgradeFailed, Member{},
			"the upgrade to version %s was undone: %s. To try again, set the old image and then the new one", next.Major, record.Problem)
	}
	return step(Upgrade, Member{}, "upgrading from version %s to %s", v.Database.Image.Major, next.Major)
}

// runs reports whether a member's server answers with the given major version.
func runs(m ha.MemberReport, major string) bool {
	rest, ok := strings.CutPrefix(m.Status.ServerVersion, major)
	return ok && strings.IndexAny(rest, "0123456789") != 0
}
