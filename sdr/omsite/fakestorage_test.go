// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// fakeArray turns fake clusters into dual clusters: the servers of a site share data and WAL, and
// an array may replicate the WAL to the other site.
type fakeArray struct {
	storage gssdr.Storage
	copies  bool   // the array replicates the WAL
	from    string // the site whose WAL volume is writable
	hasty   int    // number of upcoming CM stops that end uncleanly because another server starts to take over
}

// fakeDSS is the state of a machine apart from its database.
type fakeDSS struct {
	serves  bool
	alone   bool   // dssserver is in maintenance mode
	mode    string // the run mode with which the database was started
	mute    bool   // the WAL ends at a segment boundary, so a streaming main standby rejects logins
	control string // state in the control file, which all servers of a site share

	cmAgent, cmServer string // ss_double_cluster_mode in CM's files; cmServer is empty if the node has no cm_server
}

const dualInst = "/dss/cfg/dss_inst.ini"

// newDual creates two clusters on shared storage.
func newDual(t *testing.T, storage gssdr.Storage, hasCM bool) *fake {
	w := newFake(t)
	w.array = &fakeArray{storage: storage}
	if hasCM {
		w.cm = map[string]*fakeCM{"north": newCM(), "south": newCM()}
	}
	for i, name := range slices.Sorted(maps.Keys(w.hosts)) {
		h := w.hosts[name]
		h.files["/data/"+confFile] = "port = 26000\nss_dss_data_vg_name = '+data'\n"
		h.files["/data/"+hbaFile] = "local all all trust\nhost all all 127.0.0.1/32 trust\n"
		h.files[dualInst] = fmt.Sprintf("INST_ID=%d\n", i%2)
		h.dss = fakeDSS{serves: true, mode: string(runAlone), control: "in production", cmAgent: "0", cmServer: "0"}
	}
	w.replicate()
	return w
}

func (w *fake) at(site string) (all []*fakeHost) {
	for _, name := range slices.Sorted(maps.Keys(w.hosts)) {
		if h := w.hosts[name]; h.site == site {
			all = append(all, h)
		}
	}
	return all
}

// share makes a server's writes visible to the other servers of its site.
func (w *fake) share(from *fakeHost) {
	for _, h := range w.at(from.site) {
		h.wal, h.system, h.slots, h.dss.control = slices.Clip(from.wal), from.system, slices.Clone(from.slots), from.dss.control
	}
}

func (w *fake) canWrite(site string) bool { return !w.array.copies || w.array.from == site }

// replicateDual elects a leader for each site, and replicates the WAL to the other site.
func (w *fake) replicateDual() {
	for _, site := range []string{"north", "south"} {
		lead := false
		for _, h := range w.at(site) {
			lead = lead || h.runs && (h.role == rolePrimary || h.role == roleMain)
		}
		for _, h := range w.at(site) {
			h.upstream, h.detail = nil, stateNormal
			if !h.runs || lead {
				continue
			}
			lead, h.role = true, roleMain
			if h.dss.mode != string(runStandby) {
				h.role = rolePrimary
				w.begins(h)
			}
		}
	}
	for _, names := range [][2]string{{"north", "south"}, {"south", "north"}} {
		from, to := w.at(names[0]), w.at(names[1])
		if w.array.copies && w.array.from == names[0] && from[0].system == to[0].system {
			to[0].wal = slices.Clip(from[0].wal)
			w.share(to[0])
		}
		for _, up := range from {
			for _, main := range to {
				if !up.runs || up.role != rolePrimary || !main.runs || main.role != roleMain {
					continue
				}
				names := func(a, b *fakeHost) bool {
					return strings.Contains(a.files["/data/"+confFile], "remotehost="+b.node.Address+" ")
				}
				switch {
				case !names(up, main) || !names(main, up) || !up.hears(main):
				case up.system != main.system:
					main.detail = "System id not matched"
				case !hasPrefix(up.wal, main.wal):
					main.detail = "WAL segment removed"
				default:
					main.upstream, main.wal = up, slices.Clip(up.wal)
					w.share(main)
					if name := *settingIn(main.files["/data/"+confFile], "application_name"); !slices.Contains(up.slots, name) {
						up.slots = append(up.slots, name)
						w.share(up)
					}
				}
			}
		}
	}
}

