// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// Aliases for the resource record types of package ha. Managers write the records, and agents serve
// them.
type (
	// State is the stored state of one resource.
	State = ha.Resource
	// Instance is one instance of a resource as shown in the resource's instance list.
	Instance = ha.ResourceInstance
	// Lock is a lock that an instance holds.
	Lock = ha.ResourceLock
	// Status is an instance's status in the resource's list of instances.
	Status = ha.ResourceStatus
)

// The states of an instance.
const (
	StatusUnknown = ha.ResourceUnknown
	StatusOnline  = ha.ResourceOnline
	StatusOffline = ha.ResourceOffline
)

// Code is a return code of the CM client library.
type Code uint32

// Return codes, as defined in cm_misc_res.h.
const (
	CodeDone       Code = iota
	CodeCannot          // the operation is not permitted
	CodeStore           // CM's own store failed
	CodeVersion         // wrong version
	CodeConnection      // the connection to the agent was lost
	CodeTimeout         // no response in time; the outcome is unknown
	CodeNoOwner         // the lock is not held
)

var codeNames = [...]string{"done", "cannot do", "store failed", "wrong version", "connection failed", "timeout", "no owner"} // read-only

// String describes the code.
func (c Code) String() string {
	if int(c) < len(codeNames) {
		return codeNames[c]
	}
	return fmt.Sprintf("code %d", uint32(c))
}

// lockOp is the lock operation that a client requests.
type lockOp uint32

const (
	opLock lockOp = iota
	opUnlock
	opOwner
	opTransfer
)

// codeOf converts the result of a lock operation into the library's code.
func codeOf(done bool) Code {
	if done {
		return CodeDone
	}
	return CodeCannot
}
