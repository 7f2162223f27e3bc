// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/othermanager"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// SharedConfig describes one member's instance in a cluster on shared storage with DSS and DMS. The
// directories, the DSS files and the instance itself (gs_initdb) must already exist; package
// respool plans their creation.
type SharedConfig struct {
	// Config describes the database instance. Peers, DCF and InitOptions are not used. The engine changes
	// postgresql.conf and pg_hba.conf only for Parameters, Listen, Access, OtherCluster and audit_directory. The server's Unix socket is created in RunDir
	// unless that file sets another directory.
	Config Config
	// DSS runs dsscmd for the member's dssserver; Path and Home are required. dssserver must be in
	// the same directory as dsscmd.
	DSS dss.Cmd
	// Instance is the INST_ID of the dssserver and the ss_instance_id of the database.
	Instance int
	// Unfenced states that the volumes are plain files, which do not support host registration. The
	// engine then neither registers nor fences hosts. See ha.Config.Fencer.
	Unfenced bool
	// CertFile, if set, is a PEM file of mode 0600 with a certificate and its key. The server then offers TLS to clients,
	// whatever postgresql.conf says, and reads the file for each connection. DMS and DSS stay unencrypted.
	CertFile string
	// SystemID returns the system identifier of the database on the storage. Default: read
	// pg_control from the data volume group, without a server. The default is always used if the
	// cluster is one of a pair (ss_disaster_mode).
	SystemID func() (uint64, error)
}

// SharedEngine runs the two servers of a member on shared storage: dssserver, and then gaussdb. It
// implements ha.Engine for ha.ArbitrationStorage. Both servers read the member list and the current
// primary from CM's agent socket, so serve that socket with package ha/cmagent before starting the
// node. Create a SharedEngine with NewShared. It is safe for concurrent use.
type SharedEngine struct {
	cfg   SharedConfig
	db    *Engine // provides the instance's programs, processes and sessions
	dss   postmaster.Child
	home  os.FileInfo // the DSS home directory
	agent othermanager.AgentWatch

	stored func() (storedControl, error) // calls readStored; replaced for simulated storage, which has no DSS volumes
}

var (
	_ ha.Engine          = (*SharedEngine)(nil)
	_ ha.StorageFollower = (*SharedEngine)(nil)
	_ ha.Claimer         = (*SharedEngine)(nil)
	_ ha.Notifier        = (*SharedEngine)(nil)
	_ ha.RestartChecker  = (*SharedEngine)(nil)
)

// errShared is returned by operations that would move or copy data.
var errShared = errors.New("opengauss: all members share one database; there is nothing to follow or to copy")

const (
	dssProgram = "dssserver"
	dssPIDFile = "process/dss.process"
)

// NewShared validates the configuration and reports all problems at once, including an Instance
// that contradicts dss_inst.ini or postgresql.conf. It does not touch the data or the servers.
func NewShared(cfg SharedConfig) (*SharedEngine, error) {
	if err := posix.Require(); err != nil {
		return nil, fmt.Errorf("opengauss: cannot manage a server: %w", err)
	}
	list := []error{cfg.DSS.Validate()}
	if cfg.Instance < 0 || cfg.Instance >= ha.MaxInstances {
		list = append(list, fmt.Errorf("opengauss: Instance %d: want 0 to %d", cfg.Instance, ha.MaxInstances-1))
	}
	if cfg.Config.DCF || len(cfg.Config.Peers) > 0 {
		list = append(list, errors.New("opengauss: DCF and Peers cannot be used with shared storage"))
	}
	var home os.FileInfo
	if list[0] == nil {
		var err error
		if home, err = os.Stat(cfg.DSS.Home); err != nil {
			list = append(list, fmt.Errorf("opengauss: DSS_HOME: %w", err))
		} else {
			list = append(list, cfg.checkInstance())
		}
	}
	db, err := New(cfg.Config)
	if err := errors.Join(append(list, err)...); err != nil {
		if db != nil {
			err = errors.Join(err, db.Close())
		}
		return nil, err
	}
	db.shared = &sharedMode{listen: cfg.Config.Listen}
	e := &SharedEngine{cfg: cfg, db: db, home: home}
	if cfg.SystemID == nil {
		e.cfg.SystemID = e.readSystemID
	}
	db.shared.systemID = e.cfg.SystemID
	e.stored = e.readStored
	if db.shared.dual, err = e.dualParameters(); err != nil {
		return nil, errors.Join(fmt.Errorf("opengauss: OtherCluster: %w", err), db.Close())
	}
	return e, nil
}

