// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// FormatSync formats a synchronous set.
func FormatSync(s ha.SyncSet) (string, error) { return formatSync(s) }

// SyncInForce returns the set that commits wait for.
func SyncInForce(names, mostAvailable, commit, stream string) (ha.SyncSet, error) {
	return syncInForce(names, mostAvailable, commit, stream)
}

// ReceiversOf lists the standbys among the senders.
func ReceiversOf(senders []Downstream) []ha.Receiver { return receiversOf(senders) }

// StandbyName extracts the standby's name from the application name of a sender.
func StandbyName(application string) string { return standbyName(application) }

// Waiting compares a file's settings with rows of pg_settings.
func Waiting(file conf.Settings, rows []Row) []string { return waiting(file, rows) }

// RoleRequest returns the request that changes a DCF node's role on a server of the given release.
func RoleRequest(r release.Release, to dcf.Role) (string, error) { return roleRequest(r, to) }

// Silence returns the receiver timeout for the upstream's Patience.
func Silence(up ha.Upstream) string { return silence(up) }

// ReadPosition parses the columns received, term and lsn.
func ReadPosition(row Row) (Position, error) { return readPosition(row) }

// ReadSentFiles parses the blocks of a backup of secure files.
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

// MayChange returns nil if the engine may promote a running server or change its upstream.
func MayChange(s HAState) error { return mayChange(s) }

// KnownAs returns the application_name that a server uses with an upstream.
func KnownAs(m ha.MemberID, up ha.Upstream) string { return knownAs(m, up) }
