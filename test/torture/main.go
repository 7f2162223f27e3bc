// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/test/testbed"
)

// Exit statuses.
const (
	exitGood  = 0
	exitBad   = 1
	exitUsage = 2
)

func main() {
	embedded.Helper() // does not return if this process is a store node
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// options holds the parameters of a run.
type options struct {
	seed     uint64
	duration time.Duration
	kinds    []kind
	engine   engine
	settings ha.Settings
	logs     string             // directory for the event log and the logs of a failed run; empty for none
	calm     *calm              // if set, inject pauses and packet loss instead of random faults
	script   func(*stage) error // if set, runs instead of random faults
	embedded control.Launcher   // nil for an external etcd
	bare     bool               // run the servers without guards
}

// settingsOf returns the cluster's settings. They differ from the defaults in three ways: one
// standby must have each acknowledged commit, frequent failovers do not pause automatic failover,
// and standbys query the primary directly before they suspect that it has failed.
func settingsOf(quorum bool) ha.Settings {
	return ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}, FailoverLimit: -1, AskPrimary: quorum}
}

// run implements main. It cleans up before it returns the exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	fs := flag.NewFlagSet("torture", flag.ContinueOnError)
	fs.SetOutput(stderr)
	duration := fs.Duration("duration", 10*time.Minute, "how long faults are done")
	seed := fs.Uint64("seed", 0, "decides all faults; 0 takes one from the clock")
	faults := fs.String("faults", "", "kinds of faults, separated by commas; empty for all")
	servers := fs.String("engine", "postgres", "postgres or opengauss; opengauss is that of $GAUSSHOME, or simulated")
	mode := fs.String("mode", "lease", "lease or quorum")
	store := fs.String("store", "etcd", "etcd or embedded; the nodes of the embedded store are victims too")
	calmly := fs.Bool("calm", false, "lose a fifth of all packets, pause each part for 1.5 s, and demand that no term ends; settings of ha.Balanced")
	defaults := fs.Bool("defaults", false, "with -calm: use the default settings, pauses of 0.4 s and no packet loss")
	quiet := fs.Bool("q", false, "print the table only")
	logs := fs.String("logs", "", "directory for the story and all logs of a run that went wrong; default one in the temporary directory")
	if err := fs.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return exitGood
		}
		return exitUsage
	}
	kinds, err := parseKinds(*faults)
	if err != nil {
		fmt.Fprintln(stderr, "torture:", err)
		return exitUsage
	}
	if *mode != "lease" && *mode != "quorum" {
		fmt.Fprintf(stderr, "torture: -mode %q: want lease or quorum\n", *mode)
		return exitUsage
	}
	if *store != "embedded" && (*store != "etcd" || slices.Min(kinds) >= killStore) {
		fmt.Fprintf(stderr, "torture: -store %q: want etcd or embedded, and embedded for faults of store nodes\n", *store)
		return exitUsage
	}
	eng, err := parseEngine(*servers)
	if err != nil {
		fmt.Fprintln(stderr, "torture:", err)
		return exitUsage
	}
	if *seed == 0 {
		*seed = uint64(time.Now().UnixNano()) % 1_000_000
	}
	if *logs == "" {
		*logs = filepath.Join(os.TempDir(), fmt.Sprintf("torture-%d", *seed))
	}
	live := stdout
	if *quiet {
		live = io.Discard
	}
	opts := options{seed: *seed, duration: *duration, kinds: kinds, engine: eng, settings: settingsOf(*mode == "quorum"), logs: *logs}
	again := ""
	if *calmly {
		opts.settings, opts.calm = calmSettings(*mode == "quorum"), &calm{pause: balancedPause, losses: time.Minute, rest: 8 * time.Second}
		again = " -calm"
		if *defaults {
			opts.settings, opts.calm = ha.Settings{Durability: opts.settings.Durability}, &calm{pause: defaultPause, rest: 4 * time.Second}
			again += " -defaults"
		}
	}
	if *store == "embedded" {
		opts.embedded, again = embedded.Helper(), again+" -store embedded"
	}
	r, err := torture(ctx, opts, live)
	switch {
	case errors.Is(err, postgres.ErrNoPostgres):
		fmt.Fprintln(stdout, "torture: nothing done:", err)
		return exitGood
	case r == nil:
		fmt.Fprintln(stderr, "torture:", err)
		return exitBad
	}
	r.print(stdout)
	if !r.Good {
		fmt.Fprintf(stdout, "story and logs: %s\nagain: -engine %s -mode %s -seed %d -duration %v%s\n", *logs, eng, *mode, *seed, *duration, again)
		return exitBad
	}
	return exitGood
}
