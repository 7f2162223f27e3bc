// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// AddFailures appends the errors that are not nil to the warning with the given code.
func AddFailures(w ha.Warnings, code ha.AlarmCode, errs ...error) ha.Warnings {
	var texts, causes []string
	if earlier, ok := w.Get(code); ok {
		texts, causes = []string{earlier.Text}, []string{earlier.ProblemCode}
	}
	for _, err := range errs {
		if err != nil {
			texts = append(texts, err.Error())
			causes = append(causes, cause.Of(err))
		}
	}
	warning := ha.Warning{Code: code, Text: strings.Join(texts, "; ")}
	if causes = slices.Compact(causes); len(causes) == 1 { // a restart is no remedy while something else is wrong
		warning.ProblemCode = causes[0]
	}
	return w.Put(warning)
}

// CheckWritable writes and removes a file in a directory, in the same way as a configuration file.
func CheckWritable(what, dir, text string, owner atomicfile.Owner) error {
	path := filepath.Join(dir, "pgsql_tmp.rehearsal") // backups and rewinds skip the prefix
	err := cmp.Or(atomicfile.Write(path, []byte(text), 0o600, owner), atomicfile.Remove(path))
	if failure, ok := errors.AsType[*os.PathError](err); ok {
		err = failure.Err // the random file name would change the warning's text each time
	}
	if err != nil {
		return fmt.Errorf("cannot write to %s %s: %w", what, dir, err)
	}
	return nil
}

// CheckRunDir checks that a run directory is writable. It creates a missing one, as a start would.
func CheckRunDir(dir string, owner atomicfile.Owner) error {
	if err := MakeDir(dir, owner); err != nil {
		return fmt.Errorf("cannot create the run directory: %w", err)
	}
	return CheckWritable("the run directory", dir, "\n", owner)
}

// CheckProgram checks that a program is executable without running it. For a script, it also checks the interpreter.
func CheckProgram(path string) error {
	if _, err := exec.LookPath(path); err != nil {
		return fmt.Errorf("cannot run %s: %w", path, errors.Unwrap(err))
	}
	head, _ := ReadLog(path, 0) // a binary need not be readable
	line, _, _ := strings.Cut(head, "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	// To the kernel, a carriage return is part of the name.
	if words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' }); isScript && len(words) > 0 {
		if _, err := exec.LookPath(words[0]); err != nil {
			return fmt.Errorf("cannot run %s: its interpreter %q is missing or not executable", path, words[0])
		}
	}
	return nil
}
