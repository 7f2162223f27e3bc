// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Command is a command of gs_ctl.
type Command string

// The gs_ctl commands whose output [ReadResult] can parse.
const (
	CommandStart            Command = "start"
	CommandStop             Command = "stop"
	CommandRestart          Command = "restart"
	CommandReload           Command = "reload"
	CommandStatus           Command = "status"
	CommandQuery            Command = "query"
	CommandQueryBuild       Command = "querybuild"
	CommandFailover         Command = "failover"
	CommandSwitchover       Command = "switchover"
	CommandNotify           Command = "notify"
	CommandBuild            Command = "build"
	CommandFinishRedo       Command = "finishredo"
	CommandMember           Command = "member"
	CommandChangeRole       Command = "changerole"
	CommandSetRunMode       Command = "setrunmode"
	CommandStartWalReceiver Command = "startwalrcv"

	// Programs other than gs_ctl, used only in a [CommandError].
	CommandGuc         Command = "gs_guc"
	CommandInit        Command = "gs_initdb"
	CommandControlData Command = "pg_controldata"
	CommandServer      Command = "gaussdb"
)

// changes reports whether the command modifies any state. Only such commands can have an uncertain
// outcome.
func (c Command) changes() bool {
	return c != CommandStatus && c != CommandQuery && c != CommandQueryBuild && c != CommandControlData
}

// Outcome is the result of a command. It is derived from the tool's output; the exit code is used
// only if the output is inconclusive.
type Outcome uint8

// The outcomes.
const (
	// Unclear means that the output reports neither success nor failure, because it is truncated or
	// from an unknown release.
	Unclear Outcome = iota
	// Done means that the tool confirmed the requested state.
	Done
	// Already means that the state was already as requested, so nothing was done. It is the outcome
	// of "gs_ctl failover" and "switchover" on a primary, and of "start" on a running server in any
	// role.
	Already
	// Requested means that the request was sent without waiting for the result.
	Requested
	// NotRunning means that there is no server, or that postmaster.pid names another process.
	NotRunning
	// Refused means that the tool rejected the command because of the role, the mode or an
	// argument.
	Refused
	// Busy means that another gs_ctl holds the lock. Nothing was done, so retry. For "gs_ctl start"
	// and "gs_ctl restart", the exit code is 0.
	Busy
	// TimedOut means that the command timed out, but may still take effect. For "gs_ctl switchover"
	// and "gs_ctl start", the exit code is 0.
	TimedOut
	// Failed means that the tool reported a failure.
	Failed
	numOutcomes
)

var outcomeNames = [numOutcomes]string{
	"unclear", "done", "already", "requested", "not running", "refused", "busy", "timed out", "failed",
}

// String returns the outcome in lower case, such as "timed out".
func (o Outcome) String() string { return enum.Name(o, outcomeNames[:]) }

// The errors that a [CommandError] matches with errors.Is.
var (
	ErrUnclear    = errors.New("opengauss: the output reports neither success nor failure")
	ErrNotRunning = errors.New("opengauss: server is not running")
	ErrRefused    = errors.New("opengauss: refused")
	ErrBusy       = errors.New("opengauss: another command holds the lock")
	ErrTimedOut   = errors.New("opengauss: timed out")
	ErrFailed     = errors.New("opengauss: command failed")
)

var outcomeErrors = [numOutcomes]error{ErrUnclear, nil, nil, nil, ErrNotRunning, ErrRefused, ErrBusy, ErrTimedOut, ErrFailed}

// Result is the result of running gs_ctl.
type Result struct {
	Command  Command
	ExitCode int
	Outcome  Outcome
	Line     string // the line that determined the outcome, without its prefix; may be empty
	Log      []LogLine

	output string // the whole output of a build
}

// IsUncertain reports whether the outcome is unknown: the command did not confirm success, but it
// may have taken effect or may do so later.
func (r Result) IsUncertain() bool {
	return r.Command.changes() && (r.Outcome == Unclear || r.Outcome == TimedOut)
}

// Err returns nil if the outcome is [Done], [Already] or [Requested], and a [*CommandError]
// otherwise.
func (r Result) Err() error {
	if r.Outcome >= numOutcomes || outcomeErrors[r.Outcome] == nil {
		return nil
	}
	return &CommandError{Command: r.Command, ExitCode: r.ExitCode, Outcome: r.Outcome, Line: r.Line}
}

