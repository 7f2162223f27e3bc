// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// The modes of gs_ctl.
const (
	modePrimary = "primary"
	modeStandby = "standby"
	modeMain    = "hadr_main_standby"
	modeCascade = "cascade_standby"
	modePending = "pending"
)

// roles holds two gs_ctl start modes: one for the cluster's leader and one for all other servers.
type roles struct{ one, others string }

// roleOf returns the role that a server reports after it is started in the given mode.
func roleOf(mode string) string {
	return map[string]string{modePrimary: rolePrimary, modeStandby: roleStandby, modeMain: roleMain, modeCascade: roleCascade}[mode]
}

func (r roles) String() string {
	return fmt.Sprintf("gs_ctl start -M %s on the leading node, gs_ctl start -M %s on the others", r.one, r.others)
}

// first returns the node of the cluster's current or most recent leader (primary or main standby).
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
	return nil, errors.New("the most recent primary or main standby is no longer part of the cluster: " + r.Main)
}

// recordLeader records the leading server, if there is one.
func (s *Site) recordLeader(ctx context.Context) error {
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
	return s.updateRecord(ctx, func(r *record) error { r.Main = name; return nil })
}

// areAll checks that all servers have the expected roles, and returns the reason if the check
// fails.
func (s *Site) areAll(ctx context.Context, as roles) (string, error) {
	var wrong []string
	ones := 0
	for _, v := range s.servers(ctx) {
		switch {
		case v.err != nil && s.skips(ctx, v.node):
		case v.err != nil:
			return "", v.err
		case v.is(roleCascade) && (v.node.Cascade || s.c.HasCM): // CM may assign the cascade role to any node
		case v.role == roleCascade && v.node.Cascade && s.skipsAnyNode(ctx): // its upstream standby may be the skipped node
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

// allDown checks that all servers are stopped, and names any that are still running.
func (s *Site) allDown(ctx context.Context) (string, error) {
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		down, err := s.isDown(ctx, n)
		if err != nil || down {
			return "", err
		}
		return "the server is running", nil
	})
}

// runMode says whether a cluster is the primary or the standby of the pair. Its values are those
// used on the command line that starts the databases.
type runMode string

const (
	runAlone   runMode = "cluster_normal"
	runPrimary runMode = "cluster_primary"
	runStandby runMode = "cluster_standby"
)

const (
	doubleMode  = "ss_double_cluster_mode"
	clusterMode = "CLUSTER_RUN_MODE"
	// How servers are stopped.
	stopFast      = "fast"
	stopImmediate = "immediate"
)

// listed returns the values of a parameter in the output of "cm_ctl list --param", one per node.
func listed(text, name string) (values []string) {
	for line := range strings.Lines(text) {
		if key, value, ok := strings.Cut(line, "="); ok && strings.TrimSpace(key) == name {
			values = append(values, strings.TrimSpace(value))
		}
	}
	return values
}
