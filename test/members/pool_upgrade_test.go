// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestRealPoolUpgrade takes a cluster on shared storage from the last but one installation in GAUSSHOMES to the last
// one, under a writer. The upgrade is undone once, and the cluster loses its primary before the commit.
func TestRealPoolUpgrade(t *testing.T) {
	homes := filepath.SplitList(os.Getenv("GAUSSHOMES"))
	if len(homes) < 2 {
		t.Skip("runs real openGauss servers; needs several releases in GAUSSHOMES")
	}
	old, next := homes[len(homes)-2], homes[len(homes)-1]
	t.Setenv("GAUSSHOME", old)
	p := newPool(t)
	if p == nil {
		return
	}
	p.Start(p.Hosts...)
	primary := p.healthy()
	p.createApplication(primary)
	p.Engine, p.Tables = fixture.OpenGauss, untidy.Gauss{Database: "orders", SharedStorage: true, OneDatabase: true}
	p.CreateTables()
	var err error
	p.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, p.Hosts...))
	p.Must(err)
	w := p.StartWriter("the application", p.Table(p.app, "t"), 50*time.Millisecond, 2*time.Second)
	run := func(command, want, home string) {
		p.Helper()
		w.Gaps.Mark()
		p.Expect(p.Hosts[0], 0, want, append(fixture.Commands(p, "opengauss/upgrade.md", command)[0], "--yes")...)
		w.Verify(command)
		blocked, _ := w.Blocked()
		p.Note("RESULT %s blocked writes for %.1f s", command, blocked.Seconds())
		p.checkStandby(w, p.Others(p.sharedPrimary(nil, 1))[0])
		p.wantPrograms(home)
	}

	for _, h := range p.Hosts {
		// The hosts share one file system, and each manager needs its own socket in the directory "bin".
		p.MustRun(p.asOmm(h, "sh", "-c", `mkdir -p "$1/bin" && ln -s "$0"/bin/* "$1/bin" && ln -s "$0"/lib "$0"/share "$0"/upgrade_sql.tar.gz "$1"`, next, h.Data+".next"))
		p.Configure(h, p.Replace(p.ReadFile(h.File), h.Data+".app", fmt.Sprintf("%s.app, upgradePrograms: %[1]s.next", h.Data)))
		p.Restart(h)
		p.healthy()
		if h == p.Hosts[0] {
			p.Expect(h, 3, "set server.upgradePrograms on all members", "upgrade", "--yes")
		}
	}
	run("gausskit upgrade --reason", ": uncommitted", next)
	p.AwaitOutput(p.Hosts[0], 0, "upgrade-unfinished", "status")
	run("gausskit upgrade --undo", ": undone", old)
	run("gausskit upgrade --reason", ": uncommitted", next)

	lost := p.sharedPrimary(nil, 1)
	p.cutPower(lost)
	w.Verify("the loss of the primary's host")
	p.boot(lost)
	p.sharedPrimary(nil, 1)
	run("gausskit upgrade --commit", ": done", next)
	p.Expect(p.Hosts[0], 3, "cannot be undone", "upgrade", "--undo", "--yes")

	for _, h := range p.Hosts {
		p.Configure(h, p.Replace(p.ReadFile(h.File), h.Data+".app, upgradePrograms: ", ""))
		p.Restart(h)
		primary = p.healthy()
	}
	p.Expect(primary, 0, "already runs", "upgrade", "--yes")
	p.Expect(primary, 0, "", "switchover", "--yes")
	w.Verify("a switchover without the old release")
	w.Stop()
	p.CheckTables()
}

// wantPrograms checks that both servers of each host run from an installation.
func (p *pool) wantPrograms(home string) {
	p.Helper()
	for _, h := range p.Hosts {
		var found []string
		h.Signal(p.T, 0, func(pid int) bool {
			program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
			if name := filepath.Base(program); name == "gaussdb" || name == "dssserver" {
				found = append(found, program)
			}
			return false
		})
		if list := strings.Join(found, " "); len(found) < 2 || strings.Count(list, home+"/") != len(found) {
			p.Errorf("%s runs %s, want gaussdb and dssserver from %s", h, list, home)
		}
	}
}