// CommandError describes a failed command of gs_ctl or gs_guc.
type CommandError struct {
	Command  Command
	ExitCode int // can be 0; -1 if a signal terminated the tool or no tool was run
	Outcome  Outcome
	Line     string // the output line that determined the outcome
}

// Error returns the command, the outcome, the exit code and the output line that determined the
// outcome.
func (e *CommandError) Error() string {
	tool := "gs_ctl " + string(e.Command)
	switch e.Command {
	case CommandGuc, CommandInit, CommandControlData, CommandServer:
		tool = string(e.Command)
	}
	s := fmt.Sprintf("opengauss: %s: %s", tool, e.Outcome)
	if e.ExitCode >= 0 {
		s += fmt.Sprintf(" (exit code %d)", e.ExitCode)
	}
	if e.Line != "" {
		s += ": " + e.Line
	}
	return s
}

// Is reports whether target is the sentinel error that corresponds to the command's outcome.
func (e *CommandError) Is(target error) bool {
	return e.Outcome < numOutcomes && target == outcomeErrors[e.Outcome]
}

// Uncertain reports whether the command may have succeeded anyway.
func (e *CommandError) Uncertain() bool {
	return Result{Command: e.Command, Outcome: e.Outcome}.IsUncertain()
}

// ReadResult parses the standard output of gs_ctl. The exit argument is the tool's exit code, or -1
// if a signal terminated the tool.
func ReadResult(c Command, exit int, output string) Result {
	r := Result{Command: c, ExitCode: exit, Log: ParseLog(plain(output))}
	for i := len(r.Log) - 1; i >= 0; i-- {
		text := strings.TrimSpace(r.Log[i].Text)
		if o, ok := judge(c, text); ok {
			r.Outcome, r.Line = o, text
			break
		}
	}
	r.settle()
	return r
}

// settle reconciles the exit code with the output.
func (r *Result) settle() {
	switch {
	case r.Outcome == Unclear && r.ExitCode == 0 && !r.Command.changes(), r.Outcome == Unclear && r.ExitCode == 0 && r.Command == CommandFinishRedo:
		// finishredo prints nothing when it has written its request.
		r.Outcome = Requested
		if !r.Command.changes() {
			r.Outcome = Done
		}
	case (r.Outcome == Done || r.Outcome == Already || r.Outcome == Requested) && r.ExitCode > 0:
		// The tool printed a success message, but then failed.
		r.Outcome = Failed
	case r.Outcome == Unclear && r.ExitCode > 0:
		r.Outcome = Failed
		if r.Command == CommandStatus && r.ExitCode == 3 {
			r.Outcome = NotRunning
		}
	}
	if r.Line == "" && r.Outcome == Failed && len(r.Log) > 0 {
		r.Line = strings.TrimSpace(r.Log[len(r.Log)-1].Text)
	}
	// Promoting a server that is already primary also prints "completed". Only the waiting message
	// distinguishes the two cases.
	if r.Outcome == Done && (r.Command == CommandFailover || r.Command == CommandSwitchover) && !r.waited() {
		r.Outcome = Already
	}
}

func (r *Result) waited() bool {
	for _, l := range r.Log {
		if strings.Contains(l.Text, "waiting for server to ") || strings.Contains(l.Text, "server starting ") {
			return true
		}
	}
	return false
}

// ReadQuery parses a run of "gs_ctl query". It returns the result, or a [*CommandError] that
// explains why there is none.
func ReadQuery(exit int, output string) (Query, error) {
	if exit == 0 {
		return ParseQuery(output)
	}
	return Query{}, ReadResult(CommandQuery, exit, output).Err()
}

// ReadBuildQuery parses a run of "gs_ctl querybuild". If no build was ever attempted, gs_ctl prints
// "Build failed" with exit code 1, or no result at all.
func ReadBuildQuery(exit int, output string) (BuildQuery, error) {
	q, err := ParseBuildQuery(output)
	if err == nil || exit == 0 {
		return q, err
	}
	return BuildQuery{}, ReadResult(CommandQueryBuild, exit, output).Err()
}
