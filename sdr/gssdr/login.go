// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// Login is the account that the standby cluster uses for streaming. It must exist on the primary
// and have the REPLICATION attribute. Printing a Login never reveals the password.
type Login struct {
	Name     string
	password string
}

// maxLogin is the maximum length of the name and of the password, in bytes.
const maxLogin = 256

// NewLogin returns a Login after checking that gs_sdr and gs_ddr would accept the name and
// password. The error matches [ErrInvalid], lists every problem, and never contains the password.
func NewLogin(name, password string) (Login, error) {
	const (
		forbidden = "|;&$<>`\\'\"{}()[]~*? !\n\t\r"
		allowed   = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@#%^_=+,"
	)
	var errs []error
	switch {
	case name == "":
		errs = append(errs, errors.New("the user name is missing"))
	case len(name) > maxLogin:
		errs = append(errs, fmt.Errorf("the user name is longer than %d bytes", maxLogin))
	case strings.ContainsAny(name, forbidden) || !printable(name):
		errs = append(errs, fmt.Errorf("whitespace or one of | ; & $ < > ` \\ ' \" { } ( ) [ ] ~ * ? ! is not allowed in the user name %s",
			problem.Quote(name, problem.Short)))
	}
	switch {
	case password == "":
		errs = append(errs, errors.New("the password is missing"))
	case len(password) > maxLogin:
		errs = append(errs, fmt.Errorf("the password is longer than %d bytes", maxLogin))
	case strings.Trim(password, allowed) != "" || strings.ContainsFunc(password, func(r rune) bool { return !strings.ContainsRune(allowed, r) }):
		errs = append(errs, errors.New("the password contains characters that gs_sdr rejects: use letters, digits and @ # % ^ _ = + ,"))
	}
	if errs != nil {
		return Login{}, fmt.Errorf("%w login: %w", ErrInvalid, errors.Join(errs...))
	}
	return Login{name, password}, nil
}

func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f })
}

// Password returns the password in clear text.
func (l Login) Password() string { return l.password }

// Format prints the name, with asterisks in place of the password, regardless of the formatting
// verb.
func (l Login) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, l.Name+"|***") // fmt does not report write errors
}

// splitLogin splits a decrypted login into name and password at the first '|'.
func splitLogin(text string) (Login, error) {
	name, password, ok := strings.Cut(text, "|")
	if !ok || name == "" || password == "" {
		return Login{}, errors.New("expected a user name and a password")
	}
	return Login{name, password}, nil
}
