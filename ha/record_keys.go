// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Keys names the records of a cluster in the store.
type Keys struct{ cluster string }

// KeysOf returns the names of a cluster's records.
func KeysOf(cluster string) Keys { return Keys{cluster} }

// State is the prefix of everything that managers watch.
func (k Keys) State() string { return k.cluster + "/state/" }

// History is the prefix of the records of past and current terms.
func (k Keys) History() string { return k.cluster + "/history/" }

func (k Keys) settings() string              { return k.State() + "config" }
func (k Keys) changes() string               { return k.State() + "changes" }
func (k Keys) identity() string              { return k.State() + "identity" }
func (k Keys) grant() string                 { return k.State() + "grant" }
func (k Keys) reign() string                 { return k.State() + "reign" }
func (k Keys) rules() string                 { return k.State() + "sync" }
func (k Keys) member(name MemberID) string   { return k.State() + "members/" + string(name) }
func (k Keys) session(name MemberID) string  { return k.State() + "sessions/" + string(name) }
func (k Keys) pause() string                 { return k.State() + "pause" }
func (k Keys) request() string               { return k.State() + "request" }
func (k Keys) answers() string               { return k.State() + "answers" }
func (k Keys) scheduled() string             { return k.State() + "scheduled" }
func (k Keys) failovers() string             { return k.State() + "failovers" }
func (k Keys) approval() string              { return k.State() + "approval" }
func (k Keys) downtime(name MemberID) string { return k.State() + "downtimes/" + string(name) }
func (k Keys) order(name MemberID) string    { return k.State() + "orders/" + string(name) }
func (k Keys) shadow(name MemberID) string   { return k.State() + "shadows/" + string(name) }
func (k Keys) takeOver() string              { return k.State() + "takeover" }
func (k Keys) minority() string              { return k.State() + "minority" }
func (k Keys) regroup() string               { return k.State() + "group" }
func (k Keys) following() string             { return k.State() + "following" }
func (k Keys) recovery() string              { return k.State() + "recovery" }
func (k Keys) forgotten() string             { return k.State() + "forgotten" }
func (k Keys) partner() string               { return k.State() + "partner" }
func (k Keys) accepted() string              { return k.State() + "accepted" }
func (k Keys) revoked() string               { return k.State() + "revoked" }

// Resource returns the key of the record for one program that shares the storage.
func (k Keys) Resource(name string) string { return k.State() + "resources/" + name }

// term returns the key of a term's record. Each term overwrites the record from [KeptTerms] terms
// earlier, which bounds the history.
func (k Keys) term(t Term) string { return fmt.Sprintf("%s%03d", k.History(), uint64(t)%KeptTerms) }

// Decode reads the records of a cluster from a snapshot of Keys.State. If a record cannot be
// decoded, the error names its key.
func (k Keys) Decode(s dcs.Snapshot) (*Cluster, error) { return k.DecodeAfter(nil, s) }