// hears reports whether a server accepts connections from an address. Any rule for that address is
// sufficient, except a reject rule.
func (h *fakeHost) hears(from *fakeHost) bool {
	return slices.ContainsFunc(h.accessRules().Rules(), func(r conf.HBARule) bool {
		return r.Method != "reject" && r.Address.Text == from.node.Address+"/32"
	})
}

// isMute reports whether a site's servers are waiting for a main standby that needs a restart.
func (w *fake) isMute(site string) bool {
	return slices.ContainsFunc(w.at(site), func(h *fakeHost) bool { return h.dss.mute && h.upstream != nil })
}

// begins makes a server the primary.
func (w *fake) begins(h *fakeHost) {
	if !w.canWrite(h.site) {
		w.t.Errorf("%s becomes the primary, and the log of %s is read-only", h.node.Name, h.site)
	}
	h.dss.control = "in production"
	w.share(h)
}

// confirm imitates an operator who performs the requested action in the array's console.
func (w *fake) confirm(_ context.Context, question string) (bool, error) {
	_, rest, _ := strings.Cut(question, "WAL volume of ")
	site := strings.FieldsFunc(rest, func(r rune) bool { return r == ' ' || r == ',' || r == ')' })
	switch {
	case w.array == nil || !strings.Contains(question, "storage array's console"):
	case strings.Contains(question, "swap the primary and secondary"):
		for _, h := range w.hosts {
			if h.site != site[0] && h.runs {
				w.t.Errorf("the log of %s becomes read-only, and %s runs", h.site, h.node.Name)
			}
		}
		w.array.from = site[0]
	case strings.Contains(question, "split"):
		w.array.copies = false
	case strings.Contains(question, "protected"):
		w.array.copies, w.array.from = true, map[string]string{"north": "south", "south": "north"}[site[0]]
	default:
		w.t.Errorf("unexpected question about the storage array: %s", question)
	}
	return true, nil
}

// doDual is the variant of the do method for programs that behave differently on shared storage.
func (h *fakeHost) doDual(w *fake, c plan.Command) (plan.Result, bool) {
	switch path.Base(c.Args[0]) {
	case "gsql":
		if h.runs && w.isMute(h.site) {
			return plan.Result{Exit: 2, Stderr: []byte("gsql: FATAL:  the database system is starting up\n")}, true
		}
		if h.runs {
			return h.dualSQL(w, string(c.Stdin)), true
		}
	case "gs_ctl":
		if c.Args[1] == "status" || c.Args[1] == "reload" {
			return plan.Result{}, false
		}
		return h.dualCtl(w, c.Args[1:]), true
	case "cm_ctl":
		if c.Args[1] != "query" {
			w.waitsForMachine(h.site, time.Minute)
		}
		return w.cm[h.site].dual(w, h.site, w.at(h.site), c.Args[1:]), true
	case "dsscmd":
		return h.dsscmd(w, c.Args[1:]), true
	case "env":
		if !h.dss.serves {
			return plan.Result{Exit: 1, Stderr: []byte("failed to init dss device\n")}, true
		}
		return out("\npg_control data\n\nDatabase cluster state:               %s\nLatest checkpoint location:           %s\n", h.dss.control, h.end()-recordSize), true
	case "sh":
		if c.Args[2] == readFile && path.Base(c.Args[4]) == stateFile {
			state := byte(3) // starting
			if h.upstream != nil {
				state = 1
			}
			return plan.Result{Stdout: []byte{3, 0, 0, 0, 2, 0, 0, 0, state, 0, 0, 0}}, true
		}
		if c.Args[2] == onOwnNode {
			return w.cm[h.site].dual(w, h.site, []*fakeHost{h}, c.Args[4:]), true
		}
		if c.Args[2] == ownParameters {
			return w.cm[h.site].parameters(w, h, c.Args[4:]), true
		}
		if c.Args[2] == findStorage {
			return plan.Result{}, true
		}
		if c.Args[2] == startDetached {
			h.startFree(w, c.Args[5:])
			return plan.Result{}, true
		}
	}
	return plan.Result{}, false
}

