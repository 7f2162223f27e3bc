// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/fenceagent"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestFenceAgentOperatesThePowerSwitch(t *testing.T) {
	lan := hostlab.New(t, 1)
	if lan == nil {
		return
	}
	host := lan.Hosts[0]
	power := host.NewPowerSwitch(t)
	var boots atomic.Int32
	power.OnBoot(func() { boots.Add(1) })
	d := fenceagent.Device{Agent: hostlab.PowerAgent, Options: power.Options(), Secrets: map[string]string{"password": hostlab.PowerPassword}}
	d.Options["power_wait"] = "0"
	metadata, err := d.Describe(t.Context())
	testkit.Must(t, err)
	testkit.Must(t, metadata.Validate(d))
	powerOff := func(what string, requests int) {
		t.Helper()
		began := time.Now()
		testkit.Must(t, d.Off(t.Context()))
		t.Logf("%s: %.2f s", what, time.Since(began).Seconds())
		if power.IsOn() || power.Offs() != requests {
			t.Fatalf("%s: power %t after %d requests, want false after %d", what, power.IsOn(), power.Offs(), requests)
		}
	}

	program := host.Command(t.Context(), "sh", "-c", "echo && exec sleep 600")
	started, err := program.StdoutPipe()
	testkit.Must(t, err)
	testkit.Must(t, program.Start())
	_, err = started.Read(make([]byte, 1))
	testkit.Must(t, err)
	powerOff("a running host", 1)
	if program.Wait() == nil {
		t.Error("the host's program exited normally, want it killed")
	}
	powerOff("a host that is off", 1)
	power.PressOn()
	if on, err := d.IsOn(t.Context()); !on || boots.Load() != 1 {
		t.Fatalf("after a power-on: IsOn() = %t, %v, and %d boots; want true and 1", on, err, boots.Load())
	}
	power.SetDelay(time.Second)
	powerOff("a slow device", 2)
	power.PowerOn()

	d.Options["power_timeout"] = "1"
	for name, inject := range map[string]func() func(){"jammed": power.Jam, "silent": power.Silence} {
		restore := inject()
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		err := d.Off(ctx)
		cancel()
		restore()
		t.Logf("a %s device: %v", name, err)
		if err == nil || !power.IsOn() {
			t.Errorf("a %s device: Off() = %v with power %t, want an error and true", name, err, power.IsOn())
		}
	}
	const wrong = "Wrong_pw_2"
	d.Secrets["password"], d.Options["verbose"] = wrong, "1"
	if err := d.Off(t.Context()); err == nil || strings.Contains(err.Error(), wrong) {
		t.Errorf("Off() with a wrong password = %v, want an error without it", err)
	}
}
