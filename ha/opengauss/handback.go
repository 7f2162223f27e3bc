// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// originalRecord is the file in the run directory that holds the values which the managed settings
// had before the server was adopted.
const originalRecord = "before-adoption.conf"

// handedBackNames are the managed settings that a hand-back restores, apart from the channels.
// listen_addresses stays, because clients may depend on it by now.
var handedBackNames = [...]string{ // read-only
	"unix_socket_directory", silenceName, "sync_config_strategy", "most_available_sync", "synchronous_commit",
}

// recordOriginal saves the settings of an unmanaged server. It cannot wait for the adoption, because
// the primary may be adopted first, and then overwrites the configuration of its standbys.
func (e *Engine) recordOriginal() error {
	f, err := conf.Open(e.conf.Path())
	if err != nil {
		return err
	}
	record := conf.Parse(originalRecord, "")
	for s := range f.Settings() {
		if name := strings.ToLower(s.Name); isManaged(name) {
			err = errors.Join(err, record.Set(name, s.Value))
		}
	}
	if err != nil {
		return err
	}
	return e.dir.Write(e.dir.RunPath(originalRecord), []byte(record.String()))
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
		e.keep.configured(duty{}, "") // stop restoring the managed settings
		e.assumed.written.Store(nil)
		original, err := conf.Open(e.dir.RunPath(originalRecord))
		if errors.Is(err, fs.ErrNotExist) {
			original, err = conf.Parse(originalRecord, ""), nil
		}
		if err == nil && !e.IsUnmanaged() {
			err = conf.Edit(ctx, e.conf.Path(), func(f *conf.File) error { return restoreOriginal(f, original, set) })
		}
		if err != nil {
			return err
		}
		if srv, err := findServer(e.cfg.DataDir); err != nil || srv.pid == 0 {
			return err
		}
		c, err := conf.Load(e.conf.Path()) // after an earlier call, CM may have changed the list
		if err != nil {
			return err
		}
		return e.reload(ctx, c.Effective(), []string{"synchronous_standby_names"})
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
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if old, _ := f.Get(name); old.Value == values[name] {
			continue
		}
		if err := f.Set(name, values[name]); err != nil {
			return err
		}
	}
	return nil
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
