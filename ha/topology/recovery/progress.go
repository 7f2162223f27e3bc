// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// This file tracks the steps that are running, and words their errors.

// activate adds a step to the job's running steps. A repeated step restarts.
func (j *Job) activate(s Step) {
	j.deactivate(s)
	j.Active = append(j.Active, Entry{At: time.Now(), Text: s.Text})
}

func (j *Job) deactivate(s Step) {
	j.Active = slices.DeleteFunc(j.Active, func(e Entry) bool { return e.Text == s.Text })
}

// finished records that a step is no longer running. Its siblings may run for much longer, so it
// does not wait for the next save.
func (x *execution) finished(s Step) {
	x.change(func(j *Job) {
		j.deactivate(s)
		if x.Report != nil {
			x.Report(j.Summary())
		}
	})
}

// namedError is an error whose message already names the operation that failed, as the errors of
// this module's drivers do.
type namedError interface {
	error
	Operation() string
}

// describeFailure adds the step to an error that does not name its operation.
func describeFailure(s Step, err error) error {
	if named, ok := errors.AsType[namedError](err); ok && error(named) == err { //nolint:errorlint // a wrapper puts its own words first
		return err
	}
	return fmt.Errorf("cannot %s: %w", s.Text, err)
}
