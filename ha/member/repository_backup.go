// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// The arguments of [Config.RunBackup] for backupRepository.
const (
	fullBackup        = "--type=full"
	incrementalBackup = "--type=incr"
	startOver         = "--start-over"  // takes a full backup although the repository lacks the cluster's last one
	takeOver          = "--take-over"   // takes a full backup although other hosts own the archive
	dropFuture        = "--drop-future" // takes a full backup, and deletes those that are dated in the future
)

var errArchivingOff = errors.New("the server does not archive WAL yet; reload every member, and run gausskit restart --pending --primary")

// repositoryBackups takes the local database's backups in backupRepository.
type repositoryBackups struct {
	name              ha.MemberID
	full, incremental string            // the schedules
	parameters        map[string]string // server.parameters
	parametersFile    string
	recordsFile       string
	access            repositoryAccess
	host              localHost
	sql               sqlClient
	status            statusReader
	supervisor        backupSupervisor
}

func (c *Config) repositoryBackups() *repositoryBackups {
	return &repositoryBackups{
		name: c.Name, full: c.BackupRepository.Full, incremental: c.BackupRepository.Incremental,
		parameters: c.Server.Parameters, parametersFile: c.parametersFile(), recordsFile: c.recordsFile(),
		access: c.ownRepository(), host: c.host(), sql: c.sqlClient(), status: c.statusReader(), supervisor: c.backupSupervisor(),
	}
}

// openArchive is the local database's archive in backupRepository.
type openArchive struct {
	repository.Archive
	exists  bool
	local   *repositoryBackups
	setup   repository.Setup
	catalog repository.Catalog
}

