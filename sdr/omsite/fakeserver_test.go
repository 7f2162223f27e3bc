// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// fakeServer simulates a database server. Its WAL is modeled as a list of strings.
type fakeServer struct {
	runs       bool
	role       string
	system     string
	term       uint64
	wal        []string
	maintained bool // the maintenance file existed at startup, so the server is read-only
	barred     bool
	upstream   *fakeHost
	detail     string
	slots      []string
	job        plan.Result
	spaces     string // the node name in the directory of its relative tablespace; empty if it has none
	copies     int    // number of full builds, as opposed to incremental ones
}

const (
	fakePassword  = "Secret_12"
	fakeVirtualIP = "10.0.0.100" // no machine has this address
	recordSize    = 0x100
	infoRecord    = "info=" // hadr_user_info
)

func (v *fakeServer) end() wal.LSN { return wal.LSN(0x1000000 + recordSize*len(v.wal)) }
func (v *fakeServer) writes() bool { return v.runs && v.role == rolePrimary && !v.barred }

func hasPrefix(long, short []string) bool {
	return len(long) >= len(short) && slices.Equal(long[:len(short)], short)
}

// replicate copies each upstream's WAL to its standbys.
func (w *fake) replicate() {
	if w.array != nil {
		w.replicateDual()
		return
	}
	for range 3 { // a cascade standby is two hops from the primary
		for _, h := range w.hosts {
			h.upstream, h.detail = nil, "Disconnected"
			if !h.runs || h.role == rolePrimary || h.role == rolePending {
				h.detail = stateNormal
				continue
			}
			for _, up := range w.hosts {
				if up.runs && up.feeds(h) {
					h.upstream = up
				}
			}
			switch up := h.upstream; {
			case up == nil:
			case up.system != h.system:
				h.upstream, h.detail = nil, "System id not matched"
			case !hasPrefix(up.wal, h.wal):
				h.upstream, h.detail = nil, "WAL segment removed"
			default:
				h.wal, h.term, h.detail = slices.Clip(up.wal), max(h.term, up.term), stateNormal
				if slot := h.node.Name + "_hadr"; h.role == roleMain && !slices.Contains(up.slots, slot) {
					up.slots = append(up.slots, slot)
				}
			}
		}
	}
}

// feeds reports whether the given standby replicates from h.
func (h *fakeHost) feeds(to *fakeHost) bool {
	if to.role != roleMain {
		cascades := to.role == roleCascade && (h.role == roleMain || (h.role == roleStandby && to.node.Cascade))
		return h.site == to.site && (cascades || (h.role == rolePrimary && to.role == roleStandby))
	}
	_, keys := to.files["/app/bin/hadr.key.rand"]
	return h.site != to.site && h.role == rolePrimary && keys && h.admits() &&
		strings.Contains(to.files[to.node.Dir+"/"+confFile], "remotehost="+h.node.Address+" ")
}

// accessRules returns the server's pg_hba.conf. Every command needs it, so it is parsed only after a change.
func (h *fakeHost) accessRules() *conf.HBA {
	if text := h.files[h.node.Dir+"/"+hbaFile]; h.hba == nil || text != h.hbaText {
		h.hba, h.hbaText = conf.ParseHBA(hbaFile, text), text
	}
	return h.hba
}

func (h *fakeHost) admits() bool {
	rule, _ := gssdr.Decides(h.accessRules())
	return rule.Method != "reject"
}

// write simulates a client that writes to any server that accepts writes.
func (w *fake) write() {
	var all []string
	for _, h := range w.hosts {
		if h.writes() {
			all = append(all, h.node.Name)
		}
		if h.writes() && !h.maintained && w.clients {
			text := fmt.Sprint("row ", len(w.acked))
			h.wal, w.acked = append(h.wal, text), append(w.acked, text)
			if w.array != nil {
				w.share(h)
			}
		}
	}
	if len(all) > 1 && w.single {
		w.t.Errorf("%v accept writes", all)
	}
}

func (h *fakeHost) gsCtl(w *fake, args []string) plan.Result {
	flag := func(name string) string {
		if i := slices.Index(args, name); i > 0 && i+1 < len(args) {
			return args[i+1]
		}
		return ""
	}
	switch args[0] {
	case "status":
		if !h.runs {
			return plan.Result{Exit: 3, Stdout: []byte("no server running\n")}
		}
		return out("gs_ctl: server is running (PID: 1)\n")
	case "stop":
		h.mayStop(w)
		h.runs = false
	case "start":
		if strings.Contains(h.files[h.node.Dir+"/"+confFile], fakeVirtualIP) {
			return plan.Result{Exit: 1, Stdout: []byte("FATAL:  could not create listen socket for \"" + fakeVirtualIP + ":26000\"\nExamine the log output.\n")}
		}
		_, h.maintained = h.files[h.node.Dir+"/"+maintenanceFile]
		h.runs, h.barred = true, false
		h.role = map[string]string{modePrimary: rolePrimary, modeStandby: roleStandby, modeMain: roleMain, modeCascade: roleCascade, modePending: rolePending}[flag("-M")]
	case "notify":
		if h.role != rolePending {
			return plan.Result{Exit: 1}
		}
		h.role = rolePrimary
		_, err := fmt.Sscan(flag("-T"), &h.term)
		if err != nil {
			w.t.Errorf("notify: %v", err)
		}
		h.wal = append(h.wal, "term "+flag("-T"))
	case "reload", "querybuild":
	case "query":
		return out("LSN query result:\n   MAX_LSN: %s\n", h.end()-recordSize)
	case "build":
		return h.build(w, flag("-M"), slices.Contains(args, "-q"))
	default:
		w.t.Errorf("gs_ctl %v", args)
	}
	return plan.Result{}
}

