// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss/volume"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var poolEvents = flag.String("events", "", "comma-separated events that TestRealSharedStorage and the measurements play; default all")

// plays reports whether -events includes an event.
func plays(event string) bool {
	return *poolEvents == "" || slices.Contains(strings.Split(*poolEvents, ","), event)
}

// poolEvent is an operation or a fault. It starts in a healthy cluster, and must leave one.
type poolEvent struct {
	name string
	play func(p *pool, w *fixture.Writer, primary, standby *host)
}

func allPoolEvents() []poolEvent {
	return []poolEvent{
		{"switchover", func(p *pool, _ *fixture.Writer, _, standby *host) {
			p.Expect(standby, 0, "", "switchover", standby.Name, "-y")
			p.wantPrimary(standby)
		}},
		{"failover", func(p *pool, _ *fixture.Writer, primary, standby *host) { p.failOver(primary, standby) }},
		{"change-settings", (*pool).changeSettings},
		{"replace-manager", func(p *pool, _ *fixture.Writer, primary, _ *host) {
			pid := p.ServerPID(primary)
			p.Restart(primary)
			if p.wantPrimary(primary); p.ServerPID(primary) != pid {
				p.Errorf("replacing the manager of %s restarted its server", primary)
			}
		}},
		{"lose-primary", func(p *pool, w *fixture.Writer, primary, standby *host) {
			p.cutPower(primary)
			w.Verify("without the primary's host")
			p.sharedPrimary(primary, 0)
			p.checkHistory(w)
			p.boot(primary)
			p.wantPrimary(standby)
		}},
		{"kill-gaussdb", func(p *pool, _ *fixture.Writer, primary, _ *host) {
			pid := p.ServerPID(primary)
			p.SignalServer(syscall.SIGKILL, primary)
			p.awaitRestart(primary, pid)
		}},
		{"kill-dssserver", func(p *pool, _ *fixture.Writer, primary, _ *host) {
			pid := p.ServerPID(primary)
			p.killDSS(primary)
			p.awaitRestart(primary, pid)
		}},
		{"kill-manager", func(p *pool, w *fixture.Writer, primary, standby *host) {
			p.Kill(primary) // its servers keep running, so the fence program fails
			p.AwaitStatus(p.admin, "the failure to fence", alarmSays("cannot be fenced"))
			if p.status().Primary == standby.ID() {
				p.Errorf("%s took over although %s was not fenced", standby, primary)
			}
			p.Start(primary)
		}},
		{"add-fence", func(p *pool, _ *fixture.Writer, primary, standby *host) { p.addFence(primary, standby) }},
		{"lose-store", func(p *pool, w *fixture.Writer, primary, _ *host) {
			p.store.Stop()
			until := p.Now() + 3*ha.DefaultTTL
			for p.Now() < until {
				w.AwaitCommit()
			}
			p.Must(p.store.Restart(p.Context()))
			p.wantPrimary(primary)
		}},
		{"lose-standby", func(p *pool, w *fixture.Writer, primary, standby *host) {
			p.cutPower(standby)
			p.sharedPrimary(standby, 0)
			w.Verify("without the standby's host")
			p.boot(standby)
			p.wantPrimary(primary)
		}},
		{"crash-loop", func(p *pool, _ *fixture.Writer, primary, standby *host) { p.crashLoop(primary, standby) }},
		{"restart-standby", func(p *pool, _ *fixture.Writer, primary, standby *host) {
			p.Expect(primary, 0, "", "restart", standby.Name, "-y")
			p.wantPrimary(primary)
		}},
	}
}

// TestRealSharedStorage runs the manual's trial with TLS, and then its member file on two hosts, with real gaussdb and dssserver
// processes under a writer. After each event, both members must have all acknowledged rows.
func TestRealSharedStorage(t *testing.T) {
	p := newTrial(t, true)
	if p == nil {
		return
	}
	p.tryOnOneMachine()
	p.moveToHosts()
	p.Start(p.Hosts...)
	primary := p.healthy()
	p.checkDiscovery(primary)
	p.AwaitOutput(primary, 0, "hostLostSeconds", "status", "-o", "json")
	p.Engine, p.Tables = fixture.OpenGauss, untidy.Gauss{Database: "orders", SharedStorage: true, OneDatabase: true}
	p.CreateTables()
	p.app = p.verifyingApp(p.rootCert, p.Hosts...)
	w := p.StartWriter("the application", p.Table(p.app, "t"), 20*time.Millisecond, 2*time.Second)
	p.refusesPlainText(primary)
	p.renewCertificates(p.rootCert, primary)
	for _, e := range allPoolEvents() {
		if !plays(e.name) {
			continue
		}
		p.Note("%s, with the primary %s", e.name, primary)
		w.Gaps.Mark()
		e.play(p, w, primary, p.Others(primary)[0])
		w.Verify(e.name)
		primary = p.healthy()
		p.checkStandby(w, p.Others(primary)[0])
		blocked, _ := w.Blocked()
		p.Note("%s blocked writes for %.1f s", e.name, blocked.Seconds())
	}
	p.Expect(primary, 0, "does not cover DMS and DSS", "member", "--check")
	p.sendRow(p.Others(primary)[0], "a public row", true)
	// An unoptimized server takes 15 s for the catalogs of each database.
	p.Expect(primary, 0, primary.Name+" passed", "verify", "--quick", "--database", "orders")
	p.Expect(primary, 0, primary.Name+" passed", "verify", "--database", "orders", "--table", "public.t", "--table", "untidy.near_segmentparts")
	p.findDamage(w, primary)
}

