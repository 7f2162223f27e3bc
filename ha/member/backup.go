// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/backup/restore"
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
		tool := map[EngineKind]string{PostgreSQL: "pgbackrest", OpenGauss: "gs_probackup"}[c.Engine]
		out.Run, out.Choose = []string{tool}, c.repositoryRestore().choose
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

// RunBackup runs the program in [Config].Backup on this host, as the server's user, and copies its
// output to out. The args are appended to the configured arguments. PGHOST, PGPORT, PGUSER and PGDATA
// refer to this member's server, whatever its role. The member's status then shows the time of the backup.
//
// On a primary, RunBackup checks that the member has not been replaced. If it cannot confirm that, the error
// matches [ha.ErrRefused] before the program has run, and [ha.ErrFailed] afterward. It also refuses on a
// member whose rejoin is held.
//
// In a restored cluster, RunBackup refuses a command that lacks the restore ID, because such a
// command may have been copied from the source cluster and would write to that cluster's backups.
//
// With [Config].BackupRepository, RunBackup works only on the primary. It takes an incremental backup, unless a
// full one is due or the argument is --type=full. If that backup has damaged pages, the error matches [ha.ErrFailed].
// If the repository lacks the cluster's last backup, RunBackup refuses unless an argument is --start-over, and if other hosts
// own the archive, unless one is --take-over. With --drop-future, it deletes the backups that are dated in the future.
func (c *Config) RunBackup(ctx context.Context, out io.Writer, args ...string) error {
	if !c.hasRepository() {
		return c.programBackup().take(ctx, out, args)
	}
	var clock clocks.Verdict
	if source, err := c.clockSource(); err == nil { // the connection to the store reports the same error
		clock = source.compareOnce(ctx, c.statusReader())
	}
	if clock.State == clocks.Wrong || (clock.Contradicted() && slices.Contains(args, dropFuture)) {
		return refusal{fmt.Errorf("member: backup: %v, and a restore chooses a backup by its date; correct the clock", clock)}
	}
	return c.repositoryBackups().take(ctx, out, args)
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
