// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gausskit/gausskit/plan"
)

// A cluster managed by CM is stopped and started as a whole. CM reads the cluster's role from three
// places: backup_open in its store, which governs elections; backup_open in cm_server.conf; and
// agent_backup_open in cm_agent.conf, which determines the mode in which servers start. The store
// can be written only while CM is running, and is read when CM starts.

// backupMode returns the value for all three settings.
func backupMode(as roles) string {
	if as == asStandby {
		return "2"
	}
	return "0"
}

// cmCommands describes, for the printed plan, what halt and startAs do under CM.
func cmCommands(as roles) string {
	return "cm_ctl ddb --put /<user>/CMServer/backup_open " + backupMode(as) + "; cm_ctl stop -m i; gs_guc set backup_open=" + backupMode(as) +
		" for cmserver and agent_backup_open=" + backupMode(as) + " for cmagent, -N all -I all"
}

// cm runs cm_ctl and returns its output. Its exit status is unreliable.
func (s *Site) cm(ctx context.Context, args ...string) (string, error) {
	r, err := s.runCM(ctx, args...)
	return string(r.Stdout) + string(r.Stderr), err
}

func (s *Site) runCM(ctx context.Context, args ...string) (plan.Result, error) {
	_, r, err := s.runAny(ctx, s.patience(), append([]string{"cm_ctl"}, args...)...)
	return r, err
}

// isManaged reports whether a cm_server responds. It returns an error if cm_ctl failed before it
// could send the query.
func (s *Site) isManaged(ctx context.Context) (bool, error) {
	text, err := s.cm(ctx, "query")
	switch {
	case err != nil:
		return false, err
	case strings.Contains(text, "cluster_state"):
		return true, nil
	case strings.Contains(text, "can't connect to cm_server"):
		return false, nil
	}
	return false, fmt.Errorf("%s: cm_ctl query: %s", s.c.Name, cmp.Or(lastLine(text), "no output"))
}

// stopFile is the file that "cm_ctl stop" creates in $GAUSSHOME/bin. CM starts nothing on a node
// that has it.
const stopFile = "cluster_manual_start"

// hasStopFiles reports whether every responding node has stopFile.
func (s *Site) hasStopFiles(ctx context.Context) (bool, error) {
	var lacks atomic.Bool
	err := s.onSeen(ctx, func(ctx context.Context, n *Node) error {
		_, ok, err := s.read(ctx, n, path.Join(s.bin(n), stopFile))
		if err == nil && !ok {
			lacks.Store(true)
		}
		return err
	})
	return err == nil && !lacks.Load(), err
}

// stopCM stops CM and its servers; up is the result of isManaged. It is not enough that no
// cm_server responds: without a majority none does, yet the agents continue to start servers.
func (s *Site) stopCM(ctx context.Context, how string, up bool) error {
	if !up {
		// Do not stop CM twice: it would wait for servers that gs_ctl has started since.
		if stopped, err := s.hasStopFiles(ctx); err != nil || stopped {
			return err
		}
	}
	r, err := s.runCM(ctx, "stop", "-m", how[:1], "-t", "1800")
	if err != nil {
		return err
	}
	if up, err = s.isManaged(ctx); err != nil {
		return err
	}
	stopped := !up
	if stopped && r.Exit != 0 {
		if stopped, err = s.hasStopFiles(ctx); err != nil {
			return err
		}
	}
	if !stopped {
		return fmt.Errorf("%s: cm_ctl stop did not stop CM: %s", s.c.Name, cmp.Or(lastLine(string(r.Stderr), string(r.Stdout)), "no output"))
	}
	return nil
}

// findCM queries CM, if it is installed.
const findCM = `command -v cm_ctl >/dev/null || exit 9; exec cm_ctl query`

// isOurs is a precondition for stopping and starting servers. If CM runs the cluster unexpectedly,
// it restarts the servers that gs_ctl stops.
func (s *Site) isOurs() plan.Check {
	return s.condition("the configuration says whether CM runs "+s.c.Name, func(ctx context.Context) (string, error) {
		r, err := s.shell(ctx, s.nodes()[0], nil, findCM)
		found := r.Exit != notThere && strings.Contains(string(r.Stdout), "cluster_state")
		if err == nil && found && !s.c.HasCM {
			return "the cluster is managed by CM: set HasCM", nil
		}
		return "", err
	})
}

// tellStore writes backup_open to CM's store, and records the value that CM has read or will read.
func (s *Site) tellStore(ctx context.Context, value string) error {
	name, err := s.mustAny(ctx, "id", "-un")
	if err != nil {
		return err
	}
	text, err := s.cm(ctx, "ddb", "--put", path.Join("/", strings.TrimSpace(name), "CMServer", "backup_open"), value)
	if err == nil && !strings.Contains(text, "command success") {
		err = fmt.Errorf("%s: cm_ctl ddb --put: %s", s.c.Name, lastLine(text))
	}
	if err != nil {
		return err
	}
	return s.note(ctx, func(r *record) error { r.Store = value; return nil })
}

