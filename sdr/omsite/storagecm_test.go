// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package omsite_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// realCM simulates CM for a site that has real servers. Its agents restart stopped servers in the
// run mode that the agents last read. Its "cm_ctl stop" ignores the requested shutdown mode and
// stops all nodes concurrently. On each node, it stops the database with gs_ctl and then kills
// dssserver with SIGKILL.
type realCM struct {
	there
	// If listsOnly is true, this simulated CM provides the instance list but does not run the
	// servers.
	listsOnly atomic.Bool

	t     *testing.T
	nodes []storageNode
	dss   *cmagent.Group
	dms   *cmagent.Group

	mu      sync.Mutex        // one command at a time
	written map[string]string // ss_double_cluster_mode as written, keyed by the host and "--agent" or "--server"
	modes   sync.Map          // the run mode that each host's agent has read
	agents  []*cmagent.Agent
	end     []func() // functions that stop the agents; nil while CM is not running
	watches func()   // stops monitoring the servers
}

func newRealCM(s *storageSite) *realCM {
	s.t.Helper()
	cm := &realCM{there: there{}, t: s.t, nodes: s.nodes, written: map[string]string{}}
	for _, n := range s.nodes {
		cm.there[n.Host] = n.enter
	}
	store := memory.New()
	s.t.Cleanup(func() { _ = store.Close() })
	var err, err2 error
	cm.dss, err = cmagent.NewGroup(store, s.pool.Name, cmagent.ResourceDSS)
	cm.dms, err2 = cmagent.NewGroup(store, s.pool.Name, cmagent.ResourceDMS)
	if err := errors.Join(err, err2); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		cm.ctl(context.Background(), "stop")
		for i, n := range cm.nodes {
			cm.kill(i, "gaussdb", "dssserver")
			if s.t.Failed() {
				cm.logs(n)
			}
		}
	})
	return cm
}

// logs prints the tail of each server log on a node.
func (cm *realCM) logs(n storageNode) {
	files, _ := filepath.Glob(filepath.Join(n.run, "*.log"))
	for _, name := range files {
		if text, err := os.ReadFile(name); err == nil {
			cm.t.Logf("%s:\n%s", name, text[max(0, len(text)-3000):])
		}
	}
}

// Run implements [plan.Executor].
func (cm *realCM) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	asks := len(c.Args) > 2 && strings.Contains(c.Args[2], "exec cm_ctl query")
	switch {
	case asks && cm.listsOnly.Load():
		const notThere = 9
		return plan.Result{Exit: notThere}, nil
	case asks:
		return out(cm.ctl(ctx, "query")), nil
	case c.Args[len(c.Args)-1] == "pssh": // the stand-in does not need pssh
		return plan.Result{}, nil
	case len(c.Args) > 5 && strings.Contains(c.Args[2], "--param"): // one node's parameters
		return out(cm.parameters(host, c.Args[4:]...)), nil
	case len(c.Args) > 2 && strings.Contains(c.Args[2], "cm_resource.json"): // there is no virtual IP address
		return plan.Result{}, nil
	case c.Args[0] == "cm_ctl":
		return out(cm.ctl(ctx, c.Args[1:]...)), nil
	}
	return cm.there.Run(ctx, host, c)
}

func out(text string) plan.Result { return plan.Result{Stdout: []byte(text)} }

// parameters imitates "cm_ctl ACTION --param PART" for one node.
func (cm *realCM) parameters(host string, args ...string) string {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	const param = "ss_double_cluster_mode"
	switch args[0] {
	case "set":
		cm.written[host+args[1]] = strings.TrimPrefix(args[3], param+"=")
	case "reload":
		cm.modes.Store(host, cm.written[host+"--agent"])
	}
	return fmt.Sprintf("\n[conf of node]\n%s = %s\n", param, cmp.Or(cm.written[host+args[1]], "0"))
}

