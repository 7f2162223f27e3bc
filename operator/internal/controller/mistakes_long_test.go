// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package controller_test

const bucket = "location: 's3://bucket', s3: {secretName: all, endpoint: 'https://s3.test'}"

// sections returns valid values for the section around a field, by the prefix of its path.
func sections() map[string]string {
	return map[string]string{
		"roles.": "roles: [{name: r}]", "databases.": "databases: [{name: d}]", "backup.": "backup: {claimName: b}",
		"backupRepository.": "backupRepository: {retention: 2w, " + bucket + "}", "restore.": "restore: {repository: {" + bucket + "}}",
		"ldap.":      "ldap: {role: r, url: 'ldaps://ldap.test', baseDN: dc=a, bindDN: cn=a, passwordSecret: all}",
		"partner.":   "partner: {cluster: south, addresses: ['south.test:5432'], caSecret: orders-app}",
		"pooler.":    "pooler: {image: pgbouncer}",
		"standbyOf.": "standbyOf: {addresses: ['north.test:5432'], passwordSecret: all, caSecret: orders-app}",
	}
}
