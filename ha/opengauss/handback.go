// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
)

// handedBackNames are the managed settings that a hand-back restores, apart from the channels.
// listen_addresses stays, because clients may depend on it by now.
var handedBackNames = [...]string{ // read-only
	"unix_socket_directory", silenceName, "sync_config_strategy", "most_available_sync", "synchronous_commit",
}

// HandBack prepares the server for CM, without a restart. Call it after [ha.Node.HandBack]. From then
// on, use the engine only to observe the server.
//
// The replication channels, timeouts and socket directory get the values that they had before the
// adoption, or else the server's defaults. The set lists the standbys that this server waits for
// whenever it is the primary; CM does not write that list when it promotes a standby. HandBack can
// be repeated after an error.
func (e *Engine) HandBack(ctx context.Context, set ha.SyncSet) error {
	return e.do(ctx, "hand back", func(ctx context.Context) error {
		e.managed.stopFileRepairs()
		original, err := e.conf.Original()
		if err == nil && !e.conf.IsUnmanaged() {
			err = e.conf.Edit(ctx, func(f *conf.File) error { return restoreOriginal(f, original, set) })
		}
		if err != nil {
			return err
		}
		if srv, err := gsproc.Find(e.cfg.DataDir); err != nil || srv.PID == 0 {
			return err
		}
		c, err := e.conf.Load() // after an earlier call, CM may have changed the list
		if err != nil {
			return err
		}
		return e.managed.reload(ctx, c.Effective(), []string{"synchronous_standby_names"})
	})
}

// restoreOriginal edits a managed configuration for a hand-back.
func restoreOriginal(f, original *conf.File, set ha.SyncSet) error {
	values := map[string]string{"synchronous_standby_names": syncNamesForCM(set)}
	for _, name := range handedBackNames {
		if s, found := original.Get(name); found {
			values[name] = s.Value
		} else {
			f.Unset(name)
		}
	}
	channels := placeOwn(channelsInFile(original, ownChannel), channelsInFile(f, ownChannel))
	channels.store(values, ownChannel)
	return gsconf.SetChanged(f, values)
}

// syncNamesForCM formats synchronous_standby_names as OM does. CM reads the list to learn how many
// standbys an election needs, and does not understand quoted names.
func syncNamesForCM(set ha.SyncSet) string {
	if set.K == 0 {
		return ""
	}
	names := make([]string, len(set.Members))
	for i, m := range set.Members {
		names[i] = serverName(m)
	}
	return fmt.Sprintf("ANY %d(%s)", set.K, strings.Join(names, ","))
}
