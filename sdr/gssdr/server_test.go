// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestConnectMatchesTheMesh verifies, for each server and each tool, that Connect turns the settings
// of a newly installed cluster into the settings that Mesh describes. It also verifies that
// Disconnect removes the added settings.
func TestConnectMatchesTheMesh(t *testing.T) {
	for _, tool := range []gssdr.Tool{gssdr.SDR, gssdr.DDR} {
		for local := 1; local <= 4; local++ {
			r := relation(local, 8-local)
			r.Local.Port = 26100
			mesh, err := r.Mesh(tool)
			if err != nil {
				t.Fatal(err)
			}
			want, err := mesh.Settings()
			if err != nil {
				t.Fatal(err)
			}
			alone := replconn.Mesh{Members: mesh.Members[:local], SharedStorage: tool == gssdr.DDR}
			before, err := alone.Settings()
			if err != nil {
				t.Fatal(err)
			}
			for i, n := range r.Local.Nodes {
				now := before[i].Settings
				for range 2 { // the second call must change nothing
					if now, err = r.Connect(tool, n.DataIP, now); err != nil || now != want[i].Settings {
						t.Fatalf("%s, server %d of %d: %v\n%v, want\n%v", tool, i, local, err, now.Map(), want[i].Settings.Map())
					}
				}
				if now, err = gssdr.Disconnect(tool, now); err != nil || now != before[i].Settings {
					t.Errorf("%s, server %d of %d: afterwards %v, %v", tool, i, local, now.Map(), err)
				}
			}
		}
	}
}

// TestConnectLikeGsSDR compares the result of Connect with an entry that gs_sdr created.
func TestConnectLikeGsSDR(t *testing.T) {
	theirs := strings.TrimSpace(golden(t, "replconninfo_hadr.txt"))
	before, _, _ := strings.Cut(theirs, " iscascade")
	got, err := pair().Connect(gssdr.SDR, netip.MustParseAddr("192.168.56.30"), replconn.Settings{}.With(replconn.Own(1), before))
	if err != nil || got.Get(replconn.Own(1)) != theirs {
		t.Errorf("Connect = %v, %v; want replconninfo1 = %q", got.Map(), err, theirs)
	}
	if _, ok := replconn.MatchSDR(got.Get(replconn.Own(3))); !ok {
		t.Errorf("gs_sdr cannot read %s", got.Get(replconn.Own(3)))
	}
}

func TestConnectKeepsUnknownFields(t *testing.T) {
	const inside = "localhost=fd00::1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=fd00::2 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004"
	r, err := gssdr.ParseJSON("", []byte(`{"localClusterConf": {"port": 26000, "shards": [[{"ip": "fd00::1", "dataIp": "fd01::1"}, {"ip": "fd00::2", "dataIp": "fd01::2"}]]},
		"remoteClusterConf": {"port": 26000, "shards": [[{"ip": "fd00::3", "dataIp": "fd01::3"}]]}}`))
	if err != nil {
		t.Fatal(err)
	}
	now := replconn.Settings{}.With(replconn.Own(3), inside+" uuid=7").
		With(replconn.Own(4), "localhost=fd01::1 localport=26001 remotehost=fd01::3 remoteport=25001 iscascade=false iscrossregion=true disable_repl=1").
		With(replconn.Own(5), "localhost=fd01::1 localport=26001 remotehost=fd01::9 remoteport=25001 iscascade=false iscrossregion=true").
		With(replconn.CrossCluster(1), "mine")
	got, err := r.Connect(gssdr.SDR, r.Local.Nodes[0].IP, now)
	want := replconn.Settings{}.With(replconn.Own(3), inside+" iscascade=true iscrossregion=false uuid=7").
		With(replconn.Own(4), "localhost=fd01::1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=fd01::3 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004 iscascade=false iscrossregion=true disable_repl=1").
		With(replconn.CrossCluster(1), "mine")
	if err != nil || got != want {
		t.Errorf("%v\n%v, want\n%v", err, got.Map(), want.Map())
	}
}

