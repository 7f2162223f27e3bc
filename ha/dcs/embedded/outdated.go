// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/pkg/v3/traceutil"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// markOutdated begins a recovery in the records of a restored data directory, before etcd starts on
// it. The lost nodes may have held newer records, and the surviving members cannot detect that if
// they missed the same changes.
func (n *node) markOutdated(ctx context.Context, log *zap.Logger, dir string) (err error) {
	file := backend.NewDefaultBackend(log, datadir.ToBackendFileName(dir))
	store := mvcc.NewStore(log, file, &lease.FakeLessor{}, mvcc.StoreConfig{})
	defer func() { err = errors.Join(err, store.Close(), file.Close()) }()

	all, err := store.Range(ctx, []byte{0}, []byte{}, mvcc.RangeOptions{})
	if err != nil {
		return fmt.Errorf("read the records: %w", err)
	}
	records := dcs.Snapshot{Revision: dcs.Revision(all.Rev - revisionBump)}
	for _, kv := range all.KVs {
		records.Entries = append(records.Entries, dcs.Entry{
			Key: string(kv.Key), Value: kv.Value, Modified: dcs.Revision(kv.ModRevision), Lease: dcs.LeaseID(kv.Lease),
		})
	}
	var ops []dcs.Op
	for _, cluster := range clustersIn(records) {
		more, err := ha.KeysOf(cluster).BeginRecovery(records, ha.MemberID(n.self.Name), time.Now())
		if err != nil {
			return err
		}
		ops = append(ops, more...)
	}

	txn := store.Write(traceutil.TODO())
	for _, op := range ops {
		if op.Delete {
			txn.DeleteRange([]byte(op.Key), nil)
		} else {
			txn.Put([]byte(op.Key), op.Value, lease.NoLease)
		}
	}
	txn.End()
	store.Commit()
	return nil
}

// clustersIn returns the clusters that have records, each with the key prefix that its managers use.
func clustersIn(records dcs.Snapshot) []string {
	var clusters []string
	for _, e := range records.Entries {
		if cluster, ok := strings.CutSuffix(e.Key, "/state/identity"); ok {
			clusters = append(clusters, cluster)
		}
	}
	return clusters
}
