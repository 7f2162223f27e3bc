// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// SetAsidePlan describes what [Config.SetAside] moves.
type SetAsidePlan struct {
	// ID is part of the names of the new directories, and identifies the plan when it is undone.
	ID    string   `json:"id"`
	Steps []string `json:"steps"`
	Risk  string   `json:"risk,omitempty"`
}

// SetAside moves the member's database, its tablespaces, its node of the embedded store and its saved
// state to new directories beside the old ones, so that the member starts as on a new host. It deletes
// nothing. If undo is the ID of an earlier plan, SetAside then brings back the files of that plan.
//
// SetAside calls confirm before it changes anything, and returns its error. The plan has no steps if
// there is nothing to move. The error matches [ha.ErrRefused] while the member, its server or its store
// node runs, and if the configuration has a lower durability.k than the cluster. After any other error,
// the member cannot start until another call has succeeded.
func (c *Config) SetAside(ctx context.Context, undo string, confirm func(SetAsidePlan) error) (SetAsidePlan, error) {
	return c.setAsideJob().run(ctx, undo, confirm)
}

// setAsideJob implements [Config.SetAside].
type setAsideJob struct {
	name          ha.MemberID
	witness       bool
	shared        bool          // the data is on shared storage
	dirs          setaside.Host // without the data directory and the owner
	durability    ha.Durability // of a cluster that is created from this member's file
	recordsFile   string
	backupCommand []string
	values        func() params.Set // reads the server's parameters
	host          localHost
}

func (c *Config) setAsideJob() setAsideJob {
	dirs := setaside.Host{RunDir: c.journalDir(), Keep: append(slices.Collect(maps.Values(c.files())), c.Log.File)}
	dirs.GroupDir = c.Server.Parameters["dcf_data_path"]
	if c.UsesEmbeddedStore() {
		dirs.StoreDir = c.storeDir()
	}
	return setAsideJob{
		name: c.Name, witness: c.Witness, shared: c.sharesStorage(), dirs: dirs, durability: c.Settings.Durability,
		recordsFile: c.recordsFile(), backupCommand: c.Backup.Run, values: c.ServerValues, host: c.host(),
	}
}

func (s setAsideJob) run(ctx context.Context, undo string, confirm func(SetAsidePlan) error) (SetAsidePlan, error) {
	host := s.dirs
	if s.witness {
		host.Owner = privilege.Controller(host.StoreDir)
	} else {
		if s.shared {
			return SetAsidePlan{}, s.host.origin.problem("settings.arbitration", "the data on shared storage cannot be set aside")
		}
		account, err := s.host.account()
		if err != nil {
			return SetAsidePlan{}, s.host.origin.problem("server.osUser", "%v", err)
		}
		host.DataDir, host.Owner = s.host.dataDir, account.Owner
	}
	staleID := s.restoreIDInUse()
	p, err := host.Run(ctx, undo, func(p *setaside.Plan) error {
		if p.Undoes == "" && !s.witness {
			if err := s.checkDurabilityIsKept(ctx); err != nil {
				return backup.Refusal(err)
			}
		}
		return confirm(describeSetAside(p, staleID))
	})
	if errors.Is(err, setaside.ErrRefused) {
		return SetAsidePlan{}, backup.Refusal(err)
	} else if err != nil {
		return SetAsidePlan{}, err
	}
	return describeSetAside(p, staleID), nil
}

// journalDir returns the directory in which SetAside records its progress.
func (c *Config) journalDir() string {
	if c.Witness {
		return c.storeDir() + ".run"
	}
	return c.runDir()
}

// checkDurabilityIsKept fails if a cluster that is created from this file would be less durable than the
// present one.
func (s setAsideJob) checkDurabilityIsKept(ctx context.Context) error {
	_, saved := readSavedRecords(ctx, s.recordsFile)
	had := saved.Settings.Durability
	if had.K <= s.durability.K {
		return nil
	}
	return fmt.Errorf("cannot set aside member %s: a new cluster takes its settings from the member files, "+
		"and this file has durability.k %d, so a failover could lose more writes than now. "+
		"Add settings: {durability: {k: %d, quorum: %t}} to every member file; gausskit edit-config can lower it afterwards",
		s.name, s.durability.K, had.K, had.Quorum)
}

// restoreIDInUse returns the restore ID of the member's database if its archive or its backups are named after it.
func (s setAsideJob) restoreIDInUse() restore.ID {
	id, _ := restore.ReadID(s.host.dataDir) // a damaged file has its own alarm
	values := slices.Concat(s.backupCommand, slices.Collect(maps.Values(s.values().Parameters)))
	if !strings.Contains(strings.Join(values, " "), string(id)) {
		return ""
	}
	return id
}

func describeSetAside(p *setaside.Plan, id restore.ID) SetAsidePlan {
	return SetAsidePlan{ID: p.ID, Steps: p.Steps(), Risk: p.Risk(id)}
}
