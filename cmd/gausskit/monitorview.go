// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/ha/topology/render"
)

func (p *monitorCommands) monitorViews() []*cobra.Command {
	history := p.asksMonitor(&cobra.Command{Use: "history [CLUSTER]", Short: "List the past operations"}, 0, 1,
		func(ctx context.Context, client *monitor.Client, args []string) error {
			records, err := client.History(ctx, args[0], p.limit)
			return p.showAs(records, err, func() { p.writeOperations(records, p.steps) })
		})
	history.Flags().BoolVar(&p.steps, "steps", false, "show each operation's steps and risks")
	audit := p.asksMonitor(&cobra.Command{Use: "audit [CLUSTER]", Short: "List detected problems, operations and setting changes"}, 0, 1,
		func(ctx context.Context, client *monitor.Client, args []string) error {
			events, err := client.Audit(ctx, args[0], p.limit)
			return p.showAs(events, err, func() {
				t := table{head: []string{"TIME", "CLUSTER", "ACTOR", "EVENT"}}
				for _, e := range slices.Backward(events) {
					t.add(cell{text: localTime(e.At)}, cell{text: e.Cluster}, cell{text: e.Actor}, cell{text: e.Text})
				}
				p.writeRows(&t, "no events")
			})
		})
	for _, cmd := range []*cobra.Command{history, audit} {
		cmd.Flags().IntVar(&p.limit, "last", 20, "show this `number` of entries; 0 shows all")
	}
	return []*cobra.Command{
		p.asksMonitor(&cobra.Command{Use: "list", Short: "List the monitored clusters, least healthy first"}, 0, 0, p.listMonitored),
		p.asksMonitor(&cobra.Command{Use: "status CLUSTER", Short: "Show a cluster's topology and problems, and whether it can fail over"}, 1, 1,
			func(ctx context.Context, client *monitor.Client, args []string) error {
				c, err := client.Show(ctx, args[0])
				if err != nil || p.options.output == outputJSON {
					return p.showAs(c, err, nil)
				}
				return p.writeMonitored(&c)
			}),
		history, audit,
	}
}

// showAs prints v as JSON, or calls the text function for plain output. It prints nothing if it is
// given an error.
func (p *monitorCommands) showAs(v any, err error, text func()) error {
	if err != nil {
		return err
	} else if p.options.output == outputJSON {
		return p.writeJSON(v)
	}
	text()
	return nil
}

func (p *monitorCommands) writeRows(t *table, none string) {
	if len(t.rows) == 0 {
		fmt.Fprintln(p.out, none)
		return
	}
	t.write(p.program, p.out)
}

func localTime(t time.Time) string { return t.Local().Format(time.DateTime) }

func onOff(on bool) string { return map[bool]string{true: "on", false: "off"}[on] }

func (p *monitorCommands) listMonitored(ctx context.Context, client *monitor.Client, _ []string) error {
	clusters, err := client.List(ctx)
	return p.showAs(append([]monitor.Summary{}, clusters...), err, func() {
		t := table{head: []string{"CLUSTER", "ALIAS", "DATABASE", "PRIMARY", "UP", "RECOVERY", "STATE"}, spare: []string{"DATABASE", "ALIAS"}}
		for _, c := range clusters {
			state := cell{cmp.Or(c.Error, string(c.Worst), "healthy"),
				map[topology.Severity]style{topology.Critical: red, topology.Warning: yellow, "": green}[c.Severity]}
			if c.Blocked != "" {
				state.text += "; recovery is blocked"
			} else if c.Members == 0 && c.Error == "" {
				state = cell{text: "not polled yet"}
			}
			t.add(cell{c.Name, bold}, cell{text: c.Alias}, cell{text: string(c.Kind)}, cell{text: c.Primary},
				cell{text: fmt.Sprintf("%d/%d", c.Up, c.Members)}, cell{text: cmp.Or(string(c.Manager), onOff(c.Recovery))}, state)
		}
		p.writeRows(&t, "no clusters; add one to the configuration file, or with gausskit monitor add ADDRESS")
		if active, err := client.Active(ctx); err == nil {
			fmt.Fprintln(p.out, p.paint(faint, "Active monitor: "+active.Name))
		}
	})
}

func (p *monitorCommands) writeMonitored(c *monitor.Cluster) error {
	line := func(label, text string, s style) {
		if text != "" {
			p.wrapped(p.out, label+": ", plain(text), s)
		}
	}
	fmt.Fprintln(p.out, p.paint(bold, strings.TrimSuffix(c.Name+" ("+c.Alias+")", " ()")))
	line("Error", c.Error, red)
	if c.Members == 0 {
		return nil
	}
	if err := render.Text(p.out, c.Snapshot, c.Problems); err != nil {
		return err
	}
	fmt.Fprintln(p.out)
	for _, address := range slices.Sorted(maps.Keys(c.Traits)) {
		line(address, describeTraits(c.Traits[address]), plainStyle)
	}
	for _, d := range c.Downtimes {
		until := "it is ended"
		if !d.Until.IsZero() {
			until = localTime(d.Until)
		}
		line("Downtime", fmt.Sprintf("%s until %s, by %s: %s", cmp.Or(d.Member, "the cluster"), until, d.Actor, d.Reason), yellow)
	}
	if c.Manager != "" {
		line("Recovery", "left to "+string(c.Manager), plainStyle)
		return nil
	}
	line("Automatic recovery", onOff(c.Recovery), plainStyle)
	if !c.CoolDown.IsZero() {
		line("Cool-down", "no automatic failover until "+localTime(c.CoolDown)+"; gausskit monitor ack "+c.Name+" ends it", yellow)
	}
	line("Blocked", c.Blocked, red)
	switch f := c.Failover; {
	case c.Running != nil:
		line("Running", fmt.Sprintf("%s since %s, by %s", c.Running.Plan.Request.Operation, localTime(c.Running.Started), c.Running.Actor), yellow)
		for _, step := range c.Running.Active {
			line("Step", fmt.Sprintf("%s, for %v", step.Text, max(c.Snapshot.Taken.Sub(step.At), 0).Round(time.Second)), yellow)
		}
	case strings.HasSuffix(c.Blocked, f.Refusal) && f.Refusal != "":
	default:
		p.writePrediction(f)
	}
	return nil
}

