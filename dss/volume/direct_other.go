// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package volume

import "errors"

// openDirect is implemented only on Linux, the only system on which DSS servers run.
func openDirect(string) (*directFile, error) { return nil, errors.ErrUnsupported }
