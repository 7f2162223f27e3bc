// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestUnsyncedFilesAreRepaired(t *testing.T) {
	const started, altered, zeros = "port = 1\n", "port = 2\n", "\x00\x00\x00\x00\x00"
	for name, tt := range map[string]struct {
		conf, backup, index string
		backupAge           time.Duration
		want                string
		keepsIndex          bool
	}{
		"no damage":               {conf: "port = 3", backup: altered, index: "\x01" + zeros, want: "port = 3", keepsIndex: true},
		"an empty file":           {backup: altered, backupAge: -time.Hour, index: zeros, want: altered},
		"zeros":                   {conf: "port" + zeros, backup: altered, backupAge: -time.Hour, index: zeros, want: altered},
		"an older backup":         {backup: altered, backupAge: time.Hour, index: zeros, want: started},
		"the backup is empty too": {backupAge: -time.Hour, want: started},
		"the backup is cut short": {backup: "port =", backupAge: -time.Hour, index: zeros, want: started},
	} {
		t.Run(name, func(t *testing.T) {
			dir := &gsdata.Dir{DataDir: t.TempDir(), RunDir: t.TempDir(), Log: zap.NewNop()}
			in := &instance{dir: dir, conf: &gsconf.Files{Dir: dir}, log: dir.Log}
			file, index, written := in.conf.Path(), dir.Path("pg_audit/"+auditIndex), time.Now().Add(-tt.backupAge)
			testkit.Must(t, os.WriteFile(file, []byte(started), 0o600), os.Mkdir(filepath.Dir(index), 0o700))
			in.keepConf()
			for path, text := range map[string]string{file: tt.conf, file + ".bak": tt.backup, index: tt.index, dir.Path("pg_audit/0_adt"): "record"} {
				testkit.Must(t, os.WriteFile(path, []byte(text), 0o600))
			}
			testkit.Must(t, os.Chtimes(file+".bak", written, written))
			if tt.conf == "" && in.conf.Edit(t.Context(), func(f *conf.File) error { return f.Set("port", "4") }) == nil {
				t.Error("the empty file was edited, want an error")
			}
			in.repairUnsyncedFiles()

			if got, err := os.ReadFile(file); string(got) != tt.want {
				t.Errorf("postgresql.conf is %q (%v), want %q", got, err, tt.want)
			}
			if _, err := os.Stat(index); (err == nil) != tt.keepsIndex {
				t.Errorf("the index gives %v, want it kept: %v", err, tt.keepsIndex)
			}
			if aside, _ := filepath.Glob(dir.Path("pg_audit/unindexed-*/0_adt")); (aside == nil) != tt.keepsIndex {
				t.Errorf("the records that were set aside are %q, want none only if the index is kept", aside)
			}
		})
	}
}
