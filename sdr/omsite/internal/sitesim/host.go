// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// Host is a machine with one server.
type Host struct {
	Site, Name, Address string
	Cascade             bool // its server replicates from a standby

	Files map[string]string
	Ages  map[string]int // when each file was written; see World.Now
	DSS   DSS            // used only on shared storage
	Server

	job      plan.Result // of the last detached job
	gucCalls int
	hba      *conf.HBA // see accessRules
	hbaText  string
}

func printed(format string, args ...any) plan.Result {
	return plan.Result{Stdout: fmt.Appendf(nil, format, args...)}
}

// failed returns the result of a tool that reports errors on its standard output, as gs_ctl does.
func failed(exit int, text string) plan.Result {
	return plan.Result{Exit: exit, Stdout: []byte(text + "\n")}
}

func gsqlFailed(text string) plan.Result {
	return plan.Result{Exit: 2, Stderr: []byte("gsql: " + text + "\n")}
}

// unknown reports something that is not simulated.
func (w *World) unknown(format string, args ...any) plan.Result {
	w.Errorf("not simulated: "+format, args...)
	return plan.Result{Exit: 127}
}

// Do runs a program on a machine.
func (h *Host) Do(w *World, c plan.Command) plan.Result {
	w.commands++
	if w.Array != nil {
		if r, ok := h.doDual(w, c); ok {
			return r
		}
	}
	switch name := path.Base(c.Args[0]); {
	case name == "sh":
		return h.shell(w, c.Args[2], c.Args[4:], string(c.Stdin))
	case name == "gsql" && !h.Runs:
		return gsqlFailed("could not connect to server: No such file or directory")
	case name == "gsql" && slices.Contains(c.Args, "--pipeline"):
		return w.logIn(string(c.Stdin))
	case name == "gsql":
		return h.gsql(w, string(c.Stdin))
	case name == "gs_ctl":
		return h.Control(w, c.Args[1:])
	case name == "id":
		return printed("omm\n")
	case name == "gs_guc" && !slices.Contains(c.Args, "cmserver") && !slices.Contains(c.Args, "cmagent"):
		return h.gsGuc(c.Args[1:])
	case name == "gs_guc" && w.CM != nil:
		return w.CM[h.Site].guc(w, h.Site, c.Args)
	case name == "cm_ctl" && w.CM != nil:
		return w.CM[h.Site].Control(w, h.Site, c.Args[1:])
	default:
		return w.unknown("the program %s", name)
	}
}

// logIn simulates a login as the replication user.
func (w *World) logIn(line string) plan.Result {
	if line != w.Password+"\n" {
		return gsqlFailed("FATAL:  Invalid username/password,login denied.")
	}
	return printed("1\n")
}

// shell imitates the scripts of package omsite.
func (h *Host) shell(w *World, script string, args []string, stdin string) plan.Result {
	switch script {
	case scripts.FindCM:
		if w.CM == nil {
			return plan.Result{Exit: scripts.NotThere}
		}
		r := w.CM[h.Site].Control(w, h.Site, []string{"query"})
		if strings.HasSuffix(script, "|| true") {
			r.Exit = 0
		}
		return r
	case scripts.ReadResources:
		return printed(`{"resources": [{"name": "vip", "resources_type": "VIP", "float_ip": "%s"}]}`, VirtualIP)
	case scripts.FindProgram, scripts.ListLocations:
	case scripts.OnOwnNode:
		if w.CM == nil {
			return w.unknown("cm_ctl without CM")
		}
		return w.CM[h.Site].controlNode(w, h, args)
	case scripts.AnyTablespace, scripts.ListTablespaces:
		if h.Spaces != "" {
			return printed("%s/pg_location/fast/PG_9.2_201611171_%s\n", args[0], h.Spaces)
		}
	case scripts.StartJob:
		h.job = h.Do(w, plan.Command{Args: args[1:]})
		h.Files[args[0]+".exit"] = strconv.Itoa(h.job.Exit)
	case scripts.Synced:
		return h.Do(w, plan.Command{Args: args[1:]})
	case scripts.AskJob:
		return printed("%s", h.Files[args[0]+".exit"])
	case scripts.EndJob:
		delete(h.Files, args[0]+".exit")
		return printed("%s%s", h.job.Stdout, h.job.Stderr)
	case scripts.BuildCascade:
		return h.Control(w, append([]string{"build"}, args...))
	default:
		return h.fileScript(w, script, args, stdin)
	}
	return plan.Result{}
}

