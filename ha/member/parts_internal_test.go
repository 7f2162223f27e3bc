// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// fakeNode is a localNode that has no role, and records the alarms.
type fakeNode struct{ alarms sync.Map }

func (*fakeNode) Status() ha.LocalStatus                { return ha.LocalStatus{} }
func (*fakeNode) Cluster() (ha.ClusterStatus, bool)     { return ha.ClusterStatus{}, false }
func (*fakeNode) Done() <-chan struct{}                 { return nil }
func (n *fakeNode) Warn(code ha.AlarmCode, text string) { n.alarms.Store(code, text) }
func (n *fakeNode) PutWarning(w ha.Warning)             { n.Warn(w.Code, w.Text) }

// wantAlarm checks that an alarm contains a text, or is not raised if that text is empty.
func (n *fakeNode) wantAlarm(t *testing.T, code ha.AlarmCode, want string) {
	t.Helper()
	value, _ := n.alarms.Load(code)
	got, _ := value.(string)
	if !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("alarm %s = %q, want %q", code, got, want)
	}
}

// runPart runs a part until the test ends.
func runPart(t *testing.T, p part) {
	var worker sync.WaitGroup
	worker.Go(func() { p.run(t.Context()) })
	t.Cleanup(worker.Wait)
}

func fixedConfig(c *Config) func() *Config { return func() *Config { return c } }

// countingServer returns a serverControl that counts how often the parameters are written.
func countingServer(writes *atomic.Int32) serverControl {
	write := func(context.Context) ([]string, error) {
		writes.Add(1)
		return nil, nil
	}
	return serverControl{reloads: new(sync.Mutex), inCharge: func() bool { return true }, writeParameters: write}
}

func TestDiskWatchSetsReadOnlyBetweenReloads(t *testing.T) {
	var (
		node     fakeNode
		writes   atomic.Int32
		readOnly atomic.Bool
	)
	guard := readOnlyGuard{server: countingServer(&writes), readOnly: &readOnly, log: zap.NewNop()}
	w := diskWatch{config: fixedConfig(&Config{Disk: Disk{ReadOnly: "10%"}}), guard: guard, node: &node}
	measure := func(free uint64) {
		w.update(t.Context(), []diskspace.Volume{{Use: "data", Path: "/d", Usage: diskspace.Usage{Size: 100 << 30, Free: free << 30}}})
	}
	guard.server.reloads.Lock()
	measure(1)
	guard.server.reloads.Unlock()
	node.wantAlarm(t, ha.AlarmDiskFull, "not read-only yet")
	measure(1)
	node.wantAlarm(t, ha.AlarmDiskFull, "the server is read-only")
	measure(50)
	node.wantAlarm(t, ha.AlarmDiskFull, "")
	if readOnly.Load() || writes.Load() != 2 {
		t.Errorf("after space was freed: read-only %t and %d writes, want false and 2", readOnly.Load(), writes.Load())
	}
}

func TestCertificatesAreRenewedOrRaiseAnAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			node   fakeNode
			writes atomic.Int32
		)
		c := withAuthority(t)
		c.TLS.Names = []string{"db.example"}
		runPart(t, &certificates{config: fixedConfig(c), clock: confirmedClock, server: countingServer(&writes), node: &node, log: zap.NewNop()})
		wait.For(t.Context(), 2*renewalInterval+time.Second)
		if got := writes.Load(); got != 1 {
			t.Errorf("server reloads after a name was added = %d, want 1", got)
		}
		node.wantAlarm(t, ha.AlarmCertificateExpiring, "")
		overwrite(t, c.TLS.CA, "")
		wait.For(t.Context(), 2*renewalInterval)
		node.wantAlarm(t, ha.AlarmCertificateExpiring, "cannot renew")
	})
}

func TestDurabilityWatchKeepsTheAlarmUntilTheFileIsDeleted(t *testing.T) {
	var node fakeNode
	store := memory.New()
	runCluster(t, store, "orders")
	file := durabilityFile{path: filepath.Join(t.TempDir(), "former"), log: zap.NewNop()}
	file.write(formerDurability{Cluster: "former", K: 2})
	w := durabilityWatch{cluster: "orders", file: file, store: store, node: &node}
	w.check(t.Context())
	node.wantAlarm(t, alarmDurabilityLowered, "instead of 2")
	if err := os.Remove(file.path); err != nil {
		t.Fatal(err)
	}
	w.check(t.Context())
	node.wantAlarm(t, alarmDurabilityLowered, "")
}

func TestDurabilityWatchFollowsOnlyAnOperatorWithoutTheStore(t *testing.T) {
	former := formerDurability{Cluster: "orders", K: 2, Settings: 10}
	for _, tc := range []struct {
		name, cluster      string
		settings, recovery dcs.Revision
		want               int
	}{
		{"changed by an operator", "orders", 11, 0, 1},
		{"restored from a snapshot", "orders", 9, 0, 2},
		{"refilled by a recovery", "orders", 11, 12, 2},
		{"created under another name", "sales", 11, 0, 2},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			file := durabilityFile{path: filepath.Join(dir, "former"), records: filepath.Join(dir, "records"), log: zap.NewNop()}
			file.write(former)
			records := ha.Cluster{Settings: ha.Settings{Durability: ha.Durability{K: 1}}, SettingsRev: tc.settings, RecoveryRev: tc.recovery}
			text, err := json.Marshal(map[string]any{"cluster": tc.cluster, "records": records})
			if err != nil {
				t.Fatal(err)
			}
			overwrite(t, file.records, string(text))
			w := durabilityWatch{cluster: "orders", file: file, store: memory.New(), node: new(fakeNode), last: former}
			w.check(t.Context())
			if got := cmp.Or(file.read(t.Context()), w.last).K; got != tc.want {
				t.Errorf("remembered durability.k = %d, want %d", got, tc.want)
			}
		})
	}
}

// untouchedServer is a returnable engine whose methods must not be called.
type untouchedServer struct {
	Engine
	returnable
}

func TestHandBackWaitsForTheMarkerAndTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts atomic.Int32
		release := func(context.Context) error {
			attempts.Add(1)
			return errors.New("the node is busy")
		}
		c := &Config{Server: Server{RunDir: t.TempDir()}}
		runPart(t, handBack{config: fixedConfig(c), engine: untouchedServer{}, releaseNode: release, log: zap.NewNop()})
		wait.For(t.Context(), 2500*time.Millisecond)
		overwrite(t, c.handBackMarker(), "\n")
		wait.For(t.Context(), 3*time.Second)
		if got := attempts.Load(); got != 3 {
			t.Errorf("attempts to release the node = %d, want 3: one each second since the marker was created", got)
		}
	})
}
