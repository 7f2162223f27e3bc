// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/engine"
)

// Config specifies the location of a member's database and how to run it. An optional field left at
// its zero value takes the default given in its comment.
type Config struct {
	Member  ha.MemberID // required; identifies a standby to its primary
	DataDir string      // required; absolute path, created by Init or Rejoin
	Port    int         // required; 1 to 65535

	// Host is the address at which the other members reach the server. Default 127.0.0.1.
	Host string
	// Listen is the value of listen_addresses. Default Host.
	Listen string

	// RunDir is a directory outside the data directory for files that must survive its replacement:
	// the claim, the server log, the password file, the Unix socket and copies in progress. Default
	// DataDir + ".run".
	RunDir string

	// BinDir is the directory of the PostgreSQL programs. Default: the result of FindBinaries.
	BinDir string

	// UpgradeBinDir is the directory of the programs of a newer major version. They are used for an
	// upgrade to that version, and whenever the data has that version. If both this field and BinDir are
	// empty, the programs are searched for.
	UpgradeBinDir string

	// OSUser is the account that runs the server if this process is root, because PostgreSQL
	// refuses to run as root. Default postgres, or nobody if that user does not exist. If this
	// process is not root, OSUser must be empty or the current user.
	OSUser string

	// Env holds additional environment variables for the server, its programs, and its archive and restore
	// commands. They also get HOME and PATH, but do not inherit the environment of this process.
	Env map[string]Secret

	// Superuser is the name of the database's superuser. Default postgres.
	Superuser string

	// Replication configures the connections between members.
	Replication Replication

	// Parameters holds additional server settings, such as shared_buffers, and should be the same
	// on all members. [Engine.SetParameters] changes them at run time. On a standby, limits such as
	// max_connections are raised to the primary's values. Settings that the engine manages are
	// rejected. A standby with recovery_min_apply_delay is not elected, so set it only on members
	// that must never be promoted.
	Parameters map[string]string

	// Access holds pg_hba.conf rules for clients, such as "hostssl orders app 10.0.0.0/8
	// scram-sha-256", and should be the same on all members. They are placed after the rules for
	// members and before the existing content of the file. [Engine.SetAccess] changes them at run
	// time.
	Access []string

	// Setup creates roles and databases. Init calls it with a superuser connection string before
	// any other client can connect. If Setup fails, Init fails and leaves no data. Members that
	// bootstrap concurrently may each call it; the cluster keeps only one of their databases.
	Setup func(ctx context.Context, connString string) error

	// Restore, if its Run field is set, makes Init restore a backup instead of creating an empty
	// database. Setup and InitOptions are then ignored. After a failed restore, every later call of
	// Init on the same engine returns that error.
	Restore ha.Restore

	// InitOptions holds additional initdb options, such as --locale=C.UTF-8.
	InitOptions []string

	// CopyInPlace makes Rejoin remove the old data before a full copy. This avoids needing space
	// for two copies, but no data remains if the copy fails. Rejoin always copies in place if the
	// data directory is a mount point, or has tablespaces or a WAL directory elsewhere.
	CopyInPlace bool

	// PrewarmRate, if not zero, makes a standby load the blocks that are in its upstream's shared buffers
	// into the page cache, at most this many bytes per second and at least 1 MiB. The upstream needs
	// pg_prewarm in shared_preload_libraries.
	PrewarmRate ha.Bytes

	// FirstCopy, if set, replaces pg_basebackup for the first copy of a member without data, for
	// example to restore a backup. It must fill DataDir, which exists and is empty, with files
	// owned by the server's user. The server then fetches the remaining WAL from the upstream or
	// through a restore_command in Parameters. If FirstCopy fails or restores a different database,
	// the engine falls back to pg_basebackup. It must stop writing as soon as ctx is done, because a
	// volume may have been mounted over DataDir.
	FirstCopy func(ctx context.Context, up ha.Upstream) error

	// AfterCopy, if set, is called after each copy or rewind, before the server starts. It can correct
	// the configuration files that came from the upstream. If it fails, the data is copied again.
	AfterCopy func(ctx context.Context, up ha.Upstream) error

	// SavedWAL sets where Rejoin saves the WAL that the upstream lacks and how much WAL is kept.
	SavedWAL ha.WALSaving

	// StartHook, if set, runs in place of [Engine.Start], and must call start to start the server. It
	// may call other methods of the engine, for example to retry with different parameters.
	StartHook func(ctx context.Context, start func() error) error
	// RejoinHook, if set, runs before [Engine.Rejoin]. It may call other methods of the engine.
	RejoinHook func(ctx context.Context)

	// Logger receives the engine's log. Default: no logging.
	Logger *zap.Logger
}

