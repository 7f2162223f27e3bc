// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/deploy/deploytest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestApplyExportAndUninstall(t *testing.T) {
	hosts := deploytest.NewHosts("10.0.0.11", "10.0.0.12", "10.0.0.13")
	page, err := os.ReadFile("../../docs/deploy/apply.md")
	testkit.Must(t, err)
	_, example, _ := strings.Cut(string(page), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	testkit.Must(t, os.WriteFile(file, []byte(example), 0o600))
	expect := func(code exitCode, line, want string) {
		t.Helper()
		var out bytes.Buffer
		p := program{in: strings.NewReader(""), out: &out, errOut: &out, env: func(string) string { return "" }, hosts: hosts}
		got := p.run(t.Context(), strings.Fields(strings.Replace(line, "FILE", file, 1)))
		if got != int(code) || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Fatalf("gausskit %s exited with %d, want %d and %q:\n%s", line, got, code, want, &out)
		}
	}
	expect(exitUsage, "apply FILE.missing", "cannot read the cluster file")
	expect(exitDone, "apply FILE --dry-run", "1. prepare m1, m2, m3 create the user omm")
	expect(exitDone, "apply FILE --dry-run -o json", `"name": "prepare m1", "host": "10.0.0.11"`)
	expect(exitRefused, "apply FILE", "not confirmed")
	expect(exitRefused, "export 10.0.0.11", "has no /etc/gausskit/member.yaml")
	hosts.CrashAfter(30)
	expect(exitFailed, "apply FILE --yes", "To continue, remove the cause and run the command again")
	expect(exitDone, "apply FILE --yes", "done in")
	expect(exitDone, "apply FILE", "nothing to do")
	expect(exitDone, "export admin@10.0.0.12", "sshUser: admin compatibility: PG tls: true hosts: - {name: m1, address: 10.0.0.11}")
	expect(exitUsage, "uninstall FILE --yes --delete-data other", "nothing was changed")
	expect(exitDone, "uninstall FILE --yes", "The data and the secrets in /etc/gausskit/secrets are kept")
}
