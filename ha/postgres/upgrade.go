// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file converts a primary's data to a new major version. Package ha/upgrade decides when.

// upgradeBinaries returns the programs in Config.UpgradeBinDir if they have the given major version.
func (p *programs) upgradeBinaries(ctx context.Context, major int) (Binaries, error) {
	b, err := binariesIn(ctx, p.cfg.UpgradeBinDir, p.cfg)
	if err == nil && b.Major != major {
		err = fmt.Errorf("%s contains PostgreSQL %d", b.Dir, b.Major)
	}
	return b, err
}

// BinDirFor returns the directory of the programs that match the data in cfg.DataDir. After a major
// upgrade, that is cfg.UpgradeBinDir rather than cfg.BinDir.
func BinDirFor(ctx context.Context, cfg Config) (string, error) {
	major, _ := pgdata.MajorOf(cfg.DataDir) // 0 if the data is absent or unreadable; any version then matches
	if cfg.UpgradeBinDir != "" {
		if b, err := (&programs{cfg: &cfg}).upgradeBinaries(ctx, major); err == nil {
			return b.Dir, nil
		}
	}
	if cfg.BinDir != "" {
		return cfg.BinDir, nil
	}
	b, err := findBinaries(ctx, major, &cfg)
	return b.Dir, err
}

// newer returns the programs of a newer major version, set up to work on pgdata.NewDir. It accepts
// only programs that a restarted manager would find again.
func (p *programs) newer(ctx context.Context, major int) (*programs, error) {
	if major <= p.dataMajor() {
		return nil, fmt.Errorf("version %d is not newer than the database's version, %d", major, p.dataMajor())
	}
	cfg := *p.cfg
	cfg.DataDir = p.dir.Path(pgdata.NewDir)
	next := &programs{cfg: &cfg, dir: p.dir.At(cfg.DataDir), log: zap.NewNop(), home: p.home}
	next.installed.Store(p.installed.Load())
	err := next.matchData(ctx, major)
	switch {
	case !errors.Is(err, ErrVersion):
		return next, err
	case cfg.UpgradeBinDir != "":
		_, err = p.upgradeBinaries(ctx, major)
		return nil, fmt.Errorf("server.upgradePrograms does not name the programs of PostgreSQL %d: %w", major, err)
	}
	return nil, fmt.Errorf("cannot find PostgreSQL %d; if it is installed, set server.upgradePrograms to its bin directory and restart the manager", major)
}

// Convert stops a primary's server and builds a database of a newer major version from its data, with
// "pg_upgrade --link". Subscriptions keep their state. It fails if anything writes to the data after
// the shutdown.
//
// Call [Engine.PrepareUpgrade] first. Once the server has stopped, the engine
// refuses to start it and reports its data as unknown, even after an error or a restart of the
// manager, until [Engine.FinishUpgrade] or [Engine.DiscardUpgrade] is called.
func (e *Engine) Convert(ctx context.Context, major int) error {
	next, err := e.programs.newer(ctx, major)
	if err != nil {
		return err
	}
	v := ha.Conversion{FromMajor: e.programs.dataMajor(), ToMajor: major}
	err = e.do(ctx, "stop", func(ctx context.Context) error {
		e.relations.listRelations(ctx)
		e.slots.stop()
		if err := e.launcher.stopAndArchive(ctx); err != nil {
			return err
		}
		c, err := e.control.Read(ctx)
		if err != nil {
			return err
		}
		if c.State != pgdata.StateShutDown {
			return fmt.Errorf("the server did not shut down cleanly as a primary: its state is %q", c.State)
		}
		v.From = c.SystemID
		v.Timeline = c.Timeline
		v.Checkpoint = c.Checkpoint
		return e.dir.RecordConversion(v)
	})
	if err != nil {
		return err
	}
	if v.To, err = e.upgrader.buildNewDatabase(ctx, next, v); err != nil {
		return err
	}
	for _, name := range []string{pgconf.MainFile, pgconf.AutoFile, "pg_hba.conf", "pg_ident.conf", "postmaster.opts", "pg_upgrade_output.d"} {
		if err := os.RemoveAll(next.dir.Path(name)); err != nil { // each member keeps its own configuration
			return err
		}
	}
	if err := atomicfile.SyncDir(next.cfg.DataDir); err != nil {
		return err
	}
	if err := e.dir.WriteBundle(v); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(e.dir.Path(pgdata.UpgradeDir)); err != nil {
		return err
	}
	return e.dir.RecordConversion(v)
}

