// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// The names that the cluster manager (CM) uses for the two programs that access shared storage, and
// for their leader locks.
const (
	ResourceDSS  = "dss"     // dssserver; an instance is identified by its INST_ID
	ResourceDMS  = "dms_res" // gaussdb; an instance is identified by its ss_instance_id plus DMSOffset
	LockDSS      = "dss cm lock"
	LockReformer = "dms_reformer_lock" // the owner of this lock is the primary
	DMSOffset    = 6001
	// MaxInstances is the maximum number of instances in a list.
	MaxInstances = 64
)

// ResourceStatus is the status of an instance in a list. The library that reads the list knows only
// these values, and aborts the calling program if it reads a larger value.
type ResourceStatus uint32

// The states of an instance.
const (
	ResourceUnknown ResourceStatus = iota
	ResourceOnline
	ResourceOffline // no reform begins while a member of the working set is offline
)

var resourceStatusNames = [...]string{"unknown", "online", "offline"} // read-only

// String returns the status in lower case.
func (s ResourceStatus) String() string {
	if int(s) < len(resourceStatusNames) {
		return resourceStatusNames[s]
	}
	return fmt.Sprintf("status %d", uint32(s))
}

// ResourceInstance is the list entry for one instance of a program.
type ResourceInstance struct {
	Node       uint32 `json:"node"`       // node ID of the host
	CMInstance uint32 `json:"cmInstance"` // the instance number that CM uses
	ID         uint32 `json:"id"`
	// Member is true if the instance belongs to the working set and may take locks. DSS and DMS
	// skip other instances.
	Member bool           `json:"member"`
	Status ResourceStatus `json:"status"`

	// Name is the member that the instance belongs to. It is set if the cluster uses
	// ArbitrationStorage.
	Name MemberID `json:"name,omitempty"`
	// Fencing is true while the instance is being fenced. The ownership of its locks is hidden until
	// fencing is complete, so that no server can use those locks to become primary.
	Fencing bool `json:"fencing,omitempty"`
	// Since is the version of the instance list in which this entry last changed. Every change gets
	// a new version, so a proof of fencing becomes invalid when the entry changes.
	Since uint64 `json:"since,omitempty"`
}

// ResourceLock is a lock that is held.
type ResourceLock struct {
	Name  string `json:"name"`
	Owner uint32 `json:"owner"` // ID of the instance
}

// Resource is the record of a program whose instances use shared storage. It has two sorted lists:
// the working set of instances, and the owners of locks. As in CM, only instances in the working
// set can take locks, and an instance that leaves the set loses its locks.
type Resource struct {
	// Version increases with every change of Instances, and is never reused. Zero means that no
	// list exists yet, in which case the client library returns none.
	Version   uint64             `json:"version"`
	Instances []ResourceInstance `json:"instances"`
	Locks     []ResourceLock     `json:"locks,omitempty"`
	// Reserved is a lock that only managers assign and revoke. Its owner may only transfer it to
	// another member.
	Reserved string `json:"reserved,omitempty"`
}

// Instance returns the instance with the given ID, or nil.
func (r *Resource) Instance(id uint32) *ResourceInstance {
	if i, ok := r.find(id); ok {
		return &r.Instances[i]
	}
	return nil
}

// Of returns the instance of a member, or nil.
func (r *Resource) Of(name MemberID) *ResourceInstance {
	for i := range r.Instances {
		if r.Instances[i].Name == name && name != "" {
			return &r.Instances[i]
		}
	}
	return nil
}

func (r *Resource) find(id uint32) (int, bool) {
	return slices.BinarySearchFunc(r.Instances, id, func(x ResourceInstance, id uint32) int { return cmp.Compare(x.ID, id) })
}

// able reports whether an instance may be given a lock.
func (r *Resource) able(id uint32) bool {
	x := r.Instance(id)
	return x != nil && x.Member && !x.Fencing
}

// Owner returns the ID of a lock's owner, and whether the lock is held.
func (r *Resource) Owner(lock string) (uint32, bool) {
	i, ok := r.lock(lock)
	if !ok {
		return 0, false
	}
	return r.Locks[i].Owner, true
}

// Holder returns the instance that holds a lock, or nil.
func (r *Resource) Holder(lock string) *ResourceInstance {
	if id, held := r.Owner(lock); held {
		return r.Instance(id)
	}
	return nil
}

// Doubtful reports whether a lock's owner must be hidden because that owner is being fenced.
func (r *Resource) Doubtful(lock string) bool {
	x := r.Holder(lock)
	return x != nil && x.Fencing
}

func (r *Resource) lock(name string) (int, bool) {
	return slices.BinarySearchFunc(r.Locks, name, func(l ResourceLock, name string) int { return cmp.Compare(l.Name, name) })
}

