// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package cmhosts_test

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/clib/libcm"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/cmstub"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// The test binary re-executes itself as an agent or as a program that uses the CM library.
const (
	envRole    = "GAUSSKIT_CMHOSTS_ROLE"
	envLibrary = "GAUSSKIT_LIBCMCLIENT"
)

func TestMain(m *testing.M) {
	role := map[string]func([]string) error{"agent": agentMain, "member": memberMain}[os.Getenv(envRole)]
	if role == nil {
		flag.Parse()
		if err := flag.Set("test.parallel", "8"); err != nil { // the tests spend most of their time waiting
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		os.Exit(run(m))
	}
	if err := role(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// shared holds the etcd server and the library that all tests use.
var shared struct {
	skip, library, dir string

	once sync.Once
	etcd *etcdtest.Server
	err  error // startup error
}

// server returns the shared etcd server, starting it on first use. Starting it in TestMain would
// cause a race: etcd reads os.Stderr during startup, and testing.M.Run changes that variable.
func server(t *testing.T) *etcdtest.Server {
	t.Helper()
	shared.once.Do(func() {
		shared.etcd, shared.err = etcdtest.Start(context.Background(), filepath.Join(shared.dir, "etcd"))
	})
	if shared.err != nil {
		t.Fatal(shared.err)
	}
	return shared.etcd
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "cmhosts")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	if shared.library = os.Getenv(envLibrary); shared.library == "" {
		shared.library, err = cmstub.Build(context.Background(), dir, strings.Fields(os.Getenv("GAUSSKIT_STUB_CFLAGS"))...)
	}
	if !clib.Enabled {
		err = clib.ErrNoCgo
	}
	if errors.Is(err, cc.ErrMissing) || errors.Is(err, clib.ErrNoCgo) {
		shared.skip = err.Error()
		return m.Run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	shared.dir = dir
	defer func() {
		if shared.etcd != nil {
			shared.etcd.Stop()
		}
	}()
	return m.Run()
}

// agentMain runs an agent for the DSS and DMS resources in $GAUSSHOME until standard input is
// closed. The arguments are the etcd endpoint, the key prefix and the instance ID.
func agentMain(args []string) error {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	store, err := etcd.Open(ctx, etcd.Config{Endpoints: args[:1], Prefix: args[1]})
	if err != nil {
		return err
	}
	defer store.Close()
	id, err := strconv.ParseUint(args[2], 10, 32)
	if err != nil {
		return err
	}
	cfg := cmagent.Config{Path: cmagent.SocketPath(os.Getenv("GAUSSHOME"))}
	for resource, offset := range map[string]uint32{cmagent.ResourceDSS: 0, cmagent.ResourceDMS: cmagent.DMSOffset} {
		g, err := cmagent.NewGroup(store, cluster, resource)
		if err != nil {
			return err
		}
		cfg.Instances = append(cfg.Instances, cmagent.Local{Group: g, ID: uint32(id) + offset})
	}
	agent, err := cmagent.Listen(cfg)
	if err != nil {
		return err
	}
	fmt.Println("serves")
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // wait for EOF or an error
		stop()
	}()
	return agent.Serve(ctx)
}

// memberMain runs a CM client that executes one command per input line. The resource name is
// args[1] and the instance ID is args[2].
func memberMain(args []string) error {
	signal.Ignore(syscall.SIGPIPE) // as gaussdb and dssserver do, because the library may write to a dead agent
	lib, err := libcm.Open(args[0])
	if err != nil {
		return err
	}
	id, err := strconv.ParseUint(args[2], 10, 32)
	if err != nil {
		return err
	}
	if code := lib.Init(uint32(id), args[1]); code != 0 {
		return fmt.Errorf("CmInit: %d", code)
	}
	fmt.Println("knows its agent")
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		fmt.Println(obey(lib, uint32(id), strings.Split(in.Text(), "\t")))
	}
	return in.Err()
}

// obey runs a command from member.ask on behalf of an instance.
func obey(lib *libcm.Library, me uint32, words []string) string {
	switch words[0] {
	case "stats":
		return lib.Stats()
	case "lock":
		return strconv.Itoa(lib.Lock(words[1]))
	case "unlock":
		return strconv.Itoa(lib.Unlock(words[1]))
	case "owner":
		id, code := lib.Owner(words[1])
		return fmt.Sprint(code, id)
	case "transfer":
		id, _ := strconv.Atoi(words[2]) // the parent test sends valid numbers
		return strconv.Itoa(lib.Transfer(words[1], uint32(id)))
	case "contend":
		times, _ := strconv.Atoi(words[3])
		if err := contend(lib, me, words[1], words[2], times); err != nil {
			return err.Error()
		}
		return "done"
	}
	return "what?"
}

// contend acquires and releases a CM lock repeatedly. To verify mutual exclusion, the holder also
// locks a file, which must never be locked already. A call that times out, as happens on a busy
// machine, may still have taken effect.
func contend(lib *libcm.Library, me uint32, lock, path string, times int) error {
	for times > 0 {
		if lib.Lock(lock) != int(cmagent.CodeDone) {
			if owner, code := lib.Owner(lock); code != int(cmagent.CodeDone) || owner != me {
				continue
			}
		}
		times--
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		if err := filelock.Try(f); err != nil {
			return errors.Join(errors.New("two have the lock"), err)
		}
		if err := f.Close(); err != nil {
			return err
		}
		code, unsure := cmagent.Code(lib.Unlock(lock)), false
		for code == cmagent.CodeTimeout || code == cmagent.CodeConnection {
			code, unsure = cmagent.Code(lib.Unlock(lock)), true
		}
		if code != cmagent.CodeDone && !(unsure && code == cmagent.CodeCannot) {
			return fmt.Errorf("the holder cannot unlock: %v", code)
		}
	}
	return nil
}
