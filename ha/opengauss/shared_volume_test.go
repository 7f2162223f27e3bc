// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// controlVolume returns the volume of a group that contains a pg_control file.
func controlVolume(t *testing.T) string {
	t.Helper()
	packed, err := os.Open("testdata/control.img.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer packed.Close()
	image, err := gzip.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "volume")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(f, image); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestSystemIDOnVolume reads the system identifier from a volume without a running server.
func TestSystemIDOnVolume(t *testing.T) {
	name := controlVolume(t)
	if id, err := opengauss.SystemIDOnVolume(name); err != nil || id != 0x0807060504030201 {
		t.Errorf("SystemIDOnVolume = %x, %v; want 807060504030201", id, err)
	}
	if _, err := opengauss.SystemIDOnVolume(name + ".gone"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a volume that is not there: %v", err)
	}
}

// TestSharedConfig verifies that all configuration errors are reported at once.
func TestSharedConfig(t *testing.T) {
	_, err := opengauss.NewShared(opengauss.SharedConfig{
		Config: opengauss.Config{DCF: true}, DSS: dss.Cmd{Path: "dsscmd"}, Instance: 64,
	})
	for _, want := range []string{"Instance 64: want 0 to 63", "DCF and Peers", "DataDir"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: want %q in it", err, want)
		}
	}
}

// TestSharedInstance verifies that a mismatched instance number is rejected. An engine with another
// host's number could fence that host or be mistaken for it.
func TestSharedInstance(t *testing.T) {
	home, data := t.TempDir(), t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct{ inst, conf, want string }{
		{"", "", "dss_inst.ini"},
		{"INST_ID = 0\n", "", "Instance 1: " + home + "/cfg/dss_inst.ini has INST_ID 0"},
		{"INST_ID = 1\n", "port = 1\n", "Instance 1: " + data + "/postgresql.conf has ss_instance_id 0"},
		{"INST_ID = 1\n", "ss_instance_id = 2\n", "postgresql.conf has ss_instance_id 2"},
		{"INST_ID = x\n", "", "INST_ID"},
		{"INST_ID = 1\n", "ss_instance_id = 1\n", ""},
	} {
		if test.inst != "" {
			write(filepath.Join(home, "cfg", "dss_inst.ini"), test.inst)
		}
		if test.conf != "" {
			write(filepath.Join(data, "postgresql.conf"), test.conf)
		}
		_, err := opengauss.NewShared(opengauss.SharedConfig{
			Config: opengauss.Config{DataDir: data}, DSS: dss.Cmd{Path: "/opt/bin/dsscmd", Home: home}, Instance: 1,
		})
		if err == nil || !strings.Contains(err.Error(), test.want) || test.want == "" && strings.Contains(err.Error(), "Instance") {
			t.Errorf("NewShared with dss_inst.ini %q and postgresql.conf %q = %v; want an error with %q (none about Instance if that is empty)", test.inst, test.conf, err, test.want)
		}
	}
}
