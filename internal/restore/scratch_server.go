// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/verify"
)

// scratchServer is the temporary PostgreSQL server of a verification. It does not read the backup's
// configuration, which names the source's archive, addresses and directories, and asks for the memory
// that the member's own server is using.
type scratchServer struct {
	*Job
	superuser string
}

// isolatedSettings keep the server from acting for its source. Subscriptions and the workers of
// extensions need worker processes. Clients can connect only through a socket in the data directory.
func (s *scratchServer) isolatedSettings() map[string]string {
	return map[string]string{
		"archive_mode": "off", "max_worker_processes": "0", "max_logical_replication_workers": "0", "max_wal_senders": "0", "autovacuum": "off",
		"listen_addresses": "", "port": "5432", "unix_socket_directories": ".", "hba_file": s.scratch.path("pg_hba.conf"), "ident_file": s.scratch.path("pg_ident.conf"),
		"hot_standby": "off", "recovery_target_action": "promote", "lc_messages": "C", "fsync": "off", "huge_pages": "off",
		"dynamic_shared_memory_type": "mmap", // leaves nothing outside the directory if the server is killed
	}
}

func (s *scratchServer) command(args ...string) command.Cmd {
	return command.Cmd{Path: filepath.Join(s.programs, "postgres"), Args: append([]string{"-D", s.DataDir}, args...), Env: s.Environment, User: s.Account.User}
}

// isolated returns the command that runs the server with the configuration that configure has written.
func (s *scratchServer) isolated(args ...string) command.Cmd {
	return s.command(append(args, "-c", "config_file="+s.scratch.path("postgresql.conf"))...)
}

// setting returns the output of "postgres -C", which only reads the configuration, or "".
func setting(ctx context.Context, query command.Cmd) string {
	out, err := query.Run(ctx)
	if err != nil {
		return "" // the backup need not contain a usable configuration
	}
	return strings.TrimSuffix(string(out.Stdout), "\n")
}

// configure replaces the backup's configuration. parameters are those of the member's server.
func (s *scratchServer) configure(ctx context.Context, parameters map[string]string) (Recovery, error) {
	write := func(path, text string) error { return atomicfile.Write(path, []byte(text), 0o600, s.Account.Owner) }
	settings := s.isolatedSettings()
	// The WAL and the tables of an extension can depend on its library.
	for _, name := range []string{"shared_preload_libraries", "dynamic_library_path"} {
		if value := cmp.Or(setting(ctx, s.command("-C", name)), parameters[name]); value != "" {
			settings[name] = value
		}
	}
	// The server must have room for the prepared transactions, and for their locks.
	for name, least := range map[string]int{"max_prepared_transactions": 100, "max_locks_per_transaction": 64, "max_connections": 100} {
		backup, _ := strconv.Atoi(setting(ctx, s.command("-C", name))) // 0 if unknown
		member, _ := strconv.Atoi(parameters[name])                    // 0 if not set
		settings[name] = strconv.Itoa(max(least, backup, member))
	}
	if err := errors.Join(write(s.scratch.path("postgresql.conf"), ""), write(s.scratch.path("pg_ident.conf"), ""),
		write(s.scratch.path("pg_hba.conf"), "local all all trust\n")); err != nil {
		return nil, err
	}
	// A tool writes its restore_command to postgresql.auto.conf. Targets in that file are ignored, because
	// they may be left over from an earlier restore.
	const name = "restore_command"
	walCommand := cmp.Or(setting(ctx, s.isolated("-C", name)), parameters[name])
	plan := s.Plan(func(wanted string) string { return map[string]string{name: walCommand}[wanted] })
	maps.Copy(settings, plan)
	text, quote := "", strings.NewReplacer(`\`, `\\`, `'`, `''`, "\n", `\n`)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		text += fmt.Sprintf("%s = '%s'\n", name, quote.Replace(settings[name]))
	}
	return plan, errors.Join(write(s.scratch.path("postgresql.conf"), text), write(filepath.Join(s.DataDir, "postgresql.auto.conf"), ""),
		atomicfile.Remove(filepath.Join(s.DataDir, "standby.signal")), write(filepath.Join(s.DataDir, "recovery.signal"), ""))
}

// gently returns a context that is canceled shortly after ctx. The server gets an immediate shutdown
// first, because it would leave its children and its shared memory behind if it were killed.
func (s *scratchServer) gently(ctx context.Context) (_ context.Context, release func()) {
	later, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-later.Done():
			return
		case <-ctx.Done():
		}
		if s.signal(syscall.SIGQUIT) == nil {
			brief, stop := context.WithTimeout(later, 10*time.Second)
			defer stop()
			_ = engine.Poll(brief, 20*time.Millisecond, "the temporary server", func() (bool, error) { // it is killed after a timeout
				running, err := engine.Exists(filepath.Join(s.DataDir, pidFile))
				return !running, err
			})
		}
		cancel(context.Cause(ctx))
	}()
	return later, func() {
		cancel(nil)
		<-done
	}
}

// replay recovers the backup to the end of the archive.
func (s *scratchServer) replay(ctx context.Context, parameters map[string]string) error {
	plan, err := s.configure(ctx, parameters)
	if err != nil {
		return err
	}
	running, release := s.gently(ctx)
	defer release()
	return s.Recover(running, s.isolated(), plan)
}

// check starts the recovered server, and runs the quick check on it.
func (s *scratchServer) check(ctx context.Context, major int) (report verify.Report, err error) {
	s.begin("checking the restored database")
	server := s.isolated()
	if major >= 17 {
		server.Args = append(server.Args, "-c", "event_triggers=off") // a login trigger can connect to other servers
	}
	checking, finish := context.WithCancel(ctx)
	defer finish()
	running, release := s.gently(checking)
	defer release()
	checked := false
	output, exit := s.follow(running, server, func(r *Replay) {
		if r.Ready && !checked {
			report, err = verify.Quick(ctx, s.connect)
			checked = true
			finish()
		}
	})
	if !checked {
		return report, fmt.Errorf("cannot start the restored database: %w", output.explain(cmp.Or(exit, errors.New("the server exited"))))
	}
	return report, err
}

// connect implements [verify.Connect].
func (s *scratchServer) connect(ctx context.Context, database string) (*pgx.Conn, error) {
	cfg, err := engine.ParseConfig("host=/ port=5432 sslmode=disable", false)
	if err != nil {
		return nil, err
	}
	cfg.User, cfg.Database, cfg.RuntimeParams = s.superuser, database, map[string]string{}
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		const socket, longestPath = "/.s.PGSQL.5432", 100
		dir, err := os.Open(s.DataDir)
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		path := s.DataDir + socket
		if len(path) > longestPath {
			path = fmt.Sprint("/proc/self/fd/", dir.Fd(), socket)
		}
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}
	return pgx.ConnectConfig(ctx, cfg)
}
