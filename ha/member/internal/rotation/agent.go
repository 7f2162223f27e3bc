// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rotation

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/engine/roles"
)

const (
	// keepEarlier is how long earlier passwords are kept after the change, which a failover may undo.
	keepEarlier = 10 * time.Minute
	// patience is how long the primary waits for the other members before it reports that.
	patience = 10 * time.Minute
	// retryDelay is the delay after the server could not be asked, or has refused the change.
	retryDelay = 5 * time.Second
)

// report is what a member publishes. It names the manager's run, because the next manager may be of
// a release that cannot switch passwords.
type report struct {
	Instance    string `json:"instance"`
	Fingerprint string `json:"fingerprint"`
	Applied     bool   `json:"applied,omitempty"` // the member is the primary, and its database has this password
}

// Agent does one member's part of a rotation. It is not safe for concurrent use.
type Agent struct {
	Ring    *Ring
	Store   dcs.Store
	Server  roles.Server
	Cluster string
	Member  ha.MemberID
	Role    string // the replication user
	Log     *zap.Logger
	// Retry, if set, is called when a member that cannot read the password from its own server learns that
	// the primary's database has the configured one.
	Retry func()

	password, fingerprint string
	published             report
	situation             situation
	verifier              string    // as last read
	matching              string    // the known password that the verifier belongs to, or ""
	since                 time.Time // when the situation or the verifier last changed
	retryAt               time.Time
	retried               bool // Retry was called in this situation
	problem               error
}

// situation holds the facts after whose change the database's password is read again.
type situation struct {
	primary, streams bool
	term             ha.Term
	password         string
}

// View is the input of a step.
type View struct {
	// Password is the configured password. The member must already accept keys that derive from it.
	Password string
	// Primary is true if the local server is the cluster's primary and may be changed. It need not take
	// writes yet, because its standbys may be unable to log in.
	Primary bool
	Local   ha.LocalStatus
	Cluster ha.ClusterStatus
}

// Step advances the rotation; call it about once a second. It reports whether earlier passwords were
// forgotten. The error describes a rotation that needs attention. When there is no rotation, a step
// accesses the store and the server only after a change of the member's role or stream.
func (a *Agent) Step(ctx context.Context, v View) (forgot bool, problem error) {
	if v.Password != a.password {
		const rounds, size = 100_000, 8 // slows down guessing by a reader of the store
		sum, err := pbkdf2.Key(sha256.New, v.Password, []byte("gausskit fingerprint of "+a.Cluster), rounds, sha256.Size)
		if err != nil {
			return false, err
		}
		a.password, a.fingerprint = v.Password, hex.EncodeToString(sum[:size])
	}
	if now := (situation{v.Primary, v.Local.Streaming, v.Local.Term, v.Password}); now != a.situation {
		a.situation = now
		a.verifier = ""
		a.matching = ""
		a.since = time.Now()
		a.retryAt = time.Time{}
		a.problem = nil
		a.retried = false
	}
	saveErr := a.Ring.save() // before the report, which promises that a restart keeps both passwords
	if saveErr != nil {
		saveErr = fmt.Errorf("cannot save the replication passwords: %w", saveErr)
	}
	a.publish(ctx, &v.Cluster, v.Primary && a.matching == a.password)
	switch {
	case a.matching == a.password:
		a.problem, forgot = nil, time.Since(a.since) > keepEarlier && a.Ring.keepOnly(a.password)
	case (v.Primary || v.Local.Streaming) && time.Now().After(a.retryAt):
		a.problem = a.advance(ctx, &v)
	case a.Retry != nil && !a.retried && time.Now().After(a.retryAt):
		a.retryIfApplied(ctx, v.Cluster.Primary)
	}
	if len(a.Ring.Known()) == 1 {
		saveErr = nil // nothing would be lost
	}
	return forgot, errors.Join(a.problem, saveErr)
}

