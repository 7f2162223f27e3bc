// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"fmt"
	"strings"
)

// release is a server's product and version. It determines which SQL keywords the driver uses.
type release struct {
	version string // such as "8.4.2"
	number  int    // such as 80402
	mariaDB bool
}

func parseRelease(text string) release {
	var major, minor, patch int
	_, _ = fmt.Sscanf(text, "%d.%d.%d", &major, &minor, &patch) // missing parts stay 0
	return release{
		version: fmt.Sprintf("%d.%d.%d", major, minor, patch),
		number:  major*10000 + minor*100 + patch,
		mariaDB: strings.Contains(text, "MariaDB"),
	}
}

// mysqlSince reports whether the server is MySQL of at least the given release.
func (r release) mysqlSince(number int) bool { return !r.mariaDB && r.number >= number }

// pick returns the text for MySQL or the one for MariaDB.
func (r release) pick(mysql, mariaDB string) string {
	if r.mariaDB {
		return mariaDB
	}
	return mysql
}

func (r release) statusSchema() string { return r.pick("performance_schema", "information_schema") }

// oldWords are the keywords of MariaDB and older MySQL releases.
// read-only: a Replacer is safe for concurrent use.
var oldWords = strings.NewReplacer("SHOW REPLICAS", "SHOW SLAVE HOSTS", "REPLICATION SOURCE", "MASTER", "REPLICA", "SLAVE", "SOURCE_", "MASTER_")

// sql takes a replication statement written in the syntax of MySQL 8.0.23 and later, translates its
// keywords for this server, and then formats it. The arguments are not translated.
func (r release) sql(format string, args ...any) string {
	if !r.mysqlSince(80023) {
		format = oldWords.Replace(format)
	}
	return fmt.Sprintf(format, args...)
}

// canonical converts a column or variable name to its lowercase MySQL 8.4 spelling.
func canonical(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(strings.ToLower(name), "master", "source"), "slave", "replica")
}

// quote returns text as an SQL string literal. It assumes that backslash escapes are enabled
// (NO_BACKSLASH_ESCAPES is not set).
func quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`).Replace(text) + "'"
}
