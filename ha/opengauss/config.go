// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/startcheck"
	"github.com/gausskit/gausskit/replconn"
)

// Config describes a member's database and how to run it. The zero value of an optional field
// selects the default in its comment.
type Config struct {
	Member  ha.MemberID // required; the name by which the primary knows this standby
	DataDir string      // required; absolute. Created by Init and by Rejoin

	// Host is the IP address at which the other members reach the server. A host name does not
	// work, because openGauss compares addresses as text. Default 127.0.0.1.
	Host string
	// Port is the port for clients; required, 1 to 65530. The server also uses Port+1 for
	// replication.
	Port int
	// Listen is the value of listen_addresses. Default Host. Data that the engine has created in an empty
	// directory also gets 127.0.0.1, if the ports are free there.
	Listen string

	// Peers are the other members, at most 8. The server needs a channel to a member before it can
	// send WAL to that member. If Follow is given an upstream that is not a peer, Follow uses a free
	// channel.
	Peers []Peer

	// OtherCluster lists the servers (IP:port, at most 8) of another cluster that follows this one or
	// that this one follows. This member lets those servers fetch WAL through cross-cluster channels
	// (cross_cluster_replconninfoN), and lets their engines query its role. Both clusters need the
	// setting, and the same User and Password. Package ha decides which server this member currently
	// follows, and can revoke the access; see [ha.Admin.RevokeAccess].
	OtherCluster []string

	// Home is the installation directory. Default: the value of $GAUSSHOME.
	Home string
	// UpgradeHome is a second installation, for package ha/upgrade. The engine uses it instead of Home
	// while the data needs its catalog version. A [SharedEngine] does not use it.
	UpgradeHome string
	// OSUser is the user that runs the server if this process is root, because openGauss refuses to
	// run as root. Default omm, or nobody if that user does not exist. If this process is not root,
	// it must be empty or the current user.
	OSUser string

	// Env holds additional environment variables for the server, its programs, and its archive and restore
	// commands. They also get HOME and PATH, but do not inherit the environment of this process.
	Env map[string]Secret

	// RunDir is a directory next to the data directory for files that must outlive it: the claim,
	// the startup log and the Unix socket. Default DataDir + ".run".
	RunDir string

	// SavedWAL sets where Rejoin saves the WAL that the upstream lacks and how much WAL is kept.
	SavedWAL ha.WALSaving

	// User and Password are the account with which the engines connect to each other's servers at
	// Host and Port. They must be the same on all members. Init creates the user as a system
	// administrator. Without a password, other members cannot be queried for their role. In a
	// database that Init did not create, create the user yourself, because openGauss admits its
	// initial user only from the server's own machine. Default gausskit, or the operating system
	// user if Host is 127.0.0.1 or ::1.
	//
	// The engine connects to its own server over the Unix socket as the operating system user, who
	// is openGauss's initial user and needs no password there.
	User     string
	Password Secret
	// ChoosePassword lets the password change while the engine runs. If it is set, it returns the password
	// to use instead of Password. Its argument is a password that a server has just rejected, or empty.
	// It must not block.
	ChoosePassword func(rejected Secret) Secret

	// RootCert is the file, of mode 0600, with the CA certificates that verify the other members' servers. If it
	// is set, the engine and the server connect to them only with TLS. A running server needs a restart for that.
	// Copies by gs_ctl build are never encrypted.
	RootCert string
	// TLSParams are the libpq parameters sslmode, sslrootcert, sslcert and sslkey for the connections to the other
	// members. They override those that RootCert implies, and need a restart in the same way.
	TLSParams map[string]string

	// PrewarmRate, if not zero, makes a standby load the blocks that are in its upstream's shared buffers into the page
	// cache, at most this many bytes per second and at least 1 MiB. It needs Password.
	PrewarmRate ha.Bytes

	// DCF states that the database elects its primary itself. Every member starts as a standby, and
	// the engine only requests elections. It needs [ha.ArbitrationDCF] in the cluster's settings. A new node needs
	// dcf_node_id, dcf_config and dcf_data_path in Parameters; [dcf.Mesh.Settings] generates them. See "DCF" in the package overview.
	DCF bool

	// Parameters are additional server settings, such as shared_buffers, and must be the same on
	// all members, except for a DCF node's number and paths. Settings that the engine manages are rejected. [Engine.SetParameters] changes
	// them while the server is running.
	Parameters map[string]string

	// Access lists pg_hba.conf rules for clients, such as "host orders app 10.0.0.0/8 sha256", and
	// must be the same on all members. The first matching rule applies. [Engine.SetAccess] changes
	// them while the server is running.
	Access []string

	// Setup returns the scripts that Init runs in a new database before any client can connect, for
	// example to create roles and databases. If the setup fails, Init fails and leaves no data.
	// Members that start at the same time may each call Setup, but only one of their databases
	// is kept as the cluster's database.
	Setup func(ctx context.Context) ([]Script, error)

	// AfterSetup, if set, runs after Setup while the new server accepts only the initial user, over the Unix socket
	// in RunDir. If it fails, Init fails and leaves no data.
	AfterSetup func(ctx context.Context) error

	// FirstCopy, if set, replaces gs_ctl build for the first copy of a member without data, for example to restore a
	// backup. It must fill DataDir, which exists and is empty, and the tablespaces with files of the server's user, or
	// put the tar files of gs_basebackup there. It must stop writing as soon as ctx is done. The engine falls back to a build
	// if FirstCopy fails, or if its result cannot follow the upstream. It needs Password, and with DCF also an archive.
	FirstCopy func(ctx context.Context, up ha.Upstream) error
	// ArchiveCommand, if set, returns the restore_command, and its variables, that fetches the WAL which the result of
	// FirstCopy lacks. It is not called if FirstCopy has written a recovery.conf with such a command.
	ArchiveCommand func(ctx context.Context) (command string, env []string, err error)
	// AfterCopy, if set, is called after each copy or rewind, before the server starts. If it fails, the data is copied again.
	AfterCopy func(ctx context.Context, up ha.Upstream) error

	// Restore, if its Run field is set, makes Init restore a backup instead of creating an empty
	// database. Setup and InitOptions are then ignored. After a failed restore, every later call of
	// Init on the same engine returns that error.
	Restore ha.Restore

	// InitOptions are additional options for gs_initdb, such as --locale=C.
	InitOptions []string

	// Release is the release to assume for a server that is unknown to the release package, such as a
	// vendor's build or a newer release. It has no effect on known releases. On such a server,
	// unrecognized parameters are passed through without validation. Default: the closest earlier
	// patch release of the same series. Without one, the server is rejected.
	Release release.Release

	// ReadRecord reads the WAL of a stopped server. Default ReadRecord, which reads pg_xlog. Set
	// another function if the WAL is elsewhere (shared storage).
	ReadRecord func(dataDir string, at ha.LSN) (LogRecord, error)

	// Progress is called with the progress of copies. It must return quickly.
	Progress func(BuildProgress)

	// StartHook, if set, runs in place of [Engine.Start], and must call start to start the server. It
	// may call other methods of the engine, for example to retry with different parameters.
	StartHook func(ctx context.Context, start func() error) error
	// RejoinHook, if set, runs before [Engine.Rejoin]. It may call other methods of the engine.
	RejoinHook func(ctx context.Context)

	// Logger receives the engine's log messages. Default: no logging.
	Logger *zap.Logger
}

