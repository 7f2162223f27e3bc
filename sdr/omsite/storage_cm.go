// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// This file operates the CM of a cluster on shared storage.

// The parts of CM that have the parameter ss_double_cluster_mode, as options of cm_ctl.
const (
	cmAgent  = "--agent"
	cmServer = "--server"
)

// cmParameters sets, reloads or lists the parameters of one part of CM on a node. ok is false if the
// node does not have that part.
func (s sharedStorage) cmParameters(ctx context.Context, n *Node, action, part string, args ...string) (text string, ok bool, err error) {
	r, err := s.runWithin(ctx, toolTimeout, n, slices.Concat([]string{"sh", "-euc", scripts.OwnParameters, "sh", action, part}, args)...)
	// A reload fails if the part is not running. The part then reads its file when it starts.
	if failed := r.Exit != 0 && r.Exit != scripts.NotThere; err == nil && failed && action != "reload" {
		err = fmt.Errorf("%s: cm_ctl %s --param %s: %s", n.Name, action, part, cmp.Or(causeLine(string(r.Stderr), string(r.Stdout)), "no output"))
	}
	return string(r.Stdout), r.Exit != scripts.NotThere, err
}

// setCMMode writes the run mode to CM's files on a node. If reload is set, CM reads them again.
func (s sharedStorage) setCMMode(ctx context.Context, n *Node, m runMode, reload bool) error {
	for _, part := range []string{cmAgent, cmServer} {
		_, ok, err := s.cmParameters(ctx, n, "set", part, "-k", doubleMode+"="+m.double())
		if err == nil && ok && reload {
			_, _, err = s.cmParameters(ctx, n, "reload", part)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasCMMode checks the run mode in CM's files on a node, and returns the reason if the check fails.
func (s sharedStorage) hasCMMode(ctx context.Context, n *Node, m runMode) (string, error) {
	for _, part := range []string{cmAgent, cmServer} {
		text, ok, err := s.cmParameters(ctx, n, "list", part)
		if err != nil {
			return "", err
		}
		if values := listed(text, doubleMode); ok && !slices.Equal(slices.Compact(values), []string{m.double()}) {
			return fmt.Sprintf("cm_ctl list --param %s shows %s as %q", part, doubleMode, values), nil
		}
	}
	return "", nil
}

// startManaged starts the cluster through CM.
func (s sharedStorage) startManaged(ctx context.Context, m runMode) error {
	if m != runStandby {
		return s.startCM(ctx, true)
	}
	if err := s.onEach(ctx, streaming(s).dropVirtualIPs); err != nil {
		return err
	}
	// cm_ctl would wait in vain for a main standby that needs awaitLogins to restart it.
	return s.startCM(ctx, false)
}
