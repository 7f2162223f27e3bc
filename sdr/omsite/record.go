// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/sdr"
)

// The files that this package keeps on the cluster's nodes, under $PGHOST. Unresponsive nodes are
// skipped as long as half of the nodes respond. If the nodes have different copies of a file, the
// one with the highest save count is used.
const (
	recordDir    = "gausskit_sdr"
	relationFile = "relation.json"
	progressFile = "progress.json"
	// rewriteFile has the save count of the last record for which the files of gs_sdr or gs_ddr were rewritten.
	rewriteFile = "tool_files"
)

// record is the state of a site's disaster recovery relation, which this package's steps save on
// the nodes. It is needed because stopped servers cannot be queried.
type record struct {
	Saved   uint64   `json:"saved"` // number of saves
	Partner string   `json:"partner,omitempty"`
	Role    sdr.Role `json:"role,omitempty"`
	// End and Term are the site's final WAL position and its term when it stepped down.
	End          wal.LSN `json:"end,omitempty"`
	Term         uint64  `json:"term,omitempty"`
	Barred       bool    `json:"barred,omitempty"` // a switchover barrier may have been written to the running primary's WAL
	Copied       bool    `json:"copied,omitempty"` // the site's data may have been overwritten with a copy from the other site
	CopyComplete bool    `json:"whole,omitempty"`  // on shared storage: the data is a complete copy of the other site's
	Refused      wal.LSN `json:"refused,omitempty"`
	Forced       bool    `json:"seized,omitempty"` // the site was promoted without the other site's cooperation
	Main         string  `json:"main,omitempty"`   // the node that leads the cluster, or led it last
	User         string  `json:"user,omitempty"`   // the user that main standbys log in as
	// Peers are the other site's servers.
	Peers    []netip.Addr `json:"peers,omitempty"`
	PeerPort uint16       `json:"peerPort,omitempty"`
	// Settings holds the postgresql.conf values from before disaster recovery was set up, by node
	// and parameter name. null means that the parameter was not set.
	Settings map[string]map[string]*string `json:"settings,omitempty"`
	// Moment holds the original values of settings that a task changed temporarily.
	Moment map[string]map[string]*string `json:"moment,omitempty"`
	Store  string                        `json:"store,omitempty"` // backup_open in CM's store
	Mode   string                        `json:"mode,omitempty"`  // backup_open in CM's configuration files; on shared storage, the run mode
	Login  *oldLogin                     `json:"login,omitempty"`
}

// oldLogin is the encrypted hadr_user_info from before disaster recovery was set up, or nil if
// there was none.
type oldLogin struct {
	Value *string `json:"value"`
}

// errTooFewNodes means that fewer than half of the nodes respond.
var errTooFewNodes = errors.New("fewer than half of the nodes respond")

// enough returns an error if fewer than half of the nodes responded.
func (s *Site) enough(answered int, errs []error) error {
	if answered > 0 && 2*answered >= len(s.c.Nodes) {
		return nil
	}
	return errors.Join(append([]error{errTooFewNodes}, errs...)...)
}

// load reads the relation record from the nodes and returns the newest copy.
func (s *Site) load(ctx context.Context) (newest record, err error) {
	all, failed := make([]record, len(s.c.Nodes)), make([]error, len(s.c.Nodes))
	s.each(func(i int, n *Node) {
		text, ok, err := s.read(ctx, n, path.Join(s.files(n), relationFile))
		if err == nil && ok {
			if err = json.Unmarshal(text, &all[i]); err != nil {
				err = fmt.Errorf("%s: %s: %w", n.Name, relationFile, err)
			}
		}
		failed[i] = err
	})
	seen := 0
	holder := 0
	errs := []error(nil)
	for i, r := range all {
		if failed[i] != nil {
			errs = append(errs, failed[i])
			continue
		}
		seen++
		if r.Saved >= newest.Saved {
			newest, holder = r, i
		}
	}
	if err := s.enough(seen, errs); err != nil {
		return newest, err
	}
	if newest.Saved == 0 {
		return s.adopt(ctx)
	}
	return s.followTool(ctx, s.nodes()[holder], newest)
}

// updateRecord modifies the relation record and saves it on the nodes.
func (s *Site) updateRecord(ctx context.Context, change func(*record) error) error {
	r, err := s.load(ctx)
	if err != nil {
		return fmt.Errorf("%s: cannot read the disaster recovery record: %w", s.c.Name, err)
	}
	old := r
	if err := change(&r); err != nil {
		return err
	}
	if err := s.writeToolFiles(ctx, old, r); err != nil { // write these first: once the record is saved, the step is not retried
		return err
	}
	r.Saved++
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	failed := make([]error, len(s.c.Nodes))
	s.each(func(i int, n *Node) { failed[i] = s.write(ctx, n, path.Join(s.files(n), relationFile), text) })
	errs := slices.DeleteFunc(failed, func(err error) bool { return err == nil })
	if err := s.enough(len(s.c.Nodes)-len(errs), errs); err != nil {
		return fmt.Errorf("%s: cannot write the disaster recovery record: %w", s.c.Name, err)
	}
	return nil
}

// keepOriginal records a parameter's original value, unless one is already recorded.
func keepOriginal(all *map[string]map[string]*string, node, name string, old *string) {
	if *all == nil {
		*all = map[string]map[string]*string{}
	}
	if (*all)[node] == nil {
		(*all)[node] = map[string]*string{}
	}
	if _, ok := (*all)[node][name]; !ok {
		(*all)[node][name] = old
	}
}
