// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Input is what [Lint] checks: the files of one cluster or of a pair of clusters, and any other
// known facts. Rules whose input is missing are listed in the report as not checked.
type Input struct {
	Release release.Release
	Sites   []Site // the clusters to check: either one or two
}

// Site is the actual state of one cluster.
type Site struct {
	Name  string
	Nodes []Node
	// Test indicates that DSS and DMS are test builds, with the simulated CM. Nil means unknown and
	// is treated as false.
	Test *bool
	// Debug indicates that the servers and DSS are debug builds, which have more parameters.
	Debug bool
	// DoubleMode is CM's ss_double_cluster_mode, 0 to 2, or nil if unknown.
	DoubleMode *int
	// Commands are the lines of a runbook, in shell syntax.
	Commands []string
}

// Node is the actual state of one member.
type Node struct {
	Name    string // unique name, used in messages
	Host    string // machine name; nodes with the same Host share a machine
	DSSHome string
	DataDir string

	Inst       File // dss_inst.ini
	VGs        File // dss_vg_conf.ini
	Postgres   File // postgresql.conf
	HBA        File // pg_hba.conf
	Simulation File // the file that CM_CONFIG_PATH names

	// Init is the command that created the database, or just its options. Its settings apply unless
	// postgresql.conf overrides them.
	Init string
	// RunMode is the value of gaussdb's option -z. It is "none" if the server is started without
	// -z, and empty if unknown.
	RunMode string
	// Env is the environment of the node's processes, or nil if unknown.
	Env map[string]string
	// Facts holds the results of inspecting the machine, or nil if it was not inspected.
	Facts *Facts
}

// File is a file's path and content. An empty Path means that the file was not provided.
type File struct{ Path, Text string }

// Given reports whether the file was provided.
func (f File) Given() bool { return f.Path != "" }

// Facts holds information that is available only on the machine. [Look] collects it. A zero field
// means unknown.
type Facts struct {
	Addresses []netip.Addr      // addresses of the machine's interfaces
	Ephemeral [2]int            // net.ipv4.ip_local_port_range, inclusive
	Volumes   map[string]Volume // by path, as in dss_vg_conf.ini
	User      string            // the operating system user that runs the servers
	Network   []string          // directories that are on network file systems
	Libraries []string          // libraries that the dynamic loader finds, such as libclient.so
	DSSTest   *bool             // whether "dsscmd -v" prints "DSSTEST ON"
	DMSTest   *bool             // whether libdms.so reads the CM simulation file
	APIs      []API
	Writable  *bool         // whether the CM simulation file is writable
	Clock     time.Time     // what the machine's clock showed when the inspection began
	Zone      string        // TimeZone
	Drift     time.Duration // the uncertainty of Clock; 0 means one second
}

// Volume is a device or file as a machine sees it.
type Volume struct {
	Exists   bool
	Identity string // World Wide Name or similar, equal on all hosts; empty if unknown
	Size     int64  // in bytes; 0 if unknown
	Owner    string // empty if unknown
	Block    bool   // true for a block device, false for a plain file
	Reserves bool   // true for a SCSI disk, which is assumed to support SCSI reservations
	Group    string // the volume group in its header; empty if none or unknown
}

// API holds the API versions of a library and of the server, which must match.
type API struct {
	Name            string // "DSS" or "DMS"
	Library, Server int
}

// defaultHBA is what gs_initdb writes.
const defaultHBA = "local   all             all                                     trust\n" +
	"host    all             all             127.0.0.1/32            trust\n" +
	"host    all             all             ::1/128                 trust\n"

// Site returns the files generated from this cluster description, as input for [Lint].
func (c Cluster) Site() Site {
	test := c.Manager.Kind == ManagerSimulation || c.Manager.Kind == ManagerNone
	site := Site{Name: c.Name, Test: &test}
	for i, m := range c.Members {
		n := Node{Name: m.Name, Host: hostOf(m), DSSHome: m.DSSHome, DataDir: m.DataDir,
			Inst: File{dss.InstPath(m.DSSHome), c.Inst(i)}, VGs: File{dss.VGsPath(m.DSSHome), c.VGs()},
			Init: strings.Join(c.InitArgs(i), " "), Env: map[string]string{}}
		for _, e := range c.Env(i) {
			name, value, _ := strings.Cut(e, "=")
			n.Env[name] = value
		}
		conf, hba := path.Join(m.DataDir, "postgresql.conf"), path.Join(m.DataDir, "pg_hba.conf")
		// Check reports the values that cannot be written.
		text, _ := SetAll(conf, "", c.Settings(i))
		rules, _ := SetRules(hba, defaultHBA, c.Rules())
		n.Postgres, n.HBA = File{conf, text}, File{hba, rules}
		if c.Manager.Kind == ManagerSimulation {
			n.Simulation = File{c.Manager.File, c.Simulation()}
		}
		if c.side != nil {
			n.RunMode = c.side.runMode()
			if !c.Release.Can(release.RunModeFlag) {
				n.RunMode = RunModeNone
			}
		}
		site.Nodes = append(site.Nodes, n)
	}
	return site
}

// RunModeNone is the RunMode of a node that is started without -z.
const RunModeNone = "none"

// hostOf returns the name of a member's machine.
func hostOf(m Member) string {
	if m.Host == "" {
		return m.Addr.String()
	}
	return m.Host
}

// ReadNode reads a member's files from fsys, which is the root directory of its machine or a copy
// of it. The argument n provides the name, host and directories, and n.Env locates the simulated
// CM's file. Missing files are skipped. An error is returned for files that exist but cannot be
// read.
func ReadNode(fsys fs.FS, n Node) (Node, error) {
	var errs []error
	read := func(to *File, name string) {
		if !path.IsAbs(name) {
			return
		}
		text, err := fs.ReadFile(fsys, strings.TrimPrefix(path.Clean(name), "/"))
		switch {
		case err == nil:
			*to = File{name, string(text)}
		case !errors.Is(err, fs.ErrNotExist):
			errs = append(errs, fmt.Errorf("respool: cannot read files of %s: %w", n.Name, err))
		}
	}
	if n.DSSHome != "" {
		read(&n.Inst, dss.InstPath(n.DSSHome))
		read(&n.VGs, dss.VGsPath(n.DSSHome))
	}
	if n.DataDir != "" {
		read(&n.Postgres, path.Join(n.DataDir, "postgresql.conf"))
		read(&n.HBA, path.Join(n.DataDir, "pg_hba.conf"))
	}
	read(&n.Simulation, n.Env["CM_CONFIG_PATH"])
	return n, errors.Join(errs...)
}
