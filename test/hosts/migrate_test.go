// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

const patroniPort, managerPort = ":8008", ":8009"

const exitRefusedCode = 3

// migration runs the commands of docs/deploy/migrate.md. host.dir takes the place of the directories in /etc.
type migration struct {
	*lab
	osUser  string
	store   string              // flags that select the store in the conversion
	daemons map[*host]*exec.Cmd // Patroni
}

// step returns the indented code block of the page that starts with begin.
func (m *migration) step(begin string) string {
	page, err := os.ReadFile("../../docs/deploy/migrate.md")
	must(m, err)
	found := regexp.MustCompile("(?s)```\\w+\n   (" + regexp.QuoteMeta(begin) + ".*?)\n   ```").FindSubmatch(page)
	if found == nil {
		m.Fatalf("docs/deploy/migrate.md has no block that begins with %q", begin)
	}
	return strings.ReplaceAll(string(found[1]), "\n   ", "\n")
}

// shell returns a command that runs on a host as the database's user.
func (m *migration) shell(h *host, line string) *exec.Cmd {
	line = strings.NewReplacer("/etc/patroni", h.dir, "/etc/gausskit", h.dir, "gausskit ", m.program+" ").Replace(line)
	cmd := h.Command(m.Context(), "setpriv", "--reuid="+m.osUser, "--regid=65534", "--clear-groups", "sh", "-c", "exec "+line)
	cmd.Dir, cmd.Env = h.dir, append(os.Environ(), "HOME="+h.dir, "LC_ALL=C.UTF-8", "GAUSSKIT_CONFIG="+h.file)
	return cmd
}

