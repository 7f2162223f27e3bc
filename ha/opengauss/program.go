// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Program is one invocation of an openGauss program: its name in $GAUSSHOME/bin and its arguments.
// No shell is involved, and no argument contains a secret.
type Program struct {
	Name string // "gs_ctl"
	Args []string
}

// String returns a human-readable command line.
func (p Program) String() string { return strings.Join(append([]string{p.Name}, p.Args...), " ") }

// Output is the result of running a program.
type Output struct {
	Exit   int    // exit code; -1 if a signal terminated it
	Stdout string // all the programs write their messages here, including errors
	Stderr string
}

// Runner runs a program and waits for it to exit. A non-zero exit code is not an error. An error
// means that the program could not be run, or that it was terminated because ctx was done.
type Runner func(ctx context.Context, p Program) (Output, error)

// forbidden are the characters that gs_ctl rejects in any argument (check_input_for_security in
// pg_ctl.cpp).
const forbidden = "|;&$<>`\\!\n"

func checkArgument(what, value string) error {
	if i := strings.IndexAny(value, forbidden); i >= 0 {
		return fmt.Errorf("opengauss: %s %q: gs_ctl rejects the character %q", what, value, value[i])
	}
	return nil
}

// User is the operating system user that a program runs as. It is a struct with the fields UID, GID
// and Groups (the supplementary groups); all IDs are uint32. Only root can run programs as another
// user.
type User = command.User

// Installation is a set of openGauss's programs on this machine.
type Installation struct {
	Home string   // $GAUSSHOME
	User *User    // the user that runs the programs; nil is the user of this process
	Env  []string // additional variables, as name=value
}

// environment returns the environment of the programs and the server: English messages, the
// installation's own libraries, and nothing from the caller. GAUSSLOG is not set, because every
// gs_ctl would then take a per-user lock and fail if another run held it.
func (in Installation) environment() []string {
	return slices.Concat(engine.GaussEnvironment(in.Home), in.Env)
}

// cmd builds the command for a program.
func (in Installation) cmd(p Program) command.Cmd {
	return command.Cmd{Path: filepath.Join(in.Home, "bin", p.Name), Args: p.Args, Env: in.environment(), User: in.User}
}

// Run runs one of the programs. It is a [Runner].
func (in Installation) Run(ctx context.Context, p Program) (Output, error) {
	out, err := in.cmd(p).Run(ctx)
	o := Output{Stdout: string(out.Stdout), Stderr: string(out.Stderr)}
	var exit *command.ExitError
	switch {
	case ctx.Err() != nil && err != nil:
		return o, fmt.Errorf("opengauss: %s: %w", p.Name, errors.Join(context.Cause(ctx), ctx.Err()))
	case errors.As(err, &exit):
		o.Exit = exit.Code
		o.Stderr += signalNote(exit, o)
	case errors.Is(err, exec.ErrWaitDelay):
		// The program succeeded, but the server that it started holds its output open.
	case err != nil:
		return o, fmt.Errorf("opengauss: %s: %w", p.Name, err)
	}
	return o, nil
}

// signalNote returns a line that names the signal that has ended a program, if its own output cannot
// explain the failure.
func signalNote(exit *command.ExitError, o Output) string {
	switch {
	case exit.Signal == syscall.SIGILL.String():
		return fmt.Sprintf("\n%v (SIGILL): this build of openGauss uses instructions that the %s processor or virtual machine lacks; "+
			"install a build for this processor\n", exit, runtime.GOARCH)
	case exit.Signal != "" && o.Stdout+o.Stderr == "":
		return exit.Error() + "\n"
	}
	return ""
}

// serverPrograms are the programs that an installation must have.
var serverPrograms = [...]string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "pg_controldata"} // read-only

// ErrNoInstallation means that the openGauss programs were not found.
var ErrNoInstallation = errors.New("opengauss: no installation found")

// FindInstallation looks for openGauss in home, or in $GAUSSHOME if home is empty. The error wraps
// [ErrNoInstallation] and names what is missing.
func FindInstallation(home string) (Installation, error) {
	if err := posix.Require(); err != nil {
		return Installation{}, fmt.Errorf("%w: %w", ErrNoInstallation, err)
	}
	if home == "" {
		home = os.Getenv("GAUSSHOME")
	}
	if home == "" {
		return Installation{}, fmt.Errorf("%w: GAUSSHOME is not set", ErrNoInstallation)
	}
	if !filepath.IsAbs(home) {
		return Installation{}, fmt.Errorf("%w: %q: want an absolute path", ErrNoInstallation, home)
	}
	home = filepath.Clean(home)
	var missing []string
	for _, name := range serverPrograms {
		info, err := os.Stat(filepath.Join(home, "bin", name))
		if err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return Installation{}, fmt.Errorf("%w: %s/bin lacks %s", ErrNoInstallation, home, strings.Join(missing, ", "))
	}
	return Installation{Home: home}, nil
}
