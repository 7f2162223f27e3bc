// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bytes"
	"testing"
)

func FuzzReadOpening(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x10\x04\xd2\x16\x2epid.key.rest"))
	f.Add([]byte("\x00\x00\x00\x08\x04\xd2\x16\x2f\x16"))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bytes.NewReader(data)
		o, err := readOpening(r)
		if read := data[:len(data)-r.Len()]; !bytes.Equal(o, read) || err != nil && (o.cancels() || o.negotiates()) {
			t.Errorf("read %q, but returned %q and %v", read, o, err)
		}
	})
}
