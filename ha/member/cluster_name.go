// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/engine"
)

// clusterNameCheck keeps the data of one cluster from founding another. A node ignores the records that it
// saved under a different name, so after a misspelling a former primary would promote itself beside its successor.
type clusterNameCheck struct {
	cluster     string
	recordsFile string
	embedded    bool // the member file has store.embedded
	origin      *origin
}

func (c *Config) clusterNameCheck() clusterNameCheck {
	return clusterNameCheck{cluster: c.Cluster, recordsFile: c.recordsFile(), embedded: c.Store.Embedded != nil, origin: c.origin}
}

// run returns an error if the member must not start.
func (k clusterNameCheck) run(ctx context.Context, server ha.Engine, store dcs.Store) error {
	former, saved := readSavedRecords(ctx, k.recordsFile)
	if former == k.cluster || len(saved.Members) < 2 {
		return nil
	}
	systemID := saved.Identity.SystemID
	o, err := server.Observe(ctx)
	otherData := o.Data == ha.DataNone || (o.SystemID != "" && o.SystemID != systemID)
	if err == nil && otherData {
		return nil
	}
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	named, err := loadCluster(ctx, store, k.cluster)
	if err != nil {
		return fmt.Errorf("the data directory belongs to cluster %q, but the member file names %q, and the store is unreachable: %w", former, k.cluster, err)
	}
	if named.Identity.SystemID != "" {
		return nil // the member joins an existing cluster
	}
	old, err := loadCluster(ctx, store, former)
	if err == nil && old.Identity.SystemID == "" && slices.Contains(old.Forgotten, systemID) {
		return nil
	}
	// While the store has the old records, a member that keeps the old name can be elected.
	step := fmt.Sprintf("run gausskit forget %s with the old member file", former)
	if (err == nil && old.Identity.SystemID == "") || k.embedded {
		step = fmt.Sprintf("delete %s on every host, and move any embedded store's directory away", k.recordsFile)
	}
	return k.origin.problem("cluster",
		"the data directory belongs to cluster %q, not %q; correct the name. To rename the cluster, stop all of its managers, and then %s",
		former, k.cluster, step)
}

// warnings reports what run may refuse, as far as the files on this host show it.
func (k clusterNameCheck) warnings() []*Problem {
	former, saved := readSavedRecords(context.Background(), k.recordsFile)
	if former == k.cluster || len(saved.Members) < 2 {
		return nil
	}
	return []*Problem{k.origin.problem("cluster",
		"this member last ran in cluster %q, not %q; check the name. The manager refuses to create a second cluster from the same data", former, k.cluster)}
}

func (c *Config) recordsFile() string { return filepath.Join(c.runDir(), engine.RecordsName) }

// readSavedRecords returns the records that this member's node saved last, and the name of their cluster. Both
// are empty if there are none. The node reports a file that is unreadable.
func readSavedRecords(ctx context.Context, path string) (cluster string, records ha.Cluster) {
	var saved struct {
		Cluster string
		Records ha.Cluster
	}
	text, err := engine.ReadNote(ctx, path)
	if err != nil || json.Unmarshal([]byte(text), &saved) != nil {
		return "", ha.Cluster{}
	}
	return saved.Cluster, saved.Records
}
