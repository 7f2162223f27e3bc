// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"os"

	"github.com/gausskit/gausskit/internal/format/quote"
)

import _ "embed"

// The files in the run directory.
const (
	// PermitFile has a line with [Settings].Permit and the name of the archive that the member may write to.
	PermitFile = "archive-permit"
	// ErrorFile has the output of the last archive command, if that has failed.
	ErrorFile = "archive-error"
	// TermFile spares the archiver the upload of its term with each segment.
	TermFile = "archive-term"
)

// Settings says where a server archives.
type Settings struct {
	Home        string // the cluster's directory in the repository, or rclone's name for it
	Rclone      string // the path of that program for a bucket; otherwise empty
	ControlFile string // begins with the system identifier
	RunDir      string
	Permit      string // see [PermitFile]
	Termless    bool   // the term is always 0
}

// variablePrefix begins the names of the variables that carry the settings.
const variablePrefix = "GAUSSKIT_ARCHIVE_"

//go:embed archive-wal.sh
var script string // read-only

// Script returns the archive command's script. The helper may be zero. The variables are for rclone, and can be secret.
func (s Settings) Script(helper Command, variables []string) string {
	termless := ""
	if s.Termless {
		termless = "true"
	}
	text := "# gausskit writes this file from backupRepository in the member file.\n"
	for _, setting := range []string{
		"HOME=" + s.Home, "RCLONE=" + s.Rclone, "CONTROL_FILE=" + s.ControlFile, "RUN_DIR=" + s.RunDir, "PERMIT=" + s.Permit, "TERMLESS=" + termless,
		"HELPER=" + helper.path, "STAMP=" + helper.stamp,
	} {
		text += "export " + quote.Shell(variablePrefix+setting) + "\n"
	}
	for _, variable := range variables {
		text += "export " + quote.Shell(variable) + "\n"
	}
	return text + script
}

// inheritedSettings returns the settings of the script that has started this process.
func inheritedSettings() Settings {
	get := func(name string) string { return os.Getenv(variablePrefix + name) }
	return Settings{
		Home: get("HOME"), Rclone: get("RCLONE"), ControlFile: get("CONTROL_FILE"), RunDir: get("RUN_DIR"), Permit: get("PERMIT"), Termless: get("TERMLESS") != "",
	}
}
