// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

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
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

const patroniPort, managerPort = ":8008", ":8009"

const exitRefusedCode = 3

// migration runs the commands of docs/deploy/migrate-patroni.md. host.Dir takes the place of the directories in /etc.
type migration struct {
	*lab
	storeFlags string                     // flags that select the store in the conversion
	daemons    map[*host]*fixture.Process // Patroni
}

func (m *migration) step(begin string) string {
	return fixture.Step(m, "deploy/migrate-patroni.md", begin)
}

// shell returns a command that runs on a host as the database's user.
func (m *migration) shell(h *host, line string) *exec.Cmd {
	line = strings.NewReplacer("/etc/patroni", h.Dir, "/etc/gausskit", h.Dir, "gausskit ", m.Program+" ").Replace(line)
	cmd := h.Command(m.Context(), "setpriv", "--reuid="+m.Engine.User(), "--regid=65534", "--clear-groups", "sh", "-c", "exec "+line)
	cmd.Dir, cmd.Env = h.Dir, append(os.Environ(), "HOME="+h.Dir, "LC_ALL=C.UTF-8", "GAUSSKIT_CONFIG="+h.File)
	return cmd
}

// execute runs command lines on each host, and emulates systemctl.
func (m *migration) execute(lines string, hosts ...*host) {
	m.Helper()
	for _, h := range hosts {
		for line := range strings.SplitSeq(lines, "\n") {
			m.Note("%s$ %s", h.Name, line)
			switch strings.TrimPrefix(line, "systemctl ") {
			case "enable --now patroni", "start patroni":
				m.daemons[h] = m.Spawn(m.shell(h, "patroni /etc/patroni/patroni.yml"), h.Log+".patroni")
			case "disable --now patroni", "stop patroni":
				m.Must(m.daemons[h].Process.Signal(syscall.SIGTERM))
				m.Must(m.daemons[h].Wait())
			case "restart gausskit-member":
				m.Restart(h)
			case "enable --now gausskit-member":
				m.Start(h)
			case "disable --now gausskit-member":
				m.Stop(syscall.SIGTERM, h)
			default:
				m.Log(m.MustRun(m.shell(h, line)))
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

// roles waits until the health checks on a port show a primary and its standbys. It returns the
// primary, a synchronous standby and any other standby.
func (m *migration) roles(port string) (hosts []*host) {
	m.Helper()
	m.Until("a complete cluster on port "+port, func() bool {
		testbed.Wait(m.Context(), 500*time.Millisecond) // each of Patroni's checks queries the server
		hosts = nil
		for _, path := range []string{"/primary", "/sync", "/replica"}[:len(m.Hosts)] {
			i := slices.IndexFunc(m.Hosts, func(h *host) bool { return !slices.Contains(hosts, h) && m.get(h, port+path) != nil })
			if i < 0 {
				return false
			}
			hosts = append(hosts, m.Hosts[i])
		}
		return true
	})
	return hosts
}

// holds waits until a condition is true on the primary.
func (m *migration) holds(condition string) {
	m.Helper()
	m.InSession(m.conn, func(conn *pgx.Conn) error {
		m.Until(condition, func() (is bool) {
			m.Must(conn.QueryRow(m.Context(), "SELECT "+condition).Scan(&is))
			return is
		})
		return nil
	})
}

// files returns the content of files in all data directories.
func (m *migration) files(names ...string) (all string) {
	for _, h := range m.Hosts {
		for _, name := range names {
			all += m.ReadFile(filepath.Join(h.Data, name))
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
	gap, writes := m.app.Blocked()
	m.Logf("RESULT %s: %d writes, at most %v apart", what, writes, gap.Round(time.Millisecond))
	if m.files("postmaster.pid") != servers {
		m.Errorf("the %s restarted a server", what)
	}
	if gap > time.Second {
		m.Fatalf("the %s blocked writes for %v", what, gap)
	}
}

// balanced runs steps while it checks the primary as the HAProxy of docs/reference/http.md does.
func (m *migration) balanced(primary *host, steps func()) {
	stop := m.Go(func(ctx context.Context) {
		for failures := 0; ctx.Err() == nil; testbed.Wait(ctx, 100*time.Millisecond) {
			if failures++; m.get(primary, managerPort+"/primary") != nil {
				failures = 0
			} else if failures == 3 {
				m.Errorf("after %v, a load balancer would have closed all sessions", m.Now())
			}
		}
	})
	defer stop()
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
	err := testkit.Retry(time.Minute, time.Second, func() error {
		got, want := stable("", m.get(h, managerPort+path)), stable("", m.get(h, patroniPort+path))
		if got != want || !strings.Contains(got, "role=") {
			return fmt.Errorf("%s of %s:\n%s\nPatroni:\n%s", path, h.Name, got, want)
		}
		return nil
	})
	if err != nil {
		m.Error(err)
	}
}

func newMigration(t *testing.T, e fixture.Engine) *migration {
	l := newLabOn(t, e)
	if l == nil {
		return nil
	}
	l.startEtcdOn(l.Hosts[0], l.Hosts[:1])
	for _, h := range l.Hosts {
		h.File = filepath.Join(h.Dir, "member.yaml")
		l.Must(exec.Command("chown", e.User(), h.Dir).Run())
	}
	m := &migration{lab: l, daemons: map[*host]*fixture.Process{}}
	l.Launch = func(h *host) *exec.Cmd { return m.shell(h, "gausskit member") }
	return m
}

// startPatroni starts a cluster. The edits are pairs of old and new text in patroni.yml.
func (m *migration) startPatroni(options string, edits ...string) {
	for i, h := range m.Hosts {
		h.Name = fmt.Sprintf("pg%d.example.com", i+1)
		text := strings.NewReplacer(",10.77.0.2:2379,10.77.0.3:2379", "", "  pg_hba:\n", "  pg_hba:\n  - local all postgres peer\n",
			"    synchronous_mode: true\n", "    synchronous_mode: true\n    "+options+"\n", "loop_wait: 1", "loop_wait: 2", "retry_timeout: 3", "retry_timeout: 9",
			"rep-pass", "long-enough-for-the-store",
		).Replace(fmt.Sprintf(patroniConfig, h.Name, h.Addr, h.Dir, `""`))
		text = strings.ReplaceAll(strings.NewReplacer(edits...).Replace(text), "$HOME", h.Dir)
		m.WriteFile(filepath.Join(h.Dir, "patroni.yml"), text, 0o644)
		m.execute("systemctl enable --now patroni", h)
	}
	m.execute(`psql -h "$HOME" -c "CREATE USER app SUPERUSER PASSWORD '`+appPassword+`'" -c "CREATE DATABASE orders"`, m.roles(patroniPort)[0])
	m.startWriter(m.Hosts...)
}

// TestMigrationFromPatroni follows docs/deploy/migrate-patroni.md from Patroni to gausskit, back, and to gausskit again. Each tool
// changes the primary while it is in charge.
func TestMigrationFromPatroni(t *testing.T) {
	longtest.Timed(t)
	fixture.Programs(t, "patroni")
	for _, tt := range []struct{ name, options, store string }{
		{name: "two", options: "synchronous_node_count: 2"},
		{name: "strict", options: "synchronous_mode_strict: true", store: " --peers pg1.example.com=10.77.0.1,pg2.example.com=10.77.0.2,pg3.example.com=10.77.0.3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := newMigration(t, fixture.PostgreSQL)
			if m == nil {
				return
			}
			m.storeFlags = tt.store
			m.startPatroni(tt.options)
			m.observePatroni()
			if out, _ := exec.Command("patroni", "--version").Output(); strings.Contains(string(out), " 3.0.2") { // other releases have other keys
				for _, h := range m.Hosts {
					m.answersLikePatroni(h, "/patroni")
				}
				m.answersLikePatroni(m.Hosts[0], "/cluster")
			}
			m.undisturbed("take-over", m.takeOverPatroni)
			m.execute("gausskit switchover --yes", m.Hosts[0])
			m.holds(allMembersStream)
			history, _ := m.get(m.Hosts[0], managerPort+"/history").([]any)
			m.undisturbed("hand-back", m.handBack)
			m.compareHistory(history)
			m.switchOverPatroni()
			m.execute("rm data.run/handed-back member.yaml", m.Hosts...)
			m.startShadows()
			m.undisturbed("second take-over", m.takeOverPatroni)
		})
	}
}

// TestMigrationFromConfigDir starts with the configuration files outside the data directory, as on
// Debian, and moves them as docs/deploy/migrate-patroni.md says.
func TestMigrationFromConfigDir(t *testing.T) {
	longtest.Timed(t)
	fixture.Programs(t, "patroni")
	m := newMigration(t, fixture.PostgreSQL)
	if m == nil {
		return
	}
	m.execute("mkdir -p etc/conf.d\ntouch etc/pg_ident.conf etc/conf.d/site.conf", m.Hosts...)
	for _, h := range m.Hosts {
		text := fmt.Sprintf("data_directory = '%[1]s/data'\nhba_file = '%[1]s/etc/pg_hba.conf'\nident_file = '%[1]s/etc/pg_ident.conf'\ninclude_dir = 'conf.d'\n", h.Dir)
		m.WriteFile(filepath.Join(h.Dir, "etc", "postgresql.conf"), text, 0o644)
		m.WriteFile(filepath.Join(h.Dir, "etc", "conf.d", "site.conf"), "work_mem = 7MB\n", 0o644)
		m.Must(exec.Command("chown", "-R", m.Engine.User(), filepath.Join(h.Dir, "etc")).Run())
	}
	m.startPatroni("", "  pgpass:", "  config_dir: $HOME/etc\n  pgpass:")
	move := func(h *host) {
		m.execute(strings.NewReplacer("$CONFIG_DIR", h.Dir+"/etc", "$DATA_DIR", h.Dir+"/data").Replace(m.step("systemctl stop patroni")), h)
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
	m.execute("gausskit switchover --yes", m.Hosts[0])
	m.holds(allMembersStream)
	m.holds("current_setting('work_mem') = '7MB'")
	m.verify("the switchover")
}

const allMembersStream = "count(*) = 2 FROM pg_stat_replication WHERE application_name LIKE 'pg_.example.com@gausskit' AND sync_state = 'quorum'"

func (m *migration) switchOverPatroni() (from, to *host) {
	m.holds("bool_or(sync_state = 'sync') IS TRUE FROM pg_stat_replication")
	hosts := m.roles(patroniPort)
	patroni{}.switchOver(m.lab, hosts[0])
	m.verify("Patroni's switchover")
	m.holds("count(*) = 2 FROM pg_stat_replication WHERE state = 'streaming'")
	return hosts[0], m.roles(patroniPort)[0]
}

func (m *migration) startShadows() {
	m.execute(strings.Replace(m.step("gausskit import-patroni"), "\n", m.storeFlags+"\n", 1), m.Hosts...)
}

func (m *migration) observePatroni() {
	configuration := func() string {
		return m.files("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf", "postmaster.pid")
	}
	before := configuration()
	m.startShadows()
	primary := m.roles(managerPort)[0]
	m.Expect(primary, exitRefusedCode, "shadow mode", "hand-back", "--yes")
	m.execute("systemctl disable --now gausskit-member\nsystemctl enable --now gausskit-member", primary)
	if m.roles(managerPort); configuration() != before {
		m.Error("a manager in shadow mode changed its server")
	}
	from, to := m.switchOverPatroni()
	m.AwaitOutput(from, 0, to.Name+" became primary after "+from.Name, "history", "--shadow")
	m.roles(managerPort)
	if m.storeFlags == "" {
		m.AwaitOutput(from, exitRefusedCode, "run etcd on three hosts", "take-over", "patroni", "--dry-run")
	}
	m.execute(m.step("gausskit history --shadow")+m.consent(), from)
}

// consent returns the flag that a take-over needs if the members use Patroni's only etcd server.
func (m *migration) consent() string {
	if m.storeFlags == "" {
		return " --force"
	}
	return ""
}

func (m *migration) takeOverPatroni() {
	primary := m.roles(managerPort)[0]
	m.balanced(primary, func() {
		m.execute(m.step("patronictl -c /etc/patroni/patroni.yml pause"), primary)
		others := m.Others(primary)
		m.execute(m.step("systemctl disable --now patroni"), others...)
		m.Expect(primary, exitRefusedCode, "Patroni is still connected", strings.Fields("take-over patroni --yes"+m.consent())...)
		m.execute(m.step("systemctl disable --now patroni"), primary)
		m.execute(m.step("gausskit take-over patroni")+m.consent(), m.Hosts[0])
		m.holds(allMembersStream)
		m.Exec(m.conn, m.step("SELECT pg_drop_replication_slot(slot_name)"))
		m.holds("bool_and(active) FROM pg_replication_slots")
	})
	for _, h := range m.Hosts {
		m.execute(m.step("sed -i"), h)
		m.roles(managerPort)
	}
	m.AwaitOutput(primary, 0, "", "status", "--check")
	if strings.Contains(m.files("postgresql.conf"), "hba_file") {
		m.Error("a copy of a data directory would use the pg_hba.conf of its source")
	}
}

func (m *migration) handBack() {
	hosts := m.roles(managerPort)
	primary := hosts[0]
	m.balanced(primary, func() {
		m.Expect(hosts[1], exitRefusedCode, "must be paused", "hand-back", "--yes")
		m.execute(m.step("gausskit pause"), primary)
		m.Expect(primary, exitRefusedCode, "handed back last", "hand-back", "--yes")
		m.execute(m.step("gausskit hand-back"), hosts[1], hosts[2], primary, primary)
		m.execute("systemctl restart gausskit-member", hosts[1]) // must not take the server again
		for i, path := range []string{"/primary", "/replica", "/replica"} {
			m.execute(m.step("systemctl enable --now patroni"), hosts[i])
			m.Until("Patroni to pass "+path, func() bool {
				return m.get(hosts[i], patroniPort+path) != nil && m.get(hosts[i], managerPort+path) != nil
			})
		}
		m.roles(patroniPort)
	})
	m.execute(m.step("systemctl disable --now gausskit-member"), m.Hosts...)
	m.execute(m.step("patronictl -c /etc/patroni/patroni.yml resume"), primary)
	m.holds("count(*) = 2 AND bool_and(active AND slot_name LIKE 'pg%') FROM pg_replication_slots")
	m.holds("bool_or(sync_state = 'sync') IS TRUE FROM pg_stat_replication")
	if left := m.files("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf"); strings.Contains(left, "gausskit") {
		m.Errorf("settings of gausskit remain:\n%s", left)
	}
	if guard, err := net.Dial("unix", filepath.Join(primary.Dir, "data.run", "guard")); err == nil {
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
	if !slices.Equal(got[:3], want[:3]) || stable("location", got[3]) != stable("location", full[3]) || got[4] != primary.Name {
		m.Error("the histories differ")
	}
}
