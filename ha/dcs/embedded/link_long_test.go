// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package embedded_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var longestCut = flag.Duration("cut", 30*time.Second, "the longest failure of the link") // read-only

// hostVariable has the JSON of a [linkHost], and makes the test's program run that host.
const hostVariable = "GAUSSKIT_TEST_LINK_HOST"

// linkHost is a host with a store node and its client, or one with only clients if Config.Name is empty. Each client
// appends the time of each success to a file in Dir.
type linkHost struct {
	Config control.Config
	Dir    string
}

// TestRepairedLinkRestoresTheStore drops packets while the interfaces stay up. TCP then doubles its pauses, so a connection
// that outlived the cut would stay silent for about as long again.
func TestRepairedLinkRestoresTheStore(t *testing.T) {
	if text := os.Getenv(hostVariable); text != "" {
		var h linkHost
		testkit.Must(t, json.Unmarshal([]byte(text), &h))
		h.run(t)
		return
	}
	longtest.Timed(t)
	for _, nodes := range []int{2, 3, 5} {
		t.Run(strconv.Itoa(nodes), func(t *testing.T) {
			lan := hostlab.New(t, nodes+1)
			if lan == nil {
				return
			}
			clients := startLinkHosts(t, lan.Hosts)
			awaitClients(t, clients, time.Now())
			cut := func(what string, lasts time.Duration, repair func()) {
				began := time.Now()
				wait.For(t.Context(), lasts)
				if _, worked := firstSuccess(clients[0], began.Add(time.Second)); worked {
					t.Fatalf("%s: a write on m1 succeeded, want its host cut off", what)
				}
				repair()
				const bound = 3 * time.Second
				slowest, delays := awaitClients(t, clients, time.Now())
				t.Logf("%d nodes, %s for %v:%s", nodes, what, lasts, delays)
				if slowest > bound {
					t.Errorf("the last client worked %v after the repair, want at most %v", slowest, bound)
				}
			}
			cut("no switch", *longestCut, lan.DropAll(t, lan.Hosts...))
			cut("m1 cut off", *longestCut/2, dropPackets(t, lan.Hosts[0], lan.Hosts[1:]))
			cut("no switch", 7*time.Second, lan.DropAll(t, lan.Hosts...))
			cut("no switch", 2*time.Second, lan.DropAll(t, lan.Hosts...))
		})
	}
}

// dropPackets cuts a host off as a firewall does, so that not even the resolution of addresses fails.
func dropPackets(t *testing.T, h *hostlab.Host, others []*hostlab.Host) (restore func()) {
	var restores []func()
	for _, other := range others {
		restores = append(restores, h.DropTo(t, other), other.DropTo(t, h))
	}
	return func() {
		for _, restore := range restores {
			restore()
		}
	}
}

// startLinkHosts runs a node on each host but the last, and returns the files of all clients.
func startLinkHosts(t *testing.T, hosts []*hostlab.Host) (clients []string) {
	dir := t.TempDir()
	cfg := control.Config{Cluster: "orders", Secret: "a secret of the test"}
	for i, h := range hosts[:len(hosts)-1] {
		cfg.Peers = append(cfg.Peers, control.Peer{Name: fmt.Sprint("m", i+1), Host: h.Addr, Port: 2379})
		clients = append(clients, filepath.Join(dir, cfg.Peers[i].Name))
	}
	for i, h := range hosts {
		own := linkHost{Config: cfg, Dir: dir}
		if i < len(cfg.Peers) {
			own.Config.Name, own.Config.Dir = cfg.Peers[i].Name, clients[i]+".store"
		}
		text, err := json.Marshal(own)
		testkit.Must(t, err)
		cmd := h.Command(context.Background(), os.Args[0], "-test.run=^TestRepairedLinkRestoresTheStore$")
		cmd.Env, cmd.Stdout, cmd.Stderr = []string{hostVariable + "=" + string(text)}, t.Output(), t.Output()
		testkit.Must(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill() // first, so that it does not restart the node
			h.Signal(t, syscall.SIGKILL, nil)
			_ = cmd.Wait() // it reports the signal
		})
	}
	return append(clients, filepath.Join(dir, "remote"), filepath.Join(dir, "endpoints"), filepath.Join(dir, "status"))
}

// awaitClients waits for each client's first success after a time.
func awaitClients(t *testing.T, clients []string, since time.Time) (slowest time.Duration, delays string) {
	t.Helper()
	for _, path := range clients {
		var delay time.Duration
		worked := false
		if testkit.Retry(patience, 100*time.Millisecond, testkit.Check(func() bool { delay, worked = firstSuccess(path, since); return worked })) != nil {
			t.Fatalf("timed out waiting for the client %s", filepath.Base(path))
		}
		slowest = max(slowest, delay)
		delays += fmt.Sprintf(" %s %.1f s", filepath.Base(path), delay.Seconds())
	}
	return slowest, delays
}

func firstSuccess(client string, since time.Time) (delay time.Duration, found bool) {
	text, _ := os.ReadFile(client) // it may not exist yet
	for line := range strings.Lines(string(text)) {
		if at, err := time.Parse(time.RFC3339Nano+"\n", line); err == nil && at.After(since) {
			return at.Sub(since), true
		}
	}
	return 0, false
}

func (h linkHost) run(t *testing.T) {
	h.Config.Secret = "a secret of the test"
	client, err := control.NewClient(h.Config)
	testkit.Must(t, err)
	if h.Config.Name != "" {
		_, err := embedded.Helper().Launch(t.Context(), h.Config, nil)
		testkit.Must(t, err)
		h.writeAndWatch(t, h.Config.Name, client.StoreConfig())
		return
	}
	var external etcd.Config // as for an etcd that is not embedded
	external.TLS, err = h.Config.TLS()
	testkit.Must(t, err)
	for _, p := range h.Config.Peers {
		external.Endpoints = append(external.Endpoints, p.ClientAddress())
	}
	var clients sync.WaitGroup
	defer clients.Wait()
	clients.Go(func() { h.writeAndWatch(t, "remote", client.StoreConfig()) })
	clients.Go(func() { h.writeAndWatch(t, "endpoints", external) })
	for wait.For(t.Context(), 200*time.Millisecond) {
		if r := client.Inspect(t.Context()); r.Healthy == len(h.Config.Peers) {
			h.succeeded(t, "status")
		}
	}
}

// writeAndWatch succeeds whenever the client's watch has delivered one of its writes.
func (h linkHost) writeAndWatch(t *testing.T, name string, cfg etcd.Config) {
	store, err := etcd.Dial(cfg)
	testkit.Must(t, err)
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		for wait.For(t.Context(), 200*time.Millisecond) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, _ = store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: name + "/time", Value: []byte(time.Now().String())}}}) // the watch tells
			cancel()
		}
	})
	last := ""
	for update := range store.Watch(t.Context(), name+"/") {
		if entries := update.Snapshot.Entries; len(entries) == 1 && string(entries[0].Value) != last {
			last = string(entries[0].Value)
			h.succeeded(t, name)
		}
	}
}

func (h linkHost) succeeded(t *testing.T, client string) {
	f, err := os.OpenFile(filepath.Join(h.Dir, client), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	testkit.Must(t, err)
	_, err = fmt.Fprintln(f, time.Now().Format(time.RFC3339Nano))
	testkit.Must(t, err, f.Close())
}
