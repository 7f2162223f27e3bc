// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// listenHosts returns the entries of Config.Listen.
func (c *Config) listenHosts() []string {
	return strings.Fields(strings.ReplaceAll(c.Listen, ",", " "))
}

// listenAddresses is like listenHosts. While the name service fails, it replaces names with their last addresses.
func (mc *managedConfig) listenAddresses(ctx context.Context) (list []string) {
	for _, host := range mc.cfg.listenHosts() {
		known := mc.peers.hosts.Fallback(ctx, host)
		if known == nil {
			known = []string{host}
		}
		list = append(list, known...)
	}
	return list
}

// listenArgs returns the arguments that let the server start while the name service fails.
func (mc *managedConfig) listenArgs(ctx context.Context) []string {
	if list := mc.listenAddresses(ctx); !slices.Equal(list, mc.cfg.listenHosts()) {
		return []string{"-c", "listen_addresses=" + strings.Join(list, ",")}
	}
	return nil
}

// checkSocket returns an error if the server's socket was deleted from the run directory.
func (mc *managedConfig) checkSocket(srv server) error {
	if srv.file.Socket != mc.cfg.RunDir || srv.file.Port != mc.cfg.Port || srv.file.Status != pgdata.StatusReady {
		return nil
	}
	if _, err := os.Lstat(mc.cfg.socketPath()); errors.Is(err, fs.ErrNotExist) {
		return cause.With(cause.NeedsRestart,
			fmt.Errorf("the server's socket %s was deleted, so local clients and the next manager cannot connect", mc.cfg.socketPath()))
	}
	return nil
}

// restartForSocket requests the restart of a streaming standby whose socket was deleted, if it can create a new one.
func (mo *monitor) restartForSocket(srv server, o *ha.Observation) {
	if o.Streaming && mo.managed.checkSocket(srv) != nil && engine.CheckRunDir(mo.cfg.RunDir, mo.dir.Owner) == nil {
		o.NeedsRestart = true
	}
}
