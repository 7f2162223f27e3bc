// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"encoding/json"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// Config is a whole member. [Load] reads it from a file; docs/member.md is made from
// the comments. A field that is left out has the default in its comment.
type Config struct {
	// Cluster is the name of the cluster, the same on all members. Required.
	Cluster string `json:"cluster" yaml:"cluster"`
	// Name is this member's name, unlike all others of the cluster. Required.
	Name ha.MemberID `json:"name" yaml:"name"`
	// Address is host:port at which the other members and the clients reach this member's
	// server. openGauss wants an IP address. Required.
	Address string `json:"address" yaml:"address"`
	// DataDir is the server's data directory, an absolute path. It is made when it is not
	// there: as a new database by the first member, as a copy by the others. Required.
	DataDir string `json:"dataDir" yaml:"dataDir"`
	// Engine is the kind of database. Default postgresql.
	Engine EngineKind `json:"engine,omitzero" yaml:"engine,omitempty"`
	// Witness runs a member without a database, which only votes in the embedded store. It
	// needs no address, dataDir or replication. Default false.
	Witness bool `json:"witness,omitempty" yaml:"witness,omitempty"`

	// Store is the etcd that holds the cluster's state: embedded in the members, or external.
	// Default: an embedded store of this member alone, on loopback.
	Store Store `json:"store,omitzero" yaml:"store,omitempty"`
	// Replication is how the members' servers connect to each other.
	Replication Replication `json:"replication,omitzero" yaml:"replication,omitempty"`
	// Server is how the database server is run.
	Server Server `json:"server,omitzero" yaml:"server,omitempty"`
	// Tags describe this member as a candidate.
	Tags ha.Tags `json:"tags,omitzero" yaml:"tags,omitempty"`

	// Settings are those of the cluster, see docs/settings.md. They count when it is new;
	// afterwards those in the store do, and `gausskit edit-config` changes them.
	Settings ha.Settings `json:"settings,omitzero" yaml:"settings,omitempty"`
	// Setup is what a new database gets.
	Setup Setup `json:"setup,omitzero" yaml:"setup,omitempty"`
	// StandbyOf makes a new cluster the standby cluster of another.
	StandbyOf *ha.Source `json:"standbyOf,omitempty" yaml:"standbyOf,omitempty"`

	// Partner is the cluster at another site that this one follows, or that follows it. With
	// it the member tells over HTTP how both stand, and what a failover would lose.
	Partner *Partner `json:"partner,omitempty" yaml:"partner,omitempty"`

	// Hooks are programs that have a say in changes of roles, or are told of them.
	Hooks Hooks `json:"hooks,omitzero" yaml:"hooks,omitempty"`
	// Watchdog is what stops the server when its manager cannot.
	Watchdog Watchdog `json:"watchdog,omitzero" yaml:"watchdog,omitempty"`
	// HTTP is where load balancers, metrics and operators ask.
	HTTP HTTP `json:"http,omitzero" yaml:"http,omitempty"`
	// Log is what the manager says.
	Log Log `json:"log,omitzero" yaml:"log,omitempty"`
	// StopLimit is how long an orderly end may take: the hand-over to another member and
	// the stop of the server. After that the server is stopped at once. Default 1 min.
	StopLimit ha.Duration `json:"stopLimit,omitempty" yaml:"stopLimit,omitempty"`
	// CertificateWarning is how long before a certificate expires the alarm is raised.
	// Shorten it for short-lived certificates that are renewed automatically. Default 14 days.
	CertificateWarning ha.Duration `json:"certificateWarning,omitempty" yaml:"certificateWarning,omitempty"`

	// Guard starts the program again as a guard; [guard.Helper] gives it, at the beginning
	// of main. Without it there is no guard.
	Guard guard.Command `json:"-" yaml:"-"`
	// StoreLauncher starts the node of the embedded store; embedded.Helper returns it. Without
	// it only an external etcd can be used, and the program does not link etcd's server.
	StoreLauncher control.Launcher `json:"-" yaml:"-"`
	// OpenGauss changes what the engine of openGauss is made of, before it is: there is more
	// than a file can say, such as the release that a vendor's own build counts as. Nil
	// changes nothing.
	OpenGauss func(*opengauss.Config) `json:"-" yaml:"-"`

	origin *origin     // nil when it is from no file
	keys   *memberKeys // fixed by Start, so that a reload does not change them
}