// buildNewDatabase converts the stopped database, and returns the new system identifier.
func (ug *upgrader) buildNewDatabase(ctx context.Context, next *programs, v ha.Conversion) (string, error) {
	stopped, err := ug.recordStopped(ctx, v)
	if err != nil {
		return "", err
	}
	subscriber, tables, err := ug.readFinalState(ctx)
	if err != nil {
		return "", err
	}
	if _, err := ug.runPgUpgrade(ctx, next, "--old-port="+strconv.Itoa(ug.upgradePort())); err != nil {
		return "", err
	}
	if err := ug.dir.CheckAllLinked(tables, v.ToMajor); err != nil {
		return "", err
	}
	if !subscriber.empty() {
		if err := ug.withTemporaryServer(ctx, next, "", func(in inDatabase) error { return subscriber.restore(ctx, in) }); err != nil {
			return "", err
		}
	}
	systemID, err := next.continueTimeline(ctx, v.Timeline)
	if err != nil {
		return "", err
	}
	return systemID, ug.checkUnchanged(ctx, v, stopped)
}

// continueTimeline moves a database that pg_upgrade has left on timeline 1 to the old database's
// timeline, and returns its system identifier. The cluster's records then stay valid, and no name in
// the WAL archive is used twice.
func (p *programs) continueTimeline(ctx context.Context, timeline uint32) (string, error) {
	c, err := p.controlData(ctx)
	if err != nil {
		return "", err
	}
	if _, err := p.run(ctx, "pg_resetwal", nil, "-l", c.WALName(timeline, c.Checkpoint), "-D", p.cfg.DataDir); err != nil {
		return "", err
	}
	// pg_resetwal records wal_level = minimal, with which no standby starts. Running the server corrects
	// that.
	_, err = p.run(ctx, "postgres", nil, "--single", "-b", "-D", p.cfg.DataDir, fallbackDatabase)
	return c.SystemID, err
}

// runPgUpgrade returns the warnings of a successful run.
func (ug *upgrader) runPgUpgrade(ctx context.Context, next *programs, args ...string) (warnings []string, err error) {
	const maxJobs = 8
	dir := ug.dir.Path(pgdata.UpgradeDir)
	args = append(args, "--link", "--username="+ug.cfg.Superuser, "--socketdir="+ug.cfg.RunDir, "--jobs="+strconv.Itoa(min(runtime.NumCPU(), maxJobs)),
		"--old-options="+ug.programs.quietOptions(), "--new-options="+next.quietOptions(),
		"--old-bindir="+ug.programs.bin().Dir, "--old-datadir="+ug.cfg.DataDir,
		"--new-bindir="+next.bin().Dir, "--new-datadir="+next.cfg.DataDir, "--new-port="+strconv.Itoa(ug.upgradePort()))
	// pg_upgrade rejects a remote PGHOST, which an archive command may need.
	env := append(next.environment(), "PGHOST=", "PGOPTIONS="+formatOptions(withoutTimeouts(ug.programs.bin().Major)))
	out, err := command.Cmd{Path: filepath.Join(next.bin().Dir, "pg_upgrade"), Args: args, Dir: dir, Env: env, User: ug.dir.User}.Run(ctx)
	exit, failed := errors.AsType[*command.ExitError](err)
	if !failed {
		return upgradeWarnings(string(out.Stdout)), err
	}
	return nil, ug.upgradeFailure(exit.Code, out)
}

// Conversion returns the conversion that is waiting to be finished or discarded, or nil.
func (e *Engine) Conversion() (*ha.Conversion, error) { return e.dir.Conversion() }

// observeConversion describes a member whose data is being converted. It reports no usable data, so
// the member is neither started nor elected.
func (mo *monitor) observeConversion() ha.Observation {
	o := ha.Observation{Problem: pgdata.ErrConverting.Error(), ProblemCode: cause.Converting}
	if v, _ := mo.dir.Conversion(); v != nil {
		o.Timeline, o.LSN = v.Timeline, v.Checkpoint
	}
	return o
}

