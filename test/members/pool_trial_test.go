// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// trialSetup has a program that adds a row each time that it runs.
const trialSetup = `setup:
  roles: [{name: app, password: {file: %s}}]
  databases: [{name: orders, owner: app}]
  program: {run: [/bin/sh, -c, 'gsql -d orders -v ON_ERROR_STOP=1 -c "CREATE TABLE IF NOT EXISTS seeded (n int); INSERT INTO seeded VALUES (1)"']}
`

// tryOnOneMachine adds a setup to the files of the trial, runs them through a switchover and the loss of the primary, and stops them.
// It leaves the application's user and database.
func (p *pool) tryOnOneMachine() {
	p.Cleanup(func() { // the lab can end only the processes of hosts with their own network
		for _, h := range p.Hosts {
			fence := exec.Command(p.base+"/fence", p.base)
			fence.Env = append(os.Environ(), "GAUSSKIT_TARGET="+h.Name)
			if out, err := fence.CombinedOutput(); err != nil {
				p.Errorf("cannot kill the servers of %s: %v: %s", h, err, out)
			}
		}
	})
	trial := &pool{site: &site{Lab: fixture.NewLab(p.T)}}
	trial.Build(p.Program)
	for i, name := range []string{"m1", "m2", "witness"} {
		h := trial.AddLocalHost(5432 + 100*i)
		h.File, h.Data = filepath.Join(p.base, name+".yaml"), filepath.Join(p.base, name, "data")
	}
	members := trial.Hosts[:2]
	trial.Explain = func() string {
		status, _ := trial.Gausskit(members[0], "status")
		return status
	}
	healthy := func() *host {
		trial.sharedPrimary(nil, 1)
		trial.AwaitOutput(members[0], 0, "", "status", "--check")
		return trial.sharedPrimary(nil, 1)
	}
	trial.WriteFile(p.Path("app-password"), "Of_the_app1\n", 0o644)
	for _, h := range members {
		trial.WriteFile(h.File, trial.ReadFile(h.File)+fmt.Sprintf(trialSetup, p.Path("app-password")), 0o644)
	}
	trial.Expect(members[0], 0, "member m1", "member", "--check")
	trial.Start(trial.Hosts...)
	trial.openAdmin(members[0])
	first := healthy()
	second := fixture.Without(members, first)[0]
	trial.Expect(first, 0, "data", "volume", "info", "data")
	seeded := []string{"sql", "-d", "orders", "SELECT count(*) || ' run, ' || current_setting('lc_collate') FROM seeded"}
	trial.AwaitOutput(first, 0, "1 run, C.UTF-8", seeded...)
	if rules := p.ReadFile(first.Data + "/pg_hba.conf"); !strings.Contains(rules, "\nhostssl") {
		p.Errorf("pg_hba.conf has no hostssl rule for clients:\n%s", rules)
	}
	app := trial.verifyingApp(p.rootCert, members...)
	w := trial.StartWriter("the application of the trial", trial.Table(app, "trial"), 50*time.Millisecond, 2*time.Second)

	trial.Expect(first, 0, "", "switchover", "-y")
	w.Verify("a switchover")
	if primary := healthy(); primary != second {
		p.Fatalf("the primary is %s, want %s", primary, second)
	}
	server := trial.ServerPID(second)
	trial.Kill(second)
	trial.sharedPrimary(second, 0)
	w.Verify("the loss of the primary's manager")
	if _, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", server)); err == nil {
		p.Errorf("the server of %s still runs, want it killed by the fence program", second)
	}
	trial.Start(second)
	healthy()
	trial.Expect(first, 0, "1 run", seeded...)
	w.Stop()
	trial.Stop(syscall.SIGTERM, second)
	// A signal would now stop the primary during a reform, which hangs until the timeout.
	trial.Expect(first, 0, "the cluster is stopped", "stop", "-y")
	trial.Stop(syscall.SIGTERM, trial.Hosts...)
	trial.Note("the trial has stopped")
	for _, h := range members {
		if pid, err := h.ReadPID(); err == nil && syscall.Kill(pid, 0) == nil {
			p.Errorf("the server of %s still runs, want it stopped", h)
		}
	}
}
