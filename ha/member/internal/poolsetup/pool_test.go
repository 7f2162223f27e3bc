// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package poolsetup

import (
	"bytes"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func newPool(dataDir string, addresses ...string) *Pool {
	p := &Pool{
		Name: "orders", Volumes: []string{"/dev/mapper/data", "/dev/mapper/wal"}, Clients: netip.MustParsePrefix("10.0.0.0/24"),
		Programs: "/opt/opengauss", Release: release.V602, Account: engine.Account{Name: "omm"},
	}
	for _, a := range addresses {
		p.Instances = append(p.Instances, Instance{Address: netip.MustParseAddrPort(a), DataDir: dataDir})
	}
	return p
}

func TestOnlyTheFirstHostFormats(t *testing.T) {
	p := newPool("/var/lib/gausskit/data", "10.0.0.11:5432", "10.0.0.12:5432", "10.0.0.13:5432")
	for id, i := range p.Instances {
		steps, err := p.Plan(i.Address.Addr())
		testkit.Must(t, err)
		testkit.Must(t, steps.Check())
		text := steps.String()
		if formats := strings.Contains(text, "dsscmd cv -g"); formats != (id == 0) {
			t.Errorf("instance %d formats the volumes: got %t, want %t", id, formats, id == 0)
		}
		if n := strings.Count(text, "gs_initdb -D"); n != 1 || !strings.Contains(text, "dsscmd reghl") || !strings.Contains(text, "SHARE_DISK") {
			t.Errorf("the plan of instance %d creates %d instances, want one that registers in mode SHARE_DISK:\n%s", id, n, text)
		}
	}
}

func TestMessageTimeoutFollowsTheTTL(t *testing.T) {
	p := newPool("/var/lib/gausskit/data", "10.0.0.11:5432", "10.0.0.12:5432")
	for ttl, want := range map[time.Duration]string{3 * time.Second: "2000", 10 * time.Second: "4000", time.Minute: "10000"} {
		p.TTL = ttl
		if got := p.cluster(1).Inst(1); !strings.Contains(got, "MES_WAIT_TIMEOUT="+want+"\n") {
			t.Errorf("with a TTL of %v, dss_inst.ini is %q, want MES_WAIT_TIMEOUT=%s", ttl, got, want)
		}
	}
}

func TestHostIsCheckedBeforeAnyChange(t *testing.T) {
	dir, err := os.MkdirTemp("", "pool") // the name of t.TempDir can exceed the 63 bytes of a volume's path
	testkit.Must(t, err)
	defer os.RemoveAll(dir)
	other, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer other.Close()
	p := newPool(dir+"/data", strings.Replace(other.Addr().String(), ".1:", ".2:", 1), other.Addr().String())
	p.Volumes = []string{dir + "/volume"}
	for _, file := range []string{"volume", "data/PG_VERSION", "data.run/log"} {
		testkit.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o700))
		testkit.Must(t, os.WriteFile(filepath.Join(dir, file), nil, 0o600))
	}
	err = p.Create(t.Context(), p.Instances[0].Address.Addr(), dir+"/progress", func(step string) { t.Errorf("the step %q has begun, want none", step) })
	for _, want := range []string{"/data is in use", "/data.run is in use", "is not a block device", "on one host at a time"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Create = %v, want an error with %q", err, want)
		}
	}
	testkit.Must(t, other.Close())
	if err := checkStopped(t.Context(), netip.MustParseAddrPort(other.Addr().String())); err != nil {
		t.Errorf("checkStopped of a closed port = %v, want nil", err)
	}
}

func TestDeviceMustBeBlank(t *testing.T) {
	device := make([]byte, 4<<20)
	testkit.Must(t, checkBlank("/dev/sdb", bytes.NewReader(device)))
	device[1080] = 0x53 // in the superblock of ext4
	if err := checkBlank("/dev/sdb", bytes.NewReader(device)); err == nil || !strings.Contains(err.Error(), "contains data") {
		t.Errorf("checkBlank of a file system = %v, want a refusal", err)
	}
}

func TestOptionsReplaceTheDefaultLocale(t *testing.T) {
	for given, want := range map[string]string{
		"":                   "--locale=C --encoding=UTF8",
		"--locale=C":         "--locale=C --encoding=UTF8 --locale=C",
		"--encoding=GBK":     "--locale=C --encoding=UTF8 --encoding=GBK",
		"--locale=zh_CN.GBK": "--locale=zh_CN.GBK",
	} {
		p := Pool{Options: strings.Fields(given)}
		if got := strings.Join(p.initOptions(), " "); got != want {
			t.Errorf("with %q, the options are %q, want %q", given, got, want)
		}
	}
}