func (h *fakeHost) startFree(w *fake, args []string) {
	switch {
	case args[0] == "gaussdb" && !h.dss.serves, args[0] == "gaussdb" && h.dss.alone:
		w.t.Errorf("%s: gaussdb is started without a dssserver", h.node.Name)
	case args[0] == "gaussdb":
		h.runs, h.role, h.dss.mode = true, roleStandby, args[len(args)-1]
	case h.dss.serves:
		w.t.Errorf("%s: a second dssserver is started", h.node.Name)
	default:
		h.dss.serves, h.dss.alone = true, args[0] == "env"
	}
}

func (h *fakeHost) dsscmd(w *fake, args []string) plan.Result {
	if !h.dss.serves {
		return plan.Result{Exit: exitNoServer}
	}
	switch args[0] {
	case "getstatus":
		return out("Server status of instance 0 is open and READWRITE.\nMaster id is 0 .\nDSS_MAINTAIN is %s.\n", strings.ToUpper(fmt.Sprint(h.dss.alone)))
	case "stopdss":
		if h.runs {
			w.t.Errorf("%s: dssserver is stopped below its database", h.node.Name)
		}
		h.dss.serves, h.dss.alone = false, false
	case "setcfg":
		inst := dss.ParseInst(dualInst, h.files[dualInst])
		if err := inst.Set(args[2], args[4]); err != nil {
			w.t.Error(err)
		}
		h.files[dualInst] = inst.String()
	default:
		w.t.Errorf("dsscmd %v", args)
	}
	return plan.Result{}
}

// quit stops a database. A clean shutdown ends the WAL with a checkpoint record, which is
// replicated to the main standby.
func (h *fakeHost) quit(w *fake, inOrder bool) {
	if h.runs && inOrder && h.role == rolePrimary {
		h.wal, h.dss.control = append(h.wal, "checkpoint"), "shut down"
		w.share(h)
		w.replicateDual()
	}
	h.dss.mute = h.dss.mute && h.upstream == nil
	h.runs, h.role = false, ""
}

func (h *fakeHost) dualCtl(w *fake, args []string) plan.Result {
	switch args[0] {
	case "stop":
		h.mayStop(w)
		h.quit(w, slices.Contains(args, stopFast))
	case "failover":
		if h.role == roleMain {
			h.role = rolePrimary
			for _, other := range w.at(h.site) {
				other.dss.mode = string(runPrimary)
			}
			h.wal = append(h.wal, "promoted")
			w.begins(h)
		}
		return plan.Result{Exit: 1, Stdout: []byte("failover timeout after 60 seconds.\n")} // reported regardless of the outcome
	case "querybuild":
	case "build":
		for _, other := range w.at(h.site) {
			if other.runs || other.dss.serves != (other == h) || other.dss.serves && !other.dss.alone {
				w.t.Errorf("%s: its storage is copied to while %s uses it", h.node.Name, other.node.Name)
			}
		}
		for _, from := range w.hosts {
			if from.site != h.site && from.runs && from.role == rolePrimary &&
				strings.Contains(strings.Join(strings.Fields(from.files["/data/"+hbaFile]), " "), "host all omm "+h.node.Address+"/32 trust") {
				h.wal, h.system, h.slots, h.copies = slices.Clone(from.wal), from.system, nil, h.copies+1
				w.share(h)
				for _, other := range w.at(h.site) {
					other.dss.mute = true
				}
				h.gsGuc([]string{"-c", "ha_module_debug"}) // the build also copies the other site's postgresql.conf
				return plan.Result{}
			}
		}
		return plan.Result{Exit: 1, Stdout: []byte("could not connect to server.\n")}
	default:
		w.t.Errorf("gs_ctl %v", args)
	}
	return plan.Result{}
}

