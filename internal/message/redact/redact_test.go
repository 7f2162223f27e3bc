// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package redact_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/redact"
)

// check verifies that an output has the wanted texts, and lacks the word that marks secrets and rows.
func check(t *testing.T, got string, want ...string) {
	t.Helper()
	if strings.Contains(got, "private") {
		t.Errorf("a secret or a row is left in:\n%s", got)
	}
	for _, text := range want {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing from:\n%s", text, got)
		}
	}
}

func TestServerLog(t *testing.T) {
	const at = "2027-01-02 03:04:05.678 UTC [7] private@private "
	log := strings.Join([]string{
		at + "LOG:  database system is ready to accept connections",
		at + `ERROR:  invalid input syntax for type integer: "private"`,
		at + "STATEMENT:  INSERT INTO t VALUES ('FATAL:  private',",
		"\tPANIC:  private')",
		at + "DETAIL:  Key (id)=(private) already exists.",
		at + "LOG:  duration: 1 ms  statement: SELECT private",
		at + "LOG:  private, from RAISE",
		at + "WARNING:  could not charge private",
		at + "FATAL:  card private was declined",
		at + `FATAL:  password authentication failed for user "a" private "b"`,
		at + `FATAL:  database "a" private "b`,
		at + "FATAL:  could not create shared memory segment: Invalid argument",
		at + `PANIC:  could not write to file "pg_wal/xlogtemp.7": No space left on device`,
		"2027-01-02 03:04:06.000 6776.1 [unknown] 1400 private 0 dn_6001 00000  0 [BACKEND] LOG:  redo starts at 0/3000028",
		"private, from archive_command",
	}, "\n")
	check(t, redact.Secrets{}.ServerLog(log), "03:04:05.678 UTC LOG:  database system is ready", "(omitted 8 lines, with 2 errors)",
		"failed for user (omitted)\n", "shared memory segment: Invalid",
		`"pg_wal/xlogtemp.7": No space left`, "03:04:06.000 LOG:  redo starts at 0/3000028")
}

func TestOwnMessages(t *testing.T) {
	log := strings.Join([]string{
		"2027-01-02T03:04:05.678Z\tinfo\tpromoted m1 to primary",
		"2027-01-02T03:04:05.678Z\tinfo\tserver\tprivate",
		`{"level":"info","logger":"backup","msg":"private"}`,
		"a known private word, and a longer private word-private",
		"host=a password='x private' PGPASSWORD=private --repo1-s3-key=private postgres://u:private@h/db",
		`setup failed: ERROR: duplicate key private`, "CREATE ROLE a PASSWORD 'private'", "the replication password has changed",
	}, "\n")
	check(t, redact.Secrets{"", "private word", "private word-private"}.Text(log), "promoted m1", "host=a", "@h/db", "password has changed")
}

func TestSettings(t *testing.T) {
	got := redact.Secrets{}.JSON(`{"term": 12345678901234567890, "backup": {"run": ["/bin/backup", "private"]}, "restore": {"walCommand": "private"},
		"replication": {"params": {"sslpassword": "private", "sslmode": "require"}}, "peers": ["m1=10.0.0.1"],
		"fence": {"options": {"community": "private"}, "hosts": [{"member": "m1", "options": {"password_script": "/bin/get private"}}]},
		"server": {"access": ["host all all all ldap ldapbindpasswd=\"a private\"", "host all all all md5"], "parameters": {"work_mem": "4MB",
		"archive_command": "private", "app.jwt": "private", "log_line_prefix": "% private", "shared_preload_libraries": "a, b"}}}`)
	check(t, got, "12345678901234567890", "/bin/backup", "require", "m1=10.0.0.1", "all ldap ", "all md5", "4MB", "a, b")
	check(t, redact.Secrets{"private"}.JSON("error: private"), "error: ")
}
