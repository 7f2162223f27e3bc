// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// A cluster of CM can be in a relation that gs_sdr or gs_ddr has made, or be given to that tool again. So the
// files from which that tool knows a relation are kept as it keeps them, and are believed where
// there is no record of this package. gs_sdr takes a relation for one as long as its directory
// is there.

// tool is the one of openGauss's for clusters of this kind.
func (s *Site) tool() gssdr.Tool {
	if s.c.Storage != "" {
		return gssdr.DDR
	}
	return gssdr.SDR
}

func (s *Site) cabin(n *Node) string { return path.Join(s.runDir(n), s.tool().Names().Dir) }

// word is what gs_sdr says of a site.
func word(r record) gssdr.Status {
	switch r.Role {
	case sdr.RolePrimary:
		return gssdr.StatusArchive
	case sdr.RoleStandby:
		return gssdr.StatusRecovery
	case sdr.RoleYielded:
		return gssdr.StatusSwitchover
	}
	return gssdr.StatusNormal
}

// tellTool writes the tool's files when something has changed that they tell, or when they
// were written for a change that did not come on record.
func (s *Site) tellTool(ctx context.Context, old, new record) error {
	same := old.Partner == new.Partner && old.Role == new.Role && old.PeerPort == new.PeerPort && slices.Equal(old.Peers, new.Peers)
	if !s.c.HasCM || same && s.isTold(ctx, new) {
		return nil
	}
	names := s.tool().Names()
	return s.onSeen(ctx, func(ctx context.Context, n *Node) error {
		if new.Partner == "" {
			return s.remove(ctx, n, s.cabin(n))
		}
		if err := s.write(ctx, n, path.Join(s.cabin(n), names.Record), []byte(s.pairOf(new).Record())); err != nil {
			return err
		}
		return s.write(ctx, n, path.Join(s.cabin(n), names.Status), []byte(word(new)))
	})
}

// isTold reports whether each node that answers has the word of the record. It is written last.
func (s *Site) isTold(ctx context.Context, r record) bool {
	if r.Partner == "" {
		return true
	}
	other := make([]bool, len(s.c.Nodes))
	s.each(func(i int, n *Node) {
		text, _, err := s.read(ctx, n, path.Join(s.cabin(n), s.tool().Names().Status))
		other[i] = err == nil && string(text) != string(word(r))
	})
	return !slices.Contains(other, true)
}

// adopt reads a relation that gs_sdr has made; none gives the zero record. The tool has no names
// for the clusters.
func (s *Site) adopt(ctx context.Context) (r record, err error) {
	if !s.c.HasCM || s.c.Partner == "" {
		return r, nil
	}
	names := s.tool().Names()
	for _, n := range s.nodes() {
		text, ok, err := s.read(ctx, n, path.Join(s.cabin(n), names.Record))
		if err != nil || !ok {
			continue // another node can have it
		}
		p, err := gssdr.ParseRecord(names.Record, text)
		if err != nil {
			return r, fmt.Errorf("%s: %w", n.Name, err)
		}
		status, _, err := s.read(ctx, n, path.Join(s.cabin(n), names.Status))
		if err != nil {
			return r, err
		}
		said, err := gssdr.ParseStatus(string(status))
		if err != nil {
			return r, fmt.Errorf("%s: %w", n.Name, err)
		}
		r.Partner, r.PeerPort = s.c.Partner, p.Remote.Port
		for _, peer := range p.Remote.Nodes {
			r.Peers = append(r.Peers, peer.DataIP)
		}
		switch said {
		case gssdr.StatusArchive, gssdr.StatusArchiveFail, gssdr.StatusFullBackup, gssdr.StatusBackupFail:
			r.Role = sdr.RolePrimary
		case gssdr.StatusRecovery, gssdr.StatusRecoveryFail, gssdr.StatusRestore, gssdr.StatusRestoreFail:
			r.Role = sdr.RoleStandby
		}
		return r, nil
	}
	return r, nil
}

// endTool takes away what a task of the tool has left that was begun and not ended: it would
// refuse all others.
func (s *Site) endTool(ctx context.Context) error {
	if !s.c.HasCM {
		return nil
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		var files []string
		for _, task := range gssdr.Tasks() {
			files = append(files, path.Join(s.cabin(n), s.tool().StepFile(task)))
		}
		return s.remove(ctx, n, files...)
	})
}