// halt stops all servers. With CM it also sets the role in which CM will restart them.
func (s *Site) halt(ctx context.Context, next roles) error {
	if !s.c.HasCM {
		return s.onEach(ctx, s.stopNow)
	}
	if err := s.stopManaged(ctx, next); err != nil {
		return err
	}
	err := s.tellFiles(ctx, next)
	if err != nil && s.lacksANode(ctx) { // gs_guc writes the files that it reaches, and then fails
		return s.agentsHave(ctx, next, err)
	}
	return err
}

// agentsHave returns the failure of gs_guc if CM lists an agent with another agent_backup_open.
func (s *Site) agentsHave(ctx context.Context, next roles, failure error) error {
	text, err := s.cm(ctx, "list", "--param", "--agent")
	if slices.ContainsFunc(listed(text, "agent_backup_open"), func(v string) bool { return v != backupMode(next) }) {
		return failure
	}
	return err
}

// stopManaged stops CM and the servers. If possible, it first updates CM's store.
func (s *Site) stopManaged(ctx context.Context, next roles) error {
	up, err := s.isManaged(ctx)
	if err != nil {
		return err
	}
	if up {
		if err := s.tellStore(ctx, backupMode(next)); err != nil {
			return err
		}
	}
	if err := s.stopCM(ctx, stopAtOnce, up); err != nil {
		return err
	}
	return s.onEach(ctx, s.stopNow) // servers that gs_ctl started
}

// tellFiles writes backup_open and agent_backup_open on all nodes.
func (s *Site) tellFiles(ctx context.Context, next roles) error {
	var errs []error
	for _, x := range [][2]string{{"cmserver", "backup_open"}, {"cmagent", "agent_backup_open"}} {
		kind, name := x[0], x[1]
		text, err := s.mustAny(ctx, "gs_guc", "set", "-Z", kind, "-N", "all", "-I", "all", "-c", name+"="+backupMode(next))
		if err == nil && strings.Contains(text, "Failure to perform") {
			err = fmt.Errorf("%s: gs_guc set -Z %s: %s", s.c.Name, kind, lastLine(text))
		}
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return s.note(ctx, func(r *record) error { r.Mode = backupMode(next); return nil })
}

// startsAs returns checks that CM, if present, will next start the servers in the given roles.
// Stopped servers alone do not prove that.
func (s *Site) startsAs(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) { return s.hasBackupMode(ctx, as) })}
}

// startsAsSeen verifies the halt of a fence. If a node is unreachable, it can only verify that CM
// is stopped on the others.
func (s *Site) startsAsSeen(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) {
		why, err := s.hasBackupMode(ctx, as)
		if err != nil || why == "" || !s.lacksANode(ctx) {
			return why, err
		}
		if stopped, err := s.hasStopFiles(ctx); err != nil || !stopped {
			return "CM is not stopped", err
		}
		return "", nil
	})}
}

func (s *Site) hasBackupMode(ctx context.Context, as roles) (string, error) {
	r, err := s.load(ctx)
	if err == nil && r.Mode != backupMode(as) {
		return "CM has a different backup mode", nil
	}
	return "", err
}

// startCM repeats "cm_ctl start" until a cm_server responds, because the command can fail without
// starting anything.
func (s *Site) startCM(ctx context.Context) error {
	return s.until(ctx, func(ctx context.Context) (string, error) {
		said, err := s.cm(ctx, "start", "-t", "300")
		if err != nil {
			return "", err
		}
		if up, err := s.isManaged(ctx); up || err != nil {
			return "", err
		}
		return "CM is not running: cm_ctl start: " + cmp.Or(lastLine(said), "no output"), nil
	})
}

// rise starts the cluster through CM. If CM's store could not be updated earlier, it is updated now
// and CM is restarted.
func (s *Site) rise(ctx context.Context, as roles) error {
	for {
		if err := s.startCM(ctx); err != nil {
			return err
		}
		r, err := s.load(ctx)
		if err != nil || r.Store == backupMode(as) {
			return err
		}
		if err := s.halt(ctx, as); err != nil {
			return err
		}
	}
}

// managed returns the step that hands the servers that gs_ctl started over to CM.
func (s *Site) managed() plan.Step {
	return plan.Step{Name: "cluster manager", Do: []plan.Op{do("cm_ctl start", func(ctx context.Context) error { return s.rise(ctx, asStandby) })},
		After: []plan.Check{
			check("CM runs", func(ctx context.Context) (string, error) {
				up, err := s.isManaged(ctx)
				return map[bool]string{false: "CM is not running"}[up], err
			}),
			check("one server is Main Standby, and the others follow it", func(ctx context.Context) (string, error) { return s.areAll(ctx, asStandby) }),
		}}
}
