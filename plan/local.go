// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package plan

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/command"
)

// defaultPath is where programs are looked for when Env has no PATH.
const defaultPath = "/usr/local/bin:/usr/bin:/bin"

// Local runs programs on this machine, whatever host is named when AnyHost is
// set; otherwise a host is an error. When the context ends, the program is
// killed with all in its process group. Programs get the environment of their
// step and nothing of this process's.
type Local struct {
	AnyHost bool // for clusters whose hosts are all this machine
}

// Run implements [Executor].
func (l Local) Run(ctx context.Context, host string, c Command) (Result, error) {
	if host != "" && !l.AnyHost {
		return Result{}, fmt.Errorf("plan: run %s on %s: this executor knows this machine only", c.Args[0], host)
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
		return result, fmt.Errorf("plan: run %s: %w", filepath.Base(cmd.Path), err)
	}
	return result, nil
}

// lookPath finds a program by PATH of env.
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
	return "", fmt.Errorf("plan: no program %s in %s", name, search)
}

// SSH runs programs on other machines by the program ssh, as its configuration
// and agent let it; on this machine when no host is named. Only what is in
// Command.Stdin is kept from argument lists: environment and arguments are part
// of the remote command. The remote user's shell must be a POSIX shell. Unless Options
// say otherwise, a silent machine is given up after 10 to 15 s. When the context
// ends, ssh is killed, but the remote program may go on.
type SSH struct {
	Path    string   // of ssh, absolute; empty: /usr/bin/ssh
	Options []string // "-p", "2222" for instance
	// Extend names variables with lists of directories, such as PATH. The value that the remote
	// user's shell has for one is appended to the command's, instead of being replaced.
	Extend []string
}

// sshTimeouts give up on a silent machine after 10 s when connecting, and after 15 s later on.
// They follow [SSH.Options], because ssh uses the first value of an option.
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

// Run implements [Executor]. That ssh itself failed, which it says with status
// 255, is an error: nobody knows then what ran. A program that ends with 255
// looks the same, so it is run in a shell that says so.
func (s SSH) Run(ctx context.Context, host string, c Command) (Result, error) {
	if host == "" {
		return Local{}.Run(ctx, "", c)
	}
	path := s.Path
	if path == "" {
		path = "/usr/bin/ssh"
	}
	const mark = "gausskit: exit status 255"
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
