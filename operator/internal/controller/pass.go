// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// pass is one reconciliation of one cluster.
type pass struct {
	*reconciler
	cluster *api.Cluster // its status is updated as the pass goes
	before  api.Status
	now     time.Time
	session *session

	members     []*member // in the order of their numbers
	highest     int       // the highest number of any member, including removed ones
	template    objects.Template
	memberFiles files                                 // the members' Secret
	files       string                                // a hash of the members' Secret
	routed      []string                              // the addresses in the write Service
	slices      map[string]*discoveryv1.EndpointSlice // by suffix, as read before the store
	podSettings []byte                                // those that the API server has admitted
	remarks     []string                              // what the spec does not change by design

	running *decide.Step  // the operation that was running before the store was read
	store   *decide.Store // nil if it did not answer
	nodes   control.Report
	view    *decide.View // nil if the pass ended early

	seen      map[string]time.Time // the next value of session.seen
	unsettled bool                 // something is too recent to report
	pending   []note               // why the spec is not in effect yet
}

func (p *pass) run(ctx context.Context) error {
	p.template = objects.Template{Cluster: p.cluster, OperatorImage: p.image, PullSecrets: p.pullSecrets}
	if usable, err := p.observeObjects(ctx); err != nil || !usable {
		return err
	}
	if p.cluster.Status.Database == nil {
		return p.checkImage(ctx)
	}
	p.slices = map[string]*discoveryv1.EndpointSlice{}
	// An operation changes the store, so what is read while one runs is not a basis for the next step.
	p.running = p.session.running()
	for _, part := range []func(context.Context) error{
		p.ensureClaims, p.observeWAL, p.replaceUnbound, p.checkBackupClaim, p.checkBackupMount,
		p.ensureMemberServices, p.ensureServices, p.admitPodSettings, p.ensureShared,
		p.ensureSecrets, p.buildPods, p.ensurePods, p.observeStore, p.askPods, p.repairRoutes, p.labelRoles, p.checkImage, p.growClaims, p.ensureWAL, p.ensurePooler,
	} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	if p.running != nil {
		p.pending = append(p.pending, noteOf(*p.running))
		return nil
	}
	if p.awaitsCheck() {
		return nil
	}
	return p.act(ctx, decide.Steps(*p.view))
}
