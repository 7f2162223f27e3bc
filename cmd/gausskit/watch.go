// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// watchCommand is "gausskit watch".
type watchCommand struct {
	*program
}

func (p *watchCommand) command() *cobra.Command {
	return &cobra.Command{
		Use:   "watch",
		Short: "Show the cluster live, until Ctrl-C",
		Long: "Show the cluster and its latest changes live, until Ctrl-C. If the output is not a terminal, print one line\n" +
			"per change, or with -o json the full status.",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				if _, err := p.admin(store); err != nil {
					return err
				}
				ctx, stop := interruptible(ctx)
				defer stop()
				return p.watch(ctx, store)
			})
		},
	}
}

// live is the state of the watch command.
type live struct {
	status  *ha.ClusterStatus // nil until the first status arrives
	records *ha.Cluster       // the source of status
	problem error             // why the status is not being updated
	since   time.Time         // when the problem started
	events  []event
	store   ha.Warnings // warnings about the store itself
}

// forecastExpired reports whether a failover limit or a cool-down has ended, which changes no record.
func (l *live) forecastExpired() bool {
	return l.records != nil && l.problem == nil && !reflect.DeepEqual(l.status.Failover, ha.StatusAt("", l.records, time.Now()).Failover)
}

// event is a change that watch has seen.
type event struct {
	at   time.Time
	text string
}

// maxEvents is the number of events to keep, which is more than fit on a screen.
const maxEvents = 200

// watch follows the cluster until the user interrupts it. It watches the store directly, so that it
// can mark the view as outdated when the store is unavailable.
func (p *watchCommand) watch(ctx context.Context, store dcs.Store) error {
	var l live
	tick := time.NewTicker(time.Second) // also picks up a resized window
	defer tick.Stop()
	if p.onScreen() {
		fmt.Fprint(p.out, "\x1b[?1049h\x1b[?25l") // alternate screen, hidden cursor
		defer func() {
			fmt.Fprint(p.out, "\x1b[?25h\x1b[?1049l")
			p.writeLive(&l)
		}()
	}
	keys := ha.KeysOf(p.options.cluster)
	updates := store.Watch(ctx, keys.State())
	warnings := ha.NewAdmin(store, p.options.cluster, "").WatchStore(ctx)
	var last *dcs.Update
	for {
		select {
		case <-ctx.Done():
			return nil // the normal way to exit
		case <-tick.C:
			if l.forecastExpired() {
				if err := p.learn(&l, keys, *last); err != nil {
					return err
				}
			}
		case w, ok := <-warnings:
			if !ok {
				warnings = nil
				continue
			}
			l.store = w
			if last != nil {
				if err := p.learn(&l, keys, *last); err != nil {
					return err
				}
			}
		case u, ok := <-updates:
			if !ok {
				return nil
			}
			last = &u
			if err := p.learn(&l, keys, u); err != nil {
				return err
			}
			if errors.Is(u.Err, dcs.ErrWentBack) { // the store's revision went backwards, which ends this watch
				updates = store.Watch(ctx, keys.State())
			}
		}
		if p.onScreen() {
			p.draw(&l)
		}
	}
}

// onScreen reports whether watch draws a full-screen view.
func (p *watchCommand) onScreen() bool { return p.screen.size != nil && p.options.output != outputJSON }

// learn applies an update from the store. Without a full-screen view, it prints the changes.
func (p *watchCommand) learn(l *live, keys ha.Keys, u dcs.Update) error {
	c, err := (*ha.Cluster)(nil), u.Err
	if err == nil {
		c, err = keys.Decode(u.Snapshot)
	}
	now, seen := time.Now(), len(l.events)
	if err != nil {
		if l.problem == nil {
			l.since = now
			l.events = append(l.events, event{now, "the store is unavailable: " + err.Error()})
		}
		l.problem = err
	} else {
		if l.problem != nil {
			l.events = append(l.events, event{now, "the store is available again"})
		}
		l.problem = nil
		next := ha.StatusAt(p.options.cluster, c, time.Now())
		next.Warnings = l.store
		next.Advice = ha.Advise(c, next)
		for _, text := range append(changes(l.status, &next), alarmChanges(l.status, &next)...) {
			l.events = append(l.events, event{now, text})
		}
		l.status, l.records = &next, c
	}
	fresh := l.events[seen:]
	l.events = l.events[max(0, len(l.events)-maxEvents):]
	switch {
	case p.onScreen():
	case p.options.output == outputJSON && err == nil:
		return json.NewEncoder(p.out).Encode(withAlarms(*l.status))
	case p.options.output != outputJSON:
		for _, e := range fresh {
			if _, err := fmt.Fprintln(p.out, e.at.Format(time.DateTime), words(e.text)); err != nil {
				return err
			}
		}
	}
	return nil
}

// draw redraws the screen by overwriting each line, which avoids flicker.
func (p *watchCommand) draw(l *live) {
	width, height, ok := p.screen.size()
	if !ok {
		return
	}
	lines := p.screenLines(l, width, height)
	for i := range lines {
		lines[i] = clip(lines[i], width) + "\x1b[K"
	}
	fmt.Fprint(p.out, "\x1b[H"+strings.Join(lines, "\r\n")+"\x1b[J")
}

