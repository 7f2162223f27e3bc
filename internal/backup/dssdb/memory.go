// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// memoryKeys is the highest value of _SHM_KEY. The lowest, 1, is the default.
const memoryKeys = 64

const serverProgram = "dssserver"

var errNoMemoryKey = errors.New("every value of _SHM_KEY is in use on this host")

// memoryName identifies the shared memory of a dssserver on its host.
type memoryName struct {
	key      int // _SHM_KEY
	instance int // INST_ID
}

// nameOfSegment takes the name from the two highest bytes of a segment's key (dss_instance.c, dss_shm.h).
func nameOfSegment(key uint32) memoryName {
	return memoryName{key: int(key >> 24), instance: int(key >> 16 & 0xff)}
}

func readMemoryName(home string) (memoryName, error) {
	inst, err := dss.OpenInst(dss.InstPath(home))
	if err != nil {
		return memoryName{}, err
	}
	key, keyErr := inst.Value("_SHM_KEY", release.V602) // the same in all releases
	id, idErr := inst.InstanceID()
	return memoryName{key: int(key.Int()), instance: id}, cmp.Or(keyErr, idErr)
}

// CheckMemory returns an error if a running dssserver uses the shared memory of the stopped instance in a DSS_HOME. dssserver
// does not check that: it attaches to existing segments and initializes them, which destroys the other server's metadata.
//
// Segments that only clients have attached are no obstacle, because a killed server leaves those behind. A server that
// this user cannot inspect is not at risk, because its segments have the mode 0600.
func CheckMemory(home string) error {
	return checkMemory(home, postmaster.AttachedKeys(serverProgram))
}

func checkMemory(home string, attached map[uint32]int) error {
	if len(attached) == 0 {
		return nil // dssserver reports the faults of its file itself
	}
	own, err := readMemoryName(home)
	if err != nil {
		return fmt.Errorf("dssserver configuration: %w", err)
	}
	for key, pid := range attached {
		if nameOfSegment(key) == own {
			return fmt.Errorf("another dssserver on this host (process %d) has _SHM_KEY %d and INST_ID %d, and a start would overwrite its shared memory; "+
				"set a different _SHM_KEY, from 1 to %d, in %s", pid, own.key, own.instance, memoryKeys, dss.InstPath(home))
		}
	}
	return nil
}

// ChooseMemoryKey returns _SHM_KEY for a new instance: the first value that no running dssserver has, counted from a hash.
// If an interrupted run has already written the file in the DSS_HOME, it returns that value.
func ChooseMemoryKey(home string, hash uint32) (int, error) {
	return chooseMemoryKey(home, hash, postmaster.AttachedKeys(serverProgram))
}

func chooseMemoryKey(home string, hash uint32, attached map[uint32]int) (int, error) {
	if written, err := readMemoryName(home); err == nil {
		return written.key, nil
	}
	used := map[int]bool{}
	for key := range attached {
		used[nameOfSegment(key).key] = true
	}
	return firstUnused(used, hash)
}

// scratchMemoryKey returns a value for _SHM_KEY that neither the storage's dssserver nor any segment on this host has.
func (s *Storage) scratchMemoryKey() (int, error) {
	own, err := readMemoryName(s.Home)
	if err != nil {
		return 0, err
	}
	segments, err := os.ReadFile("/proc/sysvipc/shm")
	if err != nil {
		return 0, err
	}
	used := map[int]bool{1: true} // the default, which a stopped instance may have
	used[own.key] = true
	for line := range strings.Lines(string(segments)) {
		var key int64
		if _, err := fmt.Sscan(line, &key); err == nil { // the first line is a header
			used[nameOfSegment(uint32(key)).key] = true
		}
	}
	return firstUnused(used, rand.Uint32())
}

func firstUnused(used map[int]bool, start uint32) (int, error) {
	for i := range uint32(memoryKeys) {
		if key := 1 + int((start+i)%memoryKeys); !used[key] {
			return key, nil
		}
	}
	return 0, errNoMemoryKey
}
