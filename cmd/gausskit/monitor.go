// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/service"
	"github.com/gausskit/gausskit/internal/version"
)

// monitorCommands is "gausskit monitor" and its subcommands.
type monitorCommands struct {
	*program

	check bool

	// The flags of the views.
	limit int
	steps bool

	// The flags of the edits.
	name, reason, until string
	end                 bool
}

// command runs the monitor in the foreground. Its subcommands talk to a running monitor.
func (p *monitorCommands) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "monitor",
		Short: "Monitor and recover clusters that gausskit does not run",
		Long: "Run the monitor: poll PostgreSQL, openGauss, MySQL and MariaDB clusters, report their problems, and recover those\n" +
			"that have recovery enabled. The subcommands send requests to the running monitor through its store.\n\n" +
			"-c names the monitor's configuration file ($GAUSSKIT_MONITOR_CONFIG, default " + service.DefaultFile + ").\n" +
			"SIGHUP reopens the log file. docs/monitor/monitor.md is the manual.",
		Example: "  gausskit monitor -c monitor.yaml\n  gausskit monitor --check -c monitor.yaml\n  gausskit monitor status orders",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage(fmt.Errorf("unknown command %q; use --help to list the commands", args[0]))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := service.Load(p.monitorFile())
			if err != nil {
				return usage(err)
			}
			if p.check {
				for _, warning := range cfg.Warnings() {
					fmt.Fprintln(p.errOut, "warning:", warning)
				}
				if err := cfg.Unsupported(); err != nil {
					return usage(err)
				}
				fmt.Fprintf(p.out, "%s: monitor %s; clusters: %d, seeds: %d\n", p.monitorFile(), cfg.InstanceName(), len(cfg.Clusters), len(cfg.Seeds))
				return nil
			}
			if err = p.runMonitor(cmd.Context(), &cfg); errors.Is(err, member.ErrConfig) {
				return usage(err)
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&p.check, "check", false, "validate the configuration and exit")
	cmd.AddCommand(p.monitorViews()...)
	cmd.AddCommand(p.monitorOperations()...)
	cmd.AddCommand(p.monitorEdits()...)
	return cmd
}

func (p *monitorCommands) monitorFile() string {
	return cmp.Or(p.options.config, p.env("GAUSSKIT_MONITOR_CONFIG"), service.DefaultFile)
}

func (p *monitorCommands) runMonitor(ctx context.Context, cfg *service.Config) error {
	debug.SetTraceback("crash") // a crash must not exit with the status of an invalid configuration
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	ctx, stop := interruptible(ctx)
	defer stop()
	s, err := service.Open(ctx, cfg, p.helpers.Store)
	if err != nil {
		return err
	}
	serve, err := cfg.Listen(ctx, s.Monitor, s.Log.Logger)
	if err != nil {
		return errors.Join(err, s.Close())
	}
	s.Log.Info("started the monitor", zap.String("name", cfg.InstanceName()), zap.String("version", version.String()), zap.Int("clusters", len(cfg.Clusters)))
	_, _ = daemon.SdNotify(false, daemon.SdNotifyReady) // systemd reports a missing notification itself
	var parts sync.WaitGroup
	parts.Go(func() { s.Monitor.Run(ctx) })
	parts.Go(func() {
		if err := serve(ctx); err != nil {
			s.Log.Error("the HTTP server has stopped; monitoring continues", zap.Error(err))
		}
	})
	for ctx.Err() == nil {
		select {
		case <-hangups:
			s.Log.Info("reopening the log file; changes to the configuration need a restart", zap.Error(s.Log.Set(cfg.Log)))
		case <-ctx.Done():
		}
	}
	stop() // a second signal exits immediately
	parts.Wait()
	s.Log.Info("stopped the monitor")
	return s.Close()
}

// asksMonitor sets up cmd to run with a client of the monitor. The command accepts a number of
// arguments in the range [least, most].
func (p *monitorCommands) asksMonitor(cmd *cobra.Command, least, most int,
	run func(ctx context.Context, client *monitor.Client, args []string) error) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return usage(fmt.Errorf("want: %s", cmd.UseLine()))
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if p.options.output != outputTable && p.options.output != outputJSON {
			return usage(fmt.Errorf("-o %q: want table or json", p.options.output))
		} else if p.options.cluster != "" {
			return usage(fmt.Errorf("pass the cluster name as an argument, not as a flag: %s", cmd.UseLine()))
		}
		cfg, err := p.monitorStore()
		if err != nil {
			return monitorError(err)
		}
		store, err := p.open(cmd.Context(), cfg)
		if err != nil {
			return monitorError(err)
		}
		defer store.Close()
		return monitorError(run(cmd.Context(), monitor.NewClient(store, p.actor()), append(args, make([]string, most-len(args))...)))
	}
	return cmd
}

// monitorStore reads only the store section of the configuration file, so that an error in another
// section does not block an operator's command.
func (p *monitorCommands) monitorStore() (etcd.Config, error) {
	cfg, err := service.Load(p.monitorFile())
	for _, one := range parts(err) {
		if problem, ok := errors.AsType[*member.Problem](one); one != nil && (!ok || concernsMonitorStore(problem.Key)) {
			return etcd.Config{}, usage(err)
		}
	}
	return cfg.StoreConfig()
}

func concernsMonitorStore(key string) bool {
	return key == "" || key == "dataDir" || key == "cluster" || strings.HasPrefix(key, "store")
}

// monitorError adds an exit code and advice to an error.
func monitorError(err error) error {
	var coded *codedError
	switch {
	case err == nil, errors.As(err, &coded):
		return err
	case errors.Is(err, monitor.ErrInvalid), errors.Is(err, member.ErrConfig):
		return usage(err)
	case errors.Is(err, monitor.ErrNotFound):
		return &codedError{exitRefused, fmt.Errorf("%w\ngausskit monitor list shows the clusters, and gausskit monitor status CLUSTER shows their members", err)}
	case errors.Is(err, monitor.ErrRefused), errors.Is(err, monitor.ErrStale):
		return &codedError{exitRefused, err}
	case errors.Is(err, monitor.ErrNotActive), errors.Is(err, dcs.ErrUnavailable), errors.Is(err, dcs.ErrDenied):
		return &codedError{exitStore, monitorDown{err}}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return &codedError{exitUncertain, monitorDown{err}}
	}
	return err
}

// monitorDown marks a failure to get a response from the monitor. Such an error needs different
// advice than a failure of a member's store.
type monitorDown struct{ error }

func (e monitorDown) Unwrap() error { return e.error }

const monitorAdvice = "Check that gausskit monitor is running with this configuration file, and that at least two instances are running if there are three.\n" +
	"gausskit monitor history shows the outcome of an operation. gausskit discover ADDRESS works without the monitor."
