// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/host"
	"github.com/gausskit/gausskit/internal/deploy/rollout"
	"github.com/gausskit/gausskit/plan"
)

// deployCommands holds the commands that reach a cluster's hosts over SSH.
type deployCommands struct {
	*program

	sshConfig, archive        string
	yes, dryRun, overwrite    bool
	patience                  time.Duration
	deleteData, deleteBackups string
}

func (p *deployCommands) addSSHFlag(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&p.sshConfig, "ssh-config", "F", "", "configuration `file` for ssh, instead of ~/.ssh/config")
}

func (p *deployCommands) addPlanFlags(cmd *cobra.Command) {
	p.addSSHFlag(cmd)
	cmd.Flags().BoolVarP(&p.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&p.dryRun, "dry-run", "n", false, "show the differences and the plan without changing anything")
}

func (p *deployCommands) applyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Create or change a cluster over SSH, so that it matches a cluster file",
		Long: "Check all hosts of a cluster file, show the plan, and bring the hosts to what the file says. OM's XML file is accepted too.\n\n" +
			"On bare hosts, the command installs the database and gausskit, and ends when a commit succeeds. Later runs add, remove and\n" +
			"replace members, change their configuration, and roll out this version of gausskit, while writes continue.\n" +
			"After an interruption, run the command again. It needs root or sudo on the hosts; see docs/deploy/apply.md.",
		Example: "  gausskit apply cluster.yaml\n  gausskit apply cluster.yaml --dry-run\n  gausskit apply cluster.xml --archive openGauss-Server-6.0.2-x86_64.tar.bz2",
		Args:    count(1, 1, "one cluster file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.runPlan(cmd, args[0], rollout.Prepare)
		},
	}
	p.addPlanFlags(cmd)
	cmd.Flags().StringVar(&p.archive, "archive", "", "openGauss's archive, instead of the one that the cluster `file` names")
	cmd.Flags().BoolVar(&p.overwrite, "overwrite", false, "replace member files that were edited on a host, and keep a copy")
	cmd.Flags().DurationVar(&p.patience, "timeout", 10*time.Minute, "how long to wait for a member that is neither healthy nor copying the database")
	return cmd
}

func (p *deployCommands) exportCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export HOST | XML-FILE",
		Short: "Print the cluster file of a running cluster",
		Long: "Print the cluster file of the running cluster that has a member on HOST, which is a destination for ssh. Applying that file\n" +
			"changes nothing. For a cluster of OM, pass its XML file; applying the result starts managers that only observe the servers.",
		Example: "  gausskit export admin@10.0.0.11 > cluster.yaml\n  gausskit export /opt/software/cluster.xml > cluster.yaml",
		Args:    count(1, 1, "one host or XML file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if p.options.output == outputJSON {
				return usage(errors.New("gausskit export prints YAML, and has no JSON output"))
			}
			f, err := p.export(cmd.Context(), args[0])
			if err != nil {
				return deployError(err)
			}
			text, err := f.Text()
			if err == nil {
				_, err = p.out.Write(text)
			}
			return err
		},
	}
	p.addSSHFlag(cmd)
	return cmd
}

func (p *deployCommands) export(ctx context.Context, source string) (*clusterfile.File, error) {
	if info, err := os.Stat(source); (err != nil || info.IsDir()) && !strings.HasSuffix(source, ".xml") {
		o, err := p.rolloutOptions()
		if err != nil {
			return nil, err
		}
		return rollout.Export(ctx, source, o)
	}
	f, o, err := p.load(source)
	if err != nil {
		return nil, err
	}
	if f.XML == nil {
		return nil, usage(fmt.Errorf("%s is not an XML file of OM; name one of the cluster's hosts instead", source))
	}
	return rollout.ExportXML(ctx, f, o)
}

