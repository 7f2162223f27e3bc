// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// How long the operator watches an unchanged status before each kind of action.
const (
	beforeRepair  = 2 * time.Second
	beforeCommand = 8 * time.Second
	afterWait     = time.Minute // if an earlier remedy says that the cluster heals by itself
)

// advice is a remedy from the status of a site.
type advice struct {
	ha.Remedy
	site   *site
	alarms []ha.AlarmCode // that it may end
}

// settle follows the remedies until no fault is left, and the cluster is healthy.
func (c *cluster) settle() {
	c.Helper()
	situation, since := "", c.Now()
	healthySince := since
	c.Await("the remedies to heal the cluster", func() error {
		c.supervise()
		c.returnLostHosts()
		all, err := c.consult()
		if err = errors.Join(err, c.faultsLeft()); err != nil {
			healthySince = c.Now()
		} else if acks := c.acksSince(healthySince); len(acks) > 0 {
			if err = c.checkCopies(acks[0].N); err == nil { // the status may still be that from before the fault
				return nil
			}
		}
		var texts []string
		for _, a := range all {
			texts = append(texts, fmt.Sprintf("[%s] %s", a.Alarm, a.Text))
		}
		if now := strings.Join(texts, "\n"); now != situation {
			situation, since = now, c.Now()
			c.Note("the remedies are:\n%s", situation)
		}
		if c.followOne(all, c.Now()-since) {
			since = c.Now()
		}
		return errors.Join(errors.New("the cluster has not healed"), err)
	})
}

func (c *cluster) returnLostHosts() {
	for _, h := range c.hosts {
		if h.lost != 0 && len(c.acksSince(h.lost)) > 0 {
			c.checkLoss()
			c.Note("writes have resumed, and %s is available again", h)
			h.lost = 0
		}
	}
}

func (c *cluster) faultsLeft() error {
	down := slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return h.Manager != nil })
	if len(down)+len(c.cuts)+len(c.defects) > 0 {
		return fmt.Errorf("no remedy has asked to repair the members %v, %d links and %d other defects", down, len(c.cuts), len(c.defects))
	}
	return nil
}

// consult returns the remedies of all sites, and an error unless they are healthy.
func (c *cluster) consult() (all []advice, err error) {
	for _, s := range c.sites {
		v := c.look(c.Context(), s)
		err = errors.Join(err, v.healthy(s))
		if h := s.seat(); v.Error != "" && h != nil { // a host knows more about its own store
			var own view
			if decode(c.Command(h.Host, "status", "-o", "json"), &own) == nil {
				v = own
			}
		}
		if i := slices.IndexFunc(c.trial.confirms, v.has); i >= 0 { // it may be only a notice
			err = errors.Join(err, fmt.Errorf("%s has not ended", c.trial.confirms[i]))
		}
		if len(v.Advice) == 0 && v.healthy(s) != nil && *releasedFlag {
			v.Advice = c.releasedAdvice(s)
		}
		for _, r := range v.Advice {
			a := advice{Remedy: r, site: s, alarms: []ha.AlarmCode{r.Alarm}}
			for _, i := range r.Ends {
				a.alarms = append(a.alarms, v.Active[i].Code)
			}
			all = append(all, a)
		}
	}
	return all, err
}

// seat returns a member's host whose manager is running, or nil.
func (s *site) seat() *host {
	running := slices.DeleteFunc(members(s.hosts), func(h *host) bool { return !h.Manager.IsRunning() })
	if len(running) == 0 {
		return nil
	}
	return running[len(running)-1]
}

// followOne follows the first remedy that is possible and due, and reports whether there was one. Repairs lose nothing, so they come first.
func (c *cluster) followOne(all []advice, unchanged time.Duration) bool {
	all = slices.DeleteFunc(all, func(a advice) bool { return !c.canFollow(a) })
	for _, a := range all {
		if unchanged >= beforeRepair && !a.hasCommand() && c.follow(a) {
			return true
		}
	}
	due := beforeCommand
	for _, a := range all {
		key := string(a.Alarm) + " " + a.Text
		switch {
		case a.Steps[0].Action == ha.RemedyWait:
			due = afterWait
		case a.hasCommand() && !c.trial.tried[key] && unchanged >= due:
			c.trial.tried[key] = true
			return c.follow(a)
		}
	}
	return false
}

func (a advice) hasCommand() bool {
	return slices.ContainsFunc(a.Steps, func(s ha.RemedyStep) bool { return s.Action == ha.RemedyRun || s.Action == ha.RemedySQL })
}

