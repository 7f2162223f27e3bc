// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const demoMembers = 3

// demoCommand is "gausskit demo".
type demoCommand struct {
	*program

	failover, simulated bool
}

func (p *demoCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a cluster of three members in a temporary directory, until Ctrl-C",
		Long: "Run three members with the embedded store in a temporary directory, on loopback. They use openGauss if GAUSSHOME is\n" +
			"set, and PostgreSQL otherwise. A manager that exits is restarted, as systemd would do. Ctrl-C stops the cluster\n" +
			"and deletes the directory. If no database is installed, the servers are simulated. Nothing is downloaded.",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
			defer stop()
			// SIGPIPE must not kill the demo before it has stopped its cluster. It is no reason to stop either, because a
			// lost connection to the store raises it too.
			brokenPipes := make(chan os.Signal, 1)
			signal.Notify(brokenPipes, syscall.SIGPIPE)
			defer signal.Stop(brokenPipes)
			p.out = watchedWriter{p.out, stop}
			if p.simulated {
				return unlessInterrupted(ctx, p.runSimulatedDemo(ctx, p.failover))
			}
			d, err := newDemo(ctx, p.env("GAUSSHOME"), p.failover)
			if errors.Is(err, postgres.ErrNoPostgres) {
				fmt.Fprintln(p.out, "Neither PostgreSQL nor openGauss was found.")
				return unlessInterrupted(ctx, p.runSimulatedDemo(ctx, p.failover))
			} else if err != nil {
				return err
			}
			return errors.Join(unlessInterrupted(ctx, p.runDemo(ctx, d)), d.remove())
		},
	}
	cmd.Flags().BoolVar(&p.failover, "failover", false, "kill the primary's server, check that the failover loses no row, and exit")
	cmd.Flags().BoolVar(&p.simulated, "simulated", false, "simulate the servers even if a database is installed")
	return cmd
}

// watchedWriter calls a function when a write fails.
type watchedWriter struct {
	io.Writer
	failed func()
}

func (w watchedWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if err != nil {
		w.failed()
	}
	return n, err
}

// unlessInterrupted drops the error after Ctrl-C, which is the normal way to stop a demo.
func unlessInterrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// demo is a cluster in a temporary directory.
type demo struct {
	program, dir    string
	engine          member.EngineKind
	programs        string // where the database software is installed
	password, token string // the demo role's password, and the status page's token
	failover        bool   // show a failover and exit
	// The ports of each member:
	database, store, http []int
}

func newDemo(ctx context.Context, gaussHome string, failover bool) (_ *demo, err error) {
	// openGauss requires three kinds of characters in a password.
	d := &demo{engine: member.OpenGauss, programs: gaussHome, password: "Demo_1" + rand.Text()[:10], token: rand.Text(), failover: failover}
	if gaussHome == "" {
		bin, err := postgres.FindBinaries(ctx)
		if err != nil {
			return nil, err
		}
		d.engine, d.programs = member.PostgreSQL, bin.Dir
	}
	var errs [4]error
	d.program, errs[0] = os.Executable()
	d.database, errs[1] = freeport.Take(demoMembers, 1, 4, 5) // openGauss also uses port+1, port+4 and port+5
	d.store, errs[2] = freeport.Take(demoMembers, 1, 2)
	d.http, errs[3] = freeport.Take(demoMembers)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	if d.dir, err = os.MkdirTemp("", "gausskit-demo-"); err != nil {
		return nil, err
	}
	if err := d.writeFiles(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(d.dir))
	}
	return d, nil
}

func (d *demo) path(i int, suffix string) string {
	return filepath.Join(d.dir, fmt.Sprintf("m%d%s", i+1, suffix))
}

const demoFile = `cluster: demo
name: m%d
address: 127.0.0.1:%d
dataDir: %q
engine: %s
store: {embedded: {peers: [%s]}}
replication: {password: {file: %q}, peers: [%s]}
server: {programs: %q, access: [host demo demo 127.0.0.1/32 %s]}
settings: {durability: {k: 1, quorum: true}, failoverLimit: -1%s}
setup:
  roles: [{name: demo, password: {file: %q}}]
  databases: [{name: demo, owner: demo}]
http: {listen: "127.0.0.1:%d", openRead: true, clients: [{name: demo, token: {file: %q}}]}
`

