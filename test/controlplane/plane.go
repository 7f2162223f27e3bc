// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controlplane

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/sdr"
)

// pollInterval is the pause between two attempts.
const pollInterval = 200 * time.Millisecond

// retry calls try until it succeeds or ctx is done.
func retry(ctx context.Context, try func() error) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// await returns the first status that meets a condition.
func await(ctx context.Context, admin *ha.Admin, what string, holds func(ha.ClusterStatus) bool) (s ha.ClusterStatus, err error) {
	err = retry(ctx, func() (err error) {
		if s, err = admin.Status(ctx); err != nil || holds(s) {
			return err
		}
		return fmt.Errorf("waiting for %s, with the alarms %q:\n%s", what, s.Alarms(), s.Tree())
	})
	return s, err
}

// AwaitHealthy waits until a primary accepts writes, all other members follow it, and no recovery is in progress.
func AwaitHealthy(ctx context.Context, admin *ha.Admin, members int) (ha.ClusterStatus, error) {
	return await(ctx, admin, "a healthy cluster", func(s ha.ClusterStatus) bool {
		following := 0
		for _, m := range s.Members {
			if m.Alive && m.Status.Streaming && m.Name != s.Primary {
				following++
			}
		}
		return s.Writable && following == members-1 && (s.Group == nil || s.Group.Minority == nil)
	})
}

// AwaitSuccessor waits until a member other than the lost primary accepts writes.
func AwaitSuccessor(ctx context.Context, admin *ha.Admin, lost ha.MemberID) (ha.ClusterStatus, error) {
	return await(ctx, admin, "a new primary", func(s ha.ClusterStatus) bool { return s.Writable && s.Primary != lost })
}

// RunWithout puts a DCF group into minority mode, and returns the survivor. The caller must know that
// the servers of the lost members are stopped.
func RunWithout(ctx context.Context, admin *ha.Admin, lost []ha.MemberID) (ha.MemberID, error) {
	_, err := await(ctx, admin, "the loss of the majority", func(s ha.ClusterStatus) bool {
		lingers := slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Alive && slices.Contains(lost, m.Name) })
		return !lingers && slices.ContainsFunc(s.ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == ha.AlarmMajorityLost })
	})
	if err != nil {
		return "", err
	}
	answer, err := admin.SetRunMode(ctx, ha.RunModeSpec{Mode: ha.RunMinority, Stopped: lost, Reason: "the majority is lost"})
	return answer.Primary, err
}

// ReturnToNormal waits until a DCF group is in normal mode again.
func ReturnToNormal(ctx context.Context, admin *ha.Admin) error {
	return retry(ctx, func() error { // the store may be recovering too
		_, err := admin.SetRunMode(ctx, ha.RunModeSpec{Mode: ha.RunNormal})
		var refused *ha.RefusedError
		if errors.As(err, &refused) && slices.ContainsFunc(refused.Obstacles, func(o ha.Obstacle) bool { return o.Kind == ha.ObstacleMode }) {
			return nil // the managers have already finished
		}
		return err
	})
}

// Publish replaces a file on shared storage. Readers see either the old or the new content.
func Publish(ctx context.Context, client *dss.Client, path string, content []byte) error {
	draft := path + ".new"
	f, err := client.Create(ctx, draft)
	if err != nil {
		return err
	}
	_, err = f.WriteAtContext(ctx, content, 0)
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, client.Remove(ctx, draft))
	}
	return client.Rename(ctx, draft, path)
}

// Protect replaces the data of the standby site with a copy of the primary site, and starts replication.
func Protect(ctx context.Context, primary, standby sdr.Site) error {
	task, err := sdr.Start(primary, standby)
	if err != nil {
		return err
	}
	runner := task.Runner()
	runner.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	return runner.Run(ctx)
}

// SwapSites makes the standby site the primary, and returns the resulting status.
func SwapSites(ctx context.Context, primary, standby sdr.Site) (sdr.Status, error) {
	task, err := sdr.Switchover(primary, standby)
	if err == nil {
		err = task.Runner().Run(ctx)
	}
	return sdr.Query(ctx, primary, standby), err
}