// canFollow reports whether the operator has access to a remedy's hosts, and can confirm its condition. No member is given up for good.
func (c *cluster) canFollow(a advice) bool {
	for _, step := range a.Steps {
		if h := c.host(step.Host); h != nil && h.lost != 0 {
			return false
		}
		if o := step.Order; o != nil && slices.Contains([]ha.OrderKind{ha.OrderRemove, ha.OrderGroup, ha.OrderPartner}, o.Kind) {
			return false
		}
	}
	if c.trial.facts != nil && a.Requires != "" {
		return slices.ContainsFunc(c.trial.facts, func(fact string) bool { return strings.Contains(a.Requires, fact) })
	}
	expendable := []ha.AlarmCode{ha.AlarmRejoinHeld, ha.AlarmSuperseded} // the rows of a former primary
	return a.Requires == "" || c.anyLost() || slices.Contains(slices.Concat(expendable, c.trial.confirms), a.Alarm)
}

func (c *cluster) anyLost() bool {
	return slices.ContainsFunc(c.hosts, func(h *host) bool { return h.lost != 0 })
}

// follow performs the steps of a remedy, and reports whether they have changed anything.
func (c *cluster) follow(a advice) (changed bool) {
	for _, step := range a.Steps {
		changed = c.perform(a, step) || changed
	}
	if !changed {
		return false
	}
	c.Note("FOLLOWED the remedy for %s: %s", a.Alarm, a.Text)
	for _, code := range a.alarms {
		c.followed[code] = true
	}
	if a.Loses != "" {
		c.trial.warning = "a remedy"
	} else if a.hasCommand() && c.anyLost() {
		c.trial.unwarned = append(c.trial.unwarned, a.Text)
	}
	return true
}

func (c *cluster) perform(a advice, step ha.RemedyStep) (changed bool) {
	h := c.host(step.Host)
	switch step.Action {
	case ha.RemedyStart:
		return c.revive(h)
	case ha.RemedyConnect:
		return c.reconnect(h)
	case ha.RemedyRepair:
		return c.repair(a.alarms)
	case ha.RemedySQL:
		c.obey(h, a, []string{"sql", step.SQL})
	case ha.RemedyRun:
		if h == nil {
			h = a.site.seat()
		}
		if step.Command[0] == "systemctl" {
			c.Restart(h.Host)
			break
		}
		c.obey(h, a, c.confirmed(step.Command[1:]))
	default:
		return false
	}
	return true
}

func (c *cluster) obey(h *host, a advice, args []string) {
	if _, code := c.try(h, args...); code != 0 {
		c.Errorf("BAD ADVICE: gausskit %s exited with %d, want 0; the remedy for %s was: %s", strings.Join(args, " "), code, a.Alarm, a.Text)
	}
}

// revive starts a host, or with nil all hosts, and reports whether one was down.
func (c *cluster) revive(named *host) (changed bool) {
	for _, h := range c.hosts {
		if (named == nil || h == named) && h.Manager == nil && h.lost == 0 {
			c.start(h)
			changed = true
		}
	}
	return changed
}

// reconnect repairs the links of a host, or with nil all links, and reports whether one was cut.
func (c *cluster) reconnect(h *host) bool {
	before := len(c.cuts)
	c.cuts = slices.DeleteFunc(c.cuts, func(link cut) bool {
		selected := h == nil || slices.Contains(link.ends[:], h)
		if selected {
			link.restore()
		}
		return selected
	})
	return len(c.cuts) < before
}

// repair ends the defects behind some alarms, and reports whether there was one.
func (c *cluster) repair(alarms []ha.AlarmCode) bool {
	before := len(c.defects)
	c.defects = slices.DeleteFunc(c.defects, func(d defect) bool {
		selected := slices.Contains(alarms, d.alarm)
		if selected {
			d.repair()
		}
		return selected
	})
	return len(c.defects) < before
}

// restoreSettings withdraws the changes that the event or a remedy has made to the durability and the fencing.
func (c *cluster) restoreSettings() {
	was, is := c.trial.settings, c.status().Settings
	if was.Durability == is.Durability && was.Fencing == is.Fencing {
		return
	}
	d := was.Durability
	c.run(c.primary(), "edit-config", "--yes", "--set", fmt.Sprint("durability.k=", d.K), "--set", fmt.Sprint("durability.quorum=", d.Quorum),
		"--set", fmt.Sprint("durability.degrade=", d.Degrade), "--set", fmt.Sprint("fencing=", was.Fencing))
	c.awaitHealth()
}