// MarshalYAML writes a configuration as [Load] reads it, with durations and sizes as
// people write them. Secrets that are in no file and no variable are not in it.
func (c Config) MarshalYAML() (any, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	var root yaml.Node
	if err := yaml.Load(text, &root); err != nil {
		return nil, err
	}
	plainStyle(&root)
	return root.Content[0], nil
}

// plainStyle takes JSON's braces and quotes off. The writer quotes what needs it.
func plainStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		plainStyle(c)
	}
}

// Store says how to reach etcd.
type Store struct {
	// Endpoints are the client addresses of all servers of an external etcd: host:port, or a
	// URL with http or https. Set either endpoints or embedded.
	Endpoints []string `json:"endpoints,omitempty" yaml:"endpoints,omitempty"`
	// Embedded runs the store inside the members; see docs/embedded-store.md.
	Embedded *Embedded `json:"embedded,omitempty" yaml:"embedded,omitempty"`
	// Prefix goes before every key, so that several stores can share one etcd. Default
	// /gausskit.
	Prefix string `json:"prefix,omitempty" yaml:"prefix,omitempty"`
	// User is whom etcd knows this member as.
	User string `json:"user,omitempty" yaml:"user,omitempty"`
	// Password is that user's.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// TLS is how members and etcd know each other, with https addresses.
	TLS TLS `json:"tls,omitzero" yaml:"tls,omitempty"`
}

// Embedded configures the store that the members run themselves.
type Embedded struct {
	// Peers are all members and witnesses, as NAME=HOST or NAME=HOST:PORT. Each uses three
	// consecutive ports, from 7379 unless PORT is given. Default: this member on 127.0.0.1.
	Peers []string `json:"peers,omitempty" yaml:"peers,omitempty"`
	// Secret is the shared secret from which the store's certificates are derived, unless tls
	// is set: 16 characters or more. Default: the value of replication.password.
	Secret Secret `json:"secret,omitzero" yaml:"secret,omitempty"`
	// Dir is the directory for this member's copy of the store, outside dataDir. Default:
	// dataDir and ".store".
	Dir string `json:"dir,omitempty" yaml:"dir,omitempty"`
	// Listen is the IP address to bind, for a host behind NAT. Default: its address in peers, or
	// all addresses if that is a DNS name.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// ElectionTimeout is how long a node waits for the store's leader before it starts an
	// election: 100ms to 10s, the same on all members. Default 500ms.
	ElectionTimeout ha.Duration `json:"electionTimeout,omitempty" yaml:"electionTimeout,omitempty"`
}

// Partner says how the cluster at the other site is seen, and what is wanted of the two.
type Partner struct {
	// Cluster is its name. Required.
	Cluster string `json:"cluster" yaml:"cluster"`
	// Store is where its members agree. Default: the store of this cluster.
	Store *Store `json:"store,omitempty" yaml:"store,omitempty"`
	// RPO is how old the oldest write may be that a failover would lose; more is an alarm.
	RPO ha.Duration `json:"rpo,omitempty" yaml:"rpo,omitempty"`
	// RPOBytes is how much WAL a failover may lose; more is an alarm.
	RPOBytes ha.Bytes `json:"rpoBytes,omitempty" yaml:"rpoBytes,omitempty"`
	// RTO is how long the standby site may need to apply what it has received; more is an
	// alarm.
	RTO ha.Duration `json:"rto,omitempty" yaml:"rto,omitempty"`
}

