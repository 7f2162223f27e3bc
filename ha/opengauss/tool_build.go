// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/replconn"
)

// BuildOptions controls how a member's data is rebuilt.
type BuildOptions struct {
	// Mode is the kind of build. BuildAuto tries to rewind up to three times
	// and then copies, unless the primary cannot be reached.
	Mode BuildMode
	// As is the role in which the server starts afterwards: standby (the default), cascade standby
	// or main standby.
	As ha.Role
	// From is the channel to copy from, for any kind of full build. By default the tool tries the
	// configured channels in turn. For BuildStandbyFull, it starts with the channels to another
	// cluster. If From is set, gs_ctl skips the check that prevents overwriting a running primary.
	From *replconn.Channel
	// Term is the term of the primary to copy from, or 0 for any.
	Term ha.Term
	// ReceiveLimit is how long the primary may stay silent; 0 uses the tool's default (120 s).
	ReceiveLimit time.Duration
	// VerifyCommit makes the build fail, instead of discarding data, if a commit of this member is
	// missing from the primary's WAL.
	VerifyCommit bool
	// KeepStopped leaves the server stopped afterwards.
	KeepStopped bool
	// Discard allows the build to discard this member's data even if the data belongs to a primary.
	// gs_ctl refuses to build over a running primary, but overwrites the data of a stopped primary.
	Discard bool
	// Progress is called about twice per second with the progress that the tool reports. It must
	// return quickly.
	Progress func(BuildProgress)
}

// buildWords are the arguments of -b (pg_ctl.cpp). gs_ctl treats an unknown one as auto.
var buildWords = map[BuildMode]string{
	BuildAuto: "auto", BuildFull: "full", BuildIncremental: "incremental", BuildStandbyFull: "standby_full",
	BuildCrossClusterFull: "cross_cluster_full", BuildCrossClusterIncremental: "cross_cluster_incremental",
	BuildCrossClusterStandbyFull: "cross_cluster_standby_full", BuildCheck: "check",
}

// Build rebuilds this member's data from the primary or a standby, and starts the server. A running
// server is stopped first, even for [BuildCheck]. After an interrupted build, the server cannot
// start until another build succeeds. If the error reports an uncertain outcome, the build may have
// been interrupted.
//
// [BuildCopySecureFiles] fails with ErrPasswordArgument, because gs_ctl accepts its password only
// on the command line. Use [Native.CopySecureFiles] instead.
func (t *Tool) Build(ctx context.Context, o BuildOptions) (Result, error) {
	if o.As == ha.RoleUnknown {
		o.As = ha.RoleStandby
	}
	args, err := t.buildArguments(o)
	if err != nil {
		return Result{Command: CommandBuild}, err
	}
	if !o.Discard {
		if err := t.refusePrimary(ctx); err != nil {
			return Result{Command: CommandBuild}, err
		}
	}
	stop := t.follow(ctx, o.Progress)
	var r Result
	if o.KeepStopped || o.Mode == BuildCheck {
		r, err = t.do(ctx, CommandBuild, args...)
	} else {
		r, err = t.become(ctx, CommandBuild, []ha.Role{o.As}, args...)
	}
	stop()
	if _, serr := os.Lstat(filepath.Join(t.dataDir, gsdata.BuildMarker)); err == nil && serr == nil {
		r.Outcome, r.Line = Failed, "the data is incomplete: "+gsdata.BuildMarker+" still exists"
		err = r.Err()
	}
	return r, err
}