func (m *migration) daemon(h *host, line, logFile string) *exec.Cmd {
	log, err := os.OpenFile(logFile, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	must(m, err)
	defer log.Close()
	cmd := m.shell(h, line)
	cmd.Stdout, cmd.Stderr = log, log
	must(m, cmd.Start())
	return cmd
}

// execute runs command lines on each host, and emulates systemctl.
func (m *migration) execute(lines string, hosts ...*host) {
	m.Helper()
	for _, h := range hosts {
		for line := range strings.SplitSeq(lines, "\n") {
			m.note("%s$ %s", h.name, line)
			switch strings.TrimPrefix(line, "systemctl ") {
			case "enable --now patroni", "start patroni":
				m.daemons[h] = m.daemon(h, "patroni /etc/patroni/patroni.yml", h.log+".patroni")
			case "disable --now patroni", "stop patroni":
				must(m, m.daemons[h].Process.Signal(syscall.SIGTERM))
				must(m, m.daemons[h].Wait())
			case "restart gausskit-member":
				must(m, h.end(syscall.SIGUSR1))
				fallthrough
			case "enable --now gausskit-member":
				h.manager = m.daemon(h, "gausskit member", h.log)
			case "disable --now gausskit-member":
				must(m, h.end(syscall.SIGTERM))
			default:
				out, err := m.shell(h, line).CombinedOutput()
				m.Logf("%s", out)
				must(m, err)
			}
		}
	}
}

// get decodes a successful response, and returns nil for any other.
func (m *migration) get(h *host, portAndPath string) (body any) {
	answer, err := (&http.Client{Timeout: 10 * time.Second}).Get("http://" + h.Addr + portAndPath)
	if err != nil {
		return nil
	}
	defer answer.Body.Close()
	if json.NewDecoder(answer.Body).Decode(&body) != nil || answer.StatusCode != http.StatusOK {
		return nil
	}
	return body
}

// roles waits until the health checks on a port show a primary and two standbys. It returns the
// primary, a synchronous standby and the other standby.
func (m *migration) roles(port string) (hosts []*host) {
	m.Helper()
	m.eventually("the cluster is complete on port "+port, func() bool {
		testbed.Wait(m.Context(), 500*time.Millisecond) // each of Patroni's checks queries the server
		hosts = nil
		for _, path := range []string{"/primary", "/sync", "/replica"} {
			i := slices.IndexFunc(m.hosts, func(h *host) bool { return !slices.Contains(hosts, h) && m.get(h, port+path) != nil })
			if i < 0 {
				return false
			}
			hosts = append(hosts, m.hosts[i])
		}
		return true
	})
	return hosts
}

// holds waits until a condition is true on the primary.
func (m *migration) holds(condition string) {
	m.Helper()
	m.ask(m.conn, func(conn *pgx.Conn) error {
		m.eventually(condition, func() (is bool) {
			must(m, conn.QueryRow(m.Context(), "SELECT "+condition).Scan(&is))
			return is
		})
		return nil
	})
}

// files returns the content of files in all data directories.
func (m *migration) files(names ...string) (all string) {
	for _, h := range m.hosts {
		for _, name := range names {
			text, err := os.ReadFile(filepath.Join(h.dir, "data", name))
			must(m, err)
			all += string(text)
		}
	}
	return all
}

// undisturbed runs steps that must not restart a server, lose a write, or block writes for more
// than a second.
func (m *migration) undisturbed(what string, steps func()) {
	m.Helper()
	m.verify("before the " + what)
	servers := m.files("postmaster.pid")
	m.app.Gaps.Mark()
	steps()
	m.verify("after the " + what)
	gap, writes := m.app.Gaps.Measured(time.Since(m.began))
	m.Logf("RESULT %s: %d writes, at most %v apart", what, writes, gap.Round(time.Millisecond))
	if gap > time.Second {
		m.Errorf("the %s blocked writes for %v", what, gap)
	}
	if m.files("postmaster.pid") != servers {
		m.Errorf("the %s restarted a server", what)
	}
}

// balanced runs steps while it checks the primary as the HAProxy of docs/reference/http.md does.
func (m *migration) balanced(primary *host, steps func()) {
	ctx, stop := context.WithCancel(m.Context())
	var checking sync.WaitGroup
	defer checking.Wait()
	defer stop()
	checking.Go(func() {
		for failures := 0; ctx.Err() == nil; testbed.Wait(ctx, 100*time.Millisecond) {
			if failures++; m.get(primary, managerPort+"/primary") != nil {
				failures = 0
			} else if failures == 3 {
				m.Errorf("after %v, a load balancer would have closed all sessions", time.Since(m.began))
			}
		}
	})
	steps()
}

// stable formats a response without the values that differ between two correct responses.
func stable(key string, value any) string {
	var parts []string
	switch v := value.(type) {
	case map[string]any:
		for k := range v {
			parts = append(parts, k+"="+stable(k, v[k]))
		}
	case []any:
		for _, item := range v {
			parts = append(parts, stable(key, item))
		}
	default:
		if slices.Contains(strings.Fields("location received_location replayed_location replayed_timestamp dcs_last_seen lag"), key) {
			return regexp.MustCompile(`\d[\d.e+]*`).ReplaceAllString(fmt.Sprintf("%#v", v), "0")
		}
		return strings.Replace(fmt.Sprintf("%#v", v), managerPort, patroniPort, 1)
	}
	slices.Sort(parts)
	return fmt.Sprint(parts)
}

// answersLikePatroni waits until a manager and the Patroni next to it give the same response.
func (m *migration) answersLikePatroni(h *host, path string) {
	m.Helper()
	for until := time.Now().Add(time.Minute); ; testbed.Wait(m.Context(), time.Second) {
		got, want := stable("", m.get(h, managerPort+path)), stable("", m.get(h, patroniPort+path))
		if got == want && strings.Contains(got, "role=") {
			return
		}
		if time.Now().After(until) {
			m.Errorf("%s of %s:\n%s\nPatroni:\n%s", path, h.name, got, want)
			return
		}
	}
}

func newMigration(t *testing.T, osUser string) *migration {
	l := newLab(t)
	if l == nil {
		return nil
	}
	first := l.hosts[0]
	text, err := json.Marshal(store{0, filepath.Join(l.dir, "etcd"), []string{first.Addr}})
	must(t, err)
	etcd := first.Command(t.Context(), os.Args[0])
	etcd.Env = append(os.Environ(), etcdVariable+"="+string(text))
	must(t, etcd.Start())
	t.Cleanup(func() { _ = etcd.Wait() }) // killed
	for _, h := range l.hosts {
		h.file = filepath.Join(h.dir, "member.yaml")
		must(t, exec.Command("chown", osUser, h.dir).Run())
	}
	return &migration{lab: l, osUser: osUser, daemons: map[*host]*exec.Cmd{}}
}

// startPatroni starts a cluster. The edits are pairs of old and new text in patroni.yml.
func (m *migration) startPatroni(options string, edits ...string) {
	for i, h := range m.hosts {
		h.name = fmt.Sprintf("pg%d.example.com", i+1)
		text := strings.NewReplacer(",10.77.0.2:2379,10.77.0.3:2379", "", "  pg_hba:\n", "  pg_hba:\n  - local all postgres peer\n",
			"    synchronous_mode: true\n", "    synchronous_mode: true\n    "+options+"\n", "loop_wait: 1", "loop_wait: 2", "retry_timeout: 3", "retry_timeout: 9",
			"rep-pass", "long-enough-for-the-store",
		).Replace(fmt.Sprintf(patroniConfig, h.name, h.Addr, h.dir, `""`))
		text = strings.ReplaceAll(strings.NewReplacer(edits...).Replace(text), "$HOME", h.dir)
		must(m, os.WriteFile(filepath.Join(h.dir, "patroni.yml"), []byte(text), 0o644))
		m.execute("systemctl enable --now patroni", h)
		m.Cleanup(func() {
			_ = m.daemons[h].Wait() // killed
			if text, err := os.ReadFile(h.log + ".patroni"); err == nil && m.Failed() {
				m.Logf("Patroni on %s:\n%s", h.name, tail(string(text)))
			}
		})
	}
	m.execute(`psql -h "$HOME" -c "CREATE USER app SUPERUSER PASSWORD '`+appPassword+`'" -c "CREATE DATABASE orders"`, m.roles(patroniPort)[0])
	m.startWriter(m.hosts...)
}

// TestMigrationFromPatroni follows docs/deploy/migrate.md from Patroni to gausskit, back, and to gausskit again. Each tool
// changes the primary while it is in charge.
func TestMigrationFromPatroni(t *testing.T) {
	program, err := exec.LookPath("patroni")
	if err != nil {
		longtest.Missing(t, "%v", err)
	}
	for _, tt := range []struct{ name, options, store string }{
		{name: "synchronous"},
		{name: "two", options: "synchronous_node_count: 2"},
		{name: "strict", options: "synchronous_mode_strict: true", store: " --peers pg1.example.com=10.77.0.1,pg2.example.com=10.77.0.2,pg3.example.com=10.77.0.3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := newMigration(t, "postgres")
			if m == nil {
				return
			}
			m.store = tt.store
			m.startPatroni(tt.options)
			m.observePatroni()
			if out, _ := exec.Command(program, "--version").Output(); strings.Contains(string(out), " 3.0.2") { // other releases have other keys
				for _, h := range m.hosts {
					m.answersLikePatroni(h, "/patroni")
				}
				m.answersLikePatroni(m.hosts[0], "/cluster")
			}
			m.undisturbed("take-over", m.takeOverPatroni)
			m.execute("gausskit switchover --yes", m.hosts[0])
			m.holds(allMembersStream)
			history, _ := m.get(m.hosts[0], managerPort+"/history").([]any)
			m.undisturbed("hand-back", m.handBack)
			m.compareHistory(history)
			m.switchOverPatroni()
			m.execute("rm data.run/handed-back member.yaml", m.hosts...)
			m.startShadows()
			m.undisturbed("second take-over", m.takeOverPatroni)
		})
	}
}