// Replication configures the connections between members. They all use one role, created by Init,
// that may replicate and read files.
type Replication struct {
	// User is the role's name. Default gausskit.
	User string
	// Password is the role's password. If it is empty, the password is read from PassFile. Init
	// generates a random password if that file does not exist, and all members need the same file.
	Password Secret
	// ChoosePassword lets the password change while the engine runs. If it is set, it returns the password
	// to use instead of Password. Its argument is a password that a server has just rejected, or empty.
	// It must not block.
	ChoosePassword func(rejected Secret) Secret
	// PassFile is a libpq password file that only the server's user can read. Default RunDir/pass,
	// which is written if Password is set.
	PassFile string
	// Networks lists the addresses that members connect from, in pg_hba.conf syntax: CIDR blocks,
	// all, samehost or samenet. Default samehost and samenet.
	Networks []string
	// Params holds additional libpq parameters for these connections: sslmode, sslrootcert, sslcert
	// and sslkey. Default sslmode=prefer. If sslmode is require or stricter and the server has ssl on,
	// the members' pg_hba.conf rule matches only TLS connections.
	//
	// Unless sslmode verifies the server, the default of require_auth is !password, so a server cannot request the
	// password in clear text. The server and its tools enforce require_auth from PostgreSQL 16 on.
	Params map[string]string
	// ClientCert is verify-ca or verify-full to require a client certificate from User, in addition to
	// the password. It needs sslcert and sslkey in Params, and the server setting ssl_ca_file. With
	// verify-full, the certificate's common name must be User. Default: no certificate is required.
	ClientCert string
}

// Secret is a string that is masked when printed.
type Secret string

// String returns asterisks, or an empty string if the secret is empty.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return "***"
}

// GoString returns the masked value, quoted.
func (s Secret) GoString() string { return strconv.Quote(s.String()) }

// MarshalText returns the masked value.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// withDefaults fills in the defaults that do not depend on the machine.
func (c Config) withDefaults() Config {
	set := func(s *string, v string) {
		if *s == "" {
			*s = v
		}
	}
	c.DataDir = cleanPath(c.DataDir)
	c.BinDir = cleanPath(c.BinDir)
	set(&c.Host, "127.0.0.1")
	set(&c.Listen, c.Host)
	set(&c.RunDir, c.DataDir+".run")
	c.RunDir = cleanPath(c.RunDir)
	set(&c.Superuser, "postgres")
	set(&c.Replication.User, "gausskit")
	set(&c.Replication.PassFile, filepath.Join(c.RunDir, "pass"))
	if len(c.Replication.Networks) == 0 {
		c.Replication.Networks = []string{"samehost", "samenet"}
	}
	c.Replication.Params = maps.Clone(c.Replication.Params)
	if c.Replication.Params == nil {
		c.Replication.Params = map[string]string{}
	}
	if c.Replication.Params["sslmode"] == "" {
		c.Replication.Params["sslmode"] = "prefer"
	}
	c.Parameters, c.Env = maps.Clone(c.Parameters), maps.Clone(c.Env)
	if c.Logger == nil {
		c.Logger = zap.NewNop()
	}
	return c
}

