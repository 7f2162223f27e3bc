// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// VolumeState is the state of a volume in its group (volume_slot_e in
// src/common/persist/dss_ctrl_def.h).
type VolumeState int

// The volume states. Only volumes in use hold data. The transitional states are seen if a server
// stopped while changing the group; it undoes the change at its next start.
const (
	VolumeFree VolumeState = iota // an empty slot
	VolumeInUse
	VolumePreparing
	VolumeAdding
	VolumeRemoving
	VolumeReplacing
)

// String returns the name of the state.
func (s VolumeState) String() string {
	return enum.Name(s, []string{"free", "in use", "preparing", "adding", "removing", "replacing"})
}

// Volume is one volume of a group. Sizes are in bytes.
type Volume struct {
	ID        int
	Path      string // path of the volume on the servers that use the group
	Device    string // the name used to open the volume; "" if the volume was not passed to Open
	State     VolumeState
	Size      int64 // size recorded in the group's metadata
	HighWater int64 // offset at which the never-allocated space begins
	Free      int64 // space beyond the high-water mark, excluding recycled files
}

// volumeControl lists the volumes of a group, by id.
type volumeControl struct {
	version uint64
	defs    [maxVolumes]volumeDef
}

type volumeDef struct {
	id    int
	state VolumeState
	path  string
}

func parseVolumes(d *device, b []byte, off int64) (*volumeControl, error) {
	v := &volumeControl{version: u64(b, volsVersion)}
	for i := range v.defs {
		at := volsDefs + i*defSize
		packed := u64(b, at)
		def := volumeDef{id: int(packed & 0xffff), state: VolumeState(packed >> 16 & 7)}
		if def.state == VolumeFree {
			continue
		}
		bad := func(field, format string, args ...any) (*volumeControl, error) {
			return nil, d.corrupt(off+int64(at), fmt.Sprintf("volume control: defs[%d]", i), field, format, args...)
		}
		if def.state > VolumeReplacing {
			return bad("flag", "is %d, want at most %d", int(def.state), int(VolumeReplacing))
		}
		if def.id != i {
			return bad("id", "is %d", def.id)
		}
		var ok bool
		if def.path, ok = text(b[at+defName : at+defName+pathSize]); !ok || def.path == "" {
			return bad("name", "is %q, which is not a valid path", def.path)
		}
		v.defs[i] = def
	}
	if v.defs[0].state == VolumeFree {
		return nil, d.corrupt(off+volsDefs, "volume control: defs[0]", "flag", "says that the entry volume is not in use")
	}
	return v, nil
}
