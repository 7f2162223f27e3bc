// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A running node learns of added and removed peers through a file. A restart of every node would leave
// the store without a spare voter for some seconds, and a store of one or two without a majority.

func (d directory) writePeers(peers []control.Peer) error {
	text, err := json.Marshal(peers)
	if old, _ := os.ReadFile(d.peers()); err != nil || bytes.Equal(old, text) { // an unreadable file is replaced
		return err
	}
	return atomicfile.Write(d.peers(), text, 0o600, atomicfile.Owner{})
}

// reloadPeers applies the list that the supervisor has written, if there is one.
func (n *node) reloadPeers() {
	cfg := n.cfg
	cfg.Peers = nil // decoding would overwrite the shared array
	text, err := os.ReadFile(n.dir.peers())
	if err == nil {
		err = json.Unmarshal(text, &cfg.Peers)
	}
	if errors.Is(err, os.ErrNotExist) || (err == nil && slices.Equal(cfg.Peers, n.status().Peers)) {
		return
	}
	var client *control.Client
	if err == nil {
		client, err = control.NewClient(cfg)
	}
	if err != nil {
		n.log.Warn("cannot apply the new list of peers; keeping the old one", zap.Error(err))
		return
	}
	n.client.Swap(client).Close()
	n.mu.Lock()
	n.peers = cfg.Peers
	n.mu.Unlock()
	n.log.Info("applied the new list of peers", zap.Stringers("peers", cfg.Peers))
}
