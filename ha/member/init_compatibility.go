// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// database returns the name of the database that the member file creates, or "" if it uses only those of initdb.
func (f *initFile) database() string {
	name := strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(f.Cluster))
	if !f.createsDatabase() || slices.Contains([]string{"postgres", "template0", "template1"}, name) {
		return ""
	}
	return name
}

// planCompatibility determines the SQL dialect of a new openGauss database.
func (f *initFile) planCompatibility() error {
	switch {
	case f.Compatibility == "":
	case f.Engine != OpenGauss:
		return errors.New("a compatibility mode needs the engine opengauss")
	case f.Adopt != "":
		return errors.New("an adoption creates no database, so it takes no compatibility mode")
	case f.database() == "":
		return fmt.Errorf("this cluster has only the databases of gs_initdb; choose their compatibility mode with --init-option=--dbcompatibility=%s", f.Compatibility)
	}
	if f.Engine == OpenGauss && f.Adopt == "" {
		f.Compatibility = strings.ToUpper(cmp.Or(f.Compatibility, templateCompatibility(f.DatabaseOptions)))
	}
	return nil
}

// templateCompatibility returns the mode that gs_initdb gives its databases, which new ones inherit (dbcommands.cpp: createdb).
func templateCompatibility(options []string) string {
	mode := "A"
	for i, option := range options {
		name, value, hasValue := strings.Cut(option, "=")
		if !strings.HasPrefix(name, "--db") || !strings.HasPrefix("--dbcompatibility", name) { // getopt accepts abbreviations
			continue
		}
		if !hasValue && i+1 < len(options) {
			value = options[i+1]
		}
		mode = cmp.Or(value, "A")
	}
	return mode
}

// reportCompatibility states the mode while the operator can still choose another.
func (f *initFile) reportCompatibility() {
	if f.Compatibility == "" {
		return
	}
	dialect := map[string]string{"A": "Oracle, in which '' is NULL", "B": "MySQL", "C": "Teradata", "D": "SQL Server", "PG": "PostgreSQL"}[f.Compatibility]
	if f.database() == "" {
		f.report(fmt.Sprintf("note: databases get the compatibility mode %s (%s), unless CREATE DATABASE has DBCOMPATIBILITY. It cannot be changed later.",
			f.Compatibility, dialect))
		return
	}
	f.report(fmt.Sprintf("note: the database %s gets the compatibility mode %s (%s). It cannot be changed after the first start; "+
		"for another, use --compatibility or edit setup.databases on all hosts.", f.database(), f.Compatibility, dialect))
}
