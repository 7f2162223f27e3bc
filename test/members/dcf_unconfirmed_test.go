// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestRealDCFAsynchronousCommitsAreNotSafe loses a leader whose own synchronous_commit is off.
func TestRealDCFAsynchronousCommitsAreNotSafe(t *testing.T) {
	s := newGroup(t)
	if s == nil {
		return
	}
	setLevel := func(h *host, level string) {
		s.Must(conf.Edit(t.Context(), filepath.Join(h.Data, "postgresql.conf"), func(f *conf.File) error { return f.Set("synchronous_commit", level) }))
		s.SignalServer(syscall.SIGHUP, h)
	}
	old := s.primary(nil, 2)
	s.openAdmin(s.Others(old)[0])
	setLevel(old, "off")
	s.AwaitStatus(s.admin, "the record of unconfirmed commits", func(status ha.ClusterStatus) bool { return status.Reign.Unconfirmed })
	s.AwaitOutput(old, 0, "synchronous_commit is off", "status")

	s.PowerOff(old)
	next := s.primary(old, 1)
	terms, err := s.admin.History(t.Context())
	s.Must(err)
	if last := terms[len(terms)-1]; last.Loss.Kind != ha.LossUnknown || last.LossReason != "unconfirmed-commits" {
		t.Errorf("term %d has the loss %v (%s), want an unknown loss because of unconfirmed commits", last.Term, last.Loss, last.LossReason)
	}
	history, _ := s.Gausskit(next, "history")
	s.Note("the history:\n%s", history)

	setLevel(next, "on")
	s.AwaitStatus(s.admin, "the end of unconfirmed commits", func(status ha.ClusterStatus) bool { return !status.Reign.Unconfirmed })
}
