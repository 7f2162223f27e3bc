// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const limit = 4 * time.Minute // generous timeout for a busy machine

// newConfig returns the configuration of a local member whose etcd is unreachable.
func newConfig(t *testing.T) member.Config {
	t.Helper()
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	dir, err := os.MkdirTemp("", "gkm") // short, for Unix sockets
	testkit.Must(t, err)
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	testkit.Must(t, os.Chmod(dir, 0o755)) // the server runs as another user
	ports, err := freeport.Take(3)
	testkit.Must(t, err)
	return member.Config{
		Cluster: "orders", Name: "m1", Address: fmt.Sprint("127.0.0.1:", ports[0]), DataDir: filepath.Join(dir, "m1"),
		Store:       member.Store{Endpoints: []string{fmt.Sprint("127.0.0.1:", ports[1])}},
		Replication: member.Replication{Password: member.ClearSecret("between members")},
		Server:      member.Server{Parameters: map[string]string{"shared_buffers": "16MB", "fsync": "off"}},
		HTTP:        member.HTTP{Listen: fmt.Sprint("127.0.0.1:", ports[2])},
		Log:         member.Log{File: filepath.Join(dir, "log")},
	}
}

// lives reports whether a member responds at an address.
func lives(at string) bool { return ask(at) == nil }

func ask(at string) error {
	answer, err := http.Get("http://" + at + "/liveness")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", answer.Status, text)
	}
	return err
}

// TestSetup creates the roles and databases of a new cluster, with realistic names.
func TestSetup(t *testing.T) {
	cfg := newConfig(t)
	const secret = `it's "secret" \ äé`
	seen := filepath.Join(filepath.Dir(cfg.DataDir), "seen")
	cfg.Server.Access = []string{"host all all 127.0.0.1/32 scram-sha-256"}
	cfg.Setup = member.Setup{
		InitOptions: []string{"--encoding=UTF8", "--locale=C"},
		Roles: []member.Role{
			{Name: `App "1"`, Password: member.ClearSecret(secret), MemberOf: []string{"readers"}},
			{Name: "readers", Options: []string{"NoLogin"}},
		},
		Databases: []member.Database{{Name: "Order Book", Owner: `App "1"`, Extensions: []string{"plpgsql"}}},
		Program:   member.Program{Run: []string{"/bin/sh", "-c", `echo "$PGUSER $GAUSSKIT_MEMBER $APP_SECRET" > ` + seen}},
	}
	t.Setenv("APP_SECRET", "not for programs")
	t.Setenv("PGSERVICE", "nowhere") // a setting for psql, which the manager must ignore
	t.Setenv("PGOPTIONS", "-c nothing=1")
	e, err := member.NewEngine(&cfg, nil)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, e.Close()) }()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	testkit.Must(t, e.(ha.Initialiser).Init(ctx))
	testkit.Must(t, e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	defer func() { testkit.Must(t, e.Stop(context.WithoutCancel(ctx), ha.StopImmediate)) }()

	t.Setenv("PGSERVICE", "")
	t.Setenv("PGOPTIONS", "")
	host, port, _ := strings.Cut(cfg.Address, ":")
	at, err := pgx.ParseConfig("sslmode=disable host=" + host + " port=" + port)
	testkit.Must(t, err)
	at.User, at.Password, at.Database = `App "1"`, secret, "Order Book"
	conn, err := pgx.ConnectConfig(ctx, at)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	var owner string
	var reads bool
	const ownerQuery = "SELECT pg_get_userbyid(datdba), pg_has_role('readers', 'member') FROM pg_database WHERE datname = current_database()"
	testkit.Must(t, conn.QueryRow(ctx, ownerQuery).Scan(&owner, &reads))
	if owner != at.User || !reads {
		t.Errorf("the owner is %q; member of readers: %v", owner, reads)
	}
	if text, err := os.ReadFile(seen); string(text) != "postgres m1 \n" {
		t.Errorf("the program has seen %q, %v", text, err)
	}
}

