// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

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
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// checkInstance compares the instance number with the configuration of the two servers. The host is
// registered, listed and fenced by that number, so a mismatch would affect the wrong host. A
// database that has not been created yet has no file to check.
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
	file := filepath.Join(cfg.Config.DataDir, gsdata.ConfFile)
	if hasLostContent(file) {
		return nil // Observe restores it
	}
	c, err := conf.Load(file)
	if c == nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	value := "0" // the parameter's default
	if s, ok := c.Get(dms.ParamInstanceID); ok {
		value = s.Value
	}
	if value != strconv.Itoa(cfg.Instance) {
		return fmt.Errorf("opengauss: Instance %d: %s has %s %s", cfg.Instance, file, dms.ParamInstanceID, value)
	}
	return nil
}
