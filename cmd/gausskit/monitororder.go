// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

func (p *monitorCommands) monitorOperations() []*cobra.Command {
	var commands []*cobra.Command
	for _, o := range []struct {
		operation        recovery.Operation
		member, to, what string
	}{
		{recovery.Switchover, "", "the new primary (default: the best replica)", "Replace a running primary without losing a commit"},
		{recovery.Failover, "", "the new primary (default: the best replica)", "Replace a dead primary"},
		{recovery.Move, " MEMBER", "the new upstream", "Move a replica under another member"},
		{recovery.Repair, "", "", "Reattach the replicas that have lost their upstream"},
		{recovery.Fence, " MEMBER", "", "Stop a second primary from acknowledging commits"},
		{recovery.Rejoin, " MEMBER", "the upstream (default: the primary)", "Turn an old primary into a replica"},
		{recovery.Rebuild, " MEMBER", "the member to copy (default: the primary)", "Replace a member's data with a new copy"},
		{recovery.Start, " MEMBER", "", "Start a member's server"},
		{recovery.Stop, " MEMBER", "", "Stop a member's server"},
	} {
		var f orderFlags
		request, arguments := recovery.Request{Operation: o.operation}, 1+strings.Count(o.member, " ")
		cmd := p.asksMonitor(&cobra.Command{Use: string(o.operation) + " CLUSTER" + o.member, Short: o.what}, arguments, arguments,
			func(ctx context.Context, client *monitor.Client, args []string) error {
				request.Member, request.Reason = strings.Join(args[1:], ""), f.reason
				return p.operateMonitored(ctx, client, args[0], request, f)
			})
		f.add(cmd, 0)
		cmd.Flags().BoolVar(&request.Force, "force", false, "proceed despite risks that would normally cause the request to be refused")
		if o.to != "" {
			cmd.Flags().StringVar(&request.To, "to", "", "`address` of "+o.to)
		}
		commands = append(commands, cmd)
	}
	return commands
}

// operateMonitored shows a plan, asks for confirmation, and waits for the result.
func (p *monitorCommands) operateMonitored(ctx context.Context, client *monitor.Client, cluster string, request recovery.Request, f orderFlags) error {
	plan, err := client.Plan(ctx, cluster, request)
	if err != nil {
		return err
	}
	if f.dryRun && p.options.output == outputJSON {
		err = p.writeJSON(plan)
	} else if f.dryRun && plan.Refusal == "" {
		p.writeRecoveryPlan(p.out, cluster, &plan)
	}
	if plan.Forcible {
		plan.Refusal += "\n--force --dry-run shows the risks of forcing the operation"
	}
	if plan.Refusal != "" {
		return fmt.Errorf("%w: %s", monitor.ErrRefused, plan.Refusal)
	} else if f.dryRun {
		return err
	}
	p.writeRecoveryPlan(p.errOut, cluster, &plan)
	if !f.yes {
		if err := p.confirm("Go ahead?"); err != nil {
			return err
		}
	}
	id, err := client.Start(ctx, cluster, request, plan.State)
	if err != nil {
		return err
	}
	ctx, stop := interruptible(ctx)
	defer stop()
	if f.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.limit)
		defer cancel()
	}
	begin := time.Now()
	r, err := client.Await(ctx, id, func(e recovery.Entry) {
		if e.At.Before(begin) { // the monitor's clock may be behind the local clock
			begin = e.At
		}
		fmt.Fprintln(p.errOut, p.logEntry(begin, e))
	})
	if err != nil {
		return &codedError{exitUncertain, monitorDown{fmt.Errorf("stopped waiting, but the operation continues: %w", err)}}
	}
	if p.options.output == outputJSON {
		err = p.writeJSON(r)
	} else if r.Outcome == recovery.Done {
		result := operationResult(&r)
		fmt.Fprintf(p.out, "%s: %s\n", plain(planTitle(&r.Plan)), p.paint(result.style, result.text))
	}
	if r.Outcome != recovery.Done {
		return &codedError{exitFailed, errors.New(operationResult(&r).text)}
	}
	if len(r.LeftOut) > 0 {
		return &codedError{exitFailed, fmt.Errorf("%s is now the primary, but replication to %s could not be set up; gausskit monitor status %s shows the cause",
			r.Plan.Target, strings.Join(r.LeftOut, ", "), cluster)}
	}
	return err
}

func (p *monitorCommands) writeRecoveryPlan(w io.Writer, cluster string, plan *recovery.Plan) {
	fmt.Fprintf(w, "%s: %s\n", plain(cluster), p.paint(bold, planTitle(plan)))
	for i, step := range plan.Steps {
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), plain(step.Text), plainStyle)
	}
	for _, v := range plan.Verdicts {
		if v.Member != plan.Target {
			p.wrapped(w, plain(v.Member)+": ", plain(v.Reason), faint)
		}
	}
	for _, risk := range plan.Risks {
		p.wrapped(w, "Risk: ", plain(risk), red)
	}
	for _, note := range plan.Notes {
		p.wrapped(w, "Note: ", plain(note), faint)
	}
	if plan.NoLoss {
		fmt.Fprintln(w, "No acknowledged commit will be lost.")
	}
}

