// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Switch makes this instance the master. Releases up to and including 7.0.0-RC2 lack this command,
// and the error then matches [errors.ErrUnsupported]; use [Client.SetMaster] instead. Both this
// instance and the current master must be running. If the master is down, release the master lock
// instead. Switch returns the resulting status. If another instance is still the master afterwards,
// dsscmd reports success, but Switch returns an error that matches [ErrNotMaster].
func (c Cmd) Switch(ctx context.Context) (Status, error) {
	s, err := output(ParseSwitch)(c.run(ctx, mutating, nil, "switch", c.client()...))
	if err == nil && s.Master != s.Instance {
		err = fmt.Errorf("%w: dsscmd switch: %s", ErrNotMaster, s)
	}
	return s, err
}

// SetGrabLock sets whether the server may acquire the master lock. If the server is the master and
// loses this permission, it releases the lock. The command fails without a cluster manager. It
// requires 6.0.0 or later.
func (c Cmd) SetGrabLock(ctx context.Context, may bool) error {
	verb := "dis_grab_lock"
	if may {
		verb = "en_grab_lock"
	}
	_, err := c.run(ctx, mutating, nil, verb, c.client()...)
	return err
}

// StopServer shuts the server down cleanly.
func (c Cmd) StopServer(ctx context.Context) error {
	_, err := c.run(ctx, mutating, nil, "stopdss", c.client()...)
	return err
}

// Latches returns the locks that a failed instance did not release. It requires 6.0.2 or later.
func (c Cmd) Latches(ctx context.Context, instance int) (Latches, error) {
	id, err := instanceArg("query_latch_remain", instance)
	if err != nil {
		return Latches{}, err
	}
	// The exit status is the lock's state, for example 1 for an exclusive lock.
	return output(ParseLatches)(c.run(ctx, readOnly, []int{0, 1, 2, 3}, "query_latch_remain", "-i", id))
}

// CleanLocks releases the volume group locks that this instance left behind. Its server must not be
// running. It requires 5.0.0 or later.
func (c Cmd) CleanLocks(ctx context.Context) error {
	_, err := c.run(ctx, mutating, nil, "clean_vglock")
	return err
}

// GetCfg returns the server's current value of a parameter. Errors never contain the value of a
// secret.
func (c Cmd) GetCfg(ctx context.Context, name string) (string, error) {
	if !isParamName(upper(name)) {
		return "", NewError("getcfg", name, CodeUnknownName, "")
	}
	text, err := c.run(ctx, readOnly, nil, "getcfg", c.client("-n", upper(name))...)
	if err != nil {
		if failed, ok := err.(*CommandError); ok && isSecret(name) {
			failed.Line = ""
		}
		return "", err
	}
	got, value, err := ParseCfg(text)
	if err == nil && upper(got) != upper(name) {
		err = &OutputError{Verb: "getcfg", Reason: "the response refers to " + got + ", not " + name}
		value = ""
	}
	return value, err
}

// Scope specifies where setcfg changes a parameter.
type Scope string

// The scopes in which a parameter can be changed.
const (
	ScopeMemory Scope = "memory" // in the running server
	ScopeFile   Scope = "pfile"  // in the server's dss_inst.ini, which is rewritten
	ScopeBoth   Scope = "both"
)

// SetCfg changes a parameter while the server is running. Secrets are rejected, because every user
// of the machine can read a program's arguments. If c.Release is known, the value is checked first
// ([Param.CheckSetcfg]).
func (c Cmd) SetCfg(ctx context.Context, name, value string, scope Scope) error {
	name = upper(name)
	refuse := func(r Reason, detail string) error {
		return Problems{{Reason: r, Key: name, Offset: -1, Detail: detail}}
	}
	switch {
	case !slices.Contains([]Scope{ScopeMemory, ScopeFile, ScopeBoth}, scope):
		return refuse(ReasonBadValue, "want scope memory, pfile or both")
	case !isParamName(name):
		return refuse(ReasonUnknownKey, "")
	case isSecret(name):
		return refuse(ReasonReadOnly, "a secret must not be passed as an argument")
	case value == "" || strings.HasPrefix(value, "-"):
		return refuse(ReasonBadValue, "dsscmd would treat the value as an option")
	}
	if c.Release != release.Unknown {
		p, ok := ParamByName(name, c.Release)
		if !ok {
			return refuse(ReasonUnknownKey, unknownDetail(name, c.Release))
		}
		if err := p.CheckSetcfg(value); err != nil {
			return err
		}
	}
	_, err := c.run(ctx, mutating, nil, "setcfg", c.client("-n", name, "-v", value, "-s", string(scope))...)
	return err
}

func isSecret(name string) bool {
	e := lookup(name)
	return e != nil && e.Secret || strings.HasPrefix(upper(name), "SSL_PWD_")
}

// Build returns the build information of dsscmd.
func (c Cmd) Build(ctx context.Context) (Build, error) {
	return output(ParseBuild)(c.run(ctx, readOnly, nil, "-v"))
}
