// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

const etcdVariable = "GAUSSKIT_TEST_ETCD" // if set, the test binary runs as an etcd server with this JSON configuration

func TestMain(m *testing.M) {
	text := os.Getenv(etcdVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	if err := serveStore(text); err != nil {
		fmt.Fprintln(os.Stderr, "etcd:", err)
		os.Exit(1)
	}
}

// store describes the etcd server of a host. It uses etcd's default timeouts.
type store struct {
	Host  int
	Dir   string
	Addrs []string // addresses of all hosts
}

func serveStore(text string) error {
	var s store
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return err
	}
	at := func(host, port int) url.URL {
		return url.URL{Scheme: "http", Host: fmt.Sprintf("%s:%d", s.Addrs[host], port)}
	}
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.ZapLoggerBuilder = fmt.Sprintf("e%d", s.Host+1), s.Dir, embed.NewZapLoggerBuilder(zap.NewNop())
	cfg.ListenClientUrls, cfg.ListenPeerUrls = []url.URL{at(s.Host, 2379)}, []url.URL{at(s.Host, 2380)}
	cfg.AdvertiseClientUrls, cfg.AdvertisePeerUrls = cfg.ListenClientUrls, cfg.ListenPeerUrls
	var all []string
	for i := range s.Addrs {
		peer := at(i, 2380)
		all = append(all, fmt.Sprintf("e%d=%s", i+1, peer.String()))
	}
	cfg.InitialCluster = strings.Join(all, ",")
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	return <-e.Err()
}

type host = fixture.Host

// lab consists of three hosts, the software that runs on them, and an application.
type lab struct {
	*fixture.Lab
	rootCert string // applications verify the servers with this file; "" without TLS
	system   system
	etcds    map[*host]*fixture.Process // empty with the embedded store
	app      *fixture.Writer            // see startWriter
	conn     *pgx.ConnConfig            // of app
	db       *untidy.Database           // see createUntidy

	updates int // calls of dirtyBuffers

	releases // see newUpgradeLab
}

// system is the HA software that manages the database servers.
type system interface {
	// install prepares the hosts for an external etcd.
	install(l *lab)
	// replace restarts a manager while the database keeps running.
	replace(l *lab, h *host)
	// switchOver makes another host the primary.
	switchOver(l *lab, from *host)
	// calm returns how long members may act on the old state after a change.
	calm() time.Duration
	// user returns the credentials of a user that may create the application's table.
	user() (name, password, database string)
}

// newHosts returns three hosts on which nothing runs yet, or nil if [fixture.NewNetwork] does.
func newHosts(t *testing.T, with system, programs ...string) *lab {
	t.Helper()
	return newHostsOf(t, 3, with, programs...)
}

func newHostsOf(t *testing.T, count int, with system, programs ...string) *lab {
	t.Helper()
	bin := fixture.Postgres(t)
	fixture.Programs(t, programs...)
	network := fixture.NewNetwork(t, count)
	if network == nil {
		return nil
	}
	t.Setenv("PATH", os.Getenv("PATH")+":"+bin.Dir)
	if !measures() {
		network.Backoff = 500 * time.Millisecond // each attempt starts a server process on every host
		network.Pause = 150 * time.Millisecond
	}
	return &lab{Lab: network, system: with, etcds: map[*host]*fixture.Process{}}
}

// measures reports whether the run prints figures for the manual. Other runs share the processors with more tests.
func measures() bool { return *rounds > 1 || *debianPackage != "" }

// pace returns a writer's pause between two rows. Only a measurement needs a fine resolution.
func pace(resolution time.Duration) time.Duration {
	if measures() {
		return resolution
	}
	return 50 * time.Millisecond
}

// startWithEtcd starts etcd and a manager on each host. Like newHosts, it may return nil.
func startWithEtcd(t *testing.T, with system) *lab {
	t.Helper()
	l := newHosts(t, with, "haproxy")
	if l == nil {
		return nil
	}
	for _, h := range l.Hosts {
		l.startEtcdOn(h, l.Hosts)
	}
	with.install(l)
	l.Start(l.Hosts...)
	return l
}

// startEtcdOn starts a host's server of an etcd cluster.
func (l *lab) startEtcdOn(h *host, cluster []*host) {
	config := store{Host: slices.Index(cluster, h), Dir: l.Path("etcd-" + h.Addr)}
	for _, peer := range cluster {
		config.Addrs = append(config.Addrs, peer.Addr)
	}
	text, err := json.Marshal(config)
	l.Must(err)
	cmd := h.Command(context.Background(), os.Args[0])
	cmd.Env = append(os.Environ(), etcdVariable+"="+string(text))
	l.etcds[h] = l.Spawn(cmd, h.Log+".etcd")
}

// says reports whether a health check of a host's manager succeeds.
func (l *lab) says(h *host, path string) bool {
	ctx, cancel := context.WithTimeout(l.Context(), time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+h.Addr+":8008"+path, nil)
	l.Must(err)
	req.Close = true
	answer, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	_ = answer.Body.Close() // only the status code matters
	return answer.StatusCode == http.StatusOK
}

// primary returns the host that accepts writes, or nil.
func (l *lab) primary() *host { return l.primaryAmong(l.Hosts) }

func (l *lab) primaryAmong(hosts []*host) *host {
	for _, h := range hosts {
		if l.says(h, "/primary") {
			return h
		}
	}
	return nil
}

// awaitFullRedundancy waits until one host accepts writes and the others are its standbys, one of them
// synchronous. It returns the primary.
func (l *lab) awaitFullRedundancy() *host {
	l.Helper()
	return l.wholeAmong(l.Hosts)
}

func (l *lab) wholeAmong(hosts []*host) (primary *host) {
	l.Helper()
	l.Await("a primary with its standbys", func() error {
		replicas, synchronous := 0, 0
		for _, h := range hosts {
			if l.says(h, "/replica") {
				replicas++
			}
			if l.says(h, "/sync") {
				synchronous++
			}
		}
		if primary = l.primaryAmong(hosts); primary == nil || replicas != len(hosts)-1 || synchronous == 0 {
			return fmt.Errorf("the primary is %v, with %d replicas, %d of them synchronous", primary, replicas, synchronous)
		}
		return nil
	})
	return primary
}

// balance starts HAProxy on the application's host and returns its address for writes. The string
// replacements in oldNew are applied to the manual's configuration.
func (l *lab) balance(oldNew ...string) string {
	l.Helper()
	const address = "10.77.0.254:5000"
	text := l.Replace(fixture.Example(l, "reference/http.md", "defaults\n"), oldNew...)
	file := l.Path("haproxy.cfg")
	l.WriteFile(file, debian+strings.ReplaceAll(text, "bind *", "bind 10.77.0.254"), 0o600) // the gausskit proxy uses the same ports on the loopback address
	l.background("haproxy", "-db", "-f", file)
	return address
}

var (
	rounds = flag.Int("rounds", 1, "how often each thing is done")                                 // read-only
	away   = flag.Duration("away", 20*time.Second, "how long etcd is away, and hosts are cut off") // read-only
	which  = flag.String("system", "gausskit", "gausskit or patroni")                              // read-only
	only   = flag.String("faults", "", "only these, separated by commas")                          // read-only
)