// screenLines returns the view, followed by as many recent changes as fit.
func (p *watchCommand) screenLines(l *live, width, height int) []string {
	var b bytes.Buffer
	if l.status == nil {
		fmt.Fprintf(&b, "%s: waiting for the store\n", p.options.cluster)
	} else {
		p.writeHeading(&b, l.status)
		p.writeDetails(&b, l.status)
		fmt.Fprintln(&b)
		p.writeMembers(&b, l.status)
		p.writeAlarms(&b, l.status)
	}
	if l.problem != nil {
		p.wrapped(&b, "! ", fmt.Sprintf("the store has been unavailable since %s, so this view may be outdated: %v", l.since.Format(time.TimeOnly), l.problem), red)
	}
	lines := strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
	foot := time.Now().Format(time.TimeOnly) + "  Ctrl-C exits"
	if room := height - len(lines) - 3; room > 0 && len(l.events) > 0 {
		lines = append(lines, "")
		for _, e := range l.events[max(0, len(l.events)-room):] {
			lines = append(lines, e.at.Format(time.TimeOnly)+"  "+words(e.text))
		}
	}
	lines = lines[:min(len(lines), max(height-1, 0))]
	for len(lines) < height-1 {
		lines = append(lines, "")
	}
	return append(lines, p.paint(faint, foot))
}

// writeLive prints the final status on the normal screen when the user exits.
func (p *watchCommand) writeLive(l *live) {
	if l.status != nil {
		p.writeHeading(p.out, l.status)
		p.writeMembers(p.out, l.status)
		p.writeAlarms(p.out, l.status)
	}
}

// clip truncates a line to a width. Color codes have no width, and are reset at the end of the
// line.
func clip(line string, width int) string {
	at, shown := 0, 0
	for at < len(line) {
		if strings.HasPrefix(line[at:], "\x1b[") {
			at += strings.IndexByte(line[at:], 'm') + 1
			continue
		}
		if shown == width {
			return line[:at] + "\x1b[0m"
		}
		_, n := utf8.DecodeRuneInString(line[at:])
		at += n
		shown++
	}
	return line
}

// changes describes how the members have changed since an earlier status.
func changes(old, now *ha.ClusterStatus) []string {
	if old == nil {
		return nil
	}
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	for i := range now.Members {
		m := &now.Members[i]
		j := slices.IndexFunc(old.Members, func(x ha.MemberReport) bool { return x.Name == m.Name })
		switch {
		case j < 0:
			add("%s joined the cluster", m.Name)
		case old.Members[j].Alive && !m.Alive:
			add("%s: %s", m.Name, ha.ReasonDead.Description())
		case !old.Members[j].Alive && m.Alive:
			add("%s: its manager is running, state %s", m.Name, m.Status.State)
		case old.Members[j].Status.State != m.Status.State:
			add("%s: %s", m.Name, m.Status.State)
		}
	}
	for i := range old.Members {
		if name := old.Members[i].Name; !slices.ContainsFunc(now.Members, func(m ha.MemberReport) bool { return m.Name == name }) {
			add("%s was removed from the cluster", name)
		}
	}
	commits := func(s *ha.ClusterStatus) bool {
		_, blocked := s.WritesBlocked()
		return s.Writable && !blocked
	}
	switch {
	case commits(now) && (!commits(old) || old.Primary != now.Primary):
		add("%s is the primary, term %s, and accepts writes", now.Primary, now.Term)
	case commits(old) && !commits(now):
		add("no server accepts writes")
	}
	return out
}

// alarmChanges describes the alarms that were raised or cleared, and whether the cluster was paused
// or resumed.
func alarmChanges(old, now *ha.ClusterStatus) []string {
	var before []ha.Alarm
	var out []string
	if old != nil {
		before = old.ActiveAlarms()
	}
	switch wasPaused := old != nil && old.Pause != nil; {
	case !wasPaused && now.Pause != nil:
		out = append(out, fmt.Sprintf("paused by %s: %s", now.Pause.By, now.Pause.Reason))
	case wasPaused && now.Pause == nil:
		out = append(out, "the cluster is no longer paused")
	}
	after := now.ActiveAlarms()
	for _, a := range after {
		if !hasAlarm(before, a) {
			out = append(out, "alarm: "+a.Text)
		}
	}
	for _, a := range before {
		if !hasAlarm(after, a) {
			out = append(out, "over: "+a.Text)
		}
	}
	return out
}

// hasAlarm reports whether a list has an alarm, ignoring counts and sizes in its text.
func hasAlarm(list []ha.Alarm, a ha.Alarm) bool {
	wording := func(a ha.Alarm) []string { return strings.FieldsFunc(a.Text, unicode.IsDigit) }
	return slices.ContainsFunc(list, func(b ha.Alarm) bool {
		return a.Code == b.Code && a.Member == b.Member && slices.Equal(wording(a), wording(b))
	})
}
