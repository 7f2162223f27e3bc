// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestAuditTrailLeavesTheDataDirectory(t *testing.T) {
	const own, aside = "run/gausskit-audit", "run/gausskit-audit-TIME"
	for name, tt := range map[string]struct {
		setting, parameter string
		from               string // the directory that has a record; by default data/pg_audit
		begun, restored    bool
		link               bool // data/pg_audit links to from
		when               auditMove
		record, value      string // where the record and the setting end up
	}{
		"the default":                   {record: own, value: own},
		"another name":                  {setting: "audit", from: "data/audit", record: own, value: own},
		"a configured name":             {setting: "/" + own, parameter: "audit", from: "data/audit", record: own, value: own},
		"the value of another member":   {setting: "/other/gausskit-audit", record: own, value: own},
		"a second trail":                {begun: true, record: aside, value: own},
		"a backup":                      {restored: true, record: aside, value: own},
		"a link to another volume":      {from: "volume", link: true, record: "volume", value: "volume"},
		"the user's place":              {setting: "/volume", record: "data/pg_audit", value: "volume"},
		"an unused trail in a build":    {setting: "/volume", when: auditBeforeBuild, record: aside, value: "volume"},
		"a part of an unfinished build": {setting: "/" + own, begun: true, restored: true, when: auditBeforeBuild, record: "data/pg_audit", value: own},
	} {
		t.Run(name, func(t *testing.T) {
			base, err := filepath.EvalSymlinks(t.TempDir())
			testkit.Must(t, err)
			write := func(name, text string) {
				testkit.Must(t, os.MkdirAll(filepath.Dir(base+"/"+name), 0o700), os.WriteFile(base+"/"+name, []byte(text), 0o600))
			}
			settings := ""
			if filepath.IsAbs(tt.setting) {
				tt.setting = base + tt.setting
			}
			if tt.setting != "" {
				settings = "audit_directory = '" + tt.setting + "'\n"
			}
			if tt.from == "" {
				tt.from = "data/pg_audit"
			}
			for name, text := range map[string]string{
				"data/postgresql.conf": settings, "data/PG_VERSION": "9.2\n", "data/global/pg_control": "x", "data/pg_xlog/x": "",
				"data/pg_csnlog/x": "", tt.from + "/0_adt": "record",
			} {
				write(name, text)
			}
			dir := &gsdata.Dir{DataDir: base + "/data", RunDir: base + "/run", Log: zap.NewNop()}
			if tt.begun {
				write(own+"/index_table_new", "index")
			}
			if tt.restored {
				testkit.Must(t, dir.MarkIncomplete(gsdata.InitMark))
			}
			if tt.link {
				testkit.Must(t, os.Symlink(base+"/"+tt.from, dir.Path("pg_audit")))
			}
			mc := &managedConfig{instance: &instance{dir: dir, conf: &gsconf.Files{Dir: dir}, log: dir.Log}}
			mc.params.Store(&map[string]string{auditParameter: tt.parameter})
			testkit.Must(t, mc.moveAudit(t.Context(), tt.when), mc.moveAudit(t.Context(), tt.when))

			deep, _ := filepath.Glob(base + "/*/*/0_adt")
			found, _ := filepath.Glob(base + "/*/0_adt")
			found = append(found, deep...)
			if len(found) != 1 || regexp.MustCompile(`\d{8}T[\d.]+Z`).ReplaceAllString(found[0], "TIME") != base+"/"+tt.record+"/0_adt" {
				t.Errorf("the record is in %v, want it only in %s", found, tt.record)
			}
			c, err := conf.Load(mc.conf.Path())
			testkit.Must(t, err)
			if got := c.Effective()[auditParameter]; got != base+"/"+tt.value {
				t.Errorf("audit_directory = %s, want %s", got, tt.value)
			}
		})
	}
}

func TestAuditTrailDoesNotBlockARepeatedBuild(t *testing.T) {
	dir := &gsdata.Dir{DataDir: t.TempDir(), RunDir: t.TempDir(), Log: zap.NewNop()}
	testkit.Must(t, os.WriteFile(dir.Path(gsdata.ConfFile), nil, 0o600), os.WriteFile(dir.Path(gsdata.BuildMarker), nil, 0o600))
	mc := &managedConfig{instance: &instance{dir: dir, conf: &gsconf.Files{Dir: dir}, log: dir.Log}}
	mc.params.Store(&map[string]string{})
	if err := mc.moveAudit(t.Context(), auditBeforeBuild); err != nil {
		t.Errorf("moveAudit after an interrupted first copy = %v, want no error", err)
	}
}
