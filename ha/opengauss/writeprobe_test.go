// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import "path/filepath"

func (m *member) path(name string) string { return filepath.Join(m.cfg.DataDir, name) }
