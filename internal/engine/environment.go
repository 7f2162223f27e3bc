// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Environment returns the environment of a server, of its programs, and of the commands that use its backups and its
// archive. It selects English messages, which the engines parse. The argument bin is the directory of the programs.
// Later variables override earlier ones.
func Environment(bin, home string, more ...string) []string {
	env := []string{"LC_ALL=C", "PATH=" + strings.TrimPrefix(bin+":/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", ":")}
	if home != "" {
		env = append(env, "HOME="+home)
	}
	// Only these are inherited, because they belong with the inherited OOM score. Others can hold the manager's secrets.
	for _, name := range []string{"PG_OOM_ADJUST_FILE", "PG_OOM_ADJUST_VALUE"} {
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return append(env, more...)
}

// GaussEnvironment is [Environment] for the openGauss installation in a directory, without HOME.
func GaussEnvironment(dir string) []string {
	return Environment(filepath.Join(dir, "bin"), "", "GAUSSHOME="+dir, "LD_LIBRARY_PATH="+filepath.Join(dir, "lib"))
}

// Variables returns configured variables as name=value, sorted by name.
func Variables[S ~string](env map[string]S) (list []string) {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		list = append(list, name+"="+string(env[name]))
	}
	return list
}

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`) // read-only

// VariableProblem returns why a variable cannot be added to a server's environment, or "". It does not quote the value.
func VariableProblem(name, value string) string {
	switch {
	case !variableName.MatchString(name):
		return "want a name of letters, digits and underscores"
	case strings.ContainsRune(value, 0):
		return "the value contains a zero byte"
	case slices.Contains([]string{"LC_ALL", "PGDATA", "GAUSSHOME", "GAUSSLOG"}, name):
		return "is reserved for gausskit"
	case slices.Contains([]string{"PGAPPNAME", "PGHOSTADDR", "PGOPTIONS", "PGPASSWORD", "PGSERVICE", "PGTARGETSESSIONATTRS"}, name):
		return "would also apply to replication connections; set it in the command that needs it"
	}
	return ""
}

// ValidateVariables calls add for each invalid variable in the field Env of an engine's configuration.
func ValidateVariables[S ~string](env map[string]S, add func(field, format string, args ...any)) {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if why := VariableProblem(name, string(env[name])); why != "" {
			add("Env", "%q: %s", name, why)
		}
	}
}
