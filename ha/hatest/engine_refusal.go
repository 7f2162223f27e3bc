// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
)

// fixedManager answers an engine's questions during a rejoin.
type fixedManager struct {
	review, source error
	askedSource    bool
}

func (*fixedManager) ForkPoint(context.Context, uint32) (ha.LSN, error)  { return 0, nil }
func (*fixedManager) HiddenFork(context.Context, uint32) (ha.LSN, error) { return 0, nil }
func (*fixedManager) FirstTerm(context.Context) (ha.Reign, error)        { return ha.Reign{}, nil }
func (m *fixedManager) Review(context.Context, ha.SavedWAL) error        { return m.review }

func (m *fixedManager) CheckUpstream(context.Context) error {
	m.askedSource = true
	return m.source
}

// refusedRejoinKeepsData checks that neither a rewind nor a copy proceeds if the manager refuses it, or cannot
// answer. An engine may ignore RejoinSpec.Evidence, but not on some paths only.
func refusedRejoinKeepsData(l *lab) {
	if _, saves := l.member(0).Engine().(ha.WALSaver); !saves {
		return
	}
	old, heir := l.diverge()
	var m fixedManager
	rejoin := func(requested bool) error {
		return old.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2, Copy: requested, Reviewer: struct{ ha.WALReviewer }{&m}, Evidence: &m})
	}
	for _, m.review = range []error{errors.New("the store is unreachable"), ha.ErrDataAtRisk} {
		l.wants("rewind without the reviewer's approval", rejoin(false), m.review)
		l.wants("copy without the reviewer's approval", rejoin(true), m.review)
	}
	m.review, m.source = nil, ha.ErrDataAtRisk
	err := rejoin(false)
	if !m.askedSource {
		l.Skip("the engine does not use RejoinSpec.Evidence")
	}
	l.wants("rewind to a damaged upstream", err, m.source)
	l.wants("copy of a damaged upstream", rejoin(true), m.source)
	l.must("start of the held data", old.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	l.arrives(old, "lost")

	m.source = nil
	l.must("approved rejoin", rejoin(false))
	l.healed(old, heir)
	m.source = ha.ErrCannotCopy
	l.wants("copy of a damaged upstream to a streaming standby", rejoin(true), m.source)
}
