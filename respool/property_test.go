// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

// random returns a random valid cluster description.
func random(r *rand.Rand, rel release.Release, name, subnet string) respool.Cluster {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	root := "/" + pick("srv", "opt", "data") + "/" + name
	c := respool.Cluster{
		Name: name, Release: rel, Data: "data",
		Install: respool.Install{Home: "/opt/gauss", User: pick("gauss", "tester"), Logs: "/var/log/" + name, OS: "omm", Root: "/home/omm"},
		Groups:  []respool.Group{{Name: "data", Volume: root + "/dev/data"}},
	}
	hosts := 1 + r.IntN(4)
	for i := range 1 + r.IntN(8) {
		host := r.IntN(hosts)
		c.Members = append(c.Members, respool.Member{
			Name: fmt.Sprintf("%s_%d", pick("dn", "node"), i), Host: fmt.Sprintf("%s-h%d", name, host),
			Addr:    netip.MustParseAddr(fmt.Sprintf("%s.%d", subnet, host+1)),
			DSSHome: fmt.Sprintf("%s/dss%d", root, i), DataDir: fmt.Sprintf("%s/dn%d", root, i),
			Port: uint16(5000 + 40*i + r.IntN(8)), ShmKey: r.IntN(65),
		})
	}
	onOne := !slices.ContainsFunc(c.Members, func(m respool.Member) bool { return m.Host != c.Members[0].Host })
	switch {
	case onOne && r.IntN(2) == 0:
		c.LockDir = root + "/lock"
		c.Groups[0].Size = 16 << 30
	case conf.Known("ss_disaster_mode").Has(rel) && r.IntN(2) == 0:
		c.Storage = respool.StorageShared
	default:
		c.Storage = respool.StorageRAID
	}
	if conf.Known("ss_dss_xlog_vg_name").Has(rel) && r.IntN(2) == 0 {
		c.Log = "log"
		c.Groups = append(c.Groups, respool.Group{Name: "log", Volume: root + "/dev/log", Unit: 2048 << r.IntN(5)})
	}
	switch r.IntN(4) {
	case 0:
		c.Manager = respool.Manager{Kind: respool.ManagerSimulation, File: root + "/cm.ini"}
	case 1:
		c.Manager.Kind = respool.ManagerNone
	case 2:
		c.Manager.Library = "libown.so"
	}
	if r.IntN(3) > 0 {
		c.TLS = &respool.TLS{CA: "/tls/ca", Cert: "/tls/crt", Key: "/tls/key"}
	}
	if r.IntN(2) == 0 {
		c.Clients = []netip.Prefix{netip.MustParsePrefix(subnet + ".0/24"), netip.MustParsePrefix("192.168.0.0/16")}
	}
	if r.IntN(2) == 0 {
		c.Params = map[string]string{"max_connections": "500", "ss_work_thread_count": "64", "shared_buffers": "4GB"}
	}
	if r.IntN(2) == 0 {
		c.DSSParams = map[string]string{"_LOG_LEVEL": "255", "MAX_SESSION_NUMS": "1000"}
	}
	return c
}

// releases returns the releases for which a valid description exists.
func releases() []release.Release {
	var all []release.Release
	for r := range release.SharedStorage.Releases().All() {
		if dss.HasDSS(r) {
			all = append(all, r)
		}
	}
	return all
}

// expected reports whether a finding is a consequence of the description's own options.
func expected(c respool.Cluster, f respool.Finding) bool {
	ignoresTLS := release.Of(release.V600, release.V601, release.V602).Has(c.Release)
	return (c.TLS == nil || ignoresTLS) && f.Rule == 9 && f.Severity == respool.SeverityWarning
}

// TestGeneratedFilesHaveNoFinding verifies that the files generated from any description have no
// lint findings.
func TestGeneratedFilesHaveNoFinding(t *testing.T) {
	all := releases()
	for seed := range uint64(120) {
		r := rand.New(rand.NewPCG(seed, 5))
		c := random(r, all[int(seed)%len(all)], "orders", "10.1.0")
		if err := c.Check(); err != nil {
			t.Fatalf("seed %d, %s: %v", seed, c.Release, err)
		}
		for _, f := range respool.Lint(respool.Input{Release: c.Release, Sites: []respool.Site{c.Site()}}).Findings {
			if !expected(c, f) {
				t.Errorf("seed %d, %s: %s", seed, c.Release, f)
			}
		}
		p, err := c.Plan()
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if err := p.Check(); err != nil {
			t.Errorf("seed %d: %v; want no error", seed, err)
		}
		text, err := json.Marshal(c)
		var back respool.Cluster
		if err == nil {
			err = json.Unmarshal(text, &back)
		}
		if err != nil || !reflect.DeepEqual(back, c) {
			t.Errorf("seed %d: JSON %s is read as %+v, %v", seed, text, back, err)
		}
	}
}

