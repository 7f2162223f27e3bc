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
	"github.com/gausskit/gausskit/internal/message/cause"
)

// observeLimit bounds an observation whose context has no earlier deadline.
const observeLimit = 5 * time.Second

// Observe queries the server over a persistent connection. It reads files only if the server is not
// running or does not respond: the control file, and the state file while a process exists. A
// server counts as unresponsive after 5 s, or when ctx is done.
func (e *Engine) Observe(ctx context.Context) (o ha.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	return e.observer.Observe(ctx, e.observe)
}

func (e *Engine) observe(ctx context.Context) (o ha.Observation, err error) {
	defer e.restore.Report(&o, e.managed.parameters())
	state, derr := e.dir.State()
	o.Data, o.Admits, o.Copy = state, e.managed.admits(), e.copied.Progress()
	srv, err := e.procs.Find()
	if err != nil {
		return ha.Observation{}, e.failed("observe", err)
	}
	if derr != nil && srv.Blind == nil { // responses from memory do not prove that the server can write
		srv.Blind, srv.Astray = derr, srv.PID != 0
	}
	e.noteExit()
	defer e.crashes.Report(&o)
	defer e.custodian.reportDoubts(&o)
	o.Running = srv.Runs()
	if srv.Astray {
		e.observeAstray(ctx, srv, &o)
		return o, nil
	}
	if srv.Blind != nil {
		o.ProblemCode, o.Problem = cause.DataUnreadable, unseenDir(srv.Blind)
		return o, nil
	}
	if state == ha.DataNone && e.cfg.DCF {
		o.Group, err = e.configuredGroup()
	}
	if state == ha.DataNone || state == ha.DataForeign {
		return o, e.failed("observe", err)
	}
	var problems []string
	if srv.PID != 0 {
		seen, written := o, e.assumed.written.Load()
		err := e.observeServer(ctx, srv.PID, &seen)
		if err == nil {
			seen.Unserved = state == ha.DataPresent && !seen.Writable && e.control.unserved(ctx)
			e.checkAssumptions(srv.PID, written, &seen)
			e.addInspection(srv.PID, &seen)
			e.observeOtherManager(ctx, &seen)
			e.custodian.noteConfirmed(&seen, e.inBackground)
			e.seen.keep(srv.PID, seen)
			return seen, nil
		}
		if answers := refusesSession(err) || hasCode(err, noDatabase); answers && e.seen.recall(srv.PID, &seen) {
			seen.Streaming = seen.Streaming && stillReceives(srv.PID)
			seen.ProblemCode, seen.Problem = cause.ManagerRejected, "the server is running but rejects the manager's login: "+err.Error()
			return seen, nil
		}
		if p := e.loginProblem(srv, err); p.Text != "" {
			problems, o.ProblemCode = append(problems, p.Text), p.Code
		}
	}
	if err := e.observeFiles(ctx, &o); err != nil {
		problems = append(problems, err.Error())
	}
	// The state file's term lags behind a standby's position, which would look like diverged WAL.
	if last := (ha.Observation{}); srv.PID != 0 && e.seen.recall(srv.PID, &last) {
		o.Timeline = max(o.Timeline, last.Timeline)
	}
	o.Silent = e.stream.Silence()
	o.Problem, o.Unserved = strings.Join(problems, "; "), state == ha.DataPresent && e.control.unserved(ctx)
	return o, nil
}

// observeServer queries the server.
func (e *Engine) observeServer(ctx context.Context, pid int, o *ha.Observation) error {
	s, err := e.watch.State(ctx)
	if err != nil {
		return err
	}
	p, err := e.watch.Position(ctx)
	if err != nil {
		return err
	}
	id, err := e.control.systemID(ctx)
	if err != nil {
		return err
	}
	o.Answers, o.Role, o.SystemID, o.Timeline = true, s.Role, id, uint32(p.Term)
	e.observeRestart(ctx, pid, s.Role != ha.RolePrimary && s.Role != ha.RoleNormal, o)
	if s.Role == ha.RolePrimary || s.Role == ha.RoleNormal {
		err := e.observePrimary(ctx, o)
		if e.leads(s.Role) {
			o.Role = ha.RolePrimary // the role as the manager sees it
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

// observePrimary adds the state of a primary. A primary that is stepping down counts as writable
// until its role changes.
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
	o.Hears = e.replies.update(senders, o.Receivers, Channel.received)
	values, err := e.watch.settings(ctx, "synchronous_standby_names", "most_available_sync", "synchronous_commit", "enable_stream_replication", "fsync")
	if err != nil || o.Role == ha.RoleNormal { // commits on a normal server never wait
		return err
	}
	o.Sync, err = syncInForce(values[0], values[1], values[2], values[3])
	if err != nil {
		o.ProblemCode, o.Problem, o.NeedsSetUp = cause.SettingUnreadable, err.Error(), true
	}
	if clash := nameClash(senders, o.Sync); clash != "" {
		e.assumed.gap.Suspect(clash)
	}
	if o.Sync.K > 0 && e.sharesCommitMode() {
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, sharedCommitWarning)
	}
	if o.Sync.K > 0 && values[4] == "off" {
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, engine.FsyncOff)
	}
	return nil
}

