// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Dialect says which settings a server accepts.
type Dialect struct {
	Release release.Release
	MayKnow bool // the server may know parameters that package conf does not list
}

// Knows reports whether the server supports a parameter, as far as can be determined.
func (d Dialect) Knows(name string) bool {
	in := conf.Known(name)
	return in.Has(d.Release) || (in == 0 && d.MayKnow)
}

// Judge returns the problems that would prevent a server from starting.
func (d Dialect) Judge(c *conf.Config) error {
	var errs []error
	for _, p := range conf.Lint(c, d.Release) {
		if p.Reason.IsFatal() && !(p.Reason == conf.ReasonUnknown && d.Knows(p.Name)) {
			errs = append(errs, errors.New(p.String()))
		}
	}
	return errors.Join(errs...)
}