// TLS names the files by which a client and a server know each other, in PEM.
type TLS struct {
	// CA has the authorities that the servers' certificates are checked by. Default: those
	// of the system.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// Cert is this member's own certificate.
	Cert string `json:"cert,omitempty" yaml:"cert,omitempty"`
	// Key is that certificate's private key.
	Key string `json:"key,omitempty" yaml:"key,omitempty"`
	// ServerName is expected in the servers' certificates instead of the name in their
	// address.
	ServerName string `json:"serverName,omitempty" yaml:"serverName,omitempty"`
}

// Replication says how the members' servers connect to each other: as one user, the same
// on all members.
type Replication struct {
	// User is the user's name. The first member makes it. Default gausskit.
	User string `json:"user,omitempty" yaml:"user,omitempty"`
	// Password is the user's, the same on all members. Required.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// Networks are the addresses that members connect from: CIDR blocks, all, samehost or
	// samenet. PostgreSQL only. Default samehost and samenet.
	Networks []string `json:"networks,omitempty" yaml:"networks,omitempty"`
	// Params are further parameters of libpq for these connections: sslmode, sslrootcert,
	// sslcert, sslkey. PostgreSQL only. Default sslmode: prefer.
	Params map[string]string `json:"params,omitempty" yaml:"params,omitempty"`
	// Peers are the other members. openGauss needs them, and PostgreSQL none.
	Peers []Peer `json:"peers,omitempty" yaml:"peers,omitempty"`
	// OtherCluster are the servers of a cluster that follows this one, or that this one
	// follows: host:port, with IP addresses. openGauss only. Default: those of standbyOf.
	OtherCluster []string `json:"otherCluster,omitempty" yaml:"otherCluster,omitempty"`
}

// Peer is another member of the cluster.
type Peer struct {
	// Name is its name.
	Name ha.MemberID `json:"name" yaml:"name"`
	// Address is host:port of its server.
	Address string `json:"address" yaml:"address"`
}

// Server says how the database server is run.
type Server struct {
	// Listen is the value of listen_addresses. Default: the host of address.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// Parameters are further settings of the server, such as shared_buffers, the same on all
	// members. A reload changes them on the running server.
	Parameters map[string]string `json:"parameters,omitempty" yaml:"parameters,omitempty"`
	// Access are the rules of pg_hba.conf for clients, such as
	// "hostssl orders app 10.0.0.0/8 scram-sha-256", the same on all members. A reload
	// changes them for new sessions.
	Access []string `json:"access,omitempty" yaml:"access,omitempty"`
	// OSUser is whom the server runs as when the manager is root. Default postgres; omm with
	// openGauss.
	OSUser string `json:"osUser,omitempty" yaml:"osUser,omitempty"`
	// Programs is the directory with PostgreSQL's programs, or openGauss's installation
	// ($GAUSSHOME). Default: what is found, or the variable's value.
	Programs string `json:"programs,omitempty" yaml:"programs,omitempty"`
	// RunDir is for what must outlive the data directory: the server's log, its Unix socket,
	// copies under way. Default: dataDir and ".run".
	RunDir string `json:"runDir,omitempty" yaml:"runDir,omitempty"`
	// Superuser is the name of the database's superuser. PostgreSQL only. Default postgres.
	Superuser string `json:"superuser,omitempty" yaml:"superuser,omitempty"`
	// CopyInPlace removes the old data before a new copy is made: it needs half the space,
	// and a copy that fails leaves nothing. PostgreSQL only. Default false.
	CopyInPlace bool `json:"copyInPlace,omitempty" yaml:"copyInPlace,omitempty"`
	// Copy makes the first copy of a member that has no data, in the place of pg_basebackup,
	// such as [pgbackrest, restore]; it runs as the server's user. What the backup lacks comes
	// from the primary, or by restore_command among the parameters. When it fails,
	// pg_basebackup makes the copy. A member with it creates no database: see setup.create. PostgreSQL only. Limit: default 24 h.
	Copy Program `json:"copy,omitzero" yaml:"copy,omitempty"`
	// SavedWAL configures the copy of the WAL that a member saves before a rewind or a new copy
	// discards it.
	SavedWAL SavedWAL `json:"savedWal,omitzero" yaml:"savedWal,omitempty"`
	// KeepStandby leaves the server of a standby running when its manager ends. Default
	// false.
	KeepStandby bool `json:"keepStandby,omitempty" yaml:"keepStandby,omitempty"`
	// WriteProbe writes a little on the server every 5 s, and finds disks that are full or
	// hang, which questions do not. A primary that has not been able to write for 10 s hands
	// over, if another member could take its place; with tell it only says so. Who cannot write
	// is not promoted. Not with DCF or a shared storage. Default handOver.
	WriteProbe WriteProbe `json:"writeProbe,omitzero" yaml:"writeProbe,omitempty"`
}

