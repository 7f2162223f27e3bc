// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/plan"
)

// Password is the name of the secret that plans need: the password of the initial database user,
// [Install.User].
const Password = "initial-password"

// Timeouts used by plans. A database shuts down if its first DMS reform (cluster reconfiguration)
// does not happen within 10 minutes.
const (
	waitServer = time.Minute
	waitReform = 10 * time.Minute
)

// Plan returns the steps that create and start the cluster on hosts that have only openGauss
// installed. The steps cover directories, volumes, configuration, volume groups, dssservers,
// databases and checks. With [ManagerNodes] it creates everything but leaves it stopped, which
// requires a release whose dssserver can run without CM. An error either comes from [Cluster.Check]
// or matches [ErrInvalid].
func (c Cluster) Plan() (plan.Plan, error) {
	if err := c.Check(); err != nil {
		return plan.Plan{}, err
	}
	if c.Manager.Kind == ManagerNodes && !c.Release.Can(release.DSSMaintain) {
		return plan.Plan{},
			fmt.Errorf("%w: Manager.Kind: in release %s dssserver cannot become master without CM, and the %s are started only after the plan has finished",
				ErrInvalid, c.Release, ManagerNodes)
	}
	m := planBuilder{c: c}
	m.notes()
	m.files()
	m.groups()
	if c.Manager.Kind == ManagerNodes {
		m.instances()
	} else {
		m.servers()
		m.databases()
		m.start()
		m.verify()
	}
	return plan.Plan{
		Name:     "create the resource-pooling cluster " + c.Name + ", release " + c.Release.String(),
		Notes:    m.noteLines,
		Steps:    m.steps,
		Reworded: reworded(),
		Version:  version.String(),
	}, nil
}

// planBuilder builds the steps for one cluster. The text of the steps is part of the plan's
// fingerprint: step names must not change, and every change to a description must be listed in the
// function reworded.
type planBuilder struct {
	c         Cluster
	prefix    string // prepended to each step's name in a dual cluster
	noteLines []string
	steps     []plan.Step
}

func (m *planBuilder) notef(format string, args ...any) {
	m.noteLines = append(m.noteLines, fmt.Sprintf(format, args...))
}

func (m *planBuilder) notes() {
	c := m.c
	m.notef("openGauss %s is installed in %s on every host, and everything runs as its user, %s.", c.Release, c.Install.Home, c.Install.OS)
	switch c.Manager.Kind {
	case ManagerCM:
		m.notef("CM or its substitute must be responding before the first dssserver starts, and must not start servers itself.")
	case ManagerNodes:
		m.notef("Each instance is created through a single dssserver in maintenance mode and is left stopped. The managers start the instances, and serve CM's agent socket on every host.")
	case ManagerSimulation:
		m.notef("DSS must be built with DSSTEST and DMS with DMSTest. This is for tests: nothing is fenced.")
	case ManagerNone:
		m.notef("DSS must be built with DSSTEST and DMS with DMSTest. This is for tests: instance 0 is always primary, and nothing is fenced.")
	}
	if c.storage() == StorageDisk {
		m.notef("The volumes are locked with files on a single host and cannot be fenced.")
	}
	if c.TLS == nil {
		m.notef("The interconnect is not encrypted.")
	}
}

// add adds a step for a member.
func (m *planBuilder) add(member int, s plan.Step) {
	s.Name = m.prefix + s.Name
	s.Host = m.c.Members[member].Host
	s.Env = m.c.Env(member)
	s.Reworded = reworded()
	m.steps = append(m.steps, s)
}

// firstPerHost returns the first member on each host.
func (c Cluster) firstPerHost() []int {
	var firsts []int
	for i, a := range c.Members {
		if !slices.ContainsFunc(c.Members[:i], func(b Member) bool { return b.Host == a.Host }) {
			firsts = append(firsts, i)
		}
	}
	return firsts
}

func exists(what, file string) plan.Check {
	return plan.Check{What: what, Look: plan.Exists{Path: file}}
}

