// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"maps"
	"path"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/plan"
)

// This file starts and stops servers. It does not rely on the results that gs_ctl reports.

// stopNow stops a server immediately, even with unsent WAL. A clean shutdown would write a
// checkpoint, and would hang once the switchover barrier has been written.
func (s streaming) stopNow(ctx context.Context, n *Node) error {
	down, err := s.isDown(ctx, n)
	if err != nil || down {
		return err
	}
	_, err = s.must(ctx, n, nil, "gs_ctl", "stop", "-D", n.Dir, "-m", "immediate")
	return err
}

// start starts the node's server in the given mode, unless it is already running.
func (s streaming) start(ctx context.Context, n *Node, mode string) error {
	down, err := s.isDown(ctx, n)
	if err != nil || !down {
		return err
	}
	r, err := s.ctlWithTimeout(ctx, n, "start", "-D", n.Dir, "-M", mode)
	if err != nil || r.Exit == 0 {
		return err
	}
	return exitError(n, "gs_ctl", r)
}

// ctlWithTimeout runs a command of gs_ctl that waits for recovery. Without the option -t, gs_ctl
// gives up after 60 s.
func (s streaming) ctlWithTimeout(ctx context.Context, n *Node, args ...string) (plan.Result, error) {
	seconds := strconv.Itoa(max(1, int(s.timeout().Seconds())))
	return s.runWithin(ctx, s.timeout()+queryTimeout, n, slices.Concat([]string{"gs_ctl"}, args, []string{"-t", seconds})...)
}

func (s streaming) restart(ctx context.Context, n *Node, mode string) error {
	if err := s.stopNow(ctx, n); err != nil {
		return err
	}
	return s.start(ctx, n, mode)
}

// The roles of a cluster in a disaster recovery pair.
var (
	asPrimary = roles{modePrimary, modeStandby} // read-only
	asStandby = roles{modeMain, modeCascade}    // read-only
)

// startAs starts all servers that are not running, beginning with the leading one.
func (s streaming) startAs(ctx context.Context, as roles) error {
	if s.c.HasCM {
		return s.startManaged(ctx, as)
	}
	first, err := s.first(ctx)
	if err != nil {
		return err
	}
	if err := s.start(ctx, first, as.one); err != nil {
		return err
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		if n == first {
			return nil
		}
		return s.start(ctx, n, s.followerMode(ctx, as, n, first))
	})
}

// restartAs stops all servers immediately and starts them again.
func (s streaming) restartAs(ctx context.Context, as roles) error {
	if err := s.halt(ctx, as); err != nil {
		return err
	}
	return s.startAs(ctx, as)
}

// followerMode returns the start mode for a server other than the cluster's leader. A cascade
// standby keeps its role as long as there is a standby for it to follow.
func (s streaming) followerMode(ctx context.Context, as roles, n, first *Node) string {
	isStandby := func(other *Node) bool { return other != first && !other.Cascade }
	if n.Cascade && slices.ContainsFunc(s.present(ctx), isStandby) {
		return modeCascade
	}
	return as.others
}

func (s streaming) stopAll(next roles) []plan.Op {
	if s.c.HasCM {
		return []plan.Op{do(cmCommands(next), func(ctx context.Context) error { return s.halt(ctx, next) })}
	}
	return s.forEach(func(n *Node) string { return plan.Quote("gs_ctl", "stop", "-D", n.Dir, "-m", "immediate") }, s.stopNow)
}

// maintenanceFile is a marker file. If it exists at startup, the server is read-only unless a
// client explicitly requests writes. The file name is spelled as in openGauss.
const maintenanceFile = "cluster_maintance"

// maintenanceFiles returns the paths of the maintenance file on a node. If the file exists in
// $GAUSSHOME/bin, CM starts no build and promotes only the last primary.
func (s streaming) maintenanceFiles(n *Node) []string {
	files := []string{path.Join(n.Dir, maintenanceFile)}
	if s.c.HasCM {
		files = append(files, path.Join(s.bin(n), maintenanceFile))
	}
	return files
}

// setMaintenance writes or removes the maintenance file on all nodes.
func (s streaming) setMaintenance(ctx context.Context, on bool) error {
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		if !on {
			return s.remove(ctx, n, s.maintenanceFiles(n)...)
		}
		for _, file := range s.maintenanceFiles(n) {
			if err := s.write(ctx, n, file, []byte("streaming switchover")); err != nil {
				return err
			}
		}
		return nil
	})
}

func beforeTask(r *record) *map[string]map[string]*string { return &r.Moment }

// hasSettings checks that parameters have the wanted values, and names one that does not.
func (s streaming) hasSettings(ctx context.Context, n *Node, want map[string]*string) (string, error) {
	text, err := s.configuration(ctx, n)
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !same(settingIn(text, name), want[name]) {
			return name + " is not set", nil
		}
	}
	return "", nil
}

// runModeSetting returns the setting that assigns a server to the primary or standby cluster. It is
// read only at startup.
func runModeSetting(m runMode) map[string]*string {
	text := string(m)
	return map[string]*string{"stream_cluster_run_mode": &text}
}

// writeRunMode writes the run mode setting on all nodes.
func (s streaming) writeRunMode(ctx context.Context, m runMode) error {
	return s.sequentially(ctx, func(ctx context.Context, n *Node) error { return s.set(ctx, n, beforeRelation, runModeSetting(m)) })
}

// runModeStep returns the step that writes the run mode.
func (s streaming) runModeStep(standby bool) plan.Step {
	m, other := runPrimary, runStandby
	if standby {
		m, other = other, m
	}
	ops := func(m runMode) []plan.Op {
		return s.forEach(func(n *Node) string {
			return plan.Quote("gs_guc", "set", "-Z", "datanode", "-D", n.Dir, "-c", "stream_cluster_run_mode='"+string(m)+"'")
		}, func(ctx context.Context, n *Node) error { return s.set(ctx, n, beforeRelation, runModeSetting(m)) })
	}
	return plan.Step{Name: "run mode " + string(m), Do: ops(m), Undo: ops(other),
		After: []plan.Check{check("all have stream_cluster_run_mode="+string(m), func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) { return s.hasSettings(ctx, n, runModeSetting(m)) })
		})},
	}
}