func cleanPath(p string) string {
	if p == "" {
		return ""
	}
	return filepath.Clean(p)
}

// address returns the host and port at which other members reach the server.
func (c Config) address() string { return net.JoinHostPort(c.Host, strconv.Itoa(c.Port)) }

// maxSocketPath is the longest path that fits in sockaddr_un on Linux, leaving room for the
// terminating NUL.
const maxSocketPath = 107

// Validate reports every problem that it can detect without inspecting the machine, one per line,
// with the field, its value and the violated rule.
func (c Config) Validate() error {
	c = c.withDefaults()
	v := &problems{}
	if err := c.Member.Validate(); err != nil {
		v.add("Member", "%w", err)
	}
	v.path("DataDir", c.DataDir)
	engine.ValidateVariables(c.Env, v.add)
	if c.DataDir == "/" {
		v.add("DataDir", "\"/\" cannot be a data directory")
	}
	v.path("RunDir", c.RunDir)
	if c.DataDir != "" && c.DataDir != "/" && engine.ResolvesWithin(c.DataDir, c.RunDir) {
		v.add("RunDir", "%q is inside the data directory: a copy would remove it", c.RunDir)
	}
	savedwal.Validate(c.SavedWAL, c.DataDir, v.add)
	restore.Validate(c.Restore, v.add)
	if c.UpgradeBinDir != "" {
		v.path("UpgradeBinDir", c.UpgradeBinDir)
	}
	if c.BinDir != "" {
		v.path("BinDir", c.BinDir)
	}
	if c.PrewarmRate != 0 && c.PrewarmRate < ha.MiB {
		v.add("PrewarmRate", "%v: want 0 or at least 1 MiB", c.PrewarmRate)
	}
	if c.Port < 1 || c.Port > 65535 {
		v.add("Port", "%d: want 1 to 65535", c.Port)
	}
	if strings.Contains(c.RunDir, ",") {
		v.add("RunDir", "%q: must not contain a comma, which PostgreSQL treats as a separator between socket directories", c.RunDir)
	}
	if socket := c.socketPath(); len(socket) > maxSocketPath {
		v.add("RunDir", "%q: the path of the Unix socket would be %d bytes long; the maximum is %d", c.RunDir, len(socket), maxSocketPath)
	}
	if strings.ContainsAny(c.Host, " ,'/*\n") {
		v.add("Host", "%q: want one host name or address", c.Host)
	}
	if strings.ContainsAny(c.Listen, "'\n") {
		v.add("Listen", "%q: want host names or addresses, separated by commas", c.Listen)
	}
	v.role("Superuser", c.Superuser)
	c.Replication.validate(v, c.Superuser)
	c.validateParameters(v)
	for _, rule := range c.Access {
		if err := pgconf.CheckRule(rule); err != nil {
			v.add("Access", "%w", err)
		}
	}
	for _, o := range c.InitOptions {
		switch {
		case hasOption(o, "-X", "--waldir"):
			v.add("InitOptions", "%q: a separate WAL directory cannot be set here; move pg_wal while the server is stopped, and create a symbolic link", o)
		case !strings.HasPrefix(o, "-") ||
			hasOption(o, "-D", "--pgdata", "-U", "--username", "-A", "--auth", "--auth-local", "--auth-host", "-W", "--pwprompt", "--pwfile"):
			v.add("InitOptions", "%q: want a single argument such as --name=value, and not an option that gausskit sets itself", o)
		}
	}
	return errors.Join(v.list...)
}

func hasOption(o string, names ...string) bool {
	name, _, _ := strings.Cut(o, "=")
	return slices.ContainsFunc(names, func(n string) bool {
		return name == n || len(n) == 2 && !strings.HasPrefix(o, "--") && strings.HasPrefix(o, n)
	})
}

