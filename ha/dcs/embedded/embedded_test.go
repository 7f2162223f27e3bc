// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMain(m *testing.M) {
	embedded.Helper()
	os.Exit(m.Run())
}

// patience is a generous timeout that only a failing test reaches.
const patience = 2 * time.Minute

// cluster is a store of real processes on loopback.
type cluster struct {
	*testing.T
	configs   []control.Config
	processes []control.Process
	client    *control.Client
}

// newCluster configures n nodes without starting them.
func newCluster(t *testing.T, n int) *cluster {
	ports, err := freeport.Take(n, 1, 2)
	testkit.Must(t, err)
	cfg := control.Config{Cluster: "orders", Secret: "a secret of the test"}
	for i, port := range ports {
		cfg.Peers = append(cfg.Peers, control.Peer{Name: fmt.Sprint("m", i+1), Host: "127.0.0.1", Port: port})
	}
	c := &cluster{T: t, processes: make([]control.Process, n)}
	c.client, err = control.NewClient(cfg)
	testkit.Must(t, err)
	dir := t.TempDir()
	for _, p := range cfg.Peers {
		cfg.Name, cfg.Dir = p.Name, filepath.Join(dir, p.Name)
		c.configs = append(c.configs, cfg)
	}
	t.Cleanup(func() {
		for i, cfg := range c.configs {
			c.kill(i)
			if log, err := os.ReadFile(filepath.Join(cfg.Dir, "store.log")); err == nil && t.Failed() {
				t.Logf("%s:\n%s", cfg.Name, log[max(0, len(log)-6000):])
			}
		}
	})
	return c
}

func (c *cluster) start(nodes ...int) {
	c.Helper()
	for _, i := range nodes {
		var err error
		c.processes[i], err = embedded.Helper().Launch(c.Context(), c.configs[i], nil)
		testkit.Must(c, err)
	}
}

func (c *cluster) pid(i int) int {
	pid, err := embedded.ProcessID(c.configs[i].Dir)
	testkit.Must(c, err)
	return pid
}

func (c *cluster) kill(nodes ...int) {
	for _, i := range nodes {
		if c.processes[i] == nil {
			continue
		}
		c.processes[i].Detach()
		if pid := c.pid(i); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
		testkit.Must(c, c.processes[i].Stop(context.Background()))
	}
}

func (c *cluster) await(what string, holds func(r *control.Report) bool) *control.Report {
	c.Helper()
	var r control.Report
	if testkit.Retry(patience, 100*time.Millisecond, testkit.Check(func() bool { r = c.client.Inspect(c.Context()); return holds(&r) })) != nil {
		c.Fatalf("timed out waiting for: %s\n%+v", what, r)
	}
	return &r
}

func (c *cluster) healthy(members int) *control.Report {
	c.Helper()
	return c.await("a healthy store", func(r *control.Report) bool {
		return len(r.Problems) == 0 && len(r.Members) == members && r.Healthy == min(members, control.MaxVoters)
	})
}

// open returns a store that prefers the given local node.
func (c *cluster) open(t testing.TB, local, prefix string) *etcd.Store {
	cfg := c.configs[0]
	cfg.Name = local
	client, err := control.NewClient(cfg)
	testkit.Must(t, err)
	settings := client.StoreConfig()
	settings.Prefix = prefix
	store, err := etcd.Dial(settings)
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, store.Close()) })
	return store
}

// retry repeats a request that an election may interrupt.
func (c *cluster) retry(request func(context.Context) error) {
	c.Helper()
	err := testkit.Retry(patience, 100*time.Millisecond, func() error {
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
		defer cancel()
		return request(ctx)
	})
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) putIn(store dcs.Store, key string) (revision dcs.Revision) {
	c.Helper()
	c.retry(func(ctx context.Context) (err error) {
		revision, err = store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte("v")}}})
		return err
	})
	return revision
}

func (c *cluster) put(key string) dcs.Revision { return c.putIn(c.open(c, "", ""), key) }

// wantKeys checks the keys that the given local node serves, and returns the revision.
func (c *cluster) wantKeys(local string, want ...string) dcs.Revision {
	c.Helper()
	var snapshot dcs.Snapshot
	store := c.open(c, local, "")
	c.retry(func(ctx context.Context) (err error) {
		snapshot, err = store.Load(ctx, "")
		return err
	})
	if !slices.EqualFunc(snapshot.Entries, want, func(e dcs.Entry, key string) bool { return e.Key == key }) {
		c.Fatalf("the store holds %v, want %v", snapshot.Entries, want)
	}
	return snapshot.Revision
}

func TestNodeOutlivesItsManager(t *testing.T) {
	c := newCluster(t, 1)
	c.start(0)
	c.put("k")
	pid := c.pid(0)
	c.processes[0].Detach()
	c.start(0)
	if status := c.processes[0].Status(); c.pid(0) != pid || !status.HasData {
		t.Errorf("process %d replaced %d, and reports %+v", c.pid(0), pid, status)
	}
	testkit.Must(t, c.processes[0].Stop(t.Context()))
	if c.pid(0) != 0 {
		t.Error("the only node runs after Stop")
	}
}

func TestEveryPortNeedsACertificateOfTheStore(t *testing.T) {
	c := newCluster(t, 1)
	c.start(0)
	c.healthy(1)
	own, stranger := c.configs[0], c.configs[0]
	stranger.Secret = "the secret of another store"
	valid, err := own.TLS()
	testkit.Must(t, err)
	foreign, err := stranger.TLS()
	testkit.Must(t, err)
	foreign.RootCAs = valid.RootCAs
	answers := func(url string, config *tls.Config) bool {
		transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: transport, Timeout: patience}).Get(url)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}
	p := own.Peers[0]
	for _, url := range []string{p.ClientAddress() + "/version", p.RaftAddress() + "/version", p.ControlAddress() + control.PathStatus} {
		if !answers("https://"+url, valid) {
			t.Errorf("%s rejects the store's certificate", url)
		}
		if answers("http://"+url, nil) || answers("https://"+url, &tls.Config{RootCAs: valid.RootCAs}) || answers("https://"+url, foreign) {
			t.Errorf("%s answers without the store's certificate", url)
		}
	}
	client, err := control.NewClient(stranger)
	testkit.Must(t, err)
	if status := client.Status(t.Context(), p); !strings.Contains(status.Problem, "different secret") {
		t.Errorf("with a wrong secret: %+v; want the text \"different secret\"", status)
	}
}

func TestLaunchReportsABusyPort(t *testing.T) {
	c := newCluster(t, 1)
	l, err := net.Listen("tcp", c.configs[0].Peers[0].RaftAddress())
	testkit.Must(t, err)
	defer l.Close()
	if _, err := embedded.Helper().Launch(t.Context(), c.configs[0], nil); err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Errorf("Launch: %v; want an error with \"address already in use\"", err)
	}
}
