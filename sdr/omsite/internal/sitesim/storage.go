// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// The run modes of a database, and a state of its control file.
const (
	runAlone   = "cluster_normal"
	runPrimary = "cluster_primary"
	runStandby = "cluster_standby"

	inProduction = "in production"
)

// Array is the storage of dual clusters: the servers of a site share data and WAL, and the array
// may replicate the WAL to the other site.
type Array struct {
	Storage gssdr.Storage
	Copies  bool   // the array replicates the WAL
	From    string // the site whose WAL volume is writable
	Hasty   int    // number of upcoming CM stops that end uncleanly because another server starts to take over
}

// DSS is the state of a machine on shared storage, apart from its database.
type DSS struct {
	Serves  bool
	Alone   bool   // dssserver is in maintenance mode
	Mode    string // the run mode with which the database was started
	Mute    bool   // the WAL ends at a segment boundary, so a streaming main standby rejects logins
	Control string // state in the control file, which all servers of a site share

	CMAgent, CMServer string // ss_double_cluster_mode in CM's files; CMServer is empty if the node has no cm_server
}

// share makes a server's writes visible to the other servers of its site.
func (w *World) share(from *Host) {
	for _, h := range w.At(from.Site) {
		h.WAL = slices.Clip(from.WAL)
		h.System = from.System
		h.Slots = slices.Clone(from.Slots)
		h.DSS.Control = from.DSS.Control
	}
}

// replicateDual elects a leader for each site, and replicates the WAL to the other site.
func (w *World) replicateDual() {
	w.reform(North)
	w.reform(South)
	for _, sites := range [][2]string{{North, South}, {South, North}} {
		from, to := w.At(sites[0]), w.At(sites[1])
		if w.Array.Copies && w.Array.From == sites[0] && from[0].System == to[0].System {
			to[0].WAL = slices.Clip(from[0].WAL)
			w.share(to[0])
		}
		for _, up := range from {
			for _, main := range to {
				if up.runsAs(rolePrimary) && main.runsAs(roleMain) {
					w.stream(up, main)
				}
			}
		}
	}
}

// reform makes the first running server of a site its leader, unless it has one.
func (w *World) reform(site string) {
	hosts := w.At(site)
	led := slices.ContainsFunc(hosts, func(h *Host) bool { return h.Leads() })
	for _, h := range hosts {
		h.Upstream, h.Detail = nil, stateNormal
		if !h.Runs || led {
			continue
		}
		led, h.Role = true, roleMain
		if h.DSS.Mode != runStandby {
			w.makePrimary(h)
		}
	}
}

// stream replicates from a primary to the other site's main standby, if both are configured for that.
func (w *World) stream(up, main *Host) {
	if !up.hasChannelTo(main) || !main.hasChannelTo(up) || !up.hears(main) {
		return
	}
	if why := main.obstacle(up); why != "" {
		main.Detail = why
		return
	}
	main.Upstream = up
	if !w.Lagging {
		main.WAL = slices.Clip(up.WAL)
	}
	w.share(main)
	if name, _ := main.setting("application_name"); !slices.Contains(up.Slots, name) {
		up.Slots = append(up.Slots, name)
		w.share(up)
	}
}

// hears reports whether a server accepts connections from an address. Any rule for that address is
// sufficient, except a reject rule.
func (h *Host) hears(from *Host) bool {
	return slices.ContainsFunc(h.accessRules().Rules(), func(r conf.HBARule) bool {
		return r.Method != "reject" && r.Address.Text == from.Address+"/32"
	})
}

// isMute reports whether a site's servers are waiting for a main standby that needs a restart.
func (w *World) isMute(site string) bool {
	return slices.ContainsFunc(w.At(site), func(h *Host) bool { return h.DSS.Mute && h.Upstream != nil })
}

func (w *World) makePrimary(h *Host) {
	if w.Array.Copies && w.Array.From != h.Site {
		w.Errorf("%s becomes the primary, and the log of %s is read-only", h.Name, h.Site)
	}
	h.Role, h.DSS.Control = rolePrimary, inProduction
	w.share(h)
}

// doDual runs the programs that behave differently on shared storage, and reports whether c is one.
func (h *Host) doDual(w *World, c plan.Command) (plan.Result, bool) {
	switch name := path.Base(c.Args[0]); {
	case name == "gsql" && h.Runs && w.isMute(h.Site):
		return gsqlFailed("FATAL:  the database system is starting up"), true
	case name == "gs_ctl" && c.Args[1] != "status" && c.Args[1] != "reload":
		return h.controlDual(w, c.Args[1:]), true
	case name == "cm_ctl" && w.CM != nil:
		if c.Args[1] != "query" {
			w.awaitMachines(h.Site, time.Minute)
		}
		return w.CM[h.Site].controlDual(w, h.Site, w.At(h.Site), c.Args[1:]), true
	case name == "gaussdb" && c.Args[1] == "-V":
		return printed("gaussdb (openGauss %s build 6285c0ef)\n", w.Release), true
	case name == "dsscmd":
		return h.dsscmd(w, c.Args[1:]), true
	case name == "env" && !h.DSS.Serves: // runs pg_controldata
		return plan.Result{Exit: 1, Stderr: []byte("failed to init dss device\n")}, true
	case name == "env":
		const text = "\npg_control data\n\nDatabase cluster state:               %s\nLatest checkpoint location:           %s\n"
		return printed(text, h.DSS.Control, h.End()-RecordSize), true
	case name == "sh":
		return h.shellDual(w, c.Args[2], c.Args[4:])
	}
	return plan.Result{}, false
}