func (r Replication) validate(v *problems, superuser string) {
	v.role("Replication.User", r.User)
	if r.User == superuser {
		v.add("Replication.User", "%q is the superuser; use a separate role for replication", r.User)
	}
	v.path("Replication.PassFile", r.PassFile)
	r.validateClientCert(v)
	if strings.ContainsAny(string(r.Password), "\x00\n\r") {
		v.add("Replication.Password", "contains a newline or NUL byte")
	}
	if !utf8.ValidString(string(r.Password)) {
		v.add("Replication.Password", "is not UTF-8")
	}
	for _, n := range r.Networks {
		if _, _, err := net.ParseCIDR(n); err != nil && !slices.Contains([]string{"all", "samehost", "samenet"}, n) {
			v.add("Replication.Networks", "%q: want a CIDR block such as 10.0.0.0/8, or all, samehost or samenet", n)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(r.Params)) {
		switch {
		case !strings.HasPrefix(k, "ssl") && k != "gssencmode" && k != "channel_binding" && k != requireAuth:
			v.add("Replication.Params", "%q: want parameters of libpq that begin with ssl, gssencmode, channel_binding or require_auth", k)
		case k == requireAuth:
			if _, err := parseConfig([]param{{"sslmode", "disable"}, {k, r.Params[k]}}); err != nil || strings.ContainsFunc(r.Params[k], unicode.IsSpace) {
				v.add("Replication.Params", "%s: %q: want authentication methods without spaces, such as scram-sha-256,md5", k, r.Params[k])
			}
		case k == "sslpassword":
			v.add("Replication.Params", "sslpassword would be readable in primary_conninfo: use a key without a password")
		case strings.ContainsAny(r.Params[k], "\x00\n\r"):
			v.add("Replication.Params", "%s: contains a newline or NUL byte", k)
		}
	}
}

// settingName matches a valid name of a server setting.
var settingName = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`) // read-only

func (c Config) validateParameters(v *problems) {
	for _, name := range slices.Sorted(maps.Keys(c.Parameters)) {
		value := c.Parameters[name]
		switch {
		case !settingName.MatchString(name):
			v.add("Parameters", "%q is not a valid lower-case parameter name", name)
		case pgconf.IsManaged(name):
			v.add("Parameters", "%s is managed by the engine", name)
		case name == PermanentSlots && slices.ContainsFunc(slotList(value), isBadSlotName):
			v.add("Parameters", "%s = %q: want slot names of at most 63 characters from a-z, 0-9 and _, without the prefix %s", name, value, slotPrefix)
		case name == "wal_level" && value != "replica" && value != "logical":
			v.add("Parameters", "wal_level = %q: want replica or logical", value)
		case strings.ContainsAny(value, "\x00\n\r"):
			v.add("Parameters", "%s: contains a newline or NUL byte", name)
		}
	}
}

// problems collects configuration errors.
type problems struct{ list []error }

func (p *problems) add(field, format string, args ...any) {
	p.list = append(p.list, fmt.Errorf("postgres: config: %s: %w", field, fmt.Errorf(format, args...)))
}

func (p *problems) path(field, path string) {
	switch {
	case path == "":
		p.add(field, "missing")
	case !filepath.IsAbs(path):
		p.add(field, "%q: want an absolute path", path)
	case strings.ContainsAny(path, "\x00\n\r"):
		p.add(field, "%q: contains a newline or NUL byte", path)
	}
}

// role validates the name of a database role. PostgreSQL allows quotes and other special
// characters, but supporting them in pg_hba.conf is not worth the complexity.
func (p *problems) role(field, name string) {
	if !roleName.MatchString(name) {
		p.add(field, "%q: want 1 to 63 characters from a-z, 0-9 and _, starting with a letter", name)
	}
}

var roleName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`) // read-only

// account returns the operating system user of the server.
func (c *Config) account() (engine.Account, error) {
	return engine.FindAccount(c.OSUser, "PostgreSQL", "postgres", "nobody")
}
