// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/xdg-go/stringprep"
)

// NewPassword returns a random password of 26 letters and digits for
// Replication.Password.
func NewPassword() Secret { return Secret(rand.Text()) }

// scramIterations is the server's default (SCRAM_DEFAULT_ITERATIONS in
// src/include/common/scram-common.h).
const scramIterations = 4096

// PasswordVerifier returns the SCRAM verifier that a server stores for a password. Use it in
// statements such as CREATE ROLE app LOGIN PASSWORD '...', so that the password reaches neither the
// server nor its log.
func PasswordVerifier(password Secret) (string, error) { return newVerifier(password) }

// scramVerifier computes the verifier that the server stores for a password (RFC 5802;
// scram_build_secret in src/common/scram-common.c). Logging a statement that contains it does not
// reveal the password.
func scramVerifier(password Secret, salt []byte, iterations int) (string, error) {
	salted, err := pbkdf2.Key(sha256.New, prepared(password), salt, iterations, sha256.Size)
	if err != nil {
		return "", err
	}
	mac := func(text string) []byte {
		h := hmac.New(sha256.New, salted)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	stored := sha256.Sum256(mac("Client Key"))
	b64 := base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", iterations, b64(salt), b64(stored[:]), b64(mac("Server Key"))), nil
}

// prepared returns a password in the form that the server and libpq hash: normalized with SASLprep
// (RFC 4013), or unchanged if SASLprep rejects it (pg_saslprep in src/common/saslprep.c).
func prepared(password Secret) string {
	text, err := stringprep.SASLprep.Prepare(string(password))
	if err != nil {
		return string(password)
	}
	return text
}

// password returns the password of the replication role and ensures that it is in the password
// file. If create is set and there is no password, it generates one.
func (e *Engine) password(create bool) (Secret, error) {
	file, user := e.cfg.Replication.PassFile, e.cfg.Replication.User
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("password file: %w", err)
	}
	known, found := passFileEntry(string(text), user)
	want := e.cfg.Replication.Password
	switch {
	case want == "" && found:
		return known, e.checkPassFile(file)
	case want == "" && !create:
		return "", fmt.Errorf("password file %s: no password for role %s: give Replication.Password, or copy the file of the member that was initialised", file, user)
	case want == "":
		want = NewPassword()
	case found && known == want:
		return want, e.checkPassFile(file)
	}
	if err := e.makeRunDir(); err != nil {
		return "", err
	}
	line := "*:*:*:" + escapePass(user) + ":" + escapePass(string(want)) + "\n"
	if err := e.writeAbs(file, withPassLine(string(text), user, line)); err != nil {
		return "", fmt.Errorf("password file: %w", err)
	}
	return want, nil
}

// checkPassFile rejects a password file that libpq would ignore.
func (e *Engine) checkPassFile(file string) error {
	if err := e.restricter().File(file, surplusPrivate); err != nil {
		return fmt.Errorf("%w: password file: %w", ErrPermission, err)
	}
	info, err := os.Stat(file)
	if err != nil {
		return fmt.Errorf("password file: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return fmt.Errorf("%w: password file %s has mode %04o, want 0600", ErrPermission, file, info.Mode().Perm())
	}
	if err := e.canRead(filepath.Dir(file)); err != nil {
		return err
	}
	return e.owned(file, info)
}

func escapePass(s string) string { return strings.NewReplacer(`\`, `\\`, `:`, `\:`).Replace(s) }

// passFields splits a line of a password file at its colons.
func passFields(line string) []string {
	fields := []string{""}
	for i := 0; i < len(line); i++ {
		last := &fields[len(fields)-1]
		switch {
		case line[i] == '\\' && i+1 < len(line):
			i++
			*last += line[i : i+1]
		case line[i] == ':':
			fields = append(fields, "")
		default:
			*last += line[i : i+1]
		}
	}
	return fields
}

// passFileEntry returns the password of user for all hosts, ports and
// databases in a password file.
func passFileEntry(text, user string) (Secret, bool) {
	for line := range strings.Lines(text) {
		f := passFields(strings.TrimRight(line, "\r\n"))
		if len(f) == 5 && f[0] == "*" && f[1] == "*" && f[2] == "*" && f[3] == user {
			return Secret(f[4]), true
		}
	}
	return "", false
}

// withPassLine replaces the entry that passFileEntry finds with line.
func withPassLine(text, user, line string) string {
	var b strings.Builder
	for l := range strings.Lines(text) {
		if _, ours := passFileEntry(l, user); !ours {
			b.WriteString(strings.TrimRight(l, "\r\n") + "\n")
		}
	}
	return b.String() + line
}
