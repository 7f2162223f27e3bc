// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hostlab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Server is a database engine that [Serve] can make available to a test on another host.
type Server interface {
	ha.Engine
	ha.Initialiser
	ha.SyncSetter
	// Close closes the engine. Its server keeps running.
	Close() error
}

// request is a call to the remote engine, sent as one line of JSON. The reply is one line that
// holds an answer value.
type request struct {
	Method string          `json:"method"`
	Args   json.RawMessage `json:"args,omitempty"`
}

type answer struct {
	Result json.RawMessage `json:"result,omitempty"`
	Error  string          `json:"error,omitempty"`
	Kind   int             `json:"kind,omitempty"` // index in sentinels, starting at 1
}

// sentinels are the errors that callers branch on.
func sentinels() []error {
	return []error{ha.ErrNeedsRejoin, ha.ErrWrongMode, ha.ErrDataExists, ha.ErrClaimed}
}

// callLimit is the timeout for a call. Creating a database takes minutes on a busy machine.
const callLimit = 4 * time.Minute

// Serve executes the requests that it reads from its input, one at a time, until EOF. The query
// function runs a statement on the engine's server and returns the first value.
func Serve(ctx context.Context, e Server, query func(ctx context.Context, sql string) (string, error), in io.Reader, out io.Writer) error {
	requests, answers := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var r request
		if err := requests.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, callLimit)
		result, err := call(limited, e, query, r)
		cancel()
		var a answer
		if err != nil {
			a.Error = err.Error()
			for i, kind := range sentinels() {
				if errors.Is(err, kind) {
					a.Kind = i + 1
				}
			}
		}
		if a.Result, err = json.Marshal(result); err != nil {
			return err
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
}

func call(ctx context.Context, e Server, query func(context.Context, string) (string, error), r request) (any, error) {
	switch r.Method {
	case "observe":
		return e.Observe(ctx)
	case "init":
		return nil, e.Init(ctx)
	case "detach":
		return nil, e.Detach(ctx)
	case "start":
		return with(ctx, r, e.Start)
	case "stop":
		return with(ctx, r, e.Stop)
	case "promote":
		return with(ctx, r, e.Promote)
	case "follow":
		return with(ctx, r, e.Follow)
	case "rejoin":
		return with(ctx, r, e.Rejoin)
	case "sync":
		return with(ctx, r, e.SetSync)
	case "query":
		var sql string
		if err := json.Unmarshal(r.Args, &sql); err != nil {
			return nil, err
		}
		return query(ctx, sql)
	}
	return nil, fmt.Errorf("no method %q", r.Method)
}

// with decodes the arguments of a request and passes them to f.
func with[T any](ctx context.Context, r request, f func(context.Context, T) error) (any, error) {
	var args T
	if err := json.Unmarshal(r.Args, &args); err != nil {
		return nil, err
	}
	return nil, f(ctx, args)
}

// Engine is an engine that runs in a process on another host.
type Engine struct {
	cmd *exec.Cmd
	in  io.WriteCloser

	mu      sync.Mutex // allows only one call at a time
	writes  *json.Encoder
	answers *json.Decoder
}

// Connect starts a program that calls [Serve] with its standard input and output.
func Connect(cmd *exec.Cmd) (*Engine, error) {
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &Engine{cmd: cmd, in: in, writes: json.NewEncoder(in), answers: json.NewDecoder(out)}, nil
}

// Close stops the program. The server keeps running.
func (e *Engine) Close() error { return errors.Join(e.in.Close(), e.cmd.Wait()) }

// ask calls a method of the remote engine. The timeout is enforced on the remote side by [Serve].
func (e *Engine) ask(method string, args, result any) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	text, err := json.Marshal(args)
	if err != nil {
		return err
	}
	if err := e.writes.Encode(request{Method: method, Args: text}); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	var a answer
	if err := e.answers.Decode(&a); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	switch {
	case a.Kind > 0:
		return fmt.Errorf("%w: %s", sentinels()[a.Kind-1], a.Error)
	case a.Error != "":
		return errors.New(a.Error)
	case result != nil:
		return json.Unmarshal(a.Result, result)
	}
	return nil
}

// Observe returns the server's state.
func (e *Engine) Observe() (o ha.Observation, err error) { return o, e.ask("observe", nil, &o) }

// Init creates a database.
func (e *Engine) Init() error { return e.ask("init", nil, nil) }

// Start starts the server.
func (e *Engine) Start(spec ha.StartSpec) error { return e.ask("start", spec, nil) }

// Stop stops the server.
func (e *Engine) Stop(how ha.StopMode) error { return e.ask("stop", how, nil) }

// Promote makes the standby the primary.
func (e *Engine) Promote(spec ha.PromoteSpec) error { return e.ask("promote", spec, nil) }

// Follow changes the standby's upstream.
func (e *Engine) Follow(up ha.Upstream) error { return e.ask("follow", up, nil) }

// Detach disconnects the standby from its upstream.
func (e *Engine) Detach() error { return e.ask("detach", nil, nil) }

// Rejoin turns the local database into a standby of another member.
func (e *Engine) Rejoin(spec ha.RejoinSpec) error { return e.ask("rejoin", spec, nil) }

// SetSync changes the synchronous set.
func (e *Engine) SetSync(set ha.SyncSet) error { return e.ask("sync", set, nil) }

// Query runs a statement on the server, from its own host, and returns the first
// value.
func (e *Engine) Query(sql string) (text string, err error) { return text, e.ask("query", sql, &text) }