func TestConnectRejectsInvalidInput(t *testing.T) {
	r := relation(1, 7)
	full := replconn.Settings{}
	for i, n := range relation(2, 2).Remote.Nodes {
		c := replconn.Channel{Local: replconn.Endpoint{Host: replconn.HostFrom(r.Local.Nodes[0].IP), Port: 1}, Remote: replconn.Endpoint{Host: replconn.HostFrom(n.IP), Port: 2}}
		full = full.With(replconn.Own(i+1), c.String())
	}
	for name, tt := range map[string]struct {
		self string
		now  replconn.Settings
		want string
	}{
		"another machine": {"10.9.9.9", replconn.Settings{}, "10.9.9.9 is not an address of the local cluster"},
		"no room":         {"10.0.0.1", full, "2 channels in its own cluster and needs 7 more"},
		"a bad entry":     {"10.0.0.1", replconn.Settings{}.With(replconn.Own(2), "localhost=1"), "replconninfo2"},
	} {
		got, err := r.Connect(gssdr.SDR, netip.MustParseAddr(tt.self), tt.now)
		if err == nil || !strings.Contains(err.Error(), tt.want) || got != tt.now {
			t.Errorf("%s: Connect = %v, want an error with %q and the settings unchanged", name, err, tt.want)
		}
	}
	if _, err := (gssdr.Relation{}).Connect(gssdr.SDR, netip.Addr{}, replconn.Settings{}); !errors.Is(err, gssdr.ErrInvalid) {
		t.Errorf("no relation: %v; want ErrInvalid", err)
	}
}

// TestAccessRulesAtEachStageOfARelation checks the pg_hba.conf rules at each stage from setting up a relation to ending it.
func TestAccessRulesAtEachStageOfARelation(t *testing.T) {
	const (
		first   = "local   all             all                                     trust\n"
		gsinit  = "host    all             all             127.0.0.1/32            trust\n"
		trust   = "host replication omm 192.168.56.20/32 trust\n"
		a       = "host    replication     dr_user         192.168.56.50/32        sha256\n"
		b       = "host    replication     dr_user         192.168.56.60/32        sha256\n"
		before  = first + gsinit + trust
		during  = first + gsinit + a + b + trust
		another = "host replication all 10.0.0.0/8 md5\n"
	)
	r := pair()
	h := conf.ParseHBA("pg_hba.conf", before)
	if rule, guarded := gssdr.Decides(h); guarded || rule.Method != "trust" {
		t.Errorf("a fresh cluster is guarded by %v", rule)
	}
	for range 2 {
		if err := r.Admit(h, "dr_user"); err != nil || h.String() != during {
			t.Fatalf("Admit = %v with rules\n%s\nwant\n%s", err, h, during)
		}
	}
	if rule, guarded := gssdr.Decides(h); !guarded || rule.Method != "sha256" {
		t.Errorf("decided by %v", rule)
	}
	if r.Withdraw(h, "dr_user"); h.String() != before {
		t.Errorf("given up:\n%s", h)
	}

	// gs_guc has sorted the file, and gs_sdr has added its own rules.
	theirs := "host all omm 192.168.56.50/32 trust\nhost replication omm 192.168.56.50/32 trust\nhost all all 192.168.56.50/32 sha256\nhost replication all 192.168.0.0/16 sha256\n"
	h = conf.ParseHBA("pg_hba.conf", first+trust+another+theirs+b+a)
	if _, guarded := gssdr.Decides(h); guarded {
		t.Error("Decides reports the file as guarded, although a trust line comes first")
	}
	reject := strings.ReplaceAll(a+b, "sha256", "reject")
	for range 2 {
		// The rule for 192.168.0.0/16 must be kept, because the local cluster is in that network too.
		if err := r.Bar(h, "dr_user", "omm"); err != nil || h.String() != first+reject+trust+another+"host replication all 192.168.0.0/16 sha256\n" {
			t.Fatalf("Bar = %v, want only the rules of the relation removed; the rules are\n%s", err, h)
		}
	}
	if err := r.Admit(h, "dr_user"); err != nil || !strings.HasPrefix(h.String(), first+a+b+trust) {
		t.Errorf("let in again: %v\n%s", err, h)
	}
	if err := r.Admit(h, ""); !errors.Is(err, gssdr.ErrInvalid) {
		t.Errorf("Admit without a user = %v, want ErrInvalid", err)
	}
	for _, rule := range r.RewindRules("omm") {
		if err := h.Set(rule); err != nil {
			t.Error(err)
		}
	}
	if err := h.Err(); err != nil {
		t.Error(err)
	}
}
