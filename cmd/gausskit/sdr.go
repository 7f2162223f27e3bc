// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// Commands for disaster recovery between two clusters, named as in openGauss's gs_sdr.

// sdrTask describes a disaster recovery task, which has the same name as in gs_sdr.
type sdrTask struct {
	name, short, long string
	// make builds the task. The primary argument gives the local cluster's new role, as set by -m.
	make func(ctx context.Context, local, other sdr.Site, primary bool) (sdr.Task, error)
	mode bool // the task requires -m
}

var sdrTasks = [...]sdrTask{ // read-only
	{name: "start", mode: true, short: "Start replication from one cluster to a cluster at another site", make: startTask,
		long: "Copy the primary site to the standby site and start replication. All data on the standby site is replaced.\n" +
			"A site that was replaced by a failover rejoins in the same way; then only the differences are copied.\n" +
			"With -m primary this cluster keeps serving clients; with -m disaster_standby it becomes the copy."},
	{name: "switchover", mode: true, short: "Swap the roles of the two sites, without data loss", make: switchoverTask,
		long: "Swap the roles of the primary site and the standby site. Writes are unavailable during the switchover, and no\n" +
			"acknowledged write is lost. -m is this cluster's new role."},
	{name: "failover", short: "Promote this site without waiting for the other one", make: failoverTask,
		long: "Promote this standby site. WAL that it has not received is lost; the plan shows how much. The other site is\n" +
			"first prevented from accepting writes. If it is unreachable, use --lost; if it still accepts writes, the\n" +
			"two databases will diverge."},
	{name: "stop", short: "Stop replication between the sites; the primary site continues alone", make: stopTask,
		long: "Revoke the standby site's access and unregister it. That site keeps its data and stays read-only until you run\n" +
			"failover or start on it. With --lost, the other site is not changed."},
}

// sdrCommands is "gausskit sdr". Its flags apply to all tasks, so that they also work with the gs_sdr
// syntax, where -t names the task.
type sdrCommands struct {
	*program

	task, mode  string
	yes, dryRun bool
	timeout     string
	sites       siteFlags
}

// command returns "gausskit sdr" and its subcommands.
func (p *sdrCommands) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sdr",
		Short: "Disaster recovery between two clusters at two sites",
		Long: "Maintain a standby cluster at another site. The commands match those of openGauss's gs_sdr and gs_ddr, whose\n" +
			"syntax also works: gausskit sdr -t switchover -m primary. The local cluster is selected by the flags or a\n" +
			"member file; use -X for a cluster that is managed by openGauss's own tools.",
		Example: "  gausskit sdr start -m primary --partner south --partner-etcd 10.2.0.1:2379\n" +
			"  gausskit sdr query\n  gausskit sdr switchover -m disaster_standby\n" +
			"  gausskit sdr query -X north.xml --partner-xml south.xml",
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.task == "" {
				return cmd.Help()
			}
			return p.runSDR(cmd, p.task)
		},
	}
	flags := cmd.PersistentFlags()
	flags.StringVarP(&p.mode, "mode", "m", "", "this cluster's new role: "+gssdr.ModePrimary+" or "+gssdr.ModeStandby)
	flags.StringVar(&p.timeout, "time-out", "0", "how long to wait, in `seconds` or as a duration such as 2h; 0 waits forever")
	flags.BoolVarP(&p.yes, "yes", "y", false, "do not ask for confirmation")
	flags.BoolVarP(&p.dryRun, "dry-run", "n", false, "show the plan and the results of its checks without changing anything")
	p.sites.add(flags)
	cmd.Flags().StringVarP(&p.task, "task", "t", "", "the `task`, as for gs_sdr: start, stop, switchover, failover or query")
	for _, t := range sdrTasks {
		use := t.name
		if t.mode {
			use += " -m ROLE"
		}
		cmd.AddCommand(&cobra.Command{Use: use, DisableFlagsInUseLine: true, Short: t.short, Long: t.long, Args: noArguments,
			RunE: func(cmd *cobra.Command, _ []string) error { return p.runSDR(cmd, t.name) }})
	}
	for _, c := range []struct{ name, short string }{
		{sdrQuery, "Show both sites, what a failover would lose, and any task in progress"},
		{sdrToken, "Print this site's state as a token for gausskit sdr on the other site"},
		{sdrResume, "Resume an interrupted task"},
		{sdrAbort, "Roll back an interrupted task"},
	} {
		cmd.AddCommand(&cobra.Command{Use: c.name, Short: c.short, Args: noArguments,
			RunE: func(cmd *cobra.Command, _ []string) error { return p.runSDR(cmd, c.name) }})
	}
	return cmd
}

