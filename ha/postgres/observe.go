// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine/othermanager"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// observeTimeout is the timeout for an observation whose context has no earlier deadline.
const observeTimeout = 5 * time.Second

// Observe runs one query over a persistent connection. It reads the data directory only if the
// server is stopped or unresponsive, and then runs pg_controldata if the control file has changed.
// A server counts as unresponsive if it does not reply within 5 s or before ctx is done. If a file
// system hangs, Observe fails 5 s after that.
//
// A primary that rejects the connection (no free connection slot, database postgres dropped,
// pg_hba.conf broken) counts as responsive. Observe tries other ways to connect and, if all fail,
// reports the last observed state with the reason in Problem.
func (e *Engine) Observe(ctx context.Context) (o ha.Observation, err error) {
	return e.monitor.observeNow(ctx)
}

func (mo *monitor) observeNow(ctx context.Context) (o ha.Observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	o, err = mo.observer.Observe(ctx, mo.observe)
	return o, mo.failed("observe", err)
}

func (mo *monitor) observe(ctx context.Context) (o ha.Observation, err error) {
	state, derr := mo.dir.State()
	if errors.Is(derr, pgdata.ErrConverting) {
		return mo.observeConversion(), nil
	}
	o.Data, o.Copy = state, mo.copied.Progress()
	srv, err := mo.procs.find()
	if err != nil {
		return ha.Observation{}, err
	}
	if derr != nil && srv.dirErr == nil { // a reply served from memory does not prove that the server can write
		srv.dirErr, srv.displaced = derr, srv.pid != 0
	}
	o.Running = srv.runs()
	mo.noteExit()
	mo.passFile.Refresh()
	defer mo.crashes.Report(&o)
	defer mo.custodian.reportDoubts(ctx, &o)
	defer mo.custodian.reportRival(mo.custodian.rivals.last(), &o)
	defer mo.restore.Report(&o, mo.conf.Parameters())
	defer func() { mo.finishObservation(&o, state, srv.displaced) }()
	if srv.displaced {
		mo.observeDisplaced(ctx, srv, &o)
		return o, nil
	}
	if srv.dirErr != nil {
		o.ProblemCode, o.Problem = cause.DataUnreadable, "cannot inspect the data directory: "+srv.dirErr.Error()
		return o, nil
	}
	if state == ha.DataForeign {
		o.ProblemCode, o.Problem = cause.ForeignFiles, mo.dir.ForeignError().Error()
	}
	if state == ha.DataNone || state == ha.DataForeign {
		return o, nil
	}
	if state == ha.DataPresent {
		defer func() { o.Unserved = !o.Writable && mo.control.Unserved(ctx) }()
	}
	var problems []string
	responded := false
	if srv.pid != 0 {
		asked := mo.replies.clock.Since()
		err := mo.observeServer(ctx, srv, &o)
		if err == nil {
			mo.local.seen.Store(&lastObservation{srv.pid, o, asked})
			mo.custodian.noteConfirmed(&o)
			mo.slots.report(&o)
			mo.archive.Report(&o)
			mo.logins.recheckRole(srv, &o)
			if why := mo.slots.loginProblem(); o.Problem == "" && o.Role == ha.RoleStandby && o.Address != "" && why != "" {
				o.Problem, o.ProblemCode = why, cause.ReplicationRejected
			}
			mo.reportCollations(srv, &o)
			mo.checkAddress(srv, &o)
			mo.restartForSocket(srv, &o)
			mo.addInspection(srv, &o)
			mo.logins.checkAdmission(srv, &o)
			if srv.file.Status == pgdata.StatusStopping {
				markShuttingDown(&o)
			}
			return o, nil
		}
		o = ha.Observation{Data: state, Running: true, Recovering: notAcceptingConnections(err), Unresponsive: unresponsive(err)}
		what := "the server does not answer: "
		if responded = !o.Unresponsive; responded {
			what = "cannot query the server: "
		}
		problems = append(problems, what+err.Error())
	}
	if err := mo.observeFiles(ctx, &o); err != nil {
		problems = append(problems, err.Error())
	}
	mo.recallRecoveryTime(&o)
	if responded {
		mo.reuseLastObservation(srv, &o)
		o.ProblemCode = cause.ManagerRejected
	}
	o.Problem = strings.Join(problems, "; ")
	return o, nil
}

