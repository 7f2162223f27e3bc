// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// parametersRecord is a file in the run directory. It lists the parameters that the engine has
// written, so that the next engine can remove those that are no longer configured.
const parametersRecord = "parameters"

// WrittenParameters returns the names in parametersRecord.
func (c *Files) WrittenParameters() ([]string, error) {
	text, err := os.ReadFile(c.Dir.RunPath(parametersRecord))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return strings.Fields(string(text)), nil
}

// RecordParameters replaces parametersRecord with the names of the parameters.
func (c *Files) RecordParameters(parameters map[string]string) error {
	return c.RecordNames(slices.Sorted(maps.Keys(parameters)))
}

// RecordNames replaces parametersRecord with the names, or removes it if there are none.
func (c *Files) RecordNames(names []string) error {
	if len(names) == 0 {
		return atomicfile.Remove(c.Dir.RunPath(parametersRecord))
	}
	if err := c.Dir.MakeDir(c.Dir.RunDir); err != nil {
		return err
	}
	text := strings.Join(names, "\n") + "\n"
	return c.Dir.Write(c.Dir.RunPath(parametersRecord), []byte(text))
}