// TestCheckRejectsInvalidClusters verifies that an invalid description is rejected with the name of
// the field.
func TestCheckRejectsInvalidClusters(t *testing.T) {
	tests := map[string]func(*respool.Cluster){
		"Name":                                   func(c *respool.Cluster) { c.Name = "" },
		"Release":                                func(c *respool.Cluster) { c.Release = release.V300 },
		"Members":                                func(c *respool.Cluster) { c.Members = nil },
		"Members[1].Name":                        func(c *respool.Cluster) { c.Members[1].Name = "DN" },
		"Members[1].Addr":                        func(c *respool.Cluster) { c.Members[1].Addr = netip.MustParseAddr("fe80::1") },
		"different addresses on different hosts": func(c *respool.Cluster) { c.Members[1].Addr = netip.MustParseAddr("10.0.0.9") },
		"used twice":                             func(c *respool.Cluster) { c.Members[1].Name = "dn0" },
		"DSSHome":                                func(c *respool.Cluster) { c.Members[0].DSSHome = "dss" },
		"DataDir":                                func(c *respool.Cluster) { c.Members[0].DataDir = "/a b" },
		"Port":                                   func(c *respool.Cluster) { c.Members[0].Port = 80 },
		"Data":                                   func(c *respool.Cluster) { c.Data = "none" },
		"Groups[0].Unit":                         func(c *respool.Cluster) { c.Groups[0].Unit = 1 },
		"Groups[0].Size":                         func(c *respool.Cluster) { c.Groups[0].Size = 1 },
		"rule 11":                                func(c *respool.Cluster) { c.Members[1].Port = c.Members[0].Port },
		"rule 13":                                func(c *respool.Cluster) { c.Members[1].DataDir = c.Members[0].DataDir },
		"rule 4":                                 func(c *respool.Cluster) { c.DSSParams = map[string]string{"NOSUCH": "1"} },
		"rule 8":                                 func(c *respool.Cluster) { c.Params = map[string]string{"ss_enable_reform": "off"} },
		"is generated from":                      func(c *respool.Cluster) { c.Params = map[string]string{"port": "1"} },
		"lower case":                             func(c *respool.Cluster) { c.Params = map[string]string{"Max_connections": "1"} },
		"corrupts":                               func(c *respool.Cluster) { c.Params = map[string]string{"log_directory": "it's"} },
		"Install.OS":                             func(c *respool.Cluster) { c.Install.OS = "root" },
		"Install.Init":                           func(c *respool.Cluster) { c.Install.Init = []string{"-w", "x"} },
		"Manager.Kind":                           func(c *respool.Cluster) { c.Manager.Kind = "cloud" },
		"Manager.File":                           func(c *respool.Cluster) { c.Manager.File = "/x" },
		"Clients":                                func(c *respool.Cluster) { c.Clients = []netip.Prefix{netip.MustParsePrefix("10.0.0.1/8")} },
		"LockDir":                                func(c *respool.Cluster) { c.LockDir = "" },
		"TLS.CA":                                 func(c *respool.Cluster) { c.TLS = &respool.TLS{} },
		"rule 16":                                func(c *respool.Cluster) { c.Members[1].Host, c.Members[1].Addr = "h9", netip.MustParseAddr("10.0.0.9") },
		"a single volume group for":              func(c *respool.Cluster) { c.Release = release.V500 },
		"rule 4, error": func(c *respool.Cluster) {
			c.Storage, c.Groups = "TAPE", []respool.Group{{Name: "data", Volume: "/v"}}
			c.Log = ""
		},
		"rule 2, error":    func(c *respool.Cluster) { c.Members = manyMembers(12) },
		"Install.User":     func(c *respool.Cluster) { c.Install.User = "a b" },
		"Install.Home":     func(c *respool.Cluster) { c.Install.Home = "" },
		"Groups[0].Volume": func(c *respool.Cluster) { c.Groups[0].Volume = "dev" },
	}
	for want, change := range tests {
		c := pool("/srv/x")
		change(&c)
		err := c.Check()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
		if _, perr := c.Plan(); (perr == nil) != (err == nil) {
			t.Errorf("%s: Plan gives %v", want, perr)
		}
	}
	d := pair("/srv/x")
	d.Standby.Manager.Kind = respool.ManagerNodes
	if err := d.Check(); err == nil || !strings.Contains(err.Error(), "Standby.Manager.Kind") {
		t.Errorf("nodes keep one of two clusters: %v", err)
	}
	d = pair("/srv/x")
	d.Shared = &respool.SharedLog{Path: "/s"}
	d.Standby.Release = release.V600
	d.Standby.Log = ""
	err := d.Check()
	for _, want := range []string{"Shared: is required in mode", "Shared.PrimaryLock", "Standby.Release", "must be separate from the data group"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
	}
}

func manyMembers(n int) []respool.Member {
	var all []respool.Member
	for i := range n {
		m := pool("/srv/x").Members[0]
		m.Name, m.DSSHome, m.DataDir = fmt.Sprintf("dn%d", i), fmt.Sprintf("/d%d", i), fmt.Sprintf("/n%d", i)
		m.Port, m.DSSPort, m.DMSPort = uint16(12000+10*i), uint16(17000+i), uint16(16000+i)
		all = append(all, m)
	}
	return all
}
