// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *member) fileText(name string) string {
	m.t.Helper()
	text, err := os.ReadFile(m.path(name))
	succeed(m.t, err)
	return string(text)
}

func (m *member) appendLine(name, line string) {
	m.t.Helper()
	succeed(m.t, os.WriteFile(m.path(name), []byte(m.fileText(name)+line+"\n"), 0o600))
}

func (m *member) valueInFile(name string) string {
	s, _ := conf.Parse("", m.fileText("postgresql.conf")).Get(name)
	return s.Value
}

func (m *member) setParameters(parameters map[string]string) {
	m.t.Helper()
	_, err := m.engine.SetParameters(m.t.Context(), parameters)
	succeed(m.t, err)
}

func startedPrimary(t *testing.T) *member {
	m := newMembers(t, 1)[0]
	succeed(t, m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}))
	return m
}

func TestValueThatOnlyTheServerCanCheck(t *testing.T) {
	m, ctx := startedPrimary(t), t.Context()
	before, bad := m.fileText("postgresql.conf"), map[string]string{"log_timezone": "Mars/Base"}
	_, reviewErr := m.engine.Review(ctx, bad, nil, []string{"log_timezone"})
	_, setErr := m.engine.SetParameters(ctx, bad)
	for _, err := range []error{reviewErr, setErr} {
		if !strings.Contains(fmt.Sprint(err), `invalid value for parameter "log_timezone"`) {
			t.Errorf("an unknown time zone returned %v, want the server's error", err)
		}
	}
	if m.fileText("postgresql.conf") != before {
		t.Error("the rejected value changed postgresql.conf")
	}
	m.setParameters(map[string]string{"log_timezone": "Asia/Tokyo"})
	succeed(t, m.engine.CheckRestart(ctx))

	// With another fault in the file, only the running server shows that it does not take the value.
	m.setParameters(nil)
	m.appendLine("postgresql.conf", "timezone = 'Mars/Base'")
	if err := m.engine.CheckRestart(ctx); !errors.Is(err, ha.ErrWouldNotStart) {
		t.Errorf("CheckRestart returned %v, want ErrWouldNotStart", err)
	}
	m.setParameters(map[string]string{"wal_sender_timeout": "7s"})
	before = m.fileText("postgresql.conf")
	if _, err := m.engine.SetParameters(ctx, bad); err == nil || m.fileText("postgresql.conf") != before {
		t.Errorf("an unknown time zone returned %v, want an error and an unchanged file", err)
	}
}

func TestRemovedParameterRestoresItsLines(t *testing.T) {
	m, ctx := startedPrimary(t), t.Context()
	m.appendLine("postgresql.conf", "work_mem = 5MB\nWork_Mem '6MB'  # tuned")
	before := m.fileText("postgresql.conf")
	for _, remove := range []func(){
		func() { m.setParameters(nil) },
		func() { // by a new manager that has lost its run directory
			succeed(t, errors.Join(m.engine.Stop(ctx, ha.StopImmediate), m.engine.Close(), os.Remove(m.cfg.DataDir+".run/parameters")))
			m.engine = m.newEngine()
			succeed(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
		},
	} {
		m.setParameters(map[string]string{"max_prepared_transactions": "300", "work_mem": "7MB", "wal_sender_timeout": "7s"})
		m.setParameters(map[string]string{"max_prepared_transactions": "400", "work_mem": "8MB"})
		if got := m.valueInFile("work_mem"); got != "8MB" {
			t.Errorf("work_mem is %q, want 8MB", got)
		}
		if remove(); m.fileText("postgresql.conf") != before {
			t.Fatalf("after the removal, postgresql.conf is\n%s\nwant\n%s", m.fileText("postgresql.conf"), before)
		}
	}
}

// An earlier release overwrote the line, and listed only the parameter's name.
func TestParameterOfAnEarlierReleaseIsRemoved(t *testing.T) {
	m := startedPrimary(t)
	m.appendLine("postgresql.conf", "wal_sender_timeout = 7s")
	succeed(t, os.WriteFile(m.cfg.DataDir+".run/parameters", []byte("wal_sender_timeout\n"), 0o600))
	m.setParameters(map[string]string{"wal_sender_timeout": "8s"})
	if m.setParameters(nil); m.valueInFile("wal_sender_timeout") != "" {
		t.Errorf("the removed parameter is %s, want no value", m.valueInFile("wal_sender_timeout"))
	}
}

func TestNewMemberInheritsTheReplacedValue(t *testing.T) {
	ms, ctx := newMembers(t, 2), t.Context()
	want, set := ms[0].valueInFile("max_prepared_transactions"), map[string]string{"max_prepared_transactions": "300", "work_mem": "7MB"}
	succeed(t, ms[1].Wipe())
	ms[0].setParameters(set)
	ms[1].setParameters(set)
	succeed(t, ms[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	succeed(t, ms[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: ms[0].Upstream()}))
	for _, m := range ms {
		m.setParameters(nil)
		if got := m.valueInFile("max_prepared_transactions"); got != want || want == "" || m.valueInFile("work_mem") != "" {
			t.Errorf("%s returned to %q and work_mem %q, want %q and none", m.cfg.Member, got, m.valueInFile("work_mem"), want)
		}
	}
}

func TestCrashingServerIsReported(t *testing.T) {
	m, ctx := newMembers(t, 1)[0], t.Context()
	if !shared.simulated {
		t.Skip("needs the simulator's planted fault")
	}
	succeed(t, os.WriteFile(m.path("simulated_prepared_transactions"), []byte("15"), 0o644))
	m.setParameters(map[string]string{"max_prepared_transactions": "10"})
	var alarm ha.Warning
	await(t, "the alarm", func() bool {
		o, err := m.engine.Observe(ctx)
		if alarm, _ = o.Warnings.Get("crash-loop"); err == nil && !o.Running && alarm.Text == "" {
			_ = m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}) // the server may crash before it answers
		}
		return alarm.Text != ""
	})
	if !strings.Contains(alarm.Text, "FATAL: maximum number of prepared transactions reached") {
		t.Errorf("the alarm is %q, want the server's error", alarm.Text)
	}
}

