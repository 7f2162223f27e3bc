// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// These errors are returned by [Cmd] methods and can be tested with errors.Is. See [*Error] for the
// other errors that callers can test for.
var (
	// ErrUncertain means that the command was interrupted and may or may not have taken effect.
	ErrUncertain = errors.New("dss: outcome is not known")
	// ErrNoHelper means that dsscmd could not start perctrl, which handles SCSI reservations.
	// dsscmd searches for it in [Cmd.SearchPath].
	ErrNoHelper = errors.New("dss: dsscmd could not start its helper perctrl, which must be in PATH")
)

// DefaultTimeout is the default timeout of one command.
const DefaultTimeout = 30 * time.Second

// maxHome is the maximum length of DSS_HOME in bytes (DSS_MAX_PATH_BUFFER_SIZE).
const maxHome = 187

// Cmd runs dsscmd for one instance. It starts the program directly, without a shell and without
// this process's environment. When the context is done, it kills the program and all its children.
// The commands for registration and fencing first get up to 3 seconds to finish, because a killed one
// can leave a volume group locked against all other hosts.
// It is safe for concurrent use.
//
// dsscmd refuses to run as root, so if this process is root, dsscmd runs as the owner of Home.
//
// Path and Home are required. The other fields may be empty.
type Cmd struct {
	Path string // absolute path of dsscmd
	Home string // DSS_HOME of the instance, absolute
	// Release determines which commands and parameters dsscmd supports. Unsupported ones are
	// rejected with an error that matches errors.ErrUnsupported. If the release is unknown, this
	// check is skipped.
	Release release.Release
	// Socket is the path of the server's socket. If it is empty, dsscmd derives it from LSNR_PATH
	// in dss_inst.ini.
	Socket string
	// SearchPath is the PATH in which dsscmd searches for perctrl. Empty means the directory of
	// Path, /usr/bin and /bin.
	SearchPath string
	// LibraryPath is the value of LD_LIBRARY_PATH. Empty means ../lib, relative to the directory that
	// contains dsscmd.
	LibraryPath string
	Env         []string      // additional environment variables, as name=value; not for secrets
	Timeout     time.Duration // timeout of one command; 0 means DefaultTimeout
}

// CommandError describes a failed command.
type CommandError struct {
	Verb     string // "kickh"
	ExitCode int    // -1 if the program was killed or did not start
	Signal   string // the signal that terminated the command
	Line     string // the output line that gives the cause; may be empty
	// Uncertain indicates that the command was interrupted and may have changed something.
	Uncertain bool
	Err       error // the cause, such as an [*Error]; may be nil
}

// Error returns the subcommand, its exit status and the relevant output line.
func (e *CommandError) Error() string {
	var b strings.Builder
	b.WriteString("dss: dsscmd " + e.Verb)
	switch {
	case e.Signal != "":
		b.WriteString(": ended by signal " + e.Signal)
	case e.ExitCode >= 0:
		fmt.Fprintf(&b, ": exit status %d", e.ExitCode)
	}
	if e.Line != "" {
		b.WriteString(": " + e.Line)
	}
	if e.Err != nil {
		b.WriteString(": " + strings.TrimPrefix(strings.TrimPrefix(e.Err.Error(), "dss: "), e.Verb+": "))
	}
	if e.Uncertain {
		b.WriteString("; the outcome is not known")
	}
	return b.String()
}

// Unwrap returns the cause.
func (e *CommandError) Unwrap() error { return e.Err }

// Is matches [ErrUncertain] if the outcome is unknown, and [errors.ErrUnsupported] if this dsscmd
// lacks the command.
func (e *CommandError) Is(target error) bool {
	return target == ErrUncertain && e.Uncertain || target == errors.ErrUnsupported && e.lacksVerb()
}

// Validate reports all invalid fields of c, or nil if there are none. Every method calls it first.
func (c Cmd) Validate() error {
	var errs []error
	bad := func(field, reason string) { errs = append(errs, fmt.Errorf("dss: Cmd.%s: %s", field, reason)) }
	if !filepath.IsAbs(c.Path) {
		bad("Path", "must be an absolute path")
	}
	switch {
	case !filepath.IsAbs(c.Home):
		bad("Home", "must be an absolute path")
	case len(c.Home) > maxHome:
		bad("Home", "has "+itoa(len(c.Home))+" bytes; the maximum is "+itoa(maxHome))
	}
	if c.Socket != "" && (!filepath.IsAbs(c.Socket) || len(c.Socket) > MaxSocketPath) {
		bad("Socket", "must be an absolute path of at most "+itoa(MaxSocketPath)+" bytes, without \"UDS:\"")
	}
	for _, field := range [...]struct{ name, value string }{{"Path", c.Path}, {"Home", c.Home}, {"Socket", c.Socket},
		{"SearchPath", c.SearchPath}, {"LibraryPath", c.LibraryPath}} {
		if strings.ContainsAny(field.value, "\x00\n") {
			bad(field.name, "contains a NUL byte or line break")
		}
	}
	for i, v := range c.Env {
		name, _, ok := strings.Cut(v, "=")
		if !ok || name == "" || strings.Contains(v, "\x00") {
			bad("Env["+itoa(i)+"]", "want name=value") // the value may be a secret
		}
		if slices.Contains([]string{"DSS_HOME", "PATH", "LD_LIBRARY_PATH"}, name) {
			bad("Env["+itoa(i)+"]", name+" must be set through its own field of Cmd")
		}
	}
	if c.Timeout < 0 {
		bad("Timeout", "must not be negative")
	}
	return errors.Join(errs...)
}

