// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// checkInstance compares the number of the instance with what its two servers
// read. By it the host is registered, listed and fenced: with another one the
// wrong host would be. A database that is not made yet has no file.
func (cfg SharedConfig) checkInstance() error {
	inst, err := dss.OpenInst(dss.InstPath(cfg.DSS.Home))
	if err != nil {
		return fmt.Errorf("opengauss: dssserver configuration: %w", err)
	}
	id, err := inst.InstanceID()
	if err != nil {
		return fmt.Errorf("opengauss: dssserver configuration: %w", err)
	}
	if id != cfg.Instance {
		return fmt.Errorf("opengauss: Instance %d: %s has INST_ID %d", cfg.Instance, inst.Name(), id)
	}
	file := filepath.Join(cfg.Config.DataDir, confFile)
	c, err := conf.Load(file)
	if c == nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	value := "0" // its default
	if s, ok := c.Get(dms.ParamInstanceID); ok {
		value = s.Value
	}
	if value != strconv.Itoa(cfg.Instance) {
		return fmt.Errorf("opengauss: Instance %d: %s has %s %s", cfg.Instance, file, dms.ParamInstanceID, value)
	}
	return nil
}