// dssPID returns the PID of this member's dssserver, or 0 if it is not running. A zombie counts as
// not running.
func (e *SharedEngine) dssPID() (int, error) {
	_, _ = e.dss.Reap(dssProgram) // the code that started dssserver handles its exit status
	text, err := os.ReadFile(filepath.Join(e.cfg.DSS.Home, dssPIDFile))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return 0, err
	}
	pid, err := strconv.Atoi(strings.Trim(string(text), " \x00\r\n\t"))
	if err == nil && (postmaster.WorksIn(pid, e.home, dssProgram) || postmaster.StartedFor(pid, e.home, dssProgram)) { // CM starts it elsewhere
		return pid, nil
	}
	pids, err := postmaster.ProcessesIn(e.home, dssProgram) // a process that has not written its pid file yet
	if err != nil || len(pids) == 0 {
		return 0, err
	}
	return pids[0], nil
}

// Observe queries the database, and checks whether this host is registered at the storage.
func (e *SharedEngine) Observe(ctx context.Context) (o ha.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	if o.Data, err = e.db.dataState(); err != nil {
		return o, e.db.failed("observe", err)
	}
	o.Storage = &ha.Attachment{Instance: e.cfg.Instance, CannotFence: e.cfg.Unfenced}
	var problems []string
	note := func(what string, err error) {
		if err != nil {
			problems = append(problems, what+": "+err.Error())
		}
	}
	srv, err := gsproc.Find(e.db.cfg.DataDir)
	if err != nil {
		return o, e.db.failed("observe", err)
	}
	if !srv.Runs() { // the file names the storage, without which no start would be requested
		note("cannot restore postgresql.conf", e.db.restoreConf())
	}
	dual, err := e.dualMode()
	note("cannot determine the dual-cluster mode", err)
	o.Storage.Dual = dual != dualNone
	e.db.noteExit()
	storage, err := e.dssPID()
	if err != nil {
		return o, e.db.failed("observe", err)
	}
	o.Running = srv.Runs() && storage != 0
	e.db.crashes.Report(&o) // starts are not delayed, because a server also exits when another member's failure ends its reform
	defer e.db.monitor.memory.report(srv.PID, &o)
	note("cannot identify the database on the storage", e.observeStorage(&o))
	if !e.cfg.Unfenced {
		r, err := e.dsscmd().Registration(ctx, e.cfg.Instance)
		note("cannot determine whether this host may write", err)
		o.Storage.Fenced = err == nil && r.State == dss.RegNone
	}
	e.observeAgent(ctx, &o)
	if srv.PID != 0 {
		s, spoke, err := e.ask(ctx)
		o.Answers = spoke
		if err == nil {
			o.Role, o.Writable = s.Role, s.Role == ha.RolePrimary && s.State == StateNormal
			o.Streaming = s.Role == ha.RoleStandby && s.State == StateNormal // it reads the primary's pages, so it is never behind
			e.db.seen.keep(srv.PID, o)
			e.addInspection(srv.PID, &o)
			e.observeRestart(ctx, srv.PID, &o)
			e.addRecoveryTime(ctx, srv.PID, &o)
		} else if lacksMemory(err) {
			e.observeWithoutMemory(srv.PID, &o)
		} else if answered, _ := e.db.seen.phase(srv.PID); !answered {
			err = fmt.Errorf("%w%s", err, e.db.startFailure())
		}
		note("the database does not respond", err)
		if err == nil && o.Storage.Dual {
			note("cannot determine the WAL position", e.observeLog(ctx, &o))
		}
	}
	o.Problem = strings.Join(problems, "; ")
	if o.Problem != "" {
		o.ProblemCode = cause.StorageServices
	}
	return o, nil
}

