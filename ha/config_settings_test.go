// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestDefaultsAreConsistent(t *testing.T) {
	if err := (ha.Settings{}).Validate(); err != nil {
		t.Error(err)
	}
	want := ha.Settings{
		TTL: 5 * time.Second, Margin: time.Second, Heartbeat: 5 * time.Second / 3, StoreLimit: time.Second,
		StopLimit: time.Second / 3, ElectionWait: 500 * time.Millisecond, PromoteLimit: time.Minute,
		RestartLimit: 10 * time.Second, HangLimit: 10 * time.Second, SwitchoverLimit: 30 * time.Second,
		RejoinAfter: 15 * time.Second, ParentSettle: 10 * time.Second, SuspectAfter: time.Second, MaxLag: 16 * ha.MiB,
		FailoverLimit: 3, FailoverWindow: time.Hour, PromoteCoolDown: 2 * time.Minute, CrashCoolDown: 10 * time.Minute, HangCoolDown: 10 * time.Minute,
	}
	if got := (ha.Settings{}).WithDefaults(); got != want {
		t.Errorf("%+v\nwant %+v", got, want)
	}
	if want.WithDefaults() != want {
		t.Error("defaults change what is set")
	}
	for _, ttl := range []time.Duration{500 * time.Millisecond, 2 * time.Second, 7 * time.Second, time.Minute, time.Hour} {
		if err := (ha.Settings{TTL: ttl}).Validate(); err != nil {
			t.Errorf("what follows from TTL %v: %v", ttl, err)
		}
	}
}

func TestInvalidSettingsAreRejected(t *testing.T) {
	for _, c := range []struct {
		set  ha.Settings
		want []string // a substring of each expected violation
	}{
		{ha.Settings{TTL: 499 * time.Millisecond, ElectionWait: 1}, []string{"TTL 499ms: below 500ms"}},
		{ha.Settings{TTL: time.Hour + 1}, []string{"TTL 1h0m0.000000001s: above 1h"}},
		{ha.Settings{StoreLimit: 1 << 62, PromoteLimit: 1<<63 - 1}, []string{"StoreLimit 1281023h53m38.427387904s: above 720h", "PromoteLimit 2562047h47m16.854775807s: above 720h"}},
		{ha.Settings{Margin: 99 * time.Millisecond}, []string{"Margin 99ms: below 2% of TTL 5s"}},
		{ha.Settings{StopLimit: 334 * time.Millisecond}, []string{"Margin 1s: below 3 x StopLimit 334ms"}},
		{ha.Settings{Heartbeat: 2001 * time.Millisecond}, []string{"Heartbeat 2.001s + 2 x StoreLimit 1s: above TTL 5s - Margin 1s"}},
		{ha.Settings{StoreLimit: 1200 * time.Millisecond}, []string{"2 x StoreLimit 1.2s: above TTL 5s"}},
		{ha.Settings{Heartbeat: time.Millisecond}, []string{"Heartbeat 1ms: below 10ms"}},
		{ha.Settings{StoreLimit: time.Millisecond}, []string{"StoreLimit 1ms: below 10ms"}},
		{ha.Settings{ElectionWait: 6 * time.Second}, []string{"ElectionWait 6s: above TTL 5s"}},
		{ha.Settings{PromoteLimit: time.Millisecond}, []string{"PromoteLimit 1ms: below StoreLimit 1s"}},
		{ha.Settings{SwitchoverLimit: time.Millisecond}, []string{"SwitchoverLimit 1ms: below StoreLimit 1s"}},
		{ha.Settings{FailoverLimit: -2}, []string{"FailoverLimit -2: below -1, which means no limit"}},
		{ha.Settings{FailoverLimit: 17}, []string{"FailoverLimit 17: above 16, the number of failovers that the store keeps"}},
		{ha.Settings{FailoverWindow: time.Millisecond}, []string{"FailoverWindow 1ms: below 1s"}},
		{ha.Settings{CrashCoolDown: -1}, []string{"CrashCoolDown -1ns: negative"}},
		{ha.Settings{Durability: ha.Durability{K: -1}, TTL: -1, Margin: -1}, []string{"Durability.K -1: negative", "TTL -1ns: negative", "Margin -1ns: negative"}},
		{ha.Settings{TTL: time.Second, Margin: 10 * time.Millisecond, Heartbeat: time.Millisecond, ElectionWait: 2 * time.Second, PromoteLimit: 1},
			[]string{"Margin 10ms: below 2%", "Heartbeat 1ms: below", "ElectionWait 2s: above", "PromoteLimit 1ns: below"}},
		// All independent problems are reported, but not those that merely result from another
		// invalid value.
		{ha.Settings{Durability: ha.Durability{Quorum: true}, Margin: 6 * time.Second},
			[]string{"Durability.Quorum: needs", "Heartbeat 1.666666666s + 2 x StoreLimit 1s: above TTL 5s - Margin 6s"}},
		{ha.Settings{TTL: -1, Heartbeat: time.Millisecond, StopLimit: 2 * time.Second, ElectionWait: 6 * time.Second, FailoverWindow: 1},
			[]string{"TTL -1ns: negative", "Heartbeat 1ms: below 10ms", "FailoverWindow 1ns: below 1s"}},
		{ha.Settings{StoreLimit: -1, TTL: 2 * time.Hour, PromoteLimit: time.Nanosecond}, []string{"StoreLimit -1ns: negative", "TTL 2h0m0s: above 1h"}},
		{ha.Settings{FailBack: ha.FailBack{Mode: 9, After: -1, From: 25 * time.Hour, To: time.Second}},
			[]string{"FailBack.Mode FailBackMode(9): not a mode", "FailBack.After -1ns: want 0 to", "want times of day", "want whole minutes"}},
	} {
		err := c.set.Validate()
		if err == nil {
			t.Errorf("Validate accepts %+v, want an error", c.set)
			continue
		}
		for _, w := range c.want {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("error = %v, want %q in it", err, w)
			}
		}
		if n := len(strings.Split(err.Error(), "\n")); n != len(c.want) {
			t.Errorf("%d violations, want %d: %v", n, len(c.want), err)
		}
	}
}