func (h *Host) fileScript(w *World, script string, args []string, stdin string) plan.Result {
	refused := plan.Result{Exit: scripts.NotThere}
	switch script {
	case scripts.ReadFile:
		if !h.has(args[0]) {
			return refused
		}
		return printed("%s", h.Files[args[0]])
	case scripts.WriteFile:
		if args[1] != "" && !h.has(args[1]) {
			return refused
		}
		h.Files[args[0]], h.Ages[args[0]] = stdin, w.Now
	case scripts.ReplaceFile:
		if sum := sha256.Sum256([]byte(h.Files[args[0]])); hex.EncodeToString(sum[:]) != args[1] {
			return refused
		}
		h.Files[args[0]] = stdin
	case scripts.RemoveFiles:
		for _, top := range args {
			maps.DeleteFunc(h.Files, func(name, _ string) bool { return isWithin(name, top) })
		}
	case scripts.IsMissing:
		for name := range h.Files {
			if isWithin(name, args[0]) {
				return refused
			}
		}
	case scripts.ListLocks:
		var r plan.Result
		for name, text := range h.Files {
			if strings.HasPrefix(name, args[0]+"/"+args[1]) {
				r.Stdout = fmt.Appendf(r.Stdout, "%d %s %s\n", w.Now-h.Ages[name], path.Base(name), text)
			}
		}
		return r
	case scripts.TouchFile:
		h.Ages[args[0]] = w.Now
	default:
		return w.unknown("the script %s", script)
	}
	return plan.Result{}
}

func (h *Host) has(file string) bool {
	_, ok := h.Files[file]
	return ok
}

func isWithin(name, top string) bool { return name == top || strings.HasPrefix(name, top+"/") }

// gsGuc edits postgresql.conf. On a running server, every fourth call coincides with a reload, and fails.
func (h *Host) gsGuc(args []string) plan.Result {
	h.gucCalls++
	if h.Runs && h.gucCalls%4 == 1 {
		return failed(1, fmt.Sprintf("could not lock file or directory %q\n"+
			"HINT: This is transient error, as gaussdb is reading the configuration file.\n\n"+
			"Total instances: 1. Failed instances: 1.\nFailed instance information:\n    [%s]    [%s]\n\nFailure to perform gs_guc!",
			confPath+".lock", h.Name, confPath))
	}
	for i, arg := range args {
		if arg != "-c" {
			continue
		}
		name, value, sets := strings.Cut(args[i+1], "=")
		var kept []string
		for line := range strings.Lines(h.Files[confPath]) {
			if !strings.HasPrefix(line, name+" ") {
				kept = append(kept, line)
			}
		}
		if sets {
			kept = append(kept, name+" = "+value+"\n")
		}
		h.Files[confPath] = strings.Join(kept, "")
	}
	return printed("Success to perform gs_guc!\n")
}

// setting returns a value of postgresql.conf, and whether it is set.
func (h *Host) setting(name string) (string, bool) {
	set, ok := conf.Parse(confPath, h.Files[confPath]).Get(name)
	return set.Value, ok
}

// hasChannelTo reports whether postgresql.conf names another machine as a remote host.
func (h *Host) hasChannelTo(other *Host) bool {
	return strings.Contains(h.Files[confPath], "remotehost="+other.Address+" ")
}

// accessRules returns the server's pg_hba.conf. Every command needs it, so it is parsed only after a change.
func (h *Host) accessRules() *conf.HBA {
	if text := h.Files[hbaPath]; h.hba == nil || text != h.hbaText {
		h.hba, h.hbaText = conf.ParseHBA(hbaPath, text), text
	}
	return h.hba
}

// trusts reports whether the operating system user of another machine may connect, as some builds require.
func (h *Host) trusts(other *Host) bool {
	rules := strings.Join(strings.Fields(h.Files[hbaPath]), " ")
	return strings.Contains(rules, "host all omm "+other.Address+"/32 trust")
}