// DecodeAfter is like Decode, but reuses prev, the result of decoding an earlier snapshot of the
// same store. Unchanged records are shared with prev instead of being decoded again, so neither
// result may be modified.
func (k Keys) DecodeAfter(prev *Cluster, s dcs.Snapshot) (*Cluster, error) {
	if prev == nil {
		prev = &Cluster{}
	}
	c := &Cluster{Revision: s.Revision, Members: make([]Member, 0, len(prev.Members))}
	prefix := k.State()
	for _, e := range s.Entries {
		name, ok := strings.CutPrefix(e.Key, prefix)
		if !ok {
			continue
		}
		if err := c.decode(name, e, prev); err != nil {
			return nil, fmt.Errorf("ha: record %s: %w", e.Key, err)
		}
	}
	slices.SortFunc(c.Members, func(a, b Member) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return c, nil
}

func (c *Cluster) decode(name string, e dcs.Entry, prev *Cluster) error {
	switch name {
	case "config":
		return read(e, &c.Settings, &c.SettingsRev, &prev.Settings, prev.SettingsRev)
	case "identity":
		return read(e, &c.Identity, &c.IdentityRev, &prev.Identity, prev.IdentityRev)
	case "grant":
		return read(e, &c.Grant, &c.GrantRev, &prev.Grant, prev.GrantRev)
	case "reign":
		return read(e, &c.Reign, &c.ReignRev, &prev.Reign, prev.ReignRev)
	case "sync":
		return read(e, &c.Rules, &c.RulesRev, &prev.Rules, prev.RulesRev)
	case "pause":
		return read(e, &c.Pause, &c.PauseRev, &prev.Pause, prev.PauseRev)
	case "request":
		return read(e, &c.Request, &c.RequestRev, &prev.Request, prev.RequestRev)
	case "changes":
		return read(e, &c.Changes, &c.ChangesRev, &prev.Changes, prev.ChangesRev)
	case "answers":
		return read(e, &c.Answers, &c.AnswersRev, &prev.Answers, prev.AnswersRev)
	case "scheduled":
		return read(e, &c.Scheduled, &c.ScheduledRev, &prev.Scheduled, prev.ScheduledRev)
	case "failovers":
		return read(e, &c.Failovers, &c.FailoversRev, &prev.Failovers, prev.FailoversRev)
	case "approval":
		return read(e, &c.Approval, &c.ApprovalRev, &prev.Approval, prev.ApprovalRev)
	case "takeover":
		return read(e, &c.TakeOver, &c.TakeOverRev, &prev.TakeOver, prev.TakeOverRev)
	case "resources/" + ResourceDSS:
		return read(e, &c.DSS, &c.DSSRev, &prev.DSS, prev.DSSRev)
	case "resources/" + ResourceDMS:
		return read(e, &c.DMS, &c.DMSRev, &prev.DMS, prev.DMSRev)
	case "minority":
		return read(e, &c.Minority, &c.MinorityRev, &prev.Minority, prev.MinorityRev)
	case "group":
		return read(e, &c.Regroup, &c.RegroupRev, &prev.Regroup, prev.RegroupRev)
	case "following":
		return read(e, &c.Following, &c.FollowingRev, &prev.Following, prev.FollowingRev)
	case "recovery":
		return read(e, &c.Recovery, &c.RecoveryRev, &prev.Recovery, prev.RecoveryRev)
	case "forgotten":
		return read(e, &c.Forgotten, &c.ForgottenRev, &prev.Forgotten, prev.ForgottenRev)
	case "accepted":
		c.readAccepted(e, prev)
		return nil
	case "revoked":
		return read(e, &c.Revoked, &c.RevokedRev, &prev.Revoked, prev.RevokedRev)
	case "partner":
		return read(e, &c.Partner, &c.PartnerRev, &prev.Partner, prev.PartnerRev)
	}
	kind, id, _ := strings.Cut(name, "/")
	old := prev.Member(MemberID(id))
	if old == nil {
		old = &noMember
	}
	switch kind {
	case "members":
		m := c.at(MemberID(id))
		m.Known = true
		return read(e, &m.Status, &m.StatusRev, &old.Status, old.StatusRev)
	case "orders":
		m := c.at(MemberID(id))
		return read(e, &m.Order, &m.OrderRev, &old.Order, old.OrderRev)
	case "sessions":
		m := c.at(MemberID(id))
		m.Lease = e.Lease
		return read(e, &m.Session, &m.SessionRev, &old.Session, old.SessionRev)
	case "shadows":
		m := c.at(MemberID(id))
		return read(e, &m.Shadow, &m.ShadowRev, &old.Shadow, old.ShadowRev)
	case "duplicates":
		m := c.at(MemberID(id))
		return read(e, &m.Duplicate, &m.DuplicateRev, &old.Duplicate, old.DuplicateRev)
	case "downtimes":
		m := c.at(MemberID(id))
		return read(e, &m.Downtime, &m.DowntimeRev, &old.Downtime, old.DowntimeRev)
	}
	return nil // ignore unknown records, which a newer release may have written
}

// read decodes one record, or reuses the old value if the revision is unchanged.
func read[T any](e dcs.Entry, v *T, rev *dcs.Revision, old *T, oldRev dcs.Revision) error {
	*rev = e.Modified
	if e.Modified == oldRev {
		*v = *old
		return nil
	}
	return json.Unmarshal(e.Value, v)
}

// at returns the member with the given name, adding it if necessary. There are few members, so a
// linear search is enough.
func (c *Cluster) at(name MemberID) *Member {
	for i := range c.Members {
		if c.Members[i].Name == name {
			return &c.Members[i]
		}
	}
	c.Members = append(c.Members, Member{Name: name})
	return &c.Members[len(c.Members)-1]
}

// encode serializes a record. It cannot fail, because records hold only values that JSON supports.
func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		return []byte("null")
	}
	return text
}
