// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Restore describes the backup from which a new cluster starts.
type Restore struct {
	// Run is the absolute path and the arguments of the program that fills the empty data directory.
	// It runs in that directory, as the server's user. Omit it to restore from a repository.
	Run []string `json:"run,omitempty" yaml:"run,omitempty"`
	// Limit is the timeout for the program. It does not apply to WAL replay. Default 24 h.
	Limit ha.Duration `json:"limit,omitempty" yaml:"limit,omitempty"`
	// WALCommand is the restore_command that reads the source cluster's WAL archive, or none to replay
	// only the WAL in the backup. Default: the restore_command in the restored files.
	WALCommand string `json:"walCommand,omitempty" yaml:"walCommand,omitempty"`
	// Time is the time to recover to, with a UTC offset, such as 2026-03-14 09:30:00+01. Default: the
	// end of the archive.
	Time string `json:"time,omitempty" yaml:"time,omitempty"`
	// Name is the restore point to recover to, instead of a time.
	Name string `json:"name,omitempty" yaml:"name,omitempty"`
	// Timeline is the timeline to follow, as the error of a restore names it. The program gets it in
	// GAUSSKIT_TARGET_TIMELINE. Default: the highest in the archive.
	Timeline int `json:"timeline,omitempty" yaml:"timeline,omitempty"`
	// AcceptEnd is the WAL position at or after which a restore may end although the archive goes on,
	// such as 0/5000100. The error of such a restore gives the value. Default: the restore fails.
	AcceptEnd string `json:"acceptEnd,omitempty" yaml:"acceptEnd,omitempty"`
	// Cluster is the name of the cluster whose backups are restored from a repository. Default: the name of this cluster.
	Cluster string `json:"cluster,omitempty" yaml:"cluster,omitempty"`
	// Repository is where those backups are. Default: backupRepository.
	Repository Repository `json:"repository,omitzero" yaml:"repository,omitempty"`
	// Archive is the archive to restore, as `gausskit backup list` names it. Default: the one that covers the target.
	Archive string `json:"archive,omitempty" yaml:"archive,omitempty"`
	// Backup is the backup to start from, as `gausskit backup list` names it. Default: the newest before the target time.
	Backup string `json:"backup,omitempty" yaml:"backup,omitempty"`
}

// restore converts setup.restore for the engine. It fails if the target time is invalid.
func (c *Config) restore() (out ha.Restore, err error) {
	r := &c.Setup.Restore
	out = ha.Restore{Run: r.Run, Limit: time.Duration(r.Limit), WALCommand: r.WALCommand, Name: r.Name}
	if c.restoresFromRepository() {
		source, target := c.sourceRepository(), r.target()
		target.InPlace = c.inPlace
		out.Run = []string{source.Member.Engine.Traits().Tool}
		out.Choose = source.Chooser(target)
	}
	if c.restores() {
		out.Limit, out.Env = cmp.Or(out.Limit, DefaultCopyLimit), c.about()
	}
	if r.Timeline != 0 {
		out.Env = append(out.Env, fmt.Sprint(restore.TimelineVariable, "=", r.Timeline))
	}
	out.AcceptEnd, _ = ha.ParseLSN(r.AcceptEnd) // the checker reports an invalid position
	if r.Time != "" {
		out.Time, err = restore.ParseTime(r.Time)
	}
	return out, err
}

func (k *checker) restore() {
	k.restoreFromRepository()
	r, err := k.c.restore()
	k.add(err != nil, "setup.restore.time", "%v", err)
	if len(r.Run) > 0 {
		k.add(r.Time.After(time.Now()), "setup.restore.time", "%q is in the future; omit the time to restore to the end of the archive", k.c.Setup.Restore.Time)
		k.add(k.c.StandbyOf != nil, "setup.restore", "cannot be combined with standbyOf, because a standby cluster copies its database from its source")
	}
	// An empty value, as from a template with an unset variable, must not silently change the result.
	empty := k.c.origin.has("setup.restore") && reflect.ValueOf(r).IsZero()
	k.add(empty && !k.c.hasRepository(), "setup.restore.run", missing)
	k.add(!k.c.restores() && k.c.origin.has("setup.restore") && k.c.hasRepository(),
		"setup.restore", "want a time, or cluster to restore that cluster's archive to its end")
	for key, value := range map[string]string{"setup.restore.time": k.c.Setup.Restore.Time, "setup.restore.name": r.Name} {
		k.add(k.c.origin.has(key) && value == "", key, "is empty; set a target or remove the key")
	}
	if timeline := k.c.Setup.Restore.Timeline; timeline != 0 || k.c.origin.has("setup.restore.timeline") {
		k.add(timeline < 1 || int64(timeline) > math.MaxUint32, "setup.restore.timeline", "%d: want the number of a timeline, such as 2", timeline)
		k.add(len(r.Run) == 0, "setup.restore.timeline", "needs setup.restore.run")
	}
	accept := k.c.Setup.Restore.AcceptEnd
	k.add(accept != "" && r.AcceptEnd == 0, "setup.restore.acceptEnd", "%q: want the WAL position from the error of the restore, such as 0/5000100", accept)
	restore.Validate(r, func(field, format string, args ...any) {
		key := strings.NewReplacer("walcommand", "walCommand", "acceptend", "acceptEnd").Replace(strings.ToLower(field))
		k.add(true, "setup."+key, format, args...)
	})
}

