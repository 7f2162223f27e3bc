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
	"github.com/gausskit/gausskit/ha/member/internal/rotation"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// Config is the complete configuration of a member. [Load] reads it from a file. The key table in
// docs/reference/member-file.md is generated from the field comments, which also give the defaults.
type Config struct {
	// Cluster is the name of the cluster. It must be the same on all members. Required.
	Cluster string `json:"cluster" yaml:"cluster"`
	// Name is the unique name of this member. Required, unless $GAUSSKIT_NAME is set.
	Name ha.MemberID `json:"name" yaml:"name"`
	// Address is the host:port at which members and clients reach this server. openGauss requires an IP
	// address. Required, unless $GAUSSKIT_ADDRESS is set.
	Address string `json:"address" yaml:"address"`
	// DataDir is the absolute path of the server's data directory. Required.
	//
	// If it does not exist, the first member creates a new database there and the other members copy it.
	DataDir string `json:"dataDir" yaml:"dataDir"`
	// Engine is the type of database server. Default postgresql.
	Engine EngineKind `json:"engine,omitzero" yaml:"engine,omitempty"`
	// Witness runs a member without a database, which only votes in the embedded store. It
	// needs no address, dataDir or replication. Default false.
	Witness bool `json:"witness,omitempty" yaml:"witness,omitempty"`
	// Shadow makes the manager only observe a server that another HA tool controls, until
	// `gausskit take-over`; see docs/deploy/migrate.md. Default false.
	Shadow bool `json:"shadow,omitempty" yaml:"shadow,omitempty"`

	// Store is the etcd that holds the cluster's state: embedded in the members, or external.
	// Default: a single-node embedded store that listens on loopback.
	Store Store `json:"store,omitzero" yaml:"store,omitempty"`
	// Replication configures the connections between the members' servers.
	Replication Replication `json:"replication,omitzero" yaml:"replication,omitempty"`
	// TLS encrypts client connections, replication and the API with certificates from the cluster's own
	// authority; see docs/deploy/security.md. Default: no such certificates.
	TLS ClusterTLS `json:"tls,omitzero" yaml:"tls,omitempty"`
	// Server configures the database server.
	Server Server `json:"server,omitzero" yaml:"server,omitempty"`
	// Storage describes the shared storage of an openGauss resource pool; see docs/opengauss/shared-storage.md.
	Storage Storage `json:"storage,omitzero" yaml:"storage,omitempty"`
	// Tags control whether this member can be promoted and whether it confirms commits.
	Tags ha.Tags `json:"tags,omitzero" yaml:"tags,omitempty"`

	// Settings are the initial settings of a new cluster; see docs/reference/cluster-settings.md. Once the
	// cluster exists, the settings in the store apply. Change those with `gausskit edit-config`.
	Settings ha.Settings `json:"settings,omitzero" yaml:"settings,omitempty"`
	// Setup lists the roles, databases and other objects to create in a new database.
	Setup Setup `json:"setup,omitzero" yaml:"setup,omitempty"`
	// StandbyOf creates a new cluster as a standby of another cluster.
	StandbyOf *ha.Source `json:"standbyOf,omitempty" yaml:"standbyOf,omitempty"`

	// Partner is the cluster at the other site; see docs/operate/second-site.md.
	//
	// It replicates from this one, or this one replicates from it. When it is set, the HTTP API reports the
	// state of both sites and what a failover would lose.
	Partner *Partner `json:"partner,omitempty" yaml:"partner,omitempty"`

	// BackupRepository makes the members archive WAL, and take, verify and expire backups; see docs/operate/backup.md.
	// It replaces backup.run, backupSchedule and the archive parameters.
	BackupRepository BackupRepository `json:"backupRepository,omitzero" yaml:"backupRepository,omitempty"`
	// Backup is the program that `gausskit backup` runs as the server's user; see docs/operate/backup-tools.md.
	// Default limit: 24 h.
	Backup Program `json:"backup,omitzero" yaml:"backup,omitempty"`
	// BackupSchedule is when the primary runs the backup program: a cron expression of five fields in UTC,
	// or an interval such as "@every 6h". Default: no scheduled backups.
	BackupSchedule string `json:"backupSchedule,omitempty" yaml:"backupSchedule,omitempty"`
	// BackupVerify describes how `gausskit backup verify` restores the newest backup.
	BackupVerify BackupVerify `json:"backupVerify,omitzero" yaml:"backupVerify,omitempty"`
	// Hooks are programs that can veto a role change, or are notified of one.
	Hooks Hooks `json:"hooks,omitzero" yaml:"hooks,omitempty"`
	// PublishPrimary keeps this member's name in the store key PREFIX/CLUSTER/primary while it
	// accepts writes, for tools such as vip-manager.
	PublishPrimary bool `json:"publishPrimary,omitempty" yaml:"publishPrimary,omitempty"`
	// Watchdog configures what stops the server if the manager hangs or is killed.
	Watchdog Watchdog `json:"watchdog,omitzero" yaml:"watchdog,omitempty"`
	// Fence names the devices with which a member powers off another member's host; see docs/start/fencing.md.
	// It is the same on all members. Default: no devices.
	Fence Fence `json:"fence,omitzero" yaml:"fence,omitempty"`
	// HTTP configures the server for health checks, metrics, the API and the status page.
	HTTP HTTP `json:"http,omitzero" yaml:"http,omitempty"`
	// Log configures the manager's log.
	Log Log `json:"log,omitzero" yaml:"log,omitempty"`
	// Watch reloads the configuration when this file, or a secret or certificate that it names,
	// changes. Under `gausskit member --supervise`, it also restarts the manager if a change needs that.
	// Default false.
	Watch bool `json:"watch,omitempty" yaml:"watch,omitempty"`
	// StopLimit is the timeout for a graceful shutdown of the member, including the handover. When it expires,
	// the server is stopped immediately. It is unrelated to settings.stopLimit. Default 1 min.
	StopLimit ha.Duration `json:"stopLimit,omitempty" yaml:"stopLimit,omitempty"`
	// DrainTimeout is how long open transactions on this member may take before a planned change, while
	// proxies and Go clients hold new ones. At most 20 s. Default 2 s.
	DrainTimeout ha.Duration `json:"drainTimeout,omitempty" yaml:"drainTimeout,omitempty"`
	// CertificateWarning is how far in advance an alarm warns that a certificate will expire.
	// Shorten it for short-lived certificates that are renewed automatically. Default 14d.
	CertificateWarning ha.Duration `json:"certificateWarning,omitempty" yaml:"certificateWarning,omitempty"`
	// Disk sets when an alarm warns that the data, WAL, tablespace or store volume is filling up.
	Disk Disk `json:"disk,omitzero" yaml:"disk,omitempty"`

	// Guard starts a second instance of this program as the guard process. Get it from [guard.Helper]
	// at the start of main. Without it there is no guard.
	Guard guard.Command `json:"-" yaml:"-"`
	// StoreLauncher starts the node of the embedded store. Get one from embedded.Helper. If it is nil,
	// only an external etcd can be used, and the program does not link etcd's server.
	StoreLauncher control.Launcher `json:"-" yaml:"-"`
	// Archiver lets an openGauss server archive with this program. Get it from [ArchiveHelper] at the start of main.
	Archiver ArchiveCommand `json:"-" yaml:"-"`
	// OpenGauss modifies the configuration of the openGauss engine before the engine is created.
	// Use it for options that have no key in the file, for example to state which openGauss release a
	// vendor's build corresponds to. It may be nil.
	OpenGauss func(*opengauss.Config) `json:"-" yaml:"-"`
	// SharedStorage modifies the engine's configuration for a member on shared storage. It is called
	// after the OpenGauss function.
	SharedStorage func(*opengauss.SharedConfig) `json:"-" yaml:"-"`

	origin  *origin        // nil if it was not loaded from a file
	ring    *rotation.Ring // the replication passwords of a running member; set by Start
	loop    *managerLoop   // nil unless the manager can replace its Member
	inPlace bool           // setup.restore has the target of gausskit restore
}

