// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archivesetup

import (
	"fmt"
	"regexp"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Alarm is the code of the warning that has the result of [Difference] as its text.
const Alarm ha.AlarmCode = "archiving-differs"

// Soon is the delay before a standby's first comparison, and between comparisons while the parameters differ.
// Otherwise they are compared at the Interval, because a reload can change them.
const Soon, Interval = 5 * time.Second, time.Minute

// Setup holds the archive parameters of a running server.
type Setup struct {
	Mode, Command, Library, Restore string
	// Dest is the archive_dest of openGauss. Like Library, it takes the place of Command.
	Dest string
	// RestoreSuspended is true if the server was started without its restore_command.
	RestoreSuspended bool
}

var (
	// doesNothing matches the commands that are commonly used to turn archiving off without a restart.
	doesNothing = regexp.MustCompile(`^\s*((/usr)?(/bin/)?(true|false)|:|exit \d+|cd \.)?\s*;?\s*(#.*)?$`) // read-only
	toolName    = regexp.MustCompile(`(?:^|[\s/])(pgbackrest|wal-g|pg_probackup|barman)(?:-[\w.-]+)?\s`)   // read-only
	stanzaName  = regexp.MustCompile(`--stanza[= ]+['"]?([\w.-]+)['"]?(?:\s|$)`)                           // read-only
)

func (s Setup) usesCommand() bool { return s.Library == "" && s.Dest == "" }

func (s Setup) stores() bool { return !s.usesCommand() || !doesNothing.MatchString(s.Command) }

// Difference describes the most serious way in which two members would treat the archive differently
// as the primary, or returns "". Paths, hosts and options may differ between members that share an
// archive, so commands are compared only by their presence, their backup tool and their stanza. The
// result quotes no command, because a command may contain a password.
func Difference(first, second string, a, b Setup) string {
	for _, lack := range []func(has, lacks Setup) string{lacksMode, lacksCommand, lacksRestore} {
		if format := lack(a, b); format != "" {
			return fmt.Sprintf(format, first, second)
		}
		if format := lack(b, a); format != "" {
			return fmt.Sprintf(format, second, first)
		}
	}
	switch {
	case a.Mode == "off" || b.Mode == "off":
	case a.usesCommand() && b.usesCommand() && otherArchive(a.Command, b.Command):
		return fmt.Sprintf("archive_command names different backup tools or stanzas for %s and %s: a change of primary splits the WAL between two archives",
			first, second)
	case otherArchive(a.Restore, b.Restore):
		return fmt.Sprintf("restore_command names different backup tools or stanzas for %s and %s: one of them does not read the cluster's archive", first, second)
	}
	return ""
}

// lacksMode ignores the mode "always", with which a standby can archive in place of the primary.
func lacksMode(has, lacks Setup) string {
	if has.Mode == "on" && lacks.Mode == "off" {
		return "archive_mode is on for %s, but off for %s: no WAL is archived while %[2]s is the primary"
	}
	return ""
}

func lacksCommand(has, lacks Setup) string {
	if has.Mode == "on" && has.stores() && lacks.Mode != "off" && !lacks.stores() {
		return "%s archives its WAL, but archive_command is empty or does nothing for %s: no WAL is archived while %[2]s is the primary"
	}
	return ""
}

func lacksRestore(has, lacks Setup) string {
	archives := has.Mode != "off" && lacks.Mode != "off" && lacks.stores()
	if archives && has.Restore != "" && lacks.Restore == "" && !lacks.RestoreSuspended {
		return "restore_command is set for %s, but not for %s: %[2]s cannot fetch WAL from the archive, or check it for gaps after a promotion"
	}
	return ""
}

// otherArchive reports whether two commands are known to use different archives.
func otherArchive(a, b string) bool {
	for _, part := range []*regexp.Regexp{toolName, stanzaName} {
		x, y := part.FindAllStringSubmatch(a, 2), part.FindAllStringSubmatch(b, 2)
		if len(x) == 1 && len(y) == 1 && x[0][1] != y[0][1] {
			return true
		}
	}
	return false
}