func (d *demo) writeFiles() error {
	errs := []error{os.Chmod(d.dir, 0o755)} // if the demo runs as root, the servers run as another user
	write := func(path, text string) string {
		errs = append(errs, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	replication := write(filepath.Join(d.dir, "replication-password"), "Demo_1"+rand.Text()[:20])
	password, token := write(filepath.Join(d.dir, "password"), d.password), write(filepath.Join(d.dir, "token"), d.token)
	settings := ""
	if d.failover { // by default, so small a database would be restarted in place
		settings = ", restartLimit: -1ns"
	}
	for i := range demoMembers {
		var nodes, servers []string
		method := "scram-sha-256"
		for j := range demoMembers {
			nodes = append(nodes, fmt.Sprintf(`"m%d=127.0.0.1:%d"`, j+1, d.store[j]))
			if d.engine == member.OpenGauss && j != i {
				method, servers = "sha256", append(servers, fmt.Sprintf(`{name: m%d, address: "127.0.0.1:%d"}`, j+1, d.database[j]))
			}
		}
		write(d.path(i, ".yaml"), fmt.Sprintf(demoFile, i+1, d.database[i], d.path(i, ""), d.engine, strings.Join(nodes, ", "),
			replication, strings.Join(servers, ", "), d.programs, method, settings, password, d.http[i], token))
	}
	return errors.Join(errs...)
}

func (p *demoCommand) runDemo(ctx context.Context, d *demo) error {
	fmt.Fprintf(p.out, "Starting three members with %s in %s ...\n", d.engine, plain(d.dir))
	ctx, fail := context.WithCancelCause(ctx)
	var managers sync.WaitGroup
	defer managers.Wait()
	defer fail(nil)
	for i := range demoMembers {
		managers.Go(func() { fail(d.supervise(ctx, i)) })
	}
	cfg, err := member.Load(d.path(0, ".yaml"))
	if err != nil {
		return err
	}
	store, err := member.OpenStore(&cfg, nil)
	if err != nil {
		return err
	}
	defer store.Close()
	defer fmt.Fprintln(p.out, "\nStopping the cluster and deleting its directory ...")
	admin := ha.NewAdmin(store, cfg.Cluster, "demo")
	primary, err := awaitDemo(ctx, admin, "the cluster to start", demoReady)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w; the log of m1 ends with:\n%s", err, d.logTail(0))
	} else if err != nil {
		return err
	}
	if d.failover {
		_, err := p.showFailover(ctx, admin, d, primary)
		return err
	}
	fmt.Fprint(p.out, d.instructions(primary))
	return p.showPrimaries(ctx, admin, primary)
}

const demoInstructions = `
The cluster is running, and %[1]s is primary.

  Connection string  %[2]s
  Page               http://127.0.0.1:%[3]d/  (token for its actions: %[4]s)
  Member files, logs %[5]s

Try these in another terminal, after: export GAUSSKIT_CONFIG=%[6]s

  1. Write a row     %[7]s -c 'create table t as select now()'
  2. Watch           %[8]s watch
  3. Crash %[1]s        kill -9 $(head -1 %[9]s)
  4. Switch over     %[8]s switchover
  5. Look back       %[8]s history

Ctrl-C stops the cluster and deletes the directory.
`

func (d *demo) instructions(primary ha.MemberID) string {
	var hosts []string
	for _, port := range d.database {
		hosts = append(hosts, "127.0.0.1:"+strconv.Itoa(port))
	}
	url := fmt.Sprintf("postgresql://demo:%s@%s/demo?target_session_attrs=read-write", d.password, strings.Join(hosts, ","))
	client := shellWord(filepath.Join(d.programs, "psql")) + " " + shellWord(url)
	if d.engine == member.OpenGauss {
		client = shellWord(filepath.Join(d.programs, "bin", "gsql")) + " -d " + shellWord(url)
	}
	return fmt.Sprintf(demoInstructions, primary, url, d.http[0], d.token, d.dir, shellWord(d.path(0, ".yaml")), client, shellWord(d.program),
		shellWord(filepath.Join(d.dir, string(primary), "postmaster.pid")))
}

// shellWord quotes a word for the shell if necessary.
func shellWord(text string) string {
	if strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789/._-") == "" {
		return text
	}
	return quote.Shell(text)
}

// supervise runs a manager until ctx ends, and restarts it unless it exits with an error.
func (d *demo) supervise(ctx context.Context, i int) error {
	log, err := os.OpenFile(d.path(i, ".log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	for ctx.Err() == nil {
		cmd := exec.CommandContext(ctx, d.program, "member", "-c", d.path(i, ".yaml"))
		cmd.Stdout = log
		cmd.Stderr = log
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		// Send two signals so that the manager stops without a switchover. All members are
		// stopping, so none could take over.
		cmd.Cancel = func() error {
			return errors.Join(cmd.Process.Signal(syscall.SIGTERM), cmd.Process.Signal(os.Interrupt))
		}
		cmd.WaitDelay = 20 * time.Second
		err := cmd.Run()
		killed := cmd.ProcessState != nil && !cmd.ProcessState.Exited()
		if err != nil && !killed && ctx.Err() == nil {
			return fmt.Errorf("member m%d failed (%w); its log ends with:\n%s", i+1, err, d.logTail(i))
		}
		wait.For(ctx, 3*time.Second)
	}
	return nil
}

func (d *demo) logTail(i int) string {
	text, _ := os.ReadFile(d.path(i, ".log")) // the log is only quoted in a message, so a read error is harmless
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}

// remove kills the processes that have outlived their manager, and deletes the directory.
func (d *demo) remove() error {
	for i := range demoMembers {
		if pid, _ := embedded.ProcessID(d.path(i, ".store")); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the process may already have exited
		}
		_ = d.signalServer(demoName(i), syscall.SIGQUIT) // normally the server has stopped
	}
	err := os.RemoveAll(d.dir)
	for try := 0; err != nil && try < 20; try++ { // an exiting server still creates files
		time.Sleep(100 * time.Millisecond)
		err = os.RemoveAll(d.dir)
	}
	return err
}
