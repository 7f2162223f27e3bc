// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/cm"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// sharing is the state of a server with ss_enable_dms. The server's role depends on the holder of
// the database lock, as reported by CM's agent, and on the reforms that the holder starts
// (reform.go). All servers share one WAL, which is stored next to the shared volume. The leader
// writes it and the others apply it. A primary also writes rows to the volume as evidence of its
// role.
type sharing struct {
	s      *Server
	id     int
	volume string
	link   *cm.Client
	// following means that the server was started as part of a standby cluster (-z).
	following bool
	asks      chan struct{} // requests from gs_ctl switchover
	takes     bool          // the server was asked to take over the lock and does not have it yet
	joined    chan struct{} // closed when the server's first reform has ended; see accept
	stuck     atomic.Bool   // a member is lost, and no reform has completed without it
	reform    atomic.Bool   // this server has started a reform
}

const (
	dmsOffset   = 6001
	lockPrimary = "dms_reformer_lock"
	shareEvery  = 50 * time.Millisecond // 500 ms on the real server
	handTime    = 5 * time.Second
)

var errStorage = errors.New("the storage's server is gone")

// newSharing waits for the storage master, as the real server does when it first accesses a file on
// the volume. The wait has no timeout, and happens before the server writes its PID. Like dms_init,
// newSharing fails if no agent responds.
func newSharing(s *Server, following bool) (*sharing, error) {
	d := &sharing{s: s, following: following, id: s.cfg.int("ss_instance_id"), asks: make(chan struct{}, 1), joined: make(chan struct{})}
	var err error
	if d.volume, err = disk.Of(os.Getenv("DSS_HOME")); err != nil {
		return nil, err
	}
	ends := make(chan os.Signal, 1)
	signal.Notify(ends, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(ends)
	for !d.hasMaster() {
		select {
		case <-ends:
			return nil, errShutdown
		case <-time.After(shareEvery):
		}
	}
	if d.link, err = cm.Dial("dms_res", uint32(d.id)+dmsOffset); err != nil {
		return nil, err
	}
	return d, d.open()
}

// hasMaster reports whether the storage master used by this host's dssserver is running.
func (d *sharing) hasMaster() bool {
	status, err := os.ReadFile(os.Getenv("DSS_HOME") + "/status")
	if err != nil {
		return false
	}
	_, word, _ := strings.Cut(string(status), "Master id is ")
	master, err := strconv.Atoi(strings.TrimRight(word, " ."))
	v, verr := d.look()
	return errors.Join(err, verr) == nil && postmaster.Alive(v.Storage[master])
}

// look reads the volume.
func (d *sharing) look() (disk.State, error) { return disk.Read(d.volume) }

// storageRuns reports whether this host's dssserver is running.
func storageRuns() bool {
	text, err := os.ReadFile(os.Getenv("DSS_HOME") + "/process/dss.process")
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return err == nil && pid > 0 && postmaster.Alive(pid)
}

func (d *sharing) start() error {
	if err := d.s.enter(opengauss.ModeStandby); err != nil {
		return err
	}
	err := disk.Change(d.volume, func(v *disk.State) error {
		v.Waiting[d.id] = os.Getpid()
		if d.s.cfg.text("ss_disaster_mode") != "single" {
			v.StandbyCluster = d.following
		}
		return nil
	})
	if err != nil {
		return err
	}
	d.s.tasks.Go(d.run)
	return nil
}

func (d *sharing) run() {
	tick := time.NewTicker(shareEvery)
	defer tick.Stop()
	for {
		if err := d.round(); err != nil {
			d.s.cancel(err)
			return
		}
		select {
		case <-tick.C:
		case <-d.s.ctx.Done():
			return
		}
	}
}

// round checks the lock and the volume once. An error stops the server.
func (d *sharing) round() error {
	if !storageRuns() {
		return errStorage
	}
	v, err := d.look()
	if err != nil {
		return err
	}
	if err := d.follow(&v); err != nil {
		return err
	}
	hand := 0
	switch d.role() {
	case opengauss.ModePrimary:
		err = disk.Write(d.volume, d.id, func(v *disk.State) {
			v.Mark(disk.Row{Instance: d.id, PID: os.Getpid()})
			hand, v.Hand = v.Hand, 0
		})
	case opengauss.ModeMainStandby:
		err = disk.Write(d.volume, d.id, func(*disk.State) {})
	default:
		err = d.apply()
	}
	if err != nil {
		return err
	}
	if d.link == nil {
		d.link, _ = cm.Dial("dms_res", uint32(d.id)+dmsOffset) // if the agent is unreachable, the server keeps its current role
		return nil
	}
	if err := d.talk(hand); err != nil {
		_ = d.link.Close()
		d.link = nil
	}
	return nil
}

// role is Primary, Main Standby or Standby.
func (d *sharing) role() opengauss.ServerMode {
	d.s.mu.Lock()
	defer d.s.mu.Unlock()
	if d.s.isMainLocked() {
		return opengauss.ModeMainStandby
	}
	return d.s.mu.mode
}

// talk queries the agent. An error means that the connection failed.
func (d *sharing) talk(hand int) error {
	if err := d.link.Refresh(); err != nil {
		return err
	}
	if hand != 0 && hand != d.id+1 {
		d.become(opengauss.ModeStandby)
		return d.give(uint32(hand) - 1 + dmsOffset)
	}
	select {
	case <-d.asks:
		if err := disk.Write(d.volume, d.id, func(v *disk.State) { v.Hand = d.id + 1 }); err != nil {
			d.s.cancel(err)
		}
		d.takes = true
	default:
	}
	me := uint32(d.id) + dmsOffset
	if d.takes { // the new owner also requests the transfer until it has the lock
		if _, err := d.link.Transfer(lockPrimary, me); err != nil {
			return err
		}
	}
	owner, code, err := d.link.Owner(lockPrimary)
	if err != nil || code != cm.Done || owner != me {
		return err
	}
	d.takes = false
	d.judge()
	return nil
}

// give transfers the database lock to another instance. It ignores the agent's result codes and
// retries until that instance is reported as the owner.
func (d *sharing) give(to uint32) error {
	for end := time.Now().Add(handTime); time.Now().Before(end); {
		code, err := d.link.Transfer(lockPrimary, to)
		if err != nil {
			return err
		}
		d.s.out.printf("handed the lock to instance %d: %d", to-dmsOffset, code)
		owner, code, err := d.link.Owner(lockPrimary)
		if err != nil || code == cm.Done && owner == to {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

// become asks the postmaster to change the server's role, and waits until it has done so.
func (d *sharing) become(mode opengauss.ServerMode) {
	done := make(chan struct{})
	d.s.post(func() {
		defer close(done)
		d.s.must(d.enter(mode))
	})
	select {
	case <-done:
	case <-d.s.ctx.Done():
	}
}

// requests handles the requests of gs_ctl.
func (d *sharing) requests(switchover bool) {
	if switchover {
		select {
		case d.asks <- struct{}{}:
		default:
		}
	}
}

// opened waits until the server accepts connections. It returns false if the server exits first.
func (d *sharing) opened(ctx context.Context) bool {
	if d == nil {
		return true
	}
	select {
	case <-d.joined:
		return true
	case <-ctx.Done():
		return false
	}
}

// serves blocks a session while a failed member holds pages that the session may need.
func (d *sharing) serves(ctx context.Context) error {
	if d == nil || !d.stuck.Load() {
		return nil
	}
	for d.stuck.Load() {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(shareEvery):
		}
	}
	return sql.Errorf("XX000", "failed to request snapshot as current node is in reform!")
}
