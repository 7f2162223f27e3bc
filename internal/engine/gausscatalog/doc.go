// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gausscatalog upgrades the system catalogs of openGauss with a release's own scripts. It also
// defines the requests that package ha/upgrade sends to an engine.
//
// The sequence is that of the grey upgrade of gs_upgradectl:
//
//  1. The old programs run the scripts that the new ones need in order to start.
//  2. The servers restart with the new programs, and "gaussdb -u" keeps the old storage formats.
//  3. The new programs run the remaining scripts.
//  4. The commit sets upgrade_mode to 0, which gives new sessions the new formats (guc-file.l).
//     For a newer series, the servers first restart with the new version.
//
// Until the commit, rollback scripts undo steps 3 and 1. See docs/opengauss/upgrade.md.
package gausscatalog
