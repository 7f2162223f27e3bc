// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// Exports for the tests of pure functions.

var (
	HearRefusal     = detectForkFailure
	ParseVersion    = parseVersion
	SlotName        = slotName
	KernelFrom      = kernelFrom
	Unsound         = knownDefect
	UnitOf          = unitOf
	EndsTheServer   = killsServer
	OtherStarter    = otherStarter
	ReceiverOf      = receiverOf
	UpgradeWarnings = upgradeWarnings
)

// ReloadsConninfo returns the capability table's entry for a major version.
func ReloadsConninfo(major int) (bool, error) {
	c, err := capabilitiesOf(major)
	return c.conninfoReload, err
}

// AsRelease makes the engine treat its server as another major version.
func (e *Engine) AsRelease(major int) error {
	c, err := capabilitiesOf(major)
	c.keepSize = e.programs.caps().keepSize // keep the setting name that the installed server supports
	c.rewindEnsures = e.programs.caps().rewindEnsures
	e.programs.installed.Store(&installation{e.programs.bin(), c})
	return err
}

// BoundSlots drops the slots that retain more WAL than limit.
func (e *Engine) BoundSlots(ctx context.Context, limit int64) error {
	return e.slots.dropOversized(ctx, limit)
}

// PutAside moves a file to the archive backlog.
func (e *Engine) PutAside(name, needed string) error { return e.archive.AddToBacklog(name, needed) }

// TurnLog rotates the server's log if it is larger than limit.
func (e *Engine) TurnLog(limit int64) error { return e.dir.RotateLog(limit) }

// Knock checks this member's slot on its upstream, as the engine does once per minute.
func (e *Engine) Knock(ctx context.Context, up ha.Upstream) {
	e.slots.isLost(ctx, up, e.slots.nameAt(up))
}

// DropPartialSegments removes partial segments that keep the server from reading WAL of the
// previous timeline. It returns the position at which that WAL ends.
func (e *Engine) DropPartialSegments(ctx context.Context, tail bool) (hidden ha.LSN, err error) {
	c, err := e.control.Read(ctx)
	if err != nil {
		return 0, err
	}
	return e.dir.DropPartial(c, pgdata.TailOnly(tail))
}

// LoggedIn reports whether a test login has collected its information.
func (e *Engine) LoggedIn() bool { return e.logins.login.Load() != nil }

// ResolveWith replaces the name service.
func (e *Engine) ResolveWith(resolve func(context.Context, string) ([]string, error)) {
	e.peers.hosts.Resolve = resolve
}

// UntestedVersion returns the warning about a major version.
func UntestedVersion(major int) string { return untestedVersion(major) }

// WaitNames maps each known wait event or type to whether a major version should have it.
func WaitNames(major int) map[string]bool {
	names := map[string]bool{}
	for _, w := range replayWaits {
		names[w.kind+w.event] = w.since <= major && (w.until == 0 || major <= w.until)
	}
	return names
}

// EnvironmentOf returns the environment of a server with the given configuration.
func EnvironmentOf(cfg Config) []string {
	p := programs{cfg: &cfg}
	p.installed.Store(&installation{})
	return p.environment()
}
