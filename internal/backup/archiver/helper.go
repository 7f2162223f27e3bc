// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/internal/backup/restore"
)

// Command is a program that calls [Helper]. The zero value means that there is none.
type Command struct {
	path  string
	stamp string // the size and the modification time of its file
}

// Helper returns the command that starts this program as an archiver. In an archiver's process, it does not return.
func Helper() Command {
	// exits: this is the main function of an archiver
	if os.Getenv("GAUSSKIT_ARCHIVER") != "" {
		os.Exit(inheritedSettings().run(os.Args[1:], os.Getenv("GAUSSKIT_ON_PRIMARY") == "true", os.Stderr))
	}
	path, perr := os.Executable()
	info, serr := os.Stat("/proc/self/exe") // the path may already lead to another file
	if perr != nil || serr != nil {
		return Command{}
	}
	return Command{path: path, stamp: fmt.Sprintf("%d %d", info.Size(), info.ModTime().Unix())}
}

// notReadyError means that the manager has yet to create the archive, or to permit its use.
type notReadyError struct{ error }

// run is the archive command. It keeps [ErrorFile] current, and returns the exit status.
func (s Settings) run(args []string, onPrimary bool, stderr io.Writer) int {
	err := errors.New("want the path of a segment, its name, and the file with the restore ID")
	if len(args) == 3 {
		err = s.store(request{path: args[0], name: args[1], idFile: args[2], onPrimary: onPrimary})
	}
	errorFile := filepath.Join(s.RunDir, ErrorFile)
	if err == nil {
		_ = os.Remove(errorFile) // usually absent
		return 0
	}
	fmt.Fprintln(stderr, err)
	_ = os.WriteFile(errorFile, fmt.Appendln(nil, err), 0o600) // the server logs the error too
	if _, notReady := errors.AsType[notReadyError](err); notReady {
		status, _ := strconv.Atoi(restore.ExitArchiveNotReady) // a constant
		return status
	}
	return 1
}