func TestParametersReachAServerThatDoesNotAnswer(t *testing.T) {
	m := startedPrimary(t)
	succeed(t, m.engine.Close())
	m.engine = m.newEngine()
	succeed(t, m.Freeze())
	_, err := m.engine.SetParameters(t.Context(), map[string]string{"max_prepared_transactions": "250"})
	if succeed(t, m.Thaw()); err != nil || m.valueInFile("max_prepared_transactions") != "250" {
		t.Errorf("the file has %s, want 250: %v", m.valueInFile("max_prepared_transactions"), err)
	}
}

func TestRulesApplyToLoopback(t *testing.T) {
	m, ctx := startedPrimary(t), t.Context()
	conn, err := m.connect(ctx)
	succeed(t, err)
	_, err = conn.Exec(ctx, "CREATE USER monitor PASSWORD 'Gauss_123'")
	succeed(t, errors.Join(err, conn.Close(ctx)))
	admitted := func() bool {
		conn, err := gausspgx.Connect(ctx, fmt.Sprintf("host=127.0.0.1 port=%d user=monitor password=Gauss_123 dbname=postgres sslmode=disable", m.cfg.Port))
		return err == nil && conn.Close(ctx) == nil
	}
	for _, rule := range []string{"host all monitor 127.0.0.0/8 reject", "host all all 127.0.0.1/32 reject"} {
		succeed(t, m.engine.SetAccess(ctx, []string{rule}))
		await(t, "the effect of "+rule, func() bool { return !admitted() })
		succeed(t, m.engine.SetAccess(ctx, nil))
		await(t, "the removal of "+rule, admitted)
	}
}

func TestRemovedRuleRestoresTheLineThatItReplaced(t *testing.T) {
	m, ctx := startedPrimary(t), t.Context()
	m.appendLine("pg_hba.conf", "host  orders app 10.0.0.0/8  sha256 # the shop")
	before := m.fileText("pg_hba.conf")
	succeed(t, m.engine.SetAccess(ctx, []string{"host orders app 10.0.0.0/8 reject"}))
	if slices.ContainsFunc(conf.ParseHBA("", m.fileText("pg_hba.conf")).Rules(), func(r conf.HBARule) bool { return r.Address.Text == "10.0.0.0/8" && r.Method != "reject" }) {
		t.Errorf("the earlier rule is still in effect:\n%s", m.fileText("pg_hba.conf"))
	}
	if succeed(t, m.engine.SetAccess(ctx, nil)); m.fileText("pg_hba.conf") != before {
		t.Errorf("after the removal, pg_hba.conf is\n%s\nwant\n%s", m.fileText("pg_hba.conf"), before)
	}
}