// finishObservation adds what depends on the rest of an observation, and starts the checks that a standby needs.
func (mo *monitor) finishObservation(o *ha.Observation, state ha.DataState, displaced bool) {
	mo.local.streaming.Store(o.Streaming)
	if mo.custodian.reconnectWatch.isActive() {
		mo.chores.watchArchive()
	}
	mo.archive.ReportOutage(o)
	o.Warnings = o.Warnings.With(readiness.UntestedVersion, untestedVersion(mo.programs.bin().Major))
	if !o.Running {
		mo.local.socket.Release()
	}
	if state == ha.DataPresent && !displaced {
		o.TimelineStart = pgdata.TimelineStart(mo.dir.Path("pg_wal"), o.Timeline)
	}
	if o.Answers && !o.Writable && state == ha.DataPresent {
		mo.custodian.watchWAL(*o)
	}
	if !o.Streaming && !o.Writable {
		o.Silent = mo.stream.Silence()
		if o.Running && state == ha.DataPresent {
			mo.custodian.watchGate()
		}
	}
}

// markShuttingDown updates o for a server that serves existing sessions but accepts no new ones.
// SIGTERM, from kill or a supervisor, makes the server wait for its last client, and the engine's
// own session is such a client. The server is unusable until it is restarted.
func markShuttingDown(o *ha.Observation) {
	const why = "the server is in a smart shutdown (SIGTERM): it rejects new connections and stops when its last client disconnects"
	o.Problem, o.ProblemCode = why, cause.SmartShutdown
	if o.Role == ha.RoleStandby {
		markNeedsRestart(o, why)
		return
	}
	o.Answers, o.Writable = false, false
}

// checkAddress detects a server that is unreachable at its configured address, typically because it
// was started manually for maintenance on another port or only on its socket. Such a standby must
// be restarted; if promoted, it would be a primary without clients or standbys.
func (mo *monitor) checkAddress(srv server, o *ha.Observation) {
	var why string
	switch {
	case srv.file.Status != pgdata.StatusReady: // the pid file is written line by line, with the status last
		return
	case srv.file.Port != mo.cfg.Port:
		why = fmt.Sprintf("the server was started on port %d instead of %d", srv.file.Port, mo.cfg.Port)
	case !srv.file.Listens && mo.cfg.Listen != "":
		why = "the server was started without listen_addresses"
	default:
		return
	}
	o.Problem, o.ProblemCode = why, cause.WrongAddress
	if o.Role == ha.RoleStandby {
		markNeedsRestart(o, why)
	} else {
		o.Problem += ", so clients cannot reach it"
	}
}

