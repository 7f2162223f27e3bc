// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

// knownHosts wraps package knownhosts so that known_hosts files are read the way ssh reads them. On
// its own, that package rejects a whole file if one line is malformed, compares names
// case-sensitively, and does not identify certificate authority keys. It accepts only file names,
// so any corrections are made in a temporary copy that preserves the line numbers.
type knownHosts struct {
	check       ssh.HostKeyCallback
	original    map[string]string // maps each file name given to package knownhosts to the user's original file
	authorities map[hostsLine]bool
}

type hostsLine struct {
	file   string
	number int
}

func readKnownHosts(files []string) (k knownHosts, err error) {
	k.original, k.authorities = map[string]string{}, map[hostsLine]bool{}
	var names []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return k, err
		}
		lines, name := strings.Split(string(text), "\n"), file
		for i, line := range lines {
			lines[i] = usableLine(line)
		}
		if clean := strings.Join(lines, "\n"); clean != string(text) {
			if name, err = writeTemp(clean); err != nil {
				return k, fmt.Errorf("cannot copy %s: %w", file, err)
			}
			defer os.Remove(name)
		}
		for i, line := range lines {
			if strings.HasPrefix(line, "@cert-authority") {
				k.authorities[hostsLine{name, i + 1}] = true
			}
		}
		names, k.original[name] = append(names, name), file
	}
	k.check, err = knownhosts.New(names...)
	return k, err
}

// usableLine returns a line with its host names in lower case, or "" for a malformed one.
func usableLine(line string) string {
	fields := strings.Fields(line)
	if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
		return line
	}
	at := 0 // index of the hosts field, which precedes the key type and the key
	if fields[0] == "@cert-authority" || fields[0] == "@revoked" {
		at = 1
	}
	if len(fields) < at+3 || !validHosts(fields[at]) {
		return ""
	}
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(fields[at+1] + " " + fields[at+2]))
	if err != nil || key.Type() != fields[at+1] {
		return ""
	}
	if !strings.HasPrefix(fields[at], "|") { // not hashed
		fields[at] = strings.ToLower(fields[at])
	}
	return strings.Join(fields, " ")
}

// validHosts reports whether package knownhosts can parse the host field of a line.
func validHosts(field string) bool {
	if hashed, ok := strings.CutPrefix(field, "|"); ok {
		parts := strings.Split(hashed, "|")
		return len(parts) == 3 && parts[0] == "1" && isBase64(parts[1]) && isBase64(parts[2])
	}
	for pattern := range strings.SplitSeq(field, ",") {
		name := strings.TrimPrefix(pattern, "!")
		if _, _, err := net.SplitHostPort(name); pattern == "!" || (err != nil && strings.HasPrefix(name, "[")) {
			return false
		}
	}
	return !strings.HasPrefix(field, "@")
}

func isBase64(text string) bool {
	_, err := base64.StdEncoding.DecodeString(text)
	return err == nil
}

func writeTemp(text string) (name string, err error) {
	f, err := os.CreateTemp("", "known_hosts")
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// noKey is a key that matches no host.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return nil }
func (noKey) Verify([]byte, *ssh.Signature) error { return errors.New("no key") }

// algorithms returns the host key algorithms to request from a machine: those of its keys in
// known_hosts, followed by the certificate algorithms if a known certificate authority covers the
// machine. Without this list, the machine would present its preferred key, which may not be in
// known_hosts.
func (k knownHosts) algorithms(address string) []string {
	var unlike *knownhosts.KeyError
	if !errors.As(k.check(address, new(net.TCPAddr), noKey{}), &unlike) {
		return nil
	}
	if len(unlike.Want) == 0 { // unknown host: a plain key produces a clearer login error than a certificate
		return []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSASHA512}
	}
	var plain, certificates []string
	for _, known := range unlike.Want {
		switch kind := known.Key.Type(); {
		case k.authorities[hostsLine{known.Filename, known.Line}]: // an authority can sign keys of any type
			certificates = []string{
				ssh.CertAlgoED25519v01, ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01,
				ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01,
			}
		case kind == ssh.KeyAlgoRSA:
			plain = append(plain, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
		default:
			plain = append(plain, kind)
		}
	}
	return append(plain, certificates...)
}
