// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// Secret refers to a secret in a file or an environment variable, written as {file:
// /etc/gausskit/password} or {env: PASSWORD}. A plain string is taken as the secret itself, and
// causes a warning in [Config.Warnings].
type Secret struct {
	File string // the file that holds the secret; a final newline is ignored
	Env  string // the name of the variable

	clear string
}

// masked is displayed instead of a secret.
const masked = "***"

// ClearSecret wraps a secret value that the caller already has.
func ClearSecret(text string) Secret { return Secret{clear: text} }

// IsZero reports whether the secret is unset.
func (s Secret) IsZero() bool { return s == Secret{} }

// Read returns the secret's value. An unset secret is not an error.
func (s Secret) Read() (string, error) {
	switch {
	case s.File != "" && s.Env != "":
		return "", errors.New("specify either a file or an environment variable, not both")
	case s.File != "":
		text, err := readSecretFile(s.File, maxFile)
		if err != nil {
			return "", err
		}
		plain, err := configfile.Decode(text)
		if err != nil {
			return "", fmt.Errorf("%s: %w", s.File, err)
		}
		secret := strings.TrimRight(plain, "\r\n")
		if secret == "" {
			return "", fmt.Errorf("%s is empty", s.File)
		}
		return secret, nil
	case s.Env != "":
		text := os.Getenv(s.Env)
		if text == "" {
			return "", fmt.Errorf("the environment variable %s is not set", s.Env)
		}
		return text, nil
	}
	return s.clear, nil
}

// readSecretFile is like readFile, but root does not follow another user's link to a file that this user cannot
// read. Root passes some secrets on to the server's user.
func readSecretFile(path string, limit int64) (text []byte, err error) {
	err = privilege.Pin(path, func(pinned string) error {
		text, err = readFile(pinned, limit)
		return err
	})
	return text, err
}

// String returns the secret's location, never its value.
func (s Secret) String() string {
	switch {
	case s.File != "":
		return "file " + s.File
	case s.Env != "":
		return "variable " + s.Env
	case s.clear != "":
		return masked
	}
	return ""
}

// GoString returns the same text as String.
func (s Secret) GoString() string { return s.String() }

// secretText is the text form of a secret.
type secretText struct {
	File string `json:"file,omitempty" yaml:"file,omitempty"`
	Env  string `json:"env,omitempty" yaml:"env,omitempty"`
}

// MarshalJSON writes the secret's location.
func (s Secret) MarshalJSON() ([]byte, error) {
	if s.clear != "" {
		return json.Marshal(masked)
	}
	return json.Marshal(secretText{s.File, s.Env})
}

// UnmarshalJSON reads {"file": ...}, {"env": ...}, or the secret itself.
func (s *Secret) UnmarshalJSON(text []byte) error {
	var clear string
	if json.Unmarshal(text, &clear) == nil {
		*s = Secret{clear: clear}
		return nil
	}
	var t secretText
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&t); err != nil {
		return errors.New("want {file: PATH} or {env: NAME}")
	}
	*s = Secret{File: t.File, Env: t.Env}
	return nil
}