// Take gives a free lock to the requesting member. It fails if the lock is already held, even by
// the requester. It never assigns the reserved lock.
func (r *Resource) Take(lock string, who uint32) bool {
	return lock != r.Reserved && r.Give(lock, who)
}

// Give is like Take, but is meant for managers and can also assign the reserved lock.
func (r *Resource) Give(lock string, who uint32) bool {
	i, held := r.lock(lock)
	if held || !r.able(who) {
		return false
	}
	r.Locks = slices.Insert(r.Locks, i, ResourceLock{lock, who})
	return true
}

// Free releases a lock at its owner's request. The reserved lock is an exception: it stays held
// until the owner's manager has confirmed that the server has stopped.
func (r *Resource) Free(lock string, who uint32) bool {
	i, held := r.lock(lock)
	if !held || r.Locks[i].Owner != who || lock == r.Reserved {
		return false
	}
	r.Locks = slices.Delete(r.Locks, i, i+1)
	return true
}

// Transfer gives a lock from its owner to another member.
func (r *Resource) Transfer(lock string, from, to uint32) bool {
	i, held := r.lock(lock)
	if !held || r.Locks[i].Owner != from || !r.able(from) || !r.able(to) {
		return false
	}
	r.Locks[i].Owner = to
	return true
}

// Put adds or updates an instance. An instance outside the working set loses its locks.
func (r *Resource) Put(x ResourceInstance) error {
	i, known := r.find(x.ID)
	switch {
	case x.Status > ResourceOffline:
		return fmt.Errorf("instance %d has the invalid state %v: want unknown, online or offline", x.ID, x.Status)
	case !known && len(r.Instances) >= MaxInstances:
		return fmt.Errorf("cannot add instance %d: the list already has %d instances", x.ID, MaxInstances)
	case known:
		x.Since = r.Instances[i].Since // Seal updates it if another field has changed
		r.Instances[i] = x
	default:
		r.Instances = slices.Insert(r.Instances, i, x)
	}
	if !x.Member {
		r.release(x.ID)
	}
	return nil
}

// Renew gives an instance a new version. This invalidates proofs of fencing and delayed changes
// that refer to the old version.
func (r *Resource) Renew(id uint32) {
	if x := r.Instance(id); x != nil {
		x.Since = 0
	}
}

// Remove deletes an instance from the list and frees its locks.
func (r *Resource) Remove(id uint32) {
	if i, known := r.find(id); known {
		r.Instances = slices.Delete(r.Instances, i, i+1)
		r.release(id)
	}
}

func (r *Resource) release(id uint32) {
	r.Locks = slices.DeleteFunc(r.Locks, func(l ResourceLock) bool { return l.Owner == id })
}

// Clone returns a deep copy.
func (r *Resource) Clone() Resource {
	out := *r
	out.Instances, out.Locks = slices.Clone(r.Instances), slices.Clone(r.Locks)
	return out
}

// Seal sets the version of r, which is a modified copy of old, and reports whether there are
// changes to write. The now argument is the store revision at which the old list was read. The
// revision keeps increasing even if the record is deleted, so no version is reused.
func (r *Resource) Seal(old *Resource, now dcs.Revision) bool {
	if slices.Equal(old.Instances, r.Instances) {
		r.Version = old.Version
		return !slices.Equal(old.Locks, r.Locks) || old.Reserved != r.Reserved
	}
	r.Version = max(old.Version+1, uint64(now)+1)
	for i := range r.Instances {
		if x, was := &r.Instances[i], old.Instance(r.Instances[i].ID); was == nil || *was != *x {
			x.Since = r.Version
		}
	}
	return true
}

// Check validates a record that was read from the store.
func (r *Resource) Check() error {
	var bad []error
	if len(r.Instances) > MaxInstances {
		bad = append(bad, fmt.Errorf("the list has %d instances, but at most %d are allowed", len(r.Instances), MaxInstances))
	}
	for i, x := range r.Instances {
		if i > 0 && r.Instances[i-1].ID >= x.ID {
			bad = append(bad, fmt.Errorf("instances are not sorted: instance %d comes after %d", x.ID, r.Instances[i-1].ID))
		}
		if x.Status > ResourceOffline {
			bad = append(bad, fmt.Errorf("instance %d: %v", x.ID, x.Status))
		}
	}
	for i, l := range r.Locks {
		if i > 0 && r.Locks[i-1].Name >= l.Name {
			bad = append(bad, fmt.Errorf("locks are not sorted: lock %q comes after %q", l.Name, r.Locks[i-1].Name))
		}
		if x := r.Instance(l.Owner); x == nil || !x.Member {
			bad = append(bad, fmt.Errorf("lock %q: its owner %d is not a member", l.Name, l.Owner))
		}
	}
	if r.Version == 0 && len(r.Instances) > 0 {
		bad = append(bad, errors.New("a list with version 0 must have no instances"))
	}
	return errors.Join(bad...)
}