// Script is a list of statements from Config.Setup, which run in order in one database. They may
// contain passwords.
type Script struct {
	Database   string // postgres when empty
	Statements []Secret
}

// Peer is another member of the cluster.
type Peer struct {
	Member ha.MemberID
	Host   string // IP address
	Port   int    // port for clients
}

func (p Peer) address() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port)) }

// maxPort is the highest client port that leaves room for the ports derived from it.
const maxPort = 65530

func (p Peer) endpoint() (replconn.Endpoint, error) {
	host, err := replconn.ParseHost(p.Host)
	if err != nil {
		return replconn.Endpoint{}, err
	}
	if p.Port < 1 || p.Port > maxPort {
		return replconn.Endpoint{}, fmt.Errorf("port %d: want 1 to %d", p.Port, maxPort)
	}
	return replconn.DeriveEndpoint(host, uint16(p.Port))
}

// withDefaults fills in empty fields, except those that depend on the machine.
func (c Config) withDefaults() Config {
	set := func(s *string, v string) {
		if *s == "" {
			*s = v
		}
	}
	clean := func(p *string) {
		if *p != "" {
			*p = filepath.Clean(*p)
		}
	}
	clean(&c.DataDir)
	set(&c.RunDir, c.DataDir+".run")
	clean(&c.RunDir)
	clean(&c.Home)
	clean(&c.UpgradeHome)
	set(&c.Host, "127.0.0.1")
	set(&c.Listen, c.Host)
	c.Peers = slices.Clone(c.Peers)
	c.OtherCluster = slices.Sorted(slices.Values(c.OtherCluster))
	slices.SortFunc(c.Peers, func(a, b Peer) int { return strings.Compare(string(a.Member), string(b.Member)) })
	c.Parameters, c.Env = c.ownParameters(c.Parameters), maps.Clone(c.Env)
	c.TLSParams = maps.Clone(c.TLSParams)
	if c.ReadRecord == nil {
		c.ReadRecord = ReadRecord
	}
	if c.Logger == nil {
		c.Logger = zap.NewNop()
	}
	return c
}