func (p *deployCommands) uninstallCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "uninstall FILE",
		Short: "Stop a cluster and remove its programs from all hosts; data and backups are kept",
		Long: "Stop all members of a cluster file, and remove what gausskit apply has installed. The data, the secrets and the backups are\n" +
			"kept, so gausskit apply can start the cluster again. Each deletion needs its own flag, with the cluster's name.",
		Example: "  gausskit uninstall cluster.yaml\n  gausskit uninstall cluster.yaml --delete-data orders --delete-backups orders",
		Args:    count(1, 1, "one cluster file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.runPlan(cmd, args[0], func(ctx context.Context, f *clusterfile.File, o rollout.Options) (*rollout.Rollout, error) {
				for _, name := range []string{p.deleteData, p.deleteBackups} {
					if name != "" && name != f.Sites[0].Cluster {
						return nil, usage(fmt.Errorf("the file describes the cluster %s, not %s, so nothing was changed", f.Sites[0].Cluster, name))
					}
				}
				return rollout.PrepareUninstall(ctx, f, o, rollout.Deletions{Data: p.deleteData != "", Backups: p.deleteBackups != ""})
			})
		},
	}
	p.addPlanFlags(cmd)
	cmd.Flags().StringVar(&p.deleteData, "delete-data", "", "also delete the database, its tablespaces and the secrets of the cluster with this `name`")
	cmd.Flags().StringVar(&p.deleteBackups, "delete-backups", "", "also delete the backups of the cluster with this `name`, unless they are in a bucket")
	return cmd
}

// agentCommand serves the requests of these commands on a host.
func (p *program) agentCommand() *cobra.Command {
	return &cobra.Command{
		Use: "agent DIGEST", Hidden: true, Args: count(1, 1, "the program's digest"),
		RunE: func(cmd *cobra.Command, args []string) error {
			h, err := host.New(args[0])
			if err != nil {
				return err
			}
			// A request is finished even if the connection ends.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE, syscall.SIGHUP)
			if err := agent.Serve(cmd.Context(), p.in, p.out, h); err != nil {
				fmt.Fprintln(p.errOut, err) // a failure would make the host ask for another program
			}
			return nil
		},
	}
}

func (p *deployCommands) rolloutOptions() (rollout.Options, error) {
	self, err := os.Executable()
	o := rollout.Options{Transport: p.hosts, Program: self, Archive: p.archive, Overwrite: p.overwrite, ReadOnly: p.dryRun, Patience: p.patience}
	if p.hosts != nil {
		return o, err
	}
	o.Transport = agent.SSH{Config: p.sshConfig}
	if terminal, ok := p.in.(*os.File); ok && p.screen.in {
		o.Interactive = agent.SSH{Config: p.sshConfig, Prompts: true}
		o.Sudo = sync.OnceValues(func() (string, error) {
			fmt.Fprint(p.errOut, "Password for sudo on the hosts: ")
			defer fmt.Fprintln(p.errOut)
			word, err := term.ReadPassword(int(terminal.Fd()))
			return string(word), err
		})
	}
	return o, err
}

func (p *deployCommands) load(path string) (*clusterfile.File, rollout.Options, error) {
	f, err := clusterfile.Load(path)
	if err != nil {
		return nil, rollout.Options{}, usage(err)
	}
	o, err := p.rolloutOptions()
	return f, o, err
}

// deployError sets the exit code of an error before any change.
func deployError(err error) error {
	if !errors.Is(err, rollout.ErrRefused) {
		return err
	}
	code := exitRefused
	if errors.Is(err, member.ErrConfig) || errors.Is(err, fs.ErrNotExist) {
		code = exitUsage
	}
	text := strings.ReplaceAll(err.Error(), plan.ErrBusy.Error(), "another run is changing this host")
	return &codedError{code, errors.New(strings.Replace(text, rollout.ErrRefused.Error(), "nothing was changed:", 1))}
}

