// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import "time"

// SetSilence sets the timeout for idle clients.
func (a *Agent) SetSilence(d time.Duration) { a.idleTimeout = d }

// SetPatience sets the request timeout, so that tests can make every request expire.
func (a *Agent) SetPatience(d time.Duration) { a.requestTimeout = d }

// ListMessage returns the encoding of an instance list.
func ListMessage(resource string, s *State) []byte { return listMessage(kindList, resource, s) }

// LockAck returns the encoding of a lock response.
func LockAck(owner uint32, code Code, lock string) []byte { return lockAck(owner, code, lock) }

// InitAck returns the encoding of an init response.
func InitAck(ok bool) []byte { return initAck(ok) }

// Change applies a custom change to the file.
func (f SimFile) Change(id int, do func(*SimState) error) error { return f.change("change", id, do) }
