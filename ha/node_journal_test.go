// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// logged gives each node a logger whose output the test can inspect.
func logged(level zapcore.Level) (map[ha.MemberID]*observer.ObservedLogs, func(*ha.Config)) {
	logs := map[ha.MemberID]*observer.ObservedLogs{}
	return logs, func(c *ha.Config) {
		core, log := observer.New(level)
		logs[c.Name], c.Logger = log, zap.New(core)
	}
}

// texts returns the lines of a log without their common fields.
func texts(log *observer.ObservedLogs) []string {
	var out []string
	for _, e := range log.TakeAll() {
		fields := e.ContextMap()
		delete(fields, "cluster")
		delete(fields, "member")
		out = append(out, fmt.Sprint(e.Time.Format("05.000 "), e.Level, " ", e.Message, " ", fields))
	}
	return out
}

// TestStoreOutageIsLoggedOnce checks that an outage is logged once when it begins and once when it
// ends, and that the second message gives the duration. It covers both hanging and refused
// requests.
func TestStoreOutageIsLoggedOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		logs, logged := logged(zapcore.InfoLevel)
		primary := l.healthy(3, logged, func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: true} })
		l.pass(10 * time.Second)
		for _, log := range logs {
			log.TakeAll()
		}
		for _, line := range l.lines {
			line.cut(true)
		}
		l.pass(time.Minute)
		for _, line := range l.lines {
			line.cut(false)
		}
		l.pass(10 * time.Second)
		for name, log := range logs {
			lines := texts(log)
			if len(lines) != 2 || !strings.Contains(lines[0], "warn the store is unavailable") || !strings.Contains(lines[1], "info the store is available again map[after:") {
				t.Errorf("log of %s, with %s as primary:\n%s\nwant one line each for the start and the end of the outage", name, primary, strings.Join(lines, "\n"))
			}
		}
	})
}

// TestFailureIsLoggedOnce checks that a failure is logged as an error, and not again for each
// retry.
func TestFailureIsLoggedOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		logs, logged := logged(zapcore.WarnLevel)
		primary := l.healthy(1, logged)
		logs[primary].TakeAll()
		tries := 0
		l.engines[primary].set(func(_ context.Context, call string) error {
			if call == "start" {
				tries++
				return fmt.Errorf("no space left on device: try %d", tries)
			}
			return nil
		})
		l.servers.Server(primary).Kill()
		l.pass(2 * time.Minute)
		count := map[string]int{}
		for _, e := range logs[primary].TakeAll() {
			count[fmt.Sprint(e.Level, " ", e.Message, " ", e.ContextMap()["action"])]++
		}
		if tries < 10 || count["error cannot start the server start"] != 1 {
			t.Errorf("%d tries, and in the log %v", tries, count)
		}
	})
}

// TestDuplicateNameIsLogged checks that a duplicate member name is logged once.
func TestDuplicateNameIsLogged(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(1)
		logs, logged := logged(zapcore.WarnLevel)
		cfg := l.config("m1")
		cfg.Engine = l.servers.Server("another")
		logged(&cfg)
		l.start(cfg)
		l.pass(time.Minute)
		if lines := texts(logs["m1"]); len(lines) != 1 || !strings.Contains(lines[0], "another manager is running under this member's name") {
			t.Errorf("log of m1:\n%s\nwant one line about the duplicate name", strings.Join(lines, "\n"))
		}
	})
}

// TestIgnoredSettingsAreLogged checks that ignored settings are logged once. The message must give
// the ignored value and the effective value, and say how to change the setting.
func TestIgnoredSettingsAreLogged(t *testing.T) {
	inLab(t, func(l *lab) {
		first := ha.Settings{TTL: 6 * time.Second, MaxLag: 32 * ha.MiB}
		l.healthy(3, func(c *ha.Config) { c.Settings = first })
		for _, c := range []struct {
			set  ha.Settings
			want []string
		}{
			{set: first},
			{set: ha.Settings{}}, // uses the cluster's settings
			{set: ha.Settings{TTL: 6 * time.Second, RejoinAfter: ha.DefaultRejoinAfter}}, // the values in effect
			{
				ha.Settings{TTL: 8 * time.Second, MaxLag: 32 * ha.MiB, Approve: true, Durability: ha.Durability{K: 1}},
				[]string{"approve: true here, its default in the cluster", `durability: {"k":1} here, its default in the cluster`, "ttl: 8s here, 6s in the cluster"},
			},
		} {
			if err := l.nodes["m1"].Close(l.Context()); err != nil {
				t.Fatal(err)
			}
			logs, logged := logged(zapcore.WarnLevel)
			cfg := l.config("m1")
			cfg.Settings = c.set
			logged(&cfg)
			l.start(cfg)
			l.settled(3)
			l.pass(time.Minute)
			lines := logs["m1"].FilterMessageSnippet("Admin.SetConfig").TakeAll()
			switch {
			case len(c.want) == 0 && len(lines) == 0:
			case len(lines) != 1:
				t.Errorf("%+v: %d warnings, want 1", c.set, len(lines))
			default:
				var got []string
				for _, s := range lines[0].ContextMap()["settings"].([]any) {
					got = append(got, s.(string))
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("%q, want %q", got, c.want)
				}
			}
		}
	})
}

// TestIgnoredConfigurationIsLogged checks that ignored configuration is logged. It covers
// configuration other than the cluster settings.
func TestIgnoredConfigurationIsLogged(t *testing.T) {
	inLab(t, func(l *lab) {
		logs, logged := logged(zapcore.WarnLevel)
		l.healthy(2, logged, func(c *ha.Config) { c.Tags.Preferred = c.Name == "m1" })
		l.pass(10 * time.Second)
		if lines := texts(logs["m1"]); len(lines) != 1 || !strings.Contains(lines[0], "parts of the configuration have no effect map[parts:[Tags.Preferred: ") {
			t.Errorf("log of m1:\n%s\nwant one line about the ignored tag", strings.Join(lines, "\n"))
		}
		if lines := texts(logs["m2"]); len(lines) != 0 {
			t.Errorf("log of m2:\n%s\nwant no lines", strings.Join(lines, "\n"))
		}
		if err := l.nodes["m2"].Close(l.Context()); err != nil {
			t.Fatal(err)
		}
		cfg := l.config("m2")
		logged(&cfg)
		cfg.Source = &ha.Source{Cluster: "c0", Addresses: []string{"x:1"}}
		l.start(cfg)
		l.settled(2)
		l.pass(10 * time.Second)
		if lines := texts(logs["m2"]); len(lines) != 1 || !strings.Contains(lines[0], "Source: the cluster does not follow another one; Admin.FollowCluster changes that") {
			t.Errorf("log of m2:\n%s\nwant one line about the ignored source", strings.Join(lines, "\n"))
		}
	})
}
