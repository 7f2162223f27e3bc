// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss

import "errors"

// OfStandbyClusterWithoutLog makes the storage report that its database belongs to a standby
// cluster and that the end of its WAL cannot be read.
func (e *SharedEngine) OfStandbyClusterWithoutLog() {
	e.stored = func() (storedControl, error) {
		return storedControl{systemID: 7, follows: true, together: 2}, errors.New("the end of the log is not known")
	}
}
