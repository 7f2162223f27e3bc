// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"encoding/json"
	"os"

	"github.com/gausskit/gausskit/ha"
)

// Birth is the state of the control file just after a new database was created. It is kept in a
// marker file, which is removed once the database may have received writes.
//
// The data may be discarded only if the marker exists and the control file still matches it.
// Starting the server as a primary always changes the control file: the server records "in
// production" before it accepts connections, and writes a new checkpoint when it shuts down
// cleanly. Replacing the data with another database changes the system identifier.
type Birth struct {
	SystemID   string `json:"systemId"`
	Checkpoint ha.LSN `json:"checkpoint"`
	Timeline   uint32 `json:"timeline,omitempty"`
}

// Text returns the content of the marker.
func (b Birth) Text() (string, error) {
	text, err := json.Marshal(b)
	return string(text), err
}

// ReadBirth reads a marker. An unreadable marker counts as absent.
func ReadBirth(path string) (b Birth, ok bool) {
	text, err := os.ReadFile(path)
	ok = err == nil && json.Unmarshal(text, &b) == nil && b.SystemID != "" && b.SystemID != "0"
	return b, ok
}
