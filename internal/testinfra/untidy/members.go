// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// OlderMinor returns the directory in OLDPGBIN if it holds the same major version of PostgreSQL as
// bin. Otherwise it returns bin.
func OlderMinor(bin string) string {
	if older := os.Getenv("OLDPGBIN"); older != "" && Major(older) == Major(bin) {
		return older
	}
	return bin
}

const icuCollation = "provider = icu, locale = 'de-u-co-phonebk'"

// CollationFor returns a value for [Config.Collation] that the servers in all the directories support.
func CollationFor(bins ...string) string {
	for _, bin := range bins {
		if program, err := os.ReadFile(filepath.Join(bin, "postgres")); err == nil && !bytes.Contains(program, []byte("ucol_open")) {
			return "locale = 'C.utf8'"
		}
	}
	return icuCollation
}

// Major returns the major version of the PostgreSQL programs in a directory, or "" if they do not run.
func Major(bin string) string {
	out, err := exec.Command(filepath.Join(bin, "postgres"), "--version").Output()
	if err != nil {
		return ""
	}
	return regexp.MustCompile(`\d+`).FindString(string(out))
}

// ChecksumsCommand returns the command with which root turns the data checksums of one member on or
// off. The server must have been shut down cleanly, and the command must see the member's tablespaces.
func ChecksumsCommand(bin, dataDir string, on bool) []string {
	action := "--disable"
	if on {
		action = "--enable"
	}
	return []string{"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", filepath.Join(bin, "pg_checksums"), action, "--no-sync", "-D", dataDir}
}
