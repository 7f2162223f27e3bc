// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// login holds the credentials and TLS settings for a new connection.
type login struct {
	user, password string
	tls            *tls.Config // nil: no TLS
	tlsRequired    bool
}

// login combines the configuration with the option files and the environment.
func (d *Driver) login() (login, error) {
	o := options{}
	files, mustExist := d.config.OptionFiles, true
	if files == nil {
		files, mustExist = []string{"/etc/my.cnf", "/etc/mysql/my.cnf"}, false
		if home, err := os.UserHomeDir(); err == nil {
			files = append(files, filepath.Join(home, ".my.cnf"))
		}
	}
	for _, path := range files {
		err := o.read(path, 0)
		// Option files under /etc are often readable only by the database server's account.
		absent := errors.Is(err, fs.ErrNotExist) || (strings.HasPrefix(path, "/etc/") && errors.Is(err, fs.ErrPermission))
		if err != nil && (mustExist || !absent) {
			return login{}, err
		}
	}
	given := d.config.Credentials
	l := login{user: cmp.Or(given.User, o["user"]), password: cmp.Or(given.Password, o["password"], os.Getenv("MYSQL_PWD"))}
	if l.user == "" {
		current, err := user.Current()
		if err != nil {
			return login{}, fmt.Errorf("no MySQL user name is configured: %w", err)
		}
		l.user = current.Username
	}
	var err error
	optional := d.config.TLS.addTo(o)
	l.tls, l.tlsRequired, err = o.tls()
	l.tlsRequired = l.tlsRequired && !optional
	return l, err
}

// options are the values from the client groups of option files. Later values replace earlier ones.
type options map[string]string

// clientGroups are the option file sections that the driver reads.
var clientGroups = []string{"client", "client-server", "client-mariadb", "mysql", "gausskit"}

const (
	maxOptionFile   = 1 << 20
	maxIncludeDepth = 10
)

