// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"os"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// FormatSync writes a synchronous set.
func FormatSync(s ha.SyncSet) (string, error) { return formatSync(s) }

// SyncInForce says what commits wait for.
func SyncInForce(names, mostAvailable, commit, stream string) (ha.SyncSet, error) {
	return syncInForce(names, mostAvailable, commit, stream)
}

// ReceiversOf lists the standbys among the senders.
func ReceiversOf(senders []Downstream) []ha.Receiver { return receiversOf(senders) }

// StandbyName takes the standby's name out of what the server calls a sender.
func StandbyName(application string) string { return standbyName(application) }

// LockCtl takes gs_ctl's lock until the file is closed.
func LockCtl(dataDir string) (*os.File, error) {
	return lockCtl(dataDir, atomicfile.Owner{}, CommandFailover)
}

// Waiting compares a file's settings with rows of pg_settings.
func Waiting(file conf.Settings, rows []Row) []string { return waiting(file, rows) }

// RoleRequest is what the server of a release reads when a DCF node's role is to change.
func RoleRequest(r release.Release, to dcf.Role) (string, error) { return roleRequest(r, to) }

// Silence is the receiver's time-out for a patience.
func Silence(up ha.Upstream) string { return silence(up) }

// ReadPosition reads received, term and lsn.
func ReadPosition(row Row) (Position, error) { return readPosition(row) }

// ReadSentFiles reads the blocks of a backup of secure files.
func ReadSentFiles(blocks ...[]byte) (map[string][]byte, error) {
	var s sentFiles
	for _, b := range blocks {
		if err := s.take(b); err != nil {
			return nil, err
		}
	}
	files := map[string][]byte{}
	for _, f := range s.files {
		files[f.name] = f.data
	}
	return files, s.end()
}

// MayChange reports whether the engine may order a running server about.
func MayChange(s HAState) error { return mayChange(s) }

// KnownAs is what a server calls itself to an upstream.
func KnownAs(m ha.MemberID, up ha.Upstream) string { return knownAs(m, up) }

// SetPatience changes how long a server may take to end in order before a new start.
func (e *Engine) SetPatience(d time.Duration) { e.patience = d }

// ApplicationName is the name that the engine would give its server for an upstream.
func (e *Engine) ApplicationName(up ha.Upstream) string { return e.applicationName(up) }
