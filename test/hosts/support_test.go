// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

func TestHostCheckAndBundle(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).checkAndCollect)
}

// checkAndCollect runs one member that logs all statements, and copies them to the manager's log.
func (n *newcomer) checkAndCollect() {
	h := n.Hosts[0]
	for _, unused := range n.Others(h) {
		n.Configure(unused, "{}") // addKeys edits the files of all hosts
	}
	n.enter(h, "gausskit init --tls --cluster orders --engine "+n.Engine.String()+" m1="+h.Addr)
	n.addKeys("server: {parameters: {log_statement: all}}\nlog: {server: true, file: /var/lib/gausskit/manager.log}")
	quiet := func(when string) {
		if out := n.enter(h, "gausskit member --check"); strings.Contains(out, "warning:") {
			n.Errorf("%s, the check reports %q, want no warning", when, out)
		}
	}
	quiet("before the first start")
	n.Boot(h)
	n.AwaitOutput(h, 0, "CREATE", "sql", "CREATE TABLE cards (body text PRIMARY KEY)")
	quiet("while the member runs")
	n.Expect(h, 1, "duplicate", "sql", "INSERT INTO cards VALUES ('confidential'), ('confidential')")
	n.Expect(h, 1, "confidential", "sql", "SELECT 'confidential\nFATAL:  confidential'::int")
	n.Await("the statement in the manager's log", func() error {
		if !strings.Contains(n.ReadFile(h.Dir+"/lib/manager.log"), "confidential") {
			return os.ErrNotExist
		}
		return nil
	})
	collect := func(name string, want ...string) {
		n.Expect(h, 0, "wrote", "support-bundle", n.Path(name))
		text := n.enter(h, "tar -xzvOf "+n.Path(name)+" 2>&1")
		for _, private := range []string{"confidential", n.secret("app-password"), n.secret("replication-password"), n.secret("admin-token")} {
			if strings.Contains(text, private) {
				n.Errorf("%s contains %q, want no secret or row", name, private)
			}
		}
		for _, part := range append(want, "gausskit version", "database system is ready", `"log_statement": "all"`, "manager.log", "store.log") {
			if !strings.Contains(text, part) {
				n.Errorf("%s lacks %q", name, part)
			}
		}
	}
	collect("running.tar.gz", `"primary": "m1"`, "1 of 1 voters", "TERM")
	n.Expect(h, 1, "exists", "support-bundle", n.Path("running.tar.gz"))
	n.Stop(syscall.SIGTERM, h)
	collect("stopped.tar.gz")

	// A second member on the host has other directories, but the same ports.
	n.Start(h)
	n.AwaitOutput(h, 0, "1", "sql", "SELECT 1")
	n.WriteFile(n.Path("second.yaml"), strings.ReplaceAll(n.ReadFile(h.File), "/lib/data", "/lib/other"), 0o644)
	for _, occupied := range []string{"5432", "7381", "8008"} {
		n.sees(h, "gausskit member --check -c "+n.Path("second.yaml"), "port "+occupied+" is in use by process")
	}
}
