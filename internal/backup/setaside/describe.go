// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/backup/restore"
)

// Steps describes the moves.
func (p *Plan) Steps() []string {
	steps := []string{}
	for _, m := range p.Moves {
		steps = append(steps, fmt.Sprintf("move %s from %s to %s", m.What, m.From, m.To))
	}
	return steps
}

// Risk describes what the plan can lose, or returns "". It takes the restore ID after which the member's archive or its backups are named, if any.
func (p *Plan) Risk(id restore.ID) string {
	var risks []string
	risk := func(applies bool, text string) {
		if applies {
			risks = append(risks, text)
		}
	}
	archive := p.archiveRisk()
	risk(archive != "", archive)
	risk(p.Backlog != "", "this member has WAL from its time as primary that it has not archived; copy the files in "+
		p.Backlog+" to the archive before the restore")
	risk(p.Database.Held, "the rejoin of this member is held, so it may have commits that no backup has; export them before you delete its files")
	risk(p.Undoes != "" && id != "", "the member file names the archive or the backups of the restored database ("+string(id)+"); "+
		"change it back before you start the member, or a restore of the old database's backups will lack all later commits")
	risk(p.Subscribes, "a publisher does not send changes twice, so the old database's subscriptions will skip whatever the restored database has received. "+
		"If you have enabled a subscription since the restore, truncate its tables and create it again after the undo")
	return strings.Join(risks, ". Also, ")
}

// archiveRisk describes the WAL that the archive may lack, or returns "".
func (p *Plan) archiveRisk() string {
	var risk string
	switch last := p.Database.LastCommit; {
	case p.Unarchived > 0:
		risk = fmt.Sprintf("this member has %d WAL segments that it has not archived", p.Unarchived)
	case !p.Database.OpenEnded:
		return ""
	case last.Start != 0:
		risk = fmt.Sprintf("the archive may lack the end of this member's WAL, whose last commit is at %s", last)
	default:
		risk = "the archive may lack the end of this member's WAL"
	}
	return risk + ". Unless another member has archived that WAL, a restore cannot reach its changes. " +
		"To archive it, start the members, wait for a primary whose archiving works, and run gausskit stop before you stop them again"
}
