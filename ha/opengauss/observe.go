// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// observeLimit bounds an observation whose context has no earlier deadline.
const observeLimit = 5 * time.Second

// Observe asks the server over a connection that stays open. Only when the
// server does not run or does not answer, its files are read: the control file,
// and while a process lives the state file. A server that does not answer within
// 5 s, or before ctx ends, does not answer.
func (e *Engine) Observe(ctx context.Context) (ha.Observation, error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	var o ha.Observation
	state, derr := e.dataState()
	o.Data = state
	srv, err := e.find()
	if err != nil {
		return ha.Observation{}, e.failed("observe", err)
	}
	if derr != nil && srv.blind == nil { // what it answers from memory says nothing of its writes
		srv.blind, srv.astray = derr, srv.pid != 0
	}
	e.reap()
	o.Running = srv.runs()
	if srv.astray {
		e.observeAstray(ctx, srv, &o)
		return o, nil
	}
	if srv.blind != nil {
		o.Problem = unseenDir(srv.blind)
		return o, nil
	}
	if state == ha.DataNone && e.cfg.DCF {
		o.Group, err = e.configuredGroup()
	}
	if state == ha.DataNone || state == ha.DataForeign {
		return o, e.failed("observe", err)
	}
	var problems []string
	if srv.pid != 0 {
		seen, written := o, e.assumed.written.Load()
		err := e.observeServer(ctx, srv.pid, &seen)
		if err == nil {
			seen.Unserved = state == ha.DataPresent && !seen.Writable && e.unserved(ctx)
			e.checkAssumptions(srv.pid, written, &seen)
			e.addInspection(srv.pid, &seen)
			e.seen.keep(srv.pid, seen)
			return seen, nil
		}
		if answers := refusesSession(err) || hasCode(err, noDatabase); answers && e.seen.recall(srv.pid, &seen) {
			seen.Streaming = seen.Streaming && stillReceives(srv.pid)
			seen.Problem = "the server is running but rejects the manager's login: " + err.Error()
			return seen, nil
		}
		problems = append(problems, "the server does not respond: "+err.Error())
	}
	if err := e.observeFiles(ctx, &o); err != nil {
		problems = append(problems, err.Error())
	}
	o.Silent = e.stream.Silence()
	o.Problem, o.Unserved = strings.Join(problems, "; "), state == ha.DataPresent && e.unserved(ctx)
	return o, nil
}

// observeServer asks the server.
func (e *Engine) observeServer(ctx context.Context, pid int, o *ha.Observation) error {
	s, err := e.watch.State(ctx)
	if err != nil {
		return err
	}
	p, err := e.watch.Position(ctx)
	if err != nil {
		return err
	}
	id, err := e.systemID(ctx)
	if err != nil {
		return err
	}
	o.Answers, o.Role, o.SystemID, o.Timeline = true, s.Role, id, uint32(p.Term)
	e.observeRestart(ctx, pid, s.Role != ha.RolePrimary && s.Role != ha.RoleNormal, o)
	if s.Role == ha.RolePrimary || s.Role == ha.RoleNormal {
		err := e.observePrimary(ctx, o)
		if e.leads(s.Role) {
			o.Role = ha.RolePrimary // as its manager knows it
		}
		return err
	}
	if err := e.observeStandby(ctx, s, p, o); err != nil || e.cfg.DCF {
		return err
	}
	if o.Streaming {
		e.watchStream(pid, o)
		e.knowSystem(pid)
	} else {
		o.Silent = e.stream.Silence()
	}
	return nil
}

// systemID names the database. It is read from the control file, where it is
// written once.
func (e *Engine) systemID(ctx context.Context) (string, error) {
	d, err := e.readControl(ctx)
	return strconv.FormatUint(d.SystemID, 10), err
}

// observePrimary adds what a primary knows. A primary that steps down is
// writable until its role says otherwise.
func (e *Engine) observePrimary(ctx context.Context, o *ha.Observation) (err error) {
	o.Writable = true
	if o.LSN, err = e.watch.WritePosition(ctx); err != nil {
		return err
	}
	if e.cfg.DCF {
		return e.observeLeader(ctx, o) // the group decides what is acknowledged
	}
	senders, err := e.watch.Senders(ctx)
	if err != nil {
		return err
	}
	o.Receivers = receiversOf(senders)
	values, err := e.watch.settings(ctx, "synchronous_standby_names", "most_available_sync", "synchronous_commit", "enable_stream_replication", "fsync")
	if err != nil || o.Role == ha.RoleNormal { // no commit of a normal server waits
		return err
	}
	o.Sync, err = syncInForce(values[0], values[1], values[2], values[3])
	if err != nil {
		o.Problem, o.NeedsSetUp = err.Error(), true
	}
	if clash := nameClash(senders, o.Sync); clash != "" {
		e.assumed.gap.Suspect(clash)
	}
	if o.Sync.K > 0 && values[4] == "off" {
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, engine.FsyncOff)
	}
	return nil
}

// settings asks for the values of several parameters at once.
func (c *Client) settings(ctx context.Context, names ...string) ([]string, error) {
	all, err := c.look(ctx, "SHOW "+strings.Join(names, "; SHOW "))
	if err != nil {
		return nil, err
	}
	values := make([]string, len(names))
	for i, rows := range all {
		if i >= len(names) || len(rows) != 1 || len(rows[0]) != 1 {
			return nil, fmt.Errorf("%w: SHOW: want one value", ErrFormat)
		}
		values[i] = rows[0][0].Value
	}
	return values, nil
}

