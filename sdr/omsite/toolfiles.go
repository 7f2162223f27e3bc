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

// A CM cluster may be in a relation that gs_sdr or gs_ddr created, or may later be operated with
// that tool again. This package therefore maintains the tool's files in the tool's format, and
// relies on them when it has no record of its own. gs_sdr assumes that a relation exists as long as
// the gs_sdr directory exists.

func (s *Site) toolDir(n *Node) string {
	return path.Join(s.runDir(n), s.procedures().tool().Names().Dir)
}

// toolStatus returns the status that gs_sdr would record for a site.
func toolStatus(r record) gssdr.Status {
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

// writeToolFiles updates the files of gs_sdr or gs_ddr if the new relation record changes their
// content. It also rewrites them if an earlier run updated the files but did not save the record.
func (s *Site) writeToolFiles(ctx context.Context, old, new record) error {
	same := old.Partner == new.Partner && old.Role == new.Role && old.PeerPort == new.PeerPort && slices.Equal(old.Peers, new.Peers)
	if !s.c.HasCM || same && s.toolFilesMatch(ctx, new) {
		return nil
	}
	names := s.procedures().tool().Names()
	return s.onReachable(ctx, func(ctx context.Context, n *Node) error {
		if new.Partner == "" {
			return s.remove(ctx, n, s.toolDir(n))
		}
		if err := s.write(ctx, n, path.Join(s.files(n), rewriteFile), fmt.Append(nil, new.Saved+1)); err != nil {
			return err
		}
		if err := s.write(ctx, n, path.Join(s.toolDir(n), names.Record), []byte(s.pairOf(new).Record())); err != nil {
			return err
		}
		return s.write(ctx, n, path.Join(s.toolDir(n), names.Status), []byte(toolStatus(new)))
	})
}

// toolFilesMatch reports whether the status file of each responding node matches the record. That
// file is written last.
func (s *Site) toolFilesMatch(ctx context.Context, r record) bool {
	if r.Partner == "" {
		return true
	}
	other := make([]bool, len(s.c.Nodes))
	s.each(func(i int, n *Node) {
		text, _, err := s.read(ctx, n, path.Join(s.toolDir(n), s.procedures().tool().Names().Status))
		other[i] = err == nil && string(text) != string(toolStatus(r))
	})
	return !slices.Contains(other, true)
}

// adopt reads a relation that gs_sdr created, and returns the zero record if there is none. The
// files of gs_sdr contain no cluster names.
func (s *Site) adopt(ctx context.Context) (r record, err error) {
	if !s.c.HasCM || s.c.Partner == "" {
		return r, nil
	}
	names := s.procedures().tool().Names()
	for _, n := range s.nodes() {
		text, ok, err := s.read(ctx, n, path.Join(s.toolDir(n), names.Record))
		if err != nil || !ok {
			continue // another node may have the file
		}
		p, err := gssdr.ParseRecord(names.Record, text)
		if err != nil {
			return r, fmt.Errorf("%s: %w", n.Name, err)
		}
		status, _, err := s.read(ctx, n, path.Join(s.toolDir(n), names.Status))
		if err != nil {
			return r, err
		}
		output, err := gssdr.ParseStatus(string(status))
		if err != nil {
			return r, fmt.Errorf("%s: %w", n.Name, err)
		}
		r.Partner, r.PeerPort = s.c.Partner, p.Remote.Port
		for _, peer := range p.Remote.Nodes {
			r.Peers = append(r.Peers, peer.DataIP)
		}
		r.Role = roleIn(output)
		return r, nil
	}
	return r, nil
}

// roleIn returns the role of a site with the given status, or "".
func roleIn(status gssdr.Status) sdr.Role {
	switch status {
	case gssdr.StatusArchive, gssdr.StatusArchiveFail, gssdr.StatusFullBackup, gssdr.StatusBackupFail:
		return sdr.RolePrimary
	case gssdr.StatusRecovery, gssdr.StatusRecoveryFail, gssdr.StatusRestore, gssdr.StatusRestoreFail:
		return sdr.RoleStandby
	}
	return ""
}

// followTool returns the record with the other role, if gs_sdr or gs_ddr has switched the sites over
// since node n saved it.
func (s *Site) followTool(ctx context.Context, n *Node, r record) (record, error) {
	if !s.c.HasCM || (r.Role != sdr.RolePrimary && r.Role != sdr.RoleStandby) {
		return r, nil
	}
	text, _, err := s.read(ctx, n, path.Join(s.toolDir(n), s.procedures().tool().Names().Status))
	status, _ := gssdr.ParseStatus(string(text)) // a missing or damaged file has no role
	role := roleIn(status)
	if err != nil || role == "" || role == r.Role {
		return r, err
	}
	// This package may have written the status itself, and stopped before it saved the record. Without
	// rewriteFile, that cannot be ruled out.
	rewritten, known, err := s.read(ctx, n, path.Join(s.files(n), rewriteFile))
	if err != nil || !known || string(rewritten) == fmt.Sprint(r.Saved+1) {
		return r, err
	}
	return record{Saved: r.Saved, Partner: r.Partner, Role: role, User: r.User, Peers: r.Peers, PeerPort: r.PeerPort,
		Settings: r.Settings, Moment: r.Moment, Login: r.Login, Copied: r.Copied, CopyComplete: r.CopyComplete}, nil
}

// removeToolSteps removes the step files that the tool left behind for an unfinished task. While
// those files exist, the tool rejects all other tasks.
func (s *Site) removeToolSteps(ctx context.Context) error {
	if !s.c.HasCM {
		return nil
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		var files []string
		for _, task := range gssdr.Tasks() {
			files = append(files, path.Join(s.toolDir(n), s.procedures().tool().StepFile(task)))
		}
		return s.remove(ctx, n, files...)
	})
}