// observationQuery fetches the whole state in one query, using only features of PostgreSQL 12.
//
// The control file holds the timeline of the last checkpoint, so the query takes a primary's
// timeline from the name of its current segment and a standby's from its WAL receiver. A receiver
// briefly appears as streaming before the upstream rejects it for a missing slot; the next
// observation corrects that.
//
// The query calls functions instead of the views pg_stat_activity and pg_stat_replication, which
// read pg_authid and pg_database. A lock on those catalogs (VACUUM FULL, a forgotten transaction)
// would make a healthy server appear hung.
const observationQuery = `
SELECT r.standby,
  (SELECT system_identifier::text FROM pg_control_system()),
  CASE WHEN r.standby THEN greatest((SELECT timeline_id FROM pg_control_checkpoint()),
      (SELECT min_recovery_end_timeline FROM pg_control_recovery()), w.received_tli)::bigint
    ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END,
  coalesce(CASE WHEN r.standby THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
    ELSE pg_current_wal_flush_lsn() END, '0/0')::text,
  coalesce(CASE WHEN r.standby THEN pg_last_wal_replay_lsn() END, '0/0')::text,
  coalesce(w.pid, 0), coalesce(w.status = 'streaming', false),
  r.standby AND pg_last_wal_receive_lsn() IS NULL AND NOT EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE backend_type = 'startup'
    AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RecoveryWalAll')),
  coalesce(extract(epoch FROM clock_timestamp() - w.last_msg_receipt_time) * 1e6, 0)::bigint,
  coalesce(current_setting('gausskit.upstream', true), ''), coalesce(current_setting('gausskit.address', true), ''),
  coalesce(current_setting('gausskit.patience', true), ''),
  current_setting('primary_conninfo'), current_setting('cluster_name'), current_setting('synchronous_standby_names'),
  g.pending, g.room,
  CASE WHEN r.standby THEN pg_is_wal_replay_paused() ELSE false END, current_setting('recovery_min_apply_delay'),
  array_to_string(ARRAY[current_setting('max_connections'), current_setting('max_worker_processes'), current_setting('max_wal_senders'),
    current_setting('max_prepared_transactions'), current_setting('max_locks_per_transaction')], ' '),
  coalesce((SELECT json_agg(json_build_object('member', s.application_name, 'streaming', w.state = 'streaming',
      'sync', w.sync_state IN ('sync', 'quorum'), 'flushed', w.flush_lsn, 'applied', w.replay_lsn,
      'logical', s.datid IS NOT NULL, 'user', s.usesysid::bigint, 'address', host(s.client_addr),
      'connection', s.pid, 'reply', CASE WHEN to_jsonb(w) ? 'reply_time' THEN coalesce(to_jsonb(w) ->> 'reply_time', 'none') END))
    FROM pg_stat_get_activity(NULL) s JOIN pg_stat_get_wal_senders() w ON w.pid = s.pid
    WHERE w.flush_lsn IS NOT NULL OR w.state = 'streaming')::text, '[]'),
  coalesce((SELECT json_object_agg(slot_name, coalesce(active_pid, 0)) FROM pg_get_replication_slots())::text, '{}'),
  pg_conf_load_time()::text,
  NOT current_setting('fsync')::bool, NOT current_setting('full_page_writes')::bool, current_setting('wal_receiver_timeout')::interval,
  ARRAY(SELECT DISTINCT application_name FROM pg_stat_get_activity(NULL) WHERE ` + othermanager.Sessions + `),
  CASE WHEN r.standby THEN '0/0' ELSE (SELECT redo_lsn::text FROM pg_control_checkpoint()) END,
  pg_size_bytes(current_setting('shared_buffers')), pg_size_bytes(current_setting('wal_segment_size')),
  coalesce(current_setting('recovery_init_sync_method', true) = 'syncfs', false),
  ARRAY(SELECT ARRAY[pid, coalesce(usesysid::bigint, -1)] FROM pg_stat_get_activity(NULL)
    WHERE application_name = '` + applicationName + `' AND client_port > 0 AND query LIKE '%pg_read_binary_file%')
FROM (SELECT pg_is_in_recovery() AS standby) r LEFT JOIN pg_stat_wal_receiver w ON true,
  (SELECT coalesce(bool_or(pending_restart AND source <> 'command line' AND NOT room), false) AS pending,
      coalesce(bool_or((pending_restart OR source = 'command line') AND room), false) AS room
    FROM (SELECT *, name IN ('max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction') AS room
      FROM pg_settings) s) g`