// ctl imitates the parts of cm_ctl that sites use.
func (cm *realCM) ctl(ctx context.Context, args ...string) string {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	switch args[0] {
	case "query":
		if cm.end == nil {
			return "cm_ctl: can't connect to cm_server.\nMaybe cm_server is not running, or timeout expired. Please try again.\n"
		}
		return "[   Cluster State   ]\n\ncluster_state   : Normal\n"
	case "start":
		if cm.end == nil {
			for _, n := range cm.nodes {
				cm.modes.Store(n.Host, cm.written[n.Host+"--agent"])
			}
			cm.start()
		}
	case "stop":
		if cm.end != nil {
			cm.stop(ctx)
		}
	default:
		cm.t.Errorf("cm_ctl %v", args)
	}
	return ""
}

func (cm *realCM) locals(i int) []cmagent.Local {
	return []cmagent.Local{{Group: cm.dss, ID: uint32(i)}, {Group: cm.dms, ID: uint32(i) + cmagent.DMSOffset}}
}

func (cm *realCM) admitStorage(ctx context.Context, i int) {
	cm.must(cm.dss.Admit(ctx, cmagent.Instance{Node: uint32(i) + 1, CMInstance: 20001 + uint32(i), ID: uint32(i), Status: cmagent.StatusOnline}))
}

func (cm *realCM) must(err error) {
	if err != nil {
		cm.t.Error(err)
	}
}

// gone verifies that a node's servers have exited.
func (cm *realCM) gone(i int, programs ...string) func(context.Context) error {
	return func(context.Context) error {
		for _, p := range programs {
			if pids := cm.pids(i, p); len(pids) > 0 {
				return fmt.Errorf("%s runs: %v", p, pids)
			}
		}
		return nil
	}
}

func (cm *realCM) start() {
	ctx := context.Background()
	cm.agents, cm.end = nil, []func(){}
	for i, n := range cm.nodes {
		cm.must(cm.dms.Expel(ctx, uint32(i)+cmagent.DMSOffset, cm.gone(i, "gaussdb")))
		cm.must(cm.dss.Expel(ctx, uint32(i), cm.gone(i, "gaussdb")))
		cm.admitStorage(ctx, i)
		path := cmagent.SocketPath(n.home)
		agent, err := cmagent.Listen(cmagent.Config{Path: path, Instances: cm.locals(i)})
		if err != nil {
			cm.t.Error(err)
			return
		}
		cm.must(os.Chmod(path, 0o777))
		serving, stop := context.WithCancel(ctx)
		served := make(chan error, 1)
		go func() { served <- agent.Serve(serving) }()
		cm.agents = append(cm.agents, agent)
		cm.end = append(cm.end, func() {
			stop()
			cm.must(<-served)
		})
	}
	watching, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	for i := range cm.nodes {
		all.Go(func() {
			const interval = time.Second
			tick := time.NewTicker(interval)
			defer tick.Stop()
			for watching.Err() == nil {
				cm.look(watching, i)
				select {
				case <-tick.C:
				case <-watching.Done():
				}
			}
		})
	}
	cm.watches = func() {
		stop()
		all.Wait()
	}
}

// look starts the stopped servers of a node, and maintains the instance lists.
func (cm *realCM) look(ctx context.Context, i int) {
	ending := ctx
	ctx = context.WithoutCancel(ctx)
	n, member := cm.nodes[i], uint32(i)+cmagent.DMSOffset
	storage, database := len(cm.pids(i, "dssserver")) > 0, len(cm.pids(i, "gaussdb")) > 0
	if !storage && !cm.listsOnly.Load() {
		cm.kill(i, "gaussdb")
		database = false
	}
	if !database {
		cm.must(cm.dms.Expel(ctx, member, cm.gone(i, "gaussdb")))
	}
	if owner, code, _ := cm.dss.Owner(ctx, cmagent.LockDSS); !storage && code == cmagent.CodeDone && owner == uint32(i) {
		_ = cm.dss.Expel(ctx, owner, cm.gone(i, "dssserver")) // can fail if dssserver has just started, which it does before the database
		cm.admitStorage(ctx, i)
	}
	if cm.listsOnly.Load() && !(storage && database) {
		return
	}
	if !storage {
		cm.free(ending, n, "dssserver", "-D", n.DSSHome)
		return
	}
	if !database {
		if _, err := os.Stat(dss.SocketPath(n.DSSHome)); err != nil {
			return
		}
		args := []string{"gaussdb", "-D", n.DataDir}
		double, _ := cm.modes.Load(n.Host)
		if mode := map[any]string{"1": "cluster_primary", "2": "cluster_standby"}[double]; mode != "" {
			args = append(args, "-z", mode)
		}
		cm.free(ending, n, args...)
		return
	}
	for _, c := range cm.agents[i].Clients() {
		if c.Resource == cmagent.ResourceDMS { // a reform must not begin until the database has connected to the agent
			cm.must(cm.dms.Admit(ctx, cmagent.Instance{Node: uint32(i) + 1, CMInstance: 6001 + uint32(i), ID: member, Status: cmagent.StatusOnline}))
		}
	}
}

