// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command gausskit inspects and operates openGauss and PostgreSQL clusters, runs a cluster member,
// and checks openGauss configuration files. docs/reference/command.md lists its subcommands.
package main

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/plan"
)

func main() {
	// These calls must come first. They do not return in a helper process.
	helpers := member.Helpers{Guard: guard.Helper(), Store: embedded.Helper(), Archiver: member.ArchiveHelper()}
	p := &program{
		helpers: helpers, in: os.Stdin, out: os.Stdout, errOut: os.Stderr, env: os.Getenv, screen: screenOf(os.Stdin, os.Stdout),
		open: openEtcd,
	}
	os.Exit(p.run(context.Background(), os.Args[1:]))
}

// store is a connection to the coordination store, open for the duration of a command.
type store interface {
	dcs.Store
	io.Closer
}

func openEtcd(ctx context.Context, cfg etcd.Config) (store, error) {
	s, err := etcd.Open(ctx, cfg)
	if err != nil {
		return nil, err // returning s would put a nil *etcd.Store into a non-nil interface
	}
	return s, nil
}

// program holds what all commands share. Tests replace its dependencies. Each group of commands has a type that
// embeds it, and holds the group's flags.
type program struct {
	helpers member.Helpers // starts the child processes of gausskit member
	in      io.Reader
	out     io.Writer
	errOut  io.Writer
	env     func(string) string
	screen  screen
	open    func(context.Context, etcd.Config) (store, error)
	exec    plan.Executor   // runs programs on the hosts of openGauss clusters; nil means ssh
	hosts   agent.Transport // reaches the hosts of a cluster file; nil means ssh
	options options
	etcd    etcd.Config   // connection settings for the store, set by program.find
	lines   *bufio.Reader // the user's input, buffered from the program's standard input

	embedded   *member.Config // set by program.find if the member file configures an embedded store
	rootCert   string         // set by program.find to tls.ca if the member file belongs to the selected cluster
	memberFile *member.Config // set by program.find under the same condition
}

// run executes a command line and returns the exit code.
func (p *program) run(ctx context.Context, args []string) int {
	p.lines = bufio.NewReader(p.in)
	root := p.root()
	root.SetArgs(args)
	root.SetIn(p.in)
	root.SetOut(p.out)
	root.SetErr(p.errOut)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil {
		p.printError(cmd, err)
	}
	return int(codeOf(err))
}

// interruptible returns a context that the first termination signal cancels. gausskit member does
// not use it, because it handles signals itself.
func interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
}
