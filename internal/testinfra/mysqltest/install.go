// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package mysqltest runs real MySQL and MariaDB servers on the loopback interface for tests.
//
// For MariaDB, the package looks for mariadbd in $PATH and /usr/sbin. For MySQL, it looks for
// bin/mysqld under $GAUSSKIT_MYSQL_HOME, or under the directory where .ci/run installs it. A test
// is skipped if its server is missing.
package mysqltest

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// Flavor is a server product.
type Flavor string

// The supported flavors.
const (
	MySQL   Flavor = "mysql"
	MariaDB Flavor = "mariadb"
)

// Each runs test once for each flavor.
func Each(t *testing.T, test func(*testing.T, Flavor)) {
	t.Helper()
	for _, f := range []Flavor{MySQL, MariaDB} {
		t.Run(string(f), func(t *testing.T) { test(t, f) })
	}
}

// These accounts exist on every server, and all use the same password.
const (
	Root        = "dba"      // all privileges
	Operator    = "gausskit" // the documented privileges for recovery
	Reader      = "reader"   // the documented privileges for discovery
	Replication = "repl"
	Application = "app" // may use the table app.ledger (id BIGINT PRIMARY KEY)

	// Password has characters that need quoting in SQL.
	Password = `it's a "\secret`
)

// setup returns the statements that create the accounts and the application's table.
func (f Flavor) setup() string {
	var b strings.Builder
	b.WriteString("FLUSH PRIVILEGES;\nCREATE DATABASE app;\nCREATE TABLE app.ledger (id BIGINT PRIMARY KEY);\n")
	for _, user := range []string{Root, Operator, Reader, Replication, Application} {
		fmt.Fprintf(&b, "CREATE USER %s IDENTIFIED BY %q;\n", user, Password)
	}
	b.WriteString("GRANT ALL ON *.* TO dba WITH GRANT OPTION;\nGRANT REPLICATION SLAVE ON *.* TO repl;\nGRANT ALL ON app.* TO app;\n")
	if f == MariaDB {
		return b.String() + `GRANT SLAVE MONITOR, BINLOG MONITOR, REPLICATION MASTER ADMIN, PROCESS ON *.* TO reader, gausskit;
GRANT REPLICATION SLAVE, REPLICATION SLAVE ADMIN, CONNECTION ADMIN, READ_ONLY ADMIN, RELOAD ON *.* TO gausskit;
`
	}
	return b.String() + `GRANT REPLICATION CLIENT, REPLICATION SLAVE, PROCESS ON *.* TO reader, gausskit;
GRANT SELECT ON performance_schema.* TO reader, gausskit;
GRANT RELOAD, REPLICATION_SLAVE_ADMIN, SYSTEM_VARIABLES_ADMIN, CONNECTION_ADMIN, SYSTEM_USER ON *.* TO gausskit;
GRANT PERSIST_RO_VARIABLES_ADMIN, CLONE_ADMIN, BACKUP_ADMIN ON *.* TO gausskit;
`
}

// program returns the path of the server, or skips the test.
func (f Flavor) program(t testing.TB) string {
	t.Helper()
	paths := []string{"mariadbd", "/usr/sbin/mariadbd"}
	if f == MySQL {
		paths = []string{filepath.Join(cmp.Or(os.Getenv("GAUSSKIT_MYSQL_HOME"), "/opt/gausskit-mysql-8.4"), "bin", "mysqld")}
	}
	for _, p := range paths {
		if path, err := exec.LookPath(p); err == nil {
			return path
		}
	}
	longtest.Missing(t, "%s is not installed (looked for %s); see CONTRIBUTING.md", f, strings.Join(paths, ", "))
	return ""
}

// storage returns the server options that minimize resource usage.
func (f Flavor) storage() []string {
	options := []string{"--innodb-buffer-pool-size=16M", "--innodb-use-native-aio=OFF", "--innodb-read-io-threads=2", "--innodb-write-io-threads=2"}
	if os.Geteuid() == 0 {
		options = append(options, "--user=root")
	}
	if f == MariaDB {
		return append(options, "--innodb-log-file-size=8M")
	}
	// The doublewrite buffer stays on, because a killed server can leave part of a page.
	return append(options, "--innodb-redo-log-capacity=8M", "--innodb-doublewrite-pages=16")
}

// template returns an initialized data directory. It is kept in the user's cache, because
// initialization takes longer than most tests.
func (f Flavor) template(t testing.TB, program string) string {
	t.Helper()
	info, err := os.Stat(program)
	testkit.Must(t, err)
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	cache = filepath.Join(cache, "gausskit-mysqltest")
	key := sha256.Sum256(fmt.Append(nil, program, info.Size(), info.ModTime().Unix(), f.setup(), f.storage()))
	dir := filepath.Join(cache, fmt.Sprintf("%s-%x", f, key[:6]))
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	testkit.Must(t, os.MkdirAll(cache, 0o700))
	scratch, err := os.MkdirTemp(cache, "new-")
	testkit.Must(t, err)
	defer os.RemoveAll(scratch)
	data, script := filepath.Join(scratch, "data"), filepath.Join(scratch, "setup.sql")
	testkit.Must(t, os.WriteFile(script, []byte(f.setup()), 0o600))
	args := append([]string{"--no-defaults", "--datadir=" + data, "--tmpdir=" + scratch}, f.storage()...)
	if f == MariaDB {
		program = "mariadb-install-db"
		args = append(args, "--skip-test-db", "--skip-name-resolve", "--extra-file="+script)
	} else {
		args = append(args, "--initialize-insecure", "--skip-log-bin", "--init-file="+script)
	}
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("cannot initialize %s: %v\n%s", f, err, out)
	}
	testkit.Must(t, os.RemoveAll(filepath.Join(data, "auto.cnf"))) // each copy gets its own UUID
	if err := os.Rename(data, dir); err != nil {
		_, err = os.Stat(dir) // another test may have created it first
		testkit.Must(t, err)
	}
	return dir
}
