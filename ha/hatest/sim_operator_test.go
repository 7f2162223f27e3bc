// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !race

package hatest

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/storeadvice"
)

var (
	operatorFirst = flag.Uint64("operator.seed", 1, "first seed of TestObedientOperator")
	operatorSeeds = flag.Int("operator.seeds", 34, "number of seeds of TestObedientOperator; with 1, a failure prints its trace")
)

// TestObedientOperator leaves the faults of a random schedule in place, and loses some hosts for good. An operator
// who knows nothing but the status then follows its remedies. Meanwhile the status is compared with what the client saw.
func TestObedientOperator(t *testing.T) {
	ended := map[ha.AlarmCode]int{}
	for _, seed := range operatorSeedList() {
		op := newOperator(seed, *operatorSeeds == 1)
		if op == nil {
			continue
		}
		err := op.work()
		if err != nil {
			t.Errorf("seed %d (%s): %v", seed, op.kind(), err)
		}
		if err != nil && *operatorSeeds == 1 {
			t.Logf("%+v\n%s%s", op.c.opt, op.schedule, strings.Join(op.c.story, "\n"))
		}
		for code := range op.followed {
			ended[code]++
		}
	}
	for _, code := range slices.Sorted(maps.Keys(ended)) {
		t.Logf("%s: its remedy was followed with %d seeds", code, ended[code])
	}
}

func operatorSeedList() (seeds []uint64) {
	count := uint64(*operatorSeeds)
	for i := range count {
		seeds = append(seeds, *operatorFirst+i)
	}
	if count > 1 {
		seeds = append(seeds, 1028) // a degraded primary with Spread did not return to full durability
	}
	return seeds
}

// operator follows remedies.
type operator struct {
	c        *Cluster
	schedule Schedule
	gone     []ha.MemberID // hosts that cannot be brought back
	tried    map[string]int
	followed map[ha.AlarmCode]bool
	warned   bool // a remedy that names a loss has been followed
}

// operatorThemes has one entry for each kind of cluster and of fault. Shadow mode has no remedies of its own.
var operatorThemes = [...]Theme{ // read-only
	ThemeAny, ThemeSync, ThemeTail, ThemeLease, ThemeGrant, ThemeHand, ThemeCut, ThemeOps, ThemeCascade,
	ThemeDCF, ThemeStorage, ThemeSource, ThemeFailSafe, ThemeData, ThemeTwoHosts, ThemeAny, ThemeOps,
}

// newOperator runs a prefix of the seed's schedule, so that its faults are still in effect. It returns nil for
// two sites on shared storage, whose operations belong to package sdr.
func newOperator(seed uint64, trace bool) *operator {
	d := dice{seed: mix(seed ^ 0x0be)}
	theme, members := operatorThemes[seed%uint64(len(operatorThemes))], 0
	if theme < numThemes && d.oneIn(3) {
		members = 1 + d.below(2)
	}
	if members == 1 && theme == ThemeOps { // its stories need a standby
		theme = ThemeAny
	}
	o := ThemedOptions(seed, members, theme)
	if o.Source && o.Storage {
		return nil
	}
	o.Gate, o.monitors = true, true
	o.Trace, o.Late = trace, 0
	op := &operator{c: NewCluster(o), tried: map[string]int{}, followed: map[ha.AlarmCode]bool{}}
	c, all := op.c, RandomSchedule(seed, o, theme)
	c.Settle(time.Minute)
	began := c.Now()
	op.schedule = all[:min(len(all), 1+d.below(len(all)+1))]
	for _, step := range op.schedule {
		c.Run(began + step.At - c.Now())
		c.tell("* %s", step.Do)
		if err := c.Do(step.Do); err != nil {
			c.judge.fail("script: %v", err)
		}
	}
	op.endRandomFaults()
	op.loseHosts(&d)
	return op
}

// endRandomFaults ends the faults that strike at random, or that only slow a member down. No alarm could name them.
func (op *operator) endRandomFaults() {
	op.c.healed, op.c.writer.big, op.c.writer.paused = true, false, false
	for _, m := range op.c.members {
		m.fates, m.sight = nil, SightTrue
		op.c.Backlog(m.name, 0)
		m.slowIO, m.slowNet = 0, 0
		m.slowWatch, m.slowStore = 0, 0
		op.c.cut[atClient][m.i], op.c.cut[m.i][atClient] = false, false
	}
}