// monitorEdits returns the commands that change only the monitor's records.
func (p *monitorCommands) monitorEdits() []*cobra.Command {
	edit := func(use, short string, least, most int, run func(context.Context, *monitor.Client, []string) error) *cobra.Command {
		return p.asksMonitor(&cobra.Command{Use: use, Short: short}, least, most, func(ctx context.Context, client *monitor.Client, args []string) error {
			return p.showAs(map[string]bool{"done": true}, run(ctx, client, args), func() { fmt.Fprintln(p.out, "done") })
		})
	}
	add := p.asksMonitor(&cobra.Command{Use: "add ADDRESS", Short: "Start monitoring the cluster that a server (host:port) belongs to"}, 1, 1,
		func(ctx context.Context, client *monitor.Client, args []string) error {
			cluster, err := client.Discover(ctx, args[0], p.name)
			return p.showAs(map[string]string{"cluster": cluster}, err, func() { fmt.Fprintf(p.out, "%s belongs to cluster %s\n", plain(args[0]), plain(cluster)) })
		})
	add.Flags().StringVar(&p.name, "name", "", "`name` of a new cluster (default: the address of its primary)")
	downtime := edit("downtime CLUSTER [MEMBER]", "Suspend automatic recovery for a cluster or a member",
		1, 2, func(ctx context.Context, client *monitor.Client, args []string) error {
			at, err := parseOptionalWhen(p.until, time.Now())
			if err != nil {
				return err
			} else if p.end {
				return client.EndDowntime(ctx, args[0], args[1])
			} else if p.reason == "" {
				return usage(errors.New("a downtime needs --reason, so that other operators know why"))
			}
			return client.BeginDowntime(ctx, args[0], args[1], p.reason, at)
		})
	downtime.Flags().StringVar(&p.until, "until", "", "`time` at which the downtime ends: "+whenHelp)
	downtime.Flags().BoolVar(&p.end, "end", false, "end the downtime")
	ack := edit("ack CLUSTER", "Acknowledge past operations and end their cool-down periods",
		1, 1, func(ctx context.Context, client *monitor.Client, args []string) error {
			return client.Acknowledge(ctx, args[0], p.reason)
		})
	for _, cmd := range []*cobra.Command{downtime, ack} {
		cmd.Flags().StringVar(&p.reason, "reason", "", "`text` to record as the reason")
	}
	return []*cobra.Command{
		add, downtime, ack, p.monitorSetCommand(edit),
		edit("forget CLUSTER [MEMBER]", "Stop monitoring a cluster, or a member that has left its cluster",
			1, 2, func(ctx context.Context, client *monitor.Client, args []string) error {
				return client.Forget(ctx, args[0], args[1])
			}),
		edit("cancel CLUSTER", "Interrupt the running operation, unless it changes the primary",
			1, 1, func(ctx context.Context, client *monitor.Client, args []string) error {
				return client.Cancel(ctx, args[0])
			}),
	}
}

func (p *monitorCommands) monitorSetCommand(edit func(string, string, int, int,
	func(context.Context, *monitor.Client, []string) error) *cobra.Command) *cobra.Command {
	var cmd *cobra.Command
	var tags []string
	given := func(flag string) *string {
		if f := cmd.Flag(flag); f.Changed {
			return new(f.Value.String())
		}
		return nil
	}
	cmd = edit("set CLUSTER [MEMBER]", "Override the configuration of a cluster or a member",
		1, 2, func(ctx context.Context, client *monitor.Client, args []string) error {
			e := monitor.Edit{
				Member: args[1], Alias: given("alias"), Zone: given("zone"), Promotion: (*recovery.Promotion)(given("promotion")),
				Recovery: monitor.Switch(strings.ToLower(cmd.Flag("recovery").Value.String())), Tags: map[string]string{},
			}
			for _, tag := range tags {
				name, value, ok := strings.Cut(tag, "=")
				if !ok || name == "" {
					return usage(fmt.Errorf("--tag %q: want NAME=VALUE, or NAME= to remove the tag", tag))
				}
				e.Tags[name] = value
			}
			return client.Edit(ctx, args[0], e)
		})
	cmd.Example = "  gausskit monitor set orders --recovery on\n  gausskit monitor set orders db3:5432 --promotion never --zone east --tag rack=7"
	cmd.Flags().String("recovery", "", "automatic recovery: on, off, or default (use the `value` in the configuration file)")
	cmd.Flags().String("alias", "", "alternative `name` for the cluster")
	cmd.Flags().String("zone", "", "the member's `zone`")
	cmd.Flags().String("promotion", "", "the member's promotion `rule`: prefer, neutral, avoid or never")
	cmd.Flags().StringArrayVar(&tags, "tag", nil, "a tag of the member, as `NAME=VALUE`; may be repeated")
	return cmd
}