// files adds the steps that create directories, volumes and configuration.
func (m *planBuilder) files() {
	c := m.c
	for i, member := range c.Members {
		dirs := []string{member.DSSHome, path.Join(member.DSSHome, "cfg"), path.Join(member.DSSHome, "log"), path.Dir(member.DataDir), c.Install.Logs}
		if c.asksCM() { // CM's library opens its log at startup and does not create missing parent directories
			dirs = append(dirs, path.Join(c.Install.Logs, "cm"), path.Join(c.Install.Logs, "cm", "cm_client"))
		}
		if c.storage() == StorageDisk {
			dirs = append(dirs, c.LockDir)
		}
		if c.Manager.Kind == ManagerSimulation {
			dirs = append(dirs, path.Dir(c.Manager.File))
		}
		for _, g := range c.Groups {
			if g.Size > 0 {
				dirs = append(dirs, path.Dir(g.Volume))
			}
		}
		slices.Sort(dirs)
		s := plan.Step{Name: "directories of " + member.Name}
		for _, d := range slices.Compact(dirs) {
			s.Do = append(s.Do, plan.Dir{Path: d, Perm: 0o700})
			s.After = append(s.After, exists(d+" exists", d))
		}
		m.add(i, s)
	}
	for _, g := range c.Groups {
		if g.Size == 0 {
			continue
		}
		m.add(0, plan.Step{
			Name: "volume of " + g.Name, Why: "a sparse plain file",
			Before: []plan.Check{{What: "the file does not exist yet", Look: plan.Missing{Path: g.Volume}}},
			// The file is renamed only once it has its full size, so a partial volume never has the
			// final name.
			Do: []plan.Op{
				plan.Run{Args: []string{"truncate", "-s", strconv.FormatInt(g.Size, 10), g.Volume + ".new"}},
				plan.Run{Args: []string{"mv", "-n", g.Volume + ".new", g.Volume}},
			},
			After: []plan.Check{exists("the volume exists", g.Volume)},
			Undo:  []plan.Op{plan.Run{Args: []string{"rm", "-f", g.Volume, g.Volume + ".new"}}},
		})
	}
	for i, member := range c.Members {
		files := []plan.Op{
			plan.File{Path: dss.InstPath(member.DSSHome), Perm: 0o600, Text: c.Inst(i)},
			plan.File{Path: dss.VGsPath(member.DSSHome), Perm: 0o600, Text: c.VGs()},
			plan.File{Path: member.envPath(), Perm: 0o600, Text: c.EnvFile(i)},
		}
		m.add(i, plan.Step{Name: "configuration of " + member.Name, Why: "the configuration files of dssserver, and an environment file for operators",
			Do:   files,
			Undo: []plan.Op{plan.Run{Args: []string{"rm", "-f", dss.InstPath(member.DSSHome), dss.VGsPath(member.DSSHome), member.envPath()}}}})
	}
	if c.Manager.Kind == ManagerSimulation {
		for _, i := range c.firstPerHost() {
			m.add(i, plan.Step{
				Name: "simulated CM for " + c.Members[i].Name, Why: "instance 0 is the primary, and all instances are online",
				Do:    []plan.Op{plan.File{Path: c.Manager.File, Perm: 0o600, Text: c.Simulation()}},
				After: []plan.Check{exists("the file exists", c.Manager.File)}, // the content is not checked because switchovers change it
				Undo:  []plan.Op{plan.Run{Args: []string{"rm", "-f", c.Manager.File}}},
			})
		}
	}
}

// headerMark appears in every header that dsscmd cv has written (DSS_CTRL_VALID_FLAG).
const headerMark = "valid_flag = 1597463007"

// groups adds the steps that create the volume groups and register the hosts with them.
func (m *planBuilder) groups() {
	c := m.c
	for _, g := range c.Groups {
		// This command prints the header fields even for an empty volume, but the values are then zero
		// and the group name is blank.
		header := []string{"dsscmd", "showdisk", "-g", g.Name, "-s", "vg_header"}
		// "dsscmd cv" writes the volume header first, so a header does not prove that the group is
		// complete. Only a successful exit does.
		made := path.Join(c.Members[0].DSSHome, "cfg", "made."+g.Name)
		m.add(0, plan.Step{
			Name: "volume group " + g.Name,
			Before: []plan.Check{{What: "the volume has no DSS header", Look: plan.Prints{Args: header, Exit: []int{plan.AnyExit}, Lacks: []string{headerMark}}},
				exists("the volume exists", g.Volume)},
			Do: []plan.Op{
				plan.Run{Args: []string{"dsscmd", "cv", "-g", g.Name, "-v", g.Volume, "-s", strconv.FormatInt(g.unit()>>10, 10)}},
				plan.File{Path: made, Perm: 0o600, Text: g.Volume + "\n", Replace: true},
			},
			After: []plan.Check{exists("dsscmd cv has completed successfully", made), {
				What: "the volume has the group's header",
				Look: plan.Prints{Args: header, Has: []string{"vg_name = " + g.Name}},
			}},
			Undo: []plan.Op{plan.Run{Args: []string{"rm", "-f", made}},
				plan.Run{Args: []string{"dd", "if=/dev/zero", "of=" + g.Volume, "bs=1M", "count=4", "conv=notrunc,fsync"}}},
			Again: plan.AgainUndo,
		})
	}
	if c.storage() == StorageDisk {
		return
	}
	for i, member := range c.Members {
		m.add(i, plan.Step{
			Name: "registration of " + member.Name, Why: "with SCSI reservations, only a registered host can write",
			Do: []plan.Op{plan.Run{Args: c.own(i, "reghl")}},
			After: []plan.Check{{
				What: "the host is registered with all volumes",
				Look: plan.Prints{Args: []string{"dsscmd", "inq_reg", "-i", strconv.Itoa(i)}, Exit: []int{2}},
			}},
			Undo: []plan.Op{plan.Run{Args: c.own(i, "unreghl")}},
		})
	}
}