func (r *Restore) namesRepository() bool {
	return r.Cluster+r.Archive+r.Backup != "" || r.Repository != Repository{}
}

func (c *Config) restoresFromRepository() bool {
	r := &c.Setup.Restore
	return len(r.Run) == 0 && (r.namesRepository() || (c.hasRepository() && r.Time+r.Name != ""))
}

// restores reports whether a new database comes from a backup.
func (c *Config) restores() bool { return len(c.Setup.Restore.Run) > 0 || c.restoresFromRepository() }

func (k *checker) restoreFromRepository() {
	r := &k.c.Setup.Restore
	k.add(len(r.Run) > 0 && r.namesRepository(), "setup.restore.run", "cannot be combined with cluster, repository, archive or backup")
	if !k.c.restoresFromRepository() {
		return
	}
	if r.Repository != (Repository{}) || k.c.origin.has(sourceKey) || !k.c.hasRepository() {
		k.repository(sourceKey, r.Repository)
	}
	err := ha.ValidateClusterName(r.Cluster)
	k.add(r.Cluster != "" && err != nil, "setup.restore.cluster", "%v", err)
	k.add(r.WALCommand != "", "setup.restore.walCommand", "needs setup.restore.run; a repository has its own archive")
	for key, value := range map[string]string{"setup.restore.cluster": r.Cluster, "setup.restore.archive": r.Archive, "setup.restore.backup": r.Backup} {
		k.add(k.c.origin.has(key) && value == "", key, "is empty; set a value or remove the key")
	}
}

// sourceRepository returns the access to the repository of setup.restore.
func (c *Config) sourceRepository() backup.Access {
	r, source := &c.Setup.Restore, c.backups().Own()
	source.Cluster = cmp.Or(r.Cluster, c.Cluster)
	if r.Repository != (Repository{}) {
		source.Key, source.Place = sourceKey, r.Repository.convert()
	}
	return source
}

func (r *Restore) target() repository.Target {
	target := repository.Target{Archive: r.Archive, Backup: r.Backup, Timeline: uint32(r.Timeline)}
	target.Time, _ = restore.ParseTime(r.Time) // validated, or empty
	return target
}

// awaitsRestore reports whether the cluster's database has yet to be restored. Such a member has no
// server to leave running when its manager restarts.
func (m *Member) awaitsRestore(ctx context.Context) bool {
	if s, known := m.node.Cluster(); !m.Config().duringRestore(m.journal).restores() || !known || s.SystemID != "" {
		return false
	}
	o, err := m.engine.Observe(ctx)
	return err == nil && o.Data == ha.DataNone
}

// inheritBeforeStart extends an engine's start hook with inheritValues, so that those values need no restart.
func (m *Member) inheritBeforeStart(store dcs.Store, next func(context.Context, func() error) error) func(context.Context, func() error) error {
	return func(ctx context.Context, start func() error) error {
		if err := m.inheritValues(ctx, store); err != nil {
			return err
		}
		return next(ctx, start)
	}
}

// inheritValues gives a cluster that this member has restored the parameters and rules of its source.
func (m *Member) inheritValues(ctx context.Context, store dcs.Store) error {
	c := m.Config()
	origin, err := restore.ReadOrigin(c.runDir())
	if err != nil || origin.Archive == "" {
		return err
	}
	values, omitted := backup.Inheritable(origin, c.Server.AllowFromCluster)
	if len(omitted) > 0 {
		m.log.Warn("the restored cluster omits these parameters and authentication methods of its source, because server.allowFromCluster lacks them",
			zap.Strings("names", omitted))
	}
	if err := values.Validate(); err != nil { // the data matters more
		m.log.Warn("ignoring the invalid parameters and rules in the restored backup", zap.Error(err))
		values = params.Set{}
	}
	stored, err := params.NewEditor(store, c.Cluster, string(c.Name)).Initialize(ctx, values, "restored from a backup")
	if err != nil {
		return fmt.Errorf("cannot store the parameters of the restored backup: %w", err)
	}
	// If the agent rejects the values, it raises an alarm, and the server starts without them.
	for end := time.Now().Add(10 * time.Second); stored && time.Now().Before(end) && wait.For(ctx, 50*time.Millisecond); {
		if applied, _ := params.Saved(c.parametersFile()); applied.Equal(values) {
			break
		}
	}
	return atomicfile.Remove(filepath.Join(c.runDir(), restore.OriginFile))
}
