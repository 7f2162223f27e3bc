// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Release is what an installation imitates.
type Release struct {
	Product, Version string
	Catalog          int64
}

// ReleaseOf reads the file "simulated" of a program's installation. The file has the fields of a [Release], or is empty.
func ReleaseOf(program string) (Release, error) {
	r := Release{"openGauss", "7.0.0-RC2", 93060}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(program), "..", "simulated"))
	if len(text) > 0 {
		_, err = fmt.Sscan(string(text), &r.Product, &r.Version, &r.Catalog)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, fmt.Errorf("cannot read the simulated release: %w", err)
	}
	return r, nil
}

// Banner is the output of --version after the program's name.
func (r Release) Banner() string {
	return fmt.Sprintf("(%s %s build 7e1fc94a) compiled at 2026-11-21 10:45:26 commit 299 last mr 8179 release", r.Product, r.Version)
}

// Parameters returns the release whose parameters the server has. An unlisted release has the newest ones.
func (r Release) Parameters() release.Release {
	if listed, err := release.Parse(r.Version); err == nil {
		return listed
	}
	return release.Latest()
}

// checkCombinations runs at a start, but not for "gaussdb -C".
func (c *config) checkCombinations() error {
	limited := c.release.Version < "5.1" || strings.HasSuffix(c.release.Product, "-lite")
	if limited && c.int("recovery_parse_workers") > 1 && c.text("hot_standby") == "on" {
		return errors.New("extreme rto could not support hot standby")
	}
	return nil
}
