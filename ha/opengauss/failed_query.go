// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// A server that returns an error is running, and may well be committing. Whether it still serves its clients is for
// admissionWatch and the write probe to find out.

// provesAlive reports whether err comes from a server that is not starting, stopping or crashing.
func provesAlive(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && answer.Severity != "PANIC" && !sqlstate.Is(err, "57P01", "57P02", "57P03")
}

// observeDespite returns the observation of a server whose query has failed, given the part that was obtained. It
// returns false if the server does not respond, or if its role is unknown.
func (mo *monitor) observeDespite(ctx context.Context, err error, pid int, part ha.Observation) (o ha.Observation, ok bool) {
	if lacksMemory(err) {
		mo.memory.note(pid)
	}
	if refusesSession(err) || sqlstate.Is(err, noDatabase) {
		ok = mo.seen.recall(pid, &o)
		o.Streaming = o.Streaming && stillReceives(pid)
		o.ProblemCode, o.Problem = cause.ManagerRejected, "the server is running but rejects the manager's login: "+err.Error()
		return o, ok
	}
	if !provesAlive(err) {
		return o, false
	}
	if !mo.seen.recall(pid, &o) || (part.Answers && part.Writable != o.Writable) {
		if !isStatementError(err) && !lacksMemory(err) {
			return o, false // a login that has never worked may use the wrong port; see loginProblem
		}
		if o, ok = mo.primaryFromFiles(ctx, part); !ok {
			return o, false
		}
	}
	o.LSN = max(o.LSN, part.LSN)
	o.Streaming = o.Streaming && stillReceives(pid)
	o.Closed = false
	mo.admission.observe(mo.instance, pid, &o)
	if !lacksMemory(err) {
		o.ProblemCode, o.Problem = cause.ManagerRejected, "cannot query the server: "+err.Error()
	}
	return o, true
}

// primaryFromFiles observes a streaming primary that has never answered all queries. A standby's position must not be
// guessed, and the files do not show whether a DCF node still leads.
func (mo *monitor) primaryFromFiles(ctx context.Context, part ha.Observation) (o ha.Observation, ok bool) {
	o = ha.Observation{Data: part.Data, Running: part.Running, Admits: part.Admits}
	c, err := mo.conf.Load()
	if mo.cfg.DCF || err != nil || mo.observeFiles(ctx, &o) != nil {
		return o, false
	}
	o.Sync, _ = ParseSyncNames(c.Effective()["synchronous_standby_names"]) // an invalid list counts as asynchronous
	o.Timeline = max(o.Timeline, part.Timeline)
	ok = o.Role == ha.RolePrimary || o.Role == ha.RoleNormal
	if mo.leads(o.Role) {
		o.Role = ha.RolePrimary
	}
	o.Answers = true
	o.Writable = true
	o.Repeated = true
	return o, ok
}
