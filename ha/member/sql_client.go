// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/host/privilege"
)

// sqlClient runs psql or gsql on this host.
type sqlClient struct {
	host     localHost
	roles    []Role // supply the passwords
	rootCert string // verifies the servers; empty unless the cluster requires TLS
}

func (c *Config) sqlClient() sqlClient {
	s := sqlClient{host: c.host(), roles: c.Setup.Roles}
	if c.TLS.required() {
		s.rootCert = c.product().rootCert(c)
	}
	return s
}

// command implements [Config.SQLClient].
func (s sqlClient) command(ctx context.Context, to DSN, args ...string) (*exec.Cmd, error) {
	local, err := s.host.findServer(ctx)
	if err != nil {
		return nil, err
	}
	if to.RootCert == "" && !filepath.IsAbs(first(to.Addresses)) {
		to.RootCert = s.rootCert
	}
	return s.host.client(s, ctx, local, to, args)
}

func (s sqlClient) gsql(ctx context.Context, local localServer, to DSN, args []string) (*exec.Cmd, error) {
	host, port := splitAddress(first(to.Addresses))
	cmd := exec.CommandContext(ctx, filepath.Join(local.bin, "gsql"), "-h", host, "-p", strconv.Itoa(port), "-d", to.Database, "-U", to.User)
	if takesPipedPassword(args) {
		// A user that cannot read the secret can still type the password.
		if password, _ := s.rolePassword(to.User); password != "" {
			cmd.Args, cmd.Stdin = append(cmd.Args, "--pipeline"), strings.NewReader(password+"\n")
		}
	}
	if slices.Contains(args, "-c") { // unlike psql, gsql continues after an error there, and reports only the last result
		cmd.Args = append(cmd.Args, "-v", "ON_ERROR_STOP=1")
	}
	cmd.Args = append(cmd.Args, args...)
	s.runAsServerUser(cmd, &local) // the initial user then needs no password
	if to.RootCert != "" {
		cmd.Env = append(cmd.Env, "PGSSLMODE=verify-full", "PGSSLROOTCERT="+to.RootCert)
	}
	return cmd, nil
}

func (s sqlClient) psql(ctx context.Context, local localServer, to DSN, args []string) (*exec.Cmd, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(local.bin, "psql"), append([]string{"-d", to.String()}, args...)...)
	if privilege.Controls(local.account.Owner, cmd.Path) {
		s.runAsServerUser(cmd, &local)
	}
	if s.roleIndex(to.User) >= 0 && os.Getenv("PGPASSWORD") == "" {
		password, err := s.rolePassword(to.User)
		if err != nil {
			return nil, err
		}
		cmd.Env = append(cmd.Environ(), "PGPASSWORD="+password)
	}
	return cmd, nil
}

// clientVariable matches the variables that an SQL client, its pager or its editor reads.
var clientVariable = regexp.MustCompile( // read-only
	`^((PG|PSQL|GS|KRB|LC_|LESS|TERM)\w*|GAUSSLOG|LANG|LANGUAGE|TZ|PATH|LD_LIBRARY_PATH|TMPDIR|SHELL|PAGER|EDITOR|VISUAL|COLUMNS|LINES)=`)

// runAsServerUser runs a client as the server's user. That user gets none of the secrets in root's other variables.
func (s sqlClient) runAsServerUser(cmd *exec.Cmd, local *localServer) {
	env := os.Environ()
	if as := local.account.User; as != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: as.UID, Gid: as.GID, Groups: as.Groups}}
		env = slices.DeleteFunc(env, func(v string) bool { return !clientVariable.MatchString(v) })
	}
	cmd.Env = slices.Concat(env, local.env, []string{"HOME=" + local.account.HomeOr(s.host.runDir)})
}

func (s sqlClient) roleIndex(name string) int {
	return slices.IndexFunc(s.roles, func(r Role) bool { return r.Name == name })
}

// rolePassword returns the password of a role in setup.roles, or "" if it is not listed.
func (s sqlClient) rolePassword(name string) (string, error) {
	i := s.roleIndex(name)
	if i < 0 {
		return "", nil
	}
	password, err := s.roles[i].Password.Read()
	if err != nil {
		return "", s.host.origin.problem(fmt.Sprintf("setup.roles[%d].password", i), "%v", err)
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

// query runs statements on this member's server, and returns their output.
func (s sqlClient) query(ctx context.Context, statements string) (string, error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	client, err := s.command(ctx, s.host.dsn(), "-X", "-A", "-t", "-q", "-c", statements)
	if err != nil {
		return "", err
	}
	client.Env = ownQueryEnvironment(client.Environ())
	if client.SysProcAttr != nil {
		client.SysProcAttr.Setsid = true // the server's user must not get root's terminal
	}
	// The client then cancels the statement. Otherwise a commit would keep waiting for the standbys.
	client.Cancel, client.WaitDelay = func() error { return client.Process.Signal(os.Interrupt) }, time.Second
	out, err := client.Output()
	return strings.TrimSpace(string(out)), cmp.Or(context.Cause(ctx), err)
}

// ownQueryEnvironment adapts a client's environment to the member's own statements. It drops the variables with which
// a user's shell redirects or configures libpq, and overrides the cluster's settings for applications.
func ownQueryEnvironment(env []string) []string {
	env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "PG") && !strings.HasPrefix(v, "PGPASS") })
	return append(env, "LC_ALL=C", "PGCLIENTENCODING=UTF8", "PGOPTIONS=-c statement_timeout=0 -c search_path=pg_catalog")
}
