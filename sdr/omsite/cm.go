// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// cm runs cm_ctl and returns its output. The exit status of cm_ctl is unreliable.
func (s *Site) cm(ctx context.Context, args ...string) (string, error) {
	r, err := s.runCM(ctx, args...)
	return string(r.Stdout) + string(r.Stderr), err
}

func (s *Site) runCM(ctx context.Context, args ...string) (plan.Result, error) {
	_, r, err := s.runAny(ctx, s.timeout(), append([]string{"cm_ctl"}, args...)...)
	return r, err
}

// controlCM stops or starts CM, and returns the result of a cm_ctl that failed, if any did. For a whole
// cluster, cm_ctl waits a minute for an unreachable machine. A failover therefore addresses each
// remaining node by itself, as gs_sdr does.
func (s *Site) controlCM(ctx context.Context, args ...string) (result plan.Result, err error) {
	if !s.skipsAnyNode(ctx) {
		return s.runCM(ctx, args...)
	}
	var mu sync.Mutex
	err = s.onEach(ctx, func(ctx context.Context, n *Node) error {
		r, err := s.runWithin(ctx, s.timeout(), n, append([]string{"sh", "-euc", scripts.OnOwnNode, "sh"}, args...)...)
		mu.Lock()
		defer mu.Unlock()
		if err == nil && result.Exit == 0 {
			result = r
		}
		return err
	})
	return result, err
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
	return false, fmt.Errorf("%s: cm_ctl query: %s", s.c.Name, cmp.Or(causeLine(text), "no output"))
}

// stopFile is the file that "cm_ctl stop" creates in $GAUSSHOME/bin. While this file exists on a
// node, CM starts no servers there.
const stopFile = "cluster_manual_start"

// hasStopFiles reports whether every responding node has stopFile.
func (s *Site) hasStopFiles(ctx context.Context) (bool, error) {
	var lacks atomic.Bool
	err := s.onReachable(ctx, func(ctx context.Context, n *Node) error {
		_, ok, err := s.read(ctx, n, path.Join(s.bin(n), stopFile))
		if err == nil && !ok {
			lacks.Store(true)
		}
		return err
	})
	return err == nil && !lacks.Load(), err
}

// stopCM stops CM and the servers that it manages. The up argument is the result of isManaged. CM
// may be running even if no cm_server responds: without a majority, the cm_servers are silent, but
// the agents continue to start servers.
func (s *Site) stopCM(ctx context.Context, how string, up bool) error {
	if !up {
		// Do not stop CM twice. The second stop would wait for servers that gs_ctl has started in
		// the meantime.
		if stopped, err := s.hasStopFiles(ctx); err != nil || stopped {
			return err
		}
	}
	r, err := s.controlCM(ctx, "stop", "-m", how[:1], "-t", "1800")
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
		return fmt.Errorf("%s: cm_ctl stop did not stop CM: %s", s.c.Name, cmp.Or(causeLine(string(r.Stderr), string(r.Stdout)), "no output"))
	}
	return nil
}

// cmIsConfigured is a precondition for stopping and starting servers. It detects a cluster that is
// managed by CM although Config.HasCM is false. CM would restart the servers that gs_ctl stops.
func (s *Site) cmIsConfigured() plan.Check {
	return s.condition("the configuration correctly states whether CM manages "+s.c.Name, func(ctx context.Context) (string, error) {
		r, err := s.shell(ctx, s.nodes()[0], nil, scripts.FindCM)
		found := r.Exit != scripts.NotThere && strings.Contains(string(r.Stdout), "cluster_state")
		if err == nil && found && !s.c.HasCM {
			return "the cluster is managed by CM: set HasCM", nil
		}
		return "", err
	})
}

// startCM repeats "cm_ctl start" until a cm_server responds, because the command can fail without
// starting anything. If awaitServers is set, cm_ctl also waits a while for the servers to become healthy.
func (s *Site) startCM(ctx context.Context, awaitServers bool) error {
	return s.until(ctx, func(ctx context.Context) (string, error) {
		seconds := "300"
		if !awaitServers || s.skipsAnyNode(ctx) { // cm_ctl would wait for the missing machine's server
			seconds = "5"
		}
		r, err := s.controlCM(ctx, "start", "-t", seconds)
		if err != nil {
			return "", err
		}
		if up, err := s.isManaged(ctx); up || err != nil {
			return "", err
		}
		return "CM is not running: cm_ctl start: " + cmp.Or(causeLine(string(r.Stdout)+string(r.Stderr)), "no output"), nil
	})
}
