// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// The WAL does not refer to the log of a DCF group; only the file paxosindex does. A backup is therefore recovered by a
// single server, and the result founds a group in the same way as a new database.

// The parameters with the directories of DCF's log and of its messages.
const dcfDataPath, dcfLogPath = "dcf_data_path", "dcf_log_path"

// forgetGroup removes the source's DCF group from a backup. For a DCF node, it then provides the state that gs_initdb leaves.
func (iz *initializer) forgetGroup(ctx context.Context) error {
	if err := iz.removeSourceGroup(ctx); err != nil || !iz.cfg.DCF {
		return err
	}
	return iz.dir.JoinGroup(iz.managed.parameters()[dcfDataPath], 0)
}

// removeSourceGroup removes the parameters and the files of the source's DCF node from a backup.
func (in *instance) removeSourceGroup(ctx context.Context) error {
	var copied []string
	err := in.conf.Edit(ctx, func(f *conf.File) error {
		for _, name := range []string{dcfDataPath, dcfLogPath} {
			if s, set := f.Get(name); set {
				copied = append(copied, s.Value)
			}
		}
		for _, name := range []string{dcfDataPath, dcfLogPath, dcf.ParamConfig, dcf.ParamNodeID, "dcf_run_mode", "dcf_majority_groups"} {
			f.Unset(name)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return in.dir.RemoveGroup(copied)
}