// MarshalYAML writes the configuration in the format that [Load] reads, with human-readable
// durations and sizes. Literal secrets, which come from neither a file nor a variable, are omitted.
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

// plainStyle removes JSON's braces and quotes. The YAML writer adds quotes where they are needed.
func plainStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		plainStyle(c)
	}
}

// Store holds the connection settings for etcd.
type Store struct {
	// Endpoints are the client addresses of all servers of an external etcd: host:port, or a
	// URL with http or https. Set either endpoints or embedded.
	Endpoints []string `json:"endpoints,omitempty" yaml:"endpoints,omitempty"`
	// Embedded runs the store inside the members; see docs/deploy/store.md#the-embedded-store.
	Embedded *Embedded `json:"embedded,omitempty" yaml:"embedded,omitempty"`
	// Prefix is the prefix of all keys in etcd. Default /gausskit.
	//
	// Different prefixes let independent installations share one etcd.
	Prefix string `json:"prefix,omitempty" yaml:"prefix,omitempty"`
	// User is the user name for etcd authentication.
	User string `json:"user,omitempty" yaml:"user,omitempty"`
	// Password is the password of the etcd user.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// TLS configures the certificates for https endpoints.
	TLS TLS `json:"tls,omitzero" yaml:"tls,omitempty"`
}