// SavedWAL says where a member saves the WAL that a new primary lacks, and how much of it.
type SavedWAL struct {
	// Dir is the directory for saved WAL, outside dataDir. Default: saved-wal in server.runDir.
	Dir string `json:"dir,omitempty" yaml:"dir,omitempty"`
	// MaxSize is the most WAL that is saved before one rewind or copy. Default 1 GiB.
	MaxSize ha.Bytes `json:"maxSize,omitempty" yaml:"maxSize,omitempty"`
	// Keep is the number of saved sets to retain. Default 5.
	Keep int `json:"keep,omitempty" yaml:"keep,omitempty"`
}

// Setup is what a new database gets, before anybody can connect. It does nothing in one
// that is there.
type Setup struct {
	// Create lets a member with server.copy create an empty database when the cluster has none.
	// Without it such a member waits for the data, because a backup may exist. Default false.
	Create bool `json:"create,omitempty" yaml:"create,omitempty"`
	// InitOptions are further options of initdb or gs_initdb, such as --locale=C.UTF-8.
	InitOptions []string `json:"initOptions,omitempty" yaml:"initOptions,omitempty"`
	// Roles are made first.
	Roles []Role `json:"roles,omitempty" yaml:"roles,omitempty"`
	// Databases are made next.
	Databases []Database `json:"databases,omitempty" yaml:"databases,omitempty"`
	// Program is run last, such as a script that makes the tables. It finds the server by
	// PGHOST, PGPORT, PGUSER and PGDATABASE. PostgreSQL only. Limit: default 10 min.
	Program Program `json:"program,omitzero" yaml:"program,omitempty"`
}

// Role is a role of a new database.
type Role struct {
	// Name is its name, as it is: letter case counts. Required.
	Name string `json:"name" yaml:"name"`
	// Password is its password. A role without one can log in only where pg_hba.conf asks
	// for none.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// Options are words of CREATE ROLE: login, superuser, createdb, createrole, replication,
	// bypassrls, inherit, and each with "no" before it. In openGauss superuser is SYSADMIN,
	// and there is no bypassrls. Default login.
	Options []string `json:"options,omitempty" yaml:"options,omitempty"`
	// MemberOf are roles whose rights it has.
	MemberOf []string `json:"memberOf,omitempty" yaml:"memberOf,omitempty"`
}

// Database is a database of a new server.
type Database struct {
	// Name is its name, as it is: letter case counts. Required.
	Name string `json:"name" yaml:"name"`
	// Owner is the role that may do everything in it. Default: the superuser.
	Owner string `json:"owner,omitempty" yaml:"owner,omitempty"`
	// Extensions are made in it.
	Extensions []string `json:"extensions,omitempty" yaml:"extensions,omitempty"`
}

// Program is a program of the site's own, run without a shell.
type Program struct {
	// Run is the program, an absolute path, and its arguments.
	Run []string `json:"run,omitempty" yaml:"run,omitempty"`
	// Limit is how long it may take; then it is killed, with all that it has started.
	Limit ha.Duration `json:"limit,omitempty" yaml:"limit,omitempty"`
}

