// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// TestHealthChecks runs every load balancer check against a primary and a standby.
func TestHealthChecks(t *testing.T) {
	const yes, no, bad = http.StatusOK, http.StatusServiceUnavailable, http.StatusBadRequest
	inLab(t, 3, func(c *httpapi.Config) { c.Tags = map[string]string{"site": "a"} }, func(l *lab) {
		primary, standby := l.status().Primary, l.standby()
		for _, c := range []struct {
			path             string
			primary, standby int
		}{
			{"/", yes, no}, {"/primary", yes, no}, {"/master", yes, no}, {"/read-write", yes, no}, {"/leader", yes, no},
			{"/standby-leader", no, no}, {"/standby_leader", no, no},
			{"/replica", no, yes}, {"/read-only", yes, yes},
			{"/sync", no, yes}, {"/synchronous", no, yes}, {"/quorum", no, yes}, {"/async", no, no}, {"/asynchronous", no, no},
			{"/read-only-sync", yes, yes}, {"/read-only-synchronous", yes, yes}, {"/read-only-quorum", yes, yes},
			{"/health", yes, yes}, {"/liveness", yes, yes}, {"/readiness", yes, yes},
			{"/replica?lag=10MB", no, yes}, {"/replica?lag=1048576", no, yes}, {"/replica?lag=0", no, yes}, {"/replica?lag=much", bad, bad},
			{"/replica?replication_state=streaming", no, yes}, {"/replica?replication_state=in+archive+recovery", no, no},
			{"/replica?tag_site=a", no, yes}, {"/replica?tag_site=b", no, no}, {"/replica?tag_zone=a", no, no},
			{"/primary?tag_site=b", yes, no}, {"/replica?lagg=10MB", bad, bad},
			{"/replica?lag=1TB", no, yes}, {"/replica?lag=1.5GB", no, yes}, {"/replica?lag=-1.5GB", bad, bad}, {"/replica?lag=1e30", bad, bad}, {"/replica?lag=NaN", bad, bad},
			{"/primary/", yes, no}, {"/replica/?lag=10MB", no, yes}, {"/replica?lag=1MB;mode=write", bad, bad}, {"*", yes, no},
			{"/readiness?lag=1kB&mode=write", yes, yes}, {"/readiness?mode=fast", bad, bad},
		} {
			for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodOptions} {
				if got := l.ask(primary, "", method, c.path, "", nil); got != c.primary {
					l.Errorf("%s %s of the primary: %d, want %d", method, c.path, got, c.primary)
				}
				if got := l.ask(standby, "", method, c.path, "", nil); got != c.standby {
					l.Errorf("%s %s of a standby: %d, want %d", method, c.path, got, c.standby)
				}
			}
		}
		var h httpapi.HealthAnswer
		if l.ask(standby, "", http.MethodGet, "/primary", "", &h); h.OK || h.Why != "does not accept writes" || h.Member != standby {
			l.Errorf("GET /primary on standby %s = %+v, want not OK because it does not accept writes", standby, h)
		}
	})
}

func TestStalledStandbyServesNoReads(t *testing.T) {
	inLab(t, 3, func(*httpapi.Config) {}, func(l *lab) {
		standby := l.standby()
		l.nodes[standby].Warn(ha.AlarmNotStreaming, "receives no WAL")
		l.eventually("the warning", func() bool { return !l.nodes[standby].Status().Streaming })
		for path, want := range map[string]int{"/replica": 503, "/read-only": 503, "/sync": 503, "/async": 503, "/readiness": 503, "/liveness": 200} {
			if got := l.ask(standby, "", http.MethodGet, path, "", nil); got != want {
				l.Errorf("GET %s of a stalled standby: %d, want %d", path, got, want)
			}
		}
	})
}

// TestOnePrimaryAtATime polls all members continuously during a switchover and during the loss of
// the old primary.
func TestOnePrimaryAtATime(t *testing.T) {
	inLab(t, 3, nil, func(l *lab) {
		ask := func() (yes []ha.MemberID) {
			for name := range l.apis {
				if l.ask(name, "", http.MethodGet, "/primary", "", nil) == http.StatusOK {
					yes = append(yes, name)
				}
			}
			if len(yes) > 1 {
				l.Fatalf("%v say yes", yes)
			}
			return yes
		}
		old := ask()
		for _, disturb := range []func(){
			func() {
				if _, err := l.admin.Switchover(l.Context(), ""); err != nil {
					l.Error(err)
				}
			},
			func() { l.servers.Server(ask()[0]).Freeze() },
		} {
			done := make(chan struct{})
			go func() { defer close(done); disturb() }()
			asked := 0
			for ; ; asked++ {
				if yes := ask(); len(yes) == 1 && yes[0] != old[0] {
					old = yes
					break
				}
				if asked > 60000 {
					l.Fatalf("no member took over from %v", old)
				}
				<-time.After(time.Millisecond)
			}
			<-done
		}
	})
}
