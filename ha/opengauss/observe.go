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
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// observeLimit bounds an observation whose context has no earlier deadline.
const observeLimit = 5 * time.Second

// Observe queries the server over a persistent connection. It reads files only if the server is not
// running or does not respond: the control file, and the state file while a process exists. A
// server counts as unresponsive after 5 s, or when ctx is done.
func (e *Engine) Observe(ctx context.Context) (o ha.Observation, err error) {
	return e.monitor.observeNow(ctx)
}

func (mo *monitor) observeNow(ctx context.Context) (o ha.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	return mo.observer.Observe(ctx, mo.observe)
}

func (mo *monitor) observe(ctx context.Context) (o ha.Observation, err error) {
	defer mo.restore.Report(&o, mo.managed.parameters())
	defer mo.warmer.observe(mo.peers, &o)
	defer mo.columns.Observe(mo.dir, &o, mo.inBackground)
	state, derr := mo.dir.State()
	o.Data = state
	o.Admits = mo.managed.admits()
	o.Copy = mo.copied.Progress()
	srv, err := mo.procs.Find()
	if err != nil {
		return ha.Observation{}, mo.failed("observe", err)
	}
	if derr != nil && srv.DirErr == nil { // responses from memory do not prove that the server can write
		srv.DirErr, srv.Astray = derr, srv.PID != 0
	}
	mo.noteExit()
	defer mo.crashes.Report(&o)
	defer mo.custodian.reportDoubts(&o)
	defer mo.memory.report(srv.PID, &o)
	o.Running = srv.Runs()
	if srv.Astray {
		mo.observeAstray(ctx, srv, &o)
		return o, nil
	}
	if srv.DirErr != nil {
		o.ProblemCode, o.Problem = cause.DataUnreadable, unseenDir(srv.DirErr)
		return o, nil
	}
	if state == ha.DataNone && mo.cfg.DCF {
		o.Group, err = mo.managed.configuredGroup()
	}
	if state == ha.DataNone || state == ha.DataForeign {
		return o, mo.failed("observe", err)
	}
	var problems []string
	o.Clean = mo.leavesGroup(ctx, srv.PID)
	if srv.PID != 0 && !o.Clean {
		seen, written := o, mo.managed.assumed.written.Load()
		err := mo.observeServer(ctx, srv.PID, &seen)
		if err == nil {
			seen.Unserved = state == ha.DataPresent && !seen.Writable && mo.control.unserved(ctx)
			mo.managed.checkAssumptions(srv.PID, written, &seen)
			mo.addInspection(srv.PID, &seen)
			mo.addRecoveryTime(ctx, srv.PID, &seen)
			mo.observeOtherManager(ctx, &seen)
			mo.custodian.noteConfirmed(&seen)
			mo.seen.keep(srv.PID, seen)
			return seen, nil
		}
		if last, responds := mo.observeDespite(ctx, err, srv.PID, seen); responds {
			return last, nil
		}
		if p := mo.loginProblem(srv, err); p.Text != "" {
			problems, o.ProblemCode = append(problems, p.Text), p.Code
		}
	}
	queryTimedOut := srv.PID != 0 && ctx.Err() != nil
	err = mo.observeFiles(ctx, &o)
	switch {
	case err == nil:
	case !queryTimedOut:
		problems = append(problems, err.Error())
	case len(problems) == 0: // the files are not the cause
		problems = append(problems, "the server does not respond while it starts or stops"+mo.startFailure())
	}
	// The state file's term lags behind a standby's position, which would look like diverged WAL.
	if last := (ha.Observation{}); srv.PID != 0 && mo.seen.recall(srv.PID, &last) {
		o.Timeline = max(o.Timeline, last.Timeline)
	}
	if !mo.subscribed.exist() { // a crashed subscriber is restarted, because it may have confirmed WAL that only it has
		mo.seen.recallRecoveryTime(&o)
	}
	o.Silent = mo.stream.Silence()
	o.Problem, o.Unserved = strings.Join(problems, "; "), state == ha.DataPresent && mo.control.unserved(ctx)
	return o, nil
}

