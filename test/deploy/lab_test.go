// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/fixture"
)

// clock is the format of times in the log.
const clock = "15:04:05.000"

// lab has bare hosts, and the machine on which the command runs.
type lab struct {
	*testing.T
	dir, program, engine string
	hosts                []*host

	dsn     string
	writers *rowtest.Group
}

func newLab(t *testing.T, engine string, hosts int) *lab {
	need(t)
	if engine == "opengauss" && os.Getenv("GAUSSKIT_ARCHIVE") == "" {
		t.Skip("neither GAUSSHOME nor GAUSSKIT_ARCHIVE is set")
	}
	dir, err := os.MkdirTemp("/var/tmp", "gausskit-hosts-") // an overlay needs a real file system
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, os.RemoveAll(dir)) })
	l := &lab{T: t, dir: dir, engine: engine, program: fixture.Gausskit(t, dir)}
	l.addHosts(hosts)
	return l
}

func eachEngine(t *testing.T, hosts int, test func(*lab)) {
	for _, engine := range []string{"postgresql", "opengauss"} {
		t.Run(engine, func(t *testing.T) { test(newLab(t, engine, hosts)) })
	}
}

func (l *lab) path(name string) string { return filepath.Join(l.dir, name) }

func (l *lab) read(path string) string {
	text, _ := os.ReadFile(path) // a missing file is empty
	return string(text)
}

// describe writes the cluster file. The digit of a member's name selects its host, and w makes it a witness.
func (l *lab) describe(members string, lines ...string) {
	text := "cluster: orders\nengine: " + l.engine + "\ntiming: balanced\nhosts:\n" // the hosts share a few processors
	for name := range strings.FieldsSeq(members) {
		text += fmt.Sprintf("  - {name: %s, address: 10.0.0.1%c, witness: %v}\n", name, name[1], name[0] == 'w')
	}
	if l.engine == "opengauss" {
		text += "archive: " + os.Getenv("GAUSSKIT_ARCHIVE") + "\n"
	}
	l.write(l.path("cluster.yaml"), text+strings.Join(lines, "\n")+"\n", 0o644)
}

func (l *lab) command(args ...string) *exec.Cmd {
	cmd := exec.Command(l.program, append(args, "-F", l.path("ssh_config"))...)
	cmd.Dir = l.dir
	return cmd
}

// expect runs the command, and checks its exit code and parts of its output.
func (l *lab) expect(code int, line string, parts ...string) string {
	l.Helper()
	cmd, began := l.command(strings.Fields(line)...), time.Now()
	out, _ := cmd.CombinedOutput() // the exit code is checked
	l.Logf("%s: gausskit %s (%.1f s)\n%s", began.Format(clock), line, time.Since(began).Seconds(), out)
	if got := cmd.ProcessState.ExitCode(); got != code {
		l.Fatalf("gausskit %s exited with %d, want %d", line, got, code)
	}
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), part) {
			l.Errorf("the output of gausskit %s lacks %q", line, part)
		}
	}
	if strings.Contains(string(out), "Gk_") {
		l.Errorf("the output of gausskit %s has a secret", line)
	}
	return string(out)
}

// apply also checks that a second run has nothing to do.
func (l *lab) apply(parts ...string) {
	l.Helper()
	l.expect(0, "apply cluster.yaml --yes --timeout 3m", parts...)
	l.expect(0, "apply cluster.yaml --yes", "nothing to do")
}

// applyWithKills kills the command when it begins an operation that no earlier run has begun, until a run completes.
func (l *lab) applyWithKills() {
	l.Helper()
	var begun []string
	for isKilled := true; isKilled; {
		cmd := l.command("apply", "cluster.yaml", "--yes", "--timeout=3m")
		progress, err := cmd.StderrPipe()
		testkit.Must(l, err, cmd.Start())
		isKilled = false
		var output string
		for lines := bufio.NewScanner(progress); !isKilled && lines.Scan(); {
			output += lines.Text() + "\n"
			_, operation, ok := strings.Cut(lines.Text(), " s  ")
			if isKilled = ok && !slices.Contains(begun, operation) && strings.Count(operation, ": ") == 1; isKilled {
				begun = append(begun, operation)
				testkit.Must(l, cmd.Process.Kill())
				l.Log("killed at", operation)
			}
		}
		if err := cmd.Wait(); err != nil && !isKilled {
			l.Fatalf("the run after %d kills failed: %v\n%s", len(begun), err, output)
		}
	}
	l.expect(0, "apply cluster.yaml --yes", "nothing to do")
}