func (p *deployCommands) runPlan(cmd *cobra.Command, path string,
	prepare func(context.Context, *clusterfile.File, rollout.Options) (*rollout.Rollout, error)) error {
	if err := p.options.complete(cmd, p.env); err != nil {
		return err
	}
	f, o, err := p.load(path)
	if err != nil {
		return err
	}
	r, err := prepare(cmd.Context(), f, o)
	if err != nil {
		return deployError(err)
	}
	defer r.Close()
	if p.dryRun || len(r.Plan.Steps) == 0 {
		return p.showSteps(p.out, r.Plan, p.options.output == outputJSON)
	}
	if err := p.showSteps(p.errOut, r.Plan, false); err != nil {
		return err
	}
	if !p.yes {
		if err := p.confirm("Go ahead?"); err != nil {
			return err
		}
	}
	ctx, stop := interruptible(cmd.Context())
	defer stop()
	began := time.Now()
	err = r.Run(ctx, func(e plan.Event) {
		if e.Kind == plan.EventDo || e.Kind == plan.EventProgress {
			fmt.Fprintln(p.errOut, p.paint(faint, fmt.Sprintf("%6.1f s  %s: %s", time.Since(began).Seconds(), e.Step, plain(e.Text))))
		}
	})
	if err != nil {
		return &codedError{exitFailed, fmt.Errorf("%s\nThe finished steps stay in effect. To continue, remove the cause and run the command again", describeFailure(err))}
	}
	if p.options.output == outputJSON {
		return p.showSteps(p.out, r.Plan, true)
	}
	_, err = fmt.Fprintln(p.out, p.paint(green, fmt.Sprintf("done in %.1f s", time.Since(began).Seconds())))
	return err
}

func describeFailure(err error) string {
	var lines []string
	for _, part := range parts(err) {
		if failed, ok := part.(*plan.StepError); ok {
			step := strings.TrimSuffix(failed.Step+" ("+failed.Host+")", " ()")
			lines = append(lines, fmt.Sprintf("%s: cannot %s: %v", step, cmp.Or(failed.What, "begin"), failed.Err))
		} else if len(parts(part)) > 1 {
			lines = append(lines, describeFailure(part))
		} else {
			lines = append(lines, part.Error())
		}
	}
	return strings.Join(lines, "\n")
}

// stepJSON is a step of a plan in the output.
type stepJSON struct {
	Name       string   `json:"name"`
	Host       string   `json:"host,omitempty"`
	Operations []string `json:"operations"`
}

// showSteps prints a plan. Steps that do the same on several hosts at once share an entry.
func (p *deployCommands) showSteps(w io.Writer, whole plan.Plan, asJSON bool) error {
	steps, entries := []stepJSON{}, []stepJSON{}
	for _, s := range whole.Steps {
		step := stepJSON{Name: s.Name, Host: s.Host}
		for _, op := range s.Do {
			step.Operations = append(step.Operations, op.String())
		}
		steps = append(steps, step)
		if last := len(entries) - 1; s.Together && slices.Equal(entries[last].Operations, step.Operations) {
			entries[last].Name += "," + s.Name[strings.LastIndex(s.Name, " "):]
		} else {
			entries = append(entries, step)
		}
	}
	if asJSON {
		return p.writeJSON(map[string]any{"plan": whole.Name, "notes": append([]string{}, whole.Notes...), "steps": steps})
	}
	if len(steps) == 0 {
		fmt.Fprintln(w, plain(whole.Name)+": nothing to do")
	} else {
		fmt.Fprintln(w, p.paint(bold, plain(whole.Name)))
	}
	for _, note := range whole.Notes {
		p.wrapped(w, "  ", plain(note), plainStyle)
	}
	for i, entry := range entries {
		fmt.Fprintf(w, "%3d. %s\n", i+1, plain(entry.Name))
		for _, op := range entry.Operations {
			p.wrapped(w, "       ", plain(op), plainStyle)
		}
	}
	return nil
}