// Embedded configures the store that the members run themselves.
type Embedded struct {
	// Peers are all members and witnesses, as NAME=HOST or NAME=HOST:PORT. Each uses three consecutive ports,
	// by default from 7379. Default: this member on 127.0.0.1.
	Peers []string `json:"peers,omitempty" yaml:"peers,omitempty"`
	// Secret is the shared secret from which the store's certificates are derived, unless tls is set.
	// It must have at least 16 characters. Default: the value of replication.password.
	Secret Secret `json:"secret,omitzero" yaml:"secret,omitempty"`
	// AcceptedSecret is a second secret that also gives full access, while the secret is being changed.
	AcceptedSecret Secret `json:"acceptedSecret,omitzero" yaml:"acceptedSecret,omitempty"`
	// Dir is the directory for this member's copy of the store. It must be outside dataDir.
	// Default: dataDir with the suffix ".store".
	Dir string `json:"dir,omitempty" yaml:"dir,omitempty"`
	// Listen is the IP address to bind, for a host behind NAT. Default: this member's address in
	// peers, or all addresses if that is a DNS name.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// ElectionTimeout is how long a node waits for the store's leader before it starts an election. It
	// must be between 100ms and 10s, and the same on all members. Default 500ms.
	ElectionTimeout ha.Duration `json:"electionTimeout,omitempty" yaml:"electionTimeout,omitempty"`
}

// Partner identifies the cluster at the other site, and sets the recovery objectives.
type Partner struct {
	// Cluster is the name of the partner cluster. Required.
	Cluster string `json:"cluster" yaml:"cluster"`
	// Store is the etcd of the partner cluster. It has the keys of store, except embedded.dir, embedded.listen and
	// embedded.electionTimeout. Default: the store of this cluster.
	Store *Store `json:"store,omitempty" yaml:"store,omitempty"`
	// RPO raises an alarm when a site failover would lose writes older than this.
	RPO ha.Duration `json:"rpo,omitempty" yaml:"rpo,omitempty"`
	// RPOBytes raises an alarm when a site failover would lose more WAL than this.
	RPOBytes ha.Bytes `json:"rpoBytes,omitempty" yaml:"rpoBytes,omitempty"`
	// RTO raises an alarm when the standby site needs longer than this to replay its received WAL.
	RTO ha.Duration `json:"rto,omitempty" yaml:"rto,omitempty"`
}

// TLS names the PEM files for a TLS connection.
type TLS struct {
	// CA is the file with the CA certificates that verify the servers. Default: the system's CAs.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// Cert is the file with this member's certificate.
	Cert string `json:"cert,omitempty" yaml:"cert,omitempty"`
	// Key is the file with the certificate's private key.
	Key string `json:"key,omitempty" yaml:"key,omitempty"`
	// ServerName is the name to expect in the servers' certificates, instead of the host name in
	// their address.
	ServerName string `json:"serverName,omitempty" yaml:"serverName,omitempty"`
}

