// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// SameSetting reports whether two values of a parameter are equivalent, even if they are spelled
// differently.
func SameSetting(name, a, b string) bool {
	p, ok := conf.ParamByName(name)
	if !ok {
		return a == b
	}
	va, aerr := p.Parse(a)
	vb, berr := p.Parse(b)
	if aerr != nil || berr != nil {
		return a == b
	}
	return va == vb
}

// ChangedValues returns the settings that differ between two files, with their values in the second.
func ChangedValues(old, next *conf.File) map[string]string {
	changed := map[string]string{}
	for _, s := range slices.Concat(slices.Collect(old.Settings()), slices.Collect(next.Settings())) {
		a, inOld := old.Get(s.Name)
		b, inNext := next.Get(s.Name)
		if name := strings.ToLower(s.Name); !strings.HasPrefix(name, OriginalPrefix) && (inOld != inNext || !SameSetting(name, a.Value, b.Value)) {
			changed[name] = b.Value
		}
	}
	return changed
}

// SetChanged sets the values that differ from those in the file. An empty value adds no line.
func SetChanged(f *conf.File, values map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if old, _ := f.Get(name); old.Value == values[name] {
			continue
		}
		if err := f.Set(name, values[name]); err != nil {
			return err
		}
	}
	return nil
}

// ownPlaces lists parameters that point to a member's own files. openGauss's configuration sync
// copies them although they are member-specific. pgxc_node_name is not included, because a copy
// needs its source's value.
var ownPlaces = [...]string{"data_directory", "config_file", "hba_file", "ident_file", "external_pid_file"} // read-only

// IsOwnPlace reports whether a parameter points to a member's own files.
func IsOwnPlace(name string) bool { return slices.Contains(ownPlaces[:], name) }
