// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/testbed"
)

// recipeLab creates a lab, or skips the test if any of the given programs is missing. Like newLab,
// it may return nil.
func recipeLab(t *testing.T, programs ...string) *lab {
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(err)
		}
	}
	t.Setenv("PGPASSWORD", appPassword)
	return newLab(t)
}

// recipe returns a code block from docs/deploy/applications.md, with script paths changed to point into
// this repository.
func (l *lab) recipe(begin string) string {
	text, err := manual("deploy/applications.md", begin)
	must(l, err)
	contrib, err := filepath.Abs("../../contrib")
	must(l, err)
	return strings.NewReplacer("/usr/share/gausskit/gausskit-vip", contrib+"/vip/gausskit-vip",
		"/usr/share/gausskit", contrib+"/pgbouncer", "/etc/pgbouncer", l.dir).Replace(strings.TrimSpace(text))
}

func (l *lab) eventually(what string, holds func() bool) {
	l.Helper()
	for until := time.Now().Add(patience); !holds(); testbed.Wait(l.Context(), lookPause) {
		if time.Now().After(until) {
			l.Fatal("timed out waiting until " + what)
		}
	}
	l.note("%s", what)
}

func TestPgBouncerRecipe(t *testing.T) {
	l := recipeLab(t, "pgbouncer", "psql")
	if l == nil {
		return
	}
	l.startMembers(false)
	l.startProxy()
	file := filepath.Join(l.dir, "pgbouncer.ini")
	must(t, os.WriteFile(file, []byte(l.recipe("[databases]\n")+"\nunix_socket_dir =\n"), 0o644))
	must(t, os.WriteFile(filepath.Join(l.dir, "userlist.txt"), fmt.Appendf(nil, "\"app\" %q\n\"pgbouncer\" %[1]q\n", appPassword), 0o644))
	l.background("pgbouncer", "-u", "nobody", file)
	app := l.startApplication("pgbouncer", pgBouncerAddress, nil)
	paused := func(variables, command string) error {
		out, err := exec.Command("sh", "-c", variables+" "+strings.Replace(l.recipe("PGHOST="), "gausskit switchover --yes", command, 1)).CombinedOutput()
		l.note("gausskit-paused: %v\n%s", err, out)
		app.verify()
		return err
	}
	switchover := l.program + " switchover --yes -c " + l.hosts[0].file
	first := l.settled()
	l.ask(app.conn, func(conn *pgx.Conn) error {
		_, err := conn.Exec(t.Context(), "BEGIN")
		if err == nil && (paused("PAUSE_TIMEOUT=2", switchover) == nil || l.whole() != first) {
			t.Error("the switchover ran although a transaction was open")
		}
		return err
	})
	if paused("RESUME_AFTER=3", `sh -c 'kill -9 $PPID'`) == nil {
		t.Error("the script was not killed")
	}
	must(t, paused("", switchover))
	if second := l.settled(); second == first || app.errors.Load() != 0 {
		t.Errorf("switchover from %s to %s, with %d errors", first.name, second.name, app.errors.Load())
	}
	must(t, losePower(l.site, &app.Writer, l.whole()))
	app.verify()
}

const virtualAddress = "10.77.0.100"

func (l *lab) hasVirtualAddress(h *host) bool {
	out, err := h.Command(l.Context(), "ip", "-o", "address", "show", "to", virtualAddress).Output()
	must(l, err)
	return len(out) > 0
}

// moveVirtualAddress disconnects the primary from the network. It reports whether the primary
// released the virtual IP address before another host took it over.
func (l *lab) moveVirtualAddress() (inTime bool) {
	l.startWriter(&host{Host: &hostlab.Host{Addr: virtualAddress}})
	old := l.settled()
	old.Unplug(l.T)
	l.note("cut off %s", old.name)
	l.eventually("another host has the address", func() bool {
		return slices.ContainsFunc(l.hosts, func(h *host) bool { return h != old && l.hasVirtualAddress(h) })
	})
	inTime = !l.hasVirtualAddress(old)
	l.verify("the address moved")
	old.Plug(l.T)
	l.eventually("the former primary has no address", func() bool { return !l.hasVirtualAddress(old) })
	return inTime
}

func TestVirtualAddressRecipe(t *testing.T) {
	l := recipeLab(t, "arping")
	if l == nil {
		return
	}
	l.startMembers(false, "server: {", strings.TrimSuffix(l.recipe("hooks: "), "}")+", ")
	if !l.moveVirtualAddress() {
		t.Error("two hosts had the address")
	}
	p := l.settled()
	if must(t, p.end(syscall.SIGUSR1)); !l.hasVirtualAddress(p) {
		t.Error("replacing the manager removed the address")
	}
	l.eventually("the address of a host without a manager has expired", func() bool { return !l.hasVirtualAddress(p) })
	must(t, l.start(p))
	l.verify("the manager returned")
}

