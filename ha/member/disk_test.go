// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"context"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestDiskAlarm uses thresholds that any disk is below, and that none is.
func TestDiskAlarm(t *testing.T) {
	cfg := newConfig(t)
	cfg.HTTP.OpenRead = true
	cfg.Disk = member.Disk{Warning: "1000000000GiB", Critical: "off"}
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	alarm := func(code ha.AlarmCode) string {
		w, _ := m.Node().Status().Warnings.Get(code)
		return w.Text
	}
	testkit.Await(t, limit, "an alarm that names the data directory", func() bool {
		return strings.Contains(alarm(ha.AlarmDiskLow), cfg.DataDir+" (data, run)")
	})
	testkit.Await(t, limit, "the metric", func() bool {
		return strings.Contains(read(cfg.HTTP.Listen, "/metrics"),
			`gausskit_disk_free_bytes{cluster="orders",member="m1",path="`+cfg.DataDir+`",volume="data"}`)
	})

	cfg.Disk.Critical = "5"
	if _, err := m.Reload(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "disk.critical") {
		t.Errorf("a threshold without a unit gives the error %v, want one that names disk.critical", err)
	}
	cfg.Disk.Critical = cfg.Disk.Warning
	_, err = m.Reload(t.Context(), cfg)
	testkit.Must(t, err)
	testkit.Await(t, limit, "only the critical alarm", func() bool { return alarm(ha.AlarmDiskFull) != "" && alarm(ha.AlarmDiskLow) == "" })
}
