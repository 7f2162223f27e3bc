// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Validate calls add for each invalid field.
func Validate(r ha.Restore, add func(field, format string, args ...any)) {
	const longestName = 63 // MAXFNAMELEN of the server, without the final zero
	switch hasOptions := len(Target(r)) > 0 || r.WALCommand != "" || r.Limit != 0 || r.AcceptEnd != 0; {
	case len(r.Run) == 0 && hasOptions:
		add("Restore.Run", "missing")
	case len(r.Run) > 0 && r.Choose == nil && !filepath.IsAbs(r.Run[0]):
		add("Restore.Run", "%q: want the program's absolute path; give its arguments as separate list items", r.Run[0])
	case isPgBackRest(r) && len(Target(r)) > 0 && hasOption(r, "--type", "--target"):
		add("Restore.Run", "the options --type and --target cannot be combined with a time or a name")
	}
	if r.Limit < 0 {
		add("Restore.Limit", "%v: must not be negative", r.Limit)
	}
	if r.Name != "" && !r.Time.IsZero() {
		add("Restore.Name", "specify either a time or a name, not both")
	}
	if r.AcceptEnd != 0 && len(Target(r)) > 0 {
		add("Restore.AcceptEnd", "cannot be combined with a time or a name")
	}
	if len(r.Name) > longestName || strings.ContainsAny(r.Name, "\x00\r\n") {
		add("Restore.Name", "%q: want one line of at most %d bytes", r.Name, longestName)
	}
	complete := r.WALCommand == backupOnly || (strings.Contains(r.WALCommand, "%f") && strings.Contains(r.WALCommand, "%p"))
	if r.WALCommand != "" && (!complete || strings.ContainsAny(r.WALCommand, "\x00\r\n")) {
		add("Restore.WALCommand", "want none, or one line that contains %%f (the name of the WAL file) and %%p (the path to copy it to)")
	}
}

// ParseTime parses a time in the formats that psql, server logs and RFC 3339 use. It requires
// an offset, because the hosts of the two clusters may be in different time zones.
func ParseTime(text string) (time.Time, error) {
	plain := strings.NewReplacer("UTC", "Z", "GMT", "Z", "T", " ").Replace(strings.ToUpper(strings.Join(strings.Fields(text), " ")))
	for _, clock := range []string{"15:04:05", "15:04:05 ", "15:04", "15:04 "} {
		for _, zone := range []string{"Z07:00", "Z0700", "Z07"} {
			if t, err := time.Parse("2006-01-02 "+clock+zone, plain); err == nil && t.Unix() > 0 {
				return t, nil
			}
		}
	}
	return time.Time{}, fmt.Errorf("%q: want a date, a time and a UTC offset, such as 2026-03-14 09:30:00+01", text)
}

// The server parameters for a target.
const timeTarget, nameTarget = "recovery_target_time", "recovery_target_name"

// timelineTarget is the server parameter that chooses a timeline.
const timelineTarget = "recovery_target_timeline"

// TimelineVariable is the variable in [ha.Restore].Env that chooses the timeline, for the backup tool
// and for the replay.
const TimelineVariable = "GAUSSKIT_TARGET_TIMELINE"

// chosenTimeline returns the value of [TimelineVariable], or "".
func chosenTimeline(r ha.Restore) string {
	for _, variable := range slices.Backward(r.Env) {
		if value, ok := strings.CutPrefix(variable, TimelineVariable+"="); ok {
			return value
		}
	}
	return ""
}

// Target returns the server parameter that stops recovery at the configured time or name, if any.
func Target(r ha.Restore) map[string]string {
	switch {
	case r.Name != "":
		return map[string]string{nameTarget: r.Name}
	case !r.Time.IsZero():
		return map[string]string{timeTarget: r.Time.UTC().Format("2006-01-02 15:04:05.999999-07")}
	}
	return map[string]string{}
}

// stops lists the parameters that end recovery before the end of the archive.
var stops = [...]string{"recovery_target", timeTarget, nameTarget, "recovery_target_lsn", "recovery_target_xid"} // read-only

// noArchive is the restore_command for a backup that contains all its WAL.
const noArchive = "exit 1 # %f %p"

// backupOnly is the WALCommand that requests a restore without an archive.
const backupOnly = "none"

// Recovery holds the server parameters for replaying the archive.
type Recovery map[string]string

// Plan combines the configured restore with the recovery parameters that the backup tool has
// written. The found function returns the value of such a parameter, or "".
func Plan(r ha.Restore, found func(name string) string) Recovery {
	plan := Recovery(Target(r))
	inherited := []string{"restore_command", timelineTarget, "recovery_target_inclusive"}
	if len(plan) == 0 {
		inherited = append(inherited, stops[:]...)
	}
	for _, name := range inherited {
		if value := found(name); value != "" {
			plan[name] = value
		}
	}
	if timeline := chosenTimeline(r); timeline != "" {
		plan[timelineTarget] = timeline
	}
	if r.WALCommand != "" {
		plan["restore_command"] = r.WALCommand
	}
	if command := plan["restore_command"]; command == "" || command == backupOnly {
		plan["restore_command"] = noArchive
	}
	return plan
}

// target describes where recovery must stop. It is empty for the end of the archive.
func (p Recovery) target() string {
	for _, name := range stops {
		if p[name] != "" {
			return fmt.Sprintf("%s = '%s'", name, p[name])
		}
	}
	return ""
}

// choosesTimeline reports whether the operator has chosen the timeline to follow.
func (p Recovery) choosesTimeline() bool {
	return p[timelineTarget] != "" && p[timelineTarget] != "latest"
}

// Arguments returns the arguments of the backup tool. pgBackRest also gets the data directory, and
// the target so that it can choose a backup from before a target time.
func Arguments(r ha.Restore, dataDir string) []string {
	args := slices.Clone(r.Run[1:])
	if !isPgBackRest(r) {
		return args
	}
	if !hasOption(r, "--pg1-path", "--pg-path", "--db-path") {
		args = append(args, "--pg1-path="+dataDir)
	}
	if timeline := chosenTimeline(r); timeline != "" && !hasOption(r, "--target-timeline") {
		args = append(args, "--target-timeline="+timeline)
	}
	for name, value := range Target(r) {
		args = append(args, "--type="+strings.TrimPrefix(name, "recovery_target_"), "--target="+value)
	}
	return args
}

func hasOption(r ha.Restore, names ...string) bool {
	return slices.ContainsFunc(r.Run, func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains(names, name)
	})
}
