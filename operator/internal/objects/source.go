// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"errors"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// addSource configures a standby cluster. Its members keep standbyOf until the promotion, whatever the spec says,
// and no longer: that key decides whether they accept writes after the store's records are lost.
func addSource(cfg *member.Config, c *api.Cluster, previous *ha.Source, files map[string][]byte) {
	s, database := c.Spec.StandbyOf, c.Status.Database
	switch {
	case s != nil && (database.Standby || !database.Created):
		cfg.StandbyOf = &ha.Source{Cluster: s.Cluster, Addresses: s.Addresses}
	case !database.Created:
		delete(files, podfs.SourceAuthorities)
		return
	case database.Standby:
		cfg.StandbyOf = previous
	}
	if cfg.StandbyOf != nil {
		cfg.Setup.InitOptions, cfg.Setup.Program = nil, member.Program{}
	}
	switch {
	case files[sourceAuthority] != nil:
		files[podfs.SourceAuthorities] = slices.Concat(files[podfs.Authority], []byte("\n"), files[sourceAuthority])
	case files[podfs.SourceAuthorities] == nil:
		return
	case !database.Standby:
		files[podfs.SourceAuthorities] = files[podfs.Authority]
	}
	// These stay after the promotion, because a change would restart all managers just then.
	cfg.Replication.Params["sslrootcert"] = file(podfs.SourceAuthorities).File
	cfg.Server.AfterCopy.Run = []string{podfs.Helper, "import"}
}

// checkPromotion keeps an old manifest from copying a former source and promoting its outdated data.
func checkPromotion(c *api.Cluster) error {
	if s := c.Spec.StandbyOf; s != nil && s.Promote != nil && !c.Status.Database.Created {
		return errors.New("standbyOf.promote cannot be set before the cluster has a database; remove it, or replace standbyOf with restore")
	}
	return nil
}
