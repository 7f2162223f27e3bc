// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
)

// fake simulates openGauss machines in memory, for tests that kill a process at each of hundreds of
// commands. It behaves like the simulated servers on which TestRelationLifecycle runs the same tasks.
// Replication is instantaneous.
type fake struct {
	t     *testing.T
	hosts map[string]*fakeHost
	now   int           // seconds
	poll  time.Duration // the polling interval
	count int           // number of commands run
	// stop kills the calling process before or after a given command.
	stop   func(count int, args []string) (before, after bool)
	cancel func(error)
	dead   bool
	// fail makes one command fail on its machine.
	fail func(args []string) bool

	array   *fakeArray         // simulated storage array; nil unless the clusters use shared storage
	cm      map[string]*fakeCM // by site; nil without CM
	gone    string             // a machine that does not answer
	clients bool               // if true, a simulated client tries to write to every server before each command
	acked   []string           // the writes that were acknowledged to the client
	noLogin bool               // the operator gives no replication user
	single  bool               // at most one server may accept writes

	password string // the replication user's password, if it is not fakePassword

	// before is a hook that runs before each command and can supply the command's result.
	before func(h *fakeHost, args []string) (plan.Result, bool)
	silent map[string]bool // machines that drop packets: ssh gives up after TCP's timeout
	waited time.Duration   // total time spent waiting for silent machines

	mu sync.Mutex // needed because a long task renews its lock while its commands are running
}

// fakeHost is a machine with one server.
type fakeHost struct {
	site  string
	node  *Node
	files map[string]string
	ages  map[string]int // age of each lock file
	gucs  int            // number of gs_guc calls; used to make some calls coincide with a reload
	dss   fakeDSS        // DSS state; used only for clusters on shared storage
	fakeServer

	hba     *conf.HBA // see accessRules
	hbaText string
}

var errKilled = errors.New("the process was killed")

// Run implements [plan.Executor].
func (w *fake) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	if ctx.Err() != nil {
		return plan.Result{}, context.Cause(ctx)
	}
	if err := w.dropPackets(ctx, host); err != nil {
		return plan.Result{}, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dead {
		return plan.Result{}, errKilled
	}
	for _, e := range c.Env {
		if strings.Contains(e, fakePassword) {
			w.t.Errorf("the password is in the environment of %v", c.Args)
		}
	}
	if strings.Contains(strings.Join(c.Args, " "), fakePassword) {
		w.t.Errorf("the password is an argument of %v", c.Args)
	}
	w.count++
	before, after := false, false
	if w.stop != nil {
		before, after = w.stop(w.count, c.Args)
	}
	if before {
		return plan.Result{}, w.kill()
	}
	h := w.hosts[host]
	w.replicate()
	w.write()
	if host == w.gone {
		return plan.Result{}, errors.New("no route to host")
	}
	if w.fail != nil && w.fail(c.Args) {
		w.fail = nil
		return plan.Result{Exit: 1, Stderr: []byte("no space left on device")}, nil
	}
	if w.before != nil {
		if r, answered := w.before(h, c.Args); answered {
			return r, nil
		}
	}
	r := h.do(w, c)
	w.replicate()
	if after {
		return plan.Result{}, w.kill()
	}
	return r, nil
}

func (w *fake) dropPackets(ctx context.Context, host string) error {
	w.mu.Lock()
	silent := w.silent[host]
	w.mu.Unlock()
	if !silent {
		return nil
	}
	began := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, 127*time.Second, errors.New("connection timed out"))
	defer cancel()
	<-ctx.Done()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waited += time.Since(began)
	return context.Cause(ctx)
}

// isUp reports whether h is reachable from the other machines of its site.
func (w *fake) isUp(h *fakeHost) bool { return h.node.Host != w.gone && !w.silent[h.node.Host] }

func (w *fake) kill() error {
	w.dead = true
	w.cancel(errKilled)
	return errKilled
}

// logIn simulates a login as the replication user.
func (w *fake) logIn(line string) plan.Result {
	if line != cmp.Or(w.password, fakePassword)+"\n" {
		return plan.Result{Exit: 2, Stderr: []byte("gsql: FATAL:  Invalid username/password,login denied.\n")}
	}
	return out("1\n")
}

func out(format string, args ...any) plan.Result {
	return plan.Result{Stdout: fmt.Appendf(nil, format, args...)}
}