// Replication configures the connections between the members' servers. All members use the same
// database user.
type Replication struct {
	// User is the name of the replication user. The first member creates it. Default gausskit.
	User string `json:"user,omitempty" yaml:"user,omitempty"`
	// Password is the password of the replication user. It must be the same on all members.
	// Required.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// Networks are the addresses from which members may connect: CIDR blocks, all, samehost or
	// samenet. PostgreSQL only. Default samehost and samenet.
	Networks []string `json:"networks,omitempty" yaml:"networks,omitempty"`
	// Params are additional libpq parameters for replication connections, such as sslmode,
	// sslrootcert, sslcert, sslkey and require_auth. If sslmode is require or stricter, the members' pg_hba.conf rule
	// matches only TLS connections. openGauss takes only the first four. Default sslmode: prefer, or verify-full with tls.
	Params map[string]string `json:"params,omitempty" yaml:"params,omitempty"`
	// ClientCert requires a client certificate from the replication user, in addition to its
	// password: verify-ca or verify-full. The member presents sslcert and sslkey from params. PostgreSQL only.
	// Default: no certificate is required.
	ClientCert string `json:"clientCert,omitempty" yaml:"clientCert,omitempty"`
	// Peers are the other members. Only openGauss uses and requires them.
	Peers []Peer `json:"peers,omitempty" yaml:"peers,omitempty"`
	// OtherCluster is the list of the other site's servers (IP:port), in either direction of replication.
	// openGauss only. Default: the addresses in standbyOf.
	OtherCluster []string `json:"otherCluster,omitempty" yaml:"otherCluster,omitempty"`
}

// Peer is another member of the cluster.
type Peer struct {
	// Name is the name of the other member.
	Name ha.MemberID `json:"name" yaml:"name"`
	// Address is the host:port of that member's server.
	Address string `json:"address" yaml:"address"`
}

