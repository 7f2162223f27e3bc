// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRecordsMoveBetweenVolumes(t *testing.T) {
	other, err := os.MkdirTemp("/dev/shm", "records")
	if err != nil {
		t.Skipf("no second volume: %v", err)
	}
	defer os.RemoveAll(other)
	d := &gsdata.Dir{DataDir: t.TempDir(), RunDir: other}
	from := d.Path("pg_audit")
	testkit.Must(t, os.MkdirAll(from+"/done", 0o700), os.WriteFile(from+"/done/0_adt", []byte("record"), 0o600))
	if err := d.MoveRecords(from, d.AuditDir(), false); !errors.Is(err, syscall.EXDEV) {
		t.Skipf("no second volume: %v", err)
	}
	socket, err := net.Listen("unix", from+"/s")
	testkit.Must(t, err)
	err = d.MoveRecords(from, d.AuditDir(), true)
	if left, _ := os.ReadDir(other); err == nil || len(left) > 0 {
		t.Errorf("a move of a socket = %v, and leaves %v; want an error and nothing", err, left)
	}
	testkit.Must(t, socket.Close(), d.MoveRecords(from, d.AuditDir(), true))
	text, err := os.ReadFile(d.AuditDir() + "/done/0_adt")
	if left, _ := gsdata.HasRecords(from); err != nil || string(text) != "record" || left {
		t.Errorf("the moved file has %q, %v, and the source has records: %t; want only the moved record", text, err, left)
	}
}

func TestOnlyTheOldestLogsArePruned(t *testing.T) {
	d := &gsdata.Dir{DataDir: t.TempDir()}
	for i, name := range []string{"notes.txt", "d.log", "c.csv", "b.log", "a.log", "a.csv"} {
		at := time.Unix(int64(1000+i), 0)
		testkit.Must(t, os.WriteFile(d.Path(name), make([]byte, 10), 0o600), os.Chtimes(d.Path(name), at, at))
	}
	for _, tt := range []struct {
		limit int64
		want  string
	}{{50, "[]"}, {35, "[d.log c.csv]"}, {0, "[b.log]"}} {
		if deleted, err := d.PruneLogs(d.DataDir, tt.limit); err != nil || fmt.Sprint(deleted) != tt.want {
			t.Errorf("PruneLogs(%d) = %v, %v; want %s", tt.limit, deleted, err, tt.want)
		}
	}
}
