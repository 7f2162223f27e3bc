// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sshexec runs the programs of a plan on other machines over SSH, without the ssh command.
// All steps on a machine share one connection, so a plan with many short commands logs in only
// once.
//
//	exec, err := sshexec.New(sshexec.Config{
//		User:       "omm",
//		KnownHosts: []string{"/home/omm/.ssh/known_hosts"},
//		Agent:      os.Getenv("SSH_AUTH_SOCK"),
//	})
//	if err != nil {
//		return err
//	}
//	defer exec.Close()
//	err = (&plan.Runner{Plan: p, Exec: exec, Store: store, Parallel: 8}).Run(ctx)
//
// The host of a step is a name or an address. It can include a user and a port that override those
// of the [Config], as in "root@n1:2222". A step without a host runs on this machine.
//
// # Promised
//
// Nothing is sent to a machine whose host key is unknown or has changed. A program's standard
// input, which carries secrets, never appears in an argument list. An error means that the program
// did not run, or that its outcome is unknown ([ErrBroken]).
//
// # Not promised
//
// The package does not read ~/.ssh/config. For jump hosts and similar setups, use [plan.SSH] or
// dial through them with [Config].Dial. When its context is done, a program is sent SIGKILL, but
// its exit is not confirmed. The remote user's shell must be a POSIX shell.
package sshexec
