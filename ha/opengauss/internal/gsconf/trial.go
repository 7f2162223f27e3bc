// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// WithTrialCopy calls try with a temporary directory in which f is the postgresql.conf. The copy has
// the same line numbers and includes the same files, but does not point to the member's data.
func (c *Files) WithTrialCopy(f *conf.File, try func(dir string) error) (err error) {
	lines := slices.Collect(strings.Lines(f.String()))
	for s := range f.Settings() {
		if is, _ := s.IsInclude(); is && !filepath.IsAbs(s.Value) {
			path, err := conf.Quote(c.Dir.Path(s.Value))
			if err != nil {
				return err
			}
			lines[s.Line-1] = s.Name + " " + path + "\n"
		} else if IsOwnPlace(strings.ToLower(s.Name)) {
			lines[s.Line-1] = "\n"
		}
	}
	dir, err := engine.ScratchDir(c.Dir.RunDir, "gausskit-trial")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := c.Dir.Write(filepath.Join(dir, gsdata.ConfFile), []byte(strings.Join(lines, ""))); err != nil {
		return err
	}
	if c.Dir.Owner.Set {
		if err := os.Chown(dir, c.Dir.Owner.UID, c.Dir.Owner.GID); err != nil {
			return err
		}
	}
	return try(dir)
}
