// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package endpoints

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

const (
	// tick is the interval at which the list of peers is read, and a failed write is repeated.
	tick = 500 * time.Millisecond
	// recheck is the interval at which the primary repairs slices that were changed or recreated.
	recheck = 5 * time.Second
	// warmUp is how long a new router may need to learn about the standbys.
	warmUp = time.Second
	// requestTimeout keeps a request to an unresponsive API server from delaying the next one.
	requestTimeout = 3 * time.Second
)

// MaxLag is how many bytes a standby in the read Service may be behind. It is well above the apparent lag after
// a switch of the WAL segment.
const MaxLag = 64 << 20

// Follower publishes the routes that the managers report.
type Follower struct {
	Slices            Slices
	Write, Read       string // the names of the EndpointSlices
	Name, PodIP, Node string // of this member's Pod
	LocalManager      string // host:port
	PeersFile         string
	PeersChanged      func([]podfs.Peer) error // may be nil
	Log               *slog.Logger

	peers   []byte
	pods    map[string]podfs.Peer // by their addresses
	router  *route.Router
	started time.Time // of the router
	written Route
	checked time.Time
	failure string
}

// Run follows the cluster until ctx is done.
func (f *Follower) Run(ctx context.Context) {
	changed := make(chan struct{}, 1)
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	defer f.closeRouter()
	for {
		if err := f.reload(changed); err != nil {
			f.report(err)
		}
		if f.router != nil {
			f.publish(ctx, f.router.Status())
		}
		select {
		case <-changed:
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

func (f *Follower) closeRouter() {
	if f.router != nil {
		f.router.Close()
	}
}

// reload replaces the router if the list of peers has changed.
func (f *Follower) reload(changed chan<- struct{}) error {
	text, err := os.ReadFile(f.PeersFile)
	if err != nil || bytes.Equal(text, f.peers) {
		return err
	}
	var peers []podfs.Peer
	if err := json.Unmarshal(text, &peers); err != nil {
		return fmt.Errorf("read %s: %w", f.PeersFile, err)
	}
	members := []route.Member{{Address: address(f.PodIP, podfs.DatabasePort), Manager: f.LocalManager}}
	pods := map[string]podfs.Peer{f.PodIP: {Name: f.Name, PodIP: f.PodIP, Node: f.Node}}
	for _, p := range peers {
		if p.Name != f.Name && p.PodIP != "" && p.PodIP != f.PodIP {
			pods[p.PodIP] = p
			members = append(members, route.Member{Address: address(p.PodIP, podfs.DatabasePort), Manager: address(p.ServiceIP, podfs.HTTPPort)})
		}
	}
	router, err := route.New(route.Config{Members: members, MaxLag: MaxLag, Changed: func(route.Status) {
		select {
		case changed <- struct{}{}:
		default:
		}
	}})
	if err != nil {
		return err
	}
	f.closeRouter()
	f.peers = text
	f.pods = pods
	f.router = router
	f.started = time.Now()
	if f.PeersChanged != nil {
		return f.PeersChanged(peers)
	}
	return nil
}

func (f *Follower) publish(ctx context.Context, status route.Status) {
	if status.Primary != address(f.PodIP, podfs.DatabasePort) {
		f.checked = time.Time{}
		return
	}
	want := routeOf(status)
	if time.Since(f.started) < warmUp && want.Term == f.written.Term {
		return
	}
	if want.equal(f.written) && time.Since(f.checked) < recheck {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	// Writes go first, because kube-proxy applies a second change only a second after the first.
	err := point(ctx, f.Slices, f.Write, want.Term, f.podsAt(want.Primary), f.takesWrites)
	if err == nil {
		err = point(ctx, f.Slices, f.Read, want.Term, f.podsAt(want.Readers...), f.takesWrites)
	}
	if err != nil {
		f.report(err)
		return
	}
	if !want.equal(f.written) {
		f.Log.Info("updated the Services", "term", want.Term, "writes", want.Primary, "reads", want.Readers)
	}
	f.written = want
	f.checked = time.Now()
	f.failure = ""
}

func (f *Follower) podsAt(addresses ...string) (pods []podfs.Peer) {
	for _, a := range addresses {
		pods = append(pods, f.pods[a])
	}
	return pods
}

// takesWrites asks the local manager. At most one member passes this check at any moment.
func (f *Follower) takesWrites(ctx context.Context) bool {
	return Passes(ctx, f.LocalManager, "/primary")
}

// Passes reports whether a manager passes a health check.
func Passes(ctx context.Context, manager, check string) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "http://"+manager+check, nil)
	if err != nil {
		return false
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// report logs a failure unless it repeats the last one.
func (f *Follower) report(err error) {
	if err.Error() != f.failure {
		f.failure = err.Error()
		f.Log.Warn("cannot update the Services; retrying", "error", err)
	}
}

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