// loseHosts loses some hosts for good, but keeps one that has the data and may be promoted.
func (op *operator) loseHosts(d *dice) {
	c := op.c
	keep := slices.IndexFunc(c.members, func(m *member) bool {
		tags := c.opt.Tags[m.name]
		return m.up && m.db.running && m.aside == nil && m.machine.State != ha.StateRebuilding && !m.copying && !tags.NeverPromote && !tags.Cascade && !m.machine.Hold.Held
	})
	if keep < 0 || !d.oneIn(3) || c.opt.Source || c.judge.data.tampered {
		return
	}
	for i, m := range c.members {
		if i != keep && (!m.up || d.oneIn(2)) {
			c.tell("* %s is lost for good", m.name)
			c.Crash(m.name)
			op.gone = append(op.gone, m.name)
		}
	}
}

func (op *operator) kind() string {
	o := &op.c.opt
	return fmt.Sprintf("%d members, gone %v, %v, %+v, two hosts %v, two sites %v", o.Members, op.gone, o.Settings.Arbitration, o.Settings.Durability, o.twoHosts, o.Source)
}

// work follows remedies until the cluster is healthy.
func (op *operator) work() error {
	c := op.c
	const maxRounds = 60
	var s ha.ClusterStatus
	for range maxRounds {
		var err error
		if s, err = op.watch(); err != nil {
			return err
		}
		r, found := op.choose(&s)
		if !found {
			if err := op.checkHealthy(&s); err != nil {
				return err
			}
			return op.checkForecast(&s)
		}
		c.tell("* remedy for %s: %s", r.Alarm, r.Text)
		if err := op.follow(r); err != nil {
			return err
		}
	}
	return fmt.Errorf("the remedies do not end after %d rounds: %q", maxRounds, s.Alarms())
}

// status returns what "gausskit status" shows.
func (op *operator) status() ha.ClusterStatus {
	c := op.c
	switch {
	case !c.store.down:
		return ha.StatusAt(clusterName, c.Records(), c.clockIn(0))
	case c.pair == nil:
		return ha.ClusterStatus{Advice: storeadvice.External(nil)}
	}
	store := storeadvice.Store{Degrades: true}
	for _, m := range c.members {
		v := storeadvice.Voter{Name: m.name, Condition: storeadvice.Unreachable, KnownOn: m.up}
		if store.Newest == "" && m.alive && !m.frozen && !slices.Contains(op.gone, m.name) {
			store.Newest, v = m.name, storeadvice.Voter{Name: m.name}
		}
		store.Voters = append(store.Voters, v)
	}
	return ha.ClusterStatus{Advice: storeadvice.Embedded(store)}
}

// choose returns the first remedy that has not been tried on these alarms. It repeats a wait a few times.
func (op *operator) choose(s *ha.ClusterStatus) (ha.Remedy, bool) {
	var situation []string
	for _, a := range s.ActiveAlarms() {
		situation = append(situation, a.Condition)
	}
	for _, r := range s.Advice {
		attempts := 1
		if r.Steps[0].Action == ha.RemedyWait {
			attempts = 1 + int(op.c.recovery()/op.patience())
		}
		key := fmt.Sprint(situation, r.Text)
		if op.tried[key] < attempts && op.canMeet(r) {
			op.tried[key]++
			return r, true
		}
	}
	return ha.Remedy{}, false
}

// canMeet reports whether the operator can follow a remedy, and can confirm its condition.
func (op *operator) canMeet(r ha.Remedy) bool {
	for _, step := range r.Steps {
		if slices.Contains(op.gone, step.Host) || !op.mayGiveUp(step.Order) {
			return false
		}
	}
	return true
}

// mayGiveUp reports whether a request gives up no member other than one that is gone.
func (op *operator) mayGiveUp(o *ha.Order) bool {
	switch {
	case o != nil && o.Kind == ha.OrderRemove:
		return slices.Contains(op.gone, o.Member)
	case o != nil && o.Kind == ha.OrderGroup:
		return slices.Contains(op.gone, o.Change.Member)
	}
	return true
}

