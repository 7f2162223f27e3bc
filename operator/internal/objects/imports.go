// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"slices"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// Import is a key of one of the user's Secrets that the members get as a file.
type Import struct{ Secret, Key, File string }

// ImportPrefix begins the name of each imported file.
const ImportPrefix = "import-"

// The imported files. Those of a repository begin with backupFiles or restoreFiles.
const (
	SourcePassword  = ImportPrefix + "source-password"
	sourceAuthority = ImportPrefix + "source-ca.crt"
	ldapPassword    = ImportPrefix + "ldap-password"
	ldapAuthority   = ImportPrefix + "ldap-ca.crt"
	backupFiles     = ImportPrefix + "backup-"
	restoreFiles    = ImportPrefix + "restore-"
)

// Imports returns the files that the spec needs from the user's Secrets, besides the roles' passwords and the certificate.
func Imports(c *api.Cluster) (list []Import) {
	if s := c.Spec.StandbyOf; s != nil {
		if !c.Status.Database.Promoted {
			list = append(list, Import{s.PasswordSecret, "password", SourcePassword})
		}
		list = append(list, Import{s.CASecret, podfs.Authority, sourceAuthority}) // the source becomes the partner
	}
	if p := c.Spec.Partner; p != nil && c.Status.Database.Created { // the partner is created from this cluster
		list = append(list, Import{p.CASecret, podfs.Authority, sourceAuthority})
	}
	if l := c.Spec.LDAP; l != nil {
		list = append(list, Import{l.PasswordSecret, "password", ldapPassword}, Import{l.CASecret, podfs.Authority, ldapAuthority})
	}
	list = slices.DeleteFunc(list, func(i Import) bool { return i.Secret == "" })
	return append(list, RepositoryImports(c, !c.Status.Database.Created)...)
}