// FinishUpgrade replaces the old database with the converted one, which cannot be undone. It does
// nothing if there is no conversion.
func (e *Engine) FinishUpgrade(ctx context.Context) error {
	return e.do(ctx, "finish the upgrade of", func(ctx context.Context) error {
		v, err := e.dir.Conversion()
		if v == nil {
			return err
		}
		return e.upgrader.finishConversion(ctx, e.gate.JudgeUpgrade(false, true).Permit, *v) // the caller has committed the upgrade
	})
}

func (ug *upgrader) finishConversion(ctx context.Context, permit custody.Permit, v ha.Conversion) error {
	if v.To == "" {
		return errors.New("the new database is incomplete")
	}
	if err := ug.programs.matchData(ctx, v.ToMajor); err != nil {
		return err
	}
	if err := ug.dir.FinishConversion(permit, v, ug.relations.own); err != nil {
		return err
	}
	ug.relations.forget()
	return nil
}

// DiscardUpgrade removes the temporary files and servers of an upgrade. If there is an unfinished
// conversion, it makes the old database usable again.
func (e *Engine) DiscardUpgrade(ctx context.Context) error {
	dir := e.dir.Path(pgdata.UpgradeDir)
	if exists, _ := engine.Exists(dir); !exists && !e.dir.Converting() {
		return nil
	}
	return e.do(ctx, "discard the upgrade of", func(ctx context.Context) error {
		v, err := e.dir.Conversion()
		if err != nil {
			return err
		}
		// The children of pg_upgrade outlive a manager that was killed.
		err = signalUntilGone(ctx, dir, []string{"pg_upgrade", "pg_ctl", "pg_resetwal"}, func(pid int) error { return postmaster.Signal(pid, syscall.SIGKILL) })
		if err = errors.Join(err, stopTemporaryServer(ctx, &pgdata.Dir{DataDir: e.dir.Path(pgdata.NewDir)})); err != nil {
			return err
		}
		if v == nil {
			return os.RemoveAll(dir)
		}
		if err := stopTemporaryServer(ctx, e.dir); err != nil {
			return err
		}
		return e.dir.DiscardConversion(*v)
	})
}

// stopTemporaryServer shuts down a server that an upgrade has started. The shutdown is clean, because
// crash recovery would empty the unlogged tables.
func stopTemporaryServer(ctx context.Context, dir *pgdata.Dir) error {
	return signalUntilGone(ctx, dir.DataDir, serverPrograms(), func(pid int) error {
		if file, err := dir.ReadPidFile(); err != nil || file.PID != pid {
			return nil
		}
		return postmaster.Signal(pid, syscall.SIGINT)
	})
}

// signalUntilGone calls signal for each process of the given programs that works in dir, until no such
// process is left.
func signalUntilGone(ctx context.Context, dir string, programs []string, signal func(pid int) error) error {
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return engine.Poll(ctx, 50*time.Millisecond, "the upgrade's programs to exit", func() (bool, error) {
		pids, err := postmaster.ProcessesIn(info, programs...)
		if errors.Is(err, postmaster.ErrUnseen) {
			err = nil // the upgrade's programs run as the server's user, whose processes are visible
		}
		for _, pid := range pids {
			err = errors.Join(err, signal(pid))
		}
		return len(pids) == 0, err
	})
}

// Analyze collects the planner statistics that pg_upgrade has not carried over.
func (e *Engine) Analyze(ctx context.Context) error {
	const keepsStatistics = 18
	major := e.programs.bin().Major
	args := []string{"--all", "--analyze-in-stages", "--host=" + e.cfg.RunDir, "--port=" + strconv.Itoa(e.cfg.Port), "--username=" + e.cfg.Superuser}
	if major >= keepsStatistics {
		args = append(args, "--missing-stats-only")
	}
	options := "PGOPTIONS=" + formatOptions(sessionSettings(applicationName, major, true))
	out, err := command.Cmd{
		Path: filepath.Join(e.programs.bin().Dir, "vacuumdb"),
		Args: args,
		Env:  append(e.programs.environment(), options),
		User: e.dir.User,
	}.Run(ctx)
	if err != nil {
		return fmt.Errorf("%w: %s", err, pgdata.FailureLines(string(out.Stderr)))
	}
	return nil
}
