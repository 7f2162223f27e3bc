// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// A host can be replaced while its server still runs without a manager. That server keeps the member's slot, and
// confirms commits under the member's name. The replacement cannot stream, and must not vote for those commits.

// rivalInterval is how often a standby that does not stream examines its slot.
const rivalInterval = time.Second

// rivalQuery returns the position that the user of a slot has confirmed. It ignores a new connection, which the
// upstream may be about to reject. A connection that this server has lost never has a position ahead of the server's.
const rivalQuery = `SELECT restart_lsn::text, coalesce(host(client_addr), 'a local socket') FROM pg_replication_slots JOIN pg_stat_activity ON pid = active_pid
WHERE slot_name = $1 AND restart_lsn IS NOT NULL AND backend_start < now() - interval '1 second'`

// rival is another server that streams through this member's slot.
type rival struct {
	confirmed ha.LSN
	address   string
	upstream  ha.MemberID
	timeline  uint32 // of this member's server
}

// rivalWatch remembers a rival until this member's server has the WAL that the rival has confirmed.
type rivalWatch struct {
	mu      sync.Mutex
	found   rival
	pending bool
	began   time.Time
}

func (w *rivalWatch) last() rival {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.found
}

// reportRival adds to an observation a rival that was found before the observation began. A later result could
// show this server's own progress.
func (cu *custodian) reportRival(r rival, o *ha.Observation) {
	w := &cu.rivals
	w.mu.Lock()
	defer w.mu.Unlock()
	caughtUp := o.Answers && (o.LSN >= r.confirmed || o.Timeline > r.timeline)
	switch {
	case r.confirmed == 0:
	case !caughtUp && !o.Writable:
		o.ConfirmedByOther, o.ProblemCode = r.confirmed, cause.DuplicateName
		o.Problem = fmt.Sprintf("another server, at %s, has streamed from %s under this member's name; stop it. This member does not vote until it has caught up",
			r.address, r.upstream)
	case w.found == r:
		w.found = rival{}
	}
	detached := o.Answers && o.Role == ha.RoleStandby && !o.Streaming
	if !detached || w.pending || time.Since(w.began) < rivalInterval || !cu.reconnectWatch.isActive() {
		return
	}
	w.pending, w.began = true, time.Now()
	timeline, own := o.Timeline, o.LSN
	cu.tasks.run(func(ctx context.Context) {
		d, _ := cu.conf.ReadRole() // after a failure, there is no upstream to ask
		found, err := cu.peers.findRival(ctx, d.Upstream)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.pending, found.timeline = false, timeline
		if err == nil && found.confirmed > max(own, w.found.confirmed) {
			w.found = found
		}
	})
}

// findRival asks the upstream about this member's slot. It returns an error if the slot is not in use.
func (pc *peerClient) findRival(ctx context.Context, up ha.Upstream) (rival, error) {
	if up.Address == "" || up.As != "" { // another cluster's members confirm nothing
		return rival{}, pgx.ErrNoRows
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return rival{}, err
	}
	defer closeSession(conn)
	r := rival{upstream: up.Member}
	var position string
	if err := conn.QueryRow(ctx, rivalQuery, slotName(pc.cfg.Member)).Scan(&position, &r.address); err != nil {
		return rival{}, err
	}
	r.confirmed, err = ha.ParseLSN(position)
	return r, err
}

// checkNoRival is called before a copy, while this member's server is stopped. A member without data does not vote,
// so it waits for as long as another server uses its slot.
func (pc *peerClient) checkNoRival(ctx context.Context, up ha.Upstream) error {
	const timeout, every = 10 * time.Second, 250 * time.Millisecond // time for the upstream to drop the connection of a lost host
	began := time.Now()
	return engine.Poll(ctx, every, "the release of this member's replication slot", func() (bool, error) {
		r, err := pc.findRival(ctx, up)
		if err != nil || time.Since(began) < timeout {
			return err != nil, nil // the copy reports an unreachable upstream
		}
		return false, fmt.Errorf("another server, at %s, streams from %s under this member's name; stop it, or give this member a name of its own",
			r.address, r.upstream)
	})
}
