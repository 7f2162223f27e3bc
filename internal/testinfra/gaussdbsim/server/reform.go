// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"maps"
	"os"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
)

// This file simulates reforms. Real servers coordinate them over their interconnect, and simulated
// ones through the volume. GAUSSDBSIM_REFORM is the duration of a reform, and also how long a
// standby that has just joined delays its first client.

func reformTime() time.Duration {
	took, err := time.ParseDuration(os.Getenv("GAUSSDBSIM_REFORM"))
	if err != nil {
		return 100 * time.Millisecond
	}
	return took
}

var errFirstReform = errors.New("first startup fail and exit: the first reform has failed")

// follow takes part in reforms that other servers have started. The server accepts no connections
// until its first reform has completed, and exits if that reform fails.
func (d *sharing) follow(v *disk.State) error {
	me := os.Getpid()
	isIn := v.Stable[d.id] == me
	if !isIn && v.Broken[d.id] == me {
		return errFirstReform
	}
	select {
	case <-d.joined:
	default:
		if isIn {
			d.s.out.printf("first-round reform success")
			if d.role() == opengauss.ModeStandby {
				d.pause()
			}
			close(d.joined)
		}
	}
	d.stuck.Store(d.lacks(v))
	return nil
}

// pause waits for the duration of a reform.
func (d *sharing) pause() {
	select {
	case <-time.After(reformTime()):
	case <-d.s.ctx.Done():
	}
}

// members returns the databases that would take part in a reform, by instance, and whether a reform
// can start. A reform cannot start while a listed instance is offline or unresponsive, or if this
// instance is not included. The very first reform has only one member.
func (d *sharing) members(v *disk.State) (map[int]int, bool) {
	set := map[int]int{}
	for _, x := range d.link.List {
		id := int(x.ID) - dmsOffset
		if !x.Member || len(v.Stable) == 0 && id != d.id {
			continue
		}
		if x.Status != 1 || !postmaster.Alive(v.Waiting[id]) {
			return nil, false
		}
		set[id] = v.Waiting[id]
	}
	return set, set[d.id] == os.Getpid()
}

// judge starts a reform when one is due.
func (d *sharing) judge() {
	v, err := d.look()
	if err != nil {
		d.s.cancel(err)
		return
	}
	mode := opengauss.ModePrimary
	if v.StandbyCluster {
		mode = opengauss.ModeMainStandby
	}
	set, able := d.members(&v)
	if !able || d.role() == mode && maps.Equal(set, v.Stable) {
		return
	}
	d.s.out.printf("reform of %d members begins", len(set))
	d.reform.Store(true)
	defer d.reform.Store(false)
	d.pause()
	failed := d.s.ctx.Err() != nil
	for _, pid := range set {
		failed = failed || !postmaster.Alive(pid)
	}
	err = disk.Write(d.volume, d.id, func(v *disk.State) {
		if !failed {
			v.Stable, v.Primary = set, d.id+1
			d.reform.Store(false)
			return
		}
		for id, pid := range set {
			if v.Stable[id] != pid {
				v.Broken[id] = pid
			}
		}
	})
	switch {
	case err != nil:
		d.s.cancel(err)
	case !failed && d.role() != mode:
		d.s.out.printf("reform: %s", mode)
		d.become(mode)
	}
}

// reforms reports whether a reform has started, or is due because a member is lost.
func (d *sharing) reforms() bool {
	if d == nil || d.reform.Load() {
		return d != nil
	}
	v, err := d.look()
	return err == nil && d.lacks(&v)
}

// lacks reports whether another member that took part in the last reform has disappeared.
func (d *sharing) lacks(v *disk.State) bool {
	for id, pid := range v.Stable {
		if id != d.id && !postmaster.Alive(pid) {
			return true
		}
	}
	return false
}
