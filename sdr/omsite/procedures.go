// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// procedures holds the operations that differ between the two kinds of cluster: [streaming] and
// [sharedStorage]. Both build on a [Site], which runs programs, queries servers and keeps the
// relation record.
type procedures interface {
	// tool returns the openGauss tool for this kind of cluster.
	tool() gssdr.Tool
	// validate returns an error if the configuration does not allow the given part of a task.
	validate(p sdr.Part) error
	// mayTakeOver returns an error if a failover could not promote a server now.
	mayTakeOver(ctx context.Context) error
	// mayRefuse returns an error if it is too late to reject a switchover.
	mayRefuse(ctx context.Context) error

	// The steps of each [sdr.Part].
	offer(other sdr.Site) []plan.Step
	join(other sdr.Site) []plan.Step
	yield(other sdr.Site) []plan.Step
	take(other sdr.Site) []plan.Step
	follow(other sdr.Site) []plan.Step
	fence() []plan.Step
	seize(other sdr.Site) []plan.Step
	settle() []plan.Step
	dissolve() []plan.Step
	leave() []plan.Step
}

// procedures returns the implementation for this kind of cluster. It treats unreachable machines as
// the site's current [view] specifies.
func (s *Site) procedures() procedures {
	if s.c.Storage == "" {
		return streaming{s}
	}
	return sharedStorage{s}
}

// part returns the steps for this site's part of a task.
func (s *Site) part(p sdr.Part, other sdr.Site) ([]plan.Step, error) {
	impl := s.procedures()
	if err := impl.validate(p); err != nil {
		return nil, err
	}
	switch p {
	case sdr.PartOffer:
		return impl.offer(other), nil
	case sdr.PartJoin:
		return impl.join(other), nil
	case sdr.PartYield:
		return impl.yield(other), nil
	case sdr.PartTake:
		return impl.take(other), nil
	case sdr.PartFollow:
		return impl.follow(other), nil
	case sdr.PartFence:
		return impl.fence(), nil
	case sdr.PartSeize:
		return impl.seize(other), nil
	case sdr.PartSettle:
		return impl.settle(), nil
	case sdr.PartDissolve:
		return impl.dissolve(), nil
	case sdr.PartLeave:
		return impl.leave(), nil
	}
	return nil, fmt.Errorf("omsite: unknown part %q", p)
}
