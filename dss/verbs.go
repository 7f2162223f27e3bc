// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// verbs lists the dsscmd subcommands that were added after the first DSS release. Unlisted
// subcommands are run without a release check. They exist in every release, except for "switch",
// which no known release has.
var verbs = map[string]release.Capability{
	"getstatus":          release.DSSStatus,
	"clean_vglock":       release.DSSStatus,
	"ts":                 release.DSSCallStats,
	"en_grab_lock":       release.DSSGrabLock,
	"dis_grab_lock":      release.DSSGrabLock,
	"query_latch_remain": release.DSSLatches,
}

// checkVerb returns an error if release r does not support the subcommand. The error names the
// first release that does.
func checkVerb(verb string, r release.Release) error {
	needs, known := verbs[verb]
	if !known || r == release.Unknown || r.Can(needs) {
		return nil
	}
	reason := fmt.Errorf("dsscmd in %s does not have this command: %w", r, errors.ErrUnsupported)
	for first := range needs.Releases().All() {
		reason = fmt.Errorf("dsscmd in %s does not have this command, which was added in %s: %w", r, first, errors.ErrUnsupported)
		break
	}
	return &CommandError{Verb: verb, ExitCode: -1, Err: reason}
}

// lacksVerb reports whether dsscmd reported an unknown command.
func (e *CommandError) lacksVerb() bool {
	return strings.Contains(e.Line, "command("+e.Verb+") not found")
}
