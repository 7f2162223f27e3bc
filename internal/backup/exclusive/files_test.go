// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package exclusive_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

func TestOnlyTheLabelOfAnInterruptedBackupIsRemoved(t *testing.T) {
	const earlier, later = "2020-01-01 00:00:00+00 with pg_probackup", "2999-01-01 00:00:00+05:30 with pg_probackup"
	for name, c := range map[string]struct {
		label       string
		dataAge     time.Duration
		ended, kept bool
	}{
		"crash":                      {later, time.Hour, false, false},
		"completed backup":           {later, time.Hour, true, true},
		"restore of a later backup":  {later, -time.Hour, false, true},
		"restore into the old files": {earlier, time.Hour, false, true},
		"build":                      {"gs_ctl full build", time.Hour, false, true},
	} {
		d, created := exclusive.Dirs{Data: t.TempDir(), Run: t.TempDir()}, time.Now().Add(-c.dataAge)
		err := errors.Join(os.WriteFile(d.Data+"/PG_VERSION", nil, 0o600), os.Chtimes(d.Data+"/PG_VERSION", created, created),
			d.Begin(atomicfile.Owner{}), os.WriteFile(d.Data+"/backup_label", []byte("LABEL: "+c.label+"\n"), 0o600))
		if c.ended {
			err = errors.Join(err, d.End())
		}
		if err := errors.Join(err, d.BeforeStart()); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(d.Data + "/backup_label"); (err == nil) != c.kept {
			t.Errorf("%s: the label is kept: %t, want %t", name, err == nil, c.kept)
		}
	}
}

// TestLabelOutlastsAMapThatCannotBeRemoved keeps the label, because only the label shows whose map it is.
func TestLabelOutlastsAMapThatCannotBeRemoved(t *testing.T) {
	d, created := exclusive.Dirs{Data: t.TempDir(), Run: t.TempDir()}, time.Now().Add(-time.Hour)
	err := errors.Join(os.WriteFile(d.Data+"/PG_VERSION", nil, 0o600), os.Chtimes(d.Data+"/PG_VERSION", created, created), d.Begin(atomicfile.Owner{}),
		os.WriteFile(d.Data+"/backup_label", []byte("LABEL: 2999-01-01 00:00:00+00 with pg_probackup\n"), 0o600), os.MkdirAll(d.Data+"/tablespace_map/x", 0o700))
	if err != nil {
		t.Fatal(err)
	}
	err = d.BeforeStart()
	if _, missing := os.Stat(d.Data + "/backup_label"); err == nil || missing != nil {
		t.Errorf("BeforeStart = %v, and the label gives %v; want an error and the label", err, missing)
	}
}
