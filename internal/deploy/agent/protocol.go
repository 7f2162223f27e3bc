// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package agent defines the requests that "gausskit apply" sends to a host, and carries them over one connection.
//
// A request is a line of JSON, followed by Request.Size bytes. The reply is one line, after any number of empty ones.
// Every request can be repeated.
package agent

import (
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// Op is the kind of a request.
type Op string

// These requests change nothing.
const (
	OpLock    Op = "lock"    // exclude other runs until the connection ends; Text names this one
	OpObserve Op = "observe" // return Facts; Text is the digest of the program to install
	OpDraft   Op = "draft"   // return the Keys for Draft
	OpInspect Op = "inspect" // return the Findings for Needs
	OpMeasure Op = "measure" // return the Size of the tables in the data directory Text
	OpView    Op = "view"    // return the View of the host's cluster; with Args, wait for pending restarts to show
	OpRead    Op = "read"    // return the Data of the secret at the path Text
	OpBundle  Op = "bundle"  // return the Data of a support bundle; Args are the command's flags
)

// These requests change the host.
const (
	OpRecord    Op = "record"    // save Record
	OpPrepare   Op = "prepare"   // create the user, set limits and kernel parameters, and adapt the unit
	OpProvide   Op = "provide"   // install the packages and create the directories of Needs
	OpInstall   Op = "install"   // install the serving program and its units
	OpUnpack    Op = "unpack"    // unpack the directory Text of the tar file in the body to Needs.Programs
	OpWrite     Op = "write"     // save Data as the secret at the path Text
	OpInstance  Op = "instance"  // create the instance on shared storage that Draft describes
	OpRelist    Op = "relist"    // make Args the addresses of all instances in the files of the one with the data directory Text
	OpConfigure Op = "configure" // replace the member file with Text, unless that is empty, and start or replace the manager; with Args, test the repository first
	OpStart     Op = "start"     // enable and start the unit
	OpStop      Op = "stop"      // disable and stop the unit
	OpRetire    Op = "retire"    // end the member's remaining processes, and set its file aside
	OpErase     Op = "erase"     // delete the directories in Args
	OpUninstall Op = "uninstall" // remove what was installed; with the argument "all", also the secrets and the record
)

// These requests run an operation of the host's cluster, with its guards. Text names a member.
const (
	OpSwitchover Op = "switchover" // the member is optional
	OpRestart    Op = "restart"    // restart a server
	OpRemove     Op = "remove"
	OpSettings   Op = "settings"  // Args are NAME=VALUE
	OpJoin       Op = "join"      // add a passive node to the DCF group; Args are its number and address
	OpVote       Op = "vote"      // make it a follower
	OpLeave      Op = "leave"     // remove a node; Args is its number
	OpStartAll   Op = "start-all" // start the servers of a stopped cluster
	OpTakeOver   Op = "take-over"
	OpPair       Op = "pair"   // record the second site
	OpCommit     Op = "commit" // commit a transaction on this host's server
	OpForget     Op = "forget" // delete the cluster from an external store
)

// Request is one request. Its Op says which fields apply.
type Request struct {
	Op     Op
	Text   string   `json:",omitempty"`
	Args   []string `json:",omitempty"`
	Data   []byte   `json:",omitempty"`
	Size   int64    `json:",omitempty"`
	Needs  Needs    `json:",omitzero"`
	Draft  *Draft   `json:",omitempty"`
	Record *Record  `json:",omitempty"`
}

// Reply is the answer to a request.
type Reply struct {
	Error    string    `json:",omitempty"`
	Busy     bool      `json:",omitempty"` // the error is that another run has the lock; Data has its name
	Facts    Facts     `json:",omitzero"`
	Keys     keys.Keys `json:",omitempty"`
	Findings Findings  `json:",omitzero"`
	Size     uint64    `json:",omitempty"`
	View     *View     `json:",omitempty"`
	Data     []byte    `json:",omitempty"`
}

// Draft asks for the configuration that "gausskit init" would write.
type Draft struct {
	member.InitOptions
	Report struct{} // hides the function

	XML       []byte // OM's file, for an adoption
	Source    string // a member file to which Partner is added, or from which a member of the second site is derived
	Partner   string // the name of the second site, whose members are in Members
	AsStandby bool
}

// Record is what a host remembers about the runs that have changed it.
type Record struct {
	Config   keys.Keys         `json:"config"`             // the member file that the last run wrote, or was about to
	Previous keys.Keys         `json:"previous,omitempty"` // what that replaces, while Pending
	Sized    keys.Keys         `json:"sized,omitempty"`    // the parameters that were derived from the host
	Settings keys.Keys         `json:"settings,omitempty"` // the cluster's settings, as of the last finished run
	Hosts    map[string]string `json:"hosts,omitempty"`    // the destination for ssh of each address
	Archive  string            `json:"archive,omitempty"`  // the name of the archive that was unpacked here
	Unpacked string            `json:"unpacked,omitempty"` // its directory

	New      bool `json:"new,omitempty"`      // the run that adds the member has not finished
	Pending  bool `json:"pending,omitempty"`  // the manager may not run with the installed program and files
	Foreign  bool `json:"foreign,omitempty"`  // someone else has written the member file, so a copy is kept when it is replaced
	Restarts bool `json:"restarts,omitempty"` // a change may need a restart of the servers
}

// Facts describe a host, regardless of the cluster file.
type Facts struct {
	Machine     string // as GOARCH
	Memory      uint64 // in bytes
	Now         time.Time
	Networks    []string // the addresses of its interfaces, with their prefix lengths
	UsedIDs     []int    // of users
	Installed   bool     // it has the program to install
	Outdated    bool     // the manager runs another program than the installed one
	Active      bool     // the unit runs
	Enabled     bool
	Config      keys.Keys // of the member file; nil if there is none, or if it is invalid
	Invalid     string    // the mistakes in the member file
	Annotated   bool      // the member file has comments or a layout that a run would not write
	Record      *Record
	Tablespaces []string // those outside the data directory
	Pool        *Pool    // nil unless "gausskit init" has completed an instance on shared storage here
	Problems    []string // what rules the host out
}

// Pool is what an instance's files say about its shared storage.
type Pool struct {
	Instances []string // the address of each instance, in the order of their IDs
	Volumes   []string
	Programs  string // the installation to which the instance links
}

// Needs describes what a member needs from its host.
type Needs struct {
	Gauss       bool     `json:",omitempty"` // the server is openGauss
	Witness     bool     `json:",omitempty"`
	New         bool     `json:",omitempty"` // the member has not been set up
	User        string   `json:",omitempty"`
	ID          int      `json:",omitempty"` // for a new user; 0 for any
	Address     string   `json:",omitempty"`
	Ports       []int    `json:",omitempty"`
	DataDir     string   `json:",omitempty"`
	State       []string `json:",omitempty"` // the directories of the data, the run state and the store
	Tablespaces []string `json:",omitempty"`
	Repository  string   `json:",omitempty"` // the shared directory for backups
	Programs    string   `json:",omitempty"`
	Unpacked    uint64   `json:",omitempty"` // the size of the archive's content
	DataSize    uint64   `json:",omitempty"` // of the database to copy
	Libraries   []string `json:",omitempty"` // those that the archive needs but lacks
	Tools       []string `json:",omitempty"` // programs from the distribution: postgres, pgbackrest, rclone
	Files       []string `json:",omitempty"` // secrets
	Volumes     []string `json:",omitempty"` // the shared devices of an instance to create
	Formats     bool     `json:",omitempty"` // this host would format them
	Peers       []Peer   `json:",omitempty"` // the hosts that no firewall may hide
	// Config is the member's configuration, if it is new or its parameters change.
	Config keys.Keys `json:",omitempty"`
}

// Peer is another member's host.
type Peer struct {
	Name, Address string
	Ports         []int
}

// Findings say how a host meets [Needs].
type Findings struct {
	ID          int               // of the user; 0 if it does not exist
	Server      string            // identifies the installed build or major version; empty if there is none
	HasData     bool              // the data directory is not empty
	HasStore    bool              // nor is the store's
	Rejected    map[string]string // why the server would reject a parameter, by its key
	IsInEtcd    bool              // the external etcd has a cluster of that name
	Tools       []string          // that are missing
	Directories []string          // that are missing
	Files       map[string]string // the digest of each secret that exists
	Problems    []string
}

// View is the state of a cluster, as one host sees it.
type View struct {
	Exited       string // why the host's own manager is not running, if its unit has failed
	Unavailable  string // why the store cannot be read; the other fields are then empty
	Primary      string
	Standby      bool     // it follows another cluster
	Paired       bool     // it has a record of a standby cluster
	Shadow       bool     // another tool controls the servers
	Held         string   // the pause, downtime or operation during which nothing may be changed
	Stopped      bool     // "gausskit stop" is the only reason for Held
	Alarms       []string // warnings and worse
	Members      map[string]Member
	Nodes        map[string]Node // of the embedded store
	RestartOrder []string
	Settings     keys.Keys
}

// Member is one member in a [View].
type Member struct {
	Host     string // of its address
	Instance string // of its manager
	Version  string // of its manager
	Alive    bool
	Serving  bool   // it accepts writes or streams
	Working  bool   // it creates or copies the database, which may take hours
	Eligible bool   // it could become the primary
	Passive  bool   // it has no vote in its DCF group
	Doing    string // its state, for a message
}

// Node is one node of the embedded store in a [View].
type Node struct {
	Host    string
	Healthy bool
}
