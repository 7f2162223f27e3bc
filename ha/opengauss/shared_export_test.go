// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss

import (
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
)

// ReadSimulated makes the engine read a simulated volume, which is not in DSS format.
func (e *SharedEngine) ReadSimulated(name string) {
	e.stored = func() (storedControl, error) {
		v, err := disk.Read(name)
		return storedControl{
			systemID: v.Control.SystemID, state: ControlState(v.Control.State), follows: v.StandbyCluster, together: len(v.Stable),
			last: LogRecord{End: ha.LSN(v.Control.End), Term: ha.Term(v.Control.Term)},
		}, err
	}
}

// SetRunMode configures both servers to start as part of a primary cluster or a standby cluster.
func (e *SharedEngine) SetRunMode(following bool) (string, error) {
	mode, err := e.setRunMode(following)
	return string(mode), err
}
