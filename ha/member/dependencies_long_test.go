// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestUnusableHooksAreReportedUntilFixed(t *testing.T) {
	t.Parallel()
	cfg, promote, changed := newConfig(t), filepath.Join(t.TempDir(), "promote"), filepath.Join(t.TempDir(), "changed")
	testkit.Must(t, errors.Join(os.WriteFile(promote, []byte("#!/bin/sh\r\n"), 0o755), os.WriteFile(changed, []byte("#!/bin/sh\n"), 0o644)))
	cfg.Hooks.Promote.Run, cfg.Hooks.Changed.Run = []string{promote}, []string{changed}
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(t.Context())) }()
	text := func(code ha.AlarmCode) string {
		w, _ := m.Node().Status().Warnings.Get(code)
		return w.Text
	}
	testkit.Await(t, limit, "both warnings", func() bool {
		return strings.Contains(text(readiness.PromotionBlocked), `interpreter "/bin/sh\r"`) && strings.Contains(text(readiness.HookUnusable), "hooks.changed")
	})
	testkit.Must(t, errors.Join(os.WriteFile(promote, []byte("#!/bin/sh\n"), 0o755), os.Chmod(changed, 0o755)))
	testkit.Await(t, limit, "the end of both warnings", func() bool { return text(readiness.PromotionBlocked)+text(readiness.HookUnusable) == "" })
}