const (
	sdrQuery  = "query"
	sdrToken  = "token"
	sdrResume = "resume"
	sdrAbort  = "abort"
)

// runSDR runs the named task on the sites that the flags select.
func (p *sdrCommands) runSDR(cmd *cobra.Command, word string) error {
	limit, err := seconds(p.timeout)
	if err != nil {
		return err
	}
	if p.mode != "" && p.mode != gssdr.ModePrimary && p.mode != gssdr.ModeStandby {
		return usage(fmt.Errorf("-m %q: want %s or %s", p.mode, gssdr.ModePrimary, gssdr.ModeStandby))
	}
	ctx, stop := interruptible(cmd.Context())
	defer stop()
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	likeTool := p.task != ""
	if word == sdrQuery {
		return p.withSites(ctx, cmd, func(ctx context.Context, local, other sdr.Site) error {
			return p.querySDR(ctx, local, other, p.sites.storage, likeTool)
		})
	}
	if word == sdrToken {
		p.sites.lost, p.sites.name = true, cmp.Or(p.sites.name, "none") // the other site is not contacted
		return p.withSites(ctx, cmd, func(ctx context.Context, local, _ sdr.Site) error {
			st, err := local.Look(ctx)
			if err == nil {
				_, err = fmt.Fprintln(p.out, sdr.Token{State: st, By: p.actor()})
			}
			return err
		})
	}
	if word == sdrResume || word == sdrAbort {
		return p.withSites(ctx, cmd, func(ctx context.Context, local, other sdr.Site) error {
			t, err := sdr.Unfinished(ctx, local, other)
			if err == nil && t == nil {
				return &codedError{exitRefused, errors.New("no task is in progress")}
			}
			if err != nil {
				return err
			}
			return p.executeSDR(ctx, *t, word, local, other)
		})
	}
	for _, t := range sdrTasks {
		if t.name != word {
			continue
		}
		if t.mode && p.mode == "" {
			return usage(fmt.Errorf("%s needs this cluster's new role: use -m %s or -m %s", word, gssdr.ModePrimary, gssdr.ModeStandby))
		}
		return p.withSites(ctx, cmd, func(ctx context.Context, local, other sdr.Site) error {
			task, err := t.make(ctx, local, other, p.mode == gssdr.ModePrimary)
			if err != nil {
				return err
			}
			return p.executeSDR(ctx, task, word, local, other)
		})
	}
	return usage(fmt.Errorf("-t %q: want start, stop, switchover, failover or query", word))
}

// seconds parses a number of seconds, as gs_sdr does, or a duration.
func seconds(text string) (time.Duration, error) {
	if n, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(n) * time.Second, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, usage(fmt.Errorf("--time-out %q: want seconds, such as 1200, or a duration, such as 20m", text))
	}
	return d, nil
}

// startTask copies the primary site to the standby site, or rejoins a site that a failover
// replaced.
func startTask(ctx context.Context, local, other sdr.Site, primary bool) (sdr.Task, error) {
	from, to := local, other
	if !primary {
		from, to = other, local
	}
	st, err := to.Look(ctx)
	if err != nil && !errors.Is(err, sdr.ErrUnseen) {
		return sdr.Task{}, err
	}
	if st.Role == sdr.RoleOld {
		return sdr.Return(from, to)
	}
	return sdr.Start(from, to)
}

func switchoverTask(_ context.Context, local, other sdr.Site, primary bool) (sdr.Task, error) {
	if primary {
		return sdr.Switchover(other, local)
	}
	return sdr.Switchover(local, other)
}

func failoverTask(_ context.Context, local, other sdr.Site, _ bool) (sdr.Task, error) {
	return sdr.Failover(local, other)
}

func stopTask(ctx context.Context, local, other sdr.Site, _ bool) (sdr.Task, error) {
	st, err := local.Look(ctx)
	if err != nil {
		return sdr.Task{}, err
	}
	if _, err := other.Look(ctx); err != nil && other != sdr.Lost(other.Name()) {
		return sdr.Task{}, &codedError{exitRefused, fmt.Errorf("%w; use --lost to stop without that site", err)}
	}
	if st.Role == sdr.RoleStandby || st.Role == sdr.RoleOld {
		return sdr.Stop(other, local)
	}
	return sdr.Stop(local, other)
}