func (a *Agent) prefix() string { return a.Cluster + "/password/" }

func (a *Agent) publish(ctx context.Context, c *ha.ClusterStatus, applied bool) {
	i := slices.IndexFunc(c.Members, func(m ha.MemberReport) bool { return m.Name == a.Member && m.Alive })
	if i < 0 {
		a.published = report{} // the store may have lost its data
		return
	}
	now := report{c.Members[i].Status.Instance, a.fingerprint, applied}
	if now == a.published {
		return
	}
	text, err := json.Marshal(now)
	if err == nil {
		_, err = a.Store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: a.prefix() + string(a.Member), Value: text}}})
	}
	if err == nil { // the node reports an unavailable store
		a.published = now
	}
}

// retryIfApplied calls Retry if the primary reports that its database has this member's password.
func (a *Agent) retryIfApplied(ctx context.Context, primary ha.MemberID) {
	if primary == "" {
		return
	}
	a.retryAt = time.Now().Add(retryDelay)
	reports, _ := a.Store.Load(ctx, a.prefix()) // the node reports an unavailable store
	if r := reportOf(reports, a.prefix(), primary); r.Applied && r.Fingerprint == a.fingerprint {
		a.retried = true
		a.Retry()
	}
}

// reportOf returns a member's report, which is zero if it is missing or unreadable.
func reportOf(reports dcs.Snapshot, prefix string, name ha.MemberID) (r report) {
	if entry, _ := reports.Get(prefix + string(name)); json.Unmarshal(entry.Value, &r) != nil {
		return report{}
	}
	return r
}

// read finds out which password the local database has.
func (a *Agent) read(ctx context.Context) error {
	verifier, err := a.Server.Verifier(ctx, a.Role)
	if err != nil || verifier == a.verifier {
		return err
	}
	a.verifier = verifier
	a.matching = ""
	a.since = time.Now()
	for _, p := range a.Ring.Known() {
		if roles.Matches(verifier, a.Role, p) {
			a.matching = p
			a.Ring.use(p)
		}
	}
	return nil
}

func (a *Agent) advance(ctx context.Context, v *View) error {
	if err := a.read(ctx); err != nil { // the engine reports a missing role and a server that does not answer
		a.Log.Debug("cannot read the replication user's password", zap.Error(err))
		a.retryAt = time.Now().Add(retryDelay)
		return nil
	}
	if a.matching == a.password || !v.Primary || v.Local.Paused {
		return nil
	}
	reports, err := a.Store.Load(ctx, a.prefix())
	if err != nil {
		return nil // the node reports an unavailable store
	}
	if names := lacking(&v.Cluster, reports, a.prefix(), a.fingerprint); len(names) > 0 {
		if time.Since(a.since) < patience {
			return nil
		}
		return fmt.Errorf("waiting for %s to get the same replication.password as this member", strings.Join(names, ", "))
	}
	if err = a.Server.SetPassword(ctx, a.Role, a.password, a.matching); err == nil {
		err = a.read(ctx)
	}
	if err == nil && a.matching != a.password {
		err = errors.New("the stored password does not match after the change")
	}
	if err != nil {
		a.retryAt = time.Now().Add(retryDelay)
		return err
	}
	a.Log.Info("changed the replication user's password, because all running members have the new one", zap.String("role", a.Role))
	return nil
}

// lacking returns the members that keep the primary from changing the password: itself and those with
// a running manager, unless they have reported the fingerprint.
func lacking(c *ha.ClusterStatus, reports dcs.Snapshot, prefix, fingerprint string) (names []string) {
	if len(c.Members) == 0 {
		return []string{"the other members"}
	}
	for _, m := range c.Members {
		r := reportOf(reports, prefix, m.Name)
		has := r.Instance == m.Status.Instance && r.Fingerprint == fingerprint
		if !has && (m.Alive || m.Name == c.Primary) {
			names = append(names, string(m.Name))
		}
	}
	return names
}
