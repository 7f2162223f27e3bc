// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// command is a request made through a [Client]. The active monitor instance executes it.
type command struct {
	Kind    string           `json:"kind"`
	Actor   string           `json:"actor"`
	Cluster string           `json:"cluster,omitempty"`
	Member  string           `json:"member,omitempty"`
	Reason  string           `json:"reason,omitempty"`
	State   string           `json:"state,omitempty"`
	Until   time.Time        `json:"until,omitzero"`
	Request recovery.Request `json:"request,omitzero"`
	Edit    Edit             `json:"edit,omitzero"`
}

// result is the answer to a command.
type result struct {
	Text     string        `json:"text,omitempty"`
	Plan     recovery.Plan `json:"plan,omitzero"`
	Cluster  *Cluster      `json:"cluster,omitempty"`
	Clusters []Summary     `json:"clusters,omitempty"`
}

// Limits on what operators can store.
const (
	maxName   = 100
	maxReason = 1000
	maxTags   = 32
)

// checkText rejects text that is too long, or that could forge lines in a log or a terminal.
func checkText(what, text string, limit int) error {
	if len(text) > limit || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		return fmt.Errorf("%w: the %s must be one line of at most %d bytes", ErrInvalid, what, limit)
	}
	return nil
}

func (cmd *command) validate() error {
	e := &cmd.Edit
	names := append(slices.Collect(maps.Keys(e.Tags)), slices.Collect(maps.Values(e.Tags))...)
	for _, name := range []*string{e.Alias, e.Zone} {
		if name != nil {
			names = append(names, *name)
		}
	}
	for _, name := range names {
		if err := checkText("alias, zone or tag", name, maxName); err != nil {
			return err
		}
	}
	if e.Promotion != nil && !e.Promotion.Valid() {
		return fmt.Errorf("%w: promotion rule %.40q: want prefer, neutral, avoid or never", ErrInvalid, *e.Promotion)
	}
	for _, name := range []string{cmd.Actor, cmd.Cluster, cmd.Member, cmd.Request.Member, cmd.Request.To, string(cmd.Request.Operation)} {
		if err := checkText("name", name, 3*maxName); err != nil {
			return err
		}
	}
	return checkText("reason", cmd.Reason+cmd.Request.Reason, maxReason)
}

func (m *Monitor) execute(ctx context.Context, t *term, cmd command) (r result, err error) {
	switch cmd.Kind {
	case "list":
		for _, c := range m.Clusters() {
			r.Clusters = append(r.Clusters, c.Summary)
		}
		return r, nil
	case "global-recovery":
		return r, m.setSwitch(t, cmd)
	case "discover":
		r.Text, err = m.discover(ctx, t, cmd)
		return r, err
	}
	c, err := m.find(cmd.Cluster)
	if err != nil {
		return r, err
	}
	r.Text = c.name
	switch cmd.Kind {
	case "find":
	case "show":
		r.Cluster = new(c.view(true))
	case "plan", "start":
		r.Plan, r.Text, err = c.request(ctx, t, cmd)
	default:
		err = c.change(t, cmd)
	}
	return r, err
}

// discover adds the cluster that has a server at the given address, and returns the cluster's name.
func (m *Monitor) discover(ctx context.Context, t *term, cmd command) (string, error) {
	address, err := topology.ParseAddress(cmd.Member, 0)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if c, err := m.find(address); err == nil {
		return c.name, nil
	}
	s, err := m.collector.Discover(ctx, address)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if c, _ := m.claim(nil, s); c != nil {
		c.include(s)
		return c.name, c.save(t)
	}
	for _, c := range m.all() { // a configured cluster may not have been polled yet
		if slices.ContainsFunc(c.settings.Seeds, func(seed string) bool { return s.Member(seed) != nil }) {
			return c.name, nil
		}
	}
	name := cmp.Or(cmd.Cluster, recovery.State{}.Track(s).Primary, address)
	if !validName().MatchString(name) {
		return "", fmt.Errorf("%w: name %.120q: want up to 100 letters, digits, dots, dashes and underscores", ErrInvalid, name)
	}
	if _, err := m.find(name); err == nil {
		return "", fmt.Errorf("%w: the name %s belongs to another cluster", ErrRefused, name)
	}
	c, added := m.ensure(record{Name: name, Snapshot: s})
	if added {
		m.claim(c, s)
		c.mu.Lock()
		c.audit(cmd.Actor, "discover", address, "discovered %d members from %s", len(s.Members), address)
		c.mu.Unlock()
	}
	return name, c.save(t)
}

