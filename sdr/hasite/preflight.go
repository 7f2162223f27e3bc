// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/exchange/logintrial"
	"github.com/gausskit/gausskit/sdr"
)

var _ sdr.Preflight = (*Site)(nil)

// Ready implements [sdr.Preflight]. It refuses a switchover to a site with too few members to confirm a commit.
func (s *Site) Ready(ctx context.Context, p sdr.Part) error {
	if p != sdr.PartTake {
		return nil
	}
	st, err := s.status(ctx)
	if err != nil {
		return err
	}
	d := st.Settings.Durability
	if have := confirmers(&st); have < d.K && d.Degrade == 0 && st.Settings.Arbitration == ha.ArbitrationGrant {
		return fmt.Errorf("hasite: %s could not commit: durability.k is %d, but %d standbys could confirm; "+
			"start its members, or set durability.degrade", s.cluster, d.K, have)
	}
	return nil
}

// FenceAdvice implements [sdr.Preflight]. It is empty, because a manager stops its primary when it sees the new one.
func (s *Site) FenceAdvice() string { return "" }

// CheckAccess returns an error if this site could not replicate from the other one. It makes this site's primary
// or main standby log in to its counterpart. It tries nothing if a manager is too old for that or does not use a
// member file, or if the other site has revoked the access, which [sdr.Start] restores.
func (s *Site) CheckAccess(ctx context.Context, other sdr.Site) error {
	source := siteOf(other)
	if source == nil {
		return nil
	}
	here, err := s.status(ctx)
	if err != nil {
		return err
	}
	there, err := source.status(ctx)
	if err != nil {
		return err
	}
	from, to := leader(&here), leader(&there)
	if from == nil || to == nil {
		return nil
	}
	salt := logintrial.Request{Salt: rand.Text()}
	ours, err := s.ask(ctx, from, salt)
	if err != nil {
		return ignoreUnsupported(err)
	}
	theirs, err := source.ask(ctx, to, salt)
	if ignoreUnsupported(err) != nil {
		return err
	}
	differ := fmt.Errorf("hasite: %s and %s have different values of replication.user or replication.password; "+
		"give the members of %[1]s those of %[2]s", s.cluster, source.cluster)
	if ours.Differs(theirs) && ours.Locks { // PostgreSQL can also admit a member by its certificate
		return differ
	}
	if slices.Contains(there.Revoked, from.Status.Address) {
		return nil
	}
	login, err := s.ask(ctx, from, logintrial.Request{Address: to.Status.Address})
	switch {
	case err != nil || login.Admitted:
		return ignoreUnsupported(err)
	case ours.Differs(theirs):
		return differ
	case !to.Status.Running || to.Role == ha.RoleUnknown || hasAlarm(&there, to.Name, ha.AlarmCrashLoop):
		return fmt.Errorf("hasite: the server of %s of %s does not accept connections: %s", to.Name, source.cluster, strings.Join(there.Alarms(), "; "))
	}
	return fmt.Errorf("hasite: %s of %s cannot log in to %s of %s at %s; check the network, that tls.ca has the authority of %[4]s, "+
		"and replication.otherCluster (openGauss) or replication.networks (PostgreSQL) in %[4]s",
		from.Name, s.cluster, to.Name, source.cluster, to.Status.Address)
}

func hasAlarm(st *ha.ClusterStatus, member ha.MemberID, code ha.AlarmCode) bool {
	return slices.ContainsFunc(st.ActiveAlarms(), func(a ha.Alarm) bool { return a.Member == member && a.Code == code })
}

func (s *Site) unwrap() *Site { return s }

// siteOf returns the Site that s is or embeds, or nil.
func siteOf(s sdr.Site) *Site {
	if managed, ok := s.(interface{ unwrap() *Site }); ok {
		return managed.unwrap()
	}
	return nil
}

// retryLogins makes this site's primary log in to a site that has become its copy. An engine that the other site's
// former database rejected would otherwise withhold its password for ten minutes, and could not watch its partner.
func (s *Site) retryLogins(ctx context.Context, copied *Site) {
	_ = s.CheckAccess(ctx, copied) // the alarm partner-unreachable reports a failure
}

func (s *Site) ask(ctx context.Context, m *ha.MemberReport, r logintrial.Request) (logintrial.Answer, error) {
	a, err := logintrial.Ask(ctx, s.store, s.cluster, m, r)
	if err != nil {
		return a, fmt.Errorf("hasite: cannot try the login of %s of %s: %w", m.Name, s.cluster, err)
	}
	return a, nil
}

func ignoreUnsupported(err error) error {
	if errors.Is(err, logintrial.ErrUnsupported) {
		return nil
	}
	return err
}

// leader returns the primary or the main standby, or nil.
func leader(st *ha.ClusterStatus) *ha.MemberReport {
	i := slices.IndexFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == st.Primary && m.Alive && m.Status.Address != "" })
	if i < 0 {
		return nil
	}
	return &st.Members[i]
}
