// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/plan"
)

// fakeCM simulates CM: it runs a site's servers in the mode that was configured when CM started. Its
// texts, exit statuses and delays are those that test/cmlab shows for 7.0.0-RC2.
type fakeCM struct {
	runs                 bool
	headless             bool // CM's agents are running, but no cm_server has a majority
	store, server, agent string
}

func newCM() *fakeCM { return &fakeCM{runs: true, store: "0", server: "0", agent: "0"} }

// turn starts or stops CM by removing or creating the stop file on each node.
func (m *fakeCM) turn(w *fake, site string, on bool) {
	m.runs, m.headless = on, m.headless && on
	for _, h := range w.at(site) {
		if delete(h.files, "/app/bin/cluster_manual_start"); !on {
			h.files["/app/bin/cluster_manual_start"] = "0\n2\n3\n"
		}
	}
}

// mayStop fails the test if a server is stopped while CM would restart it.
func (h *fakeHost) mayStop(w *fake) {
	if cm := w.cm[h.site]; cm != nil && cm.runs {
		w.t.Errorf("gs_ctl stops %s, which CM starts again", h.node.Name)
	}
}

func (m *fakeCM) guc(w *fake, site string, args []string) plan.Result {
	name, value, _ := strings.Cut(args[len(args)-1], "=")
	*map[string]*string{"backup_open": &m.server, "agent_backup_open": &m.agent}[name] = value
	if slices.Contains(args, "-N") && w.waitsForMachine(site, 2*time.Minute) {
		return plan.Result{Exit: 1, Stdout: []byte("ALL: Failure to perform gs_guc!\n")}
	}
	return out("Success to perform gs_guc!\n")
}

// waitsForMachine reports whether a site lacks a machine. If so, it counts the time for which a tool
// that works on the whole cluster waits for that machine.
func (w *fake) waitsForMachine(site string, d time.Duration) bool {
	lacks := slices.ContainsFunc(w.at(site), func(h *fakeHost) bool { return !w.isUp(h) })
	if lacks {
		w.waited += d
	}
	return lacks
}

// ctlNode simulates cm_ctl stop and start with the option -n.
func (m *fakeCM) ctlNode(w *fake, h *fakeHost, args []string) plan.Result {
	const file = "/app/bin/" + stopFile
	if delete(h.files, file); args[0] == "stop" {
		h.files[file], h.runs = "0\n2\n1\n", false
	}
	started := slices.DeleteFunc(w.at(h.site), func(h *fakeHost) bool { return !w.isUp(h) || h.files[file] != "" })
	m.runs = len(started) > 0
	m.headless = m.headless && m.runs
	if args[0] == "start" {
		m.elect(w, started)
	}
	return out("cm_ctl: %s node successfully.\n", args[0])
}

func (m *fakeCM) ctl(w *fake, site string, args []string) plan.Result {
	var all []*fakeHost
	for _, name := range slices.Sorted(maps.Keys(w.hosts)) {
		if h := w.hosts[name]; h.site == site && w.isUp(h) {
			all = append(all, h)
		}
	}
	if args[0] == "stop" || args[0] == "start" {
		w.waitsForMachine(site, time.Minute)
	}
	switch args[0] {
	case "query":
		if m.runs && !m.headless {
			return out("cluster_state             : Normal\n")
		}
		return plan.Result{Exit: 255, Stdout: []byte("cm_ctl: can't connect to cm_server.\nMaybe cm_server is not running, or timeout expired. Please try again.\n")}
	case "ddb":
		if !m.runs || m.headless {
			return out("cm_ctl: exec ddb cmd fail, can't connect to cmserver.\n")
		}
		m.store = args[3]
		return out("cm_ctl: exec ddb --put command success.\n")
	case "stop":
		m.turn(w, site, false)
		for _, h := range all {
			h.runs = false
		}
	case "start":
		m.turn(w, site, true)
		m.elect(w, all)
	}
	return plan.Result{}
}

// elect starts the stopped servers and elects a leader. If the three mode settings disagree, it
// elects none.
func (m *fakeCM) elect(w *fake, all []*fakeHost) {
	one, others := modePrimary, modeStandby
	if m.agent == "2" {
		one, others = modeMain, modeCascade
	}
	lead := slices.ContainsFunc(all, func(h *fakeHost) bool { return h.runs && h.role == roleOf(one) })
	for _, h := range all {
		if h.runs {
			continue
		}
		mode := others
		if h.node.Cascade {
			mode = modeCascade
		}
		if !lead && m.store == m.agent && m.server == m.agent {
			mode, lead = one, true
		}
		h.gsCtl(w, []string{"start", "-M", mode})
	}
}