// TestMigrationFromConfigDir starts with the configuration files outside the data directory, as on
// Debian, and moves them as docs/deploy/migrate.md says.
func TestMigrationFromConfigDir(t *testing.T) {
	if _, err := exec.LookPath("patroni"); err != nil {
		longtest.Missing(t, "%v", err)
	}
	m := newMigration(t, "postgres")
	if m == nil {
		return
	}
	m.execute("mkdir -p etc/conf.d\ntouch etc/pg_ident.conf etc/conf.d/site.conf", m.hosts...)
	for _, h := range m.hosts {
		text := fmt.Sprintf("data_directory = '%[1]s/data'\nhba_file = '%[1]s/etc/pg_hba.conf'\nident_file = '%[1]s/etc/pg_ident.conf'\ninclude_dir = 'conf.d'\n", h.dir)
		must(t, os.WriteFile(filepath.Join(h.dir, "etc", "postgresql.conf"), []byte(text), 0o644))
		must(t, os.WriteFile(filepath.Join(h.dir, "etc", "conf.d", "site.conf"), []byte("work_mem = 7MB\n"), 0o644))
		must(t, exec.Command("chown", "-R", m.osUser, filepath.Join(h.dir, "etc")).Run())
	}
	m.startPatroni("", "  pgpass:", "  config_dir: $HOME/etc\n  pgpass:")
	move := func(h *host) {
		m.execute(strings.NewReplacer("$CONFIG_DIR", h.dir+"/etc", "$DATA_DIR", h.dir+"/data").Replace(m.step("systemctl stop patroni")), h)
		m.execute("mv etc etc.unused", h)
		m.roles(patroniPort)
	}
	hosts := m.roles(patroniPort)
	move(hosts[2])
	move(hosts[1])
	former, _ := m.switchOverPatroni()
	move(former)
	m.startShadows()
	m.undisturbed("take-over", m.takeOverPatroni)
	m.execute("gausskit switchover --yes", m.hosts[0])
	m.holds(allMembersStream)
	m.holds("current_setting('work_mem') = '7MB'")
	m.verify("the switchover")
}

const allMembersStream = "count(*) = 2 FROM pg_stat_replication WHERE application_name LIKE 'pg_.example.com@gausskit' AND sync_state = 'quorum'"

func (m *migration) switchOverPatroni() (from, to *host) {
	m.holds("bool_or(sync_state = 'sync') IS TRUE FROM pg_stat_replication")
	hosts := m.roles(patroniPort)
	must(m, patroni{}.switchOver(m.site, hosts[0]))
	m.verify("Patroni's switchover")
	m.holds("count(*) = 2 FROM pg_stat_replication WHERE state = 'streaming'")
	return hosts[0], m.roles(patroniPort)[0]
}

