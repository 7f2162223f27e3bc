// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/format/startcheck"
	"github.com/gausskit/gausskit/internal/host/command"
)

// The server decides whether a configuration is valid. The tables of packages conf and startcheck only warn, or explain
// the server's verdict, because a wrong entry must not keep a healthy database from starting.

var severity = regexp.MustCompile(`^.*?\b(LOG|WARNING|ERROR|FATAL): +`) // read-only

// startFault returns the error with which the gaussdb program rejects a file, or "".
func (in *instance) startFault(ctx context.Context, with *installed, f *conf.File) (string, error) {
	if fault, err := in.parseFault(ctx, with, f); fault != "" || err != nil {
		return fault, err
	}
	fault, err := in.conflictFault(ctx, with, f)
	if fault == "" {
		return "", err
	}
	if plain, err := in.conflictFault(ctx, with, fileOf(ownValues(nil))); plain != "" || err != nil {
		return "", err // the file is not the cause
	}
	return fault, nil
}

// parseFault has the program read the file as it does at startup. With -C it exits before it compares the values
// with each other (postmaster.cpp: PostmasterMain).
func (in *instance) parseFault(ctx context.Context, with *installed, f *conf.File) (fault string, err error) {
	err = in.conf.WithTrialCopy(f, func(dir string) error {
		output, err := in.runTrial(ctx, with, dir, "-C", "port")
		fault = severity.ReplaceAllString(whyFailed(output), "")
		return err
	})
	return fault, err
}

// conflictFault starts the program in a directory that has only the file and the marker of an unfinished build. It
// compares the values with each other, and then exits at the marker, before it takes memory or ports
// (postmaster.cpp: CheckGUCConflicts, checkDataDir).
func (in *instance) conflictFault(ctx context.Context, with *installed, f *conf.File) (fault string, err error) {
	const reachedMarker = "Uncompleted build is detected"
	err = in.conf.WithTrialCopy(f, func(dir string) error {
		if err := in.dir.Write(filepath.Join(dir, gsdata.BuildMarker), nil); err != nil {
			return err
		}
		args := []string{"-c", "data_directory=" + dir} // an included file can name the real one
		for _, name := range []string{"ss_enable_dss", "ss_enable_dms", "ss_enable_ondemand_recovery", "ss_enable_ondemand_realtime_build"} {
			if in.shared != nil && with.Knows(name) { // the trial must not use the storage
				args = append(args, "-c", name+"=off")
			}
		}
		output, err := in.runTrial(ctx, with, dir, args...)
		if !strings.Contains(output, reachedMarker) {
			fault = conflictIn(output)
		}
		return err
	})
	return fault, err
}

// conflictIn finds the reason in the output of a server that has refused a combination of values. Some reasons have no
// severity, and follow unrelated warnings.
func conflictIn(output string) (reason string) {
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if m := severity.FindStringSubmatch(line); m != nil && (m[1] == "ERROR" || m[1] == "FATAL") {
			return line[len(m[0]):]
		}
		if line != "" {
			reason = strings.TrimPrefix(line, gsproc.Program+": ")
		}
	}
	return reason
}

// runTrial runs the gaussdb program in a trial directory, and returns its output if it fails.
func (in *instance) runTrial(ctx context.Context, with *installed, dir string, args ...string) (string, error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := with.cmd(Program{Name: gsproc.Program, Args: append([]string{"-D", dir}, args...)})
	cmd.Dir = dir
	out, err := cmd.Run(ctx)
	if exit, ok := errors.AsType[*command.ExitError](err); !ok || exit.Signal != "" {
		return "", err
	}
	return strings.ReplaceAll(string(out.Stdout)+string(out.Stderr), dir, in.cfg.DataDir), nil
}

// fileOf returns a file with the given values, except those that a file cannot hold.
func fileOf(values map[string]string) *conf.File {
	f := conf.Parse(gsdata.ConfFile, "")
	for _, name := range slices.Sorted(maps.Keys(values)) {
		_ = f.Set(name, values[name]) // validateParameters reports such a name or value
	}
	return f
}

// confirmDoubts removes the doubts about the parameters that the programs do not confirm from the joined errors.
func (in *instance) confirmDoubts(ctx context.Context, with *installed, parameters map[string]string, found error) error {
	return startcheck.Filter(found, func(d startcheck.Doubt) bool {
		values, try := map[string]string{d.Name: parameters[d.Name]}, in.parseFault
		if d.Combined {
			values, try = ownValues(parameters), in.startFault
			values["hot_standby"] = "on"
		}
		if fault, _ := try(ctx, with, fileOf(values)); fault != "" { // an inconclusive trial confirms nothing
			return true
		}
		in.warnOf(d)
		return false
	})
}

func (in *instance) warnOf(d startcheck.Doubt) {
	in.log.Warn("a setting looks invalid; leaving the decision to the server", zap.String("doubt", d.Error()))
}

// doubtsAbout returns what the tables object to in a file and the files that it includes.
func doubtsAbout(with *installed, f *conf.File) []startcheck.Doubt {
	c, _ := gsconf.WithIncludes(f) // the doubts include syntax errors, and the server reports unreadable files
	if c == nil {
		return nil
	}
	return with.Doubts(c)
}

// doubts returns what the tables object to in postgresql.conf.
func (in *instance) doubts() []startcheck.Doubt {
	f, err := in.conf.Open()
	if err != nil {
		return nil // the server reports that
	}
	return doubtsAbout(in.programs.current(), f)
}

func (in *instance) warnOfDoubts() {
	for _, d := range in.doubts() {
		in.warnOf(d)
	}
}

// explainFault adds to the server's error what the tables know about it, such as the line and the valid values.
func explainFault(fault string, with *installed, f *conf.File) string {
	for _, d := range doubtsAbout(with, f) {
		named := d.Name != "" && strings.Contains(strings.ToLower(fault), d.Name)
		if (named || d.Combined) && !strings.Contains(fault, d.Error()) {
			fault = fmt.Sprintf("%s (%v)", fault, d)
		}
	}
	return fault
}
