// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestMembersReportBothClusters runs two clusters, each with its own etcd. Their members must
// report the state of both clusters, the data that a failover would lose, and a missed recovery
// point objective (RPO). Finally, the standby cluster is stopped and started.
func TestMembersReportBothClusters(t *testing.T) {
	fixture.EachEngine(t, func(t *testing.T, e fixture.Engine) *fixture.Lab {
		l := fixture.NewLab(t)
		l.Engine = e
		return l
	}, reportBothClusters)
}

func reportBothClusters(s *fixture.Lab) {
	t := s.T
	ports, err := freeport.Take(4, 1, 2, 4, 5)
	s.Must(err)
	names := [2]string{"north", "south"}
	var stores [2]member.Store
	for i, name := range names {
		stores[i] = member.Store{Endpoints: s.StartEtcd(name+"-etcd", "").Endpoints()}
	}
	var listen [2]string
	var standby member.Config
	for i, name := range names {
		listen[i] = fmt.Sprint("127.0.0.1:", ports[i+2])
		cfg := member.Config{
			Cluster: name, Name: "m1", Address: fmt.Sprint("127.0.0.1:", ports[i]), DataDir: s.Path(name), Store: stores[i],
			Replication: member.Replication{Password: member.ClearSecret("Between_members1")},
			Server:      member.Server{Parameters: map[string]string{"shared_buffers": "16MB", "fsync": "off"}},
			HTTP:        member.HTTP{Listen: listen[i], OpenRead: true},
			Partner:     &member.Partner{Cluster: names[1-i], Store: &stores[1-i], RPO: ha.Duration(time.Millisecond)}, // below the measurement resolution
			Log:         member.Log{File: s.Path(name + ".log")},
		}
		if s.IsOpenGauss() {
			cfg.Engine, cfg.Server.Programs = member.OpenGauss, fixture.GaussHome(t)
			cfg.Server.Parameters["shared_buffers"] = "64MB"
			cfg.Replication.OtherCluster = []string{fmt.Sprint("127.0.0.1:", ports[1-i])}
		}
		if i == 1 {
			cfg.StandbyOf = &ha.Source{Cluster: names[0], Addresses: []string{fmt.Sprint("127.0.0.1:", ports[0])}}
			standby = cfg
		}
		m, err := member.Start(t.Context(), cfg)
		s.Must(err)
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), s.Timeout)
			defer cancel()
			if err := m.Close(ctx); err != nil {
				t.Errorf("cannot close %s: %v", name, err)
			}
		})
	}
	s.Pause = 100 * time.Millisecond // more than 50 requests per second are rejected
	ctx, cancel := context.WithTimeout(t.Context(), s.Timeout)
	defer cancel()
	for i := range names {
		var sites httpapi.Sites
		s.Await("the missed RPO on "+names[i], func() error {
			sites = httpapi.Sites{}
			_ = json.Unmarshal([]byte(get(ctx, listen[i], "/api/v1/sites")), &sites) // the data may not be available yet
			metrics := get(ctx, listen[i], "/metrics")
			if !strings.Contains(strings.Join(sites.Alarms, "\n"), "RPO is 0 B") || !strings.Contains(metrics, "\ngausskit_sites_rpo_bytes 0\n") {
				return fmt.Errorf("it reports %+v and\n%s", sites, metrics)
			}
			return nil
		})
		if sites.Primary != "north" || sites.Standby != "south" || len(sites.Remedies) != len(sites.Alarms) || sites.Remedies[0] == "" {
			t.Errorf("sites on %s = %+v, want primary north, standby south and a remedy for each alarm", names[i], sites)
		}
	}
	stopAndStartStandby(ctx, s, &standby)
}

func stopAndStartStandby(ctx context.Context, s *fixture.Lab, cfg *member.Config) {
	store, err := member.OpenStore(cfg, nil)
	s.Must(err)
	defer store.Close()
	admin := ha.NewAdmin(store, cfg.Cluster, "test")
	for _, kind := range []ha.OrderKind{ha.OrderStop, ha.OrderStart} {
		plan, err := admin.Plan(ctx, ha.Order{Kind: kind})
		s.Must(err)
		_, err = admin.Apply(ctx, plan)
		s.Must(err)
		if _, err := os.Stat(cfg.DataDir + "/postmaster.pid"); (err == nil) != (kind == ha.OrderStart) {
			s.Errorf("after the %s, the server's lock file gives %v; want it only after the start", kind, err)
		}
	}
	s.AwaitStatus(admin, "replication", func(status ha.ClusterStatus) bool { return status.Source.Streams && status.Pause == nil })
}

// get returns the body of a member's response, or "" on failure.
func get(ctx context.Context, at, path string) string {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+at+path, nil)
	if err != nil {
		return ""
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body) // a partial body is acceptable
	return string(text)
}