func TestVIPManagerRecipe(t *testing.T) {
	l := recipeLab(t, "vip-manager")
	if l == nil {
		return
	}
	l.startMembers(false, "server: {", "publishPrimary: true\nserver: {listen: \"*\", ")
	for _, h := range l.hosts {
		file := filepath.Join(h.dir, "vip-manager.yml")
		text := strings.Replace(l.recipe("trigger-key: "), "m1", h.name, 1) + fmt.Sprintf("\nip: %s\nnetmask: 24\ninterface: eth0\ndcs-endpoints: [\"https://%s:7379\"]\n"+
			"etcd-ca-file: %[3]s/ca.pem\netcd-cert-file: %[3]s/cert.pem\netcd-key-file: %[3]s/key.pem\n", virtualAddress, h.Addr, filepath.Join(h.dir, "data.store"))
		must(t, os.WriteFile(file, []byte(text), 0o600))
		cmd := h.Command(t.Context(), "vip-manager", "--config", file)
		l.background(cmd.Path, cmd.Args[1:]...)
	}
	l.moveVirtualAddress()
}

// javaClient prints the address of the server for each write, and reconnects after an error.
const javaClient = `class Client { public static void main(String[] args) throws Exception {
	for (;; Thread.sleep(50)) try (var c = java.sql.DriverManager.getConnection(args[0], "app", System.getenv("PGPASSWORD"))) {
		for (;; Thread.sleep(50)) { var r = c.createStatement().executeQuery(args[1]); r.next(); System.out.println(r.getString(1)); }
	} catch (java.sql.SQLException e) {} } }`

// TestConnectionStringRecipes simulates the loss of the primary's host while libpq and JDBC clients
// are connected.
func TestConnectionStringRecipes(t *testing.T) {
	const driver, write = "/usr/share/java/postgresql.jar", "SELECT host(inet_server_addr()) WHERE txid_current() > 0"
	if _, err := os.Stat(driver); err != nil {
		t.Skip(err)
	}
	l := recipeLab(t, "psql", "java", "javac")
	if l == nil {
		return
	}
	l.startMembers(false)
	source := filepath.Join(l.dir, "Client.java")
	must(t, os.WriteFile(source, []byte(javaClient), 0o600))
	clients := [][]string{
		{"sh", "-c", `while :; do printf '%s \\watch 0.05\n' "$1" | psql -XAtq "$0"; done`, l.recipe("host="), write},
		{"java", "-cp", driver, source, l.recipe("jdbc:"), write},
	}
	servers := make([]atomic.Value, len(clients))
	for i, args := range clients {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		out, err := cmd.StdoutPipe()
		must(t, err)
		must(t, cmd.Start())
		var reading sync.WaitGroup
		reading.Go(func() {
			for words := bufio.NewScanner(out); words.Scan(); {
				if words.Text() != "" {
					servers[i].Store(words.Text())
				}
			}
		})
		t.Cleanup(func() {
			_ = cmd.Wait() // killed at the end of the test
			reading.Wait()
		})
	}
	for range 2 {
		var p *host
		for i, name := range []string{"libpq", "JDBC"} {
			l.eventually(name+" writes to the primary", func() bool { p = l.primary(); return p != nil && servers[i].Load() == p.Addr })
		}
		l.powerOff(p)
	}
}

// TestThroughput runs pgbench alternately through the proxy and through HAProxy, and prints the
// transaction rates.
func TestThroughput(t *testing.T) {
	if *rounds == 1 {
		t.Skip("the comparison needs more than one round")
	}
	l := recipeLab(t, "pgbench", "haproxy")
	if l == nil {
		return
	}
	l.startMembers(false)
	l.startProxy()
	addresses := []string{proxyAddress, l.balance()}
	pgbench := func(address string, args ...string) []byte {
		out, err := exec.Command("pgbench", append(args, l.connString(address))...).CombinedOutput()
		if err != nil {
			t.Fatalf("pgbench: %v: %s", err, out)
		}
		return out
	}
	l.settled()
	pgbench(proxyAddress, "-i", "-s", "4")
	for _, script := range []string{"select-only", "tpcb-like"} {
		var rates [2][]float64
		for i := range 2 * *rounds {
			out := pgbench(addresses[i%2], "-n", "-b", script, "-c", "8", "-T", "2")
			rate, err := strconv.ParseFloat(string(regexp.MustCompile(`tps = (\S+)`).FindSubmatch(out)[1]), 64)
			must(t, err)
			rates[i%2] = append(rates[i%2], rate)
			slices.Sort(rates[i%2])
		}
		ours, theirs := rates[0][*rounds/2], rates[1][*rounds/2]
		t.Logf("RESULT pgbench %s: proxy %.0f tps, haproxy %.0f tps, %.0f%%", script, ours, theirs, 100*ours/theirs)
	}
}
