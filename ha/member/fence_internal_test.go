// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// plugAgent is a fence agent for hosts that are off while the file that their option "plug" names exists.
const plugAgent = `#!/bin/sh
while IFS== read -r name value; do
	case $name in missing_as_off) exit 2;; plug) plug=${0%/*}/$value;; action) action=$value;; esac
done
case $action in
metadata) echo '<resource-agent><parameters><parameter name="plug" required="1"/><parameter name="password"/><parameter name="power_wait"/>
	<parameter name="community"/><parameter name="power_timeout"/><parameter name="cipher"/><parameter name="lanplus"/>
	<parameter name="missing_as_off"><content type="boolean"/></parameter>
	</parameters><actions><action name="reboot"/><action name="off"/><action name="status"/></actions></resource-agent>';;
off) : >"$plug";;
status) [ ! -e "$plug" ] || exit 2
esac
`

func plugFence(t *testing.T) Fence {
	agent := filepath.Join(t.TempDir(), "fence_plug")
	testkit.Must(t, os.WriteFile(agent, []byte(plugAgent), 0o700))
	return Fence{Agent: agent, Hosts: []FenceHost{
		{Member: "m1", Options: map[string]string{"plug": "one"}}, {Member: "m2", Options: map[string]string{"plug": "two"}},
	}}
}

func TestFenceSectionIsChecked(t *testing.T) {
	const file = "cluster: c\nname: m1\naddress: 127.0.0.1:5432\ndataDir: /data\nreplication: {password: {env: P}}\n" +
		"store: {embedded: {peers: [m1=127.0.0.1, m2=127.0.0.2]}}\nsettings: {fencing: device}\nfence: "
	const hosts = "hosts: [{member: m1, options: {plug: 1}}, {member: m2, options: {plug: 2}}]"
	agent := plugFence(t).Agent
	for section, want := range map[string]string{
		"{agent: AGENT, " + hosts + "}":                                     "",
		"{" + hosts + "}":                                                   "fence.hosts[0].agent: missing",
		"{agent: AGENT}":                                                    "fence.hosts: missing",
		"{agent: AGENT.absent, " + hosts + "}":                              "install the agent",
		"{agent: AGENT, options: {port: 1}, " + hosts + "}":                 "has no option port",
		"{agent: AGENT, options: {password: hidden}, " + hosts + "}":        "move it to fence.secrets",
		"{agent: AGENT, options: {community: hidden}, " + hosts + "}":       "",
		"{agent: AGENT, options: {missing_as_off: 1}, " + hosts + "}":       "remove the option",
		"{agent: AGENT, options: {delay: 5}, " + hosts + "}":                "fence.options.delay: not allowed",
		`{agent: AGENT, secrets: {password: "hidden\nx"}, ` + hosts + "}":   "line break",
		"{agent: AGENT, secrets: {password: {file: pw}}, " + hosts + "}":    "want an absolute path",
		"{agent: AGENT, hosts: [{member: m1, options: {plug: 1}}]}":         "m2 is missing",
		"{agent: AGENT, hosts: [{member: m1}, {member: m2}]}":               "the same options",
		"{agent: AGENT, hosts: [{member: m1}, {member: m1}, {member: m2}]}": "duplicate name",
	} {
		c, err := Parse("member.yaml", []byte(file+strings.ReplaceAll(section, "AGENT", agent)))
		if err == nil {
			k := &checker{c: &c}
			k.fenceAgents()
			err = joined(k.list)
		}
		got := strings.Join(lines(err), "\n")
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("fence: %s: problems %q, want %q", section, got, want)
		}
	}
}

func TestADeviceOfAnotherHostDoesNotFence(t *testing.T) {
	c := &Config{Name: "m1", Fence: plugFence(t)}
	devices := newFenceDevices(fixedConfig(c))
	fence := func(name ha.MemberID) error { return devices.Fence(t.Context(), ha.FenceInfo{Old: name}) }
	check := func(running bool) error {
		return devices.check(t.Context(), "m2", c.Fence.limit(ha.Settings{}), func() bool { return running })
	}
	if own, unlisted := fence("m1"), fence("m3"); own == nil || !errors.Is(unlisted, errNoDevice) {
		t.Errorf("Fence of its own host = %v, and of an unlisted one = %v; want errors", own, unlisted)
	}
	testkit.Must(t, check(true))
	testkit.Must(t, fence("m2"))
	testkit.Must(t, check(false))
	testkit.Must(t, fence("m2"))
	for i, err := range []error{check(true), check(false), fence("m2")} {
		if !errors.Is(err, errWrongDevice) {
			t.Errorf("call %d after the device reported a running host as off = %v, want %v", i, err, errWrongDevice)
		}
	}
	c.Fence.Hosts[1].Options["plug"] = "corrected"
	testkit.Must(t, check(true))
	testkit.Must(t, fence("m2"))
}

