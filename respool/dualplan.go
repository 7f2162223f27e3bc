// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/plan"
)

// Plan returns the steps that create and connect both clusters. Each cluster is created separately,
// the primary cluster is started, the first member of the standby cluster is built from the primary
// cluster, and the standby cluster is started. Plan returns any error from [Dual.Check]. For
// releases before 5.0.1 and for 6.0.2, it returns an error that matches [ErrInvalid], because their gs_ctl
// cannot build onto shared storage.
//
// The standby cluster is first created as a complete cluster, and the build then replaces its data.
// Without the build, an independently created cluster reports invalid values when started as a
// standby.
//
// With [ManagerNodes], the plan leaves both clusters stopped. The one exception is a step that asks
// the operator to start the managers of the primary cluster before the build. Start the managers of
// the standby cluster after the build, with the primary cluster as Config.Source.
func (d Dual) Plan() (plan.Plan, error) {
	if err := d.Check(); err != nil {
		return plan.Plan{}, err
	}
	if r := d.Primary.Release; !r.Can(release.CrossClusterStorage) {
		return plan.Plan{}, fmt.Errorf("%w: Release: gs_ctl of %s cannot build one shared-storage cluster from another", ErrInvalid, r)
	}
	primary, standby := d.Sides()
	fresh := standby
	fresh.side = &side{dual: &d, standby: true, fresh: true}
	p := planBuilder{c: primary, prefix: "primary cluster: "}
	s := planBuilder{c: fresh, prefix: "standby cluster: "}
	for _, m := range []*planBuilder{&p, &s} {
		m.notes()
		m.files()
		m.groups()
		if d.managed() {
			m.instances()
			continue
		}
		m.servers()
		m.databases()
	}
	name := "create the dual cluster " + d.Primary.Name + " and " + d.Standby.Name + ", mode " + string(d.Mode) + ", release " + d.Primary.Release.String()
	if d.managed() {
		s.add(0, plan.Step{Name: "primary cluster", Why: "the build copies the primary cluster's data", Do: []plan.Op{
			plan.Ask{Question: "Start the managers of " + d.Primary.Name + " now. Does it accept writes?"},
		}})
		s.build()
		s.notef("After the build, start the managers of %s with %s as Config.Source.", d.Standby.Name, d.Primary.Name)
		return plan.Plan{
			Name:     name,
			Notes:    unique(slices.Concat(p.noteLines, s.noteLines, d.warnings())),
			Steps:    slices.Concat(p.steps, s.steps),
			Reworded: reworded(),
			Version:  version.String(),
		}, nil
	}
	p.start()
	p.verify()
	s.build()
	s.c = standby
	s.follow()
	p.joined(partPrimary)
	s.joined(partStandby)
	notes := slices.Concat(p.noteLines, s.noteLines, d.warnings())
	// The steps that verify the connection come last.
	steps := slices.Concat(p.steps[:len(p.steps)-1], s.steps[:len(s.steps)-1], p.steps[len(p.steps)-1:], s.steps[len(s.steps)-1:])
	return plan.Plan{Name: name, Notes: unique(notes), Steps: steps, Reworded: reworded(), Version: version.String()}, nil
}

// CopyPlan returns the steps that overwrite the standby cluster's data with a new copy from the
// primary cluster. Use it for a site that was replaced in a failover or that has fallen too far
// behind to catch up from the WAL. It applies to clusters managed by nodes of package ha; for
// clusters managed by CM, use `gausskit sdr`.
func (d Dual) CopyPlan() (plan.Plan, error) {
	if err := d.Check(); err != nil {
		return plan.Plan{}, err
	}
	if !d.managed() {
		return plan.Plan{}, fmt.Errorf("%w: Manager.Kind: want %q", ErrInvalid, ManagerNodes)
	}
	_, standby := d.Sides()
	s := planBuilder{c: standby}
	built := standby.Members[0].builtMark()
	s.add(0, plan.Step{Name: "both clusters", Why: "all data of " + d.Standby.Name + " will be replaced", Do: []plan.Op{
		plan.Ask{Question: "Are the managers and servers of " + d.Standby.Name + " stopped, and does " + d.Primary.Name + " accept writes?"},
		plan.Run{Args: []string{"rm", "-f", built}},
	}, After: []plan.Check{{What: "the marker of an earlier copy is removed", Look: plan.Missing{Path: built}}}})
	s.build()
	s.notef("Afterwards, delete the stored records of %s, and start its managers with %s as Config.Source.", d.Standby.Name, d.Primary.Name)
	return plan.Plan{
		Name:     "copy " + d.Primary.Name + " to " + d.Standby.Name,
		Notes:    s.noteLines,
		Steps:    s.steps,
		Reworded: reworded(),
		Version:  version.String(),
	}, nil
}

