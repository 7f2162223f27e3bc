// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	etcdAddress = "10.77.0.254:2379" // the test's own address in the hosts' network
	etcdQuota   = 8 << 20
)

// externalStore is the etcd server of one cluster.
type externalStore struct{ *etcdtest.Server }

func storeBatches() []batch {
	small, stopped := new(externalStore), new(externalStore)
	synchronous := new(externalStore).pair().withKeys(func(*cluster, *host) string { return "settings: {durability: {k: 1, degrade: 1s}}" })
	return []batch{
		on(small.pair(), mishap{"store-nearly-full", small.fill(82)}).
			then(mishap{"store-full", small.fill(200)}).
			then(mishap{"duplicate-name", startSecondManager}).
			then(mishap{"password-pending", changePasswordWithoutRoom}),
		on(stopped.pair(), mishap{"fail-safe-active", stopped.stop}).
			then(mishap{"fail-safe-unavailable", listenOnLoopback}),
		on(synchronous, mishap{"durability-lowered", forgetCluster}).
			then(mishap{"database-replaced", startEmptyHostOnEmptyStore}).replacing(),
	}
}

// pair returns the kind of two members that use this store.
func (s *externalStore) pair() kind {
	return kind{"external", 2, func(c *cluster) {
		fixture.Programs(c, "etcdctl")
		var err error
		s.Server, err = etcdtest.Start(c.Context(), c.Path("etcd"), func(cfg *embed.Config) {
			cfg.ListenClientUrls = []url.URL{{Scheme: "http", Host: etcdAddress}}
			cfg.AdvertiseClientUrls = cfg.ListenClientUrls
			cfg.QuotaBackendBytes, cfg.BackendBatchLimit = etcdQuota, 1 // the size then grows in small steps
		})
		c.Must(err)
		c.Cleanup(s.Stop)
		c.initialize(c.hosts, "--etcd", etcdAddress)
	}}
}

func (c *cluster) etcdctl(args ...string) string {
	return c.MustRun(exec.Command("etcdctl", append([]string{"--endpoints", etcdAddress}, args...)...))
}

// fill lets another client overwrite a key until the store has reached a percentage of its quota, or is full.
func (s *externalStore) fill(percent int64) func(*cluster) func() {
	return func(c *cluster) func() {
		client, err := s.Client(nil)
		c.Must(err)
		defer client.Close()
		for size := int64(0); size < etcdQuota*percent/100; {
			_, err := client.Put(c.Context(), "other", strings.Repeat("x", 32<<10))
			if errors.Is(err, rpctypes.ErrNoSpace) {
				break
			}
			c.Must(err)
			status, err := client.Status(c.Context(), etcdAddress)
			c.Must(err)
			size = status.DbSize
		}
		return func() {
			revision := regexp.MustCompile(`"Revision" : (\d+)`).FindStringSubmatch(c.etcdctl("endpoint", "status", "-w", "fields"))[1]
			c.etcdctl("compact", "--physical", revision)
			c.etcdctl("defrag", "--cluster")
			c.etcdctl("alarm", "disarm")
		}
	}
}

// startSecondManager uses a copy of a member's file in which only the name was not changed.
func startSecondManager(c *cluster) func() {
	h, file := c.standbys()[0], c.Path("second.yaml")
	keys := fmt.Sprintf("{address: '%[1]s:5433', dataDir: %[2]s/second, http: {listen: '%[1]s:8009'}}", h.Addr, h.Dir)
	c.WriteFile(file, c.merge(c.ReadFile(h.File), keys), 0o644)
	second := c.Spawn(h.Command(c.Context(), c.Program, "member", "-c", file), c.Path("second.log"))
	return func() { c.Must(second.Process.Signal(syscall.SIGTERM)) }
}

// changePasswordWithoutRoom changes the replication password while a member cannot save it.
func changePasswordWithoutRoom(c *cluster) func() {
	undo := c.protect(c.primary().Data + ".run/passwords.json")
	c.WriteFile(c.Path("secrets/replication-password"), "another password of the drill\n", 0o600)
	for _, h := range c.hosts {
		c.reload(h)
	}
	return undo
}

func (s *externalStore) stop(c *cluster) func() {
	c.run(c.primary(), "edit-config", "--yes", "--set", "failSafe=true")
	c.Until("the successors for fail-safe mode", func() bool { return c.status().Reign.FailSafe != nil })
	s.Stop()
	c.addDefect("fail-safe-active", func() { c.Must(s.Restart(c.Context())) })
	c.followAtOnce("fail-safe-active", c.fromManager(c.primary()))
	return nil
}

// listenOnLoopback follows a mishap that has turned fail-safe mode on.
func listenOnLoopback(c *cluster) func() {
	return c.configure("http: {listen: '127.0.0.1:8009'}", c.standbys()[0])
}

// stopPair stops both managers, the primary's last.
func (c *cluster) stopPair() (primary, standby *host) {
	primary, standby = c.primary(), c.standbys()[0]
	c.Stop(syscall.SIGTERM, standby.Host)
	c.Stop(syscall.SIGTERM, primary.Host)
	return primary, standby
}

// forgetCluster creates the records again from member files without synchronous replication.
func forgetCluster(c *cluster) func() {
	primary, standby := c.stopPair()
	c.run(primary, "forget", "orders", "--yes")
	undo := c.changeFiles("settings: {durability: {k: 0, degrade: 0s}}", c.hosts, func(*host) {})
	c.start(primary)
	c.awaitCommit()
	c.start(standby)
	c.awaitCopies()
	return undo
}

// reinstall deletes all files of a stopped member.
func (c *cluster) reinstall(h *host) {
	for _, suffix := range []string{"", ".run", ".store"} {
		c.Must(os.RemoveAll(h.Data + suffix))
	}
}

func startEmptyHostOnEmptyStore(c *cluster) func() {
	primary, standby := c.stopPair()
	c.etcdctl("del", "--prefix", "/gausskit")
	c.reinstall(standby)
	c.start(standby)
	c.Until("a new, empty database", func() bool { return c.fromCommand().Writable })
	c.start(primary)
	c.given("keep the database of "+primary.Name, "no other remedy helps") // the store is then refilled, and the other member has no data
	c.addDefect("database-replaced", func() { c.Stop(syscall.SIGTERM, primary.Host, standby.Host) })
	c.followAtOnce("database-replaced", c.fromCommand)
	return nil
}