// readArchive reads the repository's catalog. The archive itself may be absent or unreadable.
func (b *repositoryBackups) readArchive(ctx context.Context) (*openArchive, error) {
	s, err := b.access.open(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.CheckRelease(ctx, s.ServerMajor(ctx)); err != nil {
		return nil, err
	}
	name, err := s.Archive()
	if err != nil {
		return nil, err
	}
	a := &openArchive{Archive: repository.Archive{Name: name}, local: b, setup: s}
	return a, inRepository(s, a.refresh(ctx))
}

func (a *openArchive) refresh(ctx context.Context) error {
	all, err := a.setup.Tool().List(ctx)
	if err != nil {
		return err
	}
	a.catalog = all
	a.Archive, a.exists = all.Find(a.Name)
	return nil
}

// recorded returns the cluster's results together with this host's, which the cluster learns only after a delay.
func (b *repositoryBackups) recorded(cluster ha.Backups) ha.Backups {
	return newerBackups(b.host.backupRecords(engine.Account{}).Read(), cluster, time.Now())
}

// ensure creates the archive if it is missing, and records it in the primary's data directory with the cluster's values.
func (a *openArchive) ensure(ctx context.Context) error {
	b := a.local
	if !a.exists {
		former, _ := restore.ReadOrigin(b.host.dataDir) // a damaged file proves no descent
		predecessors := []string{former.Archive}
		if _, saved := readSavedRecords(ctx, b.recordsFile); saved.Identity.GivenUp != "" {
			predecessors = append(predecessors, saved.Identity.GivenUp)
		}
		err := a.catalog.Admit(predecessors...)
		if err == nil {
			err = a.setup.Tool().Create(ctx, a.Name)
		}
		a.exists = err == nil
		if err != nil {
			return inRepository(a.setup, err)
		}
	}
	account, err := b.host.account()
	if err == nil {
		err = a.permit()
	}
	if err != nil {
		return err
	}
	if !b.sql.runsAsPrimary(ctx) { // the data directory may be about to be replaced
		return errors.New("the server no longer runs as the primary")
	}
	origin, _ := b.backupOrigin()
	origin.Archive = a.Name
	return privilege.In(b.host.dataDir, account.Owner, func() error { return origin.Write(b.host.dataDir, account.Owner) })
}

// backupOrigin returns the values that a restore takes from a backup, and a digest of them and of the tablespaces.
func (b *repositoryBackups) backupOrigin() (o restore.Origin, digest string) {
	cluster, _ := params.Saved(b.parametersFile) // the running member logs the error, and writes the file again
	own := params.Set{Parameters: map[string]string{}}
	for _, name := range restore.ReplayParameters() {
		if value, set := b.parameters[name]; set {
			own.Parameters[name] = value
		}
	}
	all := cluster.Under(own)
	text := fmt.Appendf(nil, "%q %q", all.Parameters, all.Access)
	tablespaces, _ := os.ReadDir(filepath.Join(b.host.dataDir, "pg_tblspc")) // the backup reports an error
	for _, entry := range tablespaces {
		text = fmt.Appendf(text, " %s", entry.Name())
	}
	return restore.Origin{Parameters: all.Parameters, Access: all.Access}, fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// needs checks that the server archives to the repository, and returns what decides the next backup.
func (a *openArchive) needs(ctx context.Context) (n repository.Needs, err error) {
	b, version := a.local, "pg_catalog.current_setting('server_version_num')::int / 10000"
	if b.host.gauss {
		version = "pg_catalog.working_version_num()"
	}
	answer, err := b.sql.query(ctx, "SELECT "+version+", pg_catalog.current_setting('archive_mode'), pg_catalog.string_agg(setting, '') "+
		"FROM pg_catalog.pg_settings WHERE name IN ('archive_command', 'archive_library', 'archive_dest')")
	fields := strings.SplitN(answer, "|", 3)
	switch {
	case err != nil || len(fields) < 3:
		return n, fmt.Errorf("cannot query the server's archive parameters: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	case a.setup.Storage != nil: // the manager archives
	case fields[1] == off:
		return n, errArchivingOff
	case fields[2] != a.setup.Parameters()["archive_command"]:
		return n, errors.New("the server does not archive to backupRepository; " +
			"remove the archive parameters that ALTER SYSTEM or postgresql.conf sets, and reload the member")
	}
	n = repository.Needs{Full: scheduleOf(b.full, "@weekly"), Incremental: scheduleOf(b.incremental, "@daily"), Discarded: a.setup.Discarded()}
	_, n.Note.Digest = b.backupOrigin()
	n.Note.Days = a.setup.Days
	n.Note.Version, err = strconv.Atoi(fields[0])
	return n, err
}

// backUp takes a backup. The caller must hold the lock of the repository.
func (a *openArchive) backUp(ctx context.Context, out io.Writer, full bool, note repository.Note) error {
	b := a.local
	local, err := b.host.backupServer(ctx)
	if err != nil {
		return err
	}
	databases := func(ctx context.Context) []string {
		rows, _ := b.sql.query(ctx, "SELECT oid, dattablespace FROM pg_catalog.pg_database") // the role is confirmed afterwards
		return strings.Fields(rows)
	}
	return b.supervisor.run(ctx, local, out, func(ctx context.Context) (string, error) {
		// pgBackRest refuses a primary whose control file has the timeline from before its promotion.
		if !b.host.gauss {
			_, _ = b.sql.query(ctx, "CHECKPOINT") // after a timeout, the checkpoint continues, and the tool reports a failure
		}
		before := databases(ctx)
		err := a.setup.Tool().Backup(ctx, a.Name, full, note, out)
		// The replay of a database's file copy can give wrong rows if the copy was made during the backup.
		if err == nil && slices.ContainsFunc(databases(ctx), func(row string) bool { return !slices.Contains(before, row) }) {
			fmt.Fprintln(out, "taking another backup, because a database was created or moved during this one")
			err = a.setup.Tool().Backup(ctx, a.Name, false, note, out)
		}
		if err != nil {
			return "", inRepository(a.setup, err)
		}
		place, err := a.findNewBackup(ctx)
		if err == nil && a.setup.Storage != nil { // as the server does for other backups, wait for the archive
			_, err = a.shipWAL(ctx, repository.Shipment{})
		}
		return place, err
	})
}

// findNewBackup reads the archive again after a backup, and returns where that backup is.
func (a *openArchive) findNewBackup(ctx context.Context) (string, error) {
	before := a.Latest().Label
	err := a.refresh(ctx)
	if err := cmp.Or(err, a.Err); err != nil {
		return "", inRepository(a.setup, err)
	}
	label := a.Latest().Label
	if label == "" || label == before {
		return "", inRepository(a.setup, errors.New("the tool has reported a backup, but does not list it"))
	}
	return a.setup.Place(a.Name, label), nil
}

// noteDamage records the damage of the newest backup like a failed verification, which raises the alarm.
func (a *openArchive) noteDamage(ctx context.Context, damage error) error {
	account, err := a.local.host.account()
	if err != nil {
		return err
	}
	return a.local.host.backupRecords(account).NoteUnusable(ctx, damage)
}

// lock waits until no other process of this host changes the repository.
func (b *repositoryBackups) lock(ctx context.Context, out io.Writer) (io.Closer, error) {
	account, err := b.host.account()
	if err != nil {
		return nil, err
	}
	var f *os.File
	err = privilege.In(b.host.runDir, account.Owner, func() (err error) {
		f, _, err = engine.OpenLog(filepath.Join(b.host.runDir, "backup.lock"), account.Owner)
		return err
	})
	if err != nil {
		return nil, err
	}
	if filelock.Try(f) == nil {
		return f, nil
	}
	fmt.Fprintln(out, "waiting for the backup or the check of the repository that is running on this host")
	if err := filelock.Wait(ctx, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// removeStaged frees the space that a killed backup or restore has used on its way to or from a bucket.
func (b *repositoryBackups) removeStaged(ctx context.Context) error {
	if left := (repository.Setup{Staging: b.access.staging}); !left.HasStaged() {
		return nil
	}
	lock, err := b.lock(ctx, io.Discard)
	if err != nil {
		return err
	}
	defer lock.Close()
	s, err := b.access.open(ctx)
	if err != nil {
		return err
	}
	return s.RemoveStaged(ctx)
}

// take implements [Config.RunBackup] for backupRepository.
func (b *repositoryBackups) take(ctx context.Context, out io.Writer, args []string) error {
	known := []string{fullBackup, incrementalBackup, startOver, takeOver, dropFuture}
	if slices.ContainsFunc(args, func(arg string) bool { return !slices.Contains(known, arg) }) {
		return b.host.origin.problem(repositoryKey, "the backup tool takes no arguments; for a full backup, run gausskit backup --full")
	}
	if !b.sql.runsAsPrimary(ctx) {
		return refusal{fmt.Errorf("member: backup: the server of %s does not respond as the primary; "+
			"take the backup on the primary's host, as root or the server's user", b.name)}
	}
	lock, err := b.lock(ctx, out)
	if err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	defer lock.Close()
	status, _ := b.status.read(ctx) // a backup must also work without the store
	recorded := b.recorded(status.Backups)
	a, err := b.readArchive(ctx)
	if err != nil {
		return err
	}
	if err := a.admit(ctx, out, recorded, args); err != nil {
		return err
	}
	owners := a.NextOwners(a.setup.Member, &status)
	needs, err := a.needs(ctx)
	if err := cmp.Or(a.ensure(ctx), err); err != nil {
		return err
	}
	_, full := a.Due(needs, time.Now())
	full = full || slices.ContainsFunc(args, func(arg string) bool { return arg != incrementalBackup })
	if err := a.backUp(ctx, out, full, needs.Note); err != nil {
		return err
	}
	if err := a.setOwners(ctx, owners); err != nil {
		fmt.Fprintf(out, "warning: %v\n", err) // the manager tries again
	}
	if damage := a.setup.Damage(ctx, a.Archive); damage != nil {
		return errors.Join(failure{fmt.Errorf("member: backup: %w; repair the primary's data, and take another backup", damage)}, a.noteDamage(ctx, damage))
	}
	if slices.Contains(args, dropFuture) {
		return a.dropFuture(ctx, out)
	}
	return nil
}

// admit refuses a backup to an archive that is absent, damaged or not the member's, unless the arguments provide for that.
func (a *openArchive) admit(ctx context.Context, out io.Writer, recorded ha.Backups, args []string) error {
	if !a.IsOwnedBy(a.setup.Member) && !slices.Contains(args, takeOver) {
		return refusal{a.notOwned()}
	}
	err := a.checkPresent(ctx, recorded)
	if errors.Is(err, errLostFiles) || errors.Is(err, repository.ErrAbsent) {
		if !slices.Contains(args, startOver) {
			return refusal{err}
		}
		err = a.repair(ctx, out)
	}
	switch {
	case err != nil || a.IsOwnedBy(a.setup.Member):
		return err
	case !slices.Contains(args, takeOver): // the repair has revealed the owners
		return refusal{a.notOwned()}
	}
	fmt.Fprintf(out, "taking the archive over from %s\n", strings.Join(a.Owners, ", "))
	return a.setOwners(ctx, a.setup.Member.Addresses())
}

// restoreNewest completes the restore of a verification with the commands for the newest usable backup.
func (a *openArchive) restoreNewest(ctx context.Context, r ha.Restore, scratchDir string) (ha.Restore, error) {
	if len(a.Backups) == 0 {
		return r, inRepository(a.setup, errors.New("it has no backup of this database yet"))
	}
	if err := a.setup.Tool().ReadWAL(ctx, &a.Archive); err != nil {
		return r, inRepository(a.setup, err)
	}
	_, b, err := repository.Catalog{a.Archive}.Choose(repository.Target{})
	if err != nil {
		return r, inRepository(a.setup, err)
	}
	if err := restore.CheckRoom(scratchDir, uint64(b.Size)); err != nil {
		return r, err
	}
	r.Run, r.WALCommand, r.Env, err = a.setup.Tool().Restore(ctx, a.Name, b.Label)
	return r, inRepository(a.setup, err)
}
