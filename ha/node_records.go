// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/latest"
)

// RecordSaver is an engine that can keep a copy of the cluster's records on the member's disk. The
// records are stored outside the data, so they survive when the data is rewound or replaced.
// SaveRecords replaces the saved text durably. SavedRecords returns an empty text if nothing is
// saved. Both may be called while any other method runs.
//
// Members refill an empty or restored store from these copies. If no copies exist, a standby waits
// for the former primary, and terms and settings start over.
type RecordSaver interface {
	SaveRecords(ctx context.Context, text string) error
	SavedRecords(ctx context.Context) (string, error)
}

// savedFile is the content that a [RecordSaver] stores.
type savedFile struct {
	Format  int      `json:"format"`
	Cluster string   `json:"cluster"`
	Records *Cluster `json:"records"`
	// History holds the most recent terms. HistoryAt identifies the state of the store when they
	// were read.
	History   []TermEntry   `json:"history,omitempty"`
	HistoryAt historyOrigin `json:"historyAt,omitzero"`
}

const (
	savedFormat = 1
	// saveTimeout is the timeout for one write. It is also the delay before a failed write is
	// retried.
	saveTimeout = 5 * time.Second
)

// decodeSaved reads a [RecordSaver]'s text. The result has no records when the text is empty or
// belongs to another cluster.
func decodeSaved(text, cluster string) (savedFile, error) {
	if text == "" {
		return savedFile{}, nil
	}
	var file savedFile
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return savedFile{}, err
	}
	if file.Cluster != cluster {
		return savedFile{}, nil
	}
	if err := file.validate(); err != nil {
		return savedFile{}, err
	}
	return file, nil
}

func (f *savedFile) validate() error {
	if f.Format != savedFormat {
		return fmt.Errorf("unknown format %d", f.Format)
	}
	c := f.Records
	if c == nil || c.Identity.SystemID == "" || !c.founded() {
		return fmt.Errorf("the saved records have no database ID or term for cluster %q", f.Cluster)
	}
	for i := range c.Members {
		if name := c.Members[i].Name; name.Validate() != nil || (i > 0 && c.Members[i-1].Name >= name) {
			return fmt.Errorf("member name %q is invalid or out of order", name)
		}
	}
	return c.Settings.Validate()
}

// recordWriter saves records in the background, so that a slow disk delays no decision.
type recordWriter struct {
	latest.Writer[*Cluster]
	saver RecordSaver // nil if the engine does not implement it
	file  savedFile   // owned by the goroutine that writes
}

// loadSaved reads the records that an earlier run saved. A manager can work without them, so a
// damaged file does not keep it from starting.
func (n *Node) loadSaved(ctx context.Context) {
	w := &n.records
	w.saver, n.self.CanSave = n.cfg.Engine.(RecordSaver)
	if w.saver == nil {
		return
	}
	text, err := w.saver.SavedRecords(ctx)
	if err == nil {
		w.file, err = decodeSaved(text, n.cfg.Cluster)
		n.self.Saved = w.file.Records
	}
	if err != nil {
		n.log.Warn("cannot read the saved cluster records; continuing without them", zap.Error(err))
	}
	w.Init(n.self.Saved)
}

// saveRecords carries out [Decision].Save, and repeats a write that failed.
func (n *Node) saveRecords(save bool) {
	w := &n.records
	if w.saver == nil {
		return
	}
	if save {
		w.Set(n.view.Cluster)
	}
	if w.Begin() {
		w.Flush(n.writeRecords, saveTimeout)
	}
}

// writeRecords saves the given records.
func (n *Node) writeRecords(records *Cluster) error {
	w := &n.records
	w.file.Format = savedFormat
	w.file.Cluster = n.cfg.Cluster
	w.file.Records = records
	err := n.panics.Call(sourceEngine, w.write)
	if err == nil && w.file.HistoryAt != originOf(records) { // the history is saved second, because the store may be slow
		if failed := n.exchangeHistory(&w.file); failed != nil {
			n.log.Debug("cannot save the history; retrying with the next change", zap.Error(failed))
		} else {
			err = n.panics.Call(sourceEngine, w.write)
		}
	}
	problem := ""
	if err != nil {
		problem = "cannot save the cluster's records, which are needed to refill a lost store: " + err.Error()
	}
	n.Warn(AlarmRecordsNotSaved, problem)
	return err
}

func (w *recordWriter) write() error {
	ctx, cancel := context.WithTimeout(context.Background(), saveTimeout)
	defer cancel()
	return w.saver.SaveRecords(ctx, string(encode(w.file))+"\n")
}

// savedTerms is how many terms of the history a member saves. They fit into one transaction.
const savedTerms = 32

// historyOrigin identifies the records that were current when the history was read.
type historyOrigin struct {
	SystemID  string       `json:"systemId"`
	Forgotten int          `json:"forgotten,omitempty"`
	Recovery  dcs.Revision `json:"recovery,omitempty"`
	Reign     dcs.Revision `json:"reign"`
}

func originOf(c *Cluster) historyOrigin {
	id := c.Identity.SystemID
	return historyOrigin{SystemID: id, Forgotten: c.timesForgotten(id), Recovery: c.RecoveryRev, Reign: c.ReignRev}
}

// exchangeHistory reads the history into the given savedFile. After a recovery it first writes back
// the terms that the store has lost.
func (n *Node) exchangeHistory(file *savedFile) error {
	ctx, cancel := context.WithTimeout(context.Background(), file.Records.Settings.WithDefaults().StoreLimit)
	defer cancel()
	stored, err := n.cfg.Store.Load(ctx, n.keys.History())
	if err != nil {
		return err
	}
	var terms []TermEntry
	for _, e := range stored.Entries {
		var entry TermEntry
		if json.Unmarshal(e.Value, &entry) == nil { // skip unreadable entries, which a newer release may have written
			terms = append(terms, entry)
		}
	}
	was, now := file.HistoryAt, originOf(file.Records)
	if was.SystemID == now.SystemID && was.Forgotten == now.Forgotten {
		var txn dcs.Txn
		for _, entry := range file.History {
			key := n.keys.term(entry.Term)
			if _, ok := stored.Get(key); !ok {
				terms = append(terms, entry)
				txn.If, txn.Then = append(txn.If, dcs.Cond{Key: key}), append(txn.Then, dcs.Op{Key: key, Value: encode(entry)})
			}
		}
		if len(txn.Then) > 0 && was.Recovery != now.Recovery {
			if _, err := n.cfg.Store.Commit(ctx, txn); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(terms, func(a, b TermEntry) int { return cmp.Compare(a.Term, b.Term) })
	terms = slices.DeleteFunc(terms, func(e TermEntry) bool { return e.Term+KeptTerms <= file.Records.Reign.Term })
	terms = terms[max(0, len(terms)-savedTerms):]
	for i := range terms {
		// The verdicts take up most of the space, so keep only the winner's, which explains the election
		// result.
		e := &terms[i]
		e.Candidates = slices.DeleteFunc(slices.Clone(e.Candidates), func(v Verdict) bool { return v.Member != e.Holder })
	}
	file.History, file.HistoryAt = terms, now
	return nil
}
