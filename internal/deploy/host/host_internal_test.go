// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestListsOfInstancesKeepTheirPorts(t *testing.T) {
	hosts := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.4"), netip.MustParseAddr("10.0.0.3")}
	got, err := withNodes("INST_ID=0\nDSS_NODES_LIST=0:10.0.0.1:5442,1:10.0.0.2:5442\n", hosts)
	if want := "INST_ID=0\nDSS_NODES_LIST=0:10.0.0.1:5442,1:10.0.0.4:5442,2:10.0.0.3:5442\n"; err != nil || got != want {
		t.Errorf("withNodes = %q, %v; want %q", got, err, want)
	}
	got, err = withURL("port = 5432\nss_interconnect_url = '0:10.0.0.1:5452,1:10.0.0.2:5452'\n", hosts)
	if want := "port = 5432\nss_interconnect_url = '0:10.0.0.1:5452,1:10.0.0.4:5452,2:10.0.0.3:5452'\n"; err != nil || got != want {
		t.Errorf("withURL = %q, %v; want %q", got, err, want)
	}
	if got, err := withURL("port = 5432\n", hosts); err == nil {
		t.Errorf("withURL of a file without the parameter = %q, want an error", got)
	}
}

func TestOnlyHiddenPortsAreReported(t *testing.T) {
	peer := agent.Peer{Name: "m2", Address: "10.0.0.2", Ports: []int{5432, 5433, 7379}}
	if err := describeHidden(peer, []error{nil, syscall.ECONNREFUSED, syscall.ECONNRESET}); err != nil {
		t.Errorf("open and refusing ports = %v, want no problem", err)
	}
	err := describeHidden(peer, []error{syscall.EHOSTUNREACH, syscall.ECONNREFUSED, os.ErrDeadlineExceeded})
	if want := "cannot reach m2 (10.0.0.2) on port 5432, 7379"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("two hidden ports = %v, want %q", err, want)
	}
}

func TestParametersAreCheckedOnABareHost(t *testing.T) {
	c, err := member.Draft(member.DefaultFile, member.InitOptions{
		Cluster: "orders", Members: []string{"m1=127.0.0.1"}, Name: "m1", Engine: member.OpenGauss, Programs: t.TempDir(), DataDir: t.TempDir(),
	})
	testkit.Must(t, err)
	k := keys.Of(c)
	for name, value := range map[string]string{"shared_bufers": "1GB", "max_connections": "300"} {
		k.Set("server.parameters."+name, value)
	}
	got := keys.Keys(rejectedParameters(k))
	if want := []string{"server.parameters.shared_bufers"}; !slices.Equal(got.Names(), want) {
		t.Errorf("the rejected parameters = %v, want %v", got, want)
	}
}
