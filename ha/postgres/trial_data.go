// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
)

// dataFault returns why the server would reject settings because of the slots and prepared transactions
// in its data directory, or "". A trial start has neither. A prepared transaction has a file only after
// a checkpoint.
func (e *Engine) dataFault(settings map[string]string) string {
	// The offsets are in ReplicationSlotOnDisk (slot.c). The server discards slots that are not persistent.
	const database, persistency = 80, 84
	data := os.DirFS(e.cfg.DataDir)
	states, _ := fs.Glob(data, "pg_replslot/*/state") // the patterns are valid
	prepared, _ := fs.Glob(data, "pg_twophase/*")
	slots := 0
	for _, name := range states {
		state, err := e.dir.ReadFile(e.dir.Path(name))
		if err != nil || len(state) < persistency+4 || binary.NativeEndian.Uint32(state[persistency:]) != 0 {
			continue
		}
		slots++
		isLogical := binary.NativeEndian.Uint32(state[database:]) != 0
		if level := settings["wal_level"]; isLogical && level != "" && !strings.EqualFold(level, "logical") {
			return fmt.Sprintf("the logical replication slot %s needs wal_level = logical", path.Base(path.Dir(name)))
		}
	}
	if limit, err := strconv.Atoi(settings["max_replication_slots"]); err == nil && slots > limit {
		return fmt.Sprintf("max_replication_slots is %d, but %d replication slots exist", limit, slots)
	}
	if limit, err := strconv.Atoi(settings["max_prepared_transactions"]); err == nil && len(prepared) > limit {
		return fmt.Sprintf("max_prepared_transactions is %d, but the number of prepared transactions is %d", limit, len(prepared))
	}
	return ""
}
