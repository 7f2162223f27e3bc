// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"time"
)

// FuzzLogLine parses messages in the format of log_line in libdss.c, as well as arbitrary bytes.
func FuzzLogLine(f *testing.F) {
	f.Add(uint32(1), uint32(2), uint32(7), "src/a/dss_api.c", "libdss", "connected to server 7", []byte("short"))
	f.Add(uint32(0), uint32(300), uint32(0), "", "", "", []byte{})
	f.Fuzz(func(t *testing.T, log, level, line uint32, file, module, text string, hostile []byte) {
		if l, ok := parseLogLine(hostile); ok && len(hostile) < 15 {
			t.Errorf("%q became %+v; want a refusal of fewer than 15 bytes", hostile, l)
		}
		if strings.Contains(file+module+text, "\x00") {
			return
		}
		var b []byte
		for _, n := range []uint32{log, level, line} {
			b = binary.NativeEndian.AppendUint32(b, n)
		}
		b = append(b, file+"\x00"+module+"\x00"+text+"\x00"...)
		l, ok := parseLogLine(b)
		if !ok || l.Debug != (log == 1) || l.Level != LogLevel(min(level, 255)) || l.Line != int(int32(line)) ||
			!strings.HasSuffix(file, l.File) || l.Module != module || l.Text != strings.TrimSpace(text) {
			t.Errorf("%q became %+v; want the fields that were encoded", b, l)
		}
	})
}

// TestStatusOfTheLibrary parses the status structure that the library returns. The 5.0.0 library
// fills in only the first number, and the parser must not guess the remaining fields.
func TestStatusOfTheLibrary(t *testing.T) {
	b := make([]byte, statusSize)
	binary.NativeEndian.PutUint32(b, 2)
	if s, err := parseStatus(b); !errors.Is(err, errors.ErrUnsupported) || s != (Status{}) {
		t.Errorf("parseStatus of the 5.0.0 layout = %+v, %v; want the zero value and ErrUnsupported", s, err)
	}
	copy(b[4:], "open")
	binary.NativeEndian.PutUint32(b[40:], 1)
	binary.NativeEndian.PutUint32(b[44:], 3)
	if s, err := parseStatus(b); err != nil || s.State != InstanceState(2) || s.Instance != 1 || s.Master != 3 || s.Maintenance {
		t.Errorf("parseStatus = %+v, %v; want state 2, instance 1, master 3 and no maintenance", s, err)
	}
	if _, err := parseStatus(b[:statusSize-1]); !errors.Is(err, ErrOutput) {
		t.Errorf("cut short: %v; want ErrOutput", err)
	}
}

func FuzzFileInfo(f *testing.F) {
	f.Add(int64(8388608), int64(5632), int64(1770000000), int64(1770000001), uint32(1), "f1")
	f.Add(int64(0), int64(0), int64(-1), int64(1<<40), uint32(4), "")
	f.Fuzz(func(t *testing.T, allocated, size, created, updated int64, kind uint32, name string) {
		if len(name) > 63 || strings.Contains(name, "\x00") {
			return
		}
		b := make([]byte, statSize)
		for i, n := range []int64{allocated, size, created, updated} {
			binary.NativeEndian.PutUint64(b[8*i:], uint64(n))
		}
		copy(b[32:], name)
		binary.NativeEndian.PutUint32(b[96:], kind)
		info, err := parseInfo("stat", "+data/f", b)
		if err != nil || info.Name() != name || info.Size() != size || info.Allocated() != allocated ||
			!info.Created().Equal(time.Unix(created, 0)) || !info.ModTime().Equal(time.Unix(updated, 0)) ||
			info.Type() >= numTypes || info.IsDir() != (kind == 0) {
			t.Errorf("% x became %v, %v", b, info, err)
		}
		if _, err := parseInfo("stat", "+data/f", b[:statSize-1]); err == nil {
			t.Error("parseInfo accepts a truncated structure")
		}
	})
}

func TestRelativeLinksAreResolved(t *testing.T) {
	for _, test := range []struct{ from, target, want string }{
		{"data/link", "data/f", "f"},
		{"data/a/link", "data/b/f", "../b/f"},
		{"data/a/b/link", "data/a/f", "../f"},
		{"data/link", "xlog/f", "../xlog/f"},
		{"data/a/link", "data/a", "../a"},
		{"data/a/link", "data", "../../data"},
	} {
		if got := relative(strings.Split(test.from, "/"), strings.Split(test.target, "/")); got != test.want {
			t.Errorf("%s -> %s: %s, want %s", test.from, test.target, got, test.want)
		}
	}
}