// parameters sets, reloads or lists the parameters in one node's files.
func (m *fakeCM) parameters(w *fake, h *fakeHost, args []string) plan.Result {
	own, latest := &h.dss.cmAgent, &m.agent
	if args[1] == cmServer {
		own, latest = &h.dss.cmServer, &m.server
	}
	switch {
	case *own == "":
		return plan.Result{Exit: notThere}
	case args[0] == "set":
		_, *own, _ = strings.Cut(args[3], "=")
		*latest = *own
	case args[0] == "reload" && !m.runs:
		w.t.Error("CM was asked to reload its files while it is not running")
	case args[0] == "list":
		return out("\n[conf of node(1)]\nlog_dir = 'log'\n%s = %s\n", doubleMode, *own)
	}
	return plan.Result{}
}

// dual is the variant of ctl for some or all nodes of a cluster on shared storage.
func (m *fakeCM) dual(w *fake, site string, nodes []*fakeHost, args []string) plan.Result {
	const file = "/app/bin/" + stopFile
	nodes = slices.DeleteFunc(nodes, func(h *fakeHost) bool { return !w.isUp(h) })
	switch args[0] {
	case "query":
		return m.ctl(w, site, args)
	case "stop":
		for _, h := range nodes {
			h.quit(w, args[2] == "f")
			h.dss.serves, h.files[file] = false, "0\n2\n3\n"
		}
		if w.array.hasty > 0 {
			w.array.hasty--
			w.at(site)[0].dss.control = "in production"
			w.share(w.at(site)[0])
		}
	case "start":
		for _, h := range nodes {
			delete(h.files, file)
			h.startByCM(w)
		}
		if w.replicateDual(); w.isMute(site) { // cm_ctl waits until the cluster is Normal
			limit, _ := time.ParseDuration(args[2] + "s")
			w.waited += limit
		}
	default:
		w.t.Errorf("cm_ctl %v", args)
	}
	m.runs = slices.ContainsFunc(w.at(site), func(h *fakeHost) bool { return w.isUp(h) && h.files[file] == "" })
	m.headless = m.headless && m.runs
	return plan.Result{}
}

// startByCM starts a node's servers in the run mode that its own agent has.
func (h *fakeHost) startByCM(w *fake) {
	if h.dss.alone {
		w.t.Errorf("CM starts %s while its dssserver maintains the volumes", h.node.Name)
	}
	if h.dss.serves = true; !h.runs && !strings.Contains(h.files["/data/"+confFile], fakeVirtualIP) {
		h.runs, h.role = true, roleStandby
		h.dss.mode = map[string]string{"0": string(runAlone), "1": string(runPrimary), "2": string(runStandby)}[h.dss.cmAgent]
	}
}

