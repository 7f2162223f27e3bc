// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"
)

// RecordSaver is the ability of an engine to keep a copy of the cluster's records on the member's
// disk, outside of the data, so that a rewind or a new copy leaves it alone. SaveRecords replaces
// the text durably. SavedRecords is empty when there is none. Both may be called while any other
// method runs.
//
// Members refill an empty or restored store from these copies. Without them a standby waits for
// the former primary, and terms and settings start over.
type RecordSaver interface {
	SaveRecords(ctx context.Context, text string) error
	SavedRecords(ctx context.Context) (string, error)
}

// savedFile is the text of a [RecordSaver].
type savedFile struct {
	Format  int      `json:"format"`
	Cluster string   `json:"cluster"`
	Records *Cluster `json:"records"`
}

const (
	savedFormat = 1
	// saveTimeout bounds one write, and is the pause before a failed one is repeated.
	saveTimeout = 5 * time.Second
)

// decodeSaved returns the records in a [RecordSaver]'s text, or nil when it is empty or belongs to
// another cluster.
func decodeSaved(text, cluster string) (*Cluster, error) {
	if text == "" {
		return nil, nil
	}
	var file savedFile
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return nil, err
	}
	if file.Format != savedFormat {
		return nil, fmt.Errorf("unknown format %d", file.Format)
	}
	if file.Cluster != cluster {
		return nil, nil
	}
	c := file.Records
	if c == nil || c.Identity.SystemID == "" || c.Reign.Term == 0 {
		return nil, fmt.Errorf("no database or term for cluster %q", cluster)
	}
	for i := range c.Members {
		if name := c.Members[i].Name; !validName(string(name)) || (i > 0 && c.Members[i-1].Name >= name) {
			return nil, fmt.Errorf("invalid or misplaced member %q", name)
		}
	}
	if err := c.Settings.Validate(); err != nil {
		return nil, err
	}
	return c, nil
}

// recordWriter saves records in the background, so that a slow disk delays no decision.
type recordWriter struct {
	saver RecordSaver // nil when the engine is none
	done  sync.WaitGroup

	mu struct {
		sync.Mutex
		latest, written *Cluster
		busy            bool
		retryAt         time.Time
	}
}

// loadSaved reads the records that an earlier run saved. A manager can work without them, so a
// damaged file does not keep it from starting.
func (n *Node) loadSaved(ctx context.Context) {
	w := &n.records
	if w.saver, n.self.CanSave = n.cfg.Engine.(RecordSaver); w.saver == nil {
		return
	}
	text, err := w.saver.SavedRecords(ctx)
	if err == nil {
		n.self.Saved, err = decodeSaved(text, n.cfg.Cluster)
	}
	if err != nil {
		n.log.Warn("cannot read the saved cluster records; continuing without them", zap.Error(err))
	}
	w.mu.latest, w.mu.written = n.self.Saved, n.self.Saved
}

// latestSaved returns the newest records that were to be saved.
func (n *Node) latestSaved() *Cluster {
	n.records.mu.Lock()
	defer n.records.mu.Unlock()
	return n.records.mu.latest
}

// saveRecords carries out [Decision].Save, and repeats a write that failed.
func (n *Node) saveRecords(save bool) {
	w := &n.records
	if w.saver == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if save {
		w.mu.latest = n.view.Cluster
	}
	if w.mu.busy || w.mu.latest == w.mu.written || time.Now().Before(w.mu.retryAt) {
		return
	}
	w.mu.busy = true
	records := w.mu.latest
	w.done.Go(func() {
		for records != nil {
			records = n.writeRecords(records)
		}
	})
}

// writeRecords saves records, and returns newer ones that are to be saved next.
func (n *Node) writeRecords(records *Cluster) *Cluster {
	w := &n.records
	ctx, cancel := context.WithTimeout(context.Background(), saveTimeout)
	defer cancel()
	err := w.saver.SaveRecords(ctx, string(encode(savedFile{Format: savedFormat, Cluster: n.cfg.Cluster, Records: records}))+"\n")
	problem := ""
	if err != nil {
		problem = "cannot save the cluster's records, which are needed to refill a lost store: " + err.Error()
	}
	n.Warn(AlarmRecordsNotSaved, problem)

	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.mu.retryAt = time.Now().Add(saveTimeout)
	} else if w.mu.written = records; w.mu.latest != records {
		return w.mu.latest
	}
	w.mu.busy = false
	return nil
}