// failOver requests a failover. The primary's manager must stop its servers at once, although the application keeps writing.
func (p *pool) failOver(primary, standby *host) {
	pid, before := p.ServerPID(primary), len(p.ReadFile(primary.Log))
	command := p.Spawn(p.Command(standby, "failover", standby.Name, "-y"), p.Path("failover.log"))
	p.Until("the stop of the primary", func() bool { return strings.Contains(p.ReadFile(primary.Log)[before:], "stopping the server") })
	began := p.Now()
	p.Until("the exit of its server", func() bool { return !postmaster.Alive(pid) })
	if took := p.Now() - began; took > 2*time.Second {
		p.Errorf("the server of %s ran for %v after an immediate stop, want it to end at once", primary, took)
	}
	p.Must(command.Wait())
	p.wantPrimary(standby)
}

// addFence loses the primary while the standby cannot fence it. The restart of the standby's manager with a fence program must
// not wait for its blocked server.
func (p *pool) addFence(primary, standby *host) {
	complete := p.ReadFile(standby.File)
	p.WriteFile(standby.File, regexp.MustCompile(`, fence: {.*?]}`).ReplaceAllString(complete, ""), 0o600)
	p.Restart(standby)
	p.AwaitOutput(standby, 0, "", "status")
	p.cutPower(primary)
	p.AwaitStatus(p.admin, "the failure to fence", alarmSays("cannot be fenced"))
	p.WriteFile(standby.File, complete, 0o600)
	began := p.Now()
	p.Restart(standby)
	if took := p.Now() - began; took > 20*time.Second {
		p.Errorf("the restart of the manager took %v, want it not to wait for a timeout", took)
	}
	p.sharedPrimary(primary, 0)
	p.boot(primary)
}

// crashLoop gives the standby a setting that ends its server just after each start. The status must quote the cause.
func (p *pool) crashLoop(primary, standby *host) {
	file := standby.Data + "/postgresql.conf"
	const mistake = "shared_preload_libraries = 'no_such_library'\n"
	p.Must(os.WriteFile(file, []byte(p.ReadFile(file)+mistake), 0o600))
	p.SignalServer(syscall.SIGKILL, standby)
	p.AwaitStatus(p.admin, "the cause of the crashes", func(s ha.ClusterStatus) bool {
		return slices.ContainsFunc(s.ActiveAlarms(), func(a ha.Alarm) bool {
			return a.Code == ha.AlarmCrashLoop && strings.Contains(a.Text, "no_such_library")
		})
	})
	p.Must(os.WriteFile(file, []byte(p.Replace(p.ReadFile(file), mistake, "")), 0o600))
	p.wantPrimary(primary)
}

// createApplication creates the role app and its database.
func (p *pool) createApplication(primary *host) {
	p.Expect(primary, 0, "CREATE ROLE", "sql", "CREATE USER app PASSWORD 'Of_the_app1'")
	p.Expect(primary, 0, "CREATE DATABASE", "sql", "CREATE DATABASE orders OWNER app")
	p.Expect(primary, 0, "GRANT", "sql", "-d", "orders", "GRANT ALL ON SCHEMA public TO app")
}

// checkDiscovery runs "gausskit discover" with each of the two rights that the manual describes.
func (p *pool) checkDiscovery(primary *host) {
	standby := p.Others(primary)[0]
	for right, seeds := range map[string][]string{"sysadmin": {standby.Address()}, "monadmin": {standby.Address(), primary.Address()}} {
		p.Expect(primary, 0, "CREATE ROLE", "sql", fmt.Sprintf("CREATE USER a_%s %[1]s PASSWORD 'Between_members1'", right))
		args := append([]string{"discover", "--timeout", "10s", "-U", "a_" + right, "--password-file", p.Path("password"), "-o", "json"}, seeds...)
		out := p.MustRun(standby.Command(p.Context(), p.Program, args...))
		if strings.Count(out, `"shared-storage"`) != 2 || strings.Contains(out, `"critical"`) {
			p.Errorf("with %s, want two members on shared storage and no critical problem:\n%s", right, out)
		}
	}
}