func (h *Host) shellDual(w *World, script string, args []string) (plan.Result, bool) {
	switch {
	case script == scripts.ReadFile && path.Base(args[0]) == "gaussdb.state":
		state := byte(3) // starting
		if h.Upstream != nil {
			state = 1
		}
		return plan.Result{Stdout: []byte{3, 0, 0, 0, 2, 0, 0, 0, state, 0, 0, 0}}, true
	case script == scripts.OnOwnNode && w.CM != nil:
		return w.CM[h.Site].controlDual(w, h.Site, []*Host{h}, args), true
	case script == scripts.OwnParameters && w.CM != nil:
		return w.CM[h.Site].parameters(w, h, args), true
	case script == scripts.StartDetached:
		h.startDetached(w, args[1:])
		return plan.Result{}, true
	}
	return plan.Result{}, script == scripts.FindStorage
}

func (h *Host) startDetached(w *World, args []string) {
	switch {
	case args[0] == "gaussdb" && (!h.DSS.Serves || h.DSS.Alone):
		w.Errorf("%s: gaussdb is started without a dssserver", h.Name)
	case args[0] == "gaussdb":
		h.Runs, h.Role = true, roleStandby
		h.DSS.Mode = args[len(args)-1]
	case h.DSS.Serves:
		w.Errorf("%s: a second dssserver is started", h.Name)
	default:
		h.DSS.Serves, h.DSS.Alone = true, args[0] == "env"
	}
}

func (h *Host) dsscmd(w *World, args []string) plan.Result {
	if !h.DSS.Serves {
		return plan.Result{Exit: 255}
	}
	switch args[0] {
	case "getstatus":
		const text = "Server status of instance 0 is open and READWRITE.\nMaster id is 0 .\nDSS_MAINTAIN is %s.\n"
		return printed(text, strings.ToUpper(fmt.Sprint(h.DSS.Alone)))
	case "stopdss":
		if h.Runs {
			w.Errorf("%s: dssserver is stopped below its database", h.Name)
		}
		h.DSS.Serves, h.DSS.Alone = false, false
	case "setcfg":
		inst := dss.ParseInst(InstPath, h.Files[InstPath])
		if err := inst.Set(args[2], args[4]); err != nil {
			w.Errorf("dsscmd setcfg: %v", err)
		}
		h.Files[InstPath] = inst.String()
	default:
		return w.unknown("dsscmd %v", args)
	}
	return plan.Result{}
}

// quit stops a database. A clean shutdown ends the WAL with a checkpoint record, which is
// replicated to the main standby.
func (h *Host) quit(w *World, clean bool) {
	if clean && h.runsAs(rolePrimary) {
		h.WAL, h.DSS.Control = append(h.WAL, "checkpoint"), "shut down"
		w.share(h)
		w.replicateDual()
	}
	h.DSS.Mute = h.DSS.Mute && h.Upstream == nil
	h.Runs, h.Role = false, ""
}

// controlDual is the variant of Control for shared storage.
func (h *Host) controlDual(w *World, args []string) plan.Result {
	switch args[0] {
	case "stop":
		h.checkStop(w)
		h.quit(w, slices.Contains(args, "fast"))
	case "failover":
		if h.Role == roleMain {
			for _, other := range w.At(h.Site) {
				other.DSS.Mode = runPrimary
			}
			h.WAL = append(h.WAL, "promoted")
			w.makePrimary(h)
		}
		return failed(1, "failover timeout after 60 seconds.") // reported regardless of the outcome
	case "querybuild":
	case "build":
		return h.buildDual(w)
	default:
		return w.unknown("gs_ctl %v", args)
	}
	return plan.Result{}
}

// buildDual copies the other site's database. Only this machine's dssserver may run, in maintenance mode.
func (h *Host) buildDual(w *World) plan.Result {
	for _, other := range w.At(h.Site) {
		if other.Runs || other.DSS.Serves != (other == h) || (other.DSS.Serves && !other.DSS.Alone) {
			w.Errorf("%s: its storage is copied to while %s uses it", h.Name, other.Name)
		}
	}
	for _, from := range w.Hosts {
		if from.Site == h.Site || !from.runsAs(rolePrimary) || !from.trusts(h) {
			continue
		}
		h.WAL, h.System = slices.Clone(from.WAL), from.System
		h.Slots = nil
		h.Copies++
		w.share(h)
		for _, other := range w.At(h.Site) {
			other.DSS.Mute = true
		}
		h.gsGuc([]string{"-c", "ha_module_debug"}) // the build also copies the other site's postgresql.conf
		return plan.Result{}
	}
	return failed(1, "could not connect to server.")
}