// observeWithoutMemory repeats the last known role of a server that lacks the memory to report it.
func (e *SharedEngine) observeWithoutMemory(pid int, o *ha.Observation) {
	e.db.monitor.memory.note(pid)
	if last := (ha.Observation{}); e.db.seen.recall(pid, &last) {
		o.Role = last.Role
		o.Writable, o.Streaming = last.Writable, last.Streaming
		o.Repeated = true
	}
}

// addInspection adds the use of connections and memory, the WAL that slots retain, the version and the state of the catalogs.
// It skips a server in a reform, whose queries block.
func (e *SharedEngine) addInspection(pid int, o *ha.Observation) {
	if !o.Writable && !o.Streaming {
		return
	}
	o.ServerProduct = productName
	primary := o.Writable
	e.db.monitor.inspector.Apply(pid, o, e.db.inBackground, func(ctx context.Context) (found engine.Inspection, err error) {
		e.db.monitor.logs.limit(&e.db.instance)
		e.db.monitor.memory.inspect(ctx, pid, e.db.watch)
		e.db.watch.countSessions(ctx, &found)
		if primary {
			e.db.watch.measureSharedSlots(ctx, &found)
		}
		found.Warnings = e.db.upgrader.catalogWarnings(ctx, found.Warnings)
		found.Version, _ = e.db.watch.serverVersion(ctx) // the next inspection repeats a failed query
		return found, nil
	})
}

// observeStorage reads the database's identity and the end of its WAL from the storage into o. The
// WAL position is needed when no server is running and another cluster may be replicating from this
// one.
func (e *SharedEngine) observeStorage(o *ha.Observation) error {
	if !o.Storage.Dual {
		id, err := e.cfg.SystemID()
		if err == nil {
			o.SystemID = strconv.FormatUint(id, 10)
			o.Storage.Together = e.readTogether()
		}
		return err
	}
	c, err := e.stored()
	if c.systemID != 0 {
		o.SystemID = strconv.FormatUint(c.systemID, 10)
	}
	o.Storage.Follows, o.Storage.Together = c.follows, c.together // even if the WAL cannot be read
	if err != nil {
		return err
	}
	o.Timeline, o.LSN = max(uint32(c.last.Term), firstTerm), c.last.End
	o.Clean = !o.Running && c.state == ControlShutDown
	return nil
}

// observeLog queries the WAL position if this server is the primary or the main standby, and whether
// a main standby is connected to the other cluster.
func (e *SharedEngine) observeLog(ctx context.Context, o *ha.Observation) error {
	if o.Role != ha.RolePrimary && o.Role != ha.RoleMainStandby {
		return nil
	}
	p, err := e.db.watch.Position(ctx)
	if err != nil {
		return err
	}
	o.Timeline = max(uint32(p.Term), firstTerm) // a primary that has replayed nothing reports 0
	o.LSN = max(p.Received, p.Applied)
	o.Applied = p.Applied
	if o.Role == ha.RolePrimary {
		o.LSN, err = e.db.watch.WritePosition(ctx)
		return err
	}
	r, err := e.db.watch.Receiver(ctx)
	o.Streaming = r != nil
	return err
}

// ask queries the database's state, and reports whether the server responded at all. After another
// member fails, sessions block until the reform has finished. If the query is slow, this method
// therefore sends a request that the postmaster can answer by itself.
func (e *SharedEngine) ask(ctx context.Context) (state HAState, spoke bool, err error) {
	asked, end := context.WithCancel(ctx)
	defer end()
	wait := observeLimit
	if at, ok := ctx.Deadline(); ok {
		wait = time.Until(at)
	}
	sign := make(chan bool, 1)
	go func() {
		patience := time.NewTimer(wait / 3)
		defer patience.Stop()
		select {
		case <-asked.Done():
			sign <- false
		case <-patience.C:
			sign <- speaks(asked, e.db.own.ways[0])
		}
	}()
	state, err = e.db.watch.State(ctx)
	end()
	var answer *pgconn.PgError
	return state, <-sign || err == nil || errors.As(err, &answer), err
}