// writePrediction says what a loss of the primary would do. The verdict is the last line.
func (p *program) writePrediction(f *recovery.Plan) {
	if f.Refusal != "" {
		p.wrapped(p.out, "A failover would be refused: ", plain(f.Refusal), yellow)
		return
	}
	for _, note := range f.Notes {
		p.wrapped(p.out, "Note: ", plain(note), faint)
	}
	var facts []string
	if f.NoLoss && !f.Unfenced {
		facts = append(facts, "no acknowledged commit would be lost")
	}
	allowsWrites := slices.ContainsFunc(f.Steps, func(s recovery.Step) bool { return s.Action == recovery.ActWritable })
	switch {
	case f.CommitsBlocked:
	case allowsWrites:
		facts = append(facts, "commits would resume")
	default:
		facts = append(facts, "it would stay read-only until a hook or an operator allows writes")
	}
	if len(f.Alternatives) > 0 {
		facts = append(facts, "if "+strings.Join(f.Alternatives, " or ")+" has received more by then, it is promoted instead")
	}
	color := green
	if len(f.Risks)+len(f.Doubts) > 0 {
		color = yellow
	}
	p.wrapped(p.out, "A failover would promote "+plain(f.Target)+": ", plain(strings.Join(slices.Concat(facts, f.Risks, f.Doubts), "; ")), color)
}

func describeTraits(t recovery.Traits) string {
	var facts []string
	if t.Zone != "" {
		facts = append(facts, "zone "+t.Zone)
	}
	if t.Promotion != "" {
		facts = append(facts, "promotion "+string(t.Promotion))
	}
	for _, name := range slices.Sorted(maps.Keys(t.Tags)) {
		facts = append(facts, name+"="+t.Tags[name])
	}
	return strings.Join(facts, ", ")
}

func (p *monitorCommands) writeOperations(records []recovery.Record, steps bool) {
	t := table{head: []string{"STARTED", "CLUSTER", "ACTOR", "OPERATION", "TOOK", "RESULT"}, spare: []string{"ACTOR"}}
	for _, r := range slices.Backward(records) {
		took := r.Ended.Sub(r.Started).Round(10 * time.Millisecond).String()
		if !steps {
			t.add(cell{text: localTime(r.Started)}, cell{text: r.Cluster}, cell{text: r.Actor}, cell{text: planTitle(&r.Plan)}, cell{text: took}, operationResult(&r))
			continue
		}
		fmt.Fprintf(p.out, "%s  %s: %s, by %s\n", localTime(r.Started), plain(r.Cluster), p.paint(bold, planTitle(&r.Plan)), plain(r.Actor))
		for _, e := range r.Log {
			fmt.Fprintln(p.out, p.logEntry(r.Started, e))
		}
		for _, risk := range r.Plan.Risks {
			p.wrapped(p.out, "  Risk: ", plain(risk), red)
		}
		fmt.Fprintf(p.out, "  %s\n\n", p.paint(operationResult(&r).style, operationResult(&r).text))
	}
	if !steps || len(records) == 0 {
		p.writeRows(&t, "no operations")
	}
}

func (p *monitorCommands) logEntry(start time.Time, e recovery.Entry) string {
	text := fmt.Sprintf("%7.2f s  %s", e.At.Sub(start).Seconds(), e.Text)
	if e.Error != "" {
		return p.paint(red, text+": failed: "+e.Error)
	}
	return plain(text)
}

func operationResult(r *recovery.Record) cell {
	if r.Attempts > 1 {
		return cell{fmt.Sprintf("%s %d times: %s", r.Outcome, r.Attempts, r.Error), red}
	}
	if r.Outcome != recovery.Done {
		return cell{string(r.Outcome) + ": " + r.Error, red}
	}
	result := cell{"done", green}
	if r.Plan.Request.Operation.ChangesPrimary() && r.Plan.NoLoss {
		result.text += ", no loss"
	} else if !r.Plan.NoLoss {
		result = cell{"done, commits may be lost", yellow}
	}
	if i := slices.IndexFunc(r.Log, func(e recovery.Entry) bool { return e.Error != "" }); i >= 0 {
		result = cell{result.text + "; could not " + r.Log[i].Text, yellow}
	}
	return result
}

func planTitle(plan *recovery.Plan) string {
	r := plan.Request
	text := string(r.Operation)
	if r.Force {
		text = "forced " + text
	}
	if r.Operation.ChangesPrimary() {
		return strings.TrimSuffix(text+" from "+plan.Primary+" to "+plan.Target, " to ")
	}
	if r.Operation == recovery.Repair && r.Member != "" {
		return text + " the replicas of " + r.Member
	}
	return strings.TrimSpace(text + " " + r.Member)
}
