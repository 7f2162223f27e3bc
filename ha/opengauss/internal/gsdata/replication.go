// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// upstreamFile is a file in the run directory that describes the last upstream.
const upstreamFile = "upstream.json"

// RememberUpstream saves an upstream's name, because the server stores only its address.
func (d *Dir) RememberUpstream(up ha.Upstream) error {
	text, err := json.Marshal(up)
	if err != nil {
		return err
	}
	if err := d.MakeDir(d.RunDir); err != nil {
		return err
	}
	return d.Write(d.RunPath(upstreamFile), append(text, '\n'))
}

// ReadUpstream returns the upstream that RememberUpstream saved.
func (d *Dir) ReadUpstream() (up ha.Upstream, err error) {
	text, err := os.ReadFile(d.RunPath(upstreamFile))
	if err != nil {
		return up, err
	}
	return up, json.Unmarshal(text, &up)
}

// slotOwnersFile is a file in the run directory that lists the names of all current and former
// members. A standby's slot is named after the standby, so only this list distinguishes a removed
// member's slot from another program's. It also lists the other clusters; see slotCluster in
// package opengauss.
const slotOwnersFile = "slot-owners"

// SlotOwners adds names to slotOwnersFile and returns all names in it.
func (d *Dir) SlotOwners(names []string) ([]string, error) {
	path := d.RunPath(slotOwnersFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	owners := strings.Fields(string(text))
	known := len(owners)
	for _, name := range names {
		if !slices.Contains(owners, name) {
			owners = append(owners, name)
		}
	}
	if len(owners) == known {
		return owners, nil
	}
	return owners, d.Write(path, []byte(strings.Join(owners, "\n")+"\n"))
}

// cascadeMarker is the name of a file in the run directory that marks the server as a cascade
// standby.
const cascadeMarker = "cascade"

// RememberRole saves a standby's role, in case the upstream is unreachable at the next start.
func (d *Dir) RememberRole(role ha.Role) error {
	if role == ha.RoleCascade {
		return d.Mark(cascadeMarker, "receives from a standby")
	}
	return d.Unmark(cascadeMarker)
}

// LastRoleBehind returns the role that was last used to follow an upstream.
func (d *Dir) LastRoleBehind(up ha.Upstream) ha.Role {
	if d.MayBeMarked(cascadeMarker) {
		if last, err := d.ReadUpstream(); err == nil && last.Address == up.Address {
			return ha.RoleCascade
		}
	}
	return ha.RoleStandby
}

// revokedMarker is a file in the run directory. It lists the servers of the other cluster whose
// access was revoked, so that a start does not depend on the store.
const revokedMarker = "revoked"

// Revoked returns the addresses that SetRevoked saved.
func (d *Dir) Revoked() ([]string, error) {
	text, _, err := d.ReadMarker(revokedMarker)
	return strings.Fields(text), err
}

// SetRevoked saves the addresses of the servers whose access is revoked.
func (d *Dir) SetRevoked(addresses []string) error {
	return d.Mark(revokedMarker, strings.Join(addresses, " "))
}
