// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// The paths that a store node serves to the manager on its own host, and to "gausskit store".
const (
	PathProbe    = "/v1/pair/probe"    // takes a View, and returns a Report
	PathContinue = "/v1/pair/continue" // takes a Seal
	PathStart    = "/v1/pair/start"    // takes a Seal
	PathDisarm   = "/v1/pair/disarm"
	PathState    = "/v1/pair/state" // returns a State
)

// View is what a manager passes to its node with each probe.
type View struct {
	// Passive is true if the manager fences no host, as in shadow mode. The node is then not armed.
	Passive bool `json:"passive,omitempty"`
	// Problem says why the member does not continue without the other host. The node reports it as its own.
	Problem string `json:"problem,omitempty"`
	// Peer is the last answer of the other host's device since the last report that was calm.
	Peer Power `json:"peer,omitempty"`
}

// State is what an operator's command needs to know of a node.
type State struct {
	// Peer is described at [View]. It is unknown if the manager has not probed the node recently.
	Peer Power `json:"peer,omitempty"`
	// Wait is set if the node was the only voter, and waits to start; see [Report].Wait.
	Wait Seal `json:"wait,omitempty"`
}

type launchKey struct{}

// WithDevices marks the context of a call that launches a store node as one of two hosts with fence devices. Such a node
// depends on a manager that probes it, so no exported configuration can ask for one.
func WithDevices(ctx context.Context) context.Context {
	return context.WithValue(ctx, launchKey{}, true)
}

// HasDevices reports whether a context comes from [WithDevices].
func HasDevices(ctx context.Context) bool { return ctx.Value(launchKey{}) != nil }

// Client calls a store node.
type Client struct {
	HTTP    *http.Client // with the store's credentials
	Address string       // of the node's control port
}

// Probe makes the node try the store, which takes at most its election timeout and one write to its disk.
func (c Client) Probe(ctx context.Context, v View) (Report, error) {
	var r Report
	err := c.post(ctx, PathProbe, v, &r)
	return r, err
}

// Continue makes the node the only voter. The other host must have been off at some time after the node reported the seal.
func (c Client) Continue(ctx context.Context, seal Seal) error {
	return c.post(ctx, PathContinue, seal, nil)
}

// Start lets a node that waits start etcd. The other host must have been off at some time after the node reported the seal.
func (c Client) Start(ctx context.Context, wait Seal) error { return c.post(ctx, PathStart, wait, nil) }

// Disarm reports that this host's own device says "off".
func (c Client) Disarm(ctx context.Context) error { return c.post(ctx, PathDisarm, nil, nil) }

// State fails for a node of release 0.6.0 or earlier.
func (c Client) State(ctx context.Context) (State, error) {
	var s State
	err := c.post(ctx, PathState, nil, &s)
	return s, err
}

// post ignores the reply if result is nil.
func (c Client) post(ctx context.Context, path string, argument, result any) error {
	const maxReply = 4 << 10
	body, err := json.Marshal(argument)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+c.Address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(io.LimitReader(response.Body, maxReply))
	switch {
	case err != nil:
		return err
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("the store node answers %s: %s", response.Status, bytes.TrimSpace(reply))
	case result == nil:
		return nil
	}
	return json.Unmarshal(reply, result)
}
