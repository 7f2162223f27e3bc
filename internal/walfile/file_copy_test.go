// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/walfile"
	"github.com/gausskit/gausskit/internal/walfile/waltest"
)

func TestCopyScanFindsAChangeOfTheSource(t *testing.T) {
	const template, clone, other = 5, 6, 7
	for name, header := range map[string][]byte{
		"no image":         {0, 0x20, 0, 0},
		"image":            {0, 0x10, 0, 0, 9, 9, 9, 9, 0x01},
		"compressed image": {0, 0x10, 0, 0, 9, 9, 9, 9, 0x07, 9, 9},
	} {
		t.Run(name, func(t *testing.T) {
			b, path := waltest.New(walfile.PostgreSQL), t.TempDir()
			var scan walfile.CopyScan
			read := func() walfile.FileCopy {
				b.Write(t, path)
				dir, err := walfile.Open(path, walfile.PostgreSQL)
				if err == nil {
					err = scan.Read(t.Context(), dir.Log(1, nil))
				}
				if err != nil {
					t.Fatal(err)
				}
				return scan.Unsafe
			}
			b.ChangeIn(template, header...)
			want := walfile.FileCopy{End: b.CopyDatabase(clone, template), Database: clone, Source: template}
			b.ChangeIn(clone, header...)
			b.ChangeIn(other, header...)
			if got := read(); got.End != 0 {
				t.Fatalf("with an unchanged source: got %+v, want nothing", got)
			}
			want.Changed = b.ChangeIn(template, header...)
			b.CopyDatabase(other, other)
			if got := read(); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}
