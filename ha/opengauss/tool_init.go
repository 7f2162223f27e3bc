// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// InitOptions controls how a new database is created.
type InitOptions struct {
	Node string // pgxc_node_name; required
	User string // the initial user, an administrator; default: the user that runs the program
	// Password is the initial user's password. gs_initdb requires at least eight characters from three
	// character classes. The password is passed in a temporary file that only the server's user can
	// read.
	Password Secret
	DCF      bool     // the database is for a DCF group
	Options  []string // additional options, such as --locale=C

	owner  atomicfile.Owner // owner of the password file
	runDir string           // preferred directory of the password file
}

// Init creates a new database in the data directory.
func (t *Tool) Init(ctx context.Context, o InitOptions) error {
	if o.Node == "" || strings.ContainsAny(o.Node, forbidden+"' \"") {
		return fmt.Errorf("opengauss: gs_initdb: invalid node name %q", o.Node)
	}
	for _, a := range o.Options {
		if name, _, _ := strings.Cut(a, "="); name == "-w" || name == "--pwpasswd" || name == "-W" || name == "--pwprompt" || name == "--pwfile" {
			return fmt.Errorf("%w: option %s of gs_initdb", ErrPasswordArgument, name)
		}
	}
	if info, err := os.Stat(t.dataDir); err == nil && !o.owner.Set && os.Getuid() == 0 {
		o.owner = atomicfile.OwnerOf(info) // the user that runs gs_initdb, which refuses to run as root
	}
	file, err := secretFile(o.Password, o.runDir, o.owner)
	if err != nil {
		return err
	}
	args := []string{"-D", t.dataDir, "--nodename=" + o.Node, "--pwfile=" + file}
	if o.User != "" {
		args = append(args, "-U", o.User)
	}
	if o.DCF {
		args = append(args, "-c")
	}
	out, err := t.run(ctx, Program{Name: "gs_initdb", Args: append(args, o.Options...)})
	rerr := os.Remove(file)
	if err != nil {
		return errors.Join(uncertain(err), rerr)
	}
	if out.Exit != 0 {
		return errors.Join(&CommandError{Command: CommandInit, ExitCode: out.Exit, Outcome: Failed, Line: whyFailed(out.Stdout + out.Stderr)}, rerr)
	}
	return rerr
}

// secretFile writes a secret to a file that only the given owner can read.
func secretFile(s Secret, dir string, owner atomicfile.Owner) (string, error) {
	f, err := os.CreateTemp(dir, "gausskit-*")
	if err != nil && dir != "" {
		f, err = os.CreateTemp("", "gausskit-*")
	}
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(string(s) + "\n") // the mode is 0600 from the beginning
	if err == nil && owner.Set {
		err = f.Chown(owner.UID, owner.GID)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// whyFailed returns the output line that explains why a program failed. It is not the last line,
// because hints and cleanup messages follow it.
func whyFailed(text string) string {
	if cause := excerpt.Cause(text); cause != "" {
		return cause
	}
	for _, word := range []string{"could not", "fail", " is invalid", "is not ", "must contain", "unrecognized", "mandatory", "no data directory"} {
		for line := range strings.Lines(text) {
			if strings.Contains(line, word) && !excerpt.IsNoise(line) {
				return strings.TrimSpace(line)
			}
		}
	}
	return excerpt.LastLineExcept(excerpt.IsNoise, text)
}

// ControlData reads the control file. It needs no server.
func (t *Tool) ControlData(ctx context.Context) (ControlData, error) {
	out, err := t.run(ctx, Program{Name: "pg_controldata", Args: []string{t.dataDir}})
	if err != nil {
		return ControlData{}, err
	}
	if out.Exit != 0 {
		return ControlData{}, &CommandError{Command: CommandControlData, ExitCode: out.Exit, Outcome: Failed, Line: excerpt.LastLine(out.Stdout + out.Stderr)}
	}
	return ParseControlData(out.Stdout)
}
