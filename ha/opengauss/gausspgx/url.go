// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/jackc/pgx/v5/pgconn"
)

// What is wrong with a connection string, in words that show no part of it.
var (
	errKeyword = errors.New(`gausspgx: connection string: neither a URL ("postgres://...") nor a list of keyword=value: there is a keyword that no parameter can have`)
	errEscape  = errors.New("gausspgx: connection string: failed to parse as URL: in the user's name, the password and the database of a URL these characters have to be written as: / %2F, ? %3F, % %25, @ %40, & %26, blank %20")
	errForeign = errors.New("gausspgx: connection string: a keyword of another driver: want host, port, user, password and dbname, in lower case and with blanks between the pairs")
	errHost    = errors.New("gausspgx: connection string: a host has @, =, ;, a URL, a blank or a character that cannot be seen in it: want plain blanks between pairs, and '' for an empty value")
	errInside  = errors.New("gausspgx: connection string: the value of another keyword holds a login: want a URL alone, or pairs with plain blanks between them and '' for an empty value")
)

// read-only
var (
	// The keywords whose values may have an @.
	freeKeywords = []string{"user", "password", "dbname", "database", "host", "application_name", "options", "passfile", "service", "servicefile",
		"sslpassword", "sslcert", "sslkey", "sslrootcert", "krbspn", "krbsrvname"}
	// What other drivers call the parts of a login. pgx would go to the default server with them.
	foreignKeywords = []string{"host", "hostaddr", "server", "port", "user", "username", "uid", "password", "passwd", "pwd", "dbname"}
)

// loginInside finds a URL with a password, or the keyword of one.
//
// read-only
var loginInside = regexp.MustCompile(`(?i)://[^/]*:.*@|\bpassword=`)

// understand makes of a connection string what pgx reads as it was meant. pgx takes
// everything that does not begin with one of its two schemes for keywords and
// values, and would send a URL of another driver, its password included, as the
// name of a parameter to whatever server is the default. In a URL it ends the
// password at the first @, and looks up a host that begins with the rest.
func understand(connString string) (string, error) {
	text := strings.TrimSpace(connString)
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok || strings.ContainsAny(scheme, "= \t\r\n'") {
		return text, nil // keywords and values
	}
	switch strings.ToLower(scheme) {
	case "postgres", "postgresql", "gaussdb", "opengauss":
	default:
		if len(scheme) > 40 || strings.ContainsAny(strings.TrimPrefix(scheme, "jdbc:"), ":@/") {
			scheme = "..." // it may hold anything
		}
		return "", fmt.Errorf("gausspgx: connection string: scheme %q: want postgres, postgresql, opengauss or gaussdb", scheme)
	}
	user, place := cutUser(rest)
	user, err := escaped(user)
	if err != nil {
		return "", err
	}
	place, query, _ := strings.Cut(place, "?")
	hosts, database, _ := strings.Cut(place, "/")
	// A password with / or ? in it ends the user's part too soon: a piece of it would be
	// taken for the host or its port, and the @ that was meant to end it comes later.
	mayBeCut := strings.Contains(user, ":") || strings.Contains(hosts, ":") && !strings.HasPrefix(hosts, "[")
	if mayBeCut && strings.Contains(database, "@") {
		return "", errEscape
	}
	for part := range strings.SplitSeq(query, "&") {
		key, _, ok := strings.Cut(part, "=")
		if part != "" && !ok || mayBeCut && strings.Contains(part, "@") && !slices.Contains(freeKeywords, key) {
			return "", errEscape
		}
	}
	// With the slash pgx looks for no user's part in the query.
	return "postgres://" + user + hosts + "/" + database + "?" + query, nil
}

// cutUser divides a URL without its scheme behind the @ that ends the user's part.
func cutUser(rest string) (user, place string) {
	before, _, _ := strings.Cut(rest, "/")
	first := strings.IndexByte(before, '@') // also behind a question mark: libpq's rule
	if first < 0 {
		return "", rest
	}
	// But not in host?password=a@b, where the rule would make a host of the password's end.
	_, query, _ := strings.Cut(before[:first], "?")
	for part := range strings.SplitSeq(query, "&") {
		if key, _, ok := strings.Cut(part, "="); ok && slices.Contains(freeKeywords, key) {
			return "", rest
		}
	}
	if i := strings.IndexByte(before[first:], '?'); i >= 0 {
		before = before[:first+i]
	}
	at := strings.LastIndexByte(before, '@')
	return rest[:at+1], rest[at+1:]
}

// escaped writes the user's part of a URL, with the @ that ends it, as pgx wants it.
func escaped(user string) (string, error) {
	for i := 0; i < len(user); i++ {
		if user[i] == ' ' || user[i] == '%' && (i+2 >= len(user) || !isHex(user[i+1]) || !isHex(user[i+2])) {
			return "", errEscape
		}
	}
	return strings.Replace(user, "@", "%40", strings.Count(user, "@")-1), nil
}

func isHex(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F'
}

// checkParts refuses what pgx has read otherwise than it was meant, and would look up as
// a host or send to a server: as a parameter that none has, or as the name of a user or
// a database, which errors show.
func checkParts(cfg *pgconn.Config) error {
	for name := range cfg.RuntimeParams {
		if strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_.$-") != "" || name == "" {
			return errKeyword
		}
	}
	for name := range cfg.RuntimeParams {
		if slices.Contains(foreignKeywords, strings.ToLower(name)) {
			return errForeign
		}
	}
	for name, value := range cfg.RuntimeParams {
		// An application's own parameters have a dot, and may hold anything.
		if name != "options" && !strings.Contains(name, ".") && loginInside.MatchString(value) {
			return errInside
		}
	}
	if loginInside.MatchString(cfg.User) || loginInside.MatchString(cfg.Database) {
		return errInside
	}
	if !isHost(cfg.Host) || slices.ContainsFunc(cfg.Fallbacks, func(f *pgconn.FallbackConfig) bool { return !isHost(f.Host) }) {
		return errHost
	}
	return nil
}

// isHost reports whether a name server may be asked for host, or it is a socket's directory.
func isHost(host string) bool {
	if network, _ := pgconn.NetworkAddress(host, 0); network == "unix" {
		return !loginInside.MatchString(host)
	}
	return !strings.ContainsAny(host, "@=; ") && !strings.Contains(host, "://") &&
		!strings.ContainsFunc(host, func(r rune) bool { return !unicode.IsPrint(r) })
}
