// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

var (
	missingLibrary = regexp.MustCompile(`(\S+) => not found`)          // read-only
	missingVersion = regexp.MustCompile("version `([^']+)' not found") // read-only
)

// Program runs an existing program to print its version, and reports why this host cannot load or execute it.
func Program(ctx context.Context, program command.Cmd) []string {
	program.Args = []string{"--version"}
	out, err := program.Run(ctx)
	exit, exited := errors.AsType[*command.ExitError](err)
	const loaderFailed, otherBuild = 127, "install a build for this operating system and processor"
	problem := ""
	switch version := missingVersion.FindSubmatch(out.Stderr); {
	case errors.Is(err, syscall.ENOEXEC), errors.Is(err, syscall.ENOENT): // the latter is about its loader
		problem = fmt.Sprintf("is not a program for this %s host; %s", runtime.GOARCH, otherBuild)
	case !exited:
		return nil
	case exit.Signal == syscall.SIGILL.String():
		problem = "uses instructions that this processor or virtual machine lacks; " + otherBuild
	case version != nil:
		problem = fmt.Sprintf("needs a library with %s, which is newer than this host's; %s", version[1], otherBuild)
	case exit.Code == loaderFailed:
		problem = loaderProblem(ctx, program, excerpt.LastLine(out.Stderr))
	default:
		return nil
	}
	return []string{program.Path + " " + problem}
}

// loaderProblem lists all missing libraries, because the loader's message has only the first; see ld.so(8).
func loaderProblem(ctx context.Context, program command.Cmd, message string) string {
	program.Env = append(slices.Clip(program.Env), "LD_TRACE_LOADED_OBJECTS=1")
	out, _ := program.Run(ctx) // the message remains
	var names []string
	for _, m := range missingLibrary.FindAllSubmatch(out.Stdout, -1) {
		names = append(names, string(m[1]))
	}
	if len(names) == 0 {
		return fmt.Sprintf("cannot be loaded: %s; install the libraries that it was built for", message)
	}
	slices.Sort(names)
	return fmt.Sprintf("needs %s; install the packages that provide these libraries", strings.Join(slices.Compact(names), ", "))
}
