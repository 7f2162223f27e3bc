// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"flag"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/respool"
)

var update = flag.Bool("update", false, "rewrite golden files")

// golden compares got with a file in testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	testkit.Golden(t, *update, filepath.Join("testdata", name), got)
}

// pool describes a cluster of two instances on one host, below root.
func pool(root string) respool.Cluster {
	member := func(i int) respool.Member {
		return respool.Member{
			Name: fmt.Sprintf("dn%d", i), Addr: netip.MustParseAddr("10.0.0.1"), Host: "h1",
			DSSHome: fmt.Sprintf("%s/dss%d", root, i), DataDir: fmt.Sprintf("%s/data/dn%d", root, i),
			Port: uint16(12000 + 100*i), DSSPort: uint16(17100 + i), DMSPort: uint16(16100 + i), ShmKey: 21,
		}
	}
	return respool.Cluster{
		Name: "orders", Release: release.V700RC2, Members: []respool.Member{member(0), member(1)},
		Groups: []respool.Group{{Name: "data", Volume: root + "/dev/data", Size: 8 << 30}, {Name: "log", Volume: root + "/dev/log", Size: 8 << 30, Unit: 4096}},
		Data:   "data", Log: "log", LockDir: root + "/lock",
		Install: respool.Install{Home: root + "/app", User: "gauss", Logs: root + "/log", OS: "omm", Root: root + "/home"},
		TLS:     &respool.TLS{CA: root + "/tls/ca.crt", Cert: root + "/tls/server.crt", Key: root + "/tls/server.key"},
		Clients: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")},
	}
}

// pair describes two clusters, with the second on a separate host.
func pair(root string) respool.Dual {
	d := respool.Dual{Mode: respool.Dorado, Primary: pool(root), Standby: pool(root)}
	d.Standby.Name = "orders2"
	d.Standby.Members = append([]respool.Member(nil), d.Standby.Members...)
	for i := range d.Standby.Members {
		m := &d.Standby.Members[i]
		m.Addr, m.Host, m.ShmKey = netip.MustParseAddr("10.0.0.2"), "h2", 22
	}
	return d
}

// newPair is like pair, with the ports that a new pair should have.
func newPair(root string) respool.Dual {
	d := pair(root)
	d.SeparatePort = true
	return d
}

// facts fills in all facts that an inspection of a healthy machine would collect.
func facts(n *respool.Node, addr string) {
	yes, no := true, false
	n.Facts = &respool.Facts{
		Addresses: []netip.Addr{netip.MustParseAddr(addr)}, Ephemeral: [2]int{32768, 60999}, User: "omm",
		Network: []string{"/net"}, Libraries: []string{"/opt/app/lib/libclient.so"}, DSSTest: &no, DMSTest: &no, Writable: &yes,
		APIs:    []respool.API{{Name: "DSS", Library: 5, Server: 5}, {Name: "DMS", Library: 179, Server: 179}},
		Clock:   time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		Zone:    "UTC",
		Volumes: map[string]respool.Volume{},
	}
	for line := range strings.Lines(n.VGs.Text) {
		name, path, _ := strings.Cut(strings.TrimSpace(line), ":")
		n.Facts.Volumes[path] = respool.Volume{Exists: true, Identity: "wwn-" + name, Size: 8 << 30, Owner: "omm", Block: true, Reserves: true, Group: name}
	}
}

// input returns a cluster's files together with its facts.
func input(c respool.Cluster) respool.Input {
	site := c.Site()
	mode := 0
	site.DoubleMode = &mode
	for i := range site.Nodes {
		facts(&site.Nodes[i], "10.0.0.1")
	}
	return respool.Input{Release: c.Release, Sites: []respool.Site{site}}
}

// inputs returns the files of two clusters together with their facts.
func inputs(d respool.Dual) respool.Input {
	in := respool.Input{Release: d.Primary.Release, Sites: d.Sites()}
	for i := range in.Sites {
		mode := i + 1
		in.Sites[i].DoubleMode = &mode
		for j := range in.Sites[i].Nodes {
			facts(&in.Sites[i].Nodes[j], fmt.Sprintf("10.0.0.%d", i+1))
		}
	}
	return in
}

// lines formats findings, one per line.
func lines(found []respool.Finding) string {
	var b strings.Builder
	for _, f := range found {
		b.WriteString(f.String() + "\n")
	}
	return b.String()
}
