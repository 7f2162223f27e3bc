// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"errors"
	"net/netip"
	"path"
	"strconv"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// ErrInvalid matches every error that reports an invalid [Cluster] or [Dual].
var ErrInvalid = errors.New("respool: invalid description")

// Cluster describes a resource-pooling cluster: several openGauss databases on one shared storage.
// It can be encoded as JSON.
type Cluster struct {
	Name    string          `json:"name"` // display name
	Release release.Release `json:"release"`
	// Members are the instances. The index of each is its ID, both in DSS (INST_ID) and in the
	// database (ss_instance_id).
	Members []Member `json:"members"`
	// Groups are the volume groups, in the order of dss_vg_conf.ini.
	Groups []Group `json:"groups"`
	Data   string  `json:"data"` // name of the volume group for data
	Log    string  `json:"log"`  // the group for WAL; empty means the data group
	// Storage is STORAGE_MODE. Empty means [StorageDisk].
	Storage Storage `json:"storage,omitempty"`
	// LockDir is the directory for lock files in StorageDisk mode. All instances use the same
	// directory.
	LockDir string  `json:"lockDir,omitempty"`
	Manager Manager `json:"manager"`
	Install Install `json:"install"`
	// TLS encrypts the traffic between instances. If it is nil, the traffic is unencrypted and the
	// linter warns about that. openGauss 6.0 ignores these certificates between instances, and uses them only for clients.
	TLS *TLS `json:"tls,omitempty"`
	// Clients are the networks from which users may log in with a password.
	Clients []netip.Prefix `json:"clients,omitempty"`
	// ClientsNeedTLS admits those users only with TLS. The servers need a certificate, from TLS or from their manager.
	ClientsNeedTLS bool `json:"clientsNeedTLS,omitempty"`
	// Params are additional postgresql.conf parameters, the same on all members.
	Params map[string]string `json:"params,omitempty"`
	// DSSParams are additional dss_inst.ini parameters, the same on all members.
	DSSParams map[string]string `json:"dssParams,omitempty"`

	side *side // set in a dual cluster
}

// Member is one instance.
type Member struct {
	Name string `json:"name"` // unique name of the database node, in lower case
	// Host is the name that the plan's executor uses to reach the member's machine. Members with the
	// same Host share a machine. Empty means the machine that the executor runs on.
	Host    string     `json:"host,omitempty"`
	Addr    netip.Addr `json:"addr"`    // the machine's IPv4 address
	DSSHome string     `json:"dssHome"` // DSS_HOME, and the directory of the socket
	DataDir string     `json:"dataDir"`
	Port    uint16     `json:"port"`    // the database port; the next port is also used
	DSSPort uint16     `json:"dssPort"` // port for traffic between dssservers; 0 means Port+10
	DMSPort uint16     `json:"dmsPort"` // port for DMS traffic between the database servers; 0 means Port+20
	ShmKey  int        `json:"shmKey"`  // _SHM_KEY; 0 means 1
}

// Group is a volume group.
type Group struct {
	Name   string `json:"name"`   // without '+'
	Volume string `json:"volume"` // path of a device; in StorageDisk mode, it can also be a plain file
	// Size, if positive, makes the plan create the volume as a sparse file of that many bytes. 0
	// means that the volume already exists.
	Size int64 `json:"size,omitempty"`
	// Unit is the size of an allocation unit in KiB, 2048 to 65536. 0 means 8192.
	Unit int `json:"unit,omitempty"`
}

// Storage specifies how DSS locks volume groups (parameter STORAGE_MODE).
type Storage string

// The storage modes.
const (
	StorageDisk   Storage = "DISK"         // lock files on one host; no fencing
	StorageShared Storage = "SHARE_DISK"   // uses a lock area on the volume, and SCSI reservations
	StorageRAID   Storage = "CLUSTER_RAID" // uses the array's compare-and-write command, and SCSI reservations
)

// Manager specifies the cluster manager that provides membership and locks to DSS and DMS.
type Manager struct {
	Kind ManagerKind `json:"kind,omitempty"`
	// Library is the name of CM's client library (DSS_CM_SO_NAME). Empty means libclient.so.
	Library string `json:"library,omitempty"`
	// Socket is the path of the agent's socket, agent.socket under GAUSSHOME/bin. If it is set, the
	// plan checks that it exists before starting a server.
	Socket string `json:"socket,omitempty"`
	// File is the path of the file that simulates CM (CM_CONFIG_PATH). It is the same on every host.
	File string `json:"file,omitempty"`
}

// ManagerKind is a kind of manager.
type ManagerKind string

