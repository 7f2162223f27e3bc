// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestAbsentOpenGaussStandbyFillsNoDisk writes more WAL than the primary's volume holds, with the limit of earlier releases.
func TestAbsentOpenGaussStandbyFillsNoDisk(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, (*newcomer).fillNoDisk)
}

func (n *newcomer) fillNoDisk() {
	n.writeFiles("")
	for _, h := range n.Hosts {
		n.mountVolume(h.Data, "omm", "3g")
	}
	n.addKeys("server: {parameters: {max_size_for_xlog_prune: 8GB, wal_keep_segments: 2, checkpoint_segments: 2, wal_file_init_num: 1}}")
	n.start()
	n.healthy(n.Hosts...)
	primary := n.awaitFullRedundancy()
	absent, volume := n.Others(primary)[1], diskspace.WAL(primary.Data)
	n.Stop(syscall.SIGTERM, absent)
	n.enter(primary, fmt.Sprintf("mount -o remount,size=%d %s", volume.Size-volume.Free+400<<20, primary.Data))
	for i := range 35 {
		n.MustRun(n.Command(primary, "sql", fmt.Sprintf("CREATE TABLE t%d (n int); SELECT pg_switch_xlog()", i)))
		n.Until("room for more WAL", func() bool { return diskspace.WAL(primary.Data).Free > 50<<20 })
	}
	n.enter(primary, "mount -o remount,size=3g "+primary.Data)
	n.AwaitOutput(primary, 0, "8GB", "sql", "SHOW max_size_for_xlog_prune")
	if n.Start(absent); n.awaitFullRedundancy() != primary {
		n.Error("the primary has changed")
	}
	n.AwaitOutput(absent, 0, "(0 rows)", "sql", "TABLE t34")
}
