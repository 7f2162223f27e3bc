// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
)

// runAfterSetup calls Config.AfterSetup while a temporary server runs on the new database.
func (iz *initializer) runAfterSetup(ctx context.Context) error {
	const rules, killTimeout = "setup.hba", 10 * time.Second
	// openGauss cannot run without listening on an address, so other clients are kept out by the lack of a rule.
	if err := iz.dir.Mark(rules, fmt.Sprintf("local all %q trust", iz.dir.UserName)); err != nil {
		return err
	}
	err := iz.startAlone(ctx, iz.dir.RunPath(rules))
	if err == nil {
		err = iz.cfg.AfterSetup(ctx)
	}
	if err == nil {
		err = iz.launcher.stop(ctx, ha.StopFast)
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTimeout)
	defer cancel()
	return errors.Join(err, iz.launcher.stop(cleanup, ha.StopKill), iz.dir.Unmark(rules))
}

// startAlone starts a server that neither replicates nor archives, and waits until it responds.
func (iz *initializer) startAlone(ctx context.Context, rulesFile string) error {
	if err := iz.launcher.portsFree(ctx); err != nil {
		return err
	}
	log, begin, err := engine.OpenLog(iz.dir.RunPath(logName), iz.dir.Owner)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd, err := iz.programs.server(ctx, "-D", iz.cfg.DataDir, "-c", "hba_file="+rulesFile, "-c", "application_name=gausskit",
		"-c", "enable_dcf=off", "-c", "archive_mode=off", "-c", "synchronous_commit=local", "-c", "synchronous_standby_names=")
	if err != nil {
		return err
	}
	cmd.Dir = iz.cfg.DataDir
	pid, err := cmd.Detach(log)
	if err != nil {
		return err
	}
	iz.procs.Child.Started(pid)
	return poll(ctx, "the server to start", func() (bool, error) {
		if ended, err := iz.procs.Child.Reap(gsproc.Program); ended {
			return false, iz.launcher.startFailure(err, begin)
		}
		_, err := iz.client.State(ctx)
		return err == nil, nil
	})
}