// The kinds of manager. The last two require test builds: DSS with DSSTEST and DMS with DMSTest.
const (
	ManagerCM         ManagerKind = ""           // CM, or a substitute that serves its agent socket
	ManagerNodes      ManagerKind = "nodes"      // package ha manages the cluster and starts the servers
	ManagerSimulation ManagerKind = "simulation" // a file simulates CM
	ManagerNone       ManagerKind = "none"       // instance 0 is always primary
)

// Install describes the openGauss installation, which is the same on all hosts.
type Install struct {
	Home string   `json:"home"`           // GAUSSHOME
	User string   `json:"user"`           // the initial database user
	Logs string   `json:"logs"`           // GAUSSLOG
	OS   string   `json:"os"`             // the operating system user; must not be root
	Root string   `json:"root"`           // home directory of the operating system user
	Init []string `json:"init,omitempty"` // additional gs_initdb options; must not contain passwords
}

// TLS holds the paths of the certificate files, which are the same on all hosts.
type TLS struct {
	CA   string `json:"ca"`
	Cert string `json:"cert"`
	Key  string `json:"key"`
}

func (m Member) dssPort() uint16 {
	if m.DSSPort == 0 {
		return m.Port + 10
	}
	return m.DSSPort
}

func (m Member) dmsPort() uint16 {
	if m.DMSPort == 0 {
		return m.Port + 20
	}
	return m.DMSPort
}

func (m Member) shmKey() int {
	if m.ShmKey == 0 {
		return 1
	}
	return m.ShmKey
}

// ConnPath returns ss_dss_conn_path: the socket of the member's dssserver.
func (m Member) ConnPath() string { return "UDS:" + dss.SocketPath(m.DSSHome) }

func (c Cluster) storage() Storage {
	if c.Storage == "" {
		return StorageDisk
	}
	return c.Storage
}

func (c Cluster) log() string {
	if c.Log == "" {
		return c.Data
	}
	return c.Log
}

// vgName returns gs_initdb's --vgname.
func (c Cluster) vgName() string {
	if c.log() == c.Data {
		return "+" + c.Data
	}
	return "+" + c.Data + ",+" + c.log()
}

// group returns the index of a volume group, or -1 if it does not exist.
func (c Cluster) group(name string) int {
	for i, g := range c.Groups {
		if g.Name == name {
			return i
		}
	}
	return -1
}

// URL returns ss_interconnect_url.
func (c Cluster) URL() dms.URL {
	addrs := make([]netip.AddrPort, len(c.Members))
	for i, m := range c.Members {
		addrs[i] = netip.AddrPortFrom(m.Addr, m.dmsPort())
	}
	return dms.URLOfAddrs(addrs...)
}

// Nodes returns DSS_NODES_LIST.
func (c Cluster) Nodes() dss.Nodes {
	nodes := make(dss.Nodes, len(c.Members))
	for i, m := range c.Members {
		nodes[i] = dss.Instance{ID: i, Addr: netip.AddrPortFrom(m.Addr, m.dssPort())}
	}
	return nodes
}

// library returns DSS_CM_SO_NAME.
func (c Cluster) library() string {
	switch {
	case c.Manager.Kind == ManagerSimulation:
		return "simulation"
	case c.Manager.Kind == ManagerNone:
		return ""
	case c.Manager.Library == "":
		return "libclient.so"
	}
	return c.Manager.Library
}

// Env returns the environment of a member's programs, as NAME=value.
func (c Cluster) Env(member int) []string {
	m := c.Members[member]
	home := c.Install.Home
	env := []string{
		"HOME=" + c.Install.Root, "USER=" + c.Install.OS, "GAUSSHOME=" + home, "GAUSSLOG=" + c.Install.Logs, "DSS_HOME=" + m.DSSHome,
		"PGDATA=" + m.DataDir, "PATH=" + path.Join(home, "bin") + ":/usr/bin:/bin:/usr/sbin:/sbin",
		"LD_LIBRARY_PATH=" + path.Join(home, "lib"), "LC_ALL=C",
	}
	if c.Manager.Kind == ManagerSimulation {
		env = append(env, "CM_CONFIG_PATH="+c.Manager.File)
	}
	return env
}

// InitArgs returns the command that creates a member's database. It does not include the password,
// which is passed in a file with --pwfile.
func (c Cluster) InitArgs(member int) []string {
	m := c.Members[member]
	args := []string{
		"gs_initdb", "-D", m.DataDir, "--nodename=" + m.Name, "-U", c.Install.User, "--vgname=" + c.vgName(), "--enable-dss",
		"--dms_url=" + c.URL().String(), "-I", strconv.Itoa(member), "--socketpath=" + m.ConnPath(),
	}
	return append(args, c.Install.Init...)
}
