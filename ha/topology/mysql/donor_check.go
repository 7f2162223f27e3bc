// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/topology"
)

// missingTablespaceQuery relies on InnoDB reporting the size 0 for a file that it cannot find.
const missingTablespaceQuery = `SELECT name FROM information_schema.innodb_tablespaces
WHERE file_size = 0 AND space_type IN ('Single', 'General') AND state = 'normal' ORDER BY space LIMIT 1`

// checkDonor returns an error if a server lacks the file of an InnoDB tablespace, as it does when a
// volume is not mounted. A rebuild deletes the member's data first, which may be the only other copy.
// MariaDB and MySQL 5.7 do not list the tablespaces that they could not open.
func (d *Driver) checkDonor(ctx context.Context, donor topology.Member) error {
	return d.use(ctx, donor.Address, func(s *session) error {
		if !s.mysqlSince(80017) {
			return nil
		}
		for previous := ""; ; { // a result counts only if it is repeated, because concurrent DDL also removes files
			missing, err := s.row(ctx, missingTablespaceQuery)
			if err != nil || missing["name"] == "" {
				return err
			}
			if missing["name"] == previous {
				return fmt.Errorf("%s lacks the file of the tablespace %q, and this member may have the only copy; mount the volume or restore the file on %[1]s",
					donor.Address, previous)
			}
			previous = missing["name"]
		}
	})
}
