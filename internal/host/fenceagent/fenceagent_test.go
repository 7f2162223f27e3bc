// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package fenceagent_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/fenceagent"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const secret = "s3cret pw"

// scripted returns a device whose agent logs its arguments and input, and runs the given cases of a shell's case statement.
func scripted(t *testing.T, cases string) fenceagent.Device {
	path := filepath.Join(t.TempDir(), "fence_test")
	script := "#!/bin/sh\ninput=$(cat)\nprintf '%s\\n' \"$#\" \"$input\" >>\"$0.log\"\ncase ${input##*action=} in\n" + cases + "\nesac\n"
	testkit.Must(t, os.WriteFile(path, []byte(script), 0o700))
	return fenceagent.Device{
		Agent: path, Options: map[string]string{"ip": "bmc"}, Secrets: map[string]string{"password": secret}, Env: []string{"PATH=" + os.Getenv("PATH")},
	}
}

func TestOffNeedsAConfirmation(t *testing.T) {
	for cases, want := range map[string]string{
		"status) exit 2":               "",
		"status) exit 0":               "the host is still on",
		"status) exit 1":               "cannot confirm the power-off",
		"status) kill -9 $$":           "cannot confirm the power-off",
		"off) exit 1;; status) exit 2": "action off: fence_test",
		"off) exit 2;; status) exit 2": "action off: fence_test",
		`off) printf '2027-01-02 03:51:34,317 ERROR: bad %s\n\n' "$(echo "$input" | grep password)" >&2; exit 1`: "status 1: bad password=***",
	} {
		err := scripted(t, cases).Off(t.Context())
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("agent %q: Off() = %v, want %q", cases, err, want)
		}
	}
}

func TestOptionsArePassedOnStandardInput(t *testing.T) {
	d := scripted(t, "")
	d.Secrets["password"] = `"quoted" `
	_, err := d.IsOn(t.Context())
	testkit.Must(t, err)
	for _, bad := range []map[string]string{{"password": secret + "\naction=on"}, {"a=b": secret}, {"action": "on"}} {
		d.Secrets = bad
		if err := d.Off(t.Context()); err == nil || strings.Contains(err.Error(), secret) {
			t.Errorf("Off() with %q = %v, want an error without the value", bad, err)
		}
	}
	got, err := os.ReadFile(d.Agent + ".log")
	if want := "0\nip=bmc\npassword=\"\"quoted\" \"\naction=status\n"; err != nil || string(got) != want {
		t.Errorf("the agent received %q, %v; want %q", got, err, want)
	}
}

func TestAHangingAgentIsKilled(t *testing.T) {
	expired := errors.New("expired")
	ctx, cancel := context.WithTimeoutCause(t.Context(), 100*time.Millisecond, expired)
	defer cancel()
	if err := scripted(t, "*) sleep 600").Off(ctx); !errors.Is(err, expired) {
		t.Errorf("Off() = %v, want the context's cause", err)
	}
}

func TestOptionsAreValidatedAgainstTheMetadata(t *testing.T) {
	const parameters = `<parameters><parameter name="action" required="1"/><parameter name="password" required="0"/>
		<parameter name="ip" required="1" obsoletes="ipaddr"/><parameter name="ipaddr" required="1" deprecated="1"/>
		<parameter name="power_wait"><content type="second" default="2"/></parameter>
		<parameter name="auth"><content type="select"><option value="md5"/><option value="none"/></content></parameter></parameters>`
	const power = `<action name="off"/><action name="status"/><action name="reboot"/>`
	for _, c := range []struct {
		actions string
		options map[string]string
		want    string
	}{
		{power, map[string]string{"ip": "a", "power-wait": "0", "auth": "MD5"}, ""},
		{power, map[string]string{"ipaddr": "a"}, ""},
		{power, map[string]string{"host": "a"}, "has no option host"},
		{power, nil, "needs the option ip"},
		{power, map[string]string{"ip": "a", "power_wait": "1s"}, "want a whole number"},
		{power, map[string]string{"ip": "a", "auth": "sha"}, "want md5, none"},
		{`<action name="off"/>`, nil, "cannot confirm a power-off"},
		{power + `<action name="on" on_target="1"/>`, nil, "only disconnects a host"},
		{power + `<action name="on" automatic="1"/>`, nil, "only disconnects a host"},
		{`<action name="off"/><action name="status"/>`, map[string]string{"ip": "a"}, ""},
		{power, map[string]string{"ip": "a", "missing-as-off": "yes"}, "remove the option"},
	} {
		d := scripted(t, "metadata) echo '<resource-agent>"+parameters+"<actions>"+c.actions+"</actions></resource-agent>'")
		d.Options = c.options
		metadata, err := d.Describe(t.Context())
		testkit.Must(t, err)
		if err := metadata.Validate(d); (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("Validate(%v) with %s = %v, want %q", c.options, c.actions, err, c.want)
		}
	}
}
