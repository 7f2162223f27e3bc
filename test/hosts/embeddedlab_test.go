// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

const storePage = "deploy/store.md"

// patientSettings begins the settings of a member file in a test that is not about a timeout. With the default
// suspectAfter, a short stall of the machine causes a failover.
const patientSettings = "settings:\n  suspectAfter: 4s\n"

var prebuilt = flag.String("program", "", "the gausskit command to test; empty builds it") // read-only

// newLab returns three hosts that have only PostgreSQL, the gausskit command and the password files
// of docs/deploy/store.md. Like newHosts, it may return nil.
func newLab(t *testing.T) *lab {
	t.Helper()
	return newLabOf(t, 3)
}

// newLabOn is like newLab, with any engine.
func newLabOn(t *testing.T, e fixture.Engine) *lab {
	t.Helper()
	l := newLab(t)
	if l != nil {
		l.Use(e)
	}
	return l
}

func newLabOf(t *testing.T, count int) *lab {
	t.Helper()
	l := newHostsOf(t, count, gausskit{})
	if l == nil {
		return nil
	}
	l.Build(*prebuilt)
	l.Explain = func() string { out, _ := l.Gausskit(l.Hosts[0], "status"); return out }
	l.WriteFile(l.Path("replication-password"), "3q2+7wAAdGhlIHNlY3JldCBvZiBhbGw9\n", 0o600)
	l.WriteFile(l.Path("app-password"), appPassword+"\n", 0o600)
	for _, h := range l.Hosts {
		l.AddLog(h.Data + ".store/store.log")
	}
	return l
}

// block returns the code block of a page that starts with the given text.
func (l *lab) block(page, begin string) string {
	return strings.ReplaceAll(fixture.Example(l, page, begin), "10.77.0.1", "10.77.0.") // .11 to .13 become .1 to .3
}

// write applies the given replacements and saves a host's member file.
func (l *lab) write(h *host, text string, oldNew ...string) {
	l.Helper()
	l.Configure(h, strings.NewReplacer("name: m1\n", "name: "+h.Name+"\n", "address: 10.77.0.1:", "address: "+h.Addr+":",
		"/var/lib/gausskit", h.Dir, "/etc/gausskit", l.Dir).Replace(l.Replace(text, oldNew...)))
}

func (l *lab) memberFile() string { return l.block(storePage, "cluster: orders\n") }

// storeLine returns the line of the member file that configures the store.
func (l *lab) storeLine() string {
	_, rest, _ := strings.Cut(l.memberFile(), "\nstore:")
	line, _, _ := strings.Cut(rest, "\n")
	return "store:" + line
}

func (l *lab) replaceDisk(h *host) {
	l.Must(os.RemoveAll(h.Dir))
	l.Must(os.Mkdir(h.Dir, 0o755))
}

func (l *lab) store(h *host) (r control.Report) {
	l.Helper()
	out, _ := l.Gausskit(h, "store", "status", "-o", "json")
	l.Must(json.Unmarshal([]byte(out), &r))
	return r
}

// healthy waits until the store has three voters and the given members have no alarms.
func (l *lab) healthy(members ...*host) {
	l.Helper()
	l.AwaitOutput(members[0], 0, "3 of 3 voters", "store", "status", "--check")
	l.replicating(members...)
}

func (l *lab) replicating(members ...*host) {
	l.Helper()
	l.wholeAmong(members)
	l.AwaitOutput(members[0], 0, "", "status", "--check")
}

// startWriter starts an application that is configured with all members and finds the primary
// itself.
func (l *lab) startWriter(members ...*host) {
	l.conn = l.connTo(members...)
	l.app = l.StartWriter("the application", l.Table(l.conn, table), pace(20*time.Millisecond), 4*time.Second)
	l.verify("the application started")
}

// connTo returns the settings for a connection to whichever of the hosts accepts writes.
func (l *lab) connTo(hosts ...*host) *pgx.ConnConfig {
	cfg, err := gausspgx.ParseConfig(l.withTLS(fixture.AppURL(appPassword, 1, hosts...)))
	l.Must(err)
	return cfg
}

// verify waits for a new commit, and checks that every acknowledged row exists.
func (l *lab) verify(after string) {
	l.Helper()
	l.awaitWrites(l.app)
	l.app.CheckRows(after)
}

// create starts the documented three-member cluster, with patientSettings, and the application.
func (l *lab) create(oldNew ...string) {
	l.writeMembers(append([]string{"settings:\n", patientSettings}, oldNew...)...)
	l.Boot(l.Hosts...)
	l.replicating(l.Hosts...)
	l.CreateTables()
	l.startWriter(l.Hosts...)
}

// runs reports whether a process exists and is not a zombie.
func runs(pid int) bool {
	_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return err == nil
}

// onSocket runs statements as the superuser on a host's server, and returns the last value.
func (l *lab) onSocket(h *host, statements string) (value string) {
	l.Helper()
	if l.IsOpenGauss() { // only its own user can connect without a password
		out, err := l.SQL(h)("orders", statements)
		l.Must(err)
		return out[strings.LastIndex(out, "\n")+1:]
	}
	conn, err := pgx.Connect(l.Context(), "user=postgres dbname=orders host="+filepath.Join(h.Dir, "data.run"))
	l.Must(err)
	defer conn.Close(l.Context())
	results, err := conn.PgConn().Exec(l.Context(), statements).ReadAll()
	l.Must(err)
	for _, r := range results {
		for _, row := range r.Rows {
			value = string(row[0])
		}
	}
	return value
}

func (l *lab) clusterStatus(h *host) (s ha.ClusterStatus) {
	l.Helper()
	out, _ := l.Gausskit(h, "status", "-o", "json")
	l.Must(json.Unmarshal([]byte(out), &s))
	return s
}
