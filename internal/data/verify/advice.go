// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"fmt"
	"slices"
)

// The fixes name no command that replaces a member's data, because its flags depend on the cluster. The alarm's remedy has it.
const seeRemedy = " gausskit status shows the commands."

// advise chooses the fix for each piece of damage, now that all members have been checked. It advises
// discarding a member's data only if the copy that replaces it has passed the full check, of all tables.
func advise(r *Result, partial bool) {
	for i, f := range r.Findings {
		switch {
		case f.Kind == OutdatedPage: // its fix names the member that has the newer page
		case f.Damaged() && !f.Rebuildable && f.Unlogged:
			r.Findings[i].Fix = "No standby has the rows of this unlogged table, and a switchover would empty all such tables. Export the rows that can be read, and then truncate the table."
		case f.Damaged() && !f.Rebuildable:
			r.Findings[i].Fix = fixFor(r, f, partial)
		case f.Rebuildable && slices.ContainsFunc(r.Findings, f.hasDamagedTable):
			r.Findings[i].Fix = "Do not rebuild this index yet, because its table is damaged too. Resolve that finding first."
		}
	}
}

// hasDamagedTable reports whether g is damage of f's table that no damaged index can explain.
func (f Finding) hasDamagedTable(g Finding) bool {
	same := g.Member == f.Member && g.Database == f.Database && g.Relation == f.Relation
	return same && g.Damaged() && !g.Rebuildable && g.Kind != Unreadable
}

// explainedBy reports whether g is damage of f's table that the member shows without a comparison.
func (f Finding) explainedBy(g Finding) bool { return f.hasDamagedTable(g) && g.Kind != RowsDiffer }

func fixFor(r *Result, f Finding, partial bool) string {
	primary := r.Members[0]
	sameTable := func(member string, rebuildable bool) bool {
		return slices.ContainsFunc(r.Findings, func(g Finding) bool {
			same := g.Member == member && g.Database == f.Database && g.Relation == f.Relation
			return same && g.Damaged() && g.Rebuildable == rebuildable
		})
	}
	passed := func(m Member) bool { return m.Complete && !m.Damaged }
	good := slices.IndexFunc(r.Members, passed)
	spared := slices.IndexFunc(r.Members, func(m Member) bool { return !sameTable(m.Name, false) })
	// Differing rows are no evidence against a member unless their table has other damage there.
	outvoted := slices.ContainsFunc(r.Findings, func(g Finding) bool {
		return g.Member == f.Member && g.Kind == RowsDiffer && !slices.ContainsFunc(r.Findings, g.explainedBy)
	})
	switch {
	case f.Kind == Unreadable && sameTable(f.Member, true):
		return "Repair the damaged index of this table first, and check again."
	case f.Undecided:
		return fmt.Sprintf("No third member shows which copy is right. Compare the data on %[1]s and %[2]s before you change anything. "+
			"If %[1]s is right, reinitialize %[2]s as in docs/operate/reinit.md. Otherwise, copy the right values from %[2]s.", primary.Name, f.Member)
	case spared < 0:
		return "No checked member has an intact copy of this table. A member that is down may have one, so do not discard its data. " +
			"Otherwise, keep a copy of the data directories, and restore the table from a backup."
	case partial:
		return "Run gausskit verify without --quick, --database and --table to find a member whose data is intact."
	case f.Member != primary.Name && passed(primary) && f.Kind == RowsDiffer:
		return fmt.Sprintf("The other members agree with %[1]s, but a member that was copied from %[1]s repeats its damage, so %[2]s may have the only right copy. "+
			"Compare the rows on %[1]s and %[2]s first. If %[1]s is right, reinitialize %[2]s. Otherwise, copy the right values from %[2]s.",
			primary.Name, f.Member) + seeRemedy
	case f.Member == primary.Name && good > 0 && outvoted && f.Kind == RowsDiffer:
		return fmt.Sprintf("The standbys agree, but they may have been copied from one damaged member, so %[2]s may have the only right copy. "+
			"Compare the rows on %[1]s and %[2]s first. If %[1]s is right, switch over to %[1]s, and then reinitialize %[2]s.",
			r.Members[good].Name, f.Member) + seeRemedy
	case outvoted && f.Kind != RowsDiffer:
		return fmt.Sprintf("Resolve the rows that differ on %s first, because it may have the only right copy of them.", f.Member)
	case f.Member != primary.Name && passed(primary):
		return fmt.Sprintf("The data on %s has passed the check, so reinitialize %s from it.", primary.Name, f.Member) + seeRemedy
	case f.Member == primary.Name && good > 0:
		return fmt.Sprintf("The data on %[1]s has passed the check. Switch over to %[1]s, and then reinitialize %[2]s.", r.Members[good].Name, f.Member) + seeRemedy
	}
	return fmt.Sprintf("Discard no member's data yet, because %s has not passed the check either. Resolve its findings first; no damage to this table was found on %s.",
		otherThan(r.Members, f.Member), r.Members[spared].Name)
}

// otherThan names the member whose data would replace that of the given member.
func otherThan(members []Member, name string) string {
	if members[0].Name == name && len(members) > 1 {
		return members[1].Name
	}
	return members[0].Name
}
