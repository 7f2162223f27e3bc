// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Server is the database server that an [Agent] configures.
type Server interface {
	// Observe returns the server's state, as [ha.Engine] does.
	Observe(ctx context.Context) (ha.Observation, error)
	// SetParameters replaces all parameters, and returns those that need a restart.
	SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error)
	// SetAccess replaces all pg_hba.conf rules for clients.
	SetAccess(ctx context.Context, rules []string) error
	// Review validates a complete configuration without applying it. The changed argument names the
	// parameters that differ from the current configuration.
	Review(ctx context.Context, s Set, changed []string) Review
}

// Manager is the part of [ha.Node] that an [Agent] uses.
type Manager interface {
	// Cluster returns the cluster's status, and whether it is known.
	Cluster() (ha.ClusterStatus, bool)
	// Warn raises an alarm, or clears it if text is empty.
	Warn(code ha.AlarmCode, text string)
}

// AgentConfig configures an [Agent].
type AgentConfig struct {
	Cluster string      // required
	Member  ha.MemberID // required
	Store   dcs.Store   // required
	// Server is required. Create its engine with the result of [Saved], merged with Own by [Set.Under].
	Server Server
	// File is where the agent saves the cluster's values, outside the data directory. Required.
	File string
	// Own holds the member's own values, which override the cluster's.
	Own Set
	// Allow returns the names from [Set.Restricted] that this member accepts. Default: none.
	Allow  func() []string
	Logger *zap.Logger // default: no logging
}

// Agent applies the cluster's parameters and rules to one member's server. Its methods are safe for
// concurrent use.
type Agent struct {
	cfg   AgentConfig
	keys  keys
	ready context.Context // done when a start no longer has to wait for the store's values
	start context.CancelFunc

	// The cluster's parameters in the server's files, and those of its last successful start.
	applied, started atomic.Pointer[map[string]string]

	busy     chan struct{} // holding the token protects cfg.Own and the following fields
	state    savedState
	written  string    // the content of the file
	failure  string    // why the server lacks the values in state.Record
	retryAt  time.Time // when to try those values again; zero waits for a change or a reload
	rejected bool      // the values caused the failure, so a trial of them has failed
}

// savedState is the content of [AgentConfig].File.
type savedState struct {
	SystemID string `json:"systemId"` // the database that the values belong to
	// FormerID is the system identifier that the same database had before its last major upgrade.
	FormerID string `json:"formerId,omitempty"`
	Record   Record `json:"record"`
	Applied  Set    `json:"applied"` // the cluster's values in the server's files
	// Proven holds the cluster's parameters at the last time that the server needed no restart.
	Proven map[string]string `json:"proven,omitempty"`
	// Started holds the cluster's parameters at the server's last successful start. It is nil in the
	// file of an earlier release.
	Started map[string]string `json:"started"`
}

func readState(file string) (s savedState, err error) {
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return savedState{}, fmt.Errorf("params: cannot read %s: %w", file, err)
	}
	return s, nil
}

// Saved returns the cluster's values that an agent last applied and saved in file. It returns an
// empty set if the file does not exist.
func Saved(file string) (Set, error) {
	s, err := readState(file)
	return s.Applied, err
}

// NewAgent returns an agent with the values that it saved earlier. Call [Agent.Run] to start it.
func NewAgent(cfg AgentConfig) (*Agent, error) {
	if slices.Contains([]string{cfg.Cluster, string(cfg.Member), cfg.File}, "") || cfg.Store == nil || cfg.Server == nil {
		return nil, errors.New("params: config: Cluster, Member, Store, Server and File are required")
	}
	cfg.Logger = cmp.Or(cfg.Logger, zap.NewNop())
	state, err := readState(cfg.File)
	if err != nil {
		cfg.Logger.Warn("ignoring the saved copy of the cluster's parameters; they are read from the store instead", zap.Error(err))
	}
	if state.Started == nil {
		state.Started = Set{Parameters: state.Proven}.clone().Parameters
	}
	a := &Agent{cfg: cfg, keys: keysOf(cfg.Cluster), busy: make(chan struct{}, 1), state: state, written: string(encode(state))}
	a.applied.Store(&state.Applied.Parameters)
	a.started.Store(&state.Started)
	a.ready, a.start = context.WithCancel(context.Background())
	return a, nil
}

