// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"strings"
	"testing"
)

// TestCheckOfALiveVolume opens a group just before a file grows. The new allocation units lie
// beyond the limit that was read when the group was opened. Check must not report them as damage.
func TestCheckOfALiveVolume(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		img := writeImage(sample())
		core := append([]byte(nil), img.coreBytes()...)
		write := func(edit func(b []byte)) {
			b := append([]byte(nil), core...)
			edit(b)
			for _, backup := range []int64{0, offBackup} {
				img.write(0, backup+offCore, seal(b))
			}
		}
		write(func(b []byte) {
			p64(b, coreVersion, u64(core, coreVersion)-1)
			p64(b, coreAttrs+attrHighWater, int64(u64(core, coreAttrs+attrHighWater))-img.au)
			if !damaged {
				p64(b, coreAttrs+attrFree, int64(u64(core, coreAttrs+attrFree))+img.au)
			}
		})
		g := img.open(t)
		if found, _ := check(t, g); len(found) == 0 || !strings.Contains(found[len(found)-1].String(), "beyond the high-water mark") {
			t.Fatalf("the group as it was: %v", found)
		}
		write(func(b []byte) { // simulate the server's write
			if damaged {
				p64(b, coreAttrs+attrFree, int64(5))
			}
		})
		found, done := check(t, g)
		if damaged && (done.Faults != 1 || !strings.Contains(found[0].String(), "free: is 5, want")) || !damaged && len(found) > 0 {
			t.Errorf("damaged %v: %v, %+v; want one fault about the free count if damaged, and otherwise none", damaged, found, done)
		}
	}
}
