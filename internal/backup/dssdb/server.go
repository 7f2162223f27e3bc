// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Options describe a [Server].
type Options struct {
	Dir      string // an existing directory for its files, with a short path
	Programs string // the directory of gaussdb and dssserver
	Account  engine.Account
	Log      *os.File // receives the output of dssserver
	// Fenced is true if the volumes accept only the writes of registered hosts.
	Fenced bool
}

// Server is a dssserver with an agent of its own, which lists only this instance. gaussdb cannot use DSS without DMS
// (postmaster.cpp: "must be turned on or off simultaneously"), and DMS cannot start without CM's agent.
type Server struct {
	*Storage
	Options
	cancel  context.CancelFunc
	workers sync.WaitGroup
	exited  chan struct{} // is closed when dssserver has exited
}

// Start starts a server on the volumes. It refuses unless the other hosts are known to run none, because two masters would
// overwrite each other's metadata.
func (s *Storage) Start(ctx context.Context, o Options) (*Server, error) {
	inst, err := dss.OpenInst(dss.InstPath(s.Home))
	if err != nil {
		return nil, err
	}
	id, ierr := inst.InstanceID()
	nodes, nerr := inst.Nodes()
	if err := cmp.Or(ierr, nerr); err != nil {
		return nil, err
	}
	for _, node := range nodes {
		if err := checkStopped(ctx, node); err != nil {
			return nil, err
		}
	}
	if err := CheckMemory(s.Home); err != nil {
		return nil, err
	}
	server := &Server{Storage: s, Options: o}
	if err := server.start(ctx, id); err != nil {
		server.Stop()
		return nil, err
	}
	return server, nil
}

func checkStopped(ctx context.Context, node dss.Instance) error {
	dialer := net.Dialer{Timeout: 10 * time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", node.Addr.String())
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil
	case err != nil:
		return fmt.Errorf("cannot verify that instance %d runs no dssserver: %w; start its host, and open the port", node.ID, err)
	}
	_ = conn.Close() // nothing was sent
	return fmt.Errorf("the dssserver of instance %d is running at %s; stop it", node.ID, node.Addr)
}

func (s *Server) gaussHome() string { return filepath.Join(s.Dir, "app") }

// Environment returns the variables that direct the programs of openGauss to this server and its agent.
func (s *Server) Environment() []string {
	return []string{"GAUSSHOME=" + s.gaussHome(), "GAUSSLOG=" + filepath.Join(s.Dir, "log"), "DSS_HOME=" + s.Home}
}

// Settings returns the parameters with which a gaussdb uses this server.
func (s *Server) Settings() map[string]string {
	settings := maps.Clone(s.settings)
	maps.DeleteFunc(settings, func(name, _ string) bool { return !strings.HasPrefix(name, "ss_") })
	for _, name := range []string{dms.ParamSSL, dms.ParamOnDemand, dms.ParamRealtime} {
		settings[name] = "off"
	}
	delete(settings, dms.ParamDisasterMode)
	return settings
}

func (s *Server) program(path string, args ...string) command.Cmd {
	env := slices.Concat(engine.GaussEnvironment(filepath.Dir(s.Programs)), []string{"HOME=" + s.Account.HomeOr(s.Dir)}, s.Environment())
	return command.Cmd{Path: path, Args: args, Dir: s.Home, Env: env, User: s.Account.User}
}

func (s *Server) client() dss.Cmd {
	return dss.Cmd{Path: filepath.Join(s.Programs, "dsscmd"), Home: s.Home}
}

// prepareScript links the installation $1 into $2, whose directory "bin" gets the agent's socket. CM's library
// creates only the last directory of the path of its log.
const prepareScript = `mkdir -p "$2/bin" "$GAUSSLOG/cm/cm_client"; ln -sf "$1"/bin/* "$2/bin"; rm -f "$2"/bin/agent.socket*
for entry in "$1"/*; do [ "$entry" = "$1/bin" ] || ln -sfn "$entry" "$2/${entry##*/}"; done`

func (s *Server) start(ctx context.Context, id int) error {
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	s.cancel = cancel
	if _, err := s.program("/bin/sh", "-ec", prepareScript, "sh", filepath.Dir(s.Programs), s.gaussHome()).Run(ctx); err != nil {
		return fmt.Errorf("cannot link the programs into %s: %w", s.gaussHome(), err)
	}
	if err := s.startAgent(life, id); err != nil {
		return fmt.Errorf("cannot start the agent of the temporary servers: %w", err)
	}
	if s.Fenced {
		if err := s.client().Register(ctx); err != nil {
			return err
		}
	}
	server := s.program(filepath.Join(s.Programs, serverProgram), "-D", s.Home)
	server.Output = s.Log
	var exit error
	s.exited = make(chan struct{})
	s.workers.Go(func() {
		defer close(s.exited)
		_, exit = server.Run(life)
	})
	ctx, cancelWait := context.WithTimeout(ctx, 5*time.Minute)
	defer cancelWait()
	return engine.Poll(ctx, 200*time.Millisecond, "the temporary dssserver to open", func() (bool, error) {
		select {
		case <-s.exited:
			return false, fmt.Errorf("the temporary dssserver has exited: %w", cmp.Or(exit, io.EOF))
		default:
		}
		status, err := s.client().Status(ctx)
		return err == nil && status.IsReady(), nil
	})
}