func TestSettingsJSON(t *testing.T) {
	for _, c := range []struct {
		set  ha.Settings
		text string
	}{
		{ha.Settings{}, `{}`},
		{ha.Settings{TTL: 5 * time.Second, MaxLag: 16 * ha.MiB, Durability: ha.Durability{K: 2}}, `{"durability":{"k":2},"maxLag":"16 MiB","ttl":"5s"}`},
		{ha.Settings{FailoverLimit: -1, FailoverWindow: time.Minute, Approve: true}, `{"approve":true,"failoverLimit":-1,"failoverWindow":"1m0s"}`},
		{ha.Settings{StoreLimit: 1500 * time.Millisecond, RejoinAfter: time.Hour}, `{"rejoinAfter":"1h0m0s","storeLimit":"1.5s"}`},
	} {
		text, err := json.Marshal(c.set)
		if err != nil || string(text) != c.text {
			t.Errorf("JSON of %+v = %s, %v; want %s", c.set, text, err, c.text)
		}
		back := ha.Settings{TTL: 1} // decoding must replace this value, not merge into it
		if err := json.Unmarshal(text, &back); err != nil || back != c.set {
			t.Errorf("%s was decoded as %+v, %v; want %+v", text, back, err, c.set)
		}
	}
	back := ha.Settings{TTL: 1}
	if err := json.Unmarshal([]byte(`{"ttl":null,"fencing":null}`), &back); err != nil || back != (ha.Settings{}) {
		t.Errorf("null is not as good as left out: %+v, %v", back, err)
	}
	for text, want := range map[string]string{
		`{"tll":"5s"}`:             `tll: unknown setting`,
		`{"TTL":"5s"}`:             `TTL: unknown setting`,
		`{"ttl":5}`:                `ttl: want a duration such as "5s"`,
		`{"ttl":"5"}`:              `ttl: time: missing unit`,
		`{"failoverLimit":"3"}`:    `failoverLimit: `,
		`{"approve":1}`:            `approve: `,
		`{"maxLag":"16 XB"}`:       `maxLag: ha: parse bytes "16 XB"`,
		`{"maxLag":16}`:            `maxLag: `,
		`{"fencing":3}`:            `fencing: want a quoted string, not a JSON number`,
		`{"approve":"yes"}`:        `approve: want true or false, not a JSON string`,
		`{"durability":{"k":"1"}}`: `durability: k: want a whole number, not a JSON string`,
		`{"durability":2}`:         `durability: want an object, not a JSON number`,
		`{"tll":"5s","ttl":5}`:     "ttl: want a duration such as \"5s\", not 5\nha: parse settings: tll: unknown setting",
		`{"durability":{"q":1}}`:   `durability: `,
		`[]`:                       `ha: parse settings: want an object, not a JSON array`,
		`"5s"`:                     `ha: parse settings`,
	} {
		set := ha.Settings{TTL: 7}
		err := json.Unmarshal([]byte(text), &set)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
		if set != (ha.Settings{TTL: 7}) {
			t.Errorf("settings after the failed decoding of %s = %+v, want them unchanged", text, set)
		}
	}
}