func (c Cmd) environment() []string {
	search, library := c.SearchPath, c.LibraryPath
	if search == "" {
		search = filepath.Dir(c.Path) + ":/usr/bin:/bin"
	}
	if library == "" {
		library = filepath.Join(filepath.Dir(filepath.Dir(c.Path)), "lib")
	}
	return append(slices.Clone(c.Env), "DSS_HOME="+c.Home, "PATH="+search, "LD_LIBRARY_PATH="+library, "LC_ALL=C")
}

// effect specifies whether a command changes anything.
type effect bool

const (
	readOnly effect = false
	mutating effect = true
)

// run runs one command and returns its output. The results argument lists the exit statuses that
// count as success; if it is empty, only 0 does.
func (c Cmd) run(ctx context.Context, does effect, results []int, verb string, args ...string) (string, error) {
	if err := c.Validate(); err != nil {
		return "", err
	}
	if err := checkVerb(verb, c.Release); err != nil {
		return "", err
	}
	timeout := c.Timeout
	if timeout == 0 {
		timeout = DefaultTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %s: %w", timeout, context.DeadlineExceeded))
	defer cancel()
	if err := ctx.Err(); err != nil { // the command was never started, so it had no effect
		return "", &CommandError{Verb: verb, ExitCode: -1, Err: context.Cause(ctx)}
	}
	as, err := command.OwnerOf(c.Home)
	if err != nil {
		return "", &CommandError{Verb: verb, ExitCode: -1, Err: err}
	}
	if locksGroups(verb) {
		var release func()
		ctx, release = withGrace(ctx, lockGrace)
		defer release()
	}
	out, err := command.Cmd{Path: c.Path, Args: append([]string{verb}, args...), Env: c.environment(), User: as}.Run(ctx)
	text := string(out.Stdout)
	var exit *command.ExitError
	switch {
	case err == nil && (len(results) == 0 || slices.Contains(results, 0)):
		return text, nil
	case errors.As(err, &exit) && exit.Signal == "" && slices.Contains(results, exit.Code):
		return text, nil
	}
	failed := &CommandError{Verb: verb, ExitCode: -1, Err: err}
	if err == nil {
		failed.ExitCode, failed.Err = 0, nil
	}
	if ctx.Err() != nil && exit == nil {
		failed.Uncertain = bool(does)
		return text, failed
	}
	if exit != nil {
		failed.explain(exit, text+"\n"+string(out.Stderr), does)
	}
	return text, failed
}

// explain extracts the cause of a failure from the program's output.
func (e *CommandError) explain(exit *command.ExitError, output string, does effect) {
	e.ExitCode = exit.Code
	e.Signal = exit.Signal
	e.Err = nil
	line, reason := failure(e.Verb, output)
	const maxLine = 200
	e.Line = excerpt.Shorten(line, maxLine)
	switch {
	case reason != nil:
		e.Err = reason
	case exit.Code == 141, exit.Signal == "broken pipe":
		e.Err = ErrNoHelper
	case e.Verb == "getstatus" && line == "", strings.Contains(line, "Failed to get uds connection"):
		// This is how dsscmd reports that the socket is not answering.
		e.Err = ErrUnreachable
	}
	e.Uncertain = bool(does) && (exit.Signal != "" || errors.Is(e.Err, ErrConnectionLost))
}

// client returns the arguments for a dsscmd subcommand that connects to the server.
func (c Cmd) client(args ...string) []string {
	if c.Socket != "" {
		args = append(args, "-U", "UDS:"+c.Socket)
	}
	return args
}

// Status returns the server's status. If the server does not respond, the error matches
// [ErrUnreachable]. It requires 5.0.0 or later.
func (c Cmd) Status(ctx context.Context) (Status, error) {
	return output(ParseStatus)(c.run(ctx, readOnly, nil, "getstatus", c.client()...))
}

// VolumeGroups returns the space usage of all volume groups and volumes.
func (c Cmd) VolumeGroups(ctx context.Context) ([]Space, error) {
	parse := func(text string) ([]Space, error) { return ParseSpace(text, MeasureBytes) }
	return output(parse)(c.run(ctx, readOnly, nil, "lsvg", c.client("-m", "B", "-t", "d")...))
}

// List returns the entries of a directory, or the entry of a file. The path has the form
// "+group/directory/file". If it does not exist, the error matches fs.ErrNotExist.
func (c Cmd) List(ctx context.Context, path string) ([]Entry, error) {
	if err := checkPath("ls", path); err != nil {
		return nil, err
	}
	parse := func(text string) ([]Entry, error) { return ParseEntries(text, MeasureBytes, time.Local) }
	entries, err := output(parse)(c.run(ctx, readOnly, nil, "ls", c.client("-p", path, "-m", "B")...))
	var failed *CommandError
	if errors.As(err, &failed) && failed.Err == nil && strings.HasSuffix(failed.Line, " is not exist.") {
		failed.Err = NewError("ls", path, CodeNotExist, "") // dsscmd prints no error number here
	}
	return entries, err
}

// checkPath rejects an invalid DSS path before it is used as an argument.
func checkPath(op, path string) error {
	group, rest, _ := strings.Cut(strings.TrimPrefix(path, "+"), "/")
	if !strings.HasPrefix(path, "+") || !isName(group) {
		return NewError(op, path, CodeBadPath, "want +group/path")
	}
	for name := range strings.SplitSeq(strings.TrimSuffix(rest, "/"), "/") {
		if !isName(name) && rest != "" {
			return NewError(op, path, CodeBadPath, "names may contain only letters, digits, '_', '.' and '-'")
		}
	}
	return nil
}

// output returns a function that parses the output of a successful command.
func output[T any](parse func(string) (T, error)) func(string, error) (T, error) {
	return func(text string, err error) (T, error) {
		if err != nil {
			var none T
			return none, err
		}
		return parse(text)
	}
}

// instanceArg validates an instance ID for use as a dsscmd argument.
func instanceArg(verb string, id int) (string, error) {
	if id < 0 || id >= MaxInstances {
		return "", NewError(verb, "instance "+itoa(id), CodeInvalid, "instance ids must be from 0 to 63")
	}
	return strconv.Itoa(id), nil
}

// Kick removes another instance's registration from all volumes. This host must be registered.
// Success does not prove that the instance is fenced, because dsscmd skips the volumes on which it
// fails. Use [Cmd.Fence] instead.
func (c Cmd) Kick(ctx context.Context, victim int) error {
	id, err := instanceArg("kickh", victim)
	if err == nil {
		_, err = c.run(ctx, mutating, nil, "kickh", "-i", id)
	}
	return err
}

// Register registers this host with all volumes in its configuration, which allows it to write.
// Call it only when the host is known to be clean.
func (c Cmd) Register(ctx context.Context) error {
	_, err := c.run(ctx, mutating, nil, "reghl")
	return err
}

// Unregister removes this host's registration. If this host holds the reservation, that ends too, and
// fenced hosts can write again until another host calls [Cmd.Register].
func (c Cmd) Unregister(ctx context.Context) error {
	_, err := c.run(ctx, mutating, nil, "unreghl")
	return err
}

// Registration returns whether an instance is registered. If the instance is not registered on the
// entry volumes, dsscmd reports [RegNone] without checking the other volumes or the reservation.
// dsscmd also reports RegNone for every instance if dss_vg_conf.ini is empty. Some releases do the same
// if this host is not registered, so check [Registration].Keys.
func (c Cmd) Registration(ctx context.Context, instance int) (Registration, error) {
	id, err := instanceArg("inq_reg", instance)
	if err != nil {
		return Registration{}, err
	}
	reg, err := output(ParseRegistration)(c.run(ctx, readOnly, []int{0, 1, 2}, "inq_reg", "-i", id))
	if err == nil && reg.Instance != instance {
		return Registration{}, &OutputError{Verb: "inq_reg", Reason: "the response refers to instance " + itoa(reg.Instance) + ", not " + id}
	}
	// DSS 7.0.0-RC2 searches the entry volumes for the caller's key instead of the instance's
	// (dss_inq_reg_core), and so reports a fenced instance as registered. Its list of keys is right.
	if len(reg.Keys) > 0 && !slices.Contains(reg.Keys, instance) {
		reg.State, reg.NoHolder = RegNone, false
	}
	return reg, err
}

// Reservations returns the registered instances and the reservation holder of every volume.
func (c Cmd) Reservations(ctx context.Context) ([]Reservation, error) {
	return output(ParseReservations)(c.run(ctx, readOnly, nil, "inq", "-t", "reg"))
}
