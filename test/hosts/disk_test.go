// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"os/exec"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestPowerLossDropsUnsyncedData tests the lab itself. The other host has a copy of all mounts, and keeps running.
func TestPowerLossDropsUnsyncedData(t *testing.T) {
	l := fixture.NewNetwork(t, 2)
	if l == nil {
		return
	}
	l.AddVolumes("root")
	l.AddDisks()
	lost, other := l.Hosts[0], l.Hosts[1]
	l.Spawn(other.Command(t.Context(), "sh", "-c", "echo kept >"+l.Path("volume/file")+" && exec sleep infinity"), other.Log)
	l.Await("the file of the other host", func() error { _, err := os.Stat(other.Dir + "/volume/file"); return err })
	file := lost.Dir + "/volume/file"
	for _, text := range []string{"first", "second"} {
		l.WriteFile(file, text, 0o600)
		l.MustRun(exec.Command("sync", file, lost.Dir+"/volume"))
		l.MustRun(lost.Command(t.Context(), "sh", "-c", "echo unsynced >>"+l.Path("volume/file")))
		l.PowerOff(lost)
		if got := l.ReadFile(file); got != text {
			t.Errorf("after a power loss, the file contains %q, want %q", got, text)
		}
	}
	if got := l.ReadFile(other.Dir + "/volume/file"); got != "kept\n" {
		t.Errorf("the file of the other host contains %q, want it unchanged", got)
	}
}