// include adds any members in snapshot s that are not yet known, such as a disconnected replica.
func (c *cluster) include(s topology.Snapshot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := &c.rec.Snapshot
	own.Members = slices.Clone(own.Members)
	for _, m := range s.Members {
		if own.Member(m.Address) == nil {
			own.Members = append(own.Members, m)
		}
	}
	c.edits = c.edits + 1
	c.dirty = true
	c.traits = nil
	c.wake()
}

// request polls the cluster and plans an operation. It also starts the operation, unless the
// command asks only for the plan.
func (c *cluster) request(ctx context.Context, t *term, cmd command) (p recovery.Plan, id string, err error) {
	if err := c.refresh(ctx); err != nil {
		return p, "", err
	}
	admin := c.m.cfg.Admins[c.name]
	if admin != nil {
		if p, _, err = c.planDelegated(ctx, admin, cmd.confirmed()); err != nil {
			return p, "", err
		}
	}
	c.mu.Lock()
	input := c.input(time.Now())
	if admin == nil {
		p = input.Plan(cmd.Request)
	}
	refusal := cmp.Or(c.obstacle(), c.failure)
	if c.running != nil {
		refusal = "another operation is running: " + title(c.running)
	} else if c.polled <= c.barrier {
		refusal = "another operation has just ended; try again"
	}
	if refusal != "" {
		p = recovery.Plan{Request: p.Request, Primary: p.Primary, Refusal: refusal}
	}
	switch {
	case cmd.Kind == "plan":
	case p.Refusal != "":
		err = fmt.Errorf("%w: %s", ErrRefused, p.Refusal)
	case cmd.State != "" && cmd.State != p.State:
		err = fmt.Errorf("%w since it was shown; nothing was done", ErrStale)
	default:
		id = c.begin(t, input, recovery.Record{Actor: cmd.Actor, Plan: p})
	}
	c.mu.Unlock()
	if id != "" {
		err = c.save(t)
	}
	return p, id, err
}

// change executes a command that modifies only the cluster's stored record.
func (c *cluster) change(t *term, cmd command) error {
	if cmd.Kind == "edit" && cmd.Edit.Alias != nil {
		if other, err := c.m.find(*cmd.Edit.Alias); err == nil && other != c {
			return fmt.Errorf("%w: the name %s belongs to cluster %s", ErrRefused, *cmd.Edit.Alias, other.name)
		}
	}
	c.mu.Lock()
	err := c.apply(&cmd)
	forgotten := c.rec.Forgotten
	c.traits = nil
	c.mu.Unlock()
	if err != nil {
		return err
	}
	if cmd.Kind == "forget" {
		c.m.release(c, cmd.Member)
	}
	if err = c.save(t); forgotten && err == nil {
		c.m.remove(c)
	}
	c.wake()
	return err
}

// apply applies a command to the cluster's record. The caller must hold c.mu.
func (c *cluster) apply(cmd *command) error {
	if c.unreadable {
		return fmt.Errorf("%w: %s", ErrRefused, c.obstacle())
	}
	if m := c.rec.Snapshot.Member(cmd.Member); m != nil {
		cmd.Member = m.Address
	} else if cmd.Member != "" {
		return fmt.Errorf("member %s of cluster %s: %w", cmd.Member, c.name, ErrNotFound)
	}
	subject, now := cmp.Or(cmd.Member, "the cluster"), time.Now()
	switch cmd.Kind {
	case "edit":
		return c.edit(cmd)
	case "forget":
		return c.forget(cmd)
	case "acknowledge":
		c.rec.CoolDowns, c.failures = nil, nil
		c.rec.Acknowledged = new(c.audit(cmd.Actor, cmd.Kind, "", "%s", strings.TrimSuffix("acknowledged the past operations: "+cmd.Reason, ": ")))
	case "begin-downtime":
		if cmd.Reason == "" {
			return fmt.Errorf("%w: a downtime needs a reason", ErrInvalid)
		} else if !cmd.Until.IsZero() && !cmd.Until.After(now) {
			return fmt.Errorf("%w: the end of the downtime is in the past", ErrInvalid)
		}
		put(&c.rec.Downtimes, cmd.Member, Downtime{Member: cmd.Member, Actor: cmd.Actor, Reason: cmd.Reason, Since: now, Until: cmd.Until})
		c.audit(cmd.Actor, cmd.Kind, cmd.Member, "began a downtime of %s: %s", subject, cmd.Reason)
	case "end-downtime":
		if !c.rec.inDowntime(cmd.Member, now) {
			return fmt.Errorf("%w: %s is not in downtime", ErrRefused, subject)
		}
		delete(c.rec.Downtimes, cmd.Member)
		c.audit(cmd.Actor, cmd.Kind, cmd.Member, "ended the downtime of %s", subject)
	case "cancel":
		if c.cancel == nil || c.running.Plan.Request.Operation.ChangesPrimary() {
			return fmt.Errorf("%w: no operation is running that can be cancelled; a change of primary cannot be cancelled", ErrRefused)
		}
		c.cancel(fmt.Errorf("%w by %s", recovery.ErrCancelled, cmd.Actor))
	default:
		return fmt.Errorf("%w: the active monitor does not support the command %.40q", ErrInvalid, cmd.Kind)
	}
	return nil
}

