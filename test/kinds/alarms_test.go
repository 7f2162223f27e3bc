// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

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

// A batch is what happens to one cluster. The mishaps of a stage strike together, and the stages follow each other.
type batch struct {
	engine fixture.Engine
	kind   kind
	stages [][]mishap
	// replaces is true if the mishaps replace the database or its records. Only the rows from before a stage must then survive it.
	replaces bool
}

// on returns a batch for PostgreSQL, with its first stage.
func on(k kind, mishaps ...mishap) batch {
	return batch{engine: fixture.PostgreSQL, kind: k}.then(mishaps...)
}

func (b batch) then(mishaps ...mishap) batch {
	b.stages = append(b.stages, mishaps)
	return b
}

func (b batch) replacing() batch {
	b.replaces = true
	return b
}

func kindNamed(name string) kind {
	all := kinds(fixture.PostgreSQL)
	return all[slices.IndexFunc(all, func(k kind) bool { return k.name == name })]
}

// withKeys returns a kind whose member files have further keys from the start.
func (k kind) withKeys(keys func(*cluster, *host) string) kind {
	create := k.create
	k.create = func(c *cluster) {
		create(c)
		for _, h := range members(c.hosts) {
			c.WriteFile(h.File, c.merge(c.ReadFile(h.File), keys(c, h)), 0o644)
		}
	}
	return k
}

// TestAlarms raises the alarms that the simulator cannot, and lets the operator end them. A subtest is named after its first alarm,
// and -play selects stages by theirs.
func TestAlarms(t *testing.T) {
	all := slices.Concat(serverBatches(), hostBatches(), storeBatches(), backupBatches(), openGaussBatches())
	if *playFlag != "" {
		for i := range all {
			all[i].stages = slices.DeleteFunc(all[i].stages, func(s []mishap) bool { return !slices.Contains(strings.Split(*playFlag, ","), string(s[0].alarm)) })
		}
		all = slices.DeleteFunc(all, func(b batch) bool { return len(b.stages) == 0 })
	}
	sideBySide(t, 3, all, func(b batch) string { return string(b.stages[0][0].alarm) }, func(t *testing.T, b batch) {
		var events []event
		for _, stage := range b.stages {
			events = append(events, event{name: string(stage[0].alarm), play: func(c *cluster) { b.play(c, stage) }})
		}
		drill(t, b.engine, b.kind, events)
	})
}

func (b batch) play(c *cluster, stage []mishap) {
	c.Pause = time.Second // many clusters run side by side
	before := c.ledger.Snapshot()
	for _, m := range stage {
		delete(c.followed, m.alarm)
		c.trial.confirms = append(c.trial.confirms, m.alarm)
	}
	for _, m := range stage {
		c.addDefect(m.alarm, m.cause(c))
	}
	for _, m := range stage {
		if !c.followed[m.alarm] {
			c.awaitAlarm(m.alarm)
		}
	}
	c.settle()
	for _, m := range stage {
		if !c.followed[m.alarm] {
			c.Errorf("BAD ADVICE: %s has ended, but not through one of its remedies", m.alarm)
		}
	}
	if b.replaces {
		all, rows := c.ledger.Snapshot(), c.Rows(c.client(c.primary()))
		if lost := c.ledger.Compare(before, rows); len(lost) > 0 {
			c.Errorf("LOST ROWS: %d rows from before the mishap are missing, want none", len(lost))
		}
		c.Note("%d later rows are lost", len(c.ledger.Compare(all, rows)))
		c.trial.warning = "the mishap"
	}
}

// addDefect records a repair, unless it is nil. The operator then confirms no condition that the mishap has not stated.
func (c *cluster) addDefect(code ha.AlarmCode, repair func()) {
	if repair != nil {
		c.defects = append(c.defects, defect{code, repair})
		c.given()
	}
}

// given states which conditions of remedies are true, by a phrase of each.
func (c *cluster) given(facts ...string) {
	c.trial.facts = append(append([]string{}, c.trial.facts...), facts...)
}