// settings queries the values of several parameters at once.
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

// syncInForce returns the set that commits wait for. If other settings let the server acknowledge
// commits that no standby has, the result is asynchronous regardless of the names.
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

// receiversOf lists the standbys among the senders. A member that reconnects before its old
// connection times out briefly has two senders, and the streaming one is used.
func receiversOf(senders []Downstream) []ha.Receiver {
	var found []ha.Receiver
	for _, s := range senders {
		m := memberNamed(s.Name)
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

// observeStandby adds the state of a server that is not a primary.
func (e *Engine) observeStandby(ctx context.Context, s HAState, p Position, o *ha.Observation) error {
	o.LSN, o.Applied = max(p.Received, p.Applied), p.Applied
	if s.NeedsBuild() {
		o.ProblemCode, o.Problem = cause.NeedsBuild, "needs a build: "+string(s.Detail)
	}
	if o.Untaken = s.Role == ha.RoleMainStandby || e.restart.ofOtherTool(); o.Untaken {
		o.Unfit = "another tool set it up as a member of a disaster recovery standby cluster"
	}
	if e.cfg.DCF {
		err := e.observeFollower(ctx, o)
		o.Streaming = o.Streaming && !s.NeedsBuild() // it is connected to the leader but accepts no WAL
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
	lockUnknown := err != nil
	if lockUnknown || lock.Mode == ConnAny {
		// The server reports the lock only if it has a channel, and it does not read the file until
		// a receiver has connected.
		if lock.ConnLock, err = readLock(e.dir); err != nil {
			return err
		}
	}
	o.Streaming = streams && !lock.isDeaf() // a receiver that has connected will disconnect
	o.Recovering = r == nil && p.Received == 0 && !lock.RedoDone
	if o.Recovering && (lockUnknown || e.watch.usesExtremeRTO(ctx)) {
		if err := e.observeRedo(ctx, o); err != nil {
			return err
		}
	}
	o.Upstream, o.Address = e.managed.upstreamOf(lock.ConnLock)
	if o.Address != "" && r == nil && s.State == StateNeedRepair && e.isWrongKind(ha.Upstream{Member: o.Upstream, Address: o.Address}, s.Role) {
		o.Address = "" // the standby does not count as following until Follow is called again
	}
	if lock.Mode == ConnAny && r != nil {
		// Another program changed the upstream. The standby has a different name there, and synchronous
		// standbys are identified by name, so the standby must be told to follow again.
		o.Address, o.Upstream = r.upstream(), ""
	}
	e.observeUnmanaged(o)
	return nil
}

// observeFiles adds the state found in the files of a server that does not respond.
func (e *Engine) observeFiles(ctx context.Context, o *ha.Observation) error {
	var errs []error
	if o.Data == ha.DataPresent && o.Running && e.dir.WrittenSinceStart(stateFile) { // an older file describes the previous server process
		s, err := readStateFile(e.cfg.DataDir)
		errs = append(errs, err)
		o.Role, o.Timeline = s.Mode.Role(), uint32(s.Term)
	}
	lock, err := readLock(e.dir)
	errs = append(errs, err)
	d, err := e.control.read(ctx)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	o.SystemID, o.LSN = strconv.FormatUint(d.SystemID, 10), max(d.Checkpoint, d.MinRecovery)
	if o.Data == ha.DataPresent && !o.Running {
		role, err := e.control.leftRole(ctx)
		o.Role = role
		errs = append(errs, err, e.measureStopped(d, o))
		if err := e.dir.CheckVolumes(); err != nil {
			o.Unfit, o.Warnings = engine.VolumeMissing, o.Warnings.With(ha.AlarmFilesMissing, err.Error())
		}
	}
	if o.Role != ha.RolePrimary {
		o.Upstream, o.Address = e.managed.upstreamOf(lock)
	}
	return errors.Join(errs...)
}

// firstTerm is a server's initial term (knl_instance.h).
const firstTerm = 1

// measureStopped adds the WAL end and term of a stopped server, taken from the last record that the
// control file refers to. After a clean shutdown of a primary, that is the true end of the WAL.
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
