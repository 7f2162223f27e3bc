// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// On shared storage, an instance's data directory has nothing of the database. A restore therefore runs its temporary
// server in a directory of its own, and changes only the volumes. The files that describe the restore are stored there
// too, and each member copies them to its data directory.

// ControlCopy is the file in the data directory of an instance on shared storage that begins like pg_control.
const ControlCopy = "gausskit.control"

// sharedFiles are the files that each member copies from the storage. [IDFile] is last, because it marks a complete copy.
var sharedFiles = [...]string{OriginFile, endFile, IDFile} // read-only

// Pool restores a backup to the volumes of a pool. Only Report may be called concurrently.
type Pool struct {
	Job            // its DataDir is that of the temporary server, in [Pool.Dir]
	Dir     string // is created and removed by Restore
	Storage *dssdb.Storage
	// InstanceDir is the member's data directory, and Programs the directory of the server's programs.
	InstanceDir, Programs string
	Fenced                bool // see [dssdb.Options]
}

// Identify copies what identifies the database from the storage to the member's data directory.
func (p *Pool) Identify(state dssdb.State) error {
	own := func(name string) string { return filepath.Join(p.InstanceDir, name) }
	if id, _ := os.ReadFile(own(IDFile)); !bytes.Equal(id, state.Files[IDFile]) { // usually absent
		for _, name := range sharedFiles {
			err := atomicfile.Remove(own(name))
			if text, stored := state.Files[name]; stored {
				err = p.write(own(name), string(text))
			}
			if err != nil {
				return err
			}
		}
	}
	const systemID = 8
	if old, _ := os.ReadFile(own(ControlCopy)); bytes.HasPrefix(old, state.Control[:systemID]) { // an unreadable file is replaced
		return nil
	}
	return p.write(own(ControlCopy), string(state.Control))
}

// Report is like [Job.Report].
func (p *Pool) Report(o *ha.Observation) {
	instance := Job{Restore: p.Job.Restore, DataDir: p.InstanceDir, RunDir: p.RunDir}
	instance.step.Store(p.step.Load())
	instance.Report(o, nil)
}

// Restore replaces a database that has never run with the backup, and leaves all servers stopped.
func (p *Pool) Restore(ctx context.Context) (err error) {
	defer p.step.Store(nil)
	if err := p.Prepare(ctx); err != nil {
		return err
	}
	if err := os.RemoveAll(p.Dir); err != nil {
		return err
	}
	for _, dir := range []string{p.RunDir, p.Dir, p.DataDir} {
		if err := engine.MakeDir(dir, p.Account.Owner); err != nil {
			return err
		}
	}
	defer func() {
		err = errors.Join(err, os.RemoveAll(p.Dir), atomicfile.Remove(filepath.Join(p.RunDir, OriginFile)))
	}()
	p.programs, p.inPieces = p.Programs, p.chosen != nil
	stop, err := p.startStorage(ctx, p.Storage.Start, dssdb.Options{Dir: p.Dir, Fenced: p.Fenced})
	if err != nil {
		return err
	}
	defer stop()
	// No other server can change the state now.
	if state, err := p.Storage.State(); err != nil || !state.Replaceable() {
		return cmp.Or(err, fmt.Errorf("%w: the database on the shared storage has been in use", ha.ErrDataExists))
	}
	p.begin("emptying the volume groups")
	if err := p.storage.Clear(ctx); err != nil {
		return err
	}
	if err = p.Do(ctx, p.replay); err != nil { // a member without setup.restore must not start on what is left
		brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		return errors.Join(err, p.storage.Clear(brief))
	}
	return nil
}

func (p *Pool) replay(ctx context.Context) error {
	if err := p.write(filepath.Join(p.DataDir, "pg_hba.conf"), "local all all reject\n"); err != nil {
		return err
	}
	server := scratchGauss{&p.Job}
	plan, err := server.configure(ctx, nil)
	if err != nil {
		return err
	}
	if err := p.Recover(ctx, server.server(), plan); err != nil {
		return err
	}
	var files []string
	for _, name := range sharedFiles {
		if found, _ := engine.Exists(filepath.Join(p.DataDir, name)); found || name != OriginFile { // only a repository's backups have it
			files = append(files, filepath.Join(p.DataDir, name))
		}
	}
	return p.storage.Finish(ctx, files...)
}

// startStorage starts the dssserver for the tool and the temporary server. It completes the options.
func (j *Job) startStorage(
	ctx context.Context, start func(context.Context, dssdb.Options) (*dssdb.Server, error), o dssdb.Options,
) (stop func(), err error) {
	j.begin("starting a temporary dssserver")
	o.Programs, o.Account = j.programs, j.Account
	if o.Log, _, err = engine.OpenLog(j.logFile(), j.Account.Owner); err != nil {
		return nil, err
	}
	if j.storage, err = start(ctx, o); err != nil {
		return nil, errors.Join(err, o.Log.Close())
	}
	environment := j.Environment
	j.Environment = slices.Concat(environment, j.storage.Environment())
	return func() {
		j.storage.Stop()
		j.Environment = environment
		_ = o.Log.Close() // only the server has written to it
	}, nil
}

// adoptStorage continues after the tool has filled the volumes.
func (j *Job) adoptStorage(ctx context.Context) error {
	if j.storage == nil {
		return nil
	}
	state, err := j.storage.State()
	if err != nil || state.Control == nil {
		return cmp.Or(err, fmt.Errorf("%s succeeded, but did not put a database in the volume group %s", j.Run[0], j.storage.Data))
	}
	if err := j.storage.Begin(ctx); err != nil {
		return err
	}
	if err := j.write(filepath.Join(j.DataDir, ControlCopy), string(state.Control)); err != nil {
		return err
	}
	if j.inBackup, err = j.storage.WALFiles(); err != nil {
		return err
	}
	// The tool has created the links, with the source's paths.
	file := filepath.Join(j.DataDir, tablespaceMap)
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for line := range strings.Lines(string(text)) {
		if _, location, _ := strings.Cut(strings.TrimSpace(line), " "); !strings.HasPrefix(location, j.storage.Data+"/") {
			return fmt.Errorf("the backup has a tablespace in %s, so the data volume group needs that name instead of %s", location, j.storage.Data)
		}
	}
	return atomicfile.Remove(file)
}

// addStorageSettings completes the configuration of a temporary server on shared storage.
func (j *Job) addStorageSettings(settings map[string]string) {
	if j.storage == nil {
		return
	}
	maps.Copy(settings, j.storage.Settings())
	// The defaults would keep dozens of segments.
	maps.Copy(settings, map[string]string{"wal_file_init_num": "0", "wal_keep_segments": "2", "checkpoint_segments": "1"})
	if j.scratch == "" {
		delete(settings, "fsync")
	}
}
