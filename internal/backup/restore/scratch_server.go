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
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// scratchPort only names the socket of a scratch server, which does not listen on the network.
const scratchPort = "5432"

// scratchServer is the temporary server of a verification. It does not read the backup's
// configuration, which names the source's archive, addresses and directories, and asks for the memory
// that the member's own server is using.
type scratchServer struct {
	*Job
	kind      scratchKind
	superuser string
	began     time.Time // of the check
}

// scratchKind is what differs between the scratch servers of PostgreSQL and openGauss.
type scratchKind interface {
	// configure replaces the backup's configuration. parameters are those of the member's server.
	configure(ctx context.Context, parameters map[string]string) (Recovery, error)
	// server returns the command that runs the server with that configuration.
	server() command.Cmd
}

func newScratchServer(j *Job, superuser string) *scratchServer {
	if j.Format == walfile.OpenGauss {
		return &scratchServer{Job: j, kind: scratchGauss{j}, superuser: superuser}
	}
	return &scratchServer{Job: j, kind: scratchPostgres{j}, superuser: superuser}
}

// setting returns the output of the server's option -C, which only reads the configuration, or "".
func setting(ctx context.Context, query command.Cmd) string {
	out, err := query.Run(ctx)
	if err != nil {
		return "" // the backup need not contain a usable configuration
	}
	return strings.TrimSuffix(string(out.Stdout), "\n")
}

func (j *Job) write(path, text string) error {
	return atomicfile.Write(path, []byte(text), 0o600, j.Account.Owner)
}

// writeSettings replaces a configuration file.
func (j *Job) writeSettings(path string, settings map[string]string) error {
	text := ""
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		text += fmt.Sprintf("%s = %s\n", name, quote.Setting(settings[name]))
	}
	return j.write(path, text)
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
	if err := s.write(s.scratch.path("pg_ident.conf"), ""); err != nil {
		return err
	}
	if err := s.write(s.scratch.path("pg_hba.conf"), "local all all trust\n"); err != nil {
		return err
	}
	plan, err := s.kind.configure(ctx, parameters)
	if err != nil {
		return err
	}
	running, release := s.gently(ctx)
	defer release()
	return s.Recover(running, s.kind.server(), plan)
}

// check starts the recovered server, and runs the quick check on it.
func (s *scratchServer) check(ctx context.Context) (report verify.Report, err error) {
	s.begin("checking the restored database")
	s.began = time.Now()
	checking, finish := context.WithCancel(ctx)
	defer finish()
	running, release := s.gently(checking)
	defer release()
	checked := false
	output, exit := s.follow(running, s.kind.server(), func(r *Replay) {
		if r.Ready && !checked && s.accepts(ctx) {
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

// accepts reports whether a server that is ready accepts sessions. On shared storage, it must first finish its reform.
func (s *scratchServer) accepts(ctx context.Context) bool {
	if s.storage == nil {
		return true
	}
	conn, err := s.connect(ctx, "postgres")
	if err == nil {
		_ = conn.Close(ctx) // nothing was sent
	}
	return err == nil || time.Since(s.began) > 5*time.Minute // the check then reports the error
}

// connect implements [verify.Connect].
func (s *scratchServer) connect(ctx context.Context, database string) (*pgx.Conn, error) {
	cfg, err := engine.ParseConfig("host=/ sslmode=disable port="+scratchPort, false)
	if err != nil {
		return nil, err
	}
	cfg.User = s.superuser
	cfg.Database = database
	cfg.RuntimeParams = map[string]string{}
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		const socket, longestPath = "/.s.PGSQL." + scratchPort, 100
		dir, err := os.Open(s.DataDir)
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		path := s.DataDir + socket
		if len(path) > longestPath {
			path = fmt.Sprint("/proc/self/fd/", dir.Fd(), socket)
		}
		if as := s.Account.User; as != nil && s.Format == walfile.OpenGauss {
			return engine.DialAs(ctx, int(as.UID), path)
		}
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}
	return pgx.ConnectConfig(ctx, cfg)
}
