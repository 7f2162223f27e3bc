// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestReplacedRolePasswordIsAppliedOrReported(t *testing.T) {
	const key = "setup.roles[0].password"
	file := filepath.Join(t.TempDir(), "app-password")
	overwrite(t, file, "first")
	c := &Config{Setup: Setup{Roles: []Role{{Name: "app", Password: Secret{File: file}}}}}
	core, logs := observer.New(zap.WarnLevel)
	m := &Member{files: c.fileStates(), log: &Logger{Logger: zap.New(core)}}
	reload := func() (done Reloaded) {
		if errs := m.renewFiles(c, &done); len(errs) > 0 {
			t.Errorf("renewFiles() = %v, want no error", errs)
		}
		m.logReload(done, nil)
		return done
	}
	overwrite(t, file, "second")
	if done := reload(); !slices.Equal(done.Ignored, []string{key}) || logs.FilterMessageSnippet("setup.reconcile").Len() != 1 {
		t.Errorf("without setup.reconcile: %+v, and the warnings %v; want the key to be reported", done, logs.All())
	}
	c.Setup.Reconcile = true
	overwrite(t, file, "third")
	if done := reload(); !slices.Equal(done.Changed, []string{key}) {
		t.Errorf("with setup.reconcile: %+v, want the key to be applied", done)
	}
	c.Setup.Reconcile = false
	os.Remove(file)
	if reload(); logs.Len() != 1 {
		t.Errorf("after the file was deleted, the warnings are %v, want no new one", logs.All())
	}
}
