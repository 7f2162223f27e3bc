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

// pollEvery is how often we look for a change that nothing announces.
const pollEvery = 5 * time.Millisecond

// Engine runs the PostgreSQL server of one member. Make it with New. All
// methods may be called from any goroutine.
type Engine struct {
	welcomed  welcomed
	syncSure  atomic.Int64                 // postmaster whose backends are known to wait for synchronous standbys
	collated  atomic.Int64                 // postmaster whose databases were asked how they sort text
	sorting   atomic.Pointer[string]       // what is wrong with that, see checkCollations
	written   atomic.Pointer[string]       // synchronous_standby_names as last written
	inForce   atomic.Pointer[appliedNames] // nil while it changes, and on a standby
	login     atomic.Pointer[loginFacts]
	admission engine.Admission
	gap       syncGap
	files     fileKeeper
	cfg       Config
	params    atomic.Pointer[map[string]string] // see parameters
	access    atomic.Pointer[[]string]          // Config.Access, or what SetAccess has put in its place
	installed atomic.Pointer[installation]
	user      *command.User    // whom programs run as; nil is the user of this process
	owner     atomicfile.Owner // whom files belong to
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

	supervisor sync.Once // was asked what it does with the server

	archives, completes atomic.Bool // work on the archive that is under way

	timelines timelines
	slotCare  slotCare

	// background ends with Close, which waits for what runs on it.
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

// New checks the configuration against its rules and against this machine,
// and reports all problems at once. It touches neither data nor server.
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
	ctx, cancel := context.WithTimeout(e.background, time.Minute) // a machine that starts is busy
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

// findPrograms settles what is run: the release that the data are of, if there are any.
func (e *Engine) findPrograms(ctx context.Context) error {
	major, err := majorOf(e.cfg.DataDir)
	if err != nil {
		major = 0 // no data, or none that can be read: their problem is told elsewhere
	}
	var found Binaries
	if e.cfg.BinDir == "" {
		found, err = findBinaries(ctx, major)
	} else if found, err = binariesIn(ctx, e.cfg.BinDir); !filepath.IsAbs(e.cfg.BinDir) {
		return nil // Validate has said so
	}
	if err != nil {
		return err
	}
	return e.install(found)
}

// findUser settles whom the server runs as.
func (e *Engine) findUser() error {
	a, err := engine.FindAccount(e.cfg.OSUser, "PostgreSQL", "postgres", "nobody")
	e.userName, e.user, e.owner = a.Name, a.User, a.Owner
	return err
}

// Upstream is this member as others follow it.
func (e *Engine) Upstream() ha.Upstream {
	return ha.Upstream{Member: e.cfg.Member, Address: e.cfg.address()}
}

// Binaries returns the programs that the engine runs.
func (e *Engine) Binaries() Binaries { return e.bin() }

// LogFile is the path of the file that the server writes its output to.
func (e *Engine) LogFile() string { return e.runPath(logName) }

// ConnString returns a libpq connection string for the superuser on the
// private Unix socket: it works on this machine, for root and for the user the
// server runs as, and needs no password.
func (e *Engine) ConnString(database string) string {
	return formatConninfo(e.socketParams(e.cfg.RunDir, e.cfg.Port, database))
}

// localParams is the same for the server that runs: one that another program has
// set up has its socket elsewhere until it is started by us.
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

// Close ends what the engine does in the background, closes its connections
// and releases the claim. The server runs on. Close is the last call.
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

// failed names operation and data directory in an error.
func (e *Engine) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("postgres: %s %s: %w", op, e.cfg.DataDir, err)
}

// do does one operation when it is its turn, and names it in an error.
func (e *Engine) do(ctx context.Context, op string, f func(context.Context) error) error {
	return e.failed(op, e.ops.Do(ctx, f))
}

// poll calls done every few milliseconds until it says true or fails, or ctx
// ends.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return pollEach(ctx, pollEvery, waiting, done)
}

// pollEach is poll with a rhythm of its own.
func pollEach(ctx context.Context, every time.Duration, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, every, waiting, done)
}