// observeServer queries the server.
func (mo *monitor) observeServer(ctx context.Context, pid int, o *ha.Observation) error {
	s, err := mo.watch.State(ctx)
	if err != nil {
		return err
	}
	p, err := mo.watch.Position(ctx)
	if err != nil {
		return err
	}
	id, err := mo.control.systemID(ctx)
	if err != nil {
		return err
	}
	o.Answers = true
	o.Role = s.Role
	o.SystemID = id
	o.Timeline = uint32(p.Term)
	mo.managed.observeRestart(ctx, pid, s.Role != ha.RolePrimary && s.Role != ha.RoleNormal, o)
	if s.Role == ha.RolePrimary || s.Role == ha.RoleNormal {
		if p.Term == 0 {
			o.Timeline = mo.resumedTerm(ctx, pid)
		}
		err := mo.observePrimary(ctx, o)
		if mo.leads(s.Role) {
			o.Role = ha.RolePrimary // the role as the manager sees it
		}
		return err
	}
	describeReplica(s, p, mo.managed.restart.ofOtherTool(), o)
	if mo.cfg.DCF {
		err := mo.observeFollower(ctx, o)
		o.Streaming = o.Streaming && !s.NeedsBuild() // it is connected to the leader but accepts no WAL
		return err
	}
	r, err := mo.watch.Receiver(ctx)
	if err != nil {
		return err
	}
	if err := mo.observeStandby(ctx, s, p, r, o); err != nil {
		return err
	}
	// The promotion of a standby cluster waits until the main standby's own standbys have its WAL.
	if senders, err := mo.watch.Senders(ctx); err == nil {
		o.Receivers = receiversOf(senders)
	}
	if o.Streaming {
		mo.watchStream(ctx, pid, r, o)
		mo.knowSystem(pid)
	} else {
		o.Silent = mo.stream.Silence()
	}
	return nil
}

// resumedTerm returns the term of a primary that has started after a clean shutdown, or 0 if its last checkpoint
// cannot be read. A server reports its term only if it has replayed WAL.
func (mo *monitor) resumedTerm(ctx context.Context, pid int) uint32 {
	var known ha.Observation
	if mo.seen.recall(pid, &known) && known.Timeline != 0 {
		return known.Timeline
	}
	if d, err := mo.control.read(ctx); err != nil || mo.measureStopped(d, &known) != nil {
		return 0
	}
	return known.Timeline
}

// observePrimary adds the state of a primary. A primary that is stepping down counts as writable
// until its role changes.
func (mo *monitor) observePrimary(ctx context.Context, o *ha.Observation) (err error) {
	o.Writable = true
	if o.LSN, err = mo.watch.WritePosition(ctx); err != nil {
		return err
	}
	if mo.cfg.DCF {
		return mo.observeLeader(ctx, o) // the group decides what is acknowledged
	}
	senders, err := mo.watch.Senders(ctx)
	if err != nil {
		return err
	}
	o.Receivers = receiversOf(senders)
	o.Hears = mo.replies.update(senders, o.Receivers, Channel.received)
	values, err := mo.watch.settings(ctx, "synchronous_standby_names", "most_available_sync", "synchronous_commit", "enable_stream_replication", "fsync")
	if err != nil || o.Role == ha.RoleNormal { // commits on a normal server never wait
		return err
	}
	level := mo.managed.assumed.overrides.serverLevel(ctx, mo.watch, values[2], false)
	o.Sync, err = syncInForce(values[0], values[1], level, values[3])
	if err != nil {
		o.Problem = err.Error()
		o.ProblemCode = cause.SettingUnreadable
		o.NeedsSetUp = true
	}
	if err != nil && values[1] != "on" && values[3] != "off" && commitWaits(level, false) {
		o.UnnamedSyncK = guc.AwaitedStandbys(values[0])
	}
	if clash := nameClash(senders, o.Sync); clash != "" {
		mo.managed.assumed.gap.Suspect(clash)
	}
	if o.Sync.K > 0 && mo.sharesCommitMode() {
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, sharedCommitWarning)
	}
	if o.Sync.K > 0 && values[4] == "off" {
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, engine.FsyncOff)
	}
	return nil
}

