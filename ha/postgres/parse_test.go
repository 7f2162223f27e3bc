// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
)

func TestParseVersion(t *testing.T) {
	for text, want := range map[string]int{
		"postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)\n": 15, "postgres (PostgreSQL) 18beta1\n": 18, "postgres (PostgreSQL) 9.6.24": 9,
	} {
		if got, err := postgres.ParseVersion(text); err != nil || got != want {
			t.Errorf("ParseVersion(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "gaussdb (openGauss 5.0.0)", "postgres (PostgreSQL) x"} {
		if got, err := postgres.ParseVersion(text); err == nil {
			t.Errorf("ParseVersion(%q) = %d, want an error", text, got)
		}
	}
	for major, want := range map[int]bool{12: false, 13: true, 14: true, 15: true, 18: true, 99: true} {
		if got, err := postgres.ReloadsConninfo(major); err != nil || got != want {
			t.Errorf("release %d reloads primary_conninfo: %v, %v", major, got, err)
		}
	}
	if _, err := postgres.ReloadsConninfo(11); err == nil {
		t.Error("release 11 is not refused")
	}
}

func TestSlotNames(t *testing.T) {
	long := strings.Repeat("a", 62)
	seen := map[string]ha.MemberID{}
	for _, m := range []ha.MemberID{"m1", "m-1", "m_1", "m_d1", "m__1", "m--1", "m.1", "m_p1", ha.MemberID(long), ha.MemberID(long + "b"), ha.MemberID(long + "c")} {
		name := postgres.SlotName(m)
		if other, taken := seen[name]; taken || len(name) > 63 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
			t.Errorf("%s: %q (also %q); want a unique name of at most 63 lower-case letters, digits and underscores", m, name, other)
		}
		seen[name] = m
	}
}

func TestReceiverIsReadFromProcessTitle(t *testing.T) {
	for title, want := range map[string]string{
		"postgres: walsender gausskit 10.0.0.2(53110) streaming 0/3000148":            "gausskit",
		"postgres: orders: walsender debezium shop 10.0.0.9(53110) START_REPLICATION": "debezium",
		"postgres: walwriter ":            "",
		"vi postgres: walsender a b":      "",
		"postgres: app shop [local] idle": "",
	} {
		if got := postgres.ReceiverOf(title); got != want {
			t.Errorf("%q: %q, want %q", title, got, want)
		}
	}
}
