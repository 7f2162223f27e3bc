// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/datacheck"
)

// Each manager checks its server's data when that server first runs another version. This file waits
// for those checks.

// dataChecks returns a member whose check is still pending, or "", and the checks that have failed.
func dataChecks(c *ha.Cluster) (pending ha.MemberID, failed error) {
	for i := range c.Members {
		m := &c.Members[i]
		if !present(m) {
			continue
		}
		if done, err := datacheck.Outcome(&m.Status); !done || !current(c, m) {
			pending = m.Name
		} else if err != nil {
			failed = errors.Join(failed, checkFailure(m.Name, err))
		}
	}
	return pending, failed
}

func checkFailure(m ha.MemberID, err error) error {
	return fmt.Errorf("the data of %s has not passed its check: %w", m, err)
}

// dataPassed reports whether all members that take part in the upgrade have passed their checks.
func dataPassed(c *ha.Cluster) bool {
	pending, failed := dataChecks(c)
	return pending == "" && failed == nil
}

// knownDamage returns an error if a check has found damaged data on a member.
func knownDamage(c *ha.Cluster) error {
	for i := range c.Members {
		if m := &c.Members[i]; present(m) && m.Status.DataCheck.State == ha.DataCheckFailed {
			return checkFailure(m.Name, errors.New(m.Status.DataCheck.Detail))
		}
	}
	return nil
}

// awaitDataCheck waits until a member that runs the given version has passed its check.
func (c Client) awaitDataCheck(ctx context.Context, name ha.MemberID, running string, say func(string)) error {
	began := time.Now()
	return c.records().await(ctx, func(s state) (bool, error) {
		if m := s.cluster.Member(name); m != nil && m.Alive() && describes(&m.Status, running) {
			if done, err := datacheck.Outcome(&m.Status); err != nil {
				return false, fail("%v", checkFailure(name, err))
			} else if done {
				return true, nil
			}
		}
		if time.Since(began) > settleTimeout {
			return false, fail("stopped after waiting for %v: %s has not finished checking its data", settleTimeout, name)
		}
		say(fmt.Sprintf("%s is checking its data", name))
		return false, nil
	})
}

// describes reports whether a status was not published before the restart with the running version.
// Only PostgreSQL reports its version in the same form in both places.
func describes(s *ha.MemberStatus, running string) bool {
	return s.ServerProduct != postgreSQL || strings.HasPrefix(running+" ", postgreSQL+" "+s.ServerVersion+" ")
}