// Hooks are programs that have a say in changes of roles, or are told of them. They find
// what happens in variables of their environment.
type Hooks struct {
	// Promote is asked before this member is promoted; an exit code other than 0 says no.
	// Limit: default 10 s.
	Promote Program `json:"promote,omitzero" yaml:"promote,omitempty"`
	// Switchover is asked on the primary before a switchover; an exit code other than 0 says
	// no. Limit: default 10 s.
	Switchover Program `json:"switchover,omitzero" yaml:"switchover,omitempty"`
	// Changed is told when this member has become primary or standby, or has stopped. Nobody
	// waits for it; a newer change waits for the one before. Limit: default 1 min.
	Changed Program `json:"changed,omitzero" yaml:"changed,omitempty"`
}

// Watchdog says what stops the server when its manager cannot.
type Watchdog struct {
	// Mode says how much depends on it: with required no server is writable while nothing
	// watches it. Default automatic.
	Mode ha.WatchdogMode `json:"mode,omitempty" yaml:"mode,omitempty"`
	// Device is the machine's own watchdog, such as /dev/watchdog, which resets the machine.
	// Default: none, only the guard process.
	Device string `json:"device,omitempty" yaml:"device,omitempty"`
}

// HTTP says where health checks, metrics and the API are served, and to whom.
type HTTP struct {
	// Listen is host:port; "off" serves nothing. Default :8008.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// Cert is a file with the certificate by which all is served over TLS, in PEM. One that
	// was renewed is used without a reload.
	Cert string `json:"cert,omitempty" yaml:"cert,omitempty"`
	// Key is the certificate's private key.
	Key string `json:"key,omitempty" yaml:"key,omitempty"`
	// CA has the authorities that the other members' certificates are checked by, when
	// managers ask each other (failSafe). Default: those of the system.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// ClientCA has the authorities that clients' certificates are checked by.
	ClientCA string `json:"clientCA,omitempty" yaml:"clientCA,omitempty"`
	// Clients are who may use the API, and read metrics. Health checks are open to everybody.
	Clients []Client `json:"clients,omitempty" yaml:"clients,omitempty"`
	// OpenRead lets everybody read there. Orders need a client all the same. Default false.
	OpenRead bool `json:"openRead,omitempty" yaml:"openRead,omitempty"`
	// Hosts are names with a dot by which browsers reach this member.
	Hosts []string `json:"hosts,omitempty" yaml:"hosts,omitempty"`
	// Tags are what health checks may ask for, as tag_NAME=VALUE.
	Tags map[string]string `json:"tags,omitempty" yaml:"tags,omitempty"`
}

// Client is a person or a program that may use the API.
type Client struct {
	// Name stands in the records of the client's orders. Required.
	Name string `json:"name" yaml:"name"`
	// Token is what the client sends: 16 characters or more.
	Token Secret `json:"token,omitzero" yaml:"token,omitempty"`
	// Certificate is the name in the client's certificate, in the place of a token.
	Certificate string `json:"certificate,omitempty" yaml:"certificate,omitempty"`
	// ReadOnly clients give no orders. Default false.
	ReadOnly bool `json:"readOnly,omitempty" yaml:"readOnly,omitempty"`
}

// Log says what the manager writes.
type Log struct {
	// Level says what is written: debug, info, warn or error. Default info.
	Level string `json:"level,omitempty" yaml:"level,omitempty"`
	// Format of a line: text or json. Default text.
	Format string `json:"format,omitempty" yaml:"format,omitempty"`
	// File is appended to. Default: standard error, which systemd keeps.
	File string `json:"file,omitempty" yaml:"file,omitempty"`
}

// Defaults of what a configuration leaves out.
const (
	DefaultPrefix       = "/gausskit"
	DefaultHTTP         = ":8008"
	DefaultStopLimit    = time.Minute
	DefaultHookLimit    = 10 * time.Second
	DefaultChangedLimit = time.Minute
	DefaultCopyLimit    = 24 * time.Hour
	DefaultSetupLimit   = 10 * time.Minute
)
