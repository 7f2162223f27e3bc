// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Engine runs the openGauss server of one member. Make it with New. All methods
// may be called from any goroutine.
//
// What package ha calls a timeline is openGauss's term: the server counts no
// timelines, and writes its term into every record of its WAL.
type Engine struct {
	cfg      Config
	params   atomic.Pointer[map[string]string] // see parameters
	access   atomic.Pointer[[]string]          // see accessRules
	in       Installation
	release  release.Release
	mayKnow  bool             // parameters that no table has; see findRelease
	owner    atomicfile.Owner // whom files belong to
	userName string
	log      *zap.Logger

	tool   *Tool
	native *Native
	own    *logins // to this member's server
	client *Client // kept open for the operations
	watch  *Client // kept open for Observe
	asker  *asker  // for AskPeer

	ops       *postmaster.Gate
	claim     postmaster.Claim
	note      engine.Note
	records   engine.Note
	child     postmaster.Child
	server    engine.Seen
	seen      lastSeen
	inspector engine.Inspector
	control   controlCache
	kind      kindCheck
	refused   refusals
	restart   restartCheck
	keep      keeper
	assumed   assumptions
	stream    *postmaster.Stream
	syncSure  atomic.Int64  // server whose commits are known to wait
	known     atomic.Int64  // server whose database was noted as an upstream's, see knowSystem
	patience  time.Duration // see halt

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
	_ ha.SourceFinder = (*Engine)(nil)
	_ ha.ServerTaker  = (*Engine)(nil)

	_ ha.RestartChecker = (*Engine)(nil)
)

// applicationName is what our sessions call themselves. It is no member's name.
const applicationName = "gausskit:manager"

// New checks the configuration against its rules and against this machine, and
// reports all problems at once. It touches neither data nor server.
func New(cfg Config) (*Engine, error) {
	list := []error{cfg.Validate()}
	cfg = cfg.withDefaults()
	e := &Engine{cfg: cfg, ops: postmaster.NewGate(), asker: newAsker(), patience: sessionsEnd}
	e.params.Store(&cfg.Parameters)
	e.access.Store(&cfg.Access)
	e.server.Record = e.runPath(serverRecord)
	e.log = cfg.Logger.With(zap.String("member", string(cfg.Member)))
	e.background, e.end = context.WithCancel(context.Background())
	e.stream = postmaster.NewStream(e.background, &e.workers)
	if err := e.install(); err != nil {
		list = append(list, err)
	}
	if err := errors.Join(list...); err != nil {
		e.end()
		return nil, err
	}
	if err := e.connectTools(); err != nil {
		e.end()
		return nil, err
	}
	return e, nil
}

// install finds the programs, whom they run as and their release.
func (e *Engine) install() error {
	v := &problems{}
	if err := e.findUser(); err != nil {
		v.add("OSUser", "%w", err)
		return errors.Join(v.list...)
	}
	in, err := FindInstallation(e.cfg.Home)
	if err != nil {
		v.add("Home", "%w", err)
		return errors.Join(v.list...)
	}
	in.User = e.in.User
	e.in = in
	const limit = time.Minute // the program is large, and may not be in memory yet
	ctx, cancel := context.WithTimeout(e.background, limit)
	defer cancel()
	if err := e.findRelease(ctx); err != nil {
		v.add("Home", "%w", err)
	} else {
		e.checkKnown(v)
	}
	return errors.Join(v.list...)
}

func (e *Engine) connectTools() error {
	own, err := e.ownLogins()
	if err != nil {
		return err
	}
	e.own, e.client, e.watch = own, newClient(own), newClient(own)
	if e.tool, err = NewTool(ToolConfig{DataDir: e.cfg.DataDir, Run: e.in.Run, Release: e.release}); err != nil {
		return err
	}
	e.native, err = NewNative(e.cfg.DataDir, e.client, e.release, e.owner)
	return err
}

// findUser settles whom the server runs as.
func (e *Engine) findUser() error {
	a, err := engine.FindAccount(e.cfg.OSUser, "openGauss", "omm", "nobody")
	e.userName, e.in.User, e.owner = a.Name, a.User, a.Owner
	return err
}

// Upstream is this member as others follow it.
func (e *Engine) Upstream() ha.Upstream {
	return ha.Upstream{Member: e.cfg.Member, Address: net.JoinHostPort(e.cfg.Host, strconv.Itoa(e.cfg.Port))}
}

// ServerRelease is the release of the programs, or what they count as: see
// Config.Release.
func (e *Engine) ServerRelease() release.Release { return e.release }

// LogFile is the path of the file that the server writes its output to before it
// opens its own log.
func (e *Engine) LogFile() string { return e.runPath(logName) }

// Tool gives the programs for this data directory, for what the engine does not
// do by itself. Do not change the server behind a running manager's back.
func (e *Engine) Tool() *Tool { return e.tool }

// Native gives the requests that gs_ctl makes, for what the engine does not do
// by itself: members and roles of a DCF group, finishing redo.
func (e *Engine) Native() *Native { return e.native }

// Close ends what the engine does in the background, closes its connections and
// releases the claim. The server runs on. Close is the last call.
func (e *Engine) Close() error {
	e.end()
	e.workers.Wait()
	e.client.Close()
	e.watch.Close()
	e.asker.Close()
	return e.Release()
}

// failed names operation and data directory in an error.
func (e *Engine) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("opengauss: %s %s: %w", op, e.cfg.DataDir, err)
}

// do does one operation when it is its turn, and names it in an error.
func (e *Engine) do(ctx context.Context, op string, f func(context.Context) error) error {
	return e.failed(op, e.ops.Do(ctx, f))
}

// poll calls done every few milliseconds until it says true or fails, or ctx
// ends.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, lookEvery, waiting, done)
}