func (h *fakeHost) do(w *fake, c plan.Command) plan.Result {
	if w.array != nil {
		if r, ok := h.doDual(w, c); ok {
			return r
		}
	}
	switch name := path.Base(c.Args[0]); name {
	case "sh":
		return h.shell(w, c.Args[2], c.Args[4:], string(c.Stdin))
	case "gsql":
		if !h.runs {
			return plan.Result{Exit: 2, Stderr: []byte("gsql: could not connect to server: No such file or directory\n")}
		}
		if slices.Contains(c.Args, "--pipeline") {
			return w.logIn(string(c.Stdin))
		}
		return h.gsql(w, string(c.Stdin))
	case "gs_ctl":
		return h.gsCtl(w, c.Args[1:])
	case "cm_ctl":
		return w.cm[h.site].ctl(w, h.site, c.Args[1:])
	case "id":
		return out("omm\n")
	case "gs_guc":
		if slices.Contains(c.Args, "cmserver") || slices.Contains(c.Args, "cmagent") {
			return w.cm[h.site].guc(w, h.site, c.Args)
		}
		return h.gsGuc(c.Args[1:])
	default:
		w.t.Errorf("no program %s", name)
		return plan.Result{Exit: 127}
	}
}

// shell imitates the scripts of this package.
func (h *fakeHost) shell(w *fake, script string, args []string, stdin string) plan.Result {
	if script == findCM {
		if w.cm == nil {
			return plan.Result{Exit: notThere}
		}
		r := w.cm[h.site].ctl(w, h.site, []string{"query"})
		if strings.HasSuffix(script, "|| true") {
			r.Exit = 0
		}
		return r
	}
	if script == readResources {
		return out(`{"resources": [{"name": "vip", "resources_type": "VIP", "float_ip": "%s"}]}`, fakeVirtualIP)
	}
	text, there := h.files[args[0]]
	switch script {
	case readFile:
		if !there {
			return plan.Result{Exit: notThere}
		}
		return out("%s", text)
	case writeFile:
		if _, ok := h.files[args[1]]; args[1] != "" && !ok {
			return plan.Result{Exit: notThere}
		}
		h.files[args[0]], h.ages[args[0]] = stdin, w.now
	case replaceFile:
		if sum := sha256.Sum256([]byte(text)); hex.EncodeToString(sum[:]) != args[1] {
			return plan.Result{Exit: notThere}
		}
		h.files[args[0]] = stdin
	case removeFiles:
		for name := range h.files {
			if slices.ContainsFunc(args, func(a string) bool { return name == a || strings.HasPrefix(name, a+"/") }) {
				delete(h.files, name)
			}
		}
	case isMissing:
		for name := range h.files {
			if name == args[0] || strings.HasPrefix(name, args[0]+"/") {
				return plan.Result{Exit: notThere}
			}
		}
	case listLocks:
		r := plan.Result{}
		for name, text := range h.files {
			if strings.HasPrefix(name, args[0]+"/"+args[1]) {
				r.Stdout = fmt.Appendf(r.Stdout, "%d %s %s\n", w.now-h.ages[name], path.Base(name), text)
			}
		}
		return r
	case findProgram:
	case onOwnNode:
		return w.cm[h.site].ctlNode(w, h, args)
	case anyTablespace, listTablespaces:
		if h.spaces != "" {
			return out("%s/pg_location/fast/PG_9.2_201611171_%s\n", args[0], h.spaces)
		}
	case touchFile:
		h.ages[args[0]] = w.now
	case startJob:
		h.job = h.do(w, plan.Command{Args: args[1:]})
		h.files[args[0]+".exit"] = strconv.Itoa(h.job.Exit)
	case askJob:
		return out("%s", h.files[args[0]+".exit"])
	case endJob:
		delete(h.files, args[0]+".exit")
		return out("%s", lastLine(string(h.job.Stderr), string(h.job.Stdout)))
	case buildCascade:
		return h.gsCtl(w, append([]string{"build"}, args...))
	default:
		w.t.Errorf("unknown script %s", script)
	}
	return plan.Result{}
}

func (h *fakeHost) gsGuc(args []string) plan.Result {
	conf := h.node.Dir + "/" + confFile
	if h.gucs++; h.runs && h.gucs%4 == 1 {
		return plan.Result{Exit: 1, Stdout: fmt.Appendf(nil, "could not lock file or directory %q\nHINT: This is transient error, as gaussdb is reading the configuration file.\n\n"+
			"Total instances: 1. Failed instances: 1.\nFailed instance information:\n    [%s]    [%s]\n\nFailure to perform gs_guc!\n", conf+".lock", h.node.Name, conf)}
	}
	for i, a := range args {
		if a != "-c" {
			continue
		}
		name, value, ok := strings.Cut(args[i+1], "=")
		var kept []string
		for line := range strings.Lines(h.files[conf]) {
			if !strings.HasPrefix(line, name+" ") {
				kept = append(kept, line)
			}
		}
		if ok {
			kept = append(kept, name+" = "+value+"\n")
		}
		h.files[conf] = strings.Join(kept, "")
	}
	return out("Success to perform gs_guc!\n")
}