func (h *fakeHost) dualSQL(w *fake, text string) (r plan.Result) {
	row := func(values ...string) {
		r.Stdout = append(r.Stdout, strings.Join(append([]string{mark}, values...), "|")+"\n"...)
	}
	for _, st := range strings.Split(text, ";") {
		has := func(word string) bool { return strings.Contains(st, word) }
		switch {
		case strings.TrimSpace(st) == "", has("pg_terminate_backend"):
		case has("pg_stat_get_stream_replications"):
			detail := h.detail
			if h.role == roleMain && h.upstream == nil && detail == stateNormal {
				detail = "Disconnected"
			}
			role := h.role
			if text := h.files["/data/"+confFile]; role == rolePrimary && settingIn(text, "ss_disaster_mode") != nil && !strings.Contains(text, "remotehost=") {
				role = roleUnknown
			}
			row("role", role, stateNormal, detail) // db_state ignores replication
		case has("pg_last_xlog_replay_location"):
			row("replay", "0", h.end().String())
		case has("pg_stat_get_wal_receiver"):
			if h.upstream != nil {
				row("receiver", stateNormal, rolePrimary, h.upstream.end().String(), h.end().String())
			}
		case has("query_node_reform_info"):
			row(fmt.Sprint(w.count)) // a reform finishes immediately
		case has("pg_control_system"):
			row("system", h.system)
		case has("'current'"):
			if h.role == rolePrimary {
				row("current", h.end().String())
			}
		case has("pg_stat_get_wal_senders"):
			for _, down := range w.hosts {
				if down.upstream == h {
					peer := map[gssdr.Storage]string{gssdr.Dorado: "StandbyCluster_Standby", gssdr.Stream: roleStandby}[w.array.storage]
					row(peer, stateNormal, h.end().String(), down.end().String(), "1")
				}
			}
		case has("ss_disaster_mode"):
			row(*settingIn(h.files["/data/"+confFile], "ss_disaster_mode"))
		case has("pg_get_replication_slots"):
			for _, s := range h.slots {
				row("slot", s)
			}
		case has("pg_drop_replication_slot"):
			h.slots = nil
			w.share(h)
		default:
			w.t.Errorf("unknown statement %s", st)
		}
	}
	return r
}

// TestDualClustersSwapRoles runs through the lifecycle of a dual cluster and checks its state.
func TestDualClustersSwapRoles(t *testing.T) {
	t.Parallel()
	for _, storage := range []gssdr.Storage{gssdr.Dorado, gssdr.Stream} {
		w := newDual(t, storage, true)
		is := func(want ...string) {
			t.Helper()
			north, south := w.sites()
			for i, s := range []*Site{north, south} {
				st, err := s.Look(t.Context())
				if got := fmt.Sprintf("%s of %q, writable %t, open: %v", st.Role, st.Partner, st.Writable, st.Open); err != nil || got != want[i] {
					t.Errorf("%s: %s is %s, %v; want %s", storage, s.Name(), got, err, want[i])
				}
			}
		}
		back := func(n, s *Site) (sdr.Task, error) { return sdr.Switchover(s, n) }
		w.run(start)
		w.clients, w.single = true, true
		is(`primary of "south", writable true, open: []`, `standby of "north", writable false, open: []`)
		w.run(switchover)
		is(`standby of "south", writable false, open: []`, `primary of "north", writable true, open: []`)
		w.run(back)
		is(`primary of "south", writable true, open: []`, `standby of "north", writable false, open: []`)
		if n := w.missing(); n > 0 {
			t.Errorf("%s: %d rows are lost", storage, n)
		}
		w.run(failover)
		is(`superseded of "south", writable false, open: [n1: the server is not running n2: the server is not running]`, `primary of "north", writable true, open: []`)
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Return(s, n) })
		is(`standby of "south", writable false, open: []`, `primary of "north", writable true, open: []`)
		w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Stop(s, n) })
		north, south := w.sites()
		if a, err := south.Look(t.Context()); err != nil || a.Role != sdr.RoleAlone || !a.Writable {
			t.Errorf("%s: south is %+v, %v", storage, a, err)
		}
		if b, err := north.Look(t.Context()); err != nil || b.Partner != "" || b.Writable {
			t.Errorf("%s: north is %+v, %v", storage, b, err)
		}
		for name, h := range w.hosts {
			for file, text := range h.files {
				if strings.HasPrefix(file, "/run/ddr_cabin") || strings.HasSuffix(file, hbaFile) && strings.Contains(text, "omm") {
					t.Errorf("%s: %s still has %s: %s", storage, name, file, text)
				}
			}
		}
	}
}

