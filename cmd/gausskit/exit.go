// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/remedy"
	"github.com/gausskit/gausskit/internal/message/storeadvice"
)

// exitCode is the exit status of a command. docs/reference/command.md has the same table.
type exitCode int

const (
	exitDone      exitCode = iota
	exitError              // any error without a more specific code
	exitUsage              // the command line or a configuration is invalid
	exitRefused            // nothing was changed
	exitFailed             // the operation started but failed
	exitUncertain          // timed out: the operation may still complete
	exitStore              // the store is unreachable or denied access
	exitFound              // lint or a check found a problem
)

// String describes the code.
func (c exitCode) String() string {
	return [...]string{
		"done",
		"any other error",
		"the command line or a configuration file is invalid",
		"refused, or not confirmed: nothing was changed",
		"the operation started but failed",
		"timed out: the operation may still complete",
		"the store is unreachable or denied access",
		"`lint`, `verify`, `backup verify` or `discover --check` found a problem, or `status --check` found an alarm",
	}[c]
}

// codedError attaches an explicit exit code to an error.
type codedError struct {
	code exitCode
	error
}

func (e *codedError) Unwrap() error { return e.error }

// usage marks an error as a mistake in the user's input.
func usage(err error) error { return &codedError{exitUsage, err} }

// codeOf returns the exit code for err.
func codeOf(err error) exitCode {
	var coded *codedError
	switch {
	case err == nil:
		return exitDone
	case errors.As(err, &coded):
		return coded.code
	case (errors.Is(err, dcs.ErrUnavailable) || errors.Is(err, dcs.ErrDenied)) && !dcs.Uncertain(err):
		return exitStore // no operation was started
	case ha.Uncertain(err):
		return exitUncertain
	case errors.Is(err, ha.ErrRefused), errors.Is(err, ha.ErrPlanStale):
		return exitRefused
	case errors.Is(err, ha.ErrFailed):
		return exitFailed
	}
	return exitError
}

// printError prints an error, followed by advice that depends on its exit code.
func (p *program) printError(cmd *cobra.Command, err error) {
	outage := p.storeOutage(cmd.Context(), err)
	p.writeOutageJSON(cmd, outage)
	// Remove the package prefix, which matters only to programmers.
	text := strings.ReplaceAll("\n"+outage.Error, "\nha: ", "\n")[1:]
	label := "gausskit: "
	for line := range strings.SplitSeq(strings.ReplaceAll(text, ": ha: ", ": "), "\n") {
		p.wrapped(p.errOut, label, words(strings.ReplaceAll(line, "\t", "    ")), plainStyle)
		label = "  "
	}
	if refused, ok := errors.AsType[*ha.RefusedError](err); ok {
		p.explainRefusal(refused)
	}
	if advised, ok := errors.AsType[*advisedRefusal](err); ok {
		p.writeRefusalAdvice(&advised.status)
	}
	if _, down := errors.AsType[monitorDown](err); down {
		fmt.Fprintln(p.errOut, monitorAdvice)
		return
	}
	switch codeOf(err) {
	case exitUsage:
		fmt.Fprintf(p.errOut, "Run %s --help for usage.\n", cmd.CommandPath())
	case exitStore:
		p.writeAdvice(p.errOut, outage.Advice)
		if len(outage.Advice) == 0 {
			fmt.Fprintln(p.errOut, p.storeAdvice(err))
		}
		fmt.Fprintln(p.errOut, "Each member reports its own state at its address http.listen (port 8008 by default), even without the store.")
	case exitUncertain:
		if strings.HasPrefix(cmd.CommandPath(), cmd.Root().Name()+" sdr") { // sites that openGauss's tools run have no status
			fmt.Fprintln(p.errOut, "Run gausskit sdr query to see both sites and the task in progress.")
			return
		}
		fmt.Fprintln(p.errOut, "Run gausskit status to see operations in progress, and gausskit history to see their outcome.")
	}
}

// storeAdvice says what to check after a store error.
func (p *program) storeAdvice(err error) string {
	if p.embedded != nil {
		return "gausskit store status shows the nodes of the embedded store."
	}
	if errors.Is(err, dcs.ErrFull) {
		return "etcd is full and rejects writes. " + remedy.ForCode(string(ha.AlarmStoreFull))[0].Sentences("")
	}
	if errors.Is(err, dcs.ErrDenied) {
		keys := strings.TrimSuffix(p.etcd.Prefix, "/") + "/" + p.etcd.Scope
		return fmt.Sprintf("Check store.user, store.password and store.tls. The etcd user needs access to the keys under %s, and gausskit list needs access to the whole prefix (docs/deploy/store.md#permissions).", plain(keys))
	}
	return plain(storeadvice.External(p.etcd.Endpoints)[0].Text)
}

// explainRefusal prints why each member is or is not eligible, unless a single reason explains why
// the operation was refused.
func (p *program) explainRefusal(e *ha.RefusedError) {
	switch e.Code {
	case ha.RefusalNoMember:
		fmt.Fprintln(p.errOut, "Run gausskit list to see the members. To select a cluster, use --cluster.")
		return
	case ha.RefusalNoReason:
		fmt.Fprintln(p.errOut, "Add --reason, so that other operators know why.")
		return
	}
	ranked := slices.ContainsFunc(e.Verdicts, func(v ha.Verdict) bool { return v.Reason == ha.ReasonChosen })
	for _, v := range e.Verdicts {
		text := fmt.Sprintf("%s: %s", v.Member, v.Reason.Description())
		if v.Reason == ha.ReasonEligible && !ranked { // the request was refused before any member was chosen
			text = fmt.Sprintf("%s: a candidate with WAL up to %s", v.Member, v.LSN)
		}
		if v.Why != "" {
			text += " (" + v.Why + ")"
		}
		alreadyPrinted := v.Member == e.Ineligible && v.Why == ""
		if v.Reason == ha.ReasonIsPrimary || v.Reason == ha.ReasonChosen || alreadyPrinted {
			continue
		}
		if v.Behind > 0 {
			text += fmt.Sprintf(", %s behind", v.Behind)
		}
		p.wrapped(p.errOut, "  ", words(text), plainStyle)
	}
}
