// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/plaintext"
)

func passwordFile() string {
	if path := os.Getenv("PGPASSFILE"); path != "" {
		return path
	}
	home, _ := os.UserHomeDir() // without a home directory, the relative path is used
	return filepath.Join(home, ".pgpass")
}

// filePassword looks up a password in libpq's password file. Unlike pgx, it returns an error if the
// file is unreadable, and accepts the text encodings that Windows editors produce.
func filePassword(host, port, database, user string) (string, error) {
	raw, err := os.ReadFile(passwordFile())
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	var text string
	if err == nil {
		text, err = plaintext.Decode(raw)
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the password file: %w", err)
	}
	return findPassword(text, [4]string{host, port, database, user}), nil
}

func findPassword(text string, key [4]string) string {
lines:
	for _, line := range strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		fields := pgformat.PassFields(strings.TrimLeft(line, " \t"))
		if len(fields) < 5 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		fields[0] = strings.ToLower(fields[0])
		for i, want := range key {
			if fields[i] != "*" && fields[i] != want {
				continue lines
			}
		}
		return fields[4]
	}
	return ""
}