// observationRow is one row of the result of observationQuery.
type observationRow struct {
	standby           bool
	systemID          string
	version           string // without the packager's suffix
	timeline          int64
	lsn, applied      string
	session           int // process ID of the manager's session
	receiver          int // process ID; 0 if none
	streaming         bool
	recovering        bool // local WAL is still being replayed: nothing was received since the start, and recovery is not waiting
	asked             time.Time
	began             time.Duration // when the query was sent, on the clock of monitor.replies
	silent            int64         // microseconds
	upstream, address string
	wantedTimeout     string // the receiver's timeout for a silent upstream, as set by its manager
	conninfo, cluster string
	sync              string
	pendingRestart    bool   // a setting other than pgdata.LimitSettings is waiting for a restart
	limitsChanged     bool   // the files may have different values for pgdata.LimitSettings
	paused            bool   // replay is paused
	delay             string // recovery_min_apply_delay
	limits            string // values of pgdata.LimitSettings
	receivers         string
	rewinds           [][]int64      // process ID and role of the sessions that appear to be pg_rewind's
	slots             map[string]int // the sender that holds each slot, or 0
	loaded            string         // time of the last reload
	receiverTimeout   time.Duration
	noFsync, noImages bool          // fsync and full_page_writes are off
	redo              string        // where a primary's crash recovery would begin
	buffers, segment  int64         // shared_buffers and wal_segment_size in bytes
	syncfs            bool          // recovery_init_sync_method
	managers          []string      // application names of other HA tools
	inForce           *appliedNames // the value that was in effect before the query
	routeErr          error         // why the usual connection failed
}

func (mo *monitor) observeServer(ctx context.Context, srv server, o *ha.Observation) error {
	a, err := mo.queryServer(ctx, srv)
	if err != nil {
		return err
	}
	o.Answers = true
	o.SystemID = a.systemID
	o.Timeline = uint32(a.timeline)
	o.ServerProduct, o.ServerVersion = "PostgreSQL", a.version
	o.PendingRestart, o.OtherManager = a.pendingRestart, othermanager.Of(a.managers...)
	mo.reportLimits(ctx, srv, a, o)
	if a.routeErr != nil {
		o.ProblemCode, o.Problem = cause.ManagerRejected, "using a fallback connection to the server, because the normal one failed: "+a.routeErr.Error()
	}
	if o.LSN, err = ha.ParseLSN(a.lsn); err != nil {
		return err
	}
	receivers, err := parseReceivers(a.receivers)
	if err != nil {
		return err
	}
	mo.chores.raiseVital(&a, receivers)
	mo.chores.favorRewinds(a.rewinds, mo.logins.loginInfoOf(srv).role)
	defer mo.warnOfSettings(srv, &a, o)
	if !a.standby {
		o.Role, o.Writable = ha.RolePrimary, true
		if o.Sync, err = pgconf.ParseSync(a.sync); err != nil {
			o.ProblemCode, o.Problem = cause.SettingUnreadable, err.Error()
			o.UnnamedSyncK = guc.AwaitedStandbys(a.sync)
		}
		receivers = mo.managed.checkSync(srv, mo.logins.loginInfoOf(srv), &a, receivers, o)
		o.Hears = mo.replies.update(a.began, receivers)
		o.Receivers = receiversOf(receivers)
		mo.recoveryTime.report(srv, &a, o)
		return nil
	}
	o.Receivers = receiversOf(validMembers(receivers))
	o.Role, o.Recovering = ha.RoleStandby, a.recovering
	mo.follows.Store(a.address != "")
	mo.checkReplay(ctx, a, o)
	if o.Applied, err = ha.ParseLSN(a.applied); err != nil {
		return err
	}
	mo.recoveryTime.report(srv, &a, o)
	if a.receiver == 0 {
		// The server does not report the timeline of received WAL, so derive it from the WAL files.
		if tli, err := mo.control.TimelineAt(ctx, o.LSN); err == nil {
			o.Timeline = max(o.Timeline, tli)
		} else {
			o.ProblemCode, o.Problem = cause.DataUnreadable, err.Error()
		}
	}
	if a.conninfo != "" {
		o.Upstream, _ = pgconf.SplitName(a.upstream)
		o.Qualified = mo.managed.usesQualifiedName(a.conninfo, a.cluster)
		o.Address = a.address
		o.Streaming = a.streaming
		o.Patience, _ = time.ParseDuration(cmp.Or(a.wantedTimeout, memberTimeout)) // 0 if it was changed by hand
		if o.Streaming {
			o.Silent = max(0, time.Duration(a.silent)*time.Microsecond)
			mo.watchStream(srv, &a, o)
			mo.warnOfTraits(a.receiver, a.conninfo, o)
			o.Silent -= a.unprobed(o.Silent)
		}
		if o.Address == "" { // another program wrote primary_conninfo
			o.Address, o.Alias, o.Problem = mo.foreignUpstream(a.conninfo, a.cluster)
			if o.Problem != "" {
				o.ProblemCode = cause.SettingUnreadable
			}
		}
	}
	checkBacklog(ctx, mo.dir.Path("pg_wal"), o)
	return nil
}