// settings queries the values of several parameters at once.
func (c *Client) settings(ctx context.Context, names ...string) ([]string, error) {
	all, err := c.probeQuery(ctx, "SHOW "+strings.Join(names, "; SHOW "))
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
	if !commitWaits(commit, false) {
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

// describeReplica adds the state that every server other than a primary has.
func describeReplica(s HAState, p Position, ofOtherTool bool, o *ha.Observation) {
	o.LSN, o.Applied = max(p.Received, p.Applied), p.Applied
	if s.NeedsBuild() {
		o.ProblemCode, o.Problem = cause.NeedsBuild, "needs a build: "+string(s.Detail)
	}
	o.Untaken = s.Role == ha.RoleMainStandby || ofOtherTool
	if o.Untaken {
		o.Unfit = "another tool set it up as a member of a disaster recovery standby cluster"
	}
}

// observeStandby adds the state of streaming replication. The receiver is nil if the server has none.
func (mo *monitor) observeStandby(ctx context.Context, s HAState, p Position, r *Receiver, o *ha.Observation) (err error) {
	if r != nil && s.State == StateNeedRepair { // the receiver may have connected, and added to the position, since then
		if s, err = mo.watch.State(ctx); err != nil {
			return err
		}
	}
	streams := r != nil && (s.State == StateNormal || s.State == StateCatchup)
	if err := mo.managed.keepSettings(ctx); err != nil {
		return err
	}
	lock, err := mo.watch.ConnLock(ctx)
	lockUnknown := err != nil
	if lockUnknown || lock.Mode == ConnAny {
		// The server reports the lock only if it has a channel, and it does not read the file until
		// a receiver has connected.
		if lock.ConnLock, err = readLock(mo.dir); err != nil {
			return err
		}
	}
	o.Streaming = streams && !lock.isDeaf() // a receiver that has connected will disconnect
	o.Recovering = r == nil && p.Received == 0 && !lock.RedoDone
	if o.Recovering && (lockUnknown || mo.watch.usesExtremeRTO(ctx)) {
		if err := mo.observeRedo(ctx, o); err != nil {
			return err
		}
	}
	o.Upstream, o.Address = mo.managed.upstreamOf(lock.ConnLock)
	if o.Address != "" && r == nil && s.State == StateNeedRepair && mo.roles.isWrongKind(ha.Upstream{Member: o.Upstream, Address: o.Address}, s.Role) {
		o.Address = "" // the standby does not count as following until Follow is called again
	}
	if lock.Mode == ConnAny && r != nil {
		// Another program changed the upstream. The standby has a different name there, and synchronous
		// standbys are identified by name, so the standby must be told to follow again.
		o.Address, o.Upstream = r.upstream(), ""
	}
	mo.observeUnmanaged(o)
	return nil
}

// observeFiles adds the state found in the files of a server that does not respond.
func (mo *monitor) observeFiles(ctx context.Context, o *ha.Observation) error {
	var errs []error
	if o.Data == ha.DataPresent && o.Running && mo.dir.WrittenSinceStart(stateFile) { // an older file describes the previous server process
		s, err := readStateFile(mo.cfg.DataDir)
		errs = append(errs, err)
		o.Role, o.Timeline = s.Mode.Role(), uint32(s.Term)
	}
	lock, err := readLock(mo.dir)
	errs = append(errs, err)
	d, err := mo.control.read(ctx)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	o.SystemID, o.LSN = strconv.FormatUint(d.SystemID, 10), max(d.Checkpoint, d.MinRecovery)
	if o.Data == ha.DataPresent && !o.Running {
		role, err := mo.control.leftRole(ctx)
		o.Role = role
		errs = append(errs, err, mo.measureStopped(d, o))
		if err := mo.dir.CheckVolumes(); err != nil {
			o.Unfit, o.Warnings = engine.VolumeMissing, o.Warnings.With(ha.AlarmFilesMissing, err.Error())
		}
	}
	if o.Role != ha.RolePrimary {
		o.Upstream, o.Address = mo.managed.upstreamOf(lock)
	}
	return errors.Join(errs...)
}

// firstTerm is a server's initial term (knl_instance.h).
const firstTerm = 1

// measureStopped adds the WAL end and term of a stopped server, taken from the last record that the
// control file refers to. After a clean shutdown of a primary, that is the true end of the WAL.
func (mo *monitor) measureStopped(d ControlData, o *ha.Observation) error {
	r, err := mo.cfg.ReadRecord(mo.cfg.DataDir, d.Checkpoint)
	if err != nil {
		return fmt.Errorf("cannot determine the end of the WAL: %w", err)
	}
	o.Timeline = max(uint32(r.Term), firstTerm)
	o.LSN = max(r.End, d.MinRecovery)
	o.Clean = d.State == ControlShutDown && o.Role == ha.RolePrimary
	return nil
}
