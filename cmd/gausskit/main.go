// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command gausskit shows and directs clusters of openGauss and PostgreSQL servers, runs a
// member of one, and checks openGauss's configuration files. docs/command.md has all of
// its commands.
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
	"github.com/gausskit/gausskit/plan"
)

func main() {
	helpers := member.Helpers{Guard: guard.Helper(), Store: embedded.Helper()} // first of all: they do not return in their own processes
	p := &program{
		helpers: helpers, in: os.Stdin, out: os.Stdout, errOut: os.Stderr, env: os.Getenv, screen: screenOf(os.Stdin, os.Stdout),
		open: openEtcd,
	}
	os.Exit(p.run(context.Background(), os.Args[1:]))
}

// store is where the managers of a cluster agree, for as long as a command needs it.
type store interface {
	dcs.Store
	io.Closer
}

func openEtcd(ctx context.Context, cfg etcd.Config) (store, error) {
	s, err := etcd.Open(ctx, cfg)
	if err != nil {
		return nil, err // not s: a nil *etcd.Store is no nil store
	}
	return s, nil
}

// program is what the commands need of the world around them.
type program struct {
	helpers member.Helpers // for the command member: how its child processes are started
	in      io.Reader
	out     io.Writer
	errOut  io.Writer
	env     func(string) string
	screen  screen
	open    func(context.Context, etcd.Config) (store, error)
	exec    plan.Executor // runs programs on the machines of openGauss's clusters; nil: ssh
	options options
	etcd    etcd.Config   // see find
	lines   *bufio.Reader // what a person types, from in

	embedded *member.Config // the member file, if it describes an embedded store; see find
}

// run carries out a command line and returns the exit code.
func (p *program) run(ctx context.Context, args []string) int {
	p.lines = bufio.NewReader(p.in)
	root := p.root()
	root.SetArgs(args)
	root.SetIn(p.in)
	root.SetOut(p.out)
	root.SetErr(p.errOut)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil {
		p.complain(cmd, err)
	}
	return int(codeOf(err))
}

// interruptible ends with the first signal that asks the program to end. The command
// member has its own way to end, so this is not for all commands.
func interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
}
