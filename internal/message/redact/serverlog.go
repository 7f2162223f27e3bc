// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package redact

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// entry matches the first line of a message. The server indents the others.
	entry     = regexp.MustCompile(`^(\S.*?)?\b(LOG|WARNING|ERROR|FATAL|PANIC|DETAIL|HINT|STATEMENT|CONTEXT|QUERY|INFO|NOTICE|DEBUG\d?):  (.*)`) // read-only
	timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)?(?: [A-Z]{3,4}\b)?`)                                                 // read-only
	// operational matches the messages about starts, stops, recovery, replication and storage.
	operational = regexp.MustCompile(`^(?:` + strings.Join([]string{ // read-only
		`(?:the )?database system `, `starting PostgreSQL `, `listening on `, `shutting down`, `aborting (?:any active|startup)`,
		`received (?:\w+ shutdown request|SIGHUP|promote request)`, `(?:checkpoint|restartpoint)s? (?:starting|complete|are occurring)`,
		`redo (?:starts|done|is not required|in progress)`, `entering standby mode`, `consistent recovery state`, `selected new timeline`,
		`archive (?:recovery complete|command failed)`, `(?:started|restarted) (?:WAL )?streaming`, `streaming replication `, `replication terminated`,
		`fetching timeline history`, `new (?:target )?timeline`, `restored log file`, `recovery (?:restart point|stopping)`, `last completed transaction`,
		`invalid (?:record length|magic number|resource manager|page in block|primary checkpoint)`, `unexpected pageaddr`, `page verification failed`,
		`requested WAL segment`, `terminating (?:any other|walsender|walreceiver)`, `all server processes`, `(?:server|startup) process \(`,
		`standby "`, `canceling (?:the )?wait for synchronous`, `out of (?:shared )?memory$`, `max_safe_fds = `, `wal(?:sender|receiver) thread `,
		`could not (?:(?:open|read|write|write to|fsync|extend|remove) (?:file|block|directory)|bind|fork|(?:send|receive) data)`,
	}, "|") + `)`)
	// fatal matches the other messages about a server or a session that cannot start or continue. The severity is not
	// enough, because the parameter exit_on_error turns each error of a statement into a fatal one.
	fatal = regexp.MustCompile(`^(?:` + strings.Join([]string{ // read-only
		`\w+ authentication failed for user `, `no pg_hba.conf entry `, `pg_hba.conf rejects `, `Invalid username/password`, `Forbid remote connection`,
		`(?:role|database|replication slot) "[^"]*" (?:does not exist|is not)`, `permission denied for database `, `The account has been locked`,
		`sorry, too many clients`, `[Tt]oo many (?:clients|connections)`, `remaining connection slots `, `number of requested standby connections `,
		`terminating (?:connection|[\w ]+ process) (?:due to|because)`, `connection to client lost`, `unsupported frontend protocol`,
		`(?:pre-existing shared memory|lock file|data directory|configuration file|private key file|database files) `,
		`(?:unrecognized configuration|invalid value for) parameter `, `hot standby is not possible `, `the (?:standby|primary|cascade) `,
		`recovery (?:aborted|ended before)`, `requested (?:timeline|recovery stop point|starting point) `, `highest timeline `,
		`WAL (?:ends before|was generated|contains references|redo)`, `incorrect checksum in control file`, `the database cluster was `,
		`could not (?:create|map|load|access|locate|find|connect to|start|restore|resize) ` +
			`(?:any |anonymous |the |a valid |required )?(?:shared memory|semaphores|lock file|file|directory|TCP/IP|library|pg_hba|server cert|` +
			`private key|root cert|status of|checkpoint|primary|WAL|redo)`,
	}, "|") + `)`)
	// fileName matches a quoted name of WAL or of a relation's file.
	fileName = regexp.MustCompile(`^"(?:(?:base|global|pg_\w+)/[\w/.]+|[0-9A-F]{8,24}(?:\.\w+)?)"`) // read-only
)

// ServerLog returns the time and the text of a server's known fatal and operational messages, without what they
// quote. Any other message can have a statement or a row, and is only counted.
func (s Secrets) ServerLog(text string) string {
	var out strings.Builder
	lines, errs := 0, 0
	flush := func() {
		if lines > 0 {
			fmt.Fprintf(&out, "(omitted %d lines, with %d errors)\n", lines, errs)
		}
		lines, errs = 0, 0
	}
	for line := range strings.Lines(text) {
		m := entry.FindStringSubmatch(line)
		if m != nil && isHarmless(m[2], m[3]) {
			flush()
			fmt.Fprintf(&out, "%s %s:  %s\n", timestamp.FindString(m[1]), m[2], s.Text(unquoted(m[3])))
			continue
		}
		lines++
		if m != nil && (m[2] == "ERROR" || m[2] == "FATAL") {
			errs++
		}
	}
	flush()
	return out.String()
}

func isHarmless(severity, message string) bool {
	switch severity {
	case "PANIC": // no statement can choose its text
		return true
	case "FATAL":
		return operational.MatchString(message) || fatal.MatchString(message)
	case "LOG", "WARNING", "ERROR":
		return operational.MatchString(message)
	}
	return false
}

// unquoted removes everything between the first and the last quotation mark, because a value can contain more of them.
func unquoted(message string) string {
	start := strings.IndexAny(message, `"'`)
	if start < 0 {
		return message
	}
	if name := fileName.FindString(message[start:]); name != "" {
		return message[:start] + name + unquoted(message[start+len(name):])
	}
	end := strings.LastIndexAny(message, `"'`)
	if end == start || strings.Count(message, `"`)%2 != 0 { // the value continues in the next line
		return message[:start] + Omitted
	}
	return message[:start] + Omitted + message[end+1:]
}