// TestSetupOfOpenGauss repeats TestSetup on openGauss.
func TestSetupOfOpenGauss(t *testing.T) {
	home := os.Getenv("GAUSSHOME")
	dir, err := os.MkdirTemp("", "gkm") // short, for Unix sockets
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, os.RemoveAll(dir)) })
	testkit.Must(t, os.Chmod(dir, 0o755)) // the server runs as another user
	if home == "" {
		home = filepath.Join(dir, "app")
		testkit.Must(t, gaussdbsim.InstallPlain(t.Context(), home))
	}
	ports, err := freeport.Take(1, 1)
	testkit.Must(t, err)
	const secret = "Secret_of_App1"
	cfg := member.Config{
		Cluster: "orders", Name: "m1", Address: fmt.Sprint("127.0.0.1:", ports[0]), DataDir: filepath.Join(dir, "m1"), Engine: member.OpenGauss,
		Store:       member.Store{Endpoints: []string{"127.0.0.1:1"}},
		Replication: member.Replication{Password: member.ClearSecret("Between_members1")},
		Server:      member.Server{Programs: home, Access: []string{"host all all 127.0.0.1/32 sha256"}},
		Setup: member.Setup{
			InitOptions: []string{"--locale=C", "-E", "UTF8"},
			Roles: []member.Role{
				{Name: "App1", Password: member.ClearSecret(secret), MemberOf: []string{"readers"}},
				{Name: "readers", Options: []string{"NoLogin", "NoSuperuser"}},
			},
			Databases: []member.Database{{Name: "OrderBook", Owner: "App1"}},
		},
	}
	testkit.Must(t, cfg.Validate())
	named := cfg
	named.Setup.Databases = []member.Database{{Name: "order-book"}}
	if err := named.Validate(); err == nil || !strings.Contains(err.Error(), `"order-book": openGauss allows only letters`) {
		t.Errorf("a name that openGauss refuses: %v", err)
	}
	start := func() member.Engine {
		e, err := member.NewEngine(&cfg, nil)
		testkit.Must(t, err)
		t.Cleanup(func() { testkit.Must(t, e.Close()) })
		return e
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()

	wrong := cfg.Setup.Databases
	cfg.Setup.Databases = []member.Database{{Name: "x", Owner: "noone"}}
	if err := start().(ha.Initialiser).Init(ctx); err == nil || !strings.Contains(err.Error(), `role "noone" does not exist`) ||
		strings.Contains(err.Error(), "Secret") {
		t.Errorf("a role that is not there: %v", err)
	}
	cfg.Setup.Databases = wrong
	e := start()
	testkit.Must(t, e.(ha.Initialiser).Init(ctx))
	testkit.Must(t, e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	defer func() { testkit.Must(t, e.Stop(context.WithoutCancel(ctx), ha.StopImmediate)) }()

	at, err := gausspgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d sslmode=disable", ports[0]))
	testkit.Must(t, err)
	at.User, at.Password, at.Database = "App1", secret, "OrderBook"
	conn, err := pgx.ConnectConfig(ctx, at)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, "CREATE TABLE books (title text PRIMARY KEY)")
	testkit.Must(t, err)
}

// TestHookVetoesByExitCodeOrTimeout verifies that a hook vetoes an action by its exit code or by timing out.
func TestHookVetoesByExitCodeOrTimeout(t *testing.T) {
	for name, tt := range map[string]struct {
		script string
		limit  time.Duration
		want   string // "" if the hook allows the action
	}{
		"yes":     {`test "$GAUSSKIT_PHASE $GAUSSKIT_TERM $GAUSSKIT_TO" = "switchover 7 m2"`, 0, ""},
		"no":      {"echo first >&2; echo the tape is torn >&2; exit 3", 0, "the tape is torn"},
		"forever": {"sleep 1000 & wait", 50 * time.Millisecond, "timed out after 50ms"},
	} {
		t.Run(name, func(t *testing.T) {
			c := member.Config{Cluster: "orders", Name: "m1"}
			c.Hooks.Switchover = member.Program{Run: []string{"/bin/sh", "-c", tt.script}, Limit: ha.Duration(tt.limit)}
			ask := member.NodeConfig(&c, nil, nil, nil).Hook
			err := ask(t.Context(), ha.HookInfo{Phase: ha.HookSwitchover, Term: 7, To: "m2"})
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if err := ask(t.Context(), ha.HookInfo{Phase: ha.HookPromote}); err != nil {
				t.Errorf("promotion without a hook = %v, want no veto", err)
			}
		})
	}
}

// TestServeRetriesUntilItsAddressIsFree verifies that the member starts listening as soon as its address is no longer in
// use.
func TestServeRetriesUntilItsAddressIsFree(t *testing.T) {
	cfg := newConfig(t)
	taken, err := net.Listen("tcp", cfg.HTTP.Listen)
	testkit.Must(t, err)
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	testkit.Await(t, limit, "a line in the log", func() bool {
		text, err := os.ReadFile(cfg.Log.File)
		return err == nil && strings.Contains(string(text), "cannot serve HTTP")
	})
	testkit.Must(t, taken.Close())
	testkit.Await(t, limit, "an answer", func() bool { return lives(cfg.HTTP.Listen) })
	testkit.Must(t, m.Close(t.Context()))
}

// TestLogger verifies that the level can be changed, and that a missing log directory is an error.
func TestLogger(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	l, err := member.NewLogger(member.Log{File: file, Level: "warn", Format: "json"})
	testkit.Must(t, err)
	l.Info("quiet")
	testkit.Must(t, l.Set(member.Log{File: file, Level: "debug"}))
	l.Debug("loud", zap.Duration("for", time.Second))
	testkit.Must(t, l.Close())
	text, err := os.ReadFile(file)
	testkit.Must(t, err)
	if s := string(text); strings.Contains(s, "quiet") || !strings.Contains(s, `"msg":"loud","for":"1s"`) {
		t.Errorf("logged %s; want only the message loud, in JSON", s)
	}
	if _, err := member.NewLogger(member.Log{File: filepath.Join(t.TempDir(), "none", "log")}); err == nil {
		t.Error("a folder that is not there: no error")
	}
}
