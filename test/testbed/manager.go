// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// managerVariable is the environment variable that makes the program run as the manager of one
// member. Each manager is a separate process, so that tests can kill or freeze it.
const managerVariable = "GAUSSKIT_TESTBED_MANAGER"

// stopWord is written to a manager's standard input to request a graceful shutdown. EOF without
// this word means that the testbed has died.
const stopWord = "stop"

// StopLimit is the timeout for a graceful shutdown of a manager and its server.
const StopLimit = 40 * time.Second

// IsManager reports whether this process must act as a manager instead of running its usual main
// function. If the process was started as a server's guard, IsManager runs the guard and never
// returns.
func IsManager() bool {
	guard.Helper()
	return os.Getenv(managerVariable) != ""
}

// ManagerMain runs the manager of one member and returns the exit status.
func ManagerMain(stdin io.Reader, stdout, stderr io.Writer) int {
	// The testbed handles Ctrl-C and a closed terminal, and then instructs its managers. The
	// signals are caught rather than ignored, because child processes would inherit an ignored
	// signal.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGHUP, syscall.SIGTERM, syscall.SIGPIPE)
	if err := manage(bufio.NewReader(stdin), stdout, stderr); err != nil {
		fmt.Fprintln(stderr, "manager:", err)
		return 1
	}
	return 0
}

// manage does what a typical manager program does: it creates an engine and a store, and calls
// ha.Start.
func manage(in *bufio.Reader, stdout, stderr io.Writer) error {
	var s spec
	line, err := in.ReadBytes('\n')
	if err != nil {
		return err
	}
	if err := json.Unmarshal(line, &s); err != nil {
		return err
	}
	log := newLogger(stderr)
	log.Info("manager starts", zap.Int("pid", os.Getpid()))
	engine, routed, err := s.open(log)
	if err != nil {
		return err
	}
	store, err := s.storeAccess.open(s.Cluster, s.Name)
	if err != nil {
		return errors.Join(err, engine.Close())
	}
	out := &reporter{encoder: json.NewEncoder(stdout)}
	cfg := ha.Config{
		Cluster: s.Cluster, Name: s.Name, Address: s.address(),
		Engine: routed, Store: store, Settings: s.Settings, Logger: log,
		Events: ha.Events{StateChanged: out.changed, Decided: logElections(log)},
	}
	dog, err := s.guard()
	switch {
	case s.Unguarded:
	case err == nil:
		defer dog.Close()
		cfg.Watchdog = dog
	case !errors.Is(err, guard.ErrUnsupported):
		return errors.Join(err, store.Close(), engine.Close())
	}
	var members net.Listener
	if s.Asks {
		if members, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			return errors.Join(err, store.Close(), engine.Close())
		}
		cfg.Pledges, cfg.ManagerAddress = httpapi.AskMembers(membersToken, nil), "http://"+members.Addr().String()
	}
	node, err := ha.Start(context.Background(), cfg)
	if err == nil {
		defer answer(node, members, log)()
		var watching sync.WaitGroup
		watched, unwatch := context.WithCancel(context.Background())
		watching.Go(func() { out.statuses(watched, node) })
		err = serve(in, s, node, engine)
		unwatch()
		watching.Wait()
	}
	return errors.Join(err, store.Close(), engine.Close())
}

// membersToken authenticates the managers to each other.
const membersToken = "managers-of-one-testbed"

// answer serves requests from the other managers until the returned function is called.
func answer(node *ha.Node, members net.Listener, log *zap.Logger) (end func()) {
	if members == nil {
		return func() {}
	}
	api, err := httpapi.New(httpapi.Config{Node: node, Clients: []httpapi.Client{{Name: "members", Token: membersToken, Member: true}}, Logger: log})
	if err != nil {
		log.Error("no answers to other managers", zap.Error(errors.Join(err, members.Close())))
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := api.Serve(ctx, members, nil); err != nil {
			log.Error("no more answers to other managers", zap.Error(err))
		}
	})
	return func() {
		cancel()
		serving.Wait()
		api.Close()
	}
}

// guard creates the guard for the member's server.
func (s spec) guard() (*guard.Guard, error) {
	return guard.New(guard.Config{Helper: guard.Helper(), DataDir: s.path(""), RunDir: s.path(".run")})
}

// serve runs the node until the testbed requests a stop or exits.
func serve(in *bufio.Reader, s spec, node *ha.Node, engine ha.Engine) error {
	word, _ := in.ReadString('\n') // an error means EOF
	if strings.TrimSpace(word) == stopWord {
		ctx, cancel := context.WithTimeout(context.Background(), StopLimit)
		defer cancel()
		return node.Close(ctx)
	}
	// The testbed died without cleaning up, so each member cleans up after itself.
	gone, cancel := context.WithCancel(context.Background())
	cancel()
	err := node.Close(gone)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err = errors.Join(err, engine.Stop(ctx, ha.StopKill))
	if !s.Keep {
		err = errors.Join(err, RemoveAll(s.Base))
	}
	return err
}

// report is a manager's status message: one line of JSON.
type report struct {
	Changed *ha.StateChange `json:"changed,omitempty"`
	Status  *ha.LocalStatus `json:"status,omitempty"`
}

// reporter writes reports.
type reporter struct {
	mu      sync.Mutex
	encoder *json.Encoder
}

func (r *reporter) write(line report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.encoder.Encode(line) // an error means that the testbed has exited
}

func (r *reporter) changed(c ha.StateChange) { r.write(report{Changed: &c}) }

// statuses reports the node's status until ctx is done or the node stops. It omits the fields that
// change continuously.
func (r *reporter) statuses(ctx context.Context, node *ha.Node) {
	var last ha.LocalStatus
	for s := range node.Watch(ctx) {
		s.LSN, s.LeaseFor = 0, 0
		if s != last {
			r.write(report{Status: &s})
		}
		last = s
	}
}

// logElections logs how each member was assessed in an election.
func logElections(log *zap.Logger) func(ha.Record) {
	return func(r ha.Record) {
		if e := r.Decision.Election; e != nil {
			text, err := json.Marshal(e)
			if err == nil {
				log.Info("election", zap.ByteString("record", text))
			}
		}
	}
}

func newLogger(out io.Writer) *zap.Logger {
	cfg := zap.NewDevelopmentEncoderConfig()
	return zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(cfg), zapcore.Lock(zapcore.AddSync(out)), zapcore.InfoLevel))
}
