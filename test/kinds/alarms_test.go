// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"maps"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// A mishap raises an alarm. Its function returns what an operator would do by hand when the remedy asks for a repair, or nil
// if the remedy's own steps must end the alarm.
type mishap struct {
	alarm ha.AlarmCode
	cause func(*cluster) (repair func())
}

// A batch is a list of independent mishaps, which strike one cluster together.
type batch struct {
	kind    string
	mishaps []mishap
}

// TestAlarms raises the alarms that no fault of TestKinds raises, and lets the operator end them.
func TestAlarms(t *testing.T) {
	name := func(b batch) string { return string(b.mishaps[0].alarm) }
	sideBySide(t, batches(), name, func(t *testing.T, b batch) {
		all := kinds(fixture.PostgreSQL)
		k := all[slices.IndexFunc(all, func(k kind) bool { return k.name == b.kind })]
		drill(t, fixture.PostgreSQL, k, []event{{name: name(b), play: b.play}})
	})
}

func (b batch) play(c *cluster) {
	for _, m := range b.mishaps {
		c.trial.confirms = append(c.trial.confirms, m.alarm)
		if repair := m.cause(c); repair != nil {
			c.defects = append(c.defects, defect{m.alarm, repair})
		}
	}
	for _, m := range b.mishaps {
		c.awaitAlarm(m.alarm)
	}
	c.settle()
	for _, m := range b.mishaps {
		if !c.followed[m.alarm] {
			c.Errorf("BAD ADVICE: %s has ended, but not through one of its remedies", m.alarm)
		}
	}
}

// configure adds keys to the sections of member files, and replaces the managers. It returns the function that undoes that.
func (c *cluster) configure(keys string, hosts ...*host) (undo func()) {
	before := map[*host]string{}
	apply := func(h *host, text string) {
		c.WriteFile(h.File, text, 0o644)
		c.Restart(h.Host)
		c.AwaitOutput(h.Host, 0, "", "store", "status", "--check")
	}
	for _, h := range hosts {
		before[h] = c.ReadFile(h.File)
		apply(h, c.merge(before[h], keys))
	}
	return func() {
		for h, text := range before {
			apply(h, text)
		}
	}
}

func (c *cluster) merge(text, keys string) string {
	var file, sections map[string]any
	c.Must(yaml.Load([]byte(text), &file))
	c.Must(yaml.Load([]byte(keys), &sections))
	for name, section := range sections {
		if old, isSection := file[name].(map[string]any); isSection {
			maps.Copy(old, section.(map[string]any))
		} else {
			file[name] = section
		}
	}
	merged, err := yaml.Dump(file)
	c.Must(err)
	return string(merged)
}

// query runs statements as the superuser.
func (c *cluster) query(h *host, statements string) string {
	c.Helper()
	result, err := c.SQL(h.Host)("orders", statements)
	c.Must(err)
	return result
}