// followAtOnce follows the first possible remedy for an alarm as soon as a status has it. That is for an alarm that turns into
// another, or that ends while the operator waits as advised.
func (c *cluster) followAtOnce(code ha.AlarmCode, look func() view) {
	c.Helper()
	c.Await("a remedy for "+string(code), func() error {
		v := look()
		for _, r := range v.Advice {
			a := advice{Remedy: r, site: c.sites[0], alarms: []ha.AlarmCode{code}}
			if !slices.ContainsFunc(r.Ends, func(i int) bool { return v.Active[i].Code == code }) || !c.canFollow(a) {
				continue
			}
			if r.Steps[0].Action == ha.RemedyWait {
				c.Note("FOLLOWED the remedy for %s: %s", code, r.Text)
				c.followed[code] = true
			}
			if c.followed[code] || c.follow(a) {
				return nil
			}
		}
		return fmt.Errorf("the status has the error %q, the alarms %+v and the advice %+v", v.Error, v.Active, v.Advice)
	})
}

func (c *cluster) fromCommand() view { return c.look(c.Context(), c.sites[0]) }

// fromManager returns a function that reads a manager's own status, which has the alarms that it cannot publish.
func (c *cluster) fromManager(h *host) func() view {
	token := strings.TrimSpace(c.ReadFile(c.Path("secrets/admin-token")))
	return func() (v view) {
		request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, "http://"+h.Addr+":8008/api/v1/clusters/orders", nil)
		c.Must(err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return view{Error: err.Error()}
		}
		defer response.Body.Close()
		c.Must(json.NewDecoder(response.Body).Decode(&v))
		return v
	}
}

// configure adds keys to member files, and replaces the managers. It returns the function that undoes that.
func (c *cluster) configure(keys string, hosts ...*host) (undo func()) {
	return c.changeFiles(keys, hosts, func(h *host) {
		c.Restart(h.Host)
		if strings.Contains(c.ReadFile(h.File), "embedded:") {
			c.AwaitOutput(h.Host, 0, "", "store", "status", "--check")
		}
	})
}

// reconfigure is like configure, but reloads the managers.
func (c *cluster) reconfigure(keys string, hosts ...*host) (undo func()) {
	return c.changeFiles(keys, hosts, c.reload)
}

func (c *cluster) reload(h *host) { c.Signal(syscall.SIGHUP, h.Host) }

func (c *cluster) changeFiles(keys string, hosts []*host, apply func(*host)) (undo func()) {
	before := map[*host]string{}
	for _, h := range hosts {
		before[h] = c.ReadFile(h.File)
		c.WriteFile(h.File, c.merge(before[h], keys), 0o644)
		apply(h)
	}
	return func() {
		for h, text := range before {
			c.WriteFile(h.File, text, 0o644)
			apply(h)
		}
	}
}

func (c *cluster) merge(text, keys string) string {
	var file, more map[string]any
	c.Must(yaml.Load([]byte(text), &file))
	c.Must(yaml.Load([]byte(keys), &more))
	mergeInto(file, more)
	merged, err := yaml.Dump(file)
	c.Must(err)
	return string(merged)
}

func mergeInto(section, more map[string]any) {
	for name, value := range more {
		if old, isSection := section[name].(map[string]any); isSection {
			mergeInto(old, value.(map[string]any))
		} else {
			section[name] = value
		}
	}
}

// asServerUser returns a command that runs as the user of the database servers.
func (c *cluster) asServerUser(args ...string) *exec.Cmd {
	cmd := exec.Command("runuser", append([]string{"-u", c.Engine.User(), "--"}, args...)...)
	cmd.Dir = c.Dir
	return cmd
}

// makeDir creates a directory for the database servers, and returns its path.
func (c *cluster) makeDir(path string) string {
	c.MustRun(exec.Command("install", "-d", "-o", c.Engine.User(), path))
	return path
}

// query runs statements as the superuser.
func (c *cluster) query(h *host, statements string) string {
	c.Helper()
	result, err := c.SQL(h.Host)("orders", statements)
	c.Must(err)
	return result
}