func (s *Server) startAgent(life context.Context, id int) error {
	locals, err := cmagent.Locals(memory.New(), "restore", id)
	if err != nil {
		return err
	}
	for _, local := range locals {
		const firstCMInstance = 20001
		x := cmagent.Instance{Node: uint32(id + 1), CMInstance: uint32(firstCMInstance + id), ID: local.ID, Status: cmagent.StatusOnline}
		if err := local.Group.Admit(life, x); err != nil {
			return err
		}
	}
	socket := cmagent.SocketPath(s.gaussHome())
	agent, err := cmagent.Listen(cmagent.Config{Path: socket, Instances: locals})
	if err != nil {
		return err
	}
	s.workers.Go(func() {
		if err := agent.Serve(life); err != nil {
			fmt.Fprintln(s.Log, "ERROR: the agent of the temporary servers has failed:", err)
		}
	})
	if owner := s.Account.Owner; owner.Set {
		return os.Lchown(socket, owner.UID, owner.GID) // only its owner can connect
	}
	return nil
}

// Stop stops the server and its agent. A server that does not stop in time is killed, which leaves its shared memory behind.
func (s *Server) Stop() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if s.exited != nil && s.client().StopServer(ctx) == nil {
		select {
		case <-s.exited:
		case <-ctx.Done():
		}
	}
	s.cancel()
	s.workers.Wait()
}

// run runs a command of dsscmd that changes a volume group.
func (s *Server) run(ctx context.Context, args ...string) error {
	out, err := s.program(s.client().Path, args...).Run(ctx)
	if err != nil {
		return fmt.Errorf("dsscmd %s: %w: %.200s", strings.Join(args, " "), err, strings.Join(strings.Fields(string(out.Stdout)), " "))
	}
	return nil
}

// remove deletes the entries of a volume group that a function selects.
func (s *Server) remove(ctx context.Context, group string, selects func(name string) bool) error {
	entries, err := s.client().List(ctx, group)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		path := group + "/" + entry.Name
		switch {
		case entry.Name == ".recycle" || !selects(entry.Name):
		case entry.Type == dss.TypeDir:
			err = s.run(ctx, "rmdir", "-r", "-p", path)
		case entry.Type == dss.TypeLink:
			err = s.run(ctx, "unlink", "-p", path)
		default:
			err = s.run(ctx, "rm", "-p", path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Clear deletes everything in both volume groups, as gs_probackup requires. It begins with pg_control, so that
// an interrupted call leaves no database.
func (s *Server) Clear(ctx context.Context) error {
	if err := s.remove(ctx, s.Data, func(name string) bool { return name == "pg_control" }); err != nil {
		return err
	}
	for _, group := range slices.Compact([]string{s.Data, s.WAL}) {
		if err := s.remove(ctx, group, func(string) bool { return true }); err != nil {
			return err
		}
	}
	return nil
}

// Begin sets [State].Restoring, and removes the [State].Files that came with the backup.
func (s *Server) Begin(ctx context.Context) error {
	if err := s.run(ctx, "mkdir", "-p", s.Data, "-d", restoringMark); err != nil {
		return err
	}
	return s.remove(ctx, s.Data, func(name string) bool { return name == filesDir })
}

// Finish stores local text files as [State].Files, and then ends [State].Restoring. It pads them with newlines,
// because dsscmd copies only whole sectors.
func (s *Server) Finish(ctx context.Context, files ...string) error {
	if err := s.run(ctx, "mkdir", "-p", s.Data, "-d", filesDir); err != nil {
		return err
	}
	for _, file := range files {
		const sector = 512
		pad := func(text string) (string, error) { return text + strings.Repeat("\n", -len(text)&(sector-1)), nil }
		if err := atomicfile.Edit(file, pad); err != nil {
			return err
		}
		if err := s.Put(ctx, file, s.Data+"/"+filesDir+"/"+filepath.Base(file)); err != nil {
			return err
		}
	}
	return s.run(ctx, "rmdir", "-p", s.Data+"/"+restoringMark)
}

// Build replaces the database with a copy from the other cluster that the postgresql.conf of an instance names. It
// also replaces the other files of that instance, which must be the next to start.
func (s *Server) Build(ctx context.Context, dataDir string) error {
	build := s.program(filepath.Join(s.Programs, "gs_ctl"), "build", "-D", dataDir, "-b", "cross_cluster_full", "-q")
	build.Output = s.Log
	if _, err := build.Run(ctx); err != nil {
		return fmt.Errorf("gs_ctl build: %w; see %s", err, s.Log.Name())
	}
	return nil
}

// Put copies a local file to a new one in a volume group.
func (s *Server) Put(ctx context.Context, from, to string) error {
	return s.run(ctx, "cp", "-s", from, "-d", to)
}
