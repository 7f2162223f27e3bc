// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func validConfig() opengauss.Config {
	return opengauss.Config{
		Member: "m1", DataDir: "/srv/m1", Host: "10.0.0.1", Port: 5432, Home: "/opt/app",
		Peers: []opengauss.Peer{{Member: "m2", Host: "10.0.0.2", Port: 5432}, {Member: "m3", Host: "fe80::3", Port: 5432}},
	}
}

func TestConfigNamesEveryProblem(t *testing.T) {
	if err := validConfig().Validate(); err != nil {
		t.Fatal(err)
	}
	for want, spoil := range map[string]func(*opengauss.Config){
		"DataDir: missing":                      func(c *opengauss.Config) { c.DataDir, c.RunDir = "", "/run/m1" },
		"want an absolute path":                 func(c *opengauss.Config) { c.DataDir = "m1" },
		"contains a character":                  func(c *opengauss.Config) { c.DataDir = "/srv/$m1" },
		"inside the data directory":             func(c *opengauss.Config) { c.RunDir = "/srv/m1/run" },
		"Unix socket path":                      func(c *opengauss.Config) { c.RunDir = "/" + strings.Repeat("x", 100) },
		"host \"db1\": want an IP":              func(c *opengauss.Config) { c.Host = "db1" },
		"port 65531: want 1 to 65530":           func(c *opengauss.Config) { c.Port = 65531 },
		"Member, Host, Port: \"M\"":             func(c *opengauss.Config) { c.Member = "M" },
		"member m1 is listed twice":             func(c *opengauss.Config) { c.Peers[0].Member = "m1" },
		"address 10.0.0.1:5432 is listed twice": func(c *opengauss.Config) { c.Peers[0].Host = "10.0.0.1" },
		"9 members, but openGauss has only 8":   func(c *opengauss.Config) { c.Peers = peers(9) },
		"port is managed by the engine":         func(c *opengauss.Config) { c.Parameters = map[string]string{"port": "1"} },
		"replconninfo8 is managed":              func(c *opengauss.Config) { c.Parameters = map[string]string{"replconninfo8": ""} },
		"not a lower-case parameter name":       func(c *opengauss.Config) { c.Parameters = map[string]string{"A B": ""} },
		"want hot_standby or logical":           func(c *opengauss.Config) { c.Parameters = map[string]string{"wal_level": "minimal"} },
		"contains a newline":                    func(c *opengauss.Config) { c.Parameters = map[string]string{"x.y": "a\nb"} },
		"want an integer without a unit":        func(c *opengauss.Config) { c.Parameters = map[string]string{"max_replication_slots": "many"} },
		"10 is not above max_wal_senders":       func(c *opengauss.Config) { c.Parameters = map[string]string{"max_connections": "10"} },
		"peer needs the type local":             func(c *opengauss.Config) { c.Access = []string{"host all app 10.0.0.0/24 peer"} },
		"disaster recovery standby cluster": func(c *opengauss.Config) {
			c.Parameters = map[string]string{"stream_cluster_run_mode": "cluster_standby"}
		},
		"OtherCluster: 9 members": func(c *opengauss.Config) {
			for i := range 9 {
				c.OtherCluster = append(c.OtherCluster, fmt.Sprintf("10.9.0.%d:5432", i))
			}
		},
		"want an IP address: openGauss compares": func(c *opengauss.Config) { c.OtherCluster = []string{"db9:5432"} },
		"cross_cluster_replconninfo2 is managed": func(c *opengauss.Config) {
			c.OtherCluster, c.Parameters = []string{"10.9.0.1:5432"}, map[string]string{"cross_cluster_replconninfo2": ""}
		},
		"User: \"O M M\"":                 func(c *opengauss.Config) { c.User = "O M M" },
		"Password: contains a newline":    func(c *opengauss.Config) { c.Password = "a\nb" },
		"Listen: \"a'b\": want addresses": func(c *opengauss.Config) { c.Listen = "a'b" },
	} {
		c := validConfig()
		spoil(&c)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate() = %v, want an error with %q", err, want)
		}
	}
	c := validConfig()
	c.Password = "secret-a\nb"
	if err := c.Validate(); strings.Contains(fmt.Sprintf("%v %+v %#v", err, c, c.Password), "secret") {
		t.Error("a secret is in an error or a print")
	}
}

// TestUnknownReleases verifies that the engine can run a vendor's server or one that is newer than
// the parameter tables. Unknown parameters are left to that server to validate.
func TestUnknownReleases(t *testing.T) {
	home := testDir(t)
	if err := os.Mkdir(filepath.Join(home, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		banner   string
		as, want release.Release
		err      string
	}{
		{"gaussdb (openGauss 7.0.0 build 2397a86f) compiled at 2026-09-23", release.Unknown, release.V700, ""},
		{"gaussdb (openGauss 6.0.2 build 12345678)", release.V503, release.V602, "new_parameter: not a parameter of any known release"},
		{"gaussdb (openGauss 9.9.9 build 12345678)", release.Unknown, release.Unknown, "upgrade gausskit"},
		{"gaussdb (openGauss 6.0.5 build 12345678)", release.Unknown, release.V603, ""},
		{"gaussdb (openGauss 6.0.5 build 12345678)", release.V601, release.V601, ""},
		{"gaussdb (openGauss 9.9.9 build 12345678)", release.V700, release.V700, ""},
		{"gaussdb (MogDB 5.0.7 build c4707384)", release.V503, release.V503, ""},
		{"gaussdb (MogDB 5.0.7 build c4707384)", release.Release(99), release.Unknown, "Release(99)"},
	} {
		for _, name := range []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "pg_controldata"} { // they reject every configuration
			if err := os.WriteFile(filepath.Join(home, "bin", name), []byte("#!/bin/sh\necho '"+c.banner+"'\ntest $1 != -D\n"), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		cfg := config("m-1", filepath.Join(home, "data"), 28000, nil)
		cfg.Home, cfg.Release, cfg.Parameters = home, c.as, map[string]string{"new_parameter": "1"}
		e, err := opengauss.New(cfg)
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s as %s: %v, want %q", c.banner, c.as, err, c.err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s as %s: %v", c.banner, c.as, err)
			continue
		}
		if e.ServerRelease() != c.want {
			t.Errorf("%s as %s counts as %s; want %v", c.banner, c.as, e.ServerRelease(), c.want)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
}

func peers(n int) (list []opengauss.Peer) {
	for i := range n {
		list = append(list, opengauss.Peer{Member: ha.MemberID(fmt.Sprintf("p%d", i)), Host: fmt.Sprintf("10.0.1.%d", i+1), Port: 5432})
	}
	return list
}

func TestFindInstallation(t *testing.T) {
	t.Setenv("GAUSSHOME", "")
	home := t.TempDir()
	for _, bad := range []string{"", "relative", home} {
		if _, err := opengauss.FindInstallation(bad); !errors.Is(err, opengauss.ErrNoInstallation) {
			t.Errorf("FindInstallation(%q) = %v, want ErrNoInstallation", bad, err)
		}
	}
	if err := os.Mkdir(filepath.Join(home, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb"} {
		if err := os.WriteFile(filepath.Join(home, "bin", name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := opengauss.FindInstallation(home); err == nil || !strings.Contains(err.Error(), "lacks pg_controldata") {
		t.Error(err)
	}
	if err := os.WriteFile(filepath.Join(home, "bin", "pg_controldata"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GAUSSHOME", home)
	if in, err := opengauss.FindInstallation(""); err != nil || in.Home != home {
		t.Errorf("FindInstallation from GAUSSHOME = %v, %v; want home %s", in, err, home)
	}
}
