// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

func FuzzPidFile(f *testing.F) {
	f.Add("4711\n/srv/m1\n1700000000\n5432\n/srv/m1.run\n127.0.0.1\n  5432001    196608\nready   \n")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := pgdata.ParsePidFile(text)
		if err != nil {
			return
		}
		again, err := pgdata.ParsePidFile(fmt.Sprintf("%d\n%s\n%d\n%d\n%s\n%s\n\n%s\n", p.PID, p.DataDir, p.Start, p.Port, p.Socket, map[bool]string{true: "*"}[p.Listens], p.Status))
		if err != nil || again != p {
			t.Errorf("%+v, then %+v, %v; want the same value", p, again, err)
		}
	})
}

func FuzzControl(f *testing.F) {
	f.Add("Database system identifier: 1\nDatabase cluster state: shut down\n", uint64(1))
	f.Fuzz(func(t *testing.T, text string, lsn uint64) {
		c, err := pgdata.ParseControl(text)
		if err != nil {
			return
		}
		if end := c.RecordEnd(ha.LSN(lsn), 100); c.BlockSize > 64 && lsn < 1<<62 && uint64(end) < lsn {
			t.Errorf("a record at %v ends at %v", ha.LSN(lsn), end)
		}
	})
}

func FuzzHistory(f *testing.F) {
	f.Add("1\t0/3000148\tno recovery target specified\n2\t1/5000000\tx\n")
	f.Fuzz(func(t *testing.T, text string) {
		branches, err := pgformat.ParseHistory(text)
		if err != nil {
			return
		}
		var b strings.Builder
		for _, br := range branches {
			fmt.Fprintf(&b, "%d\t%v\treason\n", br.TLI, br.End)
		}
		if again, err := pgformat.ParseHistory(b.String()); err != nil || !reflect.DeepEqual(again, branches) {
			t.Errorf("%v, then %v, %v; want the same value", branches, again, err)
		}
	})
}
