// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

const (
	snapshotInterval = time.Hour
	keptSnapshots    = 24
	snapshotName     = "20060102T150405Z.db" // file name layout for time.Format
	// revisionBump is added to the revision of a recovered store, so that it exceeds every revision
	// that a client has seen.
	revisionBump = 1_000_000_000
)

// snapshot returns this node's data followed by its checksum, as etcdctl saves it.
func (n *node) snapshot(s *etcdserver.EtcdServer) ([]byte, error) {
	var data bytes.Buffer
	if s != nil {
		from := s.Backend().Snapshot()
		_, err := from.WriteTo(&data)
		if err = errors.Join(err, from.Close()); err != nil {
			return nil, err
		}
	} else if !n.status().HasData {
		return nil, rejection{errors.New("this node has no data")}
	} else if file, err := os.ReadFile(datadir.ToBackendFileName(n.dir.data())); err != nil {
		return nil, err
	} else {
		data.Write(file)
	}
	sum := sha256.Sum256(data.Bytes())
	return append(data.Bytes(), sum[:]...), nil
}

// snapshotIfDue writes the periodic snapshot and deletes the oldest ones.
func (n *node) snapshotIfDue(s *etcdserver.EtcdServer) error {
	self := n.status()
	if !self.Healthy || time.Since(self.LastSnapshot).Abs() < snapshotInterval {
		return nil
	}
	if err := os.MkdirAll(n.dir.snapshots(), 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(n.dir.snapshots())
	if err != nil {
		return err
	}
	var last time.Time
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { // ignore files that are not periodic snapshots
		taken, err := time.Parse(snapshotName, e.Name())
		if err == nil && taken.Before(time.Now()) {
			last = taken
		}
		return err != nil
	})
	if time.Since(last) >= snapshotInterval {
		data, err := n.snapshot(s)
		if err != nil {
			return err
		}
		last = time.Now().UTC()
		if err := atomicfile.Write(filepath.Join(n.dir.snapshots(), last.Format(snapshotName)), data, 0o600, atomicfile.Owner{}); err != nil {
			return err
		}
		for _, old := range entries[:max(0, len(entries)+1-keptSnapshots)] {
			if err := os.Remove(filepath.Join(n.dir.snapshots(), old.Name())); err != nil {
				return err
			}
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastSnapshot = last
	return nil
}

// recoverStore prepares a new store with this node as its only voter, and ends the process.
// The existing data is untouched until the new store is complete on disk.
func (n *node) recoverStore(ctx context.Context, data []byte) error {
	report := n.inspect(ctx)
	if report.Leader != "" {
		return rejection{fmt.Errorf("the store still has a majority, with %s as its leader", report.Leader)}
	}
	n.changes.Lock()
	defer n.changes.Unlock()
	if _, err := os.Stat(n.dir.recovered()); err == nil { // a concurrent request has won, and the node is about to restart
		if len(data) > 0 {
			return rejection{errors.New("another request has just recovered the store, so the snapshot was not used")}
		}
		return nil
	}
	var err error
	if len(data) == 0 {
		if data, err = n.snapshot(n.running()); err != nil {
			return err
		}
	}
	if err := control.VerifySnapshot(data); err != nil {
		return rejection{err}
	}
	work := n.dir.path("recovery")
	if err := os.RemoveAll(work); err != nil {
		return err
	}
	if err := os.Mkdir(work, 0o700); err != nil {
		return err
	}
	defer os.RemoveAll(work)
	source, target := filepath.Join(work, "snapshot.db"), filepath.Join(work, "etcd")
	if err := os.WriteFile(source, data, 0o600); err != nil {
		return err
	}
	etcdLog := n.log.Named("etcd").WithOptions(zap.IncreaseLevel(zap.WarnLevel))
	restorer := snapshot.NewV3(etcdLog)
	if _, err := restorer.Status(source); err != nil {
		return rejection{fmt.Errorf("the data is damaged: %s", strings.TrimSpace(err.Error()))}
	}
	err = restorer.Restore(snapshot.RestoreConfig{
		SnapshotPath: source, OutputDataDir: target, Name: n.self.Name, PeerURLs: []string{raftURL(n.self)},
		InitialCluster: n.self.Name + "=" + raftURL(n.self), InitialClusterToken: rand.Text(), RevisionBump: revisionBump, MarkCompacted: true,
	})
	if err != nil {
		return fmt.Errorf("cannot restore the snapshot: %w", err)
	}
	if err := n.markOutdated(ctx, etcdLog, target); err != nil {
		return fmt.Errorf("cannot mark the records as outdated: %w", err)
	}
	epoch := nextEpoch(time.Now(), n.self.Name, &report)
	if err := writeIdentity(target, identity{Cluster: n.cfg.Cluster, Name: n.self.Name, Epoch: epoch, Contested: true}); err != nil {
		return err
	}
	if err := n.dir.rename(target, n.dir.recovered()); err != nil {
		return err
	}
	n.log.Warn("recovered the store with this node as its only voter; restarting", zap.Int64("epoch", epoch))
	n.exit()
	return nil
}

// nextEpoch returns the epoch of a recovery on the named node. It is derived from the current time, so
// that it exceeds the epochs of earlier recoveries even if the nodes that hold them are unreachable. No
// two nodes choose the same epoch, because neither store would give way to the other.
func nextEpoch(now time.Time, self string, r *control.Report) int64 {
	epoch, rank := now.Unix(), int64(0)
	for _, other := range r.Nodes {
		epoch = max(epoch, other.Epoch+1)
		if other.Name < self {
			rank++
		}
	}
	for epoch%int64(max(len(r.Nodes), 1)) != rank {
		epoch++
	}
	return epoch
}
