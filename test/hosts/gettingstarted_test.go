// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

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
)

// newcomer follows the manual as root, on hosts that each have their own /etc/gausskit and
// /var/lib/gausskit below host.dir. The members run as the server's user, as they do under systemd.
type newcomer struct {
	*lab
	account string   // the server's user
	oldNew  []string // replacements for the example values in the manual
}

func newNewcomer(t *testing.T, account string) *newcomer {
	l := newLab(t)
	if l == nil {
		return nil
	}
	n := &newcomer{lab: l, account: account}
	l.system = n
	for _, h := range l.hosts {
		h.file = filepath.Join(h.dir, "etc", "member.yaml")
		must(t, os.Mkdir(filepath.Dir(h.file), 0o755))
	}
	return n
}

func (n *newcomer) command(s *site, h *host) *exec.Cmd {
	return h.Command(s.Context(), "setpriv", "--reuid", n.account, "--regid", n.account, "--init-groups", n.program, "member", "-c", h.file)
}

// example returns the first code block of a page that contains the given text.
func (n *newcomer) example(page, with string) string {
	n.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", page))
	must(n, err)
	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		if strings.Contains(block[1], with) {
			return block[1]
		}
	}
	n.Fatalf("docs/%s has no block with %q", page, with)
	return ""
}

// localize replaces the manual's paths and addresses with those of a host.
func (n *newcomer) localize(h *host, text string) string {
	return strings.NewReplacer(slices.Concat(n.oldNew, []string{
		"scp ", "cp ", "10.0.0.12:/etc/gausskit", n.hosts[1].dir + "/etc", "10.0.0.13:/etc/gausskit", n.hosts[2].dir + "/etc",
		"10.0.0.1", "10.77.0.", "/etc/gausskit", h.dir + "/etc", "/var/lib/gausskit", h.dir + "/lib", "/mnt/backup", n.dir + "/backup",
		"/usr/bin/pgbackrest", h.dir + "/pgbackrest", "pgbackrest ", h.dir + "/pgbackrest ",
		"gausskit init", n.program + " init --data-dir " + h.dir + "/lib/data",
		"gausskit restart", n.program + " restart --yes", "gausskit switchover", n.program + " switchover --yes", "gausskit ", n.program + " ",
	})...).Replace(text)
}

// enter runs commands from the manual on a host, and returns their output.
func (n *newcomer) enter(h *host, commands string) string {
	n.Helper()
	commands, start := strings.CutSuffix(commands, "systemctl enable --now gausskit-member\n")
	cmd := h.Command(n.Context(), "sh", "-ec", n.localize(h, commands))
	cmd.Dir, cmd.Env = "/", append(os.Environ(), "GAUSSKIT_CONFIG="+h.file)
	out, err := cmd.CombinedOutput()
	if n.note("%s$ %s\n%s", h.name, strings.TrimSpace(commands), out); err != nil {
		n.Fatal(err)
	}
	if start {
		n.boot(h)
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

const firstPage = "start/getting-started.md"

// writeFiles runs gausskit init on all hosts, with additional options.
func (n *newcomer) writeFiles(options string) {
	for i, h := range n.hosts {
		n.sees(h, strings.TrimSpace(n.example(firstPage, "gausskit init"))+options, "for member "+h.name)
		if i == 0 {
			n.enter(h, n.example(firstPage, "scp"))
		}
	}
}

// TestGettingStarted runs the commands of docs/start/getting-started.md that set up and use three hosts.
func TestGettingStarted(t *testing.T) {
	n := newNewcomer(t, "postgres")
	if n == nil {
		return
	}
	n.writeFiles("")
	for _, h := range n.hosts {
		n.enter(h, n.example(firstPage, "--check"))
	}
	n.healthy(n.hosts...)
	standby := func() *host { return n.hosts[(slices.Index(n.hosts, n.whole())+1)%len(n.hosts)] }
	h := standby()
	n.sees(h, n.example(firstPage, "gausskit status"), "primary")
	n.sees(h, n.example(firstPage, "CREATE TABLE"), "PostgreSQL")
	n.sees(h, n.example(firstPage, "PGPASSWORD"), "42")
	n.sees(n.whole(), n.example(firstPage, "pg_dump"), "CREATE TABLE public.items")
	n.sees(h, `psql "$(gausskit dsn --local --uri)" -Atc 'SELECT pg_is_in_recovery()::text'`, "true")
	n.sees(h, "echo 'SELECT 6 * 9' | gausskit sql", "54")
	n.expect(h, 1, "read-only", "sql", "CREATE TABLE t ()")

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+h.Addr+":8008/metrics", nil)
	must(t, err)
	req.Header.Set("Authorization", "Bearer "+n.enter(h, "cat /etc/gausskit/secrets/admin-token"))
	answer, err := http.DefaultClient.Do(req)
	must(t, err)
	if must(t, answer.Body.Close()); answer.StatusCode != http.StatusOK {
		t.Errorf("the generated token got status %s", answer.Status)
	}

	lines := strings.Split(n.example(firstPage, "gausskit switchover"), "\n")
	n.enter(h, lines[0])
	n.healthy(n.hosts...)
	h = standby()
	n.powerOff(n.whole())
	n.await(h, 0, "failover", "history")
	n.await(h, 0, "INSERT", "sql", "-U", "app", "-d", "orders", "INSERT INTO items VALUES (43)")
	n.sees(h, lines[2], "switchover")
	n.sees(h, n.example(firstPage, "PGPASSWORD"), "43")
}
