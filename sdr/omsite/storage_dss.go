// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// This file queries, starts and stops the dssservers of a cluster on shared storage, and handles
// their maintenance mode.

func (s sharedStorage) socket(n *Node) string { return "UDS:" + dss.SocketPath(s.value(n, "DSS_HOME")) }

// exitNoServer is the exit status of dsscmd when no dssserver responds.
const exitNoServer = 255

// storageStatus returns the status of a node's dssserver, or nil if none responds.
func (s sharedStorage) storageStatus(ctx context.Context, n *Node) (*dss.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r, err := s.run(ctx, n, nil, "dsscmd", "getstatus", "-U", s.socket(n))
	if err != nil || r.Exit == exitNoServer {
		return nil, err
	}
	st, err := dss.ParseStatus(string(r.Stdout))
	if err != nil {
		return nil, fmt.Errorf("%s: dsscmd getstatus: %w", n.Name, err)
	}
	return &st, nil
}

// startStorage starts a node's dssserver, unless it is already serving the cluster.
func (s sharedStorage) startStorage(ctx context.Context, n *Node) error {
	if err := s.endMaintenance(ctx, n); err != nil {
		return err
	}
	up, err := s.storageStatus(ctx, n)
	if err != nil {
		return err
	}
	if up == nil {
		if err := s.runDetached(ctx, n, "dssserver", "dssserver", "-D", s.value(n, "DSS_HOME")); err != nil {
			return err
		}
	}
	return s.until(ctx, func(ctx context.Context) (string, error) {
		st, err := s.storageStatus(ctx, n)
		if err != nil || st != nil && st.IsReady() {
			return "", err
		}
		return n.Name + ": dssserver is not open", nil
	})
}

// maintainStorage runs a single dssserver in maintenance mode. All databases must be stopped.
func (s sharedStorage) maintainStorage(ctx context.Context, n *Node) error {
	for _, other := range s.nodes() {
		up, err := s.storageStatus(ctx, other)
		if err != nil {
			return err
		}
		if up != nil && !(other == n && up.Maintenance) {
			if err := s.stopStorage(ctx, other); err != nil {
				return err
			}
		}
	}
	up, err := s.storageStatus(ctx, n)
	if err != nil {
		return err
	}
	if up == nil {
		if err := s.runDetached(ctx, n, "dssserver", "env", "DSS_MAINTAIN=TRUE", "dssserver", "-D", s.value(n, "DSS_HOME")); err != nil {
			return err
		}
	}
	return s.until(ctx, func(ctx context.Context) (string, error) {
		st, err := s.storageStatus(ctx, n)
		if err != nil || st != nil && st.IsMaster() && st.Maintenance {
			return "", err
		}
		return n.Name + ": dssserver is not in maintenance mode", nil
	})
}

// endMaintenance stops a node's dssserver if it is in maintenance mode, because it cannot serve a
// cluster in that mode.
func (s sharedStorage) endMaintenance(ctx context.Context, n *Node) error {
	up, err := s.storageStatus(ctx, n)
	if err != nil || up == nil || !up.Maintenance {
		return err
	}
	return s.stopStorage(ctx, n)
}

func (s sharedStorage) stopStorage(ctx context.Context, n *Node) error {
	if _, err := s.run(ctx, n, nil, "dsscmd", "stopdss", "-U", s.socket(n)); err != nil { // dsscmd can exit with 1 even when it succeeds
		return err
	}
	return s.until(ctx, func(ctx context.Context) (string, error) {
		up, err := s.storageStatus(ctx, n)
		if up != nil || err != nil {
			return n.Name + ": dssserver is still responding", err
		}
		r, err := s.shell(ctx, n, nil, scripts.FindStorage, s.value(n, "DSS_HOME"))
		if strings.TrimSpace(string(r.Stdout)) != "" {
			return n.Name + ": dssserver has not exited", err
		}
		return "", err
	})
}

// errUncleanShutdown means that the databases did not shut down cleanly, so the end of the WAL is
// unknown.
var errUncleanShutdown = errors.New("the databases were not shut down cleanly")
