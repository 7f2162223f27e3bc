// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var debianPackage = flag.String("deb", "", "the Debian package that TestPackageCreatesACluster installs") // read-only

// TestPackageCreatesACluster installs the package on one bare host, whose command then creates a cluster on all three.
func TestPackageCreatesACluster(t *testing.T) {
	if *debianPackage == "" {
		t.Skip("needs the flag -deb")
	}
	eachEngine(t, 3, func(l *lab) {
		first := l.hosts[0]
		l.send(first, *debianPackage, "/root/gausskit.deb")
		l.on(first, "apt-get install -y --no-install-recommends /root/gausskit.deb")
		version := l.on(first, "gausskit version")
		l.Log(version)

		l.describe("m1 m2 m3", "tls: true")
		l.sendClusterFile(first)
		l.Log(l.on(first, "cd "+l.dir+"; gausskit apply cluster.yaml --yes --timeout 5m -F ssh_config"))
		l.awaitHealth(first)
		for _, h := range l.hosts {
			if got := l.on(h, "gausskit version"); got != version {
				l.Errorf("%s has %q, want %q", h.address, got, version)
			}
		}
		if changed := l.on(first, "dpkg --verify gausskit"); changed != "" {
			l.Errorf("apply has changed files of the package, want none:\n%s", changed)
		}

		l.startWriter(3)
		l.on(first, "gausskit switchover --yes")
		l.verify("a switchover")
	})
}

// sendClusterFile copies the cluster file, and what it needs, to the lab's directory on a host.
func (l *lab) sendClusterFile(h *host) {
	l.on(h, "mkdir -p "+l.dir)
	if l.engine == "opengauss" {
		archive := os.Getenv("GAUSSKIT_ARCHIVE")
		copied := l.path(filepath.Base(archive))
		l.send(h, archive, copied)
		l.write(l.path("cluster.yaml"), strings.Replace(l.read(l.path("cluster.yaml")), archive, copied, 1), 0o644)
	}
	for _, file := range []string{"cluster.yaml", "ssh_config", "known_hosts", "user-key"} {
		l.send(h, l.path(file), l.path(file))
	}
}
