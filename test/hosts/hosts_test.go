// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	etcdVariable = "GAUSSKIT_TEST_ETCD" // if set, the test binary runs as an etcd server with this JSON configuration
	patience     = 4 * time.Minute      // timeout for waits; a passing test never reaches it
	lookPause    = 50 * time.Millisecond
)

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

// host is a machine with etcd, a manager and its database server.
type host struct {
	*hostlab.Host
	name    string
	dir     string // directory for the manager's files
	file    string // the manager's configuration
	etcd    *exec.Cmd
	manager *exec.Cmd // nil while no manager is running
	log     string    // output of the manager and of servers that outlive it
}

// site consists of three hosts and the software that runs on them.
type site struct {
	*testing.T
	system system
	dir    string
	hosts  []*host
	began  time.Time
}

// system is the HA software that manages the database servers.
type system interface {
	// configure writes a host's configuration.
	configure(s *site, h *host) error
	// command returns the command that runs a host's manager in the foreground.
	command(s *site, h *host) *exec.Cmd
	// replace restarts a manager while the database keeps running.
	replace(s *site, h *host) error
	// switchOver makes another host the primary.
	switchOver(s *site, from *host) error
	// calm returns how long members may act on the old state after a change.
	calm() time.Duration
	// user returns the credentials of a user that may create the application's table.
	user() (name, password, database string)
}

// newHosts returns three hosts on which nothing runs yet, or nil if [hostlab.New] does.
func newHosts(t *testing.T, programs ...string) *site {
	t.Helper()
	longtest.Skip(t, "starts three hosts with real servers")
	bin := fixture.Postgres(t)
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			longtest.Missing(t, "%s: %v", program, err)
		}
	}
	lan := hostlab.New(t, 3)
	if lan == nil {
		return nil
	}
	t.Setenv("PATH", os.Getenv("PATH")+":"+bin.Dir)
	s := &site{T: t, dir: fixture.Dir(t), began: time.Now()}
	for i, h := range lan.Hosts {
		name := fmt.Sprintf("m%d", i+1)
		path := filepath.Join(s.dir, name)
		s.hosts = append(s.hosts, &host{Host: h, name: name, dir: path, file: path + ".yaml", log: path + ".log"})
	}
	return s
}

func newSite(t *testing.T, with system) *site {
	t.Helper()
	s := newHosts(t, "haproxy")
	if s == nil {
		return nil
	}
	s.system = with
	var addrs []string
	for _, h := range s.hosts {
		addrs = append(addrs, h.Addr)
	}
	for i, m := range s.hosts {
		text, err := json.Marshal(store{i, filepath.Join(s.dir, "etcd-"+m.name), addrs})
		must(t, err)
		m.etcd = m.Command(context.Background(), os.Args[0])
		m.etcd.Env = append(os.Environ(), etcdVariable+"="+string(text))
		t.Cleanup(func() {
			m.CutPower(t)
			_ = errors.Join(m.etcd.Wait(), m.wait()) // killed
			if t.Failed() {
				text, err := os.ReadFile(m.log)
				t.Logf("%s: %v\n%s", m.name, err, tail(string(text)))
			}
		})
		must(t, m.etcd.Start())
	}
	for _, h := range s.hosts {
		must(t, with.configure(s, h))
		must(t, s.start(h))
	}
	return s
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tail returns the end of a log.
func tail(text string) string {
	const most = 8000
	return text[max(0, len(text)-most):]
}

// start starts a host's manager.
func (s *site) start(h *host) error {
	log, err := os.OpenFile(h.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	h.manager = s.system.command(s, h)
	h.manager.Stdout, h.manager.Stderr = log, log
	return h.manager.Start()
}

// wait waits for a host's manager to exit.
func (h *host) wait() error {
	if h.manager == nil {
		return nil
	}
	err := h.manager.Wait()
	h.manager = nil
	return err
}

// end stops a host's manager with a signal.
func (h *host) end(how syscall.Signal) error {
	return errors.Join(h.manager.Process.Signal(how), h.wait())
}

// says reports whether a health check of a host's manager succeeds.
func (s *site) says(h *host, path string) bool {
	ctx, cancel := context.WithTimeout(s.Context(), time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+h.Addr+":8008"+path, nil)
	must(s, err)
	req.Close = true
	answer, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	_ = answer.Body.Close() // only the status code matters
	return answer.StatusCode == http.StatusOK
}

// primary returns the host that accepts writes, or nil.
func (s *site) primary() *host {
	for _, h := range s.hosts {
		if s.says(h, "/primary") {
			return h
		}
	}
	return nil
}

// whole waits until one host accepts writes and the others are its standbys, one of them
// synchronous.
func (s *site) whole() *host {
	s.Helper()
	for until := time.Now().Add(patience); ; <-time.After(lookPause) {
		replicas, synchronous := 0, 0
		for _, h := range s.hosts {
			if s.says(h, "/replica") {
				replicas++
			}
			if s.says(h, "/sync") {
				synchronous++
			}
		}
		if p := s.primary(); p != nil && replicas == len(s.hosts)-1 && synchronous > 0 {
			return p
		}
		if time.Now().After(until) {
			s.Fatalf("the cluster is not whole within %v: %d replicas, %d of them synchronous", patience, replicas, synchronous)
		}
	}
}

// balance starts HAProxy on the application's host and returns its address for writes.
func (s *site) balance() string {
	s.Helper()
	const address = "10.77.0.254:5000"
	text, err := manual("reference/http.md", "defaults\n")
	must(s, err)
	file := filepath.Join(s.dir, "haproxy.cfg")
	must(s, os.WriteFile(file, []byte(debian+strings.ReplaceAll(text, "bind *", "bind 10.77.0.254")), 0o600)) // the gausskit proxy uses the same ports on the loopback address
	s.background("haproxy", "-db", "-f", file)
	return address
}

// note logs an event that may explain a gap in writes, with the time since the site started.
func (s *site) note(format string, args ...any) {
	s.Logf("%7.2f s: "+format, append([]any{time.Since(s.began).Seconds()}, args...)...)
}

var (
	rounds = flag.Int("rounds", 1, "how often each thing is done")                                 // read-only
	away   = flag.Duration("away", 20*time.Second, "how long etcd is away, and hosts are cut off") // read-only
	which  = flag.String("system", "gausskit", "gausskit or patroni")                              // read-only
	only   = flag.String("faults", "", "only these, separated by commas")                          // read-only
)
