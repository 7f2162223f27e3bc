// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import "time"

// SetSilence lets tests wait less for clients that say nothing.
func (a *Agent) SetSilence(d time.Duration) { a.idleTimeout = d }

// SetPatience lets tests have every question be late.
func (a *Agent) SetPatience(d time.Duration) { a.requestTimeout = d }

// ListMessage gives tests the bytes of a list.
func ListMessage(resource string, s *State) []byte { return listMessage(kindList, resource, s) }

// LockAck gives tests the bytes of an answer.
func LockAck(owner uint32, code Code, lock string) []byte { return lockAck(owner, code, lock) }

// InitAck gives tests the bytes of an answer.
func InitAck(ok bool) []byte { return initAck(ok) }

// Change makes a change of the test's own.
func (f SimFile) Change(id int, do func(*SimState) error) error { return f.change("change", id, do) }
