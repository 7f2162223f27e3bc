// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/plan"
)

// A cluster managed by CM is stopped and started as a whole. CM reads the cluster's role from three
// places: backup_open in its store, which governs elections; backup_open in cm_server.conf; and
// agent_backup_open in cm_agent.conf, which determines the mode in which servers start. The store
// can be written only while CM is running, and is read when CM starts.

// backupMode returns the value for backup_open and agent_backup_open.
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

// setStoreMode writes backup_open to CM's store, and records the value that CM has read or will
// read.
func (s streaming) setStoreMode(ctx context.Context, value string) error {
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
	return s.updateRecord(ctx, func(r *record) error { r.Store = value; return nil })
}

// halt stops all servers. With CM it also sets the role in which CM will restart them.
func (s streaming) halt(ctx context.Context, next roles) error {
	if !s.c.HasCM {
		return s.onEach(ctx, s.stopNow)
	}
	if err := s.stopManaged(ctx, next); err != nil {
		return err
	}
	err := s.setFileMode(ctx, next)
	if err != nil && s.skipsAnyNode(ctx) { // if a node is unreachable, gs_guc updates the other nodes and then reports failure
		return s.checkAgents(ctx, next, err)
	}
	return err
}

// checkAgents is called after gs_guc has failed. It returns that failure if CM lists an agent whose
// agent_backup_open has the wrong value.
func (s streaming) checkAgents(ctx context.Context, next roles, failure error) error {
	text, err := s.cm(ctx, "list", "--param", "--agent")
	if slices.ContainsFunc(listed(text, "agent_backup_open"), func(v string) bool { return v != backupMode(next) }) {
		return failure
	}
	return err
}

// stopManaged stops CM and the servers. If possible, it first updates CM's store.
func (s streaming) stopManaged(ctx context.Context, next roles) error {
	up, err := s.isManaged(ctx)
	if err != nil {
		return err
	}
	if up {
		if err := s.setStoreMode(ctx, backupMode(next)); err != nil {
			return err
		}
	}
	if err := s.stopCM(ctx, stopImmediate, up); err != nil {
		return err
	}
	return s.onEach(ctx, s.stopNow) // also stop the servers that gs_ctl started outside CM
}

// setFileMode writes backup_open and agent_backup_open on all nodes.
func (s streaming) setFileMode(ctx context.Context, next roles) error {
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
	return s.updateRecord(ctx, func(r *record) error { r.Mode = backupMode(next); return nil })
}

// startsAs returns checks that CM, if present, will next start the servers in the given roles. It
// is not enough to check that the servers are stopped.
func (s streaming) startsAs(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) { return s.hasBackupMode(ctx, as) })}
}

// startsAsOnReachable is the postcondition for stopping a site that is being fenced. If a node is
// unreachable, the check verifies only that CM is stopped on the other nodes.
func (s streaming) startsAsOnReachable(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) {
		why, err := s.hasBackupMode(ctx, as)
		if err != nil || why == "" || !s.skipsAnyNode(ctx) {
			return why, err
		}
		if stopped, err := s.hasStopFiles(ctx); err != nil || !stopped {
			return "CM is not stopped", err
		}
		return "", nil
	})}
}

func (s streaming) hasBackupMode(ctx context.Context, as roles) (string, error) {
	r, err := s.load(ctx)
	if err == nil && r.Mode != backupMode(as) {
		return "CM has a different backup mode", nil
	}
	return "", err
}

// startManaged starts the cluster through CM. If CM's store could not be updated earlier, it is
// updated now and CM is restarted.
func (s streaming) startManaged(ctx context.Context, as roles) error {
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

// handOverToCM returns the step in which CM takes control of the servers that gs_ctl started.
func (s streaming) handOverToCM() plan.Step {
	return plan.Step{Name: "cluster manager", Do: []plan.Op{do("cm_ctl start", func(ctx context.Context) error { return s.startManaged(ctx, asStandby) })},
		After: []plan.Check{
			check("CM runs", func(ctx context.Context) (string, error) {
				up, err := s.isManaged(ctx)
				return map[bool]string{false: "CM is not running"}[up], err
			}),
			check("one server is Main Standby, and the others follow it", func(ctx context.Context) (string, error) { return s.areAll(ctx, asStandby) }),
		}}
}
