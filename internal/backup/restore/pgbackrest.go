// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

func isPgBackRest(r ha.Restore) bool {
	return len(r.Run) > 0 && filepath.Base(r.Run[0]) == "pgbackrest"
}

var (
	// repositoryOption matches the options of pgBackRest that locate a repository, and backupOption
	// those among them that only the backup command accepts.
	repositoryOption = regexp.MustCompile(`^--(no-)?(stanza|config|repo)`)                              // read-only
	backupOption     = regexp.MustCompile(`^--(no-)?repo\d*-(retention|bundle|block|hardlink|symlink)`) // read-only

	shellWord = regexp.MustCompile(`(?:[^\s"'\\]|\\.|"[^"]*"|'[^']*')+`) // read-only
)

// withCommand changes a command line of pgBackRest to run another command on the same repository. It
// returns nil if the words do not run the command "from" of pgBackRest.
func withCommand(words []string, from string, to ...string) []string {
	program := slices.IndexFunc(words, func(word string) bool { return filepath.Base(strings.Trim(word, `"'`)) == "pgbackrest" })
	if program < 0 || !slices.Contains(words[program:], from) {
		return nil
	}
	out := slices.Clone(words[:program+1])
	for i := program + 1; i < len(words); i++ {
		word := words[i]
		if option := strings.TrimLeft(word, `"'`); !repositoryOption.MatchString(option) || backupOption.MatchString(option) {
			continue
		}
		out = append(out, word)
		mayHaveValue := !strings.Contains(word, "=") && !strings.HasPrefix(word, "--no-") && i+1 < len(words)
		if mayHaveValue && words[i+1] != from && !strings.HasPrefix(words[i+1], "-") {
			out = append(out, words[i+1])
		}
	}
	return append(out, to...)
}

// infoCommand returns the shell command that describes the repository of a pgBackRest
// restore_command, or "" for other tools.
func infoCommand(restoreCommand string) string {
	// A member's server runs the command in a subshell, whose end withCommand would drop.
	words := slices.DeleteFunc(shellWord.FindAllString(restoreCommand, -1), func(word string) bool { return word == "(" || word == ");" })
	return strings.Join(withCommand(words, "archive-get", "--output=json", "info"), " ")
}

// newestArchived returns the newest segment of a database in each repository, according to the
// output of "pgbackrest info".
func newestArchived(info []byte, systemID uint64) (names []string, err error) {
	type database struct {
		ID         int    `json:"id"`
		Repository int    `json:"repo-key"`
		SystemID   uint64 `json:"system-id"`
	}
	var stanzas []struct {
		Databases []database `json:"db"`
		Archives  []struct {
			Database database `json:"database"`
			Max      string   `json:"max"`
		} `json:"archive"`
	}
	if err := json.Unmarshal(info, &stanzas); err != nil {
		return nil, fmt.Errorf("cannot parse the output of pgbackrest info: %w", err)
	}
	for _, s := range stanzas {
		for _, a := range s.Archives {
			a.Database.SystemID = systemID
			if slices.Contains(s.Databases, a.Database) && IsSegment(a.Max) {
				names = append(names, a.Max)
			}
		}
	}
	return names, nil
}
