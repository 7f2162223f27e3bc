// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"
	"io"
	"math"
	"os"
	"strconv"
	"syscall"
)

// variable holds the supervisor's process ID in the environment of the manager.
const variable = "GAUSSKIT_SUPERVISOR"

// The descriptors that the manager inherits.
const (
	reportsFD = 3 + iota // a pipe to the supervisor
	memoryFD             // a file without a name that outlives the manager
)

// Report is a message from the manager to its supervisor.
type Report byte

// The reports, in the order in which a manager sends them.
const (
	Listening Report = 'l' // the manager handles signals
	Started   Report = 's' // the configuration was accepted
	Again     Report = 'a' // the manager exits in order to be replaced
)

// Link connects a manager to its supervisor. The methods of a nil Link do nothing.
type Link struct{ reports, memory *os.File }

// Supervised reports whether a supervisor started this process.
func Supervised() bool { return os.Getenv(variable) == strconv.Itoa(os.Getppid()) }

// Attach returns the link to the supervisor, or nil if there is none. Call it once, before starting
// any child process.
func Attach() *Link {
	if !Supervised() {
		return nil
	}
	syscall.CloseOnExec(reportsFD)
	syscall.CloseOnExec(memoryFD)
	return &Link{os.NewFile(reportsFD, "supervisor"), os.NewFile(memoryFD, "memory")}
}

// Send sends a report.
func (l *Link) Send(r Report) {
	if l != nil {
		_, _ = l.reports.Write([]byte{byte(r)}) // fails only if the supervisor was killed
	}
}

// Remember keeps a text for later managers. It stays in memory, so it may contain secrets.
func (l *Link) Remember(text []byte) error {
	if l == nil {
		return nil
	}
	_, err := l.memory.WriteAt(text, 0)
	return errors.Join(err, l.memory.Truncate(int64(len(text))))
}

// Recall returns the text of the last call of Remember, or nothing.
func (l *Link) Recall() []byte {
	if l == nil {
		return nil
	}
	text, err := io.ReadAll(io.NewSectionReader(l.memory, 0, math.MaxInt64))
	if err != nil {
		return nil
	}
	return text
}
