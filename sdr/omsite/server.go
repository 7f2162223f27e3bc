// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/plan"
)

// This file starts and stops servers. It does not rely on the results that gs_ctl reports.

// stopNow stops a server immediately, even with unsent WAL. A clean shutdown would write a
// checkpoint, and would hang after a barrier.
func (s *Site) stopNow(ctx context.Context, n *Node) error {
	down, err := s.isDown(ctx, n)
	if err != nil || down {
		return err
	}
	_, err = s.must(ctx, n, nil, "gs_ctl", "stop", "-D", n.Dir, "-m", "immediate")
	return err
}

// start starts a server in a role, unless one is running.
func (s *Site) start(ctx context.Context, n *Node, mode string) error {
	down, err := s.isDown(ctx, n)
	if err != nil || !down {
		return err
	}
	r, err := s.ctlPatiently(ctx, n, "start", "-D", n.Dir, "-M", mode)
	if err == nil && r.Exit != 0 {
		err = exitError(n, "gs_ctl", r)
	}
	return err
}

// ctlPatiently runs a command of gs_ctl that waits for recovery. Without -t it gives up after 60 s.
func (s *Site) ctlPatiently(ctx context.Context, n *Node, args ...string) (plan.Result, error) {
	seconds := strconv.Itoa(max(1, int(s.patience().Seconds())))
	return s.runWithin(ctx, s.patience()+askTime, n, slices.Concat([]string{"gs_ctl"}, args, []string{"-t", seconds})...)
}

func (s *Site) restart(ctx context.Context, n *Node, mode string) error {
	if err := s.stopNow(ctx, n); err != nil {
		return err
	}
	return s.start(ctx, n, mode)
}

// The modes of gs_ctl.
const (
	modePrimary = "primary"
	modeStandby = "standby"
	modeMain    = "hadr_main_standby"
	modeCascade = "cascade_standby"
	modePending = "pending"
)

// roles are the start modes of a cluster's leading server and of the others.
type roles struct{ one, others string }

// The roles of a cluster in a relation.
var (
	asPrimary = roles{modePrimary, modeStandby} // read-only
	asStandby = roles{modeMain, modeCascade}    // read-only
)

// roleOf returns the role that a server started in mode reports.
func roleOf(mode string) string {
	return map[string]string{modePrimary: rolePrimary, modeStandby: roleStandby, modeMain: roleMain, modeCascade: roleCascade}[mode]
}

func (r roles) String() string {
	return fmt.Sprintf("gs_ctl start -M %s on the first, gs_ctl start -M %s on the others", r.one, r.others)
}

// first returns the node that leads the cluster, or led it last.
func (s *Site) first(ctx context.Context) (*Node, error) {
	r, err := s.load(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range s.nodes() {
		if n.Name == r.Main {
			return n, nil
		}
	}
	if r.Main == "" {
		return s.nodes()[0], nil
	}
	return nil, errors.New("the last leading server is no longer part of the cluster: " + r.Main)
}

// noteFirst records the leading server, if there is one.
func (s *Site) noteFirst(ctx context.Context) error {
	name := ""
	for _, v := range s.servers(ctx) {
		if v.isWritable() || v.role == roleMain {
			name = v.node.Name
		}
	}
	if name == "" {
		_, err := s.first(ctx)
		return err
	}
	return s.note(ctx, func(r *record) error { r.Main = name; return nil })
}

// startAs starts all servers that are not running, beginning with the leading one.
func (s *Site) startAs(ctx context.Context, as roles) error {
	if s.c.HasCM {
		return s.rise(ctx, as)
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

// followerMode is the mode of a server that does not lead. A cascade standby keeps its role as
// long as there is a standby for it to follow.
func (s *Site) followerMode(ctx context.Context, as roles, n, first *Node) string {
	isStandby := func(other *Node) bool { return other != first && !other.Cascade }
	if n.Cascade && slices.ContainsFunc(s.present(ctx), isStandby) {
		return modeCascade
	}
	return as.others
}

// areAll returns a reason unless all servers have the expected roles.
func (s *Site) areAll(ctx context.Context, as roles) (string, error) {
	var wrong []string
	ones := 0
	for _, v := range s.servers(ctx) {
		switch {
		case v.err != nil && s.skips(ctx, v.node):
		case v.err != nil:
			return "", v.err
		case v.is(roleCascade) && (v.node.Cascade || s.c.HasCM): // CM can move the role to another node
		case v.role == roleCascade && v.node.Cascade && s.lacksANode(ctx): // its standby may be the missing one
		case v.is(roleOf(as.one)), as.one == modePrimary && v.role == roleNormal:
			ones++
		case !v.is(roleOf(as.others)):
			wrong = append(wrong, v.String())
		}
	}
	if ones != 1 {
		wrong = append(wrong, fmt.Sprintf("%d servers are %s", ones, roleOf(as.one)))
	}
	return strings.Join(wrong, "; "), nil
}

// allDown names the servers that are still running.
func (s *Site) allDown(ctx context.Context) (string, error) {
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		down, err := s.isDown(ctx, n)
		if err != nil || down {
			return "", err
		}
		return "the server is running", nil
	})
}

func (s *Site) stopAll(next roles) []plan.Op {
	if s.c.HasCM {
		return []plan.Op{do(cmCommands(next), func(ctx context.Context) error { return s.halt(ctx, next) })}
	}
	return s.forEach(func(n *Node) string { return plan.Quote("gs_ctl", "stop", "-D", n.Dir, "-m", "immediate") }, s.stopNow)
}

// maintenanceFile makes a server that starts with it read-only, unless a client explicitly requests
// writes. The spelling is openGauss's.
const maintenanceFile = "cluster_maintance"

// maintenanceFiles returns the file's paths on a node. CM reads the one in $GAUSSHOME/bin, and then
// starts no build and promotes only the last primary.
func (s *Site) maintenanceFiles(n *Node) []string {
	files := []string{path.Join(n.Dir, maintenanceFile)}
	if s.c.HasCM {
		files = append(files, path.Join(s.bin(n), maintenanceFile))
	}
	return files
}

// maintain writes or removes the file on all nodes.
func (s *Site) maintain(ctx context.Context, on bool) error {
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
