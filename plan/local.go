// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// defaultPath is the search path for programs when Env has no PATH.
const defaultPath = "/usr/local/bin:/usr/bin:/bin"

// Local runs programs on this machine. Naming a host is an error unless AnyHost is set. When the
// context is done, the program's whole process group is killed. Programs get the environment
// variables specified by their step and inherit none from this process.
type Local struct {
	AnyHost bool // ignore host names, for clusters that run entirely on this machine
}

// Run implements [Executor].
func (l Local) Run(ctx context.Context, host string, c Command) (Result, error) {
	if err := posix.Require(); err != nil {
		return Result{}, fmt.Errorf("plan: cannot run %s: %w", c.Args[0], err)
	}
	if host != "" && !l.AnyHost {
		return Result{}, fmt.Errorf("plan: cannot run %s on %s: this executor only runs local commands", c.Args[0], host)
	}
	path, err := lookPath(c.Args[0], c.Env)
	if err != nil {
		return Result{}, err
	}
	return run(ctx, command.Cmd{Path: path, Args: c.Args[1:], Env: c.Env, Stdin: c.Stdin})
}

func run(ctx context.Context, cmd command.Cmd) (Result, error) {
	out, err := cmd.Run(ctx)
	result := Result{Stdout: out.Stdout, Stderr: out.Stderr}
	var exit *command.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil && exit.Signal == "" {
		result.Exit = exit.Code
		return result, nil
	}
	if err != nil {
		return result, fmt.Errorf("plan: cannot run %s: %w", filepath.Base(cmd.Path), err)
	}
	return result, nil
}

// lookPath searches for a program in the PATH of env.
func lookPath(name string, env []string) (string, error) {
	if filepath.IsAbs(name) {
		return name, nil
	}
	search := defaultPath
	for _, e := range env {
		if value, ok := strings.CutPrefix(e, "PATH="); ok {
			search = value
		}
	}
	if !strings.Contains(name, "/") {
		for _, dir := range filepath.SplitList(search) {
			file := filepath.Join(dir, name)
			if info, err := os.Stat(file); err == nil && filepath.IsAbs(dir) && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
				return file, nil
			}
		}
	}
	return "", fmt.Errorf("plan: program %s not found in %s", name, search)
}

// SSH runs programs on other machines with the ssh command, using its configuration and agent. If
// no host is named, the program runs on this machine. The environment and arguments are visible on
// the remote command line, but Command.Stdin is not. The remote user's shell must be a POSIX shell.
// A connection to an unresponsive machine times out after 10 to 15 s, unless Options sets other
// timeouts. When the context is done, ssh is killed, but the remote program may keep running.
type SSH struct {
	Path    string   // absolute path of ssh; defaults to /usr/bin/ssh
	Options []string // for example "-p", "2222"
	// Extend names environment variables that hold lists of directories, such as PATH. For these
	// variables, the value set in the remote user's shell is appended to the value in Command.Env.
	// All other variables in Command.Env override the remote values.
	Extend []string
}

// sshTimeouts holds the options that make ssh give up on an unresponsive machine after 10 s when
// connecting, or after 15 s once connected. Because ssh uses the first value given for an option,
// they are placed after [SSH.Options] so that the user can override them.
const sshTimeouts = "-o ConnectTimeout=10 -o ServerAliveInterval=5 -o ServerAliveCountMax=3"

// remote returns the command line for the remote shell.
func (s SSH) remote(c Command) string {
	words := []string{"env"}
	for _, e := range c.Env {
		word := Quote(e)
		if name, _, _ := strings.Cut(e, "="); slices.Contains(s.Extend, name) {
			word += `"${` + name + `:+:$` + name + `}"`
		}
		words = append(words, word)
	}
	return strings.Join(append(words, Quote(c.Args...)), " ")
}

// Run implements [Executor]. A failure of ssh itself (exit status 255) is an error, because the
// remote program may or may not have run. To distinguish that from a remote program that exits with
// 255, the program runs in a wrapper shell, which prints a marker if the program returned that
// status.
func (s SSH) Run(ctx context.Context, host string, c Command) (Result, error) {
	if host == "" {
		return Local{}.Run(ctx, "", c)
	}
	path := s.Path
	if path == "" {
		path = "/usr/bin/ssh"
	}
	const mark = "gausskit-exit-255"
	remote := s.remote(c) + "; s=$?; [ $s -ne 255 ] || { echo '" + mark + "' >&2; s=254; }; exit $s"
	args := slices.Concat([]string{"-o", "BatchMode=yes"}, s.Options, strings.Fields(sshTimeouts), []string{"--", host, remote})
	var env []string
	for _, name := range []string{"HOME", "USER", "SSH_AUTH_SOCK", "PATH"} {
		if v, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+v)
		}
	}
	result, err := run(ctx, command.Cmd{Path: path, Args: args, Env: env, Stdin: c.Stdin})
	if err != nil {
		return result, err
	}
	if text, found := strings.CutSuffix(strings.TrimRight(string(result.Stderr), "\n"), mark); result.Exit == 254 && found {
		result.Exit, result.Stderr = 255, []byte(text)
	} else if result.Exit == 255 {
		return result, fmt.Errorf("plan: ssh %s: %s", host, lastLine(result.Stderr))
	}
	return result, nil
}
