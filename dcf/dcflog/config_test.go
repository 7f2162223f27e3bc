// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/clib"
)

// valid returns a configuration that can be validated without the library.
func valid() dcflog.Config {
	return dcflog.Config{
		Group: dcf.ConfigOf(dcf.Node{ID: 1, Addr: netip.MustParseAddrPort("127.0.0.1:7001"), Role: dcf.RoleLeader}),
		Node:  1, DataDir: "/srv/log/data", LogDir: "/srv/log/run",
	}
}

// TestInvalidConfigIsRejected verifies that the error names the invalid field and that the library
// is not loaded.
func TestInvalidConfigIsRejected(t *testing.T) {
	open := filepath.Join(t.TempDir(), "open.pem")
	if err := os.WriteFile(open, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(*dcflog.Config){
		"Config.Group":            func(c *dcflog.Config) { c.Group = dcf.Config{} },
		"port":                    func(c *dcflog.Config) { c.Group.Nodes[0].Addr = netip.MustParseAddrPort("127.0.0.1:0") },
		"Config.Node":             func(c *dcflog.Config) { c.Node = 2 },
		"Config.DataDir":          func(c *dcflog.Config) { c.DataDir = "" },
		"absolute":                func(c *dcflog.Config) { c.LogDir = "log" },
		`not "/"`:                 func(c *dcflog.Config) { c.DataDir = "/" },
		"is DataDir":              func(c *dcflog.Config) { c.LogDir = c.DataDir + "/" },
		"whole number of seconds": func(c *dcflog.Config) { c.ElectionTimeout = 1500 * time.Millisecond },
		"Elections":               func(c *dcflog.Config) { c.Elections = 9 },
		"FileSize":                func(c *dcflog.Config) { c.FileSize = 1 << 20 },
		"Applied":                 func(c *dcflog.Config) { c.Applied = map[int]uint64{2: 1} },
		"use Config.DataDir": func(c *dcflog.Config) {
			c.Settings = dcf.Settings{"dcf_data_path": "/x"}
		},
		"not a parameter": func(c *dcflog.Config) { c.Settings = dcf.Settings{"port": "5432"} },
		"out of range":    func(c *dcflog.Config) { c.Settings = dcf.Settings{"dcf_mec_channel_num": "65"} },
		"pool":            func(c *dcflog.Config) { c.Settings = dcf.Settings{"dcf_mem_pool_init_size": "512"} },
		"Config.TLS.Cert": func(c *dcflog.Config) { c.TLS = &dcflog.TLS{CA: open, Key: open} },
		"want 0600":       func(c *dcflog.Config) { c.TLS = &dcflog.TLS{CA: open, Key: open, Cert: open} },
	} {
		cfg := valid()
		cfg.Library = "/nowhere/libdcf.so" // never opened
		change(&cfg)
		if _, err := dcflog.Start(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
	_, err := dcflog.Start(dcflog.Config{ElectionTimeout: time.Hour})
	for _, field := range []string{"Group", "DataDir", "LogDir", "ElectionTimeout"} {
		if !strings.Contains(err.Error(), field) {
			t.Errorf("%s is missing in %v", field, err)
		}
	}
}

// TestParams verifies that parameters are converted to the library's units. Unset parameters must
// get their defaults, so that the library does not keep values from an earlier start.
func TestParams(t *testing.T) {
	cfg := valid()
	cfg.ElectionTimeout, cfg.FileSize, cfg.Elections = 5*time.Second, 64<<20, dcf.ElectionManual
	cfg.Settings = dcf.Settings{"dcf_mem_pool_max_size": "512"}
	got, err := dcflog.Params(cfg)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"ELECTION_TIMEOUT": "5", "DATA_FILE_SIZE": "64", "RUN_MODE": "1", "DATA_PATH": "/srv/log/data", "LOG_PATH": "/srv/log/run",
		"MEM_POOL_MAX_SIZE": "512", "STG_POOL_MAX_SIZE": "200", "SSL_CA": "", "COMPRESS_ALGORITHM": "0",
	} {
		if value, ok := got[name]; !ok || value != want {
			t.Errorf("%s is %q, want %q", name, value, want)
		}
	}
}

func TestSecretsAreNotShown(t *testing.T) {
	cfg := valid()
	cfg.TLS = &dcflog.TLS{CA: "/ca", Cert: "/cert", Key: "/key", Password: "hunter2"}
	text, err := json.Marshal(cfg.TLS)
	if err != nil {
		t.Fatal(err)
	}
	_, err = dcflog.Start(cfg)
	for _, shown := range []string{fmt.Sprintf("%v %+v %#v %s %q %x", *cfg.TLS, *cfg.TLS, *cfg.TLS, cfg.TLS.Password, cfg.TLS.Password, cfg.TLS.Password),
		string(text), err.Error()} {
		if strings.Contains(shown, "hunter2") || strings.Contains(shown, "68756e") {
			t.Errorf("shown in %s", shown)
		}
	}
}

func TestStartFailsWithoutTheLibrary(t *testing.T) {
	cfg := valid()
	cfg.Library = "/nowhere/libdcf.so"
	_, err := dcflog.Start(cfg)
	if clib.Enabled && (err == nil || !strings.Contains(err.Error(), cfg.Library)) || !clib.Enabled && !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Start with the missing library %s = %v, want an error that names it, or ErrUnsupported without cgo", cfg.Library, err)
	}
}
