// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// A cluster that is created again, as after gausskit forget, takes its settings from a member file. It does not inherit
// the former durability, which would block all commits if too few members are left. Each member reports the loss instead.
// It does the same if the cluster continues with the settings of a restored store.

const alarmDurabilityLowered ha.AlarmCode = "durability-lowered"

// formerDurability is the content of a durabilityFile.
type formerDurability struct {
	Cluster string `json:"cluster"`
	Deleted int    `json:"deleted"` // how often a cluster of that name had been deleted before
	K       int    `json:"k"`
	Quorum  bool   `json:"quorum"`
	// Settings and Recovery are the revisions of those records. Settings is 0 in the file of an older release.
	Settings dcs.Revision `json:"settings,omitempty"`
	Recovery dcs.Revision `json:"recovery,omitempty"`
}

// durabilityFile remembers the cluster's durability on this host.
type durabilityFile struct {
	path    string
	records string // the file in which the node saves the cluster's records
	log     *zap.Logger
}

func newDurabilityFile(c *Config, log *zap.Logger) durabilityFile {
	return durabilityFile{path: filepath.Join(c.runDir(), "former-durability.json"), records: c.recordsFile(), log: log}
}

// read returns the zero value if the file is missing or unreadable.
func (d durabilityFile) read(ctx context.Context) (former formerDurability) {
	if text, err := engine.ReadNote(ctx, d.path); err != nil || json.Unmarshal([]byte(text), &former) != nil {
		return formerDurability{}
	}
	return former
}

// note keeps the durability of the saved records before the node replaces them, and when the manager
// stops, after which an operator may delete them for a rename. The file is needed even if this member's
// settings are as durable, because another member may create the cluster.
func (d durabilityFile) note(ctx context.Context) {
	if name, saved := readSavedRecords(ctx, d.records); saved.Settings.Durability.K > d.read(ctx).K {
		d.write(durabilityOf(name, &saved))
	}
}

func durabilityOf(name string, c *ha.Cluster) formerDurability {
	d := c.Settings.Durability
	return formerDurability{Cluster: name, Deleted: len(c.Forgotten), K: d.K, Quorum: d.Quorum, Settings: c.SettingsRev, Recovery: c.RecoveryRev}
}

func (d durabilityFile) write(f formerDurability) {
	text, err := json.Marshal(f)
	if err == nil {
		err = atomicfile.Write(d.path, text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		d.log.Warn("cannot record the cluster's durability, so a lower one may raise no alarm", zap.Error(err))
	}
}

// isLostIn reports whether a cluster has replaced the former one or was restored, and is less durable.
func (f formerDurability) isLostIn(name string, now *ha.Cluster) bool {
	replaced := name != f.Cluster || len(now.Forgotten) > f.Deleted
	restored := now.SettingsRev < f.Settings
	if f.Settings != 0 && now.RecoveryRev != f.Recovery { // the revisions may be those of another store
		restored = now.SettingsRev <= now.RecoveryRev // an operator has changed nothing since the recovery
	}
	return (replaced || restored) && now.Settings.Durability.K < f.K
}

// isUnconfirmedRise reports whether the store shows a higher durability than the member has saved. The store may be
// an old snapshot, and its recovery then only brings back an operator's change.
func isUnconfirmedRise(saved, now *ha.Cluster) bool {
	return saved.SettingsRev != 0 && saved.Settings.Durability.K < now.Settings.Durability.K
}

const durabilityInterval = 2 * time.Second

// durabilityWatch keeps the alarm until the cluster is as durable as before, or an operator deletes the file. Without
// the alarm, it reads the store only if the setting changes, and once a minute to follow the revisions.
type durabilityWatch struct {
	cluster string
	file    durabilityFile
	store   dcs.Store
	node    localNode

	last formerDurability // as last seen in the store
}

func (w *durabilityWatch) run(ctx context.Context) {
	var settledAt time.Time
	for {
		select {
		case <-w.node.Done():
			return // Close writes the file for the next start
		default:
		}
		status, known := w.node.Cluster()
		if changed := known && status.Settings.Durability.K != w.last.K; changed || time.Since(settledAt) > time.Minute {
			settledAt = (time.Time{})
			if w.check(ctx) {
				settledAt = time.Now()
			}
		}
		if !wait.For(ctx, durabilityInterval) {
			return
		}
	}
}

// followSaved accepts a lower durability that an operator has set, and the node has saved. Otherwise, if the store
// fails before the next check, its recovery would seem to have caused the change.
func (w *durabilityWatch) followSaved(ctx context.Context) {
	inFile := w.file.read(ctx)
	former := cmp.Or(inFile, w.last)
	name, saved := readSavedRecords(ctx, w.file.records)
	lowered := former.Settings != 0 && saved.SettingsRev > former.Settings && saved.Settings.Durability.K < former.K
	if !lowered || former.isLostIn(name, &saved) {
		return
	}
	w.last = durabilityOf(name, &saved)
	if inFile.K != 0 {
		_ = atomicfile.Remove(w.file.path) // the next check tries again
	}
}

// check compares the cluster's durability with the file, or else with the last one seen, which it updates.
// It reports whether there is no alarm.
func (w *durabilityWatch) check(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, durabilityInterval)
	defer cancel()
	w.followSaved(ctx)
	inFile := w.file.read(ctx)
	now, err := loadCluster(ctx, w.store, w.cluster)
	if err != nil || now.Identity.SystemID == "" || now.SettingsRev == 0 {
		return false
	}
	former := cmp.Or(inFile, w.last)
	if _, saved := readSavedRecords(ctx, w.file.records); !isUnconfirmedRise(&saved, now) {
		w.last = durabilityOf(w.cluster, now)
	}
	if !former.isLostIn(w.cluster, now) {
		if inFile.K != 0 {
			_ = atomicfile.Remove(w.file.path) // the next check tries again
		}
		w.node.Warn(alarmDurabilityLowered, "")
		return true
	}
	if former != inFile {
		w.file.write(former)
	}
	text := fmt.Sprintf("the cluster was created again or restored with durability.k %d instead of %d, so a failover can lose more writes; "+
		"the former value is recorded in %s", now.Settings.Durability.K, former.K, w.file.path)
	w.node.PutWarning(ha.Warning{Code: alarmDurabilityLowered, Text: text, ProblemCode: cause.FormerDurability(former.K, former.Quorum)})
	return false
}
