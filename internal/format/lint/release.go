// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// checkRedo reports extreme RTO on a release that does not start with both that and hot_standby.
func (l *Linter) checkRedo(s *server) {
	const workers = "recovery_parse_workers"
	value := func(name string) conf.Value {
		p, _ := conf.ParamByName(name)
		v, _ := p.Parse(cmp.Or(s.settings[name], p.Default)) // an invalid value has its own finding
		return v
	}
	if !l.release.Can(release.ExtremeRTOReads) && value(workers).Int() > 1 && value("hot_standby").Bool() {
		l.addOnce(l.setting(s, workers).saying(fmt.Sprintf("release %s does not support extreme RTO with hot_standby", l.release),
			advice{noStart, "set " + workers + " = 1"}))
	}
}
