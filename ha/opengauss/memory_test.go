// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// freeMemory removes the shared memory that a real server leaves behind when it is killed. Hundreds
// of megabytes would otherwise stay allocated until another server starts on the same port. The
// segment key is derived from the port.
func (m *member) freeMemory() error {
	const (
		keysOfPort                    = 1000
		keyAt, idAt, attachedAt, most = 0, 1, 6, 7
	)
	text, err := os.ReadFile("/proc/sysvipc/shm")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var errs []error
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line)
		if len(f) < most || f[attachedAt] != "0" {
			continue
		}
		if key, err := strconv.Atoi(f[keyAt]); err == nil && key/keysOfPort == m.cfg.Port {
			errs = append(errs, exec.Command("ipcrm", "-m", f[idAt]).Run())
		}
	}
	return errors.Join(append(errs, err)...)
}
