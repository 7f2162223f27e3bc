// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestTLSModes relies on two server defaults: MySQL generates a certificate without a host name,
// and MariaDB 10 has no certificate.
func TestTLSModes(t *testing.T) {
	eachLong(t, mysqltest.Options{}, func(b *bed) {
		s := b.Servers[0]
		cases := map[string]topology.Failure{"": "", "skip-ssl": "", "ssl-mode=REQUIRED": topology.Denied}
		if b.Flavor == mysqltest.MySQL {
			s.Exec("ALTER USER reader REQUIRE SSL")
			ca := "\nssl-ca=" + filepath.Join(b.member(0).DataDir, "ca.pem")
			cases = map[string]topology.Failure{
				"": "", "ssl-mode=REQUIRED": "", "ssl-mode=VERIFY_CA" + ca: "",
				"ssl-mode=DISABLED": topology.Denied, "ssl-mode=VERIFY_CA": topology.Denied, "ssl-mode=VERIFY_IDENTITY" + ca: topology.Denied,
			}
		} else if s.Value("SELECT @@have_ssl") == "YES" {
			b.t.Skip("needs a MariaDB server without a certificate")
		}
		for option, want := range cases {
			path := filepath.Join(b.t.TempDir(), "my.cnf")
			testkit.Must(b.t, os.WriteFile(path, fmt.Appendf(nil, "[client]\nuser=reader\npassword=%q\n%s", mysqltest.Password, option), 0o600))
			if _, err := newDriver(b.t, mysql.Config{OptionFiles: []string{path}}).Probe(b.ctx, s.Address); topology.FailureOf(err) != want {
				b.t.Errorf("%q: %v, want the failure %q", option, err, want)
			}
		}
	})
}

func TestMistakesChangeNothingAndRevealNoPassword(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		wantError(b.t, b.driver.SetReadOnly(b.ctx, b.member(1), false), "it is a replica of")
		wantError(b.t, b.driver.Follow(b.ctx, b.member(1), b.member(1)), "the same server_id")
		stale := b.member(1)
		stale.Address = b.Servers[0].Address
		wantError(b.t, b.driver.Fence(b.ctx, stale), "a different server is now running")
		reader := newDriver(b.t, configFor(mysqltest.Reader))
		wantError(b.t, reader.Fence(b.ctx, b.member(0)), "Access denied")
		_, err := reader.Detach(b.ctx, b.member(1))
		wantError(b.t, err, "Access denied")
		if err := b.driver.Start(b.ctx, b.member(1)); !errors.Is(err, errors.ErrUnsupported) {
			b.t.Errorf("start without a command: %v; want ErrUnsupported", err)
		}
		b.expect("")

		testkit.Must(b.t, b.driver.SetReadOnly(b.ctx, b.member(0), true))
		b.promote(1, b.member(0), 2)
		config := configFor(mysqltest.Operator)
		for _, password := range []string{strings.Repeat("hunter2", 100), "hunter2"} {
			config.Replication = topology.Credentials{User: mysqltest.Replication, Password: password}
			if err := newDriver(b.t, config).Follow(b.ctx, b.member(0), b.member(1)); err == nil || strings.Contains(err.Error(), "hunter2") {
				b.t.Errorf("following with a wrong password: %v", err)
			}
		}
		// The operator corrects the password and tries again.
		config.Replication.Password = mysqltest.Password
		testkit.Must(b.t, newDriver(b.t, config).Follow(b.ctx, b.member(0), b.member(1)))
		b.expect("")
	})
}

func TestProbeThatTimesOutKeepsItsSession(t *testing.T) {
	eachLong(t, mysqltest.Options{}, func(b *bed) {
		s, d := b.Servers[0], newDriver(b.t, configFor(mysqltest.Reader))
		s.Freeze()
		ctx, cancel := context.WithTimeout(b.ctx, 100*time.Millisecond)
		defer cancel()
		if _, err := d.Probe(ctx, s.Address); topology.FailureOf(err) != topology.Unreachable {
			b.t.Errorf("probe of a frozen server: %v", err)
		}
		s.Thaw()
		s.Await("SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE user = 'reader' AND command = 'Sleep' AND time >= 2", "1")
	})
}

func TestStopAndStartReplica(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		b.Servers[0].Exec("GRANT SHUTDOWN ON *.* TO gausskit")
		b.Sync(b.Servers[0], b.Servers[1])
		d := b.withHosts()
		for range 2 {
			testkit.Must(b.t, d.Stop(b.ctx, b.member(1)))
		}
		b.expect("dead-replica@1")
		b.insert(0, 1, 1)
		for range 2 {
			testkit.Must(b.t, d.Start(b.ctx, b.member(1)))
		}
		b.Servers[1].Await(countRows, "1")
		b.expect("")
	})
}
