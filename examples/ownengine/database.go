// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"slices"
	"sync"

	"github.com/gausskit/gausskit/ha"
)

// This file is the toy database. A real engine reaches its server through files, programs and SQL.

// network holds all servers. One lock guards them, so replication is instant.
type network struct {
	sync.Mutex
	servers map[ha.MemberID]*server
}

// record is one WAL record. Its timeline and its position identify it.
type record struct {
	timeline uint32
	key      string // empty for the first record of a timeline
}

// disk is what survives a crash.
type disk struct {
	systemID string // empty if there is no database
	wal      []record
	standby  bool
	upstream ha.Upstream
	clean    bool
}

type server struct {
	disk
	net             *network
	name            ha.MemberID
	running, frozen bool
}

// newNetwork returns stopped servers that have copies of one database.
func newNetwork(names ...ha.MemberID) *network {
	n := &network{servers: map[ha.MemberID]*server{}}
	for _, name := range names {
		n.servers[name] = &server{net: n, name: name, disk: disk{systemID: "toy-1", wal: []record{{timeline: 1}}, clean: true}}
	}
	return n
}

func (s *server) address() string  { return string(s.name) + ":5432" }
func (s *server) responds() bool   { return s.running && !s.frozen }
func (s *server) lsn() ha.LSN      { return ha.LSN(len(s.wal)) }
func (s *server) timeline() uint32 { return s.wal[len(s.wal)-1].timeline }

// reach returns the upstream's server, or nil if that does not respond.
func (n *network) reach(upstream ha.Upstream) *server {
	if s := n.servers[upstream.Member]; s != nil && s.responds() {
		return s
	}
	return nil
}

// common returns the number of records that both servers have.
func (s *server) common(other *server) (n int) {
	for n < min(len(s.wal), len(other.wal)) && s.wal[n] == other.wal[n] {
		n++
	}
	return n
}

// source returns the server that s streams from, or nil.
func (s *server) source() *server {
	up := s.net.reach(s.upstream)
	if up == nil || !s.responds() || up.systemID != s.systemID || s.common(up) < len(s.wal) {
		return nil
	}
	return up
}

// change calls f under the lock, and then lets all standbys catch up.
func (s *server) change(f func() error) error {
	s.net.Lock()
	defer s.net.Unlock()
	err := f()
	for range s.net.servers { // once for each level of a cascade
		for _, standby := range s.net.servers {
			if up := standby.source(); up != nil {
				standby.wal = slices.Clone(up.wal)
			}
		}
	}
	return err
}

// write is a client's commit.
func (s *server) write(key string) error {
	return s.change(func() error {
		if !s.responds() || s.standby {
			return errors.New("the server is not a running primary")
		}
		s.wal = append(s.wal, record{s.timeline(), key})
		return nil
	})
}

// has is a client's query.
func (s *server) has(key string) bool {
	s.net.Lock()
	defer s.net.Unlock()
	return slices.ContainsFunc(s.wal, func(r record) bool { return r.key == key })
}
