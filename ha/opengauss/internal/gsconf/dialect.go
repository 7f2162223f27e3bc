// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/startcheck"
)

// Dialect says which settings a server accepts.
type Dialect struct {
	Release  release.Release
	MayKnow  bool // the server may know parameters that package conf does not list
	Unlisted bool // Release is only the most similar release
	Lite     bool // the lite edition
}

// Knows reports whether the server supports a parameter, as far as can be determined.
func (d Dialect) Knows(name string) bool {
	in := conf.Known(name)
	return in.Has(d.Release) || (in == 0 && d.MayKnow)
}

// Accepts reports whether a parameter may be passed to the server. Patch releases get parameters from newer series, so
// a server that the tables do not describe has to decide itself.
func (d Dialect) Accepts(name string) bool {
	return d.Unlisted || d.Release != d.Release.Like() || d.Knows(name)
}

// CheckRedo rejects extreme RTO on a server that does not start with both that and hot_standby, which the engine
// requires (postmaster.cpp: CheckExtremeRtoGUCConflicts).
func (d Dialect) CheckRedo(settings map[string]string) error {
	const name = "recovery_parse_workers"
	if workers, _ := strconv.ParseInt(strings.TrimSpace(settings[name]), 0, 64); workers > 1 && (d.Lite || !d.Release.Can(release.ExtremeRTOReads)) {
		return fmt.Errorf("%s = %d: before 5.1 and in the lite edition, the server does not start with both extreme RTO and hot_standby, which the manager needs; set it to 1", name, workers)
	}
	return nil
}

// Doubts returns the reasons why, according to the tables, a server would not start with a configuration.
func (d Dialect) Doubts(c *conf.Config) (found []startcheck.Doubt) {
	for _, conflict := range (startcheck.Values{Settings: c.Effective()}).Conflicts() {
		found = append(found, conflict.Doubt())
	}
	for _, p := range conf.Lint(c, d.Release) {
		if p.Reason.IsFatal() && !(p.Reason == conf.ReasonUnknown && d.Accepts(p.Name)) {
			found = append(found, startcheck.Doubt{Name: strings.ToLower(p.Name), Err: errors.New(p.String())})
		}
	}
	return found
}
