// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/host/command"
)

// upgradeLog is the file in the run directory that keeps the output and the logs of a failed pg_upgrade.
// The originals are removed with the new database.
const upgradeLog = "pg_upgrade.log"

var (
	// loggedError matches the errors of the server and of the client programs.
	loggedError = regexp.MustCompile(`ERROR:|FATAL:|PANIC:|: error: `) // read-only
	// followsFailure matches the errors that pg_upgrade causes by stopping the server after the first failure.
	followsFailure = regexp.MustCompile( // read-only
		`due to administrator command|the database system is shutting down|server closed the connection|no connection to the server`)
	// logReference matches the sentence with which pg_upgrade names a log.
	logReference = regexp.MustCompile(`Consult the last few lines of .* for\s+the probable cause of the failure\.`) // read-only
)

// upgradeWarnings returns the checks that pg_upgrade has passed with a warning, each with the first line of its
// explanation. The later lines name a report that pg_upgrade has already deleted.
func upgradeWarnings(output string) (notes []string) {
	lines := slices.DeleteFunc(strings.Split(output, "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	for i, line := range lines {
		if check, warns := strings.CutSuffix(line, " warning"); warns && i+1 < len(lines) {
			notes = append(notes, fmt.Sprintf("pg_upgrade warns (%s): %s Read the release notes, and rebuild the affected indexes afterwards.",
				strings.TrimSpace(check), lines[i+1]))
		}
	}
	return notes
}

// upgradeFailure saves the logs of a failed pg_upgrade, and returns an error that quotes the cause.
func (ug *upgrader) upgradeFailure(code int, out command.Output) error {
	const logEnd, maxWords = 256 << 10, 300
	text := string(out.Stdout)
	saved := text + string(out.Stderr)
	if i := strings.LastIndex(text, " ok\n"); i >= 0 {
		text = text[i+len(" ok\n"):]
	}
	text = logReference.ReplaceAllString(text, "") + string(out.Stderr)
	var causes, others []string
	for _, pattern := range []string{"*.txt", "*.log", "new/pg_upgrade_output.d/*/*.txt", "new/pg_upgrade_output.d/*/log/*.log"} {
		files, _ := filepath.Glob(filepath.Join(ug.dir.Path(pgdata.UpgradeDir), pattern)) // the patterns are valid
		for _, file := range files {
			data, err := ug.dir.ReadFile(file)
			if err != nil {
				continue
			}
			content := string(data)
			saved += fmt.Sprintf("\n==> %s <==\n%s", filepath.Base(file), content[max(0, len(content)-logEnd):])
			if filepath.Ext(file) == ".txt" { // lists the objects that a check has rejected
				text = strings.ReplaceAll(text, file, upgradeLog) + content
				continue
			}
			for line := range strings.Lines(content) {
				switch {
				case !loggedError.MatchString(line):
				case followsFailure.MatchString(line):
					others = append(others, line)
				default:
					causes = append(causes, line)
				}
			}
		}
	}
	if len(causes) == 0 {
		causes = others
	}
	words := strings.Fields(text + " " + strings.Join(slices.Compact(causes), " "))
	failure := &CommandError{Command: "pg_upgrade", ExitCode: code, Line: strings.Join(words[:min(len(words), maxWords)], " ")}
	if err := ug.dir.WritePath(ug.dir.RunPath(upgradeLog), saved); err != nil {
		return fmt.Errorf("%w (cannot save its logs: %w)", failure, err)
	}
	return fmt.Errorf("%w (see %s)", failure, ug.dir.RunPath(upgradeLog))
}