func (m *planBuilder) server(i int, name string, open plan.Prints) {
	home := m.c.Members[i].DSSHome
	m.add(i, plan.Step{
		Name:   name,
		Before: m.agent(),
		Do:     []plan.Op{plan.Start{Args: []string{"dssserver", "-D", home}, Log: path.Join(home, "log", "start.log")}},
		After:  []plan.Check{{What: "the dssserver is open", Look: open, Within: waitServer}},
		Undo:   []plan.Op{m.stopServer(i)},
	})
}

// agent returns a check that the CM agent's socket exists. Without the agent, no dssserver becomes
// master and a database exits immediately.
func (m *planBuilder) agent() []plan.Check {
	if m.c.Manager.Kind != ManagerCM || m.c.Manager.Socket == "" {
		return nil
	}
	return []plan.Check{exists("CM's agent or its substitute has created its socket", m.c.Manager.Socket)}
}

func (m *planBuilder) stopServer(i int) plan.Run {
	return plan.Run{Args: []string{"dsscmd", "stopdss", "-U", m.c.Members[i].ConnPath()}, Exit: []int{0, 255}} // 255: the server is not running
}

// shared lists the directories and files that gs_initdb creates in the data and WAL volume groups
// when it initializes instance 0 (ss_initdb.cpp).
func (c Cluster) shared() (dirs, files []string) {
	for _, d := range []string{"global", "base", "pg_tblspc", "pg_clog", "pg_csnlog",
		"pg_multixact", "pg_twophase", "pg_serial", "pg_replslot", "pg_doublewrite"} {
		dirs = append(dirs, "+"+c.Data+"/"+d)
	}
	for _, d := range []string{"pg_xlog", "pg_replication"} {
		dirs = append(dirs, "+"+c.log()+"/"+d)
	}
	return dirs, []string{"+" + c.Data + "/pg_control", "+" + c.Data + "/pg_control.backup"}
}

// initMarker returns the marker file that is written after gs_initdb succeeds.
func (m Member) initMarker() string { return path.Join(m.DSSHome, "cfg", "initialised") }

// databases runs gs_initdb for each member, starting with instance 0, and writes the settings.
func (m *planBuilder) databases() {
	for i := range m.c.Members {
		m.database(i)
	}
	for i := range m.c.Members {
		m.settings(i)
	}
}

func (m *planBuilder) database(i int) {
	c, member := m.c, m.c.Members[i]
	const shown = "base" // exists in the data group once a database has been created
	ls := []string{"dsscmd", "ls", "-p", "+" + c.Data, "-U", member.ConnPath()}
	before := plan.Check{What: "the data volume group contains no database", Look: plan.Prints{Args: ls, Lacks: []string{" " + shown + " "}}}
	undo := []plan.Op{plan.Run{Args: []string{"rm", "-rf", member.initMarker(), member.DataDir}}}
	if i > 0 {
		before = plan.Check{What: "instance 0 has been created", Look: plan.Prints{Args: ls, Has: []string{" " + shown + " "}}}
	} else {
		undo = append(undo, m.clear(member)...)
	}
	m.add(i, plan.Step{
		Name: "database " + member.Name,
		Before: []plan.Check{{What: "the data directory is empty", Look: plan.Missing{Path: member.DataDir}}, before,
			{What: "its dssserver is open", Look: c.serverCheck(i, serverOpen), Within: waitServer}},
		Do: []plan.Op{
			plan.Run{Args: c.InitArgs(i), Secret: Password, SecretOption: "--pwfile=", Timeout: time.Hour},
			plan.File{Path: member.initMarker(), Perm: 0o600, Text: member.DataDir + "\n", Replace: true},
		},
		After: []plan.Check{exists("gs_initdb has completed successfully", member.initMarker())},
		Undo:  undo,
		Again: plan.AgainUndo,
	})
}

// clear removes what gs_initdb created in the volume groups. Missing entries are not an error,
// because gs_initdb may have been interrupted.
func (m *planBuilder) clear(member Member) []plan.Op {
	dirs, files := m.c.shared()
	var ops []plan.Op
	for _, d := range dirs {
		ops = append(ops,
			plan.Run{Args: []string{"dsscmd", "unlink", "-p", "+" + m.c.Data + "/" + path.Base(d), "-U", member.ConnPath()}, Exit: []int{0, 255}},
			plan.Run{Args: []string{"dsscmd", "rmdir", "-p", d, "-r", "-U", member.ConnPath()}, Exit: []int{0, 255}})
	}
	for _, f := range files {
		ops = append(ops, plan.Run{Args: []string{"dsscmd", "rm", "-p", f, "-U", member.ConnPath()}, Exit: []int{0, 255}})
	}
	return ops
}

