// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"bytes"
	"reflect"
	"testing"
)

func FuzzRequest(f *testing.F) {
	f.Add(uint32(OpRename), int32(-1), int32(0x20000001), int64(-512), int64(8192), "+data/a", "+data/b")
	f.Add(uint32(opMore), int32(0), int32(0), int64(1<<40), int64(0), "", "")
	f.Fuzz(func(t *testing.T, op uint32, flags, handle int32, x, y int64, a, b string) {
		if Op(op) > opMore || len(a) > MaxText || len(b) > MaxText {
			return
		}
		want := Call{Op: Op(op), Flags: flags, Handle: handle, X: x, Y: y, A: a, B: b}
		got, err := parseRequest(appendRequest(nil, want))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	f.Add(uint8(0), int32(0), int64(512), "", []byte("data"))
	f.Add(uint8(1), int32(2190), int64(0), "The file a of +data/a does not exist", []byte(nil))
	f.Add(uint8(2), int32(0), int64(0), "dss_fallocate", []byte(nil))
	f.Add(uint8(0), int32(0), int64(7), "", make([]byte, maxInline+1))
	f.Fuzz(func(t *testing.T, kind uint8, code int32, n int64, text string, data []byte) {
		if n < 0 || len(text) > maxInline {
			return
		}
		want := Result{Failed: kind%3 > 0, Missing: kind%3 == 2, Code: code, N: n}
		if want.Failed {
			want.Text = text
		} else if len(data) > 0 {
			want.Data = data
		}
		got, inSlot, err := parseAnswer(appendAnswer(nil, want))
		if len(want.Data) > maxInline {
			if inSlot != int64(len(want.Data)) {
				t.Errorf("%d bytes in the slot, want %d", inSlot, len(want.Data))
			}
			want.Data, inSlot = nil, 0
		}
		if err != nil || inSlot != 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
	})
}

// FuzzHostileMessages decodes arbitrary bytes. Decoding must not panic, and every accepted message
// must be encodable again.
func FuzzHostileMessages(f *testing.F) {
	f.Add(appendRequest(nil, Call{Op: OpOpen, A: "+data/a"}))
	f.Add(appendAnswer(nil, Result{Failed: true, Code: 304, Text: "uds connection is closed"}))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := parseRequest(b); err == nil && !bytes.Equal(appendRequest(nil, c), b) {
			t.Errorf("request % x became % x", b, appendRequest(nil, c))
		}
		if r, inSlot, err := parseAnswer(b); err == nil && inSlot == 0 {
			if got := appendAnswer(nil, r); !bytes.Equal(got, b) {
				t.Errorf("answer % x became % x", b, got)
			}
		}
	})
}
