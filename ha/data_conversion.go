// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// A major upgrade gives the database a new system identifier. The converted database continues on
// the old timeline at a later WAL position, so all records except the identity remain valid. Package
// ha/upgrade runs the upgrade with the transactions in this file.

// Conversion describes a data directory that is being converted to a new major version. Its server
// cannot start until the conversion is finished or discarded.
type Conversion struct {
	FromMajor int    `json:"fromMajor"`
	ToMajor   int    `json:"toMajor"`
	From      string `json:"from"`         // system identifier of the old database
	To        string `json:"to,omitempty"` // system identifier of the new database; empty until that database is complete
	// Timeline and Checkpoint locate the shutdown checkpoint with which the old primary stopped.
	Timeline   uint32 `json:"timeline"`
	Checkpoint LSN    `json:"checkpoint"`
	// Committed is true once the new files have begun to replace the old ones.
	Committed bool `json:"committed,omitempty"`
}

// SetPause returns a transaction that replaces the pause in c with p, or ends the pause if p is nil.
// The transaction fails if the pause has changed since c was read.
func (k Keys) SetPause(c *Cluster, p *Pause) dcs.Txn {
	op := dcs.Op{Key: k.pause(), Delete: true}
	if p != nil {
		op = dcs.Op{Key: k.pause(), Value: encode(p)}
	}
	return dcs.Txn{If: []dcs.Cond{{Key: k.pause(), Modified: c.PauseRev}}, Then: []dcs.Op{op}}
}

// CommitConversion returns the transaction that makes a primary's converted data the cluster's
// database. It returns an error unless the records prove that no other member has become primary
// since that data was last written. The wall argument is the current time in Unix nanoseconds.
func (k Keys) CommitConversion(c *Cluster, primary MemberID, v Conversion, wall int64) (dcs.Txn, error) {
	switch r := &c.Reign; {
	case v.To == "" || v.From != c.Identity.SystemID:
		return dcs.Txn{}, fmt.Errorf("%s has no complete conversion of the cluster's database %s", primary, c.Identity.SystemID)
	case r.Holder != primary || r.Released || r.Timeline != v.Timeline:
		return dcs.Txn{}, fmt.Errorf("%s is no longer the primary", primary)
	case c.RequestRev != 0:
		return dcs.Txn{}, fmt.Errorf("%s has requested a %s", c.Request.By, c.Request.Kind)
	case c.recovering():
		return dcs.Txn{}, errors.New("the store is being recovered")
	}
	id := c.Identity
	id.SystemID = v.To
	id.GivenUp = v.From
	id.Upgraded = wall
	return dcs.Txn{
		If: []dcs.Cond{{Key: k.identity(), Modified: c.IdentityRev}, {Key: k.reign(), Modified: c.ReignRev}, {Key: k.request()}},
		// Rewriting the reign defeats a member that won an election on the old database and has not
		// taken the grant yet.
		Then: []dcs.Op{{Key: k.identity(), Value: encode(id)}, {Key: k.reign(), Value: encode(c.Reign)}},
	}, nil
}

// RevertConversion returns the transaction that makes the database from before the latest major upgrade
// the cluster's database again. Members with the new database then keep their data and stay out of the
// cluster. The transaction fails if the identity or the primary has changed since c was read.
func (k Keys) RevertConversion(c *Cluster) dcs.Txn {
	id, r := c.Identity, c.Reign
	r.Exact = false                          // the recorded end is in the WAL of the new database
	id.SystemID, id.GivenUp = id.GivenUp, "" // Upgraded stays, so that no member restores the upgrade from its saved records
	return dcs.Txn{
		If:   []dcs.Cond{{Key: k.identity(), Modified: c.IdentityRev}, {Key: k.reign(), Modified: c.ReignRev}},
		Then: []dcs.Op{{Key: k.identity(), Value: encode(id)}, {Key: k.reign(), Value: encode(r)}},
	}
}

// upgradeAwaitsStandby is the cause of blocked writes after a major upgrade has converted the primary.
const upgradeAwaitsStandby = "the standbys are restarting with the new major version, as planned"

// standbysConvert reports whether the upgraded primary is waiting for running standbys that still have
// the old database and report no problem.
func (c *Cluster) standbysConvert() bool {
	hasOld := func(m Member) bool {
		return m.Alive() && m.Status.SystemID == c.Identity.GivenUp && m.Status.Problem == ""
	}
	return c.Identity.Upgraded != 0 && c.Identity.GivenUp != "" && slices.ContainsFunc(c.Members, hasOld)
}

// upgradeNeedsServer reports whether the primary's server must be started in spite of the pause.
// An upgrade gives its pause an end time when the conversion is committed or undone.
func (d *decider) upgradeNeedsServer() bool {
	return d.c.Pause.Upgrade && d.c.Pause.Until != 0 && d.in.View.Obs.Data == DataPresent
}

// storeMissedUpgrade reports whether a starting manager is about to restore the records of a major
// upgrade, or of its reversal. Its database looks foreign or obsolete until then.
func (sr *storeRecovery) storeMissedUpgrade() bool {
	s := sr.savedRecords()
	missed := s != nil && (sr.c.predatesUpgrade(s) || sr.c.predatesRevert(s))
	return sr.state == StateStarting && !sr.in.View.Closing && missed
}

// predatesUpgrade reports whether these records are from before a major upgrade that the saved
// records know of. It returns false if an operator has reverted that upgrade. It also does if the old
// database has had a primary since the upgrade, because only an operator can choose between two
// databases that may both have acknowledged writes.
func (c *Cluster) predatesUpgrade(saved *Cluster) bool {
	id := &saved.Identity
	return id.Upgraded != 0 && id.Upgraded != c.Identity.Upgraded && id.GivenUp == c.Identity.SystemID && c.Reign.Wall < id.Upgraded
}

// predatesRevert reports whether these records show a major upgrade that, according to the saved
// records, an operator has reverted. The old database then has all later writes.
func (c *Cluster) predatesRevert(saved *Cluster) bool {
	is, was := &c.Identity, &saved.Identity
	return is.Upgraded != 0 && is.Upgraded == was.Upgraded && was.GivenUp == "" && was.SystemID == is.GivenUp
}