// free starts a detached program.
func (cm *realCM) free(ctx context.Context, n storageNode, args ...string) {
	if ctx.Err() != nil {
		return
	}
	cm.t.Logf("%s CM starts %s: %v", time.Now().Format(time.TimeOnly), n.Host, args)
	const script = `log=$1; shift; setsid "$@" >>"$log" 2>&1 </dev/null &`
	r, err := cm.there.Run(context.Background(), n.Host, plan.Command{Env: n.env, Args: append([]string{"sh", "-c", script, "sh", filepath.Join(n.run, args[0]+".log")}, args...)})
	if err != nil || r.Exit != 0 {
		cm.t.Errorf("command %v failed: %v %s", args, err, r.Stderr)
	}
	testkit.Poll(time.Second, func() bool { return len(cm.pids(n.id, args[0])) > 0 }) // the shell exits before the program appears
}

func (cm *realCM) stop(ctx context.Context) {
	cm.watches()
	var all sync.WaitGroup
	for i, n := range cm.nodes {
		all.Go(func() {
			const limit = 2 * time.Minute // the time_out setting of the CM resource
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
			defer cancel()
			began := time.Now()
			r, err := cm.there.Run(ctx, n.Host, plan.Command{Env: n.env, Args: []string{"gs_ctl", "stop", "-D", n.DataDir}})
			cm.t.Logf("%s CM has stopped %s after %v: %d %v %s", time.Now().Format(time.TimeOnly), n.Host, time.Since(began).Round(time.Millisecond), r.Exit, err, bytes.TrimSpace(r.Stdout))
			cm.kill(i, "gaussdb")
			if s, err := cm.dms.Load(ctx); err == nil && s.Instance(uint32(i)+cmagent.DMSOffset) != nil {
				cm.must(cm.dms.Report(ctx, uint32(i)+cmagent.DMSOffset, cmagent.StatusOffline))
			}
			cm.kill(i, "dssserver")
		})
	}
	all.Wait()
	for _, end := range cm.end {
		end()
	}
	cm.end = nil
}

// pids finds the processes of a node's server by their arguments, as CM's scripts do.
func (cm *realCM) pids(i int, program string) (all []int) {
	dir := map[string]string{"gaussdb": cm.nodes[i].DataDir, "dssserver": cm.nodes[i].DSSHome}[program]
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, name := range files {
		text, _ := os.ReadFile(name)
		args := strings.Split(string(text), "\x00")
		if len(args) > 2 && filepath.Base(args[0]) == program && args[1] == "-D" && args[2] == dir {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			cm.must(err)
			all = append(all, pid)
		}
	}
	return all
}

// kill kills a node's servers and waits for them to exit.
func (cm *realCM) kill(i int, programs ...string) {
	for _, p := range programs {
		if !testkit.Poll(time.Minute, func() bool {
			pids := cm.pids(i, p)
			for _, pid := range pids {
				if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
					cm.t.Error(err)
				}
			}
			return len(pids) == 0
		}) {
			cm.t.Errorf("%s of %s does not end", p, cm.nodes[i].Host)
		}
	}
}
