// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/gsrelease"
	"github.com/gausskit/gausskit/internal/message/unsupported"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

var _ sdr.Preflight = (*Site)(nil)

// Ready implements [sdr.Preflight]. For a failover, at least half of the site's machines must be
// reachable. For every other task, all of them must be. A standby site cannot step down or be fenced.
func (s *Site) Ready(ctx context.Context, p sdr.Part) error {
	err := s.hasRoleFor(ctx, p)
	if err != nil {
		return err
	}
	switch p {
	case sdr.PartFence:
		if err = s.with(view{partial: true, eager: true}).readyToFence(ctx); err != nil {
			err = fmt.Errorf("%s cannot be fenced: %w; stop its servers manually and fail over without it (--lost)", s.c.Name, err)
		}
	case sdr.PartSeize:
		if err = s.with(view{partial: true}).readyToSeize(ctx); err != nil {
			err = fmt.Errorf("%s cannot take over: %w", s.c.Name, err)
		}
	default:
		if err = s.with(view{eager: true}).readyFor(ctx, p); err != nil {
			err = fmt.Errorf("%s is not ready: %w", s.c.Name, err)
		}
	}
	return err
}

// hasRoleFor detects a switchover or failover that was requested in the wrong direction.
func (s *Site) hasRoleFor(ctx context.Context, p sdr.Part) error {
	if p != sdr.PartYield && p != sdr.PartFence {
		return nil
	}
	// If the record cannot be read, the remaining checks or the first step report that.
	if r, err := s.load(ctx); err == nil && r.Role == sdr.RoleStandby {
		return fmt.Errorf("%s is already the standby site of %s; to swap the roles, promote %[1]s", s.c.Name, r.Partner)
	}
	return nil
}

// readyFor checks a part that needs all machines.
func (s *Site) readyFor(ctx context.Context, p sdr.Part) error {
	if err := s.checkCascades(p); err != nil {
		return err
	}
	if err := s.hasTools(ctx); err != nil {
		return err
	}
	if s.c.Storage == "" && (p == sdr.PartOffer || p == sdr.PartTake) {
		if err := unmet(streaming{s}.canLead(ctx)); err != nil {
			return err
		}
	}
	switch {
	case p == sdr.PartJoin && s.c.Storage != "":
		return sharedStorage{s}.checkRelease(ctx)
	case p == sdr.PartOffer && s.c.Login != nil:
		return unmet(streaming{s}.mayReplicate(ctx))
	}
	return nil
}

// checkRelease rejects a release that would replace this cluster's data with an incomplete copy. A cluster
// that already follows the other site needs no copy.
func (s sharedStorage) checkRelease(ctx context.Context) error {
	n, err := s.first(ctx)
	if err != nil {
		return err
	}
	banner, err := s.must(ctx, n, nil, "gaussdb", "-V")
	if err != nil {
		return err
	}
	r, err := gsrelease.Closest(banner)
	if err != nil || r.Can(release.CrossClusterStorage) {
		return nil // no fault is known of an unlisted series
	}
	if why, err := s.mainStreams(ctx); err == nil && why == "" {
		return nil
	}
	return fmt.Errorf("%s: this release cannot copy another cluster to shared storage, because %s; use 7.0 at both sites", n.Name, unsupported.PoolCopy)
}

// checkCascades rejects a cluster that CM could not run as a standby site. There, CM mistakes a server
// that was installed as a cascade standby for an ordinary standby, and restarts it every few seconds.
// gs_sdr rejects such clusters too.
func (s *Site) checkCascades(p sdr.Part) error {
	isAffected := s.c.HasCM && s.c.Storage == "" && (p == sdr.PartJoin || p == sdr.PartYield)
	if i := slices.IndexFunc(s.c.Nodes, func(n Node) bool { return n.Cascade }); isAffected && i >= 0 {
		return fmt.Errorf("%s is installed as a cascade standby (cascadeRole), which CM restarts continuously on a standby site: remove that node, or add it again as an ordinary standby", s.c.Nodes[i].Name)
	}
	return nil
}

// FenceAdvice implements [sdr.Preflight]. The advice is needed because a node can restart its
// server unattended: cron starts om_monitor, om_monitor starts CM, and CM elects a primary.
func (s *Site) FenceAdvice() string {
	if !s.c.HasCM {
		return ""
	}
	return "CM will start a primary there when the machines return, unless each has the file $GAUSSHOME/bin/" + stopFile
}

// hasTools checks that the programs that stop and start the servers work on each node.
func (s *Site) hasTools(ctx context.Context) error {
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		if _, err := s.isDown(ctx, n); err != nil || !s.c.HasCM || len(s.c.Nodes) == 1 {
			return err
		}
		r, err := s.shell(ctx, n, nil, scripts.FindProgram, "pssh")
		if err == nil && r.Exit == scripts.NotThere {
			err = fmt.Errorf("%s: pssh is not in the PATH, and cm_ctl and gs_guc need it; OM installs it in <gaussdbToolPath>/script/gspylib/pssh/bin", n.Name)
		}
		return err
	})
}

func (s *Site) readyToFence(ctx context.Context) error {
	if _, err := s.load(ctx); err != nil {
		return err
	}
	for _, n := range s.nodes() {
		s.machines.of[n].announced.Store(!s.isUnreachable(ctx, n))
	}
	return s.hasTools(ctx)
}

// lostSinceReady returns an error, once per machine, if a machine became unreachable after the
// operator confirmed the failover. The operator was not warned that the server on that machine may
// continue to accept writes.
func (s *Site) lostSinceReady(ctx context.Context) error {
	var errs []error
	for _, n := range s.probeAll(ctx) {
		if s.isUnreachable(ctx, n) && s.machines.of[n].announced.Swap(false) {
			errs = append(errs,
				fmt.Errorf("%s became unreachable after the failover was confirmed: make sure that its server accepts no writes before you resume", n.Name))
		}
	}
	return errors.Join(errs...)
}

func (s *Site) readyToSeize(ctx context.Context) error {
	if _, err := s.load(ctx); err != nil {
		return err
	}
	if err := s.hasTools(ctx); err != nil {
		return err
	}
	if err := s.procedures().mayTakeOver(ctx); err != nil {
		return err
	}
	if left := len(s.present(ctx)); s.c.HasCM && 2*left <= len(s.c.Nodes) {
		up, err := s.isManaged(ctx) // with a tie-breaker, a two-node CM cluster can survive the loss of one node
		if err == nil && !up {
			err = fmt.Errorf("CM would be unable to restart the cluster, because %d of %d machines are not a majority", left, len(s.c.Nodes))
		}
		return err
	}
	return nil
}