func (h *fakeHost) build(w *fake, mode string, quiet bool) plan.Result {
	for _, from := range w.hosts {
		if from.runs && from.role == rolePrimary && from.site != h.site {
			// An incremental build connects as the operating system user, which a rule must allow.
			if from.system != h.system || !strings.Contains(strings.Join(strings.Fields(from.files[from.node.Dir+"/"+hbaFile]), " "), "host all omm "+h.node.Address+"/32 trust") {
				h.copies++
			}
			h.wal, h.system, h.term, h.spaces = slices.Clone(from.wal), from.system, from.term, from.spaces
			h.files[h.node.Dir+"/"+hbaFile] = from.files[from.node.Dir+"/"+hbaFile]
			h.runs, h.role = !quiet, roleOf(mode)
			return plan.Result{}
		}
	}
	return plan.Result{Exit: 1, Stdout: []byte("could not connect to server.\n")}
}

// gsql simulates the results of the SQL statements that this package runs.
func (h *fakeHost) gsql(w *fake, text string) (r plan.Result) {
	row := func(values ...any) {
		r.Stdout = append(r.Stdout, strings.ReplaceAll(fmt.Sprintln(append([]any{mark}, values...)...), " ", "|")...)
	}
	fail := func(text string) { r.Stderr = append(r.Stderr, "gsql:<stdin>:1: ERROR:  "+text+"\n"...) }
	state := stateNormal
	if h.role == rolePending || h.upstream == nil && h.role != rolePrimary {
		state = "Need_repair"
	}
	if h.role == rolePending && !strings.Contains(text, "stream_replications") {
		fail("can not accept connection in pending mode.")
		return r
	}
	for _, st := range strings.Split(text, ";") {
		has := func(word string) bool { return strings.Contains(st, word) }
		switch {
		case strings.TrimSpace(st) == "":
		case has("pg_stat_get_stream_replications"):
			r.Stdout = fmt.Appendf(r.Stdout, "%s|role|%s|%s|%s\n", mark, h.role, state, h.detail)
		case has("pg_last_xlog_replay_location"):
			row("replay", h.term, h.end())
		case has("pg_stat_get_wal_receiver"):
			if h.upstream != nil {
				r.Stdout = fmt.Appendf(r.Stdout, "%s|receiver|Normal|%s|%s|%s\n", mark, h.upstream.role, h.upstream.end(), h.end())
			}
		case has("pg_control_system"):
			row("system", h.system)
		case has("gs_streaming_dr_in_switchover"):
			if h.barred {
				w.t.Error("the barrier is asked for twice in the life of a server: it would hang")
			}
			h.barred = h.maintained
			h.wal = append(h.wal, "barrier")
			row(map[bool]string{true: "t", false: "f"}[h.barred])
		case has("truncation_check"):
			row("parted", "t")
		case has("'current'"), has("pg_current_xlog_location"):
			switch {
			case h.role != rolePrimary:
				fail("recovery is in progress")
			case has("'current'"):
				row("current", h.end())
			default:
				row(h.end())
			}
		case has("pg_stat_replication"):
			for _, down := range w.hosts {
				if down.runs && down.upstream == h {
					name := down.node.Name
					if down.role == roleMain {
						name = "hadr_" + name
					}
					r.Stdout = fmt.Appendf(r.Stdout, "%s|WalSender to Standby[%s]|%s|%s|1\n", mark, name, down.end(), down.end())
				}
			}
		case has("drop table"):
			if h.maintained || h.role != rolePrimary {
				fail("cannot execute DROP TABLE in a read-only transaction")
			}
		case has(nodeNameParameter):
			row(h.spaces)
		case has("pg_user"):
			row("dr_user", "t")
		case has("GLOBAL CONFIGURATION"):
			value := ""
			if _, rest, ok := strings.Cut(st, "hadr_user_info='"); ok {
				value, _, _ = strings.Cut(rest, "'")
			}
			h.wal = append(h.wal, infoRecord+value)
		case has("gs_global_config"):
			for _, rec := range slices.Backward(h.wal) {
				if value, ok := strings.CutPrefix(rec, infoRecord); ok {
					if value != "" {
						row(value)
					}
					break
				}
			}
		case has("pg_get_replication_slots"):
			for _, s := range h.slots {
				row(s)
			}
		case has("pg_drop_replication_slot"):
			h.slots = nil
		case has("pg_terminate_backend"):
		default:
			w.t.Errorf("unknown statement %s", st)
		}
	}
	return r
}
