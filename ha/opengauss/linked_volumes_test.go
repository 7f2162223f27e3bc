// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestDataIsKeptWhileAVolumeIsMissing links a standby's WAL directory or a tablespace to a directory that is
// then replaced by an empty one, as by its mount point.
func TestDataIsKeptWhileAVolumeIsMissing(t *testing.T) {
	for _, link := range []string{"pg_xlog", "pg_tblspc/99999"} {
		t.Run(filepath.Base(link), func(t *testing.T) {
			ctx, c := t.Context(), newMembers(t, 2)
			m, volume, up := c[1], filepath.Join(testDir(t), "volume"), c[0].Upstream()
			if noError(t, os.MkdirAll(m.path("pg_tblspc"), 0o700)); link != "pg_xlog" {
				noError(t, os.MkdirAll(m.path(link+"/PG_9.2_201611171_other"), 0o700))
			}
			data, err := os.Stat(m.cfg.DataDir)
			noError(t, err)
			owner := ownerOf(data)
			noError(t, os.Rename(m.path(link), volume), os.Symlink(volume, m.path(link)), os.Chown(volume, owner.UID, owner.GID), os.Chown(m.path("pg_tblspc"), owner.UID, owner.GID))
			unmount := func() {
				noError(t, os.Rename(volume, volume+".unmounted"), os.Mkdir(volume, 0o700), os.Chown(volume, owner.UID, owner.GID))
			}
			c.pair(t)
			noError(t, m.engine.Stop(ctx, ha.StopFast))
			unmount()

			follow := ha.StartSpec{Mode: ha.StartStandby, Upstream: up}
			for _, err := range []error{m.engine.Start(ctx, follow), m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up})} {
				if err == nil || !strings.Contains(err.Error(), "mount its volume") || errors.Is(err, ha.ErrNeedsRejoin) {
					t.Errorf("got %v, want advice to mount the volume, and no request for a rejoin", err)
				}
			}
			if o, err := m.engine.Observe(ctx); err != nil || o.Running || o.Unfit == "" || !hasWarning(ha.AlarmFilesMissing)(o) {
				t.Errorf("Observe = %+v, %v; want a stopped, unfit member with the alarm", o, err)
			}

			noError(t, os.Remove(volume), os.Rename(volume+".unmounted", volume), m.engine.Start(ctx, follow))
			m.awaitObservation(t, "a fit standby", func(o ha.Observation) bool { return o.Streaming && o.Unfit == "" })
			if unmount(); link != "pg_xlog" { // a server without its WAL exits
				m.awaitObservation(t, "the alarm", func(o ha.Observation) bool { return o.Answers && o.Unfit != "" && hasWarning(ha.AlarmFilesMissing)(o) })
			}
			noError(t, m.engine.Stop(ctx, ha.StopKill), os.RemoveAll(volume), m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
			m.awaitObservation(t, "a fit copy", func(o ha.Observation) bool { return o.Streaming && o.Unfit == "" })
		})
	}
}

// TestBuildKeepsLinkedDirectories covers an archive beside a linked WAL directory, and a link to that archive.
func TestBuildKeepsLinkedDirectories(t *testing.T) {
	ctx, c, base := t.Context(), newMembers(t, 2), testDir(t)
	m, volume, archive := c[1], filepath.Join(base, "volume"), filepath.Join(base, "archive")
	data, err := os.Stat(m.cfg.DataDir)
	noError(t, err)
	owner, beside := ownerOf(data), filepath.Join(volume, "archive")
	noError(t, os.Rename(m.path("pg_xlog"), volume), os.Symlink(volume, m.path("pg_xlog")), os.Chown(volume, owner.UID, owner.GID))
	c.pair(t)
	noError(t, os.Mkdir(beside, 0o700), os.WriteFile(filepath.Join(beside, "backup"), []byte("only copy"), 0o600), os.Chown(beside, owner.UID, owner.GID))

	rebuild := ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}
	if err := m.engine.Rejoin(ctx, rebuild); !errors.Is(err, ha.ErrCannotCopy) || !strings.Contains(err.Error(), beside) {
		t.Fatalf("Rejoin returned %v, want a refusal that names %s", err, beside)
	}
	noError(t, os.Rename(beside, archive), os.Symlink(archive, m.path("archive")), m.engine.Rejoin(ctx, rebuild))
	m.awaitObservation(t, "a fit copy", func(o ha.Observation) bool { return o.Streaming && o.Unfit == "" })
	if _, err := os.Stat(filepath.Join(archive, "backup")); err != nil {
		t.Errorf("the build deleted the linked directory: %v", err)
	}
}