func TestAnUnsafeDeviceConfirmsNothing(t *testing.T) {
	c := &Config{Name: "m1", Fence: plugFence(t)}
	devices := newFenceDevices(fixedConfig(c))
	refused := func(want string) {
		t.Helper()
		off, err := devices.isOff(t.Context(), "m2")
		checked := devices.check(t.Context(), "m2", c.Fence.limit(ha.Settings{}), func() bool { return false })
		for i, err := range []error{err, checked, devices.Fence(t.Context(), ha.FenceInfo{Old: "m2"})} {
			if off || err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("call %d returned %v, and isOff %t; want %q and false", i, err, off, want)
			}
		}
	}
	c.Fence.Options = map[string]string{"missing_as_off": "false"}
	if off, err := devices.isOff(t.Context(), "m2"); off || err != nil {
		t.Errorf("isOff with missing_as_off: false = %t, %v; want false and no error", off, err)
	}
	c.Fence.Options["missing_as_off"] = "true"
	refused("remove the option")

	c.Fence.Options = nil
	testkit.Must(t, devices.Fence(t.Context(), ha.FenceInfo{Old: "m2"}))
	switchPort := strings.Replace(plugAgent, `name="reboot"`, `name="on" automatic="1"`, 1)
	testkit.Must(t, os.WriteFile(c.Fence.Agent, []byte(switchPort), 0o700))
	refused("only disconnects a host")
}

func TestASlowDeviceFailsTheCheck(t *testing.T) {
	c := &Config{Name: "m1", Fence: plugFence(t)}
	devices := newFenceDevices(fixedConfig(c))
	d, metadata, err := devices.describe(t.Context(), "m2")
	testkit.Must(t, err)
	for _, test := range []struct {
		options        map[string]string
		query, timeout time.Duration
		want           string // the end of the message
	}{
		{nil, 3 * time.Second, 0, ""},
		{nil, 4 * time.Second, 0, "a query took 4s, so a power-off needs at least 16s, but fence.timeout is 15s"},
		{map[string]string{"power_wait": "4"}, 3 * time.Second, 0, "16s with a power_wait of 4s, but fence.timeout is 15s"},
		{map[string]string{"lanplus": "1"}, 4 * time.Second, 0, "cipher (usually 3 or 17), without which some controllers delay each command"},
		{map[string]string{"lanplus": "1", "cipher": "3"}, 4 * time.Second, 0, "is 15s"},
		{nil, 4 * time.Second, time.Minute, ""},
		{nil, 10 * time.Second, time.Minute, "switchoverLimit is 30s"},
	} {
		d.Options, c.Fence.Timeout = test.options, ha.Duration(test.timeout)
		got := strings.Join(lines(c.Fence.limit(ha.Settings{}).check(d, metadata, test.query)), "")
		if (got == "") != (test.want == "") || !strings.HasSuffix(got, test.want) {
			t.Errorf("the check of %+v reported %q", test, got)
		}
	}
	c.Fence.Timeout, c.Fence.Options = 0, map[string]string{"power_wait": "15"}
	if err := devices.check(t.Context(), "m2", c.Fence.limit(ha.Settings{}), nil); !errors.Is(err, errSlowDevice) {
		t.Errorf("check() with a pause as long as the timeout = %v, want %v", err, errSlowDevice)
	}
}

func TestFenceWarnings(t *testing.T) {
	c := &Config{Name: "m1", Fence: plugFence(t)}
	c.Fence.Options = map[string]string{"community": "hidden", "power_timeout": "60"}
	got := fmt.Sprint(c.Warnings(), powerTimeoutWarnings(t.Context(), c))
	for _, want := range []string{"fence.options.community: is a secret", "fence.timeout: 15s is less than the 1m0s"} {
		if !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("the warnings are %s, want %q and no secret", got, want)
		}
	}
	c.Fence.Timeout = ha.Duration(time.Minute)
	if got := powerTimeoutWarnings(t.Context(), c); len(got) > 0 {
		t.Errorf("the warnings for a sufficient timeout are %v, want none", got)
	}
	h, _ := c.Fence.host("m2")
	if d, _ := h.device(); d.Secrets["community"] != "hidden" {
		t.Errorf("the device is %+v, want community among its secrets", d)
	}
	o := InitOptions{Cluster: "c", Name: "m1", Engine: PostgreSQL, Members: []string{"m1=127.0.0.1", "m2=127.0.0.2"}, Fence: c.Fence}
	if _, err := o.plan(secretsBeside(filepath.Join(t.TempDir(), "member.yaml"))); err == nil || !strings.Contains(err.Error(), "--fence-secret community=") {
		t.Errorf("plan with a plain community = %v, want the flag for a secret", err)
	}
}