// syncInForce says what commits wait for. Settings under which the server
// acknowledges what no standby has are asynchronous, whatever the names say.
func syncInForce(names, mostAvailable, commit, stream string) (ha.SyncSet, error) {
	set, err := ParseSyncNames(names)
	if err != nil || set.K == 0 {
		return ha.SyncSet{}, err
	}
	if stream == "off" {
		return ha.SyncSet{}, errors.New("enable_stream_replication is off: commits do not wait for any standby")
	}
	if mostAvailable == "on" {
		return ha.SyncSet{}, errors.New("most_available_sync is on: commits do not wait for disconnected standbys")
	}
	if commit != "on" && commit != "remote_apply" && commit != "true" {
		return ha.SyncSet{}, fmt.Errorf("synchronous_commit is %s: commits do not wait until a standby has flushed them", commit)
	}
	return set, nil
}

// receiversOf lists the standbys among the senders. A member can have two for a
// moment, when it has connected again before the old connection is given up: the
// one that streams counts.
func receiversOf(senders []Downstream) []ha.Receiver {
	var found []ha.Receiver
	for _, s := range senders {
		m := ha.MemberID(strings.ToLower(s.Name))
		if s.State == SenderBackup || m.Validate() != nil {
			continue
		}
		r := ha.Receiver{
			Member: m, Streaming: s.State == SenderStreaming, Sync: s.SyncState == SyncSync || s.SyncState == SyncQuorum,
			Flushed: s.Locations.ReceiverFlush, Applied: s.Locations.ReceiverReplay,
		}
		i := slices.IndexFunc(found, func(o ha.Receiver) bool { return o.Member == m })
		switch {
		case i < 0:
			found = append(found, r)
		case r.Streaming && !found[i].Streaming:
			found[i] = r
		}
	}
	slices.SortFunc(found, func(a, b ha.Receiver) int { return strings.Compare(string(a.Member), string(b.Member)) })
	return found
}

// observeStandby adds what a server knows that is not primary.
func (e *Engine) observeStandby(ctx context.Context, s HAState, p Position, o *ha.Observation) error {
	o.LSN, o.Applied = max(p.Received, p.Applied), p.Applied
	if s.NeedsBuild() {
		o.Problem = "needs a build: " + string(s.Detail)
	}
	if o.Untaken = s.Role == ha.RoleMainStandby || e.restart.ofOtherTool(); o.Untaken {
		o.Unfit = "another tool set it up as a member of a disaster recovery standby cluster"
	}
	if e.cfg.DCF {
		err := e.observeFollower(ctx, o)
		o.Streaming = o.Streaming && !s.NeedsBuild() // it hears the leader, and takes no WAL
		return err
	}
	r, err := e.watch.Receiver(ctx)
	if err != nil {
		return err
	}
	streams := r != nil && (s.State == StateNormal || s.State == StateCatchup)
	if err := e.keepSettings(ctx); err != nil {
		return err
	}
	lock, err := e.watch.ConnLock(ctx)
	if err != nil || lock.Mode == ConnAny {
		// The server wants a channel to answer, and until a receiver has connected it
		// does not know what is in the file.
		if lock.ConnLock, err = e.readLock(); err != nil {
			return err
		}
	}
	o.Streaming = streams && !lock.isDeaf() // one that has connected hangs up
	o.Recovering = r == nil && p.Received == 0 && !lock.RedoDone
	o.Upstream, o.Address = e.upstreamOf(lock.ConnLock)
	if o.Address != "" && r == nil && s.State == StateNeedRepair && e.isWrongKind(ha.Upstream{Member: o.Upstream, Address: o.Address}, s.Role) {
		o.Address = "" // it does not follow, until it is told to once more
	}
	if lock.Mode == ConnAny && r != nil {
		// Somebody else's doing. It calls itself something else there, so it is to be told to
		// follow once more: a commit waits for names.
		o.Address, o.Upstream = r.upstream(), ""
	}
	return nil
}

// observeFiles says what the files of a server tell that does not answer.
func (e *Engine) observeFiles(ctx context.Context, o *ha.Observation) error {
	var errs []error
	if o.Data == ha.DataPresent && o.Running && e.wroteSince(stateFile) { // an older one is about the server before
		s, err := readStateFile(e.cfg.DataDir)
		errs = append(errs, err)
		o.Role, o.Timeline = s.Mode.Role(), uint32(s.Term)
	}
	lock, err := e.readLock()
	errs = append(errs, err)
	d, err := e.readControl(ctx)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	o.SystemID, o.LSN = strconv.FormatUint(d.SystemID, 10), max(d.Checkpoint, d.MinRecovery)
	if o.Data == ha.DataPresent && !o.Running {
		role, err := e.leftRole(ctx)
		o.Role = role
		errs = append(errs, err, e.measureStopped(d, o))
	}
	if o.Role != ha.RolePrimary {
		o.Upstream, o.Address = e.upstreamOf(lock)
	}
	return errors.Join(errs...)
}

// firstTerm is what a server counts from (knl_instance.h).
const firstTerm = 1

// measureStopped adds where the WAL of a stopped server ends, and its term: that
// of the last record which the control file knows. After an orderly stop of a
// primary it is the end of all.
func (e *Engine) measureStopped(d ControlData, o *ha.Observation) error {
	r, err := e.cfg.ReadRecord(e.cfg.DataDir, d.Checkpoint)
	if err != nil {
		return fmt.Errorf("cannot determine the end of the WAL: %w", err)
	}
	o.Timeline = max(uint32(r.Term), firstTerm)
	o.LSN = max(r.End, d.MinRecovery)
	o.Clean = d.State == ControlShutDown && o.Role == ha.RolePrimary
	return nil
}

// Checkpoint makes the server write out what a stop would have to write.
func (e *Engine) Checkpoint(ctx context.Context) error {
	return e.failed("checkpoint", e.client.Checkpoint(ctx))
}
