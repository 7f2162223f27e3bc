// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// DSN describes a database connection. It never contains a password.
type DSN struct {
	// Addresses are the servers to try, as host:port. A host that starts with a slash is the directory
	// of a Unix socket.
	Addresses []string `json:"addresses"`
	Database  string   `json:"database,omitempty"`
	User      string   `json:"user,omitempty"`
	// Writable makes the client skip the servers that do not accept writes.
	Writable bool `json:"writable"`
	// RootCert is the file with the CA certificates. If it is set, the client requires TLS and verifies the server.
	RootCert string `json:"rootCert,omitempty"`
}

// String returns the connection string in libpq's keyword/value format.
func (d DSN) String() string {
	var hosts, ports, words []string
	for _, address := range d.Addresses {
		host, port := splitAddress(address)
		hosts, ports = append(hosts, host), append(ports, strconv.Itoa(port))
	}
	for _, pair := range append([][2]string{{"host", strings.Join(hosts, ",")}, {"port", strings.Join(ports, ",")}, {"dbname", d.Database}, {"user", d.User}},
		d.options()...) {
		if strings.ContainsAny(pair[1], " \t\n\v\f\r'\\") {
			pair[1] = "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(pair[1]) + "'"
		}
		if pair[1] != "" {
			words = append(words, pair[0]+"="+pair[1])
		}
	}
	return strings.Join(words, " ")
}

// URI returns the connection string as a postgresql:// URI.
func (d DSN) URI() string {
	var query []string
	for _, pair := range d.options() { // libpq does not read a plus sign as a space
		query = append(query, pair[0]+"="+strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(pair[1])))
	}
	u := url.URL{Scheme: "postgresql", Host: strings.Join(d.Addresses, ","), Path: "/" + d.Database, RawQuery: strings.Join(query, "&")}
	if d.User != "" {
		u.User = url.User(d.User)
	}
	return u.String()
}

func (d DSN) options() (pairs [][2]string) {
	if d.Writable { // without a timeout, a lost host blocks the client for minutes
		pairs = [][2]string{{"target_session_attrs", "read-write"}, {"connect_timeout", "2"}}
	}
	if d.RootCert != "" {
		pairs = append(pairs, [2]string{"sslmode", "verify-full"}, [2]string{"sslrootcert", d.RootCert})
	}
	return pairs
}

// LocalDSN returns the superuser's connection to this member's server on its Unix socket. It needs no
// password, and works for the server's operating system user. With PostgreSQL it also works for root.
func (c *Config) LocalDSN() DSN {
	_, port := splitAddress(c.Address)
	d := DSN{Addresses: []string{net.JoinHostPort(c.socketDir(port), strconv.Itoa(port))}, Database: "postgres", User: cmp.Or(c.Server.Superuser, "postgres")}
	if c.Engine == OpenGauss {
		as, _ := c.account() // without a name, the client uses that of the current user
		d.User = as.Name
	}
	return d
}

// socketDir returns the directory of the server's Unix socket. An openGauss server on shared storage,
// or one that another program started, may have it outside the run directory.
func (c *Config) socketDir(port int) string {
	if c.Engine != OpenGauss {
		return c.runDir()
	}
	text, _ := os.ReadFile(filepath.Join(c.DataDir, "postmaster.pid")) // missing unless the server runs
	file, err := opengauss.ParsePIDFile(string(text))
	switch {
	case err != nil || file.SocketDir == "" || file.Port != port:
		return c.runDir()
	case filepath.IsAbs(file.SocketDir):
		return file.SocketDir
	}
	return filepath.Join(c.DataDir, file.SocketDir)
}

// account returns the operating system user that runs the server.
func (c *Config) account() (engine.Account, error) {
	if c.Engine == OpenGauss {
		return engine.FindAccount(c.Server.OSUser, "openGauss", "omm", "nobody")
	}
	return engine.FindAccount(c.Server.OSUser, "PostgreSQL", "postgres", "nobody")
}

// provideUser gives the server's programs a passwd entry for the current user, if the host has none.
func provideUser(c *Config) error {
	if as, _ := c.account(); as.Unlisted { // the engine reports an error
		return command.ProvideUser(as.Name, c.runDir())
	}
	return nil
}

// localServer describes how to run the database's client programs on this host.
type localServer struct {
	dsn     DSN
	account engine.Account
	bin     string   // the directory of the programs
	env     []string // the variables that the programs need
}

func (c *Config) localServer(ctx context.Context) (s localServer, err error) {
	s.dsn = c.LocalDSN()
	if s.account, err = c.account(); err == nil {
		err = provideUser(c)
	}
	if err != nil {
		return s, c.origin.problem("server.osUser", "%v", err)
	}
	if c.Engine == OpenGauss {
		var in opengauss.Installation
		in, err = c.gaussInstallation(ctx, s.account)
		s.bin, s.env = filepath.Join(in.Home, "bin"), []string{"GAUSSHOME=" + in.Home, "LD_LIBRARY_PATH=" + filepath.Join(in.Home, "lib")}
	} else {
		env, _ := readEnv[postgres.Secret](c) // a client may be unable to read the secrets, and does not need them
		s.bin, err = postgres.BinDirFor(ctx, postgres.Config{
			Env:           env,
			OSUser:        c.Server.OSUser,
			DataDir:       c.DataDir,
			BinDir:        c.Server.Programs,
			UpgradeBinDir: c.Server.UpgradePrograms,
		})
	}
	if err != nil {
		return s, c.origin.problem("server.programs", "%v", err)
	}
	return s, nil
}

