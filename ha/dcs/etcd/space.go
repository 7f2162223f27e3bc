// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
)

const (
	spaceTTL     = 2 * time.Second  // how long a result is reused
	sizeTTL      = 30 * time.Second // how long the size reported by an etcd member stays valid
	quotaTTL     = 15 * time.Second // a higher quota, which needs a restart of etcd, ends an alarm
	quotaTimeout = time.Second
)

var _ dcs.SpaceReporter = (*Store)(nil)

// spaceCache caches the database size and quota that etcd reported recently.
type spaceCache struct {
	turn chan struct{} // lock that is held during a space check; guards the other fields

	space   dcs.Space
	at      time.Time
	sizes   map[uint64]memberSize // database file size of each etcd member
	quota   int64                 // from the metrics endpoint
	quotaAt time.Time
	allAt   time.Time // when the status of all members was last requested
}

type memberSize struct {
	size, quota int64
	at          time.Time
}

// Space implements [dcs.SpaceReporter]. It reports the largest database among the
// etcd members that answered recently, because the whole etcd cluster rejects writes as soon as one
// member is full.
func (s *Store) Space(ctx context.Context) (dcs.Space, error) {
	c := &s.space
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return dcs.Space{}, &dcs.UnavailableError{Op: "space", Cause: ctx.Err()}
	}
	if time.Since(c.at) < spaceTTL {
		return c.space, nil
	}
	space, err := s.checkSpace(ctx)
	if errors.Is(err, dcs.ErrDenied) {
		space, err = s.checkAlarms(ctx)
	}
	if err != nil {
		if u := (*dcs.UnavailableError)(nil); errors.As(err, &u) {
			u.MayHave = false // a read changes nothing
		}
		return dcs.Space{}, err
	}
	c.space, c.at = space, time.Now()
	return space, nil
}

// checkSpace requests the status of the current etcd member, and occasionally that of all members.
func (s *Store) checkSpace(ctx context.Context) (space dcs.Space, err error) {
	c := &s.space
	maps.DeleteFunc(c.sizes, func(_ uint64, m memberSize) bool { return time.Since(m.at) > sizeTTL })
	var current *pb.StatusResponse
	err = s.unary(ctx, "space", regardless, func(ctx context.Context, opts ...grpc.CallOption) (err error) {
		current, err = pb.NewMaintenanceClient(s.conn).Status(ctx, &pb.StatusRequest{}, opts...)
		return err
	})
	if err != nil {
		return space, err
	}
	var all []*pb.StatusResponse
	if len(s.endpoints) > 1 && time.Since(c.allAt) > sizeTTL/3 {
		all, c.allAt = s.allStatuses(ctx), time.Now()
	}
	for _, resp := range append(all, current) {
		// Alarms are replicated, so every member reports all of them.
		space.Full = slices.ContainsFunc(resp.GetErrors(), func(text string) bool { return strings.Contains(text, pb.AlarmType_NOSPACE.String()) })
		c.sizes[resp.GetHeader().GetMemberId()] = memberSize{resp.GetDbSize(), resp.GetDbSizeQuota(), time.Now()}
	}
	for _, m := range c.sizes {
		if m.size >= space.Size {
			space.Size, space.Quota = m.size, m.quota
		}
	}
	if space.Quota == 0 { // etcd 3.4 and 3.5 publish the quota only as a metric
		if time.Since(c.quotaAt) > quotaTTL {
			c.quota, c.quotaAt = cmp.Or(s.quotaMetric(ctx), c.quota), time.Now()
		}
		space.Quota = c.quota
	}
	space.Quota = max(space.Quota, 0) // negative means unlimited
	return space, nil
}

// allStatuses returns the statuses of the etcd members that respond promptly. A shared client
// ignores the onEndpoint option, but still reaches the different members because it rotates through
// its endpoints.
func (s *Store) allStatuses(ctx context.Context) []*pb.StatusResponse {
	ctx, cancel := context.WithTimeout(ctx, quotaTimeout/2)
	defer cancel()
	all := make([]*pb.StatusResponse, len(s.endpoints))
	var requests sync.WaitGroup
	for i := range all {
		requests.Go(func() {
			all[i], _ = pb.NewMaintenanceClient(s.conn).Status(ctx, &pb.StatusRequest{}, onEndpoint{index: i}) // nil after an error
		})
	}
	requests.Wait()
	return slices.DeleteFunc(all, func(r *pb.StatusResponse) bool { return r == nil })
}

// checkAlarms queries etcd's alarms directly. It is needed for etcd releases in which only the root
// user may request a member's status.
func (s *Store) checkAlarms(ctx context.Context) (dcs.Space, error) {
	var resp *pb.AlarmResponse
	err := s.unary(ctx, "space", regardless, func(ctx context.Context, opts ...grpc.CallOption) (err error) {
		resp, err = pb.NewMaintenanceClient(s.conn).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET}, opts...)
		return err
	})
	full := slices.ContainsFunc(resp.GetAlarms(), func(a *pb.AlarmMember) bool { return a.GetAlarm() == pb.AlarmType_NOSPACE })
	return dcs.Space{Full: full}, err
}

// quotaMetric returns the quota of the first endpoint that publishes one, or 0.
func (s *Store) quotaMetric(ctx context.Context) int64 {
	var secure *tls.Config
	if s.tls != nil {
		secure = s.tls()
	}
	transport := &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}
	if s.dial != nil {
		transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return s.dial(ctx, address) }
	}
	client := &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithTimeout(ctx, quotaTimeout)
	defer cancel()
	quotas := make(chan int64, len(s.endpoints))
	for _, endpoint := range s.endpoints {
		switch {
		case strings.Contains(endpoint, "://"):
		case secure != nil:
			endpoint = "https://" + endpoint
		default:
			endpoint = "http://" + endpoint
		}
		requests.Go(func() { quotas <- fetchQuota(ctx, client, strings.TrimSuffix(endpoint, "/")+"/metrics") })
	}
	for range s.endpoints {
		if quota := <-quotas; quota != 0 {
			return quota
		}
	}
	return 0
}

func fetchQuota(ctx context.Context, client *http.Client, url string) int64 {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	const maxMetrics = 8 << 20
	for lines := bufio.NewScanner(io.LimitReader(resp.Body, maxMetrics)); lines.Scan(); {
		if text, ok := strings.CutPrefix(lines.Text(), "etcd_server_quota_backend_bytes "); ok {
			quota, _ := strconv.ParseFloat(text, 64) // 0 means unknown
			return int64(quota)
		}
	}
	return 0
}
