// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// A subscription has its own synchronous_commit, by default off, and confirms to its publisher what is flushed locally
// (worker.cpp: get_flush_position). The publisher never sends that again, so a failover loses it.

const subscriptionsQuery = `SELECT quote_ident(subname) AS subname, quote_ident(datname) AS datname, subsynccommit
FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled ORDER BY 2, 1`

// subscriptions tracks the enabled subscriptions of a primary.
type subscriptions struct {
	enabled     atomic.Bool
	warning     atomic.Pointer[string]
	unsupported atomic.Bool // the release has no subscriptions, and would log each attempt as an error
}

// refresh reads the catalog. If that fails, the last result stays in use.
func (s *subscriptions) refresh(ctx context.Context, c *Client, dcf bool) {
	const undefinedTable = "42P01"
	if s.unsupported.Load() {
		return
	}
	all, err := c.probeQuery(ctx, subscriptionsQuery)
	if err != nil {
		s.unsupported.Store(sqlstate.Is(err, undefinedTable))
		return
	}
	rows := slices.Concat(all...)
	s.enabled.Store(len(rows) > 0)
	s.warning.Store(new(describeSubscriptions(rows, dcf)))
}

func (s *subscriptions) exist() bool { return s.enabled.Load() }

// report adds the warning to any other about an unsafe setting.
func (s *subscriptions) report(o *ha.Observation) {
	warning := s.warning.Load()
	if warning == nil || *warning == "" {
		return
	}
	text := *warning
	if other, raised := o.Warnings.Get(ha.AlarmUnsafeSetting); raised {
		text = other.Text + "; " + text
	}
	o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, text)
}

// describeSubscriptions returns the warning about the subscriptions that do not wait for other members, or "".
func describeSubscriptions(rows []Row, dcf bool) string {
	const maxNamed = 3
	var names []string
	for _, row := range rows {
		if !commitWaits(row.Field("subsynccommit"), dcf) {
			names = append(names, fmt.Sprintf("%s in database %s", row.Field("subname"), row.Field("datname")))
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], fmt.Sprintf("and %d more", len(names)-maxNamed))
	}
	return "a failover can lose changes that subscriptions have received, because their synchronous_commit does not wait for standbys: " +
		strings.Join(names, ", ")
}