// TestDualWithoutTheEndOfTheWAL verifies that the standby site is promoted only if it has replayed
// the last WAL record. Otherwise, the old primary must be restored.
func TestDualWithoutTheEndOfTheWAL(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Stream, false)
	w.run(start)
	before := w.ends()
	main, conf := w.hosts["s1"].files, w.hosts["s1"].files["/data/"+confFile]
	w.stop = func(_ int, args []string) (bool, bool) {
		if slices.Contains(args, "stop") { // the connection breaks at the last moment
			main["/data/"+confFile] = strings.ReplaceAll(conf, "remotehost=", "remotehost=no")
		}
		return false, false
	}
	r := w.runner(switchover)
	for i, step := range r.Plan.Steps {
		if step.Name == "south: take" {
			for j := range step.Before {
				r.Plan.Steps[i].Before[j].Within = 0 // do not wait, because the check can never pass
			}
		}
	}
	if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "has replayed the WAL up to") {
		t.Fatalf("Run = %v, want an error that says how far the WAL was replayed", err)
	}
	w.stop = nil
	main["/data/"+confFile] = conf
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := w.ends(); got != before {
		t.Errorf("taken back:\n%s", differ(got, before))
	}
}

// TestDualStopsCleanly verifies that a cluster that did not shut down cleanly is started and
// stopped again. If that also fails, the old primary is restored.
func TestDualStopsCleanly(t *testing.T) {
	t.Parallel()
	begin := newDual(t, gssdr.Dorado, true)
	begin.run(start)
	begin.clients, begin.single = true, true
	w := begin.copy(t)
	w.array.hasty = stopTries - 1
	w.run(switchover)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost", n)
	}
	w = begin.copy(t)
	w.array.hasty = stopTries
	r := w.runner(switchover)
	if err := r.Run(t.Context()); !errors.Is(err, errUncleanShutdown) {
		t.Fatal(err)
	}
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, want := w.ends(), begin.ends(); got != want {
		t.Errorf("taken back:\n%s", differ(got, want))
	}
}

// TestDualFailoverWithADeadMachine verifies that the rest of the old primary site is fenced.
func TestDualFailoverWithADeadMachine(t *testing.T) {
	t.Parallel()
	w := newDual(t, gssdr.Dorado, true)
	w.run(start)
	w.clients, w.single = true, true
	dead := w.hosts["n1"]
	w.gone, dead.runs, dead.role, dead.dss.serves = "n1", false, "", false
	w.run(failover)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost, and the array had copied them", n)
	}
	if h := w.hosts["n2"]; h.runs || !strings.Contains(h.files[dualInst], string(runStandby)) || w.cm["north"].agent != runStandby.double() {
		t.Errorf("n2 is not fenced: %+v, CM %+v, %s", h.fakeServer.runs, w.cm["north"], h.files[dualInst])
	}
}

// TestCheckpointIn parses two formats of pg_controldata output: the current format, and the format
// that has a separate section for each instance.
func TestCheckpointIn(t *testing.T) {
	const part = "pg_control data\n\nDatabase cluster state:               %s\nLatest checkpoint location:           %s\nPrior checkpoint location:            0/1\n"
	for text, want := range map[string]string{
		fmt.Sprintf(part, "shut down", "1/3049568"):                                                       "1/3049568",
		fmt.Sprintf(part, "shut down", "1/3049568") + fmt.Sprintf(part, "shut down in recovery", "0/5C8"): "1/3049568",
		fmt.Sprintf(part, "shut down", "0/5C8") + fmt.Sprintf(part, "in production", "1/3049568"):         "not shut down cleanly",
		"failed to init dss device": "no latest checkpoint",
	} {
		end, err := checkpointIn(text)
		if got := fmt.Sprint(end, err); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
