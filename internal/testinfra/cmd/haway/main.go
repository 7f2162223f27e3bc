// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command haway measures how much of package ha is involved in a failover or switchover. It runs
// three members with simulated servers, and counts the functions executed from the primary's
// failure (or the call to Admin.Switchover) until another member is promoted. With -v it also lists
// the functions.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/coverage"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

func main() {
	list := flag.Bool("v", false, "list the functions")
	way := flag.String("way", "", "run one way, failover or switchover, and write its counters to the folder that is the argument")
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	var err error
	if *way != "" {
		err = run(ctx, *way == "failover", flag.Arg(0))
	} else {
		err = count(ctx, ".", *list, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "haway:", err)
		os.Exit(1)
	}
}

// count builds this program with coverage counters in package ha, and runs each scenario with it.
// root is the repository's root.
func count(ctx context.Context, root string, list bool, w io.Writer) error {
	dir, err := os.MkdirTemp("", "haway")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "haway")
	build := exec.CommandContext(ctx, "go", "build", "-o", program, "-covermode=atomic", "-coverpkg=./ha,./internal/testinfra/cmd/haway", "./internal/testinfra/cmd/haway")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build with counters: %w: %s", err, out)
	}
	for _, way := range []string{"failover", "switchover"} {
		counters := filepath.Join(dir, way)
		if err := os.Mkdir(counters, 0o700); err != nil {
			return err
		}
		cmd := exec.CommandContext(ctx, program, "-way", way, counters)
		cmd.Env = append(os.Environ(), "GOCOVERDIR="+dir) // receives the counters that are written at exit
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", way, err, out)
		}
		out, err := exec.CommandContext(ctx, "go", "tool", "covdata", "func", "-i="+counters).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: read counters: %w: %s", way, err, out)
		}
		files, functions := map[string]bool{}, 0
		for _, m := range function.FindAllStringSubmatch(string(out), -1) {
			if m[3] == "0.0" {
				continue
			}
			files[m[1]] = true
			functions++
			if list {
				fmt.Fprintf(w, "%s\t%s\t%s\n", way, m[1], m[2])
			}
		}
		fmt.Fprintf(w, "%s: %d functions in %d files\n", way, functions, len(files))
	}
	return nil
}

// function matches a function's line in the output of "go tool covdata func".
var function = regexp.MustCompile(`(?m)^\S*/ha/([^/]+\.go):\d+:\s+(\S+)\s+([\d.]+)%$`) // read-only

// run changes the primary of a cluster and writes the coverage counters for that period.
func run(ctx context.Context, failover bool, dir string) error {
	store, servers := memory.New(), hatest.NewServers()
	admin, promoted := ha.NewAdmin(store, "c1", "haway"), make(chan error, 1)
	nodes, lines, begun := map[ha.MemberID]*ha.Node{}, map[ha.MemberID]*line{}, &atomic.Bool{}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		s := servers.Server(name)
		lines[name] = &line{Store: store}
		n, err := ha.Start(ctx, ha.Config{
			Cluster: "c1", Name: name, Address: s.Address(), Store: lines[name], Settings: ha.Settings{Durability: ha.Durability{K: 1}},
			Engine: engine{s, func() {
				if begun.CompareAndSwap(true, false) {
					promoted <- coverage.WriteCountersDir(dir)
				}
			}},
		})
		if err != nil {
			return err
		}
		nodes[name] = n
	}
	primary, err := settled(ctx, admin)
	if err != nil {
		return err
	}
	if failover { // both the primary's manager and its server fail
		lines[primary].cut.Store(true)
		servers.Server(primary).Kill()
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_ = nodes[primary].Close(ended)
	}
	if err := errors.Join(coverage.WriteMetaDir(dir), coverage.ClearCounters()); err != nil {
		return err
	}
	begun.Store(true)
	if !failover {
		if _, err := admin.Switchover(ctx, ""); err != nil {
			return err
		}
	}
	select {
	case err := <-promoted:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// settled waits until the cluster has a primary with two streaming standbys.
func settled(ctx context.Context, admin *ha.Admin) (ha.MemberID, error) {
	for {
		s, err := admin.Status(ctx)
		if err != nil {
			return "", err
		}
		streams := 0
		for _, m := range s.Members {
			if m.Status.Streaming && m.Status.Upstream == s.Primary {
				streams++
			}
		}
		if s.Writable && s.Reign.Promoted && streams == 2 {
			return s.Primary, nil
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// line is a manager's connection to the store.
type line struct {
	dcs.Store
	cut atomic.Bool
}

// Commit fails if the connection is cut.
func (l *line) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if l.cut.Load() {
		return 0, &dcs.UnavailableError{Op: "commit", Cause: errors.New("cut off")}
	}
	return l.Store.Commit(ctx, txn)
}

// Revoke fails if the connection is cut.
func (l *line) Revoke(ctx context.Context, id dcs.LeaseID) error {
	if l.cut.Load() {
		return &dcs.UnavailableError{Op: "revoke", Cause: errors.New("cut off")}
	}
	return l.Store.Revoke(ctx, id)
}

// engine reports when its server is promoted.
type engine struct {
	*hatest.Server
	promotes func()
}

// Promote makes the server the primary.
func (e engine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	e.promotes()
	return e.Server.Promote(ctx, spec)
}
