// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/fixture"
)

// addVolume gives all hosts the same loop device as /dev/data, with a stand-in for its SCSI reservations.
func (l *lab) addVolume() {
	fixture.Programs(l, "losetup", "cc")
	if !strings.Contains(l.local("tar", "-tf", os.Getenv("GAUSSKIT_ARCHIVE")), "lib/libclient.so") {
		l.Skip("the archive lacks the programs for shared storage")
	}
	l.local("truncate", "-s", "16G", l.path("volume"))
	device := strings.TrimSpace(l.local("losetup", "--find", "--show", l.path("volume")))
	l.Cleanup(func() { l.local("losetup", "--detach", device) }) // it takes effect when the hosts are off
	l.local("cc", "-shared", "-fPIC", "-o", l.path("reservations.so"), "testdata/reservations.c")
	l.write(l.path("backup/reservations"), "", 0o666)
	testkit.Must(l, os.Chmod(l.path("backup/reservations"), 0o666))
	numbers := strings.TrimSpace(l.local("stat", "-c", "0x%t 0x%T", device))
	for _, h := range l.hosts {
		l.send(h, l.path("reservations.so"), "/usr/lib/reservations.so")
		l.on(h, "echo /usr/lib/reservations.so >/etc/ld.so.preload; mknod -m 600 /dev/data b "+numbers)
	}
}

func TestPoolIsCreatedAndGrows(t *testing.T) {
	l := newLab(t, "opengauss", 4)
	l.addVolume()
	first := l.hosts[0]
	pool := []string{"volumes: [/dev/data]", `server: {parameters: {shared_buffers: 128MB, bulk_write_ring_size: 16MB, cstore_buffers: 16MB, max_connections: 60,
  ss_interconnect_channel_count: 2, ss_work_thread_count: 16, ss_recv_msg_pool_size: 32MB, wal_file_init_num: 0, wal_keep_segments: 2, checkpoint_segments: 1}}`}
	l.describe("m1 m2 w3", pool...)
	l.on(first, "echo a file system | dd of=/dev/data conv=fsync")
	l.expect(3, "apply cluster.yaml --yes", "m2 (10.0.0.12): the user omm cannot write to the volume /dev/data", "m1 (10.0.0.11): the volume /dev/data contains data")
	l.on(first, "dd if=/dev/zero of=/dev/data bs=1M count=4 conv=fsync")
	for _, h := range l.hosts {
		l.on(h, "useradd --system --create-home omm; chown omm /dev/data")
	}
	l.apply()
	l.on(l.hosts[l.primary(first)[1]-'1'], "gausskit sql 'CREATE TABLE kept AS SELECT 42 AS n'")

	l.write(l.path("cluster.yaml"), l.expect(0, "export 10.0.0.12", "volumes: [/dev/data]"), 0o644)
	l.expect(0, "apply cluster.yaml", "nothing to do")
	l.add("archive: " + os.Getenv("GAUSSKIT_ARCHIVE"))
	l.edit("hosts:\n", "hosts:\n- {name: m4, address: 10.0.0.14}\n")
	l.expect(3, "apply cluster.yaml --yes", "run gausskit stop")
	l.on(first, "gausskit stop --yes")
	l.apply("set ss_interconnect_url and DSS_NODES_LIST to 10.0.0.11, 10.0.0.12, 10.0.0.14")
	l.on(first, "gausskit switchover m4 --yes")
	if got := l.on(l.hosts[3], "gausskit sql 'INSERT INTO kept SELECT n + 1 FROM kept RETURNING n' -- -Atq"); got != "43" {
		t.Errorf("the new member inserted %q, want 43", got)
	}
}
