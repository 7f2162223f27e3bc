// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"fmt"
	"slices"
)

// A query that reads a page can make the primary log the page's image, and the standbys then replace their copy. If
// the primary's file was replaced by an older one, a check of its rows would destroy the good copies and then pass.
// The members therefore compare a sample of their pages on disk first.
//
// A checkpoint has written every change before its redo position. If a standby's page has such a change and the
// primary's page does not, the primary's page is outdated, whatever the workload and the standby's lag.
//
// The same sample shows a file that has lost its end. That needs two standbys with the same page, because a single
// one may itself have an older file, from before a VACUUM.

// findOutdated reports the outdated pages of the primary, and whether there are any.
func (r *run) findOutdated(ctx context.Context, databases []string, hellos map[*member]*reply) (bool, error) {
	witnesses := slices.DeleteFunc(r.active(), func(m *member) bool { return hellos[m] == nil || !hellos[m].Samples })
	switch hello := hellos[r.primary()]; {
	case !hello.Samples || hello.Standby: // reading a standby's rows writes no WAL
		return false, nil
	case len(witnesses) == 1:
		if len(r.members) > 1 {
			r.note(fmt.Sprintf("the rows on %s were read without a search for outdated pages, because no standby streams, or their managers are older", r.Primary))
		}
		return false, nil
	}
	for i, name := range databases {
		for q := (request{Op: opSample, Databases: []string{name}, Tables: r.Tables, Shared: i == 0}); ; {
			sampled, err := r.askPrimary(ctx, q)
			if err != nil {
				return false, err
			}
			q.AfterOID = sampled.LastOID
			if q.AfterOID == 0 {
				break
			}
			if err := r.compareSamples(ctx, name, sampled.Sample, witnesses[1:]); err != nil {
				return false, err
			}
		}
	}
	return r.primary().Damaged, nil
}

func (r *run) compareSamples(ctx context.Context, database string, sample *pageSample, standbys []*member) error {
	if sample == nil || len(sample.Files) == 0 {
		return nil
	}
	standbys = slices.DeleteFunc(slices.Clone(standbys), func(m *member) bool { return m.failed })
	replies, err := r.ask(ctx, standbys, request{Op: opStamps, Sample: sample})
	if err != nil {
		return err
	}
	witnesses := map[string]string{} // of each page that the primary lacks
	for _, m := range standbys {
		a := replies[m]
		if a == nil || a.Sample == nil || len(a.Sample.Files) == 0 {
			continue
		}
		if err := r.noteShortFiles(ctx, database, m.Name, a.Sample, witnesses); err != nil {
			return err
		}
		older, err := r.askPrimary(ctx, request{Op: opOlder, Sample: a.Sample})
		if err != nil {
			return err
		}
		if older.Sample == nil || len(older.Sample.Files) == 0 {
			continue
		}
		if err := r.checkUnchanged(ctx); err != nil {
			return err
		}
		for _, f := range older.Sample.Files {
			r.report(r.primary(), Finding{Database: database, Relation: f.Table, Kind: OutdatedPage,
				Detail: fmt.Sprintf("block %d of %s lacks changes that %s has; an older file may have been put back", f.Stamps.at(0), f.Path, m.Name),
				Fix: fmt.Sprintf("Run no query on this table on %[1]s, because that can overwrite the standbys' copies. "+
					"Run gausskit switchover %[2]s now, and then gausskit verify.", r.Primary, m.Name)})
		}
	}
	return nil
}

// noteShortFiles collects the files in which a standby is the second to have a page that the primary lacks.
func (r *run) noteShortFiles(ctx context.Context, database, standby string, sample *pageSample, witnesses map[string]string) error {
	for _, f := range sample.Files {
		page := fmt.Sprint(f.Path, f.Beyond)
		if first := witnesses[page]; first == "" {
			witnesses[page] = standby
		} else if len(f.Beyond) > 0 && len(r.short) < maxFindings {
			if err := r.checkUnchanged(ctx); err != nil {
				return err
			}
			r.short = append(r.short, Finding{Database: database, Relation: f.Table, Kind: TruncatedFile, compared: true,
				Detail: fmt.Sprintf("file %s has %d blocks, but %s and %s have rows in block %d", f.Path, f.Blocks, first, standby, f.Beyond.at(0))})
		}
	}
	return nil
}

func (r *run) checkUnchanged(ctx context.Context) error {
	if r.Unchanged == nil {
		return nil
	}
	return r.Unchanged(ctx)
}

// reportShortFiles reports the short files of tables in which the check has found no other damage.
func (r *run) reportShortFiles() {
	for _, f := range r.short {
		f.Member = r.Primary
		if !slices.ContainsFunc(r.result.Findings, f.hasDamagedTable) {
			r.report(r.primary(), f)
		}
	}
}

// stopAtOutdated ends a check before it has read any rows.
func (r *run) stopAtOutdated() {
	r.note(fmt.Sprintf("nothing else was checked, because reading rows on %s could overwrite the standbys' copies", r.Primary))
	for _, m := range r.members {
		m.Complete = false
	}
}
