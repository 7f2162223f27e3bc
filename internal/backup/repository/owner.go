// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// A clone of a host has the database, the records and the credentials of its original, so only its address tells them
// apart. An archive therefore lists the addresses of the members that may change it. A member that finds itself in that
// list writes a permit to its run directory, without which the script archives nothing.

// Claimant identifies a member to an archive. In Kubernetes, an openGauss server's address changes with its Pod, but that of its store node stays.
type Claimant struct {
	Name    ha.MemberID
	Address string                 // of its server
	Nodes   map[ha.MemberID]string // the addresses of all members' nodes in the embedded store
}

func (c Claimant) addressesOf(name ha.MemberID, server string) []string {
	return slices.DeleteFunc([]string{c.Nodes[name], server}, func(address string) bool { return address == "" })
}

// Addresses returns the member's own addresses, the most stable one first.
func (c Claimant) Addresses() []string { return c.addressesOf(c.Name, c.Address) }

func (a Archive) lists(address string) bool { return slices.Contains(a.Owners, address) }

// IsOwnedBy reports whether a member may change the archive. The first primary claims an archive without owners.
func (a Archive) IsOwnedBy(c Claimant) bool {
	return len(a.Owners) == 0 || slices.ContainsFunc(c.Addresses(), a.lists)
}

// IsOwnedByAStandby reports whether a standby that streams in a member's cluster owns the archive.
func (a Archive) IsOwnedByAStandby(c Claimant, s *ha.ClusterStatus) bool {
	return slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool {
		streams := m.Alive && !m.Stale && m.Status.Streaming
		return streams && slices.ContainsFunc(c.addressesOf(m.Name, m.Status.Address), a.lists)
	})
}

// NextOwners returns the owners that a primary records. An absent member stays an owner, but does
// not become one, because the records of a clone list the original's members as absent.
func (a Archive) NextOwners(c Claimant, s *ha.ClusterStatus) []string {
	owners := c.Addresses()
	if len(s.Members) == 0 { // the store is unavailable
		owners = append(owners, a.Owners...)
	}
	for i := range s.Members {
		m := &s.Members[i]
		for _, address := range c.addressesOf(m.Name, m.Status.Address) {
			if m.Alive || a.lists(address) {
				owners = append(owners, address)
			}
		}
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}

// ownersAnnotation is the key under which pgBackRest keeps the owners with a backup. The newest one counts.
const ownersAnnotation = "gausskit-owners"

func (p pgBackRest) SetOwners(ctx context.Context, a Archive, owners []string) error {
	last, text := a.Latest(), strings.Join(owners, ",")
	if last.Label == "" || last.owners == text {
		return nil
	}
	_, err := p.run(ctx, shortTimeout, p.command(briefIO, "--stanza="+a.Name, "--set="+last.Label, "--annotation="+ownersAnnotation+"="+text, "annotate"))
	return err
}

// ownersKey is the key of a line with an owner in the result of catalogLines.
const ownersKey = "owners"

func (p probackup) SetOwners(ctx context.Context, a Archive, owners []string) error {
	if slices.Equal(a.Owners, owners) {
		return nil
	}
	const script = `mkdir -p "${1%/*}"; cat >"$1.new"; sync "$1.new"; mv -f "$1.new" "$1"`
	args := []string{"-ec", script, "sh", p.path(ownersKey, a.Name)}
	_, err := p.run(ctx, shortTimeout, command.Cmd{Path: "/bin/sh", Args: args, Stdin: []byte(strings.Join(owners, "\n") + "\n")})
	return err
}

func (s Setup) permitFile() string { return filepath.Join(s.RunDir, archiver.PermitFile) }

func (s Setup) permit(archive string) string {
	return cmp.Or(s.Member.Addresses()...) + " " + s.Home().String() + "/" + archive
}

// IsPermitted reports whether the member has found the archive at this location, and has owned it at the last check.
func (s Setup) IsPermitted(archive string) bool {
	text, _ := os.ReadFile(s.permitFile()) // an unreadable permit is written again
	return string(text) == s.permit(archive)+"\n"
}

// Permit allows the member's server to write to an archive.
func (s Setup) Permit(archive string, owner atomicfile.Owner) error {
	if s.IsPermitted(archive) {
		return nil
	}
	return atomicfile.Write(s.permitFile(), []byte(s.permit(archive)+"\n"), 0o600, owner)
}

// Revoke undoes Permit.
func (s Setup) Revoke() error { return atomicfile.Remove(s.permitFile()) }