// foreignUpstream extracts the upstream's address from a primary_conninfo that the engine did not
// write. It also returns the name that this server reports to the upstream, if that differs from
// the member name. The name is application_name if set, otherwise cluster_name if set, otherwise
// "walreceiver" (libpqrcv_connect in libpqwalreceiver.c).
func (mo *monitor) foreignUpstream(conninfo, cluster string) (address string, alias ha.MemberID, problem string) {
	params, err := pgformat.ParseConninfo(conninfo)
	if err != nil {
		return "", "", "cannot read primary_conninfo: " + err.Error()
	}
	name := ha.MemberID(strings.ToLower(cmp.Or(params["application_name"], cluster, "walreceiver")))
	if name != mo.cfg.Member && name.Validate() == nil {
		alias = name
	}
	return params["host"] + ":" + cmp.Or(params["port"], "5432"), alias, ""
}

// queryServer runs the observation query on the persistent connection.
func (mo *monitor) queryServer(ctx context.Context, srv server) (observationRow, error) {
	ask := func(ctx context.Context, conn *pgx.Conn) (a observationRow, err error) {
		a.routeErr = mo.local.route.defaultErr
		a.asked = time.Now()
		a.began = mo.replies.clock.Since()
		a.inForce, a.session = mo.managed.inForce.Load(), int(conn.PgConn().PID())
		a.version, _, _ = strings.Cut(conn.PgConn().ParameterStatus("server_version"), " ")
		var slots string
		err = conn.QueryRow(ctx, observationQuery).Scan(&a.standby, &a.systemID, &a.timeline, &a.lsn, &a.applied,
			&a.receiver, &a.streaming, &a.recovering, &a.silent, &a.upstream, &a.address,
			&a.wantedTimeout, &a.conninfo, &a.cluster, &a.sync, &a.pendingRestart, &a.limitsChanged,
			&a.paused, &a.delay, &a.limits, &a.receivers, &slots, &a.loaded, &a.noFsync, &a.noImages, &a.receiverTimeout, &a.managers,
			&a.redo, &a.buffers, &a.segment, &a.syncfs, &a.rewinds)
		if err == nil {
			err = json.Unmarshal([]byte(slots), &a.slots)
		}
		return a, err
	}
	a, err := inquire(ctx, mo.local, srv, ask)
	if sqlstate.Is(err, codeNotInState) { // recovery ended during the query
		a, err = inquire(ctx, mo.local, srv, ask)
	}
	return a, err
}

// receiver is a replication client as reported by the server.
type receiver struct {
	ha.Receiver
	connection int    // process ID of its WAL sender
	reply      string // time of its last reply, on its own clock
	name       string // its application_name
	address    string
	user       uint32 // OID of its role
	logical    bool
	storesOnly bool // it reports no replay position, like pg_receivewal
}