func (m *migration) startShadows() {
	m.execute(strings.Replace(m.step("gausskit import-patroni"), "\n", m.store+"\n", 1), m.hosts...)
}

func (m *migration) observePatroni() {
	configuration := func() string {
		return m.files("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf", "postmaster.pid")
	}
	before := configuration()
	m.startShadows()
	primary := m.roles(managerPort)[0]
	m.expect(primary, exitRefusedCode, "shadow mode", "hand-back", "--yes")
	m.execute("systemctl disable --now gausskit-member\nsystemctl enable --now gausskit-member", primary)
	if m.roles(managerPort); configuration() != before {
		m.Error("a manager in shadow mode changed its server")
	}
	from, to := m.switchOverPatroni()
	m.await(from, 0, to.name+" became primary after "+from.name, "history", "--shadow")
	m.roles(managerPort)
	m.execute(m.step("gausskit history --shadow"), from)
}

func (m *migration) takeOverPatroni() {
	primary := m.roles(managerPort)[0]
	m.balanced(primary, func() {
		m.execute(m.step("patronictl -c /etc/patroni/patroni.yml pause"), primary)
		others := slices.DeleteFunc(slices.Clone(m.hosts), func(h *host) bool { return h == primary })
		m.execute(m.step("systemctl disable --now patroni"), others...)
		m.expect(primary, exitRefusedCode, "Patroni is still connected", "take-over", "patroni", "--yes")
		m.execute(m.step("systemctl disable --now patroni"), primary)
		m.execute(m.step("gausskit take-over patroni"), m.hosts[0])
		m.holds(allMembersStream)
		m.ask(m.conn, func(conn *pgx.Conn) error {
			_, err := conn.Exec(m.Context(), m.step("SELECT pg_drop_replication_slot(slot_name)"))
			return err
		})
		m.holds("bool_and(active) FROM pg_replication_slots")
	})
	for _, h := range m.hosts {
		m.execute(m.step("sed -i"), h)
		m.roles(managerPort)
	}
	m.await(primary, 0, "", "status", "--check")
	if strings.Contains(m.files("postgresql.conf"), "hba_file") {
		m.Error("a copy of a data directory would use the pg_hba.conf of its source")
	}
}

func (m *migration) handBack() {
	hosts := m.roles(managerPort)
	primary := hosts[0]
	m.balanced(primary, func() {
		m.expect(hosts[1], exitRefusedCode, "must be paused", "hand-back", "--yes")
		m.execute(m.step("gausskit pause"), primary)
		m.expect(primary, exitRefusedCode, "handed back last", "hand-back", "--yes")
		m.execute(m.step("gausskit hand-back"), hosts[1], hosts[2], primary, primary)
		m.execute("systemctl restart gausskit-member", hosts[1]) // must not take the server again
		for i, path := range []string{"/primary", "/replica", "/replica"} {
			m.execute(m.step("systemctl enable --now patroni"), hosts[i])
			m.eventually("Patroni passes "+path, func() bool {
				return m.get(hosts[i], patroniPort+path) != nil && m.get(hosts[i], managerPort+path) != nil
			})
		}
		m.roles(patroniPort)
	})
	m.execute(m.step("systemctl disable --now gausskit-member"), m.hosts...)
	m.execute(m.step("patronictl -c /etc/patroni/patroni.yml resume"), primary)
	m.holds("count(*) = 2 AND bool_and(active AND slot_name LIKE 'pg%') FROM pg_replication_slots")
	m.holds("bool_or(sync_state = 'sync') IS TRUE FROM pg_stat_replication")
	if left := m.files("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf"); strings.Contains(left, "gausskit") {
		m.Errorf("settings of gausskit remain:\n%s", left)
	}
	if guard, err := net.Dial("unix", filepath.Join(primary.dir, "data.run", "guard")); err == nil {
		m.Error("the primary's guard is still running", guard.Close())
	}
}

// compareHistory checks gausskit's row for its switchover against the history that Patroni has
// since read from the server.
func (m *migration) compareHistory(ours []any) {
	primary := m.roles(patroniPort)[0]
	theirs, _ := m.get(primary, patroniPort+"/history").([]any)
	m.Logf("/history: %v; Patroni: %v", ours, theirs)
	if len(ours) != 1 || len(theirs) < 2 {
		m.Fatal("want one row for each switchover")
	}
	got, want, full := ours[0].([]any), theirs[1].([]any), theirs[0].([]any) // Patroni has the time only for its own promotion
	if !slices.Equal(got[:3], want[:3]) || stable("location", got[3]) != stable("location", full[3]) || got[4] != primary.name {
		m.Error("the histories differ")
	}
}