// Server configures the database server.
type Server struct {
	// Listen is the value of listen_addresses. Default: the host of address, and for a new openGauss member also 127.0.0.1 if the port is free there.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// Parameters are server parameters for this member, which override the cluster's; see
	// docs/operate/parameters.md.
	//
	// A reload applies them to the running server.
	Parameters map[string]string `json:"parameters,omitempty" yaml:"parameters,omitempty"`
	// Access is the list of pg_hba.conf rules for clients, such as "hostssl orders app 10.0.0.0/8
	// scram-sha-256". They come before the cluster's rules.
	//
	// A reload applies them to new sessions.
	Access []string `json:"access,omitempty" yaml:"access,omitempty"`
	// AllowFromCluster is the list of restricted parameters and authentication methods, such as
	// archive_command and trust, that `gausskit edit-config` may set on this member. Default: none.
	AllowFromCluster []string `json:"allowFromCluster,omitempty" yaml:"allowFromCluster,omitempty"`
	// OSUser is the operating system user that runs the server when the manager runs as root. Default:
	// postgres, or omm with openGauss.
	OSUser string `json:"osUser,omitempty" yaml:"osUser,omitempty"`
	// Env is a set of environment variables for the server, its archive commands, and the backup and
	// restore programs. A value is a text, {file: PATH} or {env: NAME}. A change needs a restart of the
	// manager, then of the server. Default: only HOME, PATH and LC_ALL are set.
	Env map[string]Secret `json:"env,omitempty" yaml:"env,omitempty"`
	// Programs is the directory with the PostgreSQL binaries, or the openGauss installation
	// directory. Default: detected automatically, or $GAUSSHOME.
	Programs string `json:"programs,omitempty" yaml:"programs,omitempty"`
	// UpgradePrograms is like programs, for the next major version of PostgreSQL or the next release
	// of openGauss. It replaces programs once `gausskit upgrade` has given the data that version. Default:
	// $GAUSSKIT_UPGRADE_PROGRAMS, or for PostgreSQL detected automatically unless programs is set.
	UpgradePrograms string `json:"upgradePrograms,omitempty" yaml:"upgradePrograms,omitempty"`
	// Release is the release of openGauss, in the form X.Y.Z, on which a distribution like MogDB, Vastbase or PanWeiDB is
	// based. It applies only to programs that report an unknown release. Default: such programs are refused.
	Release string `json:"release,omitempty" yaml:"release,omitempty"`
	// RunDir is the directory for the server's log, its Unix socket, copies in progress and the manager's
	// saved state. It must survive a reboot, and is for this member alone: a copy deletes its
	// subdirectories "copy" and "old". Default: dataDir with the suffix ".run".
	RunDir string `json:"runDir,omitempty" yaml:"runDir,omitempty"`
	// Superuser is the name of the database's superuser. PostgreSQL only. Default postgres.
	Superuser string `json:"superuser,omitempty" yaml:"superuser,omitempty"`
	// CopyInPlace deletes the old data before copying, instead of afterwards. This needs half the
	// disk space, but a failed copy leaves no data. openGauss always copies in place. Default false.
	CopyInPlace bool `json:"copyInPlace,omitempty" yaml:"copyInPlace,omitempty"`
	// PrewarmRate makes a standby load the blocks that are in its upstream's shared buffers into the page
	// cache, at most this much per second. With PostgreSQL, every member needs pg_prewarm in
	// shared_preload_libraries. Default: nothing is loaded.
	PrewarmRate ha.Bytes `json:"prewarmRate,omitempty" yaml:"prewarmRate,omitempty"`
	// Copy fills a new member's data directory, for example with [pgbackrest, restore]. If it fails,
	// pg_basebackup or gs_ctl build is used. See also setup.create. Default limit: 24 h.
	//
	// Such a member creates no new database. WAL that is newer than the backup is streamed, or fetched by
	// restore_command.
	Copy Program `json:"copy,omitzero" yaml:"copy,omitempty"`
	// AfterCopy corrects the upstream's configuration files after each copy or rewind. If it fails, the data is
	// copied again. Default limit: 24 h.
	AfterCopy Program `json:"afterCopy,omitzero" yaml:"afterCopy,omitempty"`
	// SavedWAL configures how a member saves WAL that a rewind or a new copy of the database would
	// discard.
	SavedWAL SavedWAL `json:"savedWal,omitzero" yaml:"savedWal,omitempty"`
	// KeepStandby leaves a standby's server running when its manager exits. Default false.
	KeepStandby bool `json:"keepStandby,omitempty" yaml:"keepStandby,omitempty"`
	// WriteProbe is the action when a test write, made every 5 s, keeps failing. With "handOver", a
	// primary switches over after 10 s if it can; "tell" only reports. Such a member is not promoted,
	// except by a DCF group. Default handOver.
	WriteProbe WriteProbe `json:"writeProbe,omitzero" yaml:"writeProbe,omitempty"`
}

// Storage describes a member's access to shared storage.
type Storage struct {
	// DSSHome is the DSS_HOME of this host's dssserver, which contains cfg/dss_inst.ini. Shared
	// storage requires it.
	DSSHome string `json:"dssHome,omitempty" yaml:"dssHome,omitempty"`
	// PlainFiles states that the volumes are plain files, which cannot fence a host. Default false.
	PlainFiles bool `json:"plainFiles,omitempty" yaml:"plainFiles,omitempty"`
	// Fence powers off another member's host when the storage cannot fence it. It must exit with 0 only if that
	// host is off. settings.switchoverLimit caps its timeout. Default limit: 10 s.
	Fence Program `json:"fence,omitzero" yaml:"fence,omitempty"`
}

// SavedWAL configures the saving of WAL that this member has but a new primary lacks: where it is
// stored, and how much is kept.
type SavedWAL struct {
	// Dir is the directory for WAL that a rewind or copy would discard, outside dataDir. Two clusters must not
	// share it. Default: saved-wal in server.runDir.
	Dir string `json:"dir,omitempty" yaml:"dir,omitempty"`
	// MaxSize is the maximum amount of WAL that is saved before one rewind or copy. Default 1 GiB.
	MaxSize ha.Bytes `json:"maxSize,omitempty" yaml:"maxSize,omitempty"`
	// Keep is the number of saved sets to retain. Default 5.
	Keep int `json:"keep,omitempty" yaml:"keep,omitempty"`
}