func (l *lab) awaitHealth(h *host) {
	l.Helper()
	var out string
	err := testkit.Retry(3*time.Minute, time.Second, func() (err error) {
		out, err = l.try(h, `gausskit status --check --severity warning && gausskit store status --check && s=$(gausskit status -o json) &&
			grep -q '^  "writable": true' <<<$s && [ $(grep -c '"streaming": false' <<<$s) = 1 ]`)
		return err
	})
	if err != nil {
		l.Fatalf("the cluster is not healthy: %v\n%s", err, out)
	}
}

// startWriter inserts rows as the user app, through the first hosts.
func (l *lab) startWriter(hosts int) {
	var addresses []string
	for _, h := range l.hosts[:hosts] {
		addresses = append(addresses, h.address)
	}
	l.dsn = fmt.Sprintf("host=%s user=app dbname=orders password=%s target_session_attrs=read-write connect_timeout=2",
		strings.Join(addresses, ","), l.on(l.hosts[0], "cat /etc/gausskit/secrets/app-password"))
	l.on(l.hosts[0], "gausskit sql -U app -d orders 'CREATE SCHEMA app; CREATE TABLE app.items (id text PRIMARY KEY)'")
	l.writers = rowtest.NewGroup(context.Background())
	var conn *pgx.Conn
	l.writers.Go(10*time.Millisecond, func(ctx context.Context, n int64) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if conn == nil {
			if conn, err = gausspgx.Connect(ctx, l.dsn); err != nil {
				return err
			}
		}
		if _, err = conn.Exec(ctx, "INSERT INTO app.items VALUES ($1)", l.writers.Key(n)); err != nil {
			_ = conn.Close(ctx) // it is replaced
			conn = nil
		} else if gap := l.writers.Silence(); gap > time.Second/4 && gap != rowtest.Forever {
			l.Logf("%s: writes resumed after %v", time.Now().Format(clock), gap.Round(time.Millisecond))
		}
		return err
	})
	l.Cleanup(l.writers.Stop)
	l.verify("the start")
}

// verify checks that writes continue and that no acknowledged row is lost. It returns the longest gap since the last call.
func (l *lab) verify(after string) time.Duration {
	l.Helper()
	count := len(l.writers.Keys())
	if !testkit.Poll(2*time.Minute, func() bool { return len(l.writers.Keys()) > count+20 }) {
		l.Fatalf("no writes after %s: %v", after, l.writers.Err())
	}
	acknowledged := l.writers.Keys()
	conn, err := gausspgx.Connect(l.Context(), l.dsn)
	testkit.Must(l, err)
	defer conn.Close(l.Context())
	rows, _ := conn.Query(l.Context(), "SELECT id FROM app.items") // CollectRows returns the error
	present, err := pgx.CollectRows(rows, pgx.RowTo[string])
	testkit.Must(l, err)
	slices.Sort(present)
	for _, key := range acknowledged {
		if _, ok := slices.BinarySearch(present, key); !ok {
			l.Fatalf("the acknowledged row %s is missing after %s", key, after)
		}
	}
	gap := l.writers.Gap()
	l.Logf("after %s: %d rows, none lost; longest gap %v", after, len(acknowledged), gap.Round(time.Millisecond))
	return gap
}

// switchoverGap returns the longest gap in writes of three switchovers.
func (l *lab) switchoverGap() (longest time.Duration) {
	l.Helper()
	for range 3 {
		l.on(l.hosts[0], "gausskit switchover --yes")
		l.awaitHealth(l.hosts[0])
		longest = max(longest, l.verify("a switchover"))
	}
	return longest
}

// verifyWithin is like verify, and compares the gap with that of a switchover.
func (l *lab) verifyWithin(switchover time.Duration, after string) {
	l.Helper()
	l.checkGap(after, l.verify(after), switchover)
}

// checkGap allows half as much again, because switchovers differ by that much.
func (l *lab) checkGap(change string, gap, switchover time.Duration) {
	l.Helper()
	if gap > switchover*3/2 {
		l.Errorf("%s blocked writes for %v, want about the %v of a switchover at most", change, gap, switchover)
	}
}