func (t *Tool) buildArguments(o BuildOptions) ([]string, error) {
	word, ok := buildWords[o.Mode]
	switch {
	case o.Mode == BuildCopySecureFiles:
		return nil, fmt.Errorf("%w: gs_ctl build -b copy_secure_files accepts the password only with -P; use Native.CopySecureFiles", ErrPasswordArgument)
	case !ok:
		return nil, fmt.Errorf("opengauss: build mode %v cannot be requested", o.Mode)
	case o.As != ha.RoleStandby && o.As != ha.RoleCascade && o.As != ha.RoleMainStandby:
		return nil, fmt.Errorf("opengauss: cannot build as %v: want standby, cascade standby or main standby", o.As)
	}
	for mode, needs := range map[BuildMode]release.Capability{
		BuildCrossClusterFull: release.CrossClusterBuild, BuildCrossClusterIncremental: release.CrossClusterBuild,
		BuildCrossClusterStandbyFull: release.CrossClusterBuild, BuildCheck: release.BuildCheckMode,
	} {
		if o.Mode == mode && !t.release.Can(needs) {
			return nil, fmt.Errorf("%w: build %s (release %s)", ErrUnsupported, word, t.release)
		}
	}
	mode, err := t.modeOption(o.As)
	if err != nil {
		return nil, err
	}
	args := slices.Concat([]string{"-b", word}, mode, []string{"-l", t.log})
	if o.From != nil {
		// With a connection string, gs_ctl would only copy WAL and not rewind (DoIncBuild).
		if o.Mode == BuildAuto || o.Mode == BuildIncremental || o.Mode == BuildCrossClusterIncremental {
			return nil,
				fmt.Errorf("%w: build mode %s cannot use an explicit channel, because gs_ctl would skip the rewind; put the channel in the configuration instead",
					ErrUnsupported, word)
		}
		v := replconn.ValueOf(*o.From)
		if err := v.Validate(); err != nil {
			return nil, fmt.Errorf("opengauss: build: channel: %w", err)
		}
		args = append(args, "--connect-string="+v.String()) // 2.1.0 and 3.0.0 do not support -C
	}
	if o.Term != 0 {
		option, err := termOption(o.Term)
		if err != nil {
			return nil, err
		}
		args = append(args, option...)
	}
	if o.ReceiveLimit > 0 {
		args = append(args, "-r", strconv.FormatInt(int64((o.ReceiveLimit+time.Second-1)/time.Second), 10))
	}
	if o.VerifyCommit {
		if !t.release.Can(release.VerifyCommit) {
			return nil, fmt.Errorf("%w: --verify-commit (release %s)", ErrUnsupported, t.release)
		}
		args = append(args, "--verify-commit")
	}
	if o.KeepStopped {
		args = append(args, "-q")
	}
	return args, nil
}

// refusePrimary returns ErrWouldDestroy if the data belongs to a running or stopped primary, or if
// that cannot be determined.
func (t *Tool) refusePrimary(ctx context.Context) error {
	if _, err := os.Lstat(filepath.Join(t.dataDir, gsdata.BuildMarker)); err == nil {
		return nil // the data is already unusable
	}
	if q, err := t.Query(ctx); err == nil && q.HA.Role == ha.RolePrimary {
		return fmt.Errorf("%w: the server is running as %s", ErrWouldDestroy, FormatRole(q.HA.Role))
	} else if err == nil && q.IsLive() {
		return nil
	}
	if _, err := os.Lstat(filepath.Join(t.dataDir, gsdata.ControlFile)); errors.Is(err, os.ErrNotExist) {
		return nil // no database
	}
	d, err := t.ControlData(ctx)
	if err != nil {
		return fmt.Errorf("%w: the control file cannot be read: %w", ErrWouldDestroy, err)
	}
	if !d.State.isStandby() {
		return fmt.Errorf("%w: the control file reports the state %q", ErrWouldDestroy, d.State)
	}
	return nil
}

// isStandby reports whether the data was last used by a standby.
func (s ControlState) isStandby() bool {
	return s == ControlShutDownRecovery || s == ControlArchiveRecovery
}

// follow reports the progress of a build until the returned stop function is called. That function
// waits for the last report.
func (t *Tool) follow(ctx context.Context, report func(BuildProgress)) (stop func()) {
	if report == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		const every = 500 * time.Millisecond
		var last BuildProgress
		for wait.For(ctx, every) {
			s, err := readStateFile(t.dataDir)
			if err != nil {
				continue // the file is being replaced, or was removed with the directory's contents
			}
			p := s.BuildQuery().Progress
			if p == nil || p.Percent == last.Percent && p.Done == last.Done {
				continue
			}
			last = *p
			report(last)
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

const stateFile = "gaussdb.state"

// readStateFile reads gaussdb.state. It can be missing for an instant.
func readStateFile(dataDir string) (StateFile, error) {
	b, err := os.ReadFile(filepath.Join(dataDir, stateFile))
	if err != nil {
		return StateFile{}, err
	}
	return ParseStateFile(b)
}
