// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// The roles and the state that a server reports, and the modes of gs_ctl start.
const (
	rolePrimary = "Primary"
	roleStandby = "Standby"
	roleMain    = "Main Standby"
	roleCascade = "Cascade Standby"
	rolePending = "Pending"
	stateNormal = "Normal"

	modePrimary = "primary"
	modeStandby = "standby"
	modeMain    = "hadr_main_standby"
	modeCascade = "cascade_standby"
	modePending = "pending"
)

// RecordSize is the number of bytes that each element of Server.WAL takes.
const RecordSize = 0x100

func roleOf(mode string) string {
	return map[string]string{
		modePrimary: rolePrimary, modeStandby: roleStandby, modeMain: roleMain, modeCascade: roleCascade, modePending: rolePending,
	}[mode]
}

// Server is a database server. Its WAL is a list of strings.
type Server struct {
	Runs       bool
	Role       string
	System     string // the system identifier
	Term       uint64
	WAL        []string
	Maintained bool // the maintenance file existed at startup, so the server is read-only
	Barred     bool // it has written the barrier of a switchover
	Upstream   *Host
	Detail     string // why it has no upstream
	Slots      []string
	Spaces     string // the node name in the directory of its relative tablespace; empty if it has none
	Copies     int    // number of full builds, as opposed to incremental ones
}

// End returns the end of the WAL.
func (v *Server) End() wal.LSN { return wal.LSN(0x1000000 + RecordSize*len(v.WAL)) }

// Writes reports whether the server can write WAL. Clients also need Maintained to be false.
func (v *Server) Writes() bool { return v.runsAs(rolePrimary) && !v.Barred }

// Leads reports whether the server runs as a primary or a main standby.
func (v *Server) Leads() bool { return v.runsAs(rolePrimary) || v.runsAs(roleMain) }

func (v *Server) runsAs(role string) bool { return v.Runs && v.Role == role }

// obstacle returns why a server cannot stream from up, in the server's words, or "".
func (v *Server) obstacle(up *Host) string {
	switch {
	case up.System != v.System:
		return "System id not matched"
	case len(up.WAL) < len(v.WAL) || !slices.Equal(up.WAL[:len(v.WAL)], v.WAL):
		return "WAL segment removed"
	}
	return ""
}

// Replicate copies each upstream's WAL to its standbys.
func (w *World) Replicate() {
	if w.Array != nil {
		w.replicateDual()
		return
	}
	for range 3 { // a cascade standby is two hops from the primary
		for _, h := range w.Hosts {
			h.receive(w)
		}
	}
}

func (h *Host) receive(w *World) {
	h.Upstream, h.Detail = nil, stateNormal
	if !h.Runs || h.Role == rolePrimary || h.Role == rolePending {
		return
	}
	var up *Host
	for _, other := range w.Hosts {
		if other.Runs && other.feeds(h) {
			up = other
		}
	}
	if up == nil {
		h.Detail = "Disconnected"
		return
	}
	if why := h.obstacle(up); why != "" {
		h.Detail = why
		return
	}
	h.Upstream = up
	if !w.Lagging || up.Site == h.Site {
		h.WAL, h.Term = slices.Clip(up.WAL), max(h.Term, up.Term)
	}
	if slot := h.Name + "_hadr"; h.Role == roleMain && !slices.Contains(up.Slots, slot) {
		up.Slots = append(up.Slots, slot)
	}
}

// feeds reports whether the given standby replicates from h.
func (h *Host) feeds(to *Host) bool {
	sameSite := h.Site == to.Site
	switch to.Role {
	case roleStandby:
		return sameSite && h.Role == rolePrimary
	case roleCascade:
		return sameSite && (h.Role == roleMain || (h.Role == roleStandby && to.Cascade))
	case roleMain:
		if sameSite || h.Role != rolePrimary || !to.has(Home+"/bin/hadr.key.rand") {
			return false
		}
		rule, _ := gssdr.Decides(h.accessRules())
		return rule.Method != "reject" && to.hasChannelTo(h)
	}
	return false
}

// Control simulates gs_ctl.
func (h *Host) Control(w *World, args []string) plan.Result {
	flag := func(name string) string {
		if i := slices.Index(args, name); i > 0 && i+1 < len(args) {
			return args[i+1]
		}
		return ""
	}
	switch args[0] {
	case "status":
		if !h.Runs {
			return failed(3, "no server running")
		}
		return printed("gs_ctl: server is running (PID: 1)\n")
	case "stop":
		h.checkStop(w)
		h.Runs = false
	case "start":
		if h.listensOnVirtualIP() {
			return failed(1, fmt.Sprintf("FATAL:  could not create listen socket for \"%s:%d\"\nExamine the log output.", VirtualIP, Port))
		}
		h.Maintained = h.has(DataDir + "/cluster_maintance")
		h.Runs, h.Barred = true, false
		h.Role = roleOf(flag("-M"))
	case "notify":
		if h.Role != rolePending {
			return plan.Result{Exit: 1}
		}
		h.Role = rolePrimary
		if _, err := fmt.Sscan(flag("-T"), &h.Term); err != nil {
			w.Errorf("gs_ctl notify: %v", err)
		}
		h.WAL = append(h.WAL, "term "+flag("-T"))
	case "reload", "querybuild":
	case "query":
		return printed("LSN query result:\n   MAX_LSN: %s\n", h.End()-RecordSize)
	case "build":
		return h.build(w, flag("-M"), slices.Contains(args, "-q"))
	default:
		return w.unknown("gs_ctl %v", args)
	}
	return plan.Result{}
}

func (h *Host) listensOnVirtualIP() bool { return strings.Contains(h.Files[confPath], VirtualIP) }

func (h *Host) build(w *World, mode string, staysStopped bool) plan.Result {
	for _, from := range w.Hosts {
		if !from.runsAs(rolePrimary) || from.Site == h.Site {
			continue
		}
		if from.System != h.System || !from.trusts(h) { // an incremental build is impossible
			h.Copies++
		}
		h.WAL = slices.Clone(from.WAL)
		h.System = from.System
		h.Term = from.Term
		h.Spaces = from.Spaces
		h.Files[hbaPath] = from.Files[hbaPath]
		h.Runs, h.Role = !staysStopped, roleOf(mode)
		return plan.Result{}
	}
	return failed(1, "could not connect to server.")
}
