// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

// newcomer follows the manual as root, on hosts that each have their own /etc/gausskit and
// /var/lib/gausskit below host.Dir. The members run as the server's user, as they do under systemd.
type newcomer struct {
	*lab
	oldNew []string // replacements for the example values in the manual
}

// newNewcomer prepares hosts whose members run as the engine's user. Like newLab, it may return nil.
func newNewcomer(t *testing.T, e fixture.Engine) *newcomer {
	return newNewcomerOf(t, 3, e)
}

func newNewcomerOf(t *testing.T, hosts int, e fixture.Engine) *newcomer {
	l := newLabOf(t, hosts)
	if l == nil {
		return nil
	}
	l.Use(e)
	l.Launch = func(h *host) *exec.Cmd {
		return h.Command(l.Context(), "setpriv", "--reuid", e.User(), "--regid", e.User(), "--init-groups", l.Program, "member", "-c", h.File)
	}
	for _, h := range l.Hosts {
		h.File, h.Data = h.Dir+"/etc/member.yaml", h.Dir+"/lib/data"
		l.Must(os.Mkdir(filepath.Dir(h.File), 0o755))
	}
	return &newcomer{lab: l}
}

// example returns the first block of commands or configuration that contains the given text. Several
// pages are separated by spaces.
func (n *newcomer) example(pages, with string) string {
	n.Helper()
	for page := range strings.FieldsSeq(pages) {
		for _, block := range regexp.MustCompile("(?s)```(?:sh|yaml|ini)\n(.*?)```").FindAllStringSubmatch(fixture.Page(n, page), -1) {
			if strings.Contains(block[1], with) {
				return block[1]
			}
		}
	}
	n.Fatalf("no block in %s has %q", pages, with)
	return ""
}

// localize replaces the manual's paths and addresses with those of a host.
func (n *newcomer) localize(h *host, text string) string {
	return strings.NewReplacer(slices.Concat(n.oldNew, []string{
		"scp ", "cp ", "10.0.0.12:/etc/gausskit", n.Hosts[1].Dir + "/etc", "10.0.0.13:/etc/gausskit", n.Path("m3") + "/etc",
		"10.0.0.1", "10.77.0.", "/etc/gausskit", h.Dir + "/etc", "/var/lib/gausskit", h.Dir + "/lib", "/mnt/backup", n.Dir + "/backup",
		"/usr/bin/pgbackrest", h.Dir + "/pgbackrest", "pgbackrest ", h.Dir + "/pgbackrest ",
		"gausskit init", n.Program + " init --data-dir " + h.Dir + "/lib/data",
		"gausskit restart", n.Program + " restart --yes", "gausskit switchover", n.Program + " switchover --yes", "gausskit ", n.Program + " ",
	})...).Replace(text)
}

// enter runs commands from the manual on a host, and returns their output.
func (n *newcomer) enter(h *host, commands string) string {
	n.Helper()
	commands, start := strings.CutSuffix(commands, "systemctl enable --now gausskit-member\n")
	cmd := h.Command(n.Context(), "sh", "-ec", n.localize(h, commands))
	cmd.Dir, cmd.Env = "/", append(os.Environ(), "GAUSSKIT_CONFIG="+h.File)
	out, err := cmd.CombinedOutput()
	if n.Note("%s$ %s\n%s", h.Name, strings.TrimSpace(commands), out); err != nil {
		n.Fatalf("the command failed: %v: %q", err, out[max(len(out)-400, 0):]) // on one line, because a summary omits the others
	}
	if start {
		n.Boot(h)
	}
	return strings.TrimSpace(string(out))
}

// sees runs commands, and checks that their output contains the wanted text.
func (n *newcomer) sees(h *host, commands, want string) {
	n.Helper()
	if !strings.Contains(n.enter(h, commands), want) {
		n.Fatalf("the output lacks %q", want)
	}
}

func (n *newcomer) standby() *host {
	return n.Hosts[(slices.Index(n.Hosts, n.awaitFullRedundancy())+1)%len(n.Hosts)]
}

// metrics reads a member's metrics with the read-only token.
func (n *newcomer) metrics(h *host) string {
	n.Helper()
	return n.request(http.MethodGet, "https://"+h.Addr+":8008/metrics", "monitor-token", http.StatusOK)
}

