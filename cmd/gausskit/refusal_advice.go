// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// advisedRefusal is a refusal by a cluster that has alarms. The refusal has only the cause; the status has the remedies.
type advisedRefusal struct {
	error
	status ha.ClusterStatus
}

func (e *advisedRefusal) Unwrap() error { return e.error }

// withAdvice adds the cluster's status to a refusal, unless its cause is a mistake in the command.
func (p *program) withAdvice(ctx context.Context, store dcs.Store, err error) error {
	if codeOf(err) != exitRefused || errors.Is(err, errNotConfirmed) {
		return err
	}
	if refused, ok := errors.AsType[*ha.RefusedError](err); ok && (refused.Code == ha.RefusalNoMember || refused.Code == ha.RefusalNoReason) {
		return err
	}
	status, unread := p.readStatus(ctx, store)
	if unread != nil || len(status.Advice) == 0 {
		return err
	}
	return &advisedRefusal{err, status}
}

// writeRefusalAdvice names the alarms before their remedies, because they need not be the cause of the refusal.
func (p *program) writeRefusalAdvice(s *ha.ClusterStatus) {
	var names []string
	for _, a := range s.ActiveAlarms() {
		names = append(names, alarmName(a.Code, a.Member))
	}
	p.wrapped(p.errOut, "Alarms: ", plain(strings.Join(names, ", ")), plainStyle)
	p.writeAdvice(p.errOut, s.Advice)
}