// SQLClient returns the command that runs psql, or gsql for openGauss, with the given connection and
// further arguments. The caller connects its input and output, and runs it. If the connection's user
// is listed in setup.roles, psql gets that role's password unless PGPASSWORD is set. gsql gets it
// if the arguments give a statement or a file. The command's Stdin is then set, and must be kept.
// For root, gsql runs as the server's user, and so does a psql that this user could replace.
func (c *Config) SQLClient(ctx context.Context, to DSN, args ...string) (*exec.Cmd, error) {
	local, err := c.localServer(ctx)
	if err != nil {
		return nil, err
	}
	if c.TLS.required() && to.RootCert == "" && !filepath.IsAbs(first(to.Addresses)) {
		to.RootCert = c.TLS.CA
		if c.Engine == OpenGauss {
			to.RootCert = c.trustedFile()
		}
	}
	if c.Engine == OpenGauss {
		host, port := splitAddress(first(to.Addresses))
		cmd := exec.CommandContext(ctx, filepath.Join(local.bin, "gsql"), "-h", host, "-p", strconv.Itoa(port), "-d", to.Database, "-U", to.User)
		if takesPipedPassword(args) {
			// A user that cannot read the secret can still type the password.
			if password, _ := c.rolePassword(to.User); password != "" {
				cmd.Args, cmd.Stdin = append(cmd.Args, "--pipeline"), strings.NewReader(password+"\n")
			}
		}
		cmd.Args = append(cmd.Args, args...)
		c.runAsServerUser(cmd, &local) // the initial user then needs no password
		if to.RootCert != "" {
			cmd.Env = append(cmd.Env, "PGSSLMODE=verify-full", "PGSSLROOTCERT="+to.RootCert)
		}
		return cmd, nil
	}
	cmd := exec.CommandContext(ctx, filepath.Join(local.bin, "psql"), append([]string{"-d", to.String()}, args...)...)
	if privilege.Controls(local.account.Owner, cmd.Path) {
		c.runAsServerUser(cmd, &local)
	}
	if c.roleIndex(to.User) >= 0 && os.Getenv("PGPASSWORD") == "" {
		password, err := c.rolePassword(to.User)
		if err != nil {
			return nil, err
		}
		cmd.Env = append(cmd.Environ(), "PGPASSWORD="+password)
	}
	return cmd, nil
}

// clientVariable matches the variables that an SQL client, its pager or its editor reads.
var clientVariable = regexp.MustCompile(`^((PG|PSQL|GS|KRB|LC_|LESS|TERM)\w*|GAUSSLOG|LANG|LANGUAGE|TZ|PATH|LD_LIBRARY_PATH|TMPDIR|SHELL|PAGER|EDITOR|VISUAL|COLUMNS|LINES)=`) // read-only

// runAsServerUser runs a client as the server's user. That user gets none of the secrets in root's other variables.
func (c *Config) runAsServerUser(cmd *exec.Cmd, local *localServer) {
	env := os.Environ()
	if as := local.account.User; as != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: as.UID, Gid: as.GID, Groups: as.Groups}}
		env = slices.DeleteFunc(env, func(v string) bool { return !clientVariable.MatchString(v) })
	}
	cmd.Env = slices.Concat(env, local.env, []string{"HOME=" + local.account.HomeOr(c.runDir())})
}

func (c *Config) roleIndex(name string) int {
	return slices.IndexFunc(c.Setup.Roles, func(r Role) bool { return r.Name == name })
}

// rolePassword returns the password of a role in setup.roles, or "" if it is not listed.
func (c *Config) rolePassword(name string) (string, error) {
	i := c.roleIndex(name)
	if i < 0 {
		return "", nil
	}
	password, err := c.Setup.Roles[i].Password.Read()
	if err != nil {
		return "", c.origin.problem(fmt.Sprintf("setup.roles[%d].password", i), "%v", err)
	}
	return password, nil
}

// takesPipedPassword reports whether gsql can read a password from its standard input. It needs -c or
// -f for that, and the caller must not use the input or pass a password itself.
func takesPipedPassword(args []string) bool {
	conflicts := func(arg string) bool {
		passesPassword := strings.HasPrefix(arg, "-W") || strings.HasPrefix(arg, "--password")
		return passesPassword || slices.Contains([]string{"-", "-2", "--pipeline"}, arg) || strings.Contains(strings.ToLower(arg), "stdin")
	}
	return (slices.Contains(args, "-c") || slices.Contains(args, "-f")) && !slices.ContainsFunc(args, conflicts)
}