const firstPage, initPage = "start/getting-started.md", "deploy/init.md"

// writeFiles runs gausskit init on all hosts, with additional options.
func (n *newcomer) writeFiles(options string) {
	if n.IsOpenGauss() {
		options = " --engine opengauss --timing careful" + options // its servers, copies and backups share one machine
	}
	n.rootCert = n.localize(n.Hosts[0], clusterCA)
	for i, h := range n.Hosts {
		n.sees(h, strings.TrimSpace(n.example(initPage, "gausskit init"))+options, "for member "+h.Name)
		if i == 0 {
			n.enter(h, n.example(initPage, "scp"))
		}
	}
}

// start starts the members, and creates the untidy tables.
func (n *newcomer) start() {
	n.Helper()
	n.Boot(n.Hosts...)
	n.awaitFullRedundancy()
	n.CreateTables()
}

// TestGettingStarted runs the manual's commands that set up and use three hosts. No row, token or password may appear on
// their network, apart from the limit that the manual states: openGauss copies a member without TLS.
func TestGettingStarted(t *testing.T) { fixture.EachEngine(t, newNewcomer, (*newcomer).getStarted) }

// createPostgres runs the steps of docs/deploy/init.md.
func (n *newcomer) createPostgres() {
	n.writeFiles("")
	for _, h := range n.Hosts {
		if out := n.enter(h, n.example(initPage, "--check")); strings.Contains(out, "note:") || strings.Contains(out, "warning:") {
			n.Errorf("the check of a new file reports %q, want no note or warning", out)
		}
	}
	n.healthy(n.Hosts...)
}

// usePostgresPrograms connects with psql and pg_dump.
func (n *newcomer) usePostgresPrograms(standby *host) {
	n.sees(standby, n.example(firstPage, "PGPASSWORD"), "42")
	n.sees(n.awaitFullRedundancy(), n.example(firstPage, "pg_dump"), "CREATE TABLE public.items")
	n.sees(standby, `psql "$(gausskit dsn --local --uri)" -Atc 'SELECT pg_is_in_recovery()::text'`, "true")
	n.sees(standby, `! psql -w "$(gausskit dsn -U app -d orders) sslmode=disable"`, "no pg_hba.conf entry")
}

func (n *newcomer) getStarted() {
	wire := hostlab.Capture(n.T)
	if n.IsOpenGauss() {
		n.createOpenGauss()
		n.CreateTables()
		n.readable(wire, "copy")
	} else {
		n.createPostgres()
	}
	h := n.standby()
	n.sees(h, n.example(firstPage, "gausskit status"), "primary")
	n.sees(h, n.example(firstPage, "CREATE TABLE"), fixture.ForEngine(n.Engine, "PostgreSQL", "openGauss"))
	if !n.IsOpenGauss() {
		n.usePostgresPrograms(h)
	}
	n.sees(h, "echo 'SELECT 6 * 9' | gausskit sql", "54")
	n.Expect(h, 1, "read-only", "sql", "CREATE TABLE t (n int)")
	n.Expect(h, 1, "division by zero", "sql", "SELECT 1 / 0; SELECT 1")

	n.sees(h, "gausskit dsn", "sslmode=verify-full sslrootcert=")
	n.useSecrets("https", h)
	n.request(http.MethodPatch, "https://"+h.Addr+":8008/api/v1/clusters/orders/settings", "monitor-token", http.StatusForbidden)
	n.metrics(h)

	lines := strings.Split(n.example(firstPage, "gausskit switchover"), "\n")
	n.enter(h, lines[0])
	n.healthy(n.Hosts...)
	h = n.standby()
	n.PowerOff(n.awaitFullRedundancy())
	n.AwaitOutput(h, 0, "failover", "history")
	n.AwaitOutput(h, 0, "INSERT", "sql", "-U", "app", "-d", "orders", "INSERT INTO items VALUES (43)")
	n.sees(h, lines[2], "switchover")
	n.Expect(h, 0, "(2 rows)", "sql", "-U", "app", "-d", "orders", "SELECT * FROM items")
	if !n.IsOpenGauss() {
		n.sees(h, n.example(firstPage, "PGPASSWORD"), "43")
	}
	n.useSecrets("https", h)
	n.readable(wire)
}
