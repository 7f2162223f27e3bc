// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/network/pgbouncer"
)

// attachPgBouncers makes the proxy pause its PgBouncers, and starts the process that resumes them if the proxy
// dies. Call stop after the proxy has been closed.
func (o *proxyOptions) attachPgBouncers() (stop func(), _ error) {
	self, err := os.Executable()
	guard := exec.Command(self, append([]string{"proxy-guard", "--", o.write}, o.pgBouncers...)...)
	guard.Stderr = os.Stderr
	signals, perr := guard.StdinPipe()
	if err = cmp.Or(err, perr); err != nil {
		return nil, fmt.Errorf("--pgbouncer: cannot create the guard process: %w", err)
	}
	if o.poolers, err = pgbouncer.New(o.pgBouncers, o.write, signals, o.Logger); err != nil {
		return nil, usage(fmt.Errorf("--pgbouncer: %w", err))
	}
	if err := guard.Start(); err != nil {
		return nil, fmt.Errorf("--pgbouncer: cannot start the guard process: %w", err)
	}
	o.Route.Drain = o.poolers.Drain
	return func() {
		o.poolers.Close()
		_, _ = signals.Close(), guard.Wait() // the guard logs its own failures
	}, nil
}

func proxyGuardCommand() *cobra.Command {
	return &cobra.Command{
		Use: "proxy-guard ADDRESS DSN...", Short: "Resume PgBouncer if the proxy dies", Hidden: true, Args: cobra.MinimumNArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			// The guard must outlive the proxy, although both receive the signals of a terminal or of systemd.
			signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
			log, err := member.NewLogger(member.Log{})
			if err != nil {
				return err
			}
			poolers, err := pgbouncer.New(args[1:], args[0], io.Discard, log.Logger)
			if err == nil {
				poolers.Guard(os.Stdin)
			}
			return cmp.Or(err, log.Close())
		},
	}
}