// forget executes a forget command. The caller must hold c.mu.
func (c *cluster) forget(cmd *command) error {
	s := &c.rec.Snapshot
	m := s.Member(cmd.Member)
	switch {
	case c.running != nil:
		return fmt.Errorf("%w: an operation is running: %s", ErrRefused, title(c.running))
	case m == nil && c.configured():
		return fmt.Errorf("%w: cluster %s is in the configuration file; remove it there", ErrRefused, c.name)
	case m == nil:
		c.rec = record{Name: c.name, Version: c.rec.Version, Events: c.rec.Events, Jobs: c.rec.Jobs, Forgotten: true}
	case slices.ContainsFunc(c.settings.Seeds, func(seed string) bool { return s.Member(seed) == m }):
		return fmt.Errorf("%w: %s is a seed address in the configuration file; remove it there first", ErrRefused, m.Address)
	case m.Receiving() && m.Parent != "", slices.ContainsFunc(s.Children(m.Address), (*topology.Member).Up):
		return fmt.Errorf("%w: %s is still part of the replication tree, and would be discovered again", ErrRefused, m.Address)
	case len(s.Members) == 1:
		return fmt.Errorf("%w: %s is the only member; forget the cluster instead", ErrRefused, m.Address)
	default:
		s.Seeds = slices.DeleteFunc(slices.Clone(s.Seeds), func(seed string) bool { return s.Member(seed) == m })
		s.Members = slices.DeleteFunc(slices.Clone(s.Members), func(other topology.Member) bool { return other.Address == cmd.Member })
		delete(c.rec.Traits, cmd.Member)
		delete(c.rec.Downtimes, cmd.Member)
	}
	c.edits++
	c.audit(cmd.Actor, cmd.Kind, cmd.Member, "forgot %s", cmp.Or(cmd.Member, "the cluster"))
	return nil
}

// edit executes an edit command. The caller must hold c.mu.
func (c *cluster) edit(cmd *command) error {
	e := &cmd.Edit
	var changes []string
	traits := overlay(c.rec.Traits[cmd.Member], recovery.Traits{Tags: e.Tags})
	maps.DeleteFunc(traits.Tags, func(_, value string) bool { return value == "" })
	for _, name := range slices.Sorted(maps.Keys(e.Tags)) {
		changes = append(changes, fmt.Sprintf("tag %s=%q", name, e.Tags[name]))
	}
	if e.Zone != nil {
		traits.Zone, changes = *e.Zone, append(changes, fmt.Sprintf("zone %q", *e.Zone))
	}
	if e.Promotion != nil {
		traits.Promotion, changes = *e.Promotion, append(changes, fmt.Sprintf("promotion %q", *e.Promotion))
	}
	override, known := map[Switch]*bool{On: new(true), Off: new(false), AsConfigured: nil, "": c.rec.Recover}[e.Recovery]
	switch {
	case len(changes) > 0 && cmd.Member == "":
		return fmt.Errorf("%w: specify a member to set a zone, a promotion rule or a tag", ErrInvalid)
	case len(traits.Tags) > maxTags:
		return fmt.Errorf("%w: a member can have at most %d tags", ErrInvalid, maxTags)
	case !known:
		return fmt.Errorf("%w: recovery %.40q: want on, off or default", ErrInvalid, e.Recovery)
	case e.Recovery == On && c.rec.Snapshot.Manager != "":
		return fmt.Errorf("%w: the cluster is managed by %s", ErrRefused, c.rec.Snapshot.Manager)
	case len(changes) > 0:
		put(&c.rec.Traits, cmd.Member, traits)
	case e.Alias == nil && e.Recovery == "":
		return fmt.Errorf("%w: nothing to change", ErrInvalid)
	}
	if e.Alias != nil {
		c.rec.Alias, changes = *e.Alias, append(changes, fmt.Sprintf("alias %q", *e.Alias))
	}
	c.rec.Recover = override
	if e.Recovery != "" {
		changes = append(changes, "recovery "+string(e.Recovery))
	}
	c.audit(cmd.Actor, cmd.Kind, cmd.Member, "set %s on %s", strings.Join(changes, ", "), cmp.Or(cmd.Member, "the cluster"))
	return nil
}