// locked runs f with exclusive access to the agent's state.
func (a *Agent) locked(ctx context.Context, f func() error) error {
	select {
	case a.busy <- struct{}{}:
		defer func() { <-a.busy }()
		return f()
	case <-ctx.Done():
		return fmt.Errorf("params: another change of the server's configuration is in progress: %w", context.Cause(ctx))
	}
}

// SetParameters replaces the member's own parameters, and returns the parameters that need a
// restart. The agent then tries again any values of the cluster that it could not apply.
func (a *Agent) SetParameters(ctx context.Context, own map[string]string) (waiting []string, err error) {
	err = a.locked(ctx, func() error {
		if waiting, err = a.cfg.Server.SetParameters(ctx, a.state.Applied.Under(Set{Parameters: own}).Parameters); err == nil {
			a.cfg.Own.Parameters, a.retryAt = maps.Clone(own), time.Now()
		}
		return err
	})
	return waiting, err
}

// SetAccess replaces the member's own pg_hba.conf rules.
func (a *Agent) SetAccess(ctx context.Context, own []string) error {
	return a.locked(ctx, func() error {
		err := a.cfg.Server.SetAccess(ctx, a.state.Applied.Under(Set{Access: own}).Access)
		if err == nil {
			a.cfg.Own.Access = slices.Clone(own)
		}
		return err
	})
}

// AwaitValues waits until the agent has applied the values in the store for the first time, but for
// at most 10 s. Call it before a stopped server is started or copied, so that the server of a new or
// returning member does not need a second start.
func (a *Agent) AwaitValues(ctx context.Context) {
	select {
	case <-a.ready.Done():
	case <-ctx.Done():
	case <-time.After(storeTimeout):
	}
	a.start()
}

// configure gives the server a set of the cluster's values. After an error, it restores the old ones.
func (a *Agent) configure(ctx context.Context, next Set) error {
	write := func(s Set) error {
		s = s.Under(a.cfg.Own)
		if _, err := a.cfg.Server.SetParameters(ctx, s.Parameters); err != nil {
			return err
		}
		return a.cfg.Server.SetAccess(ctx, s.Access)
	}
	if err := write(next); err != nil {
		if undo := write(a.state.Applied); undo != nil && undo.Error() != err.Error() {
			return fmt.Errorf("%w; restoring the earlier values also failed: %w", err, undo)
		}
		return err
	}
	a.state.Applied = next
	a.applied.Store(&next.Parameters)
	return nil
}

// review validates a set of the cluster's values as a replacement for the set named base.
func (a *Agent) review(ctx context.Context, base, next Set) Review {
	if err := next.Validate(); err != nil {
		return Review{Problems: strings.Split(err.Error(), "\n")}
	}
	own := a.cfg.Own
	overridden := func(name string) bool { _, ok := own.Parameters[name]; return ok }
	var r Review
	for _, name := range next.Restricted() {
		if allowed := a.cfg.Allow != nil && slices.Contains(a.cfg.Allow(), name); !allowed && !overridden(name) {
			r.Problems = append(r.Problems,
				name+" could be used to run programs on the host; to allow it, add it to server.allowFromCluster in the member's file and reload the member")
		}
	}
	if len(r.Problems) > 0 {
		return r
	}
	r = a.cfg.Server.Review(ctx, next.Under(own), changedNames(base.Under(own), next.Under(own)))
	for _, name := range changedNames(base, next) {
		if overridden(name) {
			r.Overridden = append(r.Overridden, name)
		}
	}
	r.Hidden = append(hiddenByOwn(own.Access, base.Access, next.Access), r.Hidden...)
	return r
}

// save writes the agent's state to its file if the state has changed.
func (a *Agent) save() error {
	a.state.Started = Set{Parameters: *a.started.Load()}.clone().Parameters // never nil
	text := encode(a.state)
	if string(text) == a.written {
		return nil
	}
	if err := atomicfile.Write(a.cfg.File, text, 0o600, atomicfile.Owner{}); err != nil {
		return fmt.Errorf("params: cannot save the cluster's values: %w", err)
	}
	a.written = string(text)
	return nil
}
