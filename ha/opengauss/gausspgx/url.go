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

// Errors for an invalid connection string. None includes any part of the string.
var (
	errKeyword = errors.New(`gausspgx: connection string: neither a URL ("postgres://...") nor a list of keyword=value: a keyword is not a valid parameter name`)
	errEscape  = errors.New("gausspgx: connection string: failed to parse as URL: these characters must be percent-encoded in the user name, password and database name: / %2F, ? %3F, % %25, @ %40, & %26, blank %20")
	errForeign = errors.New("gausspgx: connection string: found a keyword that belongs to another driver; use host, port, user, password and dbname, in lower case, and separate the pairs with spaces")
	errHost    = errors.New("gausspgx: connection string: a host contains @, =, ;, a URL, a space or an invisible character; separate pairs with ordinary spaces, and use '' for an empty value")
	errInside  = errors.New("gausspgx: connection string: credentials appear in the value of another keyword; use either a URL or space-separated pairs, and use '' for an empty value")
)

// read-only
var (
	// The keywords whose values may contain an @.
	freeKeywords = []string{"user", "password", "dbname", "database", "host", "application_name", "options", "passfile", "service", "servicefile",
		"sslpassword", "sslcert", "sslkey", "sslrootcert", "krbspn", "krbsrvname"}
	// foreignKeywords lists the keywords that other drivers use for the server address and
	// credentials. pgx would ignore them and connect to the default server.
	foreignKeywords = []string{"host", "hostaddr", "server", "port", "user", "username", "uid", "password", "passwd", "pwd", "dbname"}
)

// loginInside matches a URL that contains a password, or a password keyword.
//
// read-only
var loginInside = regexp.MustCompile(`(?i)://[^/]*:.*@|\bpassword=`)

// parseURL rewrites a connection string so that pgx reads it as intended. This prevents two
// password leaks. First, pgx parses a URL with an unknown scheme as a keyword/value string, and
// would send the whole URL to the default server as a parameter name. Second, pgx ends the password
// at the first @ in a URL, and would send the rest to DNS as part of the host name.
func parseURL(connString string) (string, error) {
	text := strings.TrimSpace(connString)
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok || strings.ContainsAny(scheme, "= \t\r\n'") {
		return text, nil // a keyword/value string, not a URL
	}
	switch strings.ToLower(scheme) {
	case "postgres", "postgresql", "gaussdb", "opengauss":
	default:
		if len(scheme) > 40 || strings.ContainsAny(strings.TrimPrefix(scheme, "jdbc:"), ":@/") {
			scheme = "..." // omit the scheme from the error, because it may contain a secret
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
	// A / or ? in the password ends the user info too early. Part of the password would be mistaken
	// for the host or port, and the intended @ would appear later.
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
	// The slash stops pgx from searching the query for user info.
	return "postgres://" + user + hosts + "/" + database + "?" + query, nil
}

// cutUser splits a URL after the @ that ends the user info. The scheme must already have been
// removed.
func cutUser(rest string) (user, place string) {
	before, _, _ := strings.Cut(rest, "/")
	first := strings.IndexByte(before, '@') // as in libpq, an @ ends the user info even if it follows a question mark
	if first < 0 {
		return "", rest
	}
	// In a URL such as host?password=a@b, the @ belongs to the query. Splitting there would turn
	// the end of the password into the host name.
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

// escaped escapes the user info of a URL, including its final @, as pgx requires.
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

// checkParts rejects a configuration in which pgx has parsed credentials into the wrong field. pgx
// would otherwise look them up as a host name, or send them to a server as a parameter, user name
// or database name. They could then appear in error messages.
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
		// Application-defined parameters have a dot in their name and may contain anything.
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

// isHost reports whether host is safe to look up in DNS, or is a socket directory.
func isHost(host string) bool {
	if network, _ := pgconn.NetworkAddress(host, 0); network == "unix" {
		return !loginInside.MatchString(host)
	}
	return !strings.ContainsAny(host, "@=; ") && !strings.Contains(host, "://") &&
		!strings.ContainsFunc(host, func(r rune) bool { return !unicode.IsPrint(r) })
}
