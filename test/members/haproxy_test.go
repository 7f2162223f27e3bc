// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/fixture"
)

// balance starts HAProxy with the configuration from docs/reference/http.md and returns the port for writes.
func (s *site) balance() int {
	s.Helper()
	program, err := exec.LookPath("haproxy")
	if err != nil {
		s.Skipf("needs HAProxy: %v", err)
	}
	ports, err := freeport.Take(2)
	s.Must(err)
	swaps := []string{"*:5000", fmt.Sprintf("127.0.0.1:%d", ports[0]), "*:5001", fmt.Sprintf("127.0.0.1:%d", ports[1])}
	for i, m := range s.Hosts {
		cfg, err := member.Load(m.File)
		s.Must(err)
		_, port, _ := strings.Cut(cfg.HTTP.Listen, ":")
		swaps = append(swaps, fmt.Sprintf("10.77.0.%d:5432 check port 8008", i+1), m.Address()+" check port "+port)
	}
	s.WriteFile(s.Path("haproxy.cfg"), strings.NewReplacer(swaps...).Replace(fixture.Example(s, "reference/http.md", "defaults\n")), 0o600)
	s.AddLog(s.Path("haproxy.cfg"))
	s.Spawn(exec.Command(program, "-db", "-f", s.Path("haproxy.cfg")), s.Path("haproxy.log"))
	return ports[0]
}

// TestFailoverBehindHAProxyLosesNoRow runs an application that connects only to HAProxy, which uses
// the documented configuration. With -v it prints how long writes were blocked.
func TestFailoverBehindHAProxyLosesNoRow(t *testing.T) {
	s := newSite(t, quorumMode)
	s.primary(nil, 2)
	proxy, err := pgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d user=app password='of the app' dbname=orders sslmode=disable", s.balance()))
	s.Must(err)
	app := s.StartWriter("the application", s.Table(proxy, "t"), 5*time.Millisecond, 2*time.Second)
	writesOn := func(what string) {
		t.Helper()
		enough := app.Ledger.Len() + 20
		s.Until("writes after "+what, func() bool { return app.Ledger.Len() >= enough })
		gap, _ := app.Blocked()
		app.Gaps.Mark()
		t.Logf("%s: writes were blocked for %.2f s", what, gap.Seconds())
	}
	writesOn("the start")

	s.switchOver()
	writesOn("a switchover")

	old := s.primary(nil, 2)
	s.Kill(old)
	s.SignalServer(syscall.SIGKILL, old)
	s.primary(old, 1)
	writesOn("the death of the primary's manager and server")
	s.Start(old)
	s.primary(nil, 2)

	app.Stop()
	app.CheckRows("the return of the former primary")
}
