// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// WithArchiving returns the server's parameters with those for backupRepository.
func (m *Member) WithArchiving(parameters map[string]string) map[string]string {
	traits := m.Engine.Traits()
	if !m.HasRepository() || traits.ManagerArchives {
		return parameters
	}
	all := map[string]string{"archive_timeout": "60"}
	if traits.TracksChanges {
		all["enable_cbm_tracking"] = "on"
	}
	maps.Copy(all, parameters)
	maps.DeleteFunc(all, func(name, _ string) bool { return restore.IsArchiveSetting(strings.ToLower(name)) })
	maps.Copy(all, m.Local().Parameters())
	return all
}

// Inheritable returns a source's values without its archive and certificates, and without those for which a member would reject all of them.
func Inheritable(o restore.Origin, allowed []string) (s params.Set, omitted []string) {
	s = params.Set{Parameters: maps.Clone(o.Parameters), Access: slices.Clone(o.Access)}
	maps.DeleteFunc(s.Parameters, func(name, _ string) bool { return restore.IsArchiveSetting(name) || isCertificateSetting(name) })
	omitted = slices.DeleteFunc(s.Restricted(), func(name string) bool { return slices.Contains(allowed, name) })
	for _, name := range omitted {
		delete(s.Parameters, name)
		s.Access = slices.DeleteFunc(s.Access, func(rule string) bool { return slices.Contains(params.Set{Access: []string{rule}}.Restricted(), name) })
	}
	return s, omitted
}

func isCertificateSetting(name string) bool {
	return name == "ssl" || (strings.HasPrefix(name, "ssl_") && strings.HasSuffix(name, "_file"))
}
