// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/wait"
)

// A cluster that is created again, as after gausskit forget, takes its settings from a member file. It does not inherit
// the former durability, which would block all commits if too few members are left. Each member reports the loss instead.
// It does the same if the cluster continues with the settings of a restored store.

const alarmDurabilityLowered ha.AlarmCode = "durability-lowered"

// formerDurability is the content of Config.durabilityFile.
type formerDurability struct {
	Cluster string `json:"cluster"`
	Deleted int    `json:"deleted"` // how often a cluster of that name had been deleted before
	K       int    `json:"k"`
	Quorum  bool   `json:"quorum"`
	// Settings and Recovery are the revisions of those records. Settings is 0 in the file of an older release.
	Settings dcs.Revision `json:"settings,omitempty"`
	Recovery dcs.Revision `json:"recovery,omitempty"`
}

func (c *Config) durabilityFile() string { return filepath.Join(c.runDir(), "former-durability.json") }

// readFormerDurability returns the zero value if the file is missing or unreadable.
func (c *Config) readFormerDurability(ctx context.Context) (former formerDurability) {
	if text, err := engine.ReadNote(ctx, c.durabilityFile()); err != nil || json.Unmarshal([]byte(text), &former) != nil {
		return formerDurability{}
	}
	return former
}

// noteDurability keeps the durability of the saved records before the node replaces them, and when the manager
// stops, after which an operator may delete them for a rename. The file is needed even if this member's
// settings are as durable, because another member may create the cluster.
func (m *Member) noteDurability(ctx context.Context) {
	c := m.Config()
	name, saved := c.savedRecords(ctx)
	had := saved.Settings.Durability
	if had.K <= c.readFormerDurability(ctx).K {
		return
	}
	text, err := json.Marshal(formerDurability{Cluster: name, Deleted: len(saved.Forgotten), K: had.K, Quorum: had.Quorum,
		Settings: saved.SettingsRev, Recovery: saved.RecoveryRev})
	if err == nil {
		err = atomicfile.Write(c.durabilityFile(), text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		m.log.Warn("cannot record the cluster's durability, so a lower one after gausskit forget would raise no alarm", zap.Error(err))
	}
}

// isLostIn reports whether a cluster has replaced the former one or was restored, and is less durable.
func (f formerDurability) isLostIn(name string, now *ha.Cluster) bool {
	replaced := name != f.Cluster || len(now.Forgotten) > f.Deleted
	restored := f.Settings != 0 && (now.SettingsRev < f.Settings || now.RecoveryRev != f.Recovery)
	return (replaced || restored) && now.Settings.Durability.K < f.K
}

// watchDurability keeps the alarm until the cluster is as durable as before, or an operator deletes the file.
func (m *Member) watchDurability(store dcs.Store) {
	const interval = 2 * time.Second
	c := m.Config()
	for {
		former := c.readFormerDurability(m.life)
		if former.K == 0 {
			break
		}
		ctx, cancel := context.WithTimeout(m.life, interval)
		now, err := c.loadCluster(ctx, store)
		cancel()
		if err == nil && now.Identity.SystemID != "" && now.SettingsRev != 0 {
			if !former.isLostIn(c.Cluster, now) {
				_ = atomicfile.Remove(c.durabilityFile()) // the next start tries again
				break
			}
			m.node.Warn(alarmDurabilityLowered, fmt.Sprintf("the cluster was created again or restored with durability.k %d instead of %d, so a failover can lose more writes; "+
				"run gausskit edit-config --set durability.k=%[2]d --set durability.quorum=%t, or delete %s to accept this",
				now.Settings.Durability.K, former.K, former.Quorum, c.durabilityFile()))
		}
		if !wait.For(m.life, interval) {
			return
		}
	}
	m.node.Warn(alarmDurabilityLowered, "")
}
