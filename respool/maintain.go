// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"slices"

	"github.com/gausskit/gausskit/plan"
)

// instances creates the databases when no manager is running yet to choose the DSS master. Each
// database is created through its own dssserver in maintenance mode, one at a time, because two
// such servers would both write the metadata.
func (m *planBuilder) instances() {
	for i, member := range m.c.Members {
		m.maintain(i, "maintenance of the volumes by "+member.Name)
		m.database(i)
		m.settings(i)
		m.endMaintenance(i, "end of maintenance by "+member.Name)
	}
}

// maintain starts a dssserver that makes itself master without consulting CM.
func (m *planBuilder) maintain(i int, name string) {
	m.server(i, name, m.c.serverCheck(i, serverMaintain))
	s := &m.steps[len(m.steps)-1]
	s.Env, s.Before = append(slices.Clone(m.c.Env(i)), "DSS_MAINTAIN=TRUE"), nil
}

func (m *planBuilder) endMaintenance(i int, name string) {
	m.add(i, plan.Step{
		Name: name, Do: []plan.Op{m.stopServer(i)},
		After: []plan.Check{{What: "dssserver does not respond", Look: m.c.serverCheck(i, serverGone), Within: waitServer}},
	})
}