// Setup lists what to create in a new database before clients can connect. It has no effect on an
// existing database, unless Reconcile is set.
type Setup struct {
	// Restore creates the database from a backup; see docs/operate/restore.md. The other keys in setup are then
	// ignored, except for those that reconcile applies.
	Restore Restore `json:"restore,omitzero" yaml:"restore,omitempty"`
	// Create lets a member create an empty database although it has server.copy, or gausskit
	// set-aside has run on its host. Otherwise, such a member waits for the data, because a backup may exist. Default false.
	Create bool `json:"create,omitempty" yaml:"create,omitempty"`
	// Existing states that the cluster already has its database. The member then never creates or restores
	// one, and waits if every copy is gone. It is read when the manager starts. Default false.
	Existing bool `json:"existing,omitempty" yaml:"existing,omitempty"`
	// InitOptions are additional options for initdb or gs_initdb, such as --locale=C.UTF-8.
	InitOptions []string `json:"initOptions,omitempty" yaml:"initOptions,omitempty"`
	// Reconcile makes the primary keep the roles and databases as listed, also in an existing or restored
	// database. It never drops anything. Default false.
	Reconcile bool `json:"reconcile,omitempty" yaml:"reconcile,omitempty"`
	// Roles are the roles to create.
	Roles []Role `json:"roles,omitempty" yaml:"roles,omitempty"`
	// Databases are the databases to create, after the roles.
	Databases []Database `json:"databases,omitempty" yaml:"databases,omitempty"`
	// Program runs last, for example to create tables. With openGauss, it runs as server.osUser. Default limit:
	// 10 min.
	//
	// PGHOST, PGPORT, PGUSER and PGDATABASE are set for it.
	Program Program `json:"program,omitzero" yaml:"program,omitempty"`
}

// Role is a role to create in a new database.
type Role struct {
	// Name is the name of the role. It is case-sensitive. Required.
	Name string `json:"name" yaml:"name"`
	// Password is the password of the role.
	//
	// A role without one can log in only where pg_hba.conf does not require a password.
	Password Secret `json:"password,omitzero" yaml:"password,omitempty"`
	// Options are CREATE ROLE options: login, superuser, createdb, createrole, replication,
	// bypassrls and inherit, each optionally prefixed with "no". In openGauss, superuser means
	// SYSADMIN and bypassrls is not available. Default login.
	Options []string `json:"options,omitempty" yaml:"options,omitempty"`
	// MemberOf is the list of roles to grant to this role.
	MemberOf []string `json:"memberOf,omitempty" yaml:"memberOf,omitempty"`
	// NotMemberOf is the list of roles that setup.reconcile revokes from this role.
	NotMemberOf []string `json:"notMemberOf,omitempty" yaml:"notMemberOf,omitempty"`
}

// Database is a database to create on a new server.
type Database struct {
	// Name is the name of the database. It is case-sensitive. Required.
	Name string `json:"name" yaml:"name"`
	// Owner is the role that owns the database. Default: the superuser.
	Owner string `json:"owner,omitempty" yaml:"owner,omitempty"`
	// Compatibility is the database's SQL dialect: A (Oracle), B (MySQL), C (Teradata), D (SQL
	// Server) or PG. It cannot be changed later. openGauss only. Default A.
	Compatibility string `json:"compatibility,omitempty" yaml:"compatibility,omitempty"`
	// Extensions are the extensions to create in the database.
	Extensions []string `json:"extensions,omitempty" yaml:"extensions,omitempty"`
}

// Program is an external program. It is run without a shell.
type Program struct {
	// Run is the absolute path of the program, followed by its arguments.
	Run []string `json:"run,omitempty" yaml:"run,omitempty"`
	// Limit is the timeout. When it expires, the program and its child processes are killed.
	Limit ha.Duration `json:"limit,omitempty" yaml:"limit,omitempty"`
}