func (c Config) self() Peer { return Peer{c.Member, c.Host, c.Port} }

// maxSocketPath is the longest path that fits in sockaddr_un on Linux with its terminating NUL.
const maxSocketPath = 107

func (c Config) socketPath() string { return filepath.Join(c.RunDir, ".s.PGSQL."+strconv.Itoa(c.Port)) }

// Validate reports all problems that can be found without inspecting the machine, one per line,
// each with the field, its value and the rule. Its verdict on a parameter's value comes from the tables
// of package conf; [New] has the server decide instead. If Parameters describe a DCF node, they must describe
// it completely; New also accepts a node whose existing postgresql.conf has the rest.
func (c Config) Validate() error {
	v := c.validate()
	if c.describesGroup() {
		for _, fault := range c.withDefaults().groupFaults() {
			v.doubt(dcf.ParamConfig, fault)
		}
	}
	return errors.Join(v.list...)
}

// validateHere is like Validate, but checks the DCF node only if the data directory contributes no settings.
func (c Config) validateHere() error {
	v := c.validate()
	if c.createsGroupNode() {
		for _, fault := range c.withDefaults().groupFaults() {
			v.add("Parameters", "%w", fault)
		}
	}
	return errors.Join(v.list...)
}

func (c Config) validate() *problems {
	c = c.withDefaults()
	v := &problems{}
	v.peer("Member, Host, Port", c.self())
	v.path("DataDir", c.DataDir)
	engine.ValidateVariables(c.Env, v.add)
	savedwal.Validate(c.SavedWAL, c.DataDir, v.add)
	restore.Validate(c.Restore, v.add)
	v.path("RunDir", c.RunDir)
	if c.DataDir == "/" {
		v.add("DataDir", "\"/\" cannot be a data directory")
	} else if engine.ResolvesWithin(c.DataDir, c.RunDir) {
		v.add("RunDir", "%q is inside the data directory, where a full copy would remove it", c.RunDir)
	}
	if _, err := c.Release.MarshalText(); err != nil {
		v.add("Release", "%w", err)
	}
	if c.UpgradeHome != "" {
		v.path("UpgradeHome", c.UpgradeHome)
	}
	if c.Home != "" {
		v.path("Home", c.Home)
	}
	if len(c.socketPath()) >= maxSocketPath {
		v.add("RunDir", "%q: the Unix socket path in this directory has %d bytes; the maximum is %d", c.RunDir, len(c.socketPath()), maxSocketPath-1)
	}
	if strings.ContainsAny(c.Listen, "'\\\n") {
		v.add("Listen", "%q: want addresses, separated by commas", c.Listen)
	}
	if c.PrewarmRate != 0 && c.PrewarmRate < ha.MiB {
		v.add("PrewarmRate", "%v: want 0 or at least 1 MiB", c.PrewarmRate)
	}
	c.validateTLSParams(v)
	c.validatePeers(v)
	if c.User != "" && !userName.MatchString(c.User) {
		v.add("User", "%q: want 1 to 63 characters from a-z, 0-9 and _, starting with a letter", c.User)
	}
	if strings.ContainsAny(string(c.Password), "\x00\n\r") {
		v.add("Password", "contains a newline or NUL byte")
	}
	c.validateParameters(v)
	if _, err := gsconf.ParseAccess(c.Access); err != nil {
		v.add("Access", "%w", err)
	}
	return v
}

func (c Config) validatePeers(v *problems) {
	if len(c.Peers) > replconn.SlotsPerKind {
		v.add("Peers", "%d members, but openGauss has only %d replication channels", len(c.Peers), replconn.SlotsPerKind)
	}
	seen := map[ha.MemberID]bool{c.Member: true}
	addresses := map[string]bool{c.self().address(): true}
	for _, p := range c.Peers {
		v.peer("Peers", p)
		if seen[p.Member] {
			v.add("Peers", "member %s is listed twice", p.Member)
		}
		if addresses[p.address()] {
			v.add("Peers", "address %s is listed twice", p.address())
		}
		seen[p.Member], addresses[p.address()] = true, true
	}
	if len(c.OtherCluster) > replconn.SlotsPerKind {
		v.add("OtherCluster", "%d members, but openGauss has only %d channels to another cluster", len(c.OtherCluster), replconn.SlotsPerKind)
	}
	for _, a := range c.OtherCluster {
		p, err := c.peerAt(ha.Upstream{Address: a})
		switch {
		case err != nil:
			v.add("OtherCluster", "%w", err)
		case addresses[p.address()]:
			v.add("OtherCluster", "address %s is listed twice or belongs to a member of this cluster", a)
		}
		addresses[p.address()] = true
	}
}

