// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package fenceagent_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/fenceagent"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// installed describes an agent of the package fence-agents.
func installed(t *testing.T, name string, options map[string]string) (fenceagent.Device, fenceagent.Metadata) {
	t.Helper()
	d := fenceagent.Device{Agent: fenceagent.Path(name), Options: options}
	if _, err := os.Stat(d.Agent); err != nil {
		longtest.Missing(t, "%v (Debian: fence-agents)", err)
	}
	metadata, err := d.Describe(t.Context())
	testkit.Must(t, err)
	return d, metadata
}

func TestOnlyInstalledAgentsThatPowerOffAreAccepted(t *testing.T) {
	refused := []string{
		"fence_heuristics_ping", "fence_kdump", "fence_ovh", "fence_rcd_serial", // these have no action status
		"fence_brocade", "fence_cisco_mds", "fence_compute", "fence_ifmib", "fence_mpath", "fence_sanbox2", "fence_scsi",
		"fence_aws_vpc_net", "fence_crosslink", "fence_dummy", "fence_evacuate", "fence_sbd", "fence_skalar", "fence_zvmip",
	}
	installed(t, "fence_ipmilan", nil)
	paths, err := filepath.Glob(fenceagent.Path("fence_*"))
	testkit.Must(t, err)
	for _, path := range paths {
		name := filepath.Base(path)
		if name == "fence_ack_manual" { // a command for operators, not an agent
			continue
		}
		d, metadata := installed(t, name, nil)
		if _, err := metadata.Prepare(d); (err != nil) != slices.Contains(refused, name) {
			t.Errorf("Prepare(%s) = %v, want an error only for %v", name, err, refused)
		}
	}
}

func TestUnsafeOptionsOfInstalledAgents(t *testing.T) {
	for agent, option := range map[string]string{"fence_azure_arm": "network-fencing", "fence_virsh": "missing_as_off"} {
		d, metadata := installed(t, agent, map[string]string{option: "1"})
		if _, err := metadata.Prepare(d); err == nil {
			t.Errorf("Prepare(%s) with %s succeeded, want an error", agent, option)
		}
		d.Options[option] = "false"
		if got, err := metadata.Prepare(d); err != nil || len(got.Options) > 0 {
			t.Errorf("Prepare(%s) with %s=false has the options %v and the error %v, want neither", agent, option, got.Options, err)
		}
	}
}

func TestFalseTurnsAnOptionOff(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer server.Close()
	address, err := url.Parse(server.URL)
	testkit.Must(t, err)
	d, metadata := installed(t, "fence_redfish", map[string]string{"ip": address.Hostname(), "ipport": address.Port(), "username": "a", "password": "b"})
	for _, insecure := range []string{"false", "true"} {
		d.Options["ssl_insecure"] = insecure
		prepared, err := metadata.Prepare(d)
		testkit.Must(t, err)
		_, err = prepared.IsOn(t.Context())
		if sent := requests.Load() > 0; sent != (insecure == "true") {
			t.Errorf("with ssl_insecure=%s, a server with an unknown certificate got %d requests; the agent reported %v", insecure, requests.Load(), err)
		}
	}
	// This agent would use lanplus if the option were omitted.
	d, metadata = installed(t, "fence_ilo4", map[string]string{"lanplus": "0", "power_wait": "0"})
	if got, err := metadata.Prepare(d); err != nil || !maps.Equal(got.Options, d.Options) {
		t.Errorf("Prepare(fence_ilo4) has the options %v and the error %v, want %v", got.Options, err, d.Options)
	}
}

func TestPowerTimeoutOfInstalledAgents(t *testing.T) {
	for agent, want := range map[string]time.Duration{"fence_ipmilan": 0, "fence_aws": time.Minute} {
		if d, metadata := installed(t, agent, nil); metadata.PowerTimeout(d) != want {
			t.Errorf("PowerTimeout(%s) = %v, want %v", agent, metadata.PowerTimeout(d), want)
		}
	}
}