// patience is how long the operator watches after each remedy.
func (op *operator) patience() time.Duration {
	return op.c.set.TTL + op.c.set.HangLimit + 8*time.Second
}

func (op *operator) follow(r ha.Remedy) error {
	c := op.c
	op.followed[r.Alarm] = true
	op.warned = op.warned || r.Loses != ""
	lost, requested := c.Lost(), false
	for _, step := range r.Steps {
		requested = requested || step.Order != nil
		if err := op.do(step); err != nil {
			return fmt.Errorf("remedy %q: %w", r.Text, err)
		}
	}
	if !requested {
		return nil
	}
	c.Run(op.patience())
	for _, a := range c.Records().Answers {
		if a.ID == "r"+ha.Term(c.requests).String() && a.Code == ha.AnswerRefused {
			return fmt.Errorf("remedy %q: the managers refuse it: %s", r.Text, a.Why)
		}
	}
	if c.Lost() > lost && !op.warned {
		return fmt.Errorf("remedy %q lost %d acknowledged rows without a warning", r.Text, c.Lost()-lost)
	}
	return nil
}

func (op *operator) do(step ha.RemedyStep) error {
	c, m := op.c, op.c.member(step.Host)
	switch {
	case step.Order != nil:
		return op.submit(*step.Order)
	case step.Action == ha.RemedyStart && m != nil:
		c.Awake(m.name)
		c.Thaw(m.name)
		m.boot()
	case step.Action == ha.RemedyStart && len(c.Records().Members) == 0:
		return c.Do("restart all")
	case step.Action == ha.RemedyStart:
		return doSource(c, []string{"start"})
	case step.Action == ha.RemedyConnect:
		op.connect(m)
	case step.Action == ha.RemedyRepair:
		op.repair(m)
	case slices.Equal(step.Command, []string{"gausskit", "store", "recover"}):
		c.pair.recoverStore(m)
	case len(step.Command) > 0 && step.Command[0] == "systemctl":
		c.Close(m.name)
	case len(step.Command) > 2 && slices.Equal(step.Command[1:3], []string{"sdr", "start"}):
		return doFollowCluster(c, []string{"force"})
	}
	return nil
}

// submit sends a request, and tells the judge what the operator has accepted.
func (op *operator) submit(o ha.Order) error {
	c := op.c
	if o.Kind == ha.OrderPromoteCluster && c.other.primary() != nil {
		c.other.split = true
	}
	if refused := c.Order(o); refused != "" {
		return fmt.Errorf("the request is refused: %s", refused)
	}
	if o.Settings != nil {
		c.set.Durability, c.set.Fencing = o.Settings.Durability, o.Settings.Fencing
	}
	if o.Settings != nil && o.Settings.Durability.K == 0 {
		c.writer.waiveCopies()
	}
	return nil
}

// connect repairs the links of a host or, without one, those to the other site.
func (op *operator) connect(m *member) {
	c := op.c
	if m == nil {
		_ = doSource(c, []string{"reach"}) // the argument is valid
		return
	}
	for other := range c.cut {
		c.cut[m.i][other], c.cut[other][m.i] = false, false
	}
	m.quiet = false
	if c.pair != nil {
		for _, h := range []*pairHost{&c.pair.hosts[m.i], c.pair.hosts[m.i].other} {
			wasUp := h.m.up
			c.pair.reconnect(h)
			if wasUp {
				h.m.boot()
			}
		}
	}
	c.LoseStorage(m.name, false)
	c.rewatch()
	for _, each := range c.members {
		each.resume()
	}
}

// repair ends the faults of one host or, without one, those of the store and the devices.
func (op *operator) repair(m *member) {
	c := op.c
	if m == nil {
		c.pair.healDevices()
		if c.foreign.splits {
			_ = doForeign(c, []string{"heal", ""}) // the argument is valid
		}
		if c.pair == nil {
			c.StoreUp()
		}
		return
	}
	wasUp := m.up
	c.repairHost(m)
	if wasUp && !m.up { // its data was exchanged
		m.boot()
	}
	c.cut[atStore][m.i] = false // only the status on that host can show this fault
	c.Awake(m.name)
	c.WakeServer(m.name)
	c.LoseStorage(m.name, false)
	m.resume()
}