// settingName matches the name of a server setting.
var settingName = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`) // read-only

var userName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`) // read-only

func (c Config) validateParameters(v *problems) {
	before := len(v.list)
	for _, name := range slices.Sorted(maps.Keys(c.Parameters)) {
		value := c.Parameters[name]
		switch {
		case !settingName.MatchString(name):
			v.add("Parameters", "%q is not a lower-case parameter name", name)
		case isManaged(name), len(c.OtherCluster) > 0 && strings.HasPrefix(name, crossPrefix):
			v.add("Parameters", "%s is managed by the engine", name)
		case name == "wal_level" && value != "hot_standby" && value != "logical":
			v.add("Parameters", "wal_level = %q: want hot_standby or logical", value)
		case strings.ContainsAny(value, "\x00\n\r"):
			v.add("Parameters", "%s: contains a newline or NUL byte", name)
		case gsconf.MakesStandbyCluster(name, value):
			v.add("Parameters", "%s = %s: %w", name, value, ErrStandbyCluster)
		case c.unsupported(name) != "":
			v.add("Parameters", "%s = %s is not supported: %s", name, value, c.unsupported(name))
		case name == "archive_command" && !(strings.Contains(value, "%p") && strings.Contains(value, "%f")):
			v.doubt(name, fmt.Errorf("%s = %s is not supported: the server does not start unless the command has both %%p and %%f", name, value))
		default:
			if p, ok := conf.ParamByName(name); ok {
				if err := p.Check(value); err != nil {
					v.doubt(name, err)
				}
			}
		}
	}
	if len(v.list) > before {
		return // a conflict could follow from these errors
	}
	for _, conflict := range (startcheck.Values{Settings: ownValues(c.Parameters)}).Conflicts() {
		v.add("Parameters", "%w", conflict.Doubt())
	}
}

// problems collects the errors in a configuration.
type problems struct{ list []error }

func (p *problems) add(field, format string, args ...any) {
	p.list = append(p.list, fmt.Errorf("opengauss: config: %s: %w", field, fmt.Errorf(format, args...)))
}

// doubt adds a problem of a parameter that only the server can confirm.
func (p *problems) doubt(name string, err error) {
	p.add("Parameters", "%w", startcheck.Doubt{Name: name, Err: err})
}

func (p *problems) path(field, path string) {
	switch {
	case path == "":
		p.add(field, "missing")
	case !filepath.IsAbs(path):
		p.add(field, "%q: want an absolute path", path)
	case checkArgument(field, path) != nil || strings.ContainsAny(path, "\x00'\""):
		p.add(field, "%q: contains a character that gs_ctl rejects", path)
	}
}

func (p *problems) peer(field string, peer Peer) {
	if err := peer.Member.Validate(); err != nil {
		p.add(field, "%w", err)
	}
	if name := serverName(peer.Member); name != string(peer.Member) && len(name) > longestSlot {
		p.add(field, "%q: with openGauss, a name with dots can have at most %d characters", peer.Member, longestSlot-len(dottedPrefix))
	}
	if _, err := netip.ParseAddr(peer.Host); err != nil {
		p.add(field, "host %q: want an IP address", peer.Host)
	} else if _, err := peer.endpoint(); err != nil {
		p.add(field, "%w", err)
	}
}

// peerAt returns the peer at an upstream's address, or builds a Peer for an unknown upstream.
func (c Config) peerAt(up ha.Upstream) (Peer, error) {
	host, text, err := net.SplitHostPort(up.Address)
	if err != nil {
		return Peer{}, fmt.Errorf("upstream %s: address %q: want host:port", up.Member, up.Address)
	}
	port, err := strconv.Atoi(text)
	p := Peer{up.Member, host, port}
	if err == nil {
		_, err = p.endpoint()
	}
	if _, aerr := netip.ParseAddr(host); aerr != nil && err == nil {
		err = errors.New("want an IP address: openGauss compares addresses as text")
	}
	if err != nil {
		return Peer{}, fmt.Errorf("upstream %s: address %q: %w", up.Member, up.Address, err)
	}
	return p, nil
}

// memberAt returns the name of the member at an address, or "" if no member is known there.
func (c Config) memberAt(address string) ha.MemberID {
	for _, p := range append(slices.Clone(c.Peers), c.self()) {
		if p.address() == address {
			return p.Member
		}
	}
	return ""
}
