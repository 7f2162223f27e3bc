// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// CM runs a site's servers in the mode that was configured when it started. Its texts, exit statuses
// and delays are those that test/cmlab shows for 7.0.0-RC2.
type CM struct {
	Runs                 bool
	Headless             bool   // the agents are running, but no cm_server has a majority
	Store, Server, Agent string // the mode in each of the three places that hold it
}

func newCM() *CM { return &CM{Runs: true, Store: "0", Server: "0", Agent: "0"} }

// turn starts or stops CM by removing or creating the stop file on each node.
func (m *CM) turn(w *World, site string, on bool) {
	m.Runs, m.Headless = on, m.Headless && on
	for _, h := range w.At(site) {
		delete(h.Files, stopPath)
		if !on {
			h.Files[stopPath] = "0\n2\n3\n"
		}
	}
}

// started returns the machines of a site on which CM is running.
func (w *World) started(site string) []*Host {
	return slices.DeleteFunc(w.reachable(w.At(site)), func(h *Host) bool { return h.has(stopPath) })
}

// checkStop reports a server that is stopped while CM would restart it.
func (h *Host) checkStop(w *World) {
	if cm := w.CM[h.Site]; cm != nil && cm.Runs {
		w.Errorf("gs_ctl stops %s, which CM starts again", h.Name)
	}
}

func (m *CM) guc(w *World, site string, args []string) plan.Result {
	switch name, value, _ := strings.Cut(args[len(args)-1], "="); name {
	case "backup_open":
		m.Server = value
	case "agent_backup_open":
		m.Agent = value
	default:
		return w.unknown("the parameter %s of CM", name)
	}
	if slices.Contains(args, "-N") && w.awaitMachines(site, 2*time.Minute) {
		return failed(1, "ALL: Failure to perform gs_guc!")
	}
	return printed("Success to perform gs_guc!\n")
}

// controlNode simulates cm_ctl stop and start with the option -n.
func (m *CM) controlNode(w *World, h *Host, args []string) plan.Result {
	delete(h.Files, stopPath)
	if args[0] == "stop" {
		h.Files[stopPath], h.Runs = "0\n2\n1\n", false
	}
	started := w.started(h.Site)
	m.Runs = len(started) > 0
	m.Headless = m.Headless && m.Runs
	if args[0] == "start" {
		m.elect(w, started)
	}
	return printed("cm_ctl: %s node successfully.\n", args[0])
}

// Control simulates cm_ctl for a whole site.
func (m *CM) Control(w *World, site string, args []string) plan.Result {
	all := w.reachable(w.At(site))
	responds := m.Runs && !m.Headless
	switch args[0] {
	case "query":
		if !responds {
			return failed(255, "cm_ctl: can't connect to cm_server.\nMaybe cm_server is not running, or timeout expired. Please try again.")
		}
		return printed("cluster_state             : Normal\n")
	case "ddb":
		if !responds {
			return printed("cm_ctl: exec ddb cmd fail, can't connect to cmserver.\n")
		}
		m.Store = args[3]
		return printed("cm_ctl: exec ddb --put command success.\n")
	case "stop":
		w.awaitMachines(site, time.Minute)
		m.turn(w, site, false)
		for _, h := range all {
			h.Runs = false
		}
	case "start":
		w.awaitMachines(site, time.Minute)
		m.turn(w, site, true)
		m.elect(w, all)
	}
	return plan.Result{}
}

// elect starts the stopped servers and elects a leader. If the three mode settings disagree, it
// elects none.
func (m *CM) elect(w *World, all []*Host) {
	one, others := modePrimary, modeStandby
	if m.Agent == "2" {
		one, others = modeMain, modeCascade
	}
	led := slices.ContainsFunc(all, func(h *Host) bool { return h.runsAs(roleOf(one)) })
	for _, h := range all {
		if h.Runs {
			continue
		}
		mode := others
		if h.Cascade {
			mode = modeCascade
		}
		if !led && m.Store == m.Agent && m.Server == m.Agent {
			mode, led = one, true
		}
		h.Control(w, []string{"start", "-M", mode})
	}
}

// parameters sets, reloads or lists the parameters in one node's files.
func (m *CM) parameters(w *World, h *Host, args []string) plan.Result {
	own, latest := &h.DSS.CMAgent, &m.Agent
	if args[1] == "--server" {
		own, latest = &h.DSS.CMServer, &m.Server
	}
	switch {
	case *own == "":
		return plan.Result{Exit: scripts.NotThere}
	case args[0] == "set":
		_, *own, _ = strings.Cut(args[3], "=")
		*latest = *own
	case args[0] == "reload" && !m.Runs:
		w.Errorf("CM was asked to reload its files while it is not running")
	case args[0] == "list":
		return printed("\n[conf of node(1)]\nlog_dir = 'log'\nss_double_cluster_mode = %s\n", *own)
	}
	return plan.Result{}
}

// controlDual is the variant of Control for some or all nodes of a cluster on shared storage.
func (m *CM) controlDual(w *World, site string, nodes []*Host, args []string) plan.Result {
	nodes = w.reachable(nodes)
	switch args[0] {
	case "query":
		return m.Control(w, site, args)
	case "stop":
		for _, h := range nodes {
			h.quit(w, args[2] == "f")
			h.DSS.Serves, h.Files[stopPath] = false, "0\n2\n3\n"
		}
		if first := w.At(site)[0]; w.Array.Hasty > 0 {
			w.Array.Hasty--
			first.DSS.Control = inProduction
			w.share(first)
		}
	case "start":
		for _, h := range nodes {
			delete(h.Files, stopPath)
			h.startByCM(w)
		}
		w.replicateDual()
		if w.isMute(site) { // cm_ctl waits until the cluster is Normal
			timeout, _ := time.ParseDuration(args[2] + "s")
			w.Waited += timeout
		}
	default:
		return w.unknown("cm_ctl %v", args)
	}
	m.Runs = len(w.started(site)) > 0
	m.Headless = m.Headless && m.Runs
	return plan.Result{}
}

// startByCM starts a node's servers in the run mode that its own agent has.
func (h *Host) startByCM(w *World) {
	if h.DSS.Alone {
		w.Errorf("CM starts %s while its dssserver maintains the volumes", h.Name)
	}
	h.DSS.Serves = true
	if !h.Runs && !h.listensOnVirtualIP() {
		h.Runs, h.Role = true, roleStandby
		h.DSS.Mode = map[string]string{"0": runAlone, "1": runPrimary, "2": runStandby}[h.DSS.CMAgent]
	}
}