// settings writes postgresql.conf and pg_hba.conf of a member.
func (m *planBuilder) settings(i int) {
	c, member := m.c, m.c.Members[i]
	settings, rules := c.Settings(i), c.Rules()
	file, hba := path.Join(member.DataDir, "postgresql.conf"), path.Join(member.DataDir, "pg_hba.conf")
	s := plan.Step{
		Name: "settings of " + member.Name,
		Do: []plan.Op{plan.Edit{
			Path: file, What: fmt.Sprintf("set %d parameters", len(settings)),
			Change: func(text string) (string, error) { return SetAll(file, text, settings) },
			Shell:  settingsShell(settings),
		}},
	}
	if len(rules) > 0 {
		s.Do = append(s.Do, plan.Edit{
			Path: hba, What: fmt.Sprintf("set %d rules", len(rules)),
			Change: func(text string) (string, error) { return SetRules(hba, text, rules) },
			Shell:  rulesShell(rules),
		})
	}
	m.add(i, s)
}

// start starts the databases, beginning with the intended primary.
func (m *planBuilder) start() {
	for i := range m.c.Members {
		role := "Standby"
		switch {
		case i == 0 && m.c.side != nil && m.c.side.standby:
			role = "Main Standby"
		case i == 0:
			role = "Primary"
		}
		m.startDatabase(i, role)
	}
}

func (m *planBuilder) startDatabase(i int, role string) {
	c, member := m.c, m.c.Members[i]
	args := []string{"gaussdb", "-D", member.DataDir}
	if c.side != nil && c.Release.Can(release.RunModeFlag) {
		args = append(args, "-z", c.side.runMode())
	} else if c.side != nil && i == 0 {
		args = append(args, "-M", strings.TrimPrefix(c.side.runMode(), "cluster_"))
	}
	before := []plan.Check{{What: "its dssserver is open", Look: c.serverCheck(i, serverOpen), Within: waitServer}}
	before = append(before, m.agent()...)
	if c.side != nil && c.side.dual.Shared != nil {
		before = append(before, exists("the shared WAL file exists", c.side.dual.Shared.Path))
	}
	m.add(i, plan.Step{
		Name: "start of " + member.Name, Before: before,
		Do:    []plan.Op{plan.Start{Args: args, Log: path.Join(member.DSSHome, "log", "gaussdb.log")}},
		After: []plan.Check{{What: "the server is " + role + " and in state Normal", Look: m.query(i, role), Within: waitReform}},
		Undo:  []plan.Op{m.stopDatabase(i)},
	})
}

// query checks a database's role, ignoring differences in white space.
func (m *planBuilder) query(i int, role string) plan.Prints {
	return squeezed([]string{"local_role : " + role, "db_state : Normal"}, "gs_ctl", "query", "-D", m.c.Members[i].DataDir)
}

// squeezed runs a program and searches its output for words, after collapsing runs of spaces and
// tabs to one space.
func squeezed(words []string, args ...string) plan.Prints {
	return plan.Prints{Args: append([]string{"sh", "-c", `"$@" 2>&1 | tr -s '\t ' ' '`, "sh"}, args...), Has: words}
}

func (m *planBuilder) stopDatabase(i int) plan.Run {
	return plan.Run{Args: []string{"gs_ctl", "stop", "-D", m.c.Members[i].DataDir, "-m", "fast"}, Exit: []int{0, 1}} // 1: the server is not running
}

// verify adds the steps that check the cluster's state after the DMS reform (reconfiguration).
func (m *planBuilder) verify() {
	c := m.c
	s := plan.Step{Name: "check of the cluster", After: []plan.Check{
		{What: "every volume group exists", Look: plan.Prints{Args: []string{"dsscmd", "lsvg", "-U", c.Members[0].ConnPath()}, Has: groupWords(c)}},
	}}
	if c.Release.Can(release.ReformPage) {
		words := []string{fmt.Sprintf("Stable instances list: %d", uint64(1)<<len(c.Members)-1), "Primary instance ID: 0"}
		if c.Release.Can(release.ClusterRunMode) {
			words = append(words, "Cluster status: normal")
		}
		s.After = append(s.After, plan.Check{What: "all instances are members, and instance 0 is primary", Within: time.Minute,
			Look: squeezed(words, "pg_controldata", "--socketpath="+c.Members[0].ConnPath(), "+"+c.Data)})
	}
	m.add(0, s)
}

func groupWords(c Cluster) []string {
	var words []string
	for _, g := range c.Groups {
		words = append(words, g.Name+" ")
	}
	return words
}
