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
				return refusal{err}
			}
		}
		return confirm(describeSetAside(p, staleID))
	})
	if errors.Is(err, setaside.ErrRefused) {
		return SetAsidePlan{}, refusal{err}
	} else if err != nil {
		return SetAsidePlan{}, err
	}
	return describeSetAside(p, staleID), nil
}

// refusal is an error that matches [ha.ErrRefused] without including its text.
type refusal struct{ error }

func (r refusal) Unwrap() []error { return []error{r.error, ha.ErrRefused} }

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
	out := SetAsidePlan{ID: p.ID, Steps: []string{}}
	for _, m := range p.Moves {
		out.Steps = append(out.Steps, fmt.Sprintf("move %s from %s to %s", m.What, m.From, m.To))
	}
	var risks []string
	risk := func(applies bool, text string) {
		if applies {
			risks = append(risks, text)
		}
	}
	archive := archiveRisk(p)
	risk(archive != "", archive)
	risk(p.Backlog != "", "this member has WAL from its time as primary that it has not archived; copy the files in "+
		p.Backlog+" to the archive before the restore")
	risk(p.Database.Held, "the rejoin of this member is held, so it may have commits that no backup has; export them before you delete its files")
	risk(p.Undoes != "" && id != "", "the member file names the archive or the backups of the restored database ("+string(id)+"); "+
		"change it back before you start the member, or a restore of the old database's backups will lack all later commits")
	risk(p.Subscribes, "a publisher does not send changes twice, so the old database's subscriptions will skip whatever the restored database has received. "+
		"If you have enabled a subscription since the restore, truncate its tables and create it again after the undo")
	out.Risk = strings.Join(risks, ". Also, ")
	return out
}

// archiveRisk describes the WAL that the archive may lack, or returns "".
func archiveRisk(p *setaside.Plan) string {
	var risk string
	switch last := p.Database.LastCommit; {
	case p.Unarchived > 0:
		risk = fmt.Sprintf("this member has %d WAL segments that it has not archived", p.Unarchived)
	case !p.Database.OpenEnded:
		return ""
	case last.Start != 0:
		risk = fmt.Sprintf("the archive may lack the end of this member's WAL, whose last commit is at %s", last)
	default:
		risk = "the archive may lack the end of this member's WAL"
	}
	return risk + ". Unless another member has archived that WAL, a restore cannot reach its changes. " +
		"To archive it, start the members, wait for a primary whose archiving works, and run gausskit stop before you stop them again"
}