func (o options) read(path string, depth int) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return err
	case depth > maxIncludeDepth:
		return fmt.Errorf("%s: includes are nested more than %d deep", path, maxIncludeDepth)
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file", path)
	case info.Mode().Perm()&0o002 != 0:
		return fmt.Errorf("%s is writable by all users; run chmod o-w on it", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, maxOptionFile+1))
	if err != nil {
		return err
	}
	if len(raw) > maxOptionFile {
		return fmt.Errorf("%s is larger than 1 MiB", path)
	}
	text, err := plaintext.Decode(raw)
	if err == nil {
		err = o.parse(text, func(directive, target string) error { return o.include(directive, target, path, depth+1) })
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// include reads the target of !include or !includedir. Like the mysql client, it skips files that
// are missing or belong to other users.
func (o options) include(directive, target, from string, depth int) error {
	if !filepath.IsAbs(target) {
		target = filepath.Join(filepath.Dir(from), target)
	}
	paths := []string{target}
	if directive == "!includedir" {
		paths = nil
		entries, _ := os.ReadDir(target) // an unreadable directory is skipped, as an unreadable file is
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ".cnf" {
				paths = append(paths, filepath.Join(target, entry.Name()))
			}
		}
	}
	for _, path := range paths {
		if err := o.read(path, depth); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// parse reads the text of an option file. Errors do not quote it, because it contains passwords.
func (o options) parse(text string, include func(directive, target string) error) error {
	group := ""
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		line = strings.TrimSpace(strings.TrimPrefix(line, "\ufeff"))
		typed := plaintext.Typed(line)
		var err error
		switch {
		case line == "" || typed[0] == '#' || typed[0] == ';':
		case typed[0] == '!':
			directive := strings.Fields(line)[0]
			if directive != "!include" && directive != "!includedir" {
				err = errors.New("unknown directive; expected !include or !includedir")
				break
			}
			err = include(directive, strings.TrimSpace(line[len(directive):]))
		case typed[0] == '[':
			name, _, closed := strings.Cut(typed[1:], "]")
			if group = strings.ToLower(strings.TrimSpace(name)); !closed || group == "" {
				err = errors.New("invalid group header; expected [client]")
			}
		case group == "":
			err = errors.New("an option appears before the first group header; add the line [client] above it")
		case slices.Contains(clientGroups, group):
			err = o.set(line)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return nil
}

// set stores one line of the form "name" or "name = value".
func (o options) set(line string) error {
	name, value, hasValue := strings.Cut(withoutComment(line), "=")
	name = strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(strings.TrimSpace(name)), "_", "-"), "loose-")
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" || name == "" {
		return errors.New("expected name = value, with an ASCII name and equals sign")
	}
	value = strings.TrimSpace(value)
	if typed := plaintext.Typed(value); isQuoted(typed) && !isQuoted(value) {
		return fmt.Errorf("the value of %s has typographic quotes; use \" or '", name)
	}
	if !utf8.ValidString(value) {
		return fmt.Errorf("the value of %s is not UTF-8; save the file in that encoding", name)
	}
	if isQuoted(value) {
		value = value[1 : len(value)-1]
	}
	switch {
	case hasValue:
		o[name] = strings.NewReplacer(`\b`, "\b", `\t`, "\t", `\n`, "\n", `\r`, "\r", `\s`, " ", `\"`, `"`, `\'`, `'`, `\\`, `\`).Replace(value)
	case name == "skip-ssl" || name == "disable-ssl":
		o["ssl"] = "0"
	case strings.HasPrefix(name, "ssl"): // only ssl options count without a value; a bare "password" requests a prompt
		o[name] = "1"
	}
	return nil
}

func isQuoted(value string) bool {
	return len(value) >= 2 && (value[0] == '"' || value[0] == '\'') && value[len(value)-1] == value[0]
}

// withoutComment cuts a line at the first # outside quotes.
func withoutComment(line string) string {
	var quote rune
	escaped := false
	for i, c := range line {
		switch {
		case escaped:
		case quote == 0 && c == '#':
			return line[:i]
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c == quote:
			quote = 0
		}
		escaped = quote != 0 && c == '\\' && !escaped
	}
	return line
}

// sslMode returns the value of MySQL's ssl-mode option, or the mode that is equivalent to MariaDB's
// TLS options.
func (o options) sslMode() string {
	enabled := func(name string) bool { return slices.Contains([]string{"1", "on", "true"}, strings.ToLower(o[name])) }
	switch {
	case o["ssl-mode"] != "":
		return strings.ToUpper(o["ssl-mode"])
	case o["ssl"] != "" && !enabled("ssl"):
		return "DISABLED"
	case enabled("ssl-verify-server-cert"):
		return "VERIFY_IDENTITY"
	case o["ssl-ca"] != "":
		return "VERIFY_CA"
	}
	return "PREFERRED"
}

func (o options) tls() (config *tls.Config, required bool, err error) {
	mode := o.sslMode()
	if mode == "DISABLED" {
		return nil, false, nil
	}
	// As in the mysql client, the modes below VERIFY_CA encrypt without authenticating the server.
	config = &tls.Config{InsecureSkipVerify: mode != "VERIFY_IDENTITY"}
	if path := o["ssl-ca"]; path != "" {
		pem, err := os.ReadFile(path)
		if err != nil {
			return nil, false, fmt.Errorf("ssl-ca: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, false, fmt.Errorf("ssl-ca: %s has no certificate in PEM format", path)
		}
	}
	if path := o["ssl-cert"]; path != "" {
		pair, err := tls.LoadX509KeyPair(path, cmp.Or(o["ssl-key"], path))
		if err != nil {
			return nil, false, fmt.Errorf("ssl-cert and ssl-key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	switch mode {
	case "PREFERRED", "REQUIRED", "VERIFY_IDENTITY":
	case "VERIFY_CA":
		roots := config.RootCAs
		config.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state.PeerCertificates, roots) }
	default:
		return nil, false, fmt.Errorf("ssl-mode %.20q is not one of DISABLED, PREFERRED, REQUIRED, VERIFY_CA and VERIFY_IDENTITY", mode)
	}
	return config, mode != "PREFERRED", nil
}

// verifyChain checks a server's certificate, but not its host name.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	intermediates := x509.NewCertPool()
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates}); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}