// parseReceivers parses the receivers that the query returned. Their names need not be member
// names.
func parseReceivers(text string) ([]receiver, error) {
	var rows []struct {
		Member     string
		Address    string
		User       uint32
		Logical    bool
		Streaming  bool
		Sync       bool
		Flushed    *ha.LSN
		Applied    *ha.LSN
		Connection int
		Reply      *string
	}
	if err := json.Unmarshal([]byte(text), &rows); err != nil {
		return nil, fmt.Errorf("receivers: %w", err)
	}
	var receivers []receiver
	for _, r := range rows {
		member, _ := pgconf.SplitName(r.Member)
		rec := receiver{
			Receiver: ha.Receiver{Member: member, Streaming: r.Streaming, Sync: r.Sync}, connection: r.Connection,
			name: r.Member, address: r.Address, user: r.User, logical: r.Logical, storesOnly: r.Flushed != nil && r.Applied == nil,
		}
		if r.Flushed != nil {
			rec.Flushed = *r.Flushed
		}
		if r.Applied != nil {
			rec.Applied = *r.Applied
		}
		if r.Reply != nil {
			rec.reply = *r.Reply
		}
		receivers = append(receivers, rec)
	}
	slices.SortFunc(receivers, func(a, b receiver) int { return strings.Compare(string(a.Member), string(b.Member)) })
	return receivers, nil
}

// observeFiles fills in o from the files of a server that does not respond.
func (mo *monitor) observeFiles(ctx context.Context, o *ha.Observation) error {
	var errs []error
	if o.Data == ha.DataPresent {
		role, err := mo.dir.LastRole()
		o.Role = role
		errs = append(errs, err)
	}
	if o.Data == ha.DataPresent && !o.Running {
		if err := mo.dir.CheckVolumes(); err != nil {
			o.Unfit, o.Warnings = volumeFault, o.Warnings.With(ha.AlarmFilesMissing, err.Error())
		} else if err := mo.gate.CheckOwnWAL(mo.custodian.findReset()); err != nil {
			o.Unfit = err.Error()
		}
	}
	d, err := mo.conf.ReadRole()
	errs = append(errs, err)
	if o.Role == ha.RoleStandby {
		o.Upstream, o.Address = d.Upstream.Member, d.Upstream.Address
	}
	c, err := mo.control.Read(ctx)
	if err != nil {
		o.ProblemCode = controlProblemCode(err)
		return errors.Join(append(errs, err)...)
	}
	o.SystemID = c.SystemID
	o.Timeline = c.CurrentTimeline()
	o.LSN = c.KnownEnd()
	if c.State == pgdata.StateShutDown && o.Data == ha.DataPresent {
		errs = append(errs, mo.observeShutdown(c, o))
	}
	return errors.Join(errs...)
}

// observeShutdown fills in o for data that was last shut down as a primary. A server that was started on it
// has not read its first WAL record yet.
func (mo *monitor) observeShutdown(c pgdata.Control, o *ha.Observation) error {
	end, err := mo.dir.CleanEnd(c)
	if _, raised := o.Warnings.Get(ha.AlarmFilesMissing); err != nil && !raised {
		o.Warnings = o.Warnings.With(ha.AlarmFilesMissing,
			fmt.Sprintf("the WAL lacks the last checkpoint at %v, as when the WAL directory is older than the data directory, "+
				"so the server cannot start", c.Checkpoint))
	}
	if o.Running {
		return nil
	}
	unarchived, _ := mo.dir.Unarchived() // only for the report of a stop
	o.Backlog.ArchiveFiles = len(unarchived)
	if err == nil {
		o.Clean, o.LSN = true, end
	}
	return err
}

// controlProblemCode returns the code for a failure to read the control file, or "" if none applies.
func controlProblemCode(err error) string {
	switch {
	case errors.Is(err, ErrVersion):
		return cause.OtherRelease
	case errors.Is(err, pgdata.ErrDamaged), errors.Is(err, fs.ErrNotExist):
		return cause.ControlFile
	}
	return ""
}