// nodeOfThree sees a cluster whose primary is m1.
type nodeOfThree struct{ fakeNode }

func (*nodeOfThree) Cluster() (ha.ClusterStatus, bool) {
	s := ha.ClusterStatus{Primary: "m1", Members: make([]ha.MemberReport, 3)}
	for i, name := range []ha.MemberID{"m1", "m2", "m3"} {
		s.Members[i].Name = name
	}
	return s, true
}

func TestAFailingDeviceRaisesAnAlarm(t *testing.T) {
	c := &Config{Name: "m2", Fence: plugFence(t)}
	synctest.Test(t, func(t *testing.T) {
		var node nodeOfThree
		var repaired atomic.Bool
		check := func(_ context.Context, m *ha.MemberReport) error {
			if repaired.Load() {
				return nil
			}
			return errors.New("no route to " + string(m.Name))
		}
		runPart(t, fenceWatch{config: fixedConfig(c), node: &node, check: check})
		wait.For(t.Context(), deviceRetry-time.Second/2)
		node.wantAlarm(t, readiness.FenceBlocked, "")
		wait.For(t.Context(), deviceRetry)
		node.wantAlarm(t, readiness.FenceBlocked, "cannot power off the host of m1: no route to m1")
		node.wantAlarm(t, readiness.FenceDeviceFailing, "cannot power off the host of m3: no route to m3")
		repaired.Store(true)
		wait.For(t.Context(), deviceRetry)
		node.wantAlarm(t, readiness.FenceBlocked, "")
		node.wantAlarm(t, readiness.FenceDeviceFailing, "")
	})
}

func TestInitWritesTheFenceDevices(t *testing.T) {
	for timing, engine := range map[string]EngineKind{"default": PostgreSQL, "fast": OpenGauss, "balanced": OpenGauss, "careful": PostgreSQL} {
		secrets := secretsBeside(filepath.Join(t.TempDir(), "member.yaml"))
		o := InitOptions{Cluster: "c", Name: "m1", Engine: engine, Members: []string{"m1=127.0.0.1", "m2=127.0.0.2"}, Fence: plugFence(t)}
		o.Timing = timing
		o.Fence.Secrets = map[string]Secret{"password": ClearSecret("common")}
		o.Fence.Hosts[1].Secrets = map[string]Secret{"password": ClearSecret("own")}
		file, err := o.plan(secrets)
		testkit.Must(t, err)
		testkit.Must(t, file.copyFenceSecrets())
		c, err := Parse("member.yaml", []byte(file.text()))
		testkit.Must(t, err)
		if d := c.Settings.Durability; d.K != 1 || d.Degrade == 0 || len(c.embeddedWarnings()) > 0 {
			t.Errorf("%v: durability %+v and warnings %v, want one standby, degrade and no warning", engine, d, c.embeddedWarnings())
		}
		if s := c.Settings; s.TTL < pairTTL || s.Fencing != ha.FenceDevice {
			t.Errorf("timing %s: ttl %v and fencing %v, want at least %v and device", timing, s.TTL, s.Fencing, pairTTL)
		}
		for name, want := range map[ha.MemberID]string{"m1": "common", "m2": "own"} {
			h, _ := c.Fence.host(name)
			if d, err := h.device(); err != nil || d.Secrets["password"] != want || d.Options["power_wait"] != "0" {
				t.Errorf("%v: the device of %s = %+v, %v; want the password %q and no wait", engine, name, d, err, want)
			}
		}
		o.Fence.Hosts = o.Fence.Hosts[:1]
		if _, err := o.plan(secrets); err == nil || !strings.Contains(err.Error(), "m2:ip=") {
			t.Errorf("%v: plan without a device for m2 = %v, want the missing flag", engine, err)
		}
	}
}
