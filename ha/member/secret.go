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
)

// Secret says where a secret is: in a file, or in a variable of the environment. It
// is written as {file: /etc/gausskit/password} or {env: PASSWORD}. A text in its place
// is the secret itself; that works, and [Config.Warnings] warns of it.
type Secret struct {
	File string // the text of the file, without the line end
	Env  string // the name of the variable

	clear string
}

// masked is what is shown of a secret.
const masked = "***"

// ClearSecret is a secret that a program has got by its own means.
func ClearSecret(text string) Secret { return Secret{clear: text} }

// IsZero reports whether there is none.
func (s Secret) IsZero() bool { return s == Secret{} }

// Read gets the secret. No secret is no error.
func (s Secret) Read() (string, error) {
	switch {
	case s.File != "" && s.Env != "":
		return "", errors.New("want a file or a variable, not both")
	case s.File != "":
		text, err := readFile(s.File, maxFile)
		if err != nil {
			return "", err
		}
		plain, err := decodeText(text)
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
			return "", fmt.Errorf("the variable %s is not set", s.Env)
		}
		return text, nil
	}
	return s.clear, nil
}

// String says where the secret is, and never what it is.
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

// GoString gives the form of String.
func (s Secret) GoString() string { return s.String() }

// secretText is the text form of a secret.
type secretText struct {
	File string `json:"file,omitempty" yaml:"file,omitempty"`
	Env  string `json:"env,omitempty" yaml:"env,omitempty"`
}

// MarshalJSON writes where the secret is.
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
