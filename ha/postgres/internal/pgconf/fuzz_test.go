// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf_test

import (
	"reflect"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// FuzzConf checks that any value survives a round trip.
func FuzzConf(f *testing.F) {
	f.Add("work_mem", "1MB")
	f.Add("a.b", `it's \ 'quoted' \101`)
	f.Fuzz(func(t *testing.T, name, value string) {
		if settings, err := pgconf.Parse(name + " = " + value); err == nil {
			text, err := pgconf.Format(settings)
			if err != nil {
				return // an escape sequence produced a line break
			}
			again, err := pgconf.Parse(text)
			if err != nil || !reflect.DeepEqual(again, settings) {
				t.Errorf("%q: %q, then %q, %v; want the same value", text, settings, again, err)
			}
		}
		quoted, err := pgconf.Quote(value)
		if err != nil {
			return
		}
		got, err := pgconf.Parse("x = " + quoted)
		if err != nil || got["x"] != value {
			t.Errorf("%q was written as %s and read as %q, %v", value, quoted, got["x"], err)
		}
	})
}

func FuzzSyncNames(f *testing.F) {
	for _, s := range []string{`ANY 1 ("m2","m-3")`, "FIRST 2 (a, b, c)", "2 (a,b)", "a, b", "*", `"a""b"`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		set, err := pgconf.ParseSync(text)
		if err != nil || set.Has("gausskit:guard") || set.K > len(set.Members) {
			return
		}
		out, err := pgconf.FormatSync(set)
		if err != nil {
			t.Fatalf("%q gave %+v, which cannot be written: %v", text, set, err)
		}
		again, err := pgconf.ParseSync(out)
		if err != nil || !again.Equal(set) {
			t.Errorf("%q: %+v, then %+v, %v; want the same value", out, set, again, err)
		}
	})
}
