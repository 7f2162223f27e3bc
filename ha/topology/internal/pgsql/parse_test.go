// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
)

func FuzzSync(f *testing.F) {
	for text, want := range map[string]string{
		"": "0 []", "*": "1 [*]", "a, 2": "1 [a 2]", "2(a,b)": "2 [a b]", `any 2 ("x""y", "a,b",any)`: `2 [x"y a,b any]`,
		"ANY 1 (a, b), ANY 2 (c, d)": "3 [a b c d]",
	} {
		if sync := ParseSync(text); fmt.Sprint(sync.Required, sync.Names) != want {
			f.Errorf("%s: %d %v, want %s", text, sync.Required, sync.Names, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		sync := ParseSync(text)
		if sync.Required > 100 {
			return
		}
		if after := PromotedSync(topology.Member{Name: "a"}, topology.Promotion{Sync: sync}); ParseSync(after).Required != sync.Required {
			t.Errorf("%q becomes %q; want the same number of required standbys", text, after)
		}
	})
}

func TestManagerInChargeIsReported(t *testing.T) {
	for other, want := range map[string]topology.Manager{
		"Patroni": topology.Patroni, "Patroni heartbeat": topology.Patroni, "cm_agent": topology.CM, "Patroni ctl": topology.Gausskit,
	} {
		if got := ManagerOf(Rows{{"application_name": "gausskit:manager"}, {"application_name": other}}); got != want {
			t.Errorf("beside a session of %q, the manager is %q, want %q", other, got, want)
		}
	}
}

func TestPromotedSync(t *testing.T) {
	for setting, want := range map[string]string{
		"": "", "*": "*", "ANY 1 (a, b)": `ANY 1 ("b", "p:1")`, "A": `FIRST 1 ("b", "p:1")`, "3 (a, b, c)": `FIRST 3 ("b", "c", "p:1")`,
	} {
		p := topology.Promotion{Sync: ParseSync(setting), Former: topology.Member{Address: "p:1"}, Replicas: []topology.Member{{Name: "b"}}}
		if got := PromotedSync(topology.Member{Name: "a"}, p); got != want {
			t.Errorf("%s becomes %s, want %s", setting, got, want)
		}
	}
}

func TestPasswordFile(t *testing.T) {
	const clean = "# comment\ndb1:2:*:u:other\nDB1:1:postgres:u:a\\:b\\\\ \n\\:\\:1:*:*:*:six\n"
	wide := "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00"
	path := filepath.Join(t.TempDir(), "pgpass")
	t.Setenv("PGPASSFILE", path)
	for _, text := range []string{clean, "\ufeff" + clean, strings.ReplaceAll(clean, "\n", "\r\n"), wide} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for host, want := range map[string]string{"db1": `a:b\ `, "::1": "six", "db2": ""} {
			if got, err := filePassword(host, "1", "postgres", "u"); got != want || err != nil {
				t.Errorf("%s in %q: %q, %v; want %v and no error", host, text, got, err, want)
			}
		}
	}
}