func FuzzSettingsJSON(f *testing.F) {
	f.Add([]byte(`{}`))
	f.Add([]byte(`{"durability":{"k":2},"maxLag":"16 MiB","ttl":"5s"}`))
	f.Add([]byte(`{"ttl":"1h2m3.5s","heartbeat":"-1ms"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var set ha.Settings
		if json.Unmarshal(text, &set) != nil {
			return
		}
		out, err := json.Marshal(set)
		if err != nil {
			t.Fatalf("cannot encode the settings that were read from %s: %v", text, err)
		}
		var back ha.Settings
		if err := json.Unmarshal(out, &back); err != nil || back != set {
			t.Fatalf("%s was encoded as %s and decoded as %+v, %v; want the same settings", text, out, back, err)
		}
		_ = set.Validate() // must not panic, whatever was read
		_ = set.Bound()
	})
}

// TestFailoverTimeBounds checks the worst-case times that the README gives for the default settings.
func TestFailoverTimeBounds(t *testing.T) {
	b := (ha.Settings{}).Bound()
	for _, c := range []struct {
		name string
		got  ha.Phases
		want ha.Phases
	}{
		{"node crash", b.NodeCrash, ha.Phases{Detect: 6500 * time.Millisecond, Decide: 4500 * time.Millisecond, Promote: time.Minute}},
		{"server crash", b.ServerCrash, ha.Phases{Detect: 5*time.Second/3 + time.Second, Decide: 16500*time.Millisecond - 1, Promote: time.Minute}},
		{"switchover", b.Switchover, ha.Phases{Detect: 30 * time.Second, Decide: 5500 * time.Millisecond, Promote: time.Minute}},
	} {
		if c.got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, c.got, c.want)
		}
		if c.got.Total() != c.got.Detect+c.got.Decide+c.got.Promote {
			t.Errorf("%s: total = %v, want the sum of the phases", c.name, c.got.Total())
		}
	}
}

// randomSettings returns random settings drawn from the full range of valid values.
func randomSettings(r *rand.Rand) ha.Settings {
	for {
		ms := func(n int64) time.Duration { return time.Duration(1+r.Int64N(n)) * time.Millisecond }
		s := ha.Settings{TTL: ms(20_000)}
		for _, f := range []*time.Duration{&s.Margin, &s.Heartbeat, &s.StoreLimit, &s.StopLimit, &s.ElectionWait, &s.PromoteLimit, &s.RestartLimit, &s.HangLimit, &s.SwitchoverLimit} {
			if r.IntN(2) == 0 {
				*f = ms(5_000)
			}
		}
		if s.Validate() == nil {
			return s
		}
	}
}

// TestBoundCoversItsParts checks that each bound includes all of its components, whatever the
// settings, and that a longer timeout never shortens a bound.
func TestBoundCoversItsParts(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range longtest.Size(500, 5_000) {
		s := randomSettings(r).WithDefaults()
		b := s.Bound()
		if b.NodeCrash.Total() < s.TTL+s.ElectionWait+s.StoreLimit+s.PromoteLimit {
			t.Fatalf("%+v: bound for a node crash = %+v, want at least the sum of its timeouts", s, b.NodeCrash)
		}
		if b.ServerCrash.Total() < s.Heartbeat+s.RestartLimit+3*s.StopLimit+s.ElectionWait+s.PromoteLimit {
			t.Fatalf("%+v: bound for a server crash = %+v, want at least the sum of its timeouts", s, b.ServerCrash)
		}
		if b.Switchover.Total() < s.SwitchoverLimit+s.ElectionWait+s.PromoteLimit {
			t.Fatalf("%+v: switchover bound = %+v, want at least the sum of its timeouts", s, b.Switchover)
		}
		longer := s
		longer.PromoteLimit, longer.RestartLimit = s.PromoteLimit*2, s.RestartLimit*2
		if l := longer.Bound(); l.NodeCrash.Total() < b.NodeCrash.Total() || l.ServerCrash.Total() < b.ServerCrash.Total() {
			t.Fatalf("%+v: twice as long, and sooner done", s)
		}
	}
}

func TestInvalidConfigIsRejected(t *testing.T) {
	good := func() ha.Config {
		return ha.Config{Cluster: "c1", Name: "m1", Address: "db1:5432", Store: memory.New(), Engine: hatest.NewServers().Server("m1")}
	}
	for _, c := range []struct {
		name   string
		change func(*ha.Config)
		want   []string
	}{
		{"nothing", func(c *ha.Config) {}, nil},
		{"no address", func(c *ha.Config) { c.Address = "" }, nil},
		{"IPv6", func(c *ha.Config) { c.Address = "[fe80::1%eth0]:5432" }, nil},
		{"empty", func(c *ha.Config) { *c = ha.Config{} }, []string{`Cluster "": want`, `Name "": want`, "Engine: missing", "Store: missing"}},
		{"names", func(c *ha.Config) { c.Cluster, c.Name = "a/b", "M1" }, []string{`Cluster "a/b"`, `Name "M1"`}},
		{"no port", func(c *ha.Config) { c.Address = "db1" }, []string{`Address "db1": want host:port`}},
		{"no host", func(c *ha.Config) { c.Address = ":5432" }, []string{"host is empty"}},
		{"port", func(c *ha.Config) { c.Address = "db1:65536" }, []string{"port is not in 1..65535"}},
		{"port name", func(c *ha.Config) { c.Address = "db1:pg" }, []string{"port is not in 1..65535"}},
		{"all at once", func(c *ha.Config) { c.Name, c.Store, c.Settings.TTL = "", nil, 1 }, []string{"Name", "Store: missing", "TTL 1ns: below", "Heartbeat 0s: below", "StoreLimit 0s: below", "ElectionWait 500ms: above"}},
		{"no synchronous set", func(c *ha.Config) {
			c.Settings.Durability.K = 1
			c.Engine = struct{ ha.Engine }{c.Engine}
		}, []string{"Durability.K 1: the engine does not support"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := good()
			c.change(&cfg)
			err := cfg.Validate()
			if len(c.want) == 0 {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if !errors.Is(err, ha.ErrConfig) {
				t.Fatalf("error = %v, want ErrConfig", err)
			}
			for _, w := range c.want {
				if !strings.Contains(err.Error(), w) {
					t.Errorf("error = %v, want %q in it", err, w)
				}
			}
			if n := len(strings.Split(err.Error(), "\n")); n != len(c.want) {
				t.Errorf("%d violations, want %d: %v", n, len(c.want), err)
			}
			if n, serr := ha.Start(t.Context(), cfg); n != nil || serr == nil || serr.Error() != err.Error() {
				t.Errorf("Start = %v, want the error of Validate", serr)
			}
		})
	}
}

func ExampleSettings_Validate() {
	set := ha.Settings{TTL: 2 * time.Second, Heartbeat: time.Second, ElectionWait: 3 * time.Second}
	fmt.Println(set.Validate())
	// Output:
	// settings: Heartbeat 1s + 2 x StoreLimit 400ms: above TTL 2s - Margin 400ms, so one lost renewal would demote a primary
	// settings: ElectionWait 3s: above TTL 2s
}

// This example computes the worst-case time from the loss of a node to the first write.
func ExampleSettings_Bound() {
	set := ha.Settings{TTL: 3 * time.Second, PromoteLimit: 5 * time.Second}
	b := set.Bound().NodeCrash
	fmt.Println(b.Detect, "+", b.Decide, "+", b.Promote, "=", b.Total())
	// Output: 4.5s + 2.9s + 5s = 12.4s
}

func TestZeroDurationNeedsNoUnit(t *testing.T) {
	var s ha.Settings
	if err := json.Unmarshal([]byte(`{"ttl": 0, "durability": {"k": 1, "degrade": 0}}`), &s); err != nil || s.Durability.K != 1 {
		t.Errorf("the settings are %+v (%v), want k 1 and no error", s, err)
	}
	if err := json.Unmarshal([]byte(`{"durability": {"k": 1, "degrade": 5}}`), &s); err == nil {
		t.Error("degrade: 5 was accepted, want an error about the missing unit")
	}
}
