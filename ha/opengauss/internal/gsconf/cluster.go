// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"context"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// StreamMode is the parameter that assigns a member to the primary or standby cluster of streaming
// disaster recovery.
const StreamMode = "stream_cluster_run_mode"

// runModes are the parameters that assign a member to the primary or standby cluster, for streaming
// and for storage replication.
var runModes = [...]string{StreamMode, "cluster_run_mode"} // read-only

// MakesStandbyCluster reports whether a setting assigns a member to a standby cluster.
func MakesStandbyCluster(name, value string) bool {
	return slices.Contains(runModes[:], name) && strings.EqualFold(value, "cluster_standby")
}

// StandbyMode returns the parameter that assigns the member to a standby cluster, or an empty name.
func StandbyMode(c *conf.Config) (name string, s conf.Setting) {
	for _, name := range runModes {
		if s, ok := c.Get(name); ok && MakesStandbyCluster(name, s.Value) {
			return name, s
		}
	}
	return "", s
}

// ForgetSource removes the settings of a restored backup that name the source's archive, directories
// and address, or its kind of cluster.
func (c *Files) ForgetSource(ctx context.Context) error {
	return c.Edit(ctx, func(f *conf.File) error {
		for _, name := range []string{"archive_command", "archive_dest", "data_directory", "hba_file", "ident_file", "external_pid_file",
			"log_directory", "audit_directory", "local_bind_address", "enable_dcf", StreamMode} {
			f.Unset(name)
		}
		return nil
	})
}

// NodeNameIn returns the node name in a configuration file, or "".
func NodeNameIn(path string) string {
	f, err := conf.Open(path)
	if err != nil {
		return ""
	}
	name, _ := f.Get(NodeParameter)
	return name.Value
}

// RenameNode changes the node name before a copy. It removes the tablespace directories that have the
// old name, because gs_ctl removes only those with the new one.
func (c *Files) RenameNode(ctx context.Context, name string) error {
	return c.Edit(ctx, func(f *conf.File) error {
		old, _ := f.Get(NodeParameter)
		if old.Value == name {
			return nil
		}
		if err := c.Dir.RemoveTablespacesOf(old.Value); err != nil {
			return err
		}
		return f.Set(NodeParameter, name)
	})
}