func (d Dual) warnings() []string {
	list := []string{
		"Each cluster's pg_hba.conf trusts the other's hosts for user " + d.Primary.Install.User +
			", so anyone on those hosts can log in as that user without a password.",
		"The data of the second cluster is replaced with a copy of the first cluster's data.",
	}
	if !d.managed() {
		list = append(list, "With CM, set ss_double_cluster_mode to 1 on the primary cluster's agents and servers and to 2 on the standby cluster's, so that CM starts them in these modes.")
	}
	if d.Mode == Dorado && hasLogGroup(d.Standby.Release) && d.Standby.storage() == StorageDisk {
		list = append(list, "With volumes in plain files, dssserver of the standby cluster does not start: it exits when it tries to unlock the WAL volume, which it has not locked.")
	}
	return append(list, "This plan does not check the storage array. Before the standby cluster is promoted, the primary cluster must be down and its WAL volume must be read-only.")
}

// part identifies one of the two clusters.
type part uint8

// The two clusters of a pair.
const (
	partPrimary part = iota
	partStandby
)

func unique(lines []string) []string {
	var out []string
	for _, l := range lines {
		if !slices.Contains(out, l) {
			out = append(out, l)
		}
	}
	return out
}

// builtMark returns the marker file that is written after a successful build.
func (m Member) builtMark() string { return path.Join(m.DSSHome, "cfg", "built") }

// build adds the steps that copy the primary cluster's data to the standby cluster. The copy runs
// on the first member, with a single dssserver in maintenance mode.
func (m *planBuilder) build() {
	member := m.c.Members[0]
	for i, o := range m.c.Members {
		if m.c.Manager.Kind == ManagerNodes {
			break // no dssserver is running
		}
		m.add(i, plan.Step{
			Name: "stop of dssserver of " + o.Name, Why: "the build needs exclusive access to the volumes",
			Do:    []plan.Op{m.stopServer(i)},
			After: []plan.Check{{What: "the dssserver has stopped responding", Look: m.c.serverCheck(i, serverGone), Within: waitServer}},
		})
	}
	m.maintain(0, "maintenance of the volumes")
	args := []string{"gs_ctl", "build", "-D", member.DataDir, "-b", "cross_cluster_full", "-q"}
	if !m.c.Release.Can(release.RunModeFlag) {
		args = append(args, "-g", "0", "--vgname="+m.c.vgName(), "--enable-dss", "--socketpath="+member.ConnPath())
	}
	built := member.builtMark()
	m.add(0, plan.Step{
		Name: "build of " + member.Name, Why: "a full copy from the primary cluster",
		Before: []plan.Check{{What: "dssserver is in maintenance mode", Look: m.c.serverCheck(0, serverMaintain)}},
		Do:     []plan.Op{plan.Run{Args: args, Timeout: 14 * 24 * time.Hour}, plan.File{Path: built, Perm: 0o600, Text: "cross_cluster_full\n", Replace: true}},
		After:  []plan.Check{exists("the build has completed successfully", built)},
		Undo:   []plan.Op{plan.Run{Args: []string{"rm", "-f", built}}},
	})
	m.endMaintenance(0, "end of maintenance")
}

// follow starts the standby cluster in standby mode.
func (m *planBuilder) follow() {
	c := m.c
	if settings := c.side.inst(c); len(settings) > 0 {
		for i, member := range c.Members {
			file := dss.InstPath(member.DSSHome)
			m.add(i, plan.Step{Name: "part of " + member.Name, Why: "DSS does not lock or write the WAL volume group from now on", Do: []plan.Op{plan.Edit{
				Path: file, What: "set CLUSTER_RUN_MODE=" + runStandby,
				Change: func(text string) (string, error) {
					inst := dss.ParseInst(file, text)
					err := inst.Set("CLUSTER_RUN_MODE", runStandby)
					return inst.String(), err
				},
				Shell: `sed 's/^CLUSTER_RUN_MODE *=.*/CLUSTER_RUN_MODE=` + runStandby + `/' "$1"`,
			}}})
		}
	}
	if c.side.dual.Mode == Dorado {
		m.add(0, plan.Step{Name: "storage", Why: "this can be verified only in the storage array's console", Do: []plan.Op{
			plan.Ask{Question: "Is the secondary resource protected (read-only), and does the synchronous replication pair of the WAL volume show Normal?"},
		}})
	}
	for i, member := range c.Members {
		m.server(i, "dssserver of "+member.Name+" as standby", c.serverCheck(i, serverOpen))
	}
	m.start()
}

// joined verifies that the clusters are connected: the primary cluster has a WAL sender and the
// standby cluster has a receiver. gs_ddr uses the same test.
func (m *planBuilder) joined(p part) {
	words := []string{"peer_role : Primary", "peer_state : Normal"}
	if p == partPrimary {
		words[0] = "peer_role : StandbyCluster_Standby"
		if m.c.side.dual.Mode == Stream {
			words[0] = "peer_role : Standby"
		}
	}
	m.add(0, plan.Step{Name: "check of the connection", After: []plan.Check{{
		What: "the server is connected to the other cluster", Within: waitReform,
		Look: squeezed(words, "gs_ctl", "query", "-D", m.c.Members[0].DataDir),
	}}})
}
