// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/monotime"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// pollEvery is the polling interval for changes that have no notification.
const pollEvery = 5 * time.Millisecond

// Engine runs the PostgreSQL server of one member. Create it with New. All methods are safe for
// concurrent use.
type Engine struct {
	welcomed  welcomed
	syncSure  atomic.Int64                 // postmaster whose backends are known to wait for synchronous standbys
	collated  atomic.Int64                 // postmaster whose collation versions were checked
	sorting   atomic.Pointer[string]       // the mismatch found by checkCollations
	written   atomic.Pointer[string]       // synchronous_standby_names as last written
	inForce   atomic.Pointer[appliedNames] // nil while it changes, and on a standby
	login     atomic.Pointer[loginFacts]
	admission engine.Admission
	gap       syncGap
	files     fileKeeper
	cfg       Config
	params    atomic.Pointer[map[string]string] // see parameters
	access    atomic.Pointer[[]string]          // Config.Access, or the rules from SetAccess
	installed atomic.Pointer[installation]
	user      *command.User    // account that runs the programs; nil for the current user
	owner     atomicfile.Owner // owner of created files
	userName  string
	log       *zap.Logger

	ops      *postmaster.Gate
	session  *session
	stream   *postmaster.Stream
	asker    *asker
	control  controlCache
	slots    slotKeeper
	replies  replies
	bounding sync.Once // starts watchSlots
	logs     sync.Once // starts boundLog
	claim    postmaster.Claim
	note     engine.Note
	records  engine.Note
	child    postmaster.Child

	seen      engine.Seen
	inspector engine.Inspector

	supervisor sync.Once // runs checkSupervisor

	archives, completes atomic.Bool // archive work is in progress

	timelines timelines
	slotCare  slotCare

	// background is canceled by Close, which waits for the goroutines that use it.
	background context.Context
	end        context.CancelFunc
	workers    sync.WaitGroup
}

var (
	_ ha.Engine       = (*Engine)(nil)
	_ ha.Initialiser  = (*Engine)(nil)
	_ ha.SyncSetter   = (*Engine)(nil)
	_ ha.Checkpointer = (*Engine)(nil)
	_ ha.NoteKeeper   = (*Engine)(nil)
	_ ha.Claimer      = (*Engine)(nil)
	_ ha.Notifier     = (*Engine)(nil)
	_ ha.PeerAsker    = (*Engine)(nil)
	_ ha.RefusalAsker = (*Engine)(nil)

	_ ha.RestartChecker = (*Engine)(nil)
	_ ha.SourceFinder   = (*Engine)(nil)
)

// New validates the configuration, checks it against this machine, and reports all problems at
// once. It modifies neither the data nor the server.
func New(cfg Config) (*Engine, error) {
	list := []error{cfg.Validate()}
	cfg = cfg.withDefaults()
	e := &Engine{cfg: cfg, ops: postmaster.NewGate(), session: newSession(), asker: newAsker(), replies: replies{clock: monotime.Start()}}
	e.params.Store(&cfg.Parameters)
	e.access.Store(&cfg.Access)
	e.seen.Record = e.runPath(serverRecord)
	e.log = cfg.Logger.With(zap.String("member", string(cfg.Member)))
	e.background, e.end = context.WithCancel(context.Background())
	e.stream = postmaster.NewStream(e.background, &e.workers)

	v := &problems{}
	if err := e.findUser(); err != nil {
		v.add("OSUser", "%w", err)
	}
	ctx, cancel := context.WithTimeout(e.background, time.Minute) // the machine may be busy booting
	defer cancel()
	if err := e.findPrograms(ctx); err != nil {
		v.add("BinDir", "%w", err)
	}
	if err := e.mayPass(); err != nil {
		v.add("DataDir", "%w", err)
	}
	if err := errors.Join(append(list, v.list...)...); err != nil {
		e.end()
		return nil, err
	}
	return e, nil
}

// findPrograms selects the binaries, matching the major version of the data if there is any.
func (e *Engine) findPrograms(ctx context.Context) error {
	major, err := majorOf(e.cfg.DataDir)
	if err != nil {
		major = 0 // the data is absent or unreadable, which is reported elsewhere
	}
	var found Binaries
	if e.cfg.BinDir == "" {
		found, err = findBinaries(ctx, major)
	} else if found, err = binariesIn(ctx, e.cfg.BinDir); !filepath.IsAbs(e.cfg.BinDir) {
		return nil // Validate reports this
	}
	if err != nil {
		return err
	}
	return e.install(found)
}

// findUser selects the account that runs the server.
func (e *Engine) findUser() error {
	a, err := engine.FindAccount(e.cfg.OSUser, "PostgreSQL", "postgres", "nobody")
	e.userName, e.user, e.owner = a.Name, a.User, a.Owner
	return err
}

// Upstream returns the value that other members use to follow this one.
func (e *Engine) Upstream() ha.Upstream {
	return ha.Upstream{Member: e.cfg.Member, Address: e.cfg.address()}
}

// Binaries returns the programs that the engine runs.
func (e *Engine) Binaries() Binaries { return e.bin() }

// LogFile returns the path of the file that receives the server's output.
func (e *Engine) LogFile() string { return e.runPath(logName) }

// ConnString returns a libpq connection string for the superuser on the private Unix socket. It
// needs no password and works only on this machine, for root and the server's user.
func (e *Engine) ConnString(database string) string {
	return formatConninfo(e.socketParams(e.cfg.RunDir, e.cfg.Port, database))
}

// localParams returns the connection parameters for the running server. A server set up by another
// program has its socket elsewhere until this engine restarts it.
func (e *Engine) localParams(database string) []param {
	if file, err := e.readPidFile(); err == nil && filepath.IsAbs(file.Socket) && file.Port != 0 {
		return e.socketParams(file.Socket, file.Port, database)
	}
	return e.socketParams(e.cfg.RunDir, e.cfg.Port, database)
}

func (e *Engine) socketParams(dir string, port int, database string) []param {
	return []param{
		{"host", dir}, {"port", strconv.Itoa(port)},
		{"user", e.cfg.Superuser}, {"dbname", database}, {"sslmode", "disable"},
	}
}

// Close stops the engine's background work, closes its connections and releases the claim. The
// server keeps running. The engine must not be used afterwards.
func (e *Engine) Close() error {
	e.slots.stop()
	e.end()
	e.workers.Wait()
	e.session.close()
	e.asker.Close()
	return e.Release()
}

// run runs f in the background until Close.
func (e *Engine) run(f func(ctx context.Context)) {
	if e.background.Err() != nil {
		return
	}
	e.workers.Go(func() { f(e.background) })
}

// failed adds the operation and the data directory to an error.
func (e *Engine) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("postgres: %s %s: %w", op, e.cfg.DataDir, err)
}

// do runs one operation, serialized with the others, and adds its name to any error.
func (e *Engine) do(ctx context.Context, op string, f func(context.Context) error) error {
	return e.failed(op, e.ops.Do(ctx, f))
}

// poll calls done every few milliseconds until it returns true or an error, or until ctx is done.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return pollEach(ctx, pollEvery, waiting, done)
}

// pollEach is like poll with a custom interval.
func pollEach(ctx context.Context, every time.Duration, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, every, waiting, done)
}