// Promote swaps the servers' roles, like gs_ctl switchover.
func (e *SharedEngine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	ctx, leave, err := e.db.ops.Enter(ctx)
	if err != nil {
		return e.db.failed("promote", err)
	}
	defer leave()
	return e.db.failed("promote", e.db.native.Switchover(ctx, spec.Term, false)) // gs_ctl would return 3 s late
}

// FenceHost evicts a host from the storage, and returns nil only if the eviction is verified. Only a
// registered host can evict another, so this host is registered first if no server is running on
// it.
func (e *SharedEngine) FenceHost(ctx context.Context, instance int) error {
	if e.cfg.Unfenced {
		return fmt.Errorf("opengauss: cannot fence instance %d: volumes in plain files do not support fencing", instance)
	}
	ctx, leave, err := e.db.ops.Enter(ctx)
	if err != nil {
		return e.db.failed("fence", err)
	}
	defer leave()
	srv, err := gsproc.Find(e.db.cfg.DataDir)
	if err != nil {
		return e.db.failed("fence", err)
	}
	if storage, err := e.dssPID(); err != nil {
		return e.db.failed("fence", err)
	} else if !srv.Runs() && storage == 0 {
		if err := e.register(ctx); err != nil {
			return e.db.failed("fence", err)
		}
	}
	f, err := e.dsscmd().Fence(ctx, instance, dss.FenceOptions{})
	if err == nil {
		e.db.log.Info("fenced", zap.Int("instance", instance), zap.Int("attempts", f.Attempts), zap.Duration("elapsed", f.Elapsed))
	}
	return err
}

// Follow always fails, because all members share one database.
func (e *SharedEngine) Follow(context.Context, ha.Upstream) error { return errShared }

// Detach always fails, because all members share one database.
func (e *SharedEngine) Detach(context.Context) error { return errShared }

// Rejoin always fails, because all members share one database.
func (e *SharedEngine) Rejoin(context.Context, ha.RejoinSpec) error { return errShared }

// Claim locks the file "claim" in the run directory.
func (e *SharedEngine) Claim(ctx context.Context) (string, error) { return e.db.Claim(ctx) }

// Release releases the lock taken by Claim.
func (e *SharedEngine) Release() error { return e.db.Release() }

// KeepNote implements ha.NoteKeeper.
func (e *SharedEngine) KeepNote(ctx context.Context, text string) error {
	return e.db.KeepNote(ctx, text)
}

// KeptNote implements ha.NoteKeeper.
func (e *SharedEngine) KeptNote(ctx context.Context) (string, error) { return e.db.KeptNote(ctx) }

// SaveRecords implements ha.RecordSaver.
func (e *SharedEngine) SaveRecords(ctx context.Context, text string) error {
	return e.db.SaveRecords(ctx, text)
}

// SavedRecords implements ha.RecordSaver.
func (e *SharedEngine) SavedRecords(ctx context.Context) (string, error) {
	return e.db.SavedRecords(ctx)
}

// Notify signals the channel when gaussdb starts or exits. Note that gaussdb exits soon after its
// dssserver does.
func (e *SharedEngine) Notify(ctx context.Context) <-chan struct{} { return e.db.Notify(ctx) }

// ConnString returns a connection string for logging in to this member's server as the engine's
// database user. The string omits the password; see Config.User.
func (e *SharedEngine) ConnString(database string) string { return e.db.ConnString(database) }

// LogFile returns the file that gaussdb logs to before it has read its configuration.
func (e *SharedEngine) LogFile() string { return e.db.LogFile() }

// Close closes connections and releases the claim. The servers keep running. Close must be the last
// call.
func (e *SharedEngine) Close() error { return e.db.Close() }