// findDamage stops the cluster and changes a row on the volume. After the next start, which must keep
// all other data, "gausskit verify" must not pass. With DMS, the standby panics when it reads the
// page (bufmgr.cpp: ReadBuffer_common_ReadBlock), so the check is incomplete.
func (p *pool) findDamage(w *fixture.Writer, primary *host) {
	const marker = "this row is going to be damaged"
	p.Exec(p.app, "CREATE TABLE victim AS SELECT upper('"+marker+"') AS words")
	p.ChangeTables()
	p.stopCluster(p.Hosts...)
	data, err := volume.OpenGroup(p.base + "/volumes/data")
	p.Must(err)
	p.wantShutDown(data.FS(), "the pool")
	p.Must(data.Close())
	p.overwrite(p.base+"/volumes/data", strings.ToUpper(marker))
	p.rebootStopped()
	p.startCluster(primary)
	w.Verify("a stop and a start")
	w.Stop()
	p.wantPrimary(primary)
	p.CheckTables()
	p.Expect(primary, 4, primary.Name+" incomplete", "verify", "--database", "orders", "--table", "public.victim")
}

// overwrite damages every occurrence of a text in a volume.
func (p *pool) overwrite(volume, text string) {
	f, err := os.OpenFile(volume, os.O_RDWR, 0)
	p.Must(err)
	defer f.Close()
	found, block := 0, make([]byte, 1<<20) // a multiple of the page size
	const seekData = 3                     // skips the holes of a sparse file
	for at, err := f.Seek(0, seekData); err == nil; at, err = f.Seek(at+int64(len(block)), seekData) {
		at -= at % int64(len(block))
		_, err := f.ReadAt(block, at)
		p.Must(err)
		if bytes.Contains(block, []byte(text)) {
			found++
			_, err = f.WriteAt(bytes.ReplaceAll(block, []byte(text), bytes.Repeat([]byte("?"), len(text))), at)
			p.Must(err)
		}
	}
	if found == 0 {
		p.Fatalf("%s does not contain %q", volume, text)
	}
}

// checkHistory checks that the newest term does not understate how long writes were blocked.
func (p *pool) checkHistory(w *fixture.Writer) {
	p.Helper()
	terms, err := p.admin.History(p.Context())
	p.Must(err)
	blocked, _ := w.Blocked()
	const slack = 4 * time.Second // the writer's own timeouts
	if took := terms[len(terms)-1].Phases.Total(); took < blocked-slack {
		p.Errorf("the history says that the failover took %v, but writes were blocked for %v", took, blocked)
	}
}

// awaitRestart waits until another server process has replaced the given one.
func (p *pool) awaitRestart(h *host, pid int) {
	p.Helper()
	p.Until("a new server", func() bool {
		now, err := h.ReadPID()
		return err == nil && now != pid
	})
}

// healthy waits until "gausskit status --check" passes with a primary and a standby, and returns the
// primary.
func (p *pool) healthy() *host {
	p.Helper()
	p.sharedPrimary(nil, 1)
	p.AwaitOutput(p.Hosts[0], 0, "", "status", "--check")
	primary := p.sharedPrimary(nil, 1)
	p.Await("the standby's readiness", func() error {
		response, err := http.Get("http://" + p.Others(primary)[0].Addr + ":8008/readiness")
		if err != nil {
			return err
		}
		if response.StatusCode != http.StatusOK {
			err = fmt.Errorf("/readiness returned %s", response.Status)
		}
		return errors.Join(err, response.Body.Close())
	})
	return primary
}

func (p *pool) wantPrimary(want *host) {
	p.Helper()
	if got := p.sharedPrimary(nil, 1); got != want {
		p.Errorf("the primary is %s, want %s", got, want)
	}
}

// checkStandby checks that the standby can read every acknowledged row.
func (p *pool) checkStandby(w *fixture.Writer, standby *host) {
	p.Helper()
	mode := "disable"
	if p.rootCert != "" {
		mode = "require"
	}
	server, err := gausspgx.ParseConfig("postgres://app:Of_the_app1@" + standby.Address() + "/orders?connect_timeout=5&sslmode=" + mode)
	p.Must(err)
	acks := w.Ledger.Snapshot()
	rows := p.Rows(testbed.NewLoyalClient(server, "t", nil, p.Now))
	for _, ack := range acks {
		if _, found := slices.BinarySearch(rows, ack.N); !found {
			p.Fatalf("the standby %s has %d rows, and lacks the acknowledged row %d", standby, len(rows), ack.N)
		}
	}
}