// Hooks are programs that can veto a role change, or are notified of one. Environment variables
// describe the event.
type Hooks struct {
	// Promote runs before this member is promoted. A nonzero exit code vetoes the promotion.
	// Default limit: 10 s.
	Promote Program `json:"promote,omitzero" yaml:"promote,omitempty"`
	// Switchover runs on the primary before a switchover. A nonzero exit code vetoes it. Default limit: 10 s.
	Switchover Program `json:"switchover,omitzero" yaml:"switchover,omitempty"`
	// Changed runs after this member has become primary or standby, or has stopped. Role changes do not wait
	// for it, and only one instance runs at a time. Default limit: 1 min.
	Changed Program `json:"changed,omitzero" yaml:"changed,omitempty"`
	// Writes runs when this member starts or stops passing the /primary check, and every second while it
	// passes. Default limit: 10 s.
	Writes Program `json:"writes,omitzero" yaml:"writes,omitempty"`
}

// Watchdog configures what stops the server if the manager hangs or is killed.
type Watchdog struct {
	// Mode is the watchdog policy. If set to "required", the server does not accept writes unless a guard
	// or watchdog is armed. Default automatic.
	Mode ha.WatchdogMode `json:"mode,omitempty" yaml:"mode,omitempty"`
	// Device is the host's watchdog device, such as /dev/watchdog, which resets the host. Default:
	// none, so only the guard process is used.
	Device string `json:"device,omitempty" yaml:"device,omitempty"`
}

// HTTP configures the server for health checks, metrics and the API. It also lists the clients that
// may use that server.
type HTTP struct {
	// Listen is the host:port to listen on, or "off" to disable HTTP. Default :8008.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// Cert is the PEM file with the server certificate, which enables TLS for all requests. A
	// renewed certificate is picked up without a reload.
	Cert string `json:"cert,omitempty" yaml:"cert,omitempty"`
	// Key is the file with the certificate's private key.
	Key string `json:"key,omitempty" yaml:"key,omitempty"`
	// CA is the file with the CA certificates that verify other members' HTTP servers in fail-safe
	// mode. Default: the system's CAs.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// ClientCA is the file with the CA certificates that verify client certificates.
	ClientCA string `json:"clientCA,omitempty" yaml:"clientCA,omitempty"`
	// Clients are the clients that may use the API and read metrics. Health checks need no
	// authentication.
	Clients []Client `json:"clients,omitempty" yaml:"clients,omitempty"`
	// OpenRead allows reading the API and metrics without authentication. Operations still require
	// authentication. Default false.
	OpenRead bool `json:"openRead,omitempty" yaml:"openRead,omitempty"`
	// Hosts are the domain names to accept in the Host header of requests without a token. IP
	// addresses and names without a dot are always accepted.
	Hosts []string `json:"hosts,omitempty" yaml:"hosts,omitempty"`
	// Tags are name-value pairs that a health check can require with tag_NAME=VALUE.
	Tags map[string]string `json:"tags,omitempty" yaml:"tags,omitempty"`
}

// Client is a person or a program that may use the API.
type Client struct {
	// Name is the name that is recorded with the client's operations. Required.
	Name string `json:"name" yaml:"name"`
	// Token is the client's bearer token, of at least 16 characters.
	Token Secret `json:"token,omitzero" yaml:"token,omitempty"`
	// Certificate is the name in the client's TLS certificate, as an alternative to a token.
	Certificate string `json:"certificate,omitempty" yaml:"certificate,omitempty"`
	// ReadOnly prevents the client from starting operations. Default false.
	ReadOnly bool `json:"readOnly,omitempty" yaml:"readOnly,omitempty"`
}

// Log configures the manager's log.
type Log struct {
	// Level is the lowest level to log: debug, info, warn or error. Default info.
	Level string `json:"level,omitempty" yaml:"level,omitempty"`
	// Format is the log format: text or json. Default text.
	Format string `json:"format,omitempty" yaml:"format,omitempty"`
	// File is the file to append the log to. Default: standard error.
	File string `json:"file,omitempty" yaml:"file,omitempty"`
	// Server copies the database server's log to the manager's log. Default false.
	Server bool `json:"server,omitempty" yaml:"server,omitempty"`
}

// Defaults for omitted keys.
const (
	DefaultPrefix       = "/gausskit"
	DefaultHTTP         = ":8008"
	DefaultStopLimit    = time.Minute
	DefaultHookLimit    = 10 * time.Second
	DefaultChangedLimit = time.Minute
	DefaultCopyLimit    = 24 * time.Hour
	DefaultSetupLimit   = 10 * time.Minute
)
