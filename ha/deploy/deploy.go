// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"io"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/rollout"
	"github.com/gausskit/gausskit/plan"
)

// ErrRefused matches the error of [Prepare] if a host, or the cluster's state, rules out the change. That error
// joins one error for each problem. It also matches [plan.ErrBusy] while another run has locked a host.
var ErrRefused = rollout.ErrRefused // read-only

// Transport reaches hosts. It must be safe for concurrent use.
type Transport interface {
	// Open runs a command with the POSIX shell of a host, and connects to its standard input and output. The
	// destination is the host's key ssh in the cluster file, or else its address, after "USER@" if sshUser is set.
	// Close must end a read or write that is in progress.
	Open(ctx context.Context, destination, command string) (io.ReadWriteCloser, error)
}

// Options configure [Prepare].
type Options struct {
	// Program is the path of the gausskit command to install. Required, unless the file has the key gausskit.
	Program string
	// Transport defaults to the system's ssh, with the user's configuration and without prompts.
	Transport Transport
	// Overwrite replaces member files that were edited on a host, instead of refusing the run. A copy is kept.
	Overwrite bool
}

// Rollout is a prepared run. It locks the hosts until it is closed, or until this process exits.
type Rollout struct{ r *rollout.Rollout }

// Prepare plans a run for the text of a cluster file, or of OM's XML file, and changes nothing. The name appears in errors,
// and relative paths in the text begin at its directory. A mistake in the text matches member.ErrConfig.
func Prepare(ctx context.Context, name string, text []byte, o Options) (*Rollout, error) {
	f, err := clusterfile.Parse(name, text)
	if err != nil {
		return nil, err
	}
	options := rollout.Options{Transport: agent.SSH{}, Program: o.Program, Overwrite: o.Overwrite}
	if o.Transport != nil {
		options.Transport = o.Transport
	}
	r, err := rollout.Prepare(ctx, f, options)
	if err != nil {
		return nil, err
	}
	return &Rollout{r}, nil
}

// Plan returns the steps, with the differences and warnings as notes. It has no steps if the hosts match the file. It
// contains no secrets. Instead of calling [Rollout.Run], you can add steps and use your own [plan.Runner] with a new store.
func (r *Rollout) Plan() plan.Plan { return r.r.Plan }

// Run runs the plan once, and passes its progress to report, which may be nil. A failure is a [plan.StepError].
func (r *Rollout) Run(ctx context.Context, report func(plan.Event)) error {
	return r.r.Run(ctx, report)
}

// Close ends the connections, and unlocks the hosts.
func (r *Rollout) Close() { r.r.Close() }
