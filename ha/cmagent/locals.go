// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Locals returns the dssserver and gaussdb instances of one host. Use it for clusters with
// ha.ArbitrationStorage, where the managers maintain the instance lists. The instance argument is
// the host's instance number, 0 to 63 (INST_ID, ss_instance_id).
func Locals(store dcs.Store, cluster string, instance int) ([]Local, error) {
	if instance < 0 || instance >= ha.MaxInstances {
		return nil, fmt.Errorf("cmagent: invalid instance number %d: want 0 to %d", instance, ha.MaxInstances-1)
	}
	dss, err := NewGroup(store, cluster, ResourceDSS)
	if err != nil {
		return nil, err
	}
	dms, err := NewGroup(store, cluster, ResourceDMS)
	if err != nil {
		return nil, err
	}
	return []Local{{Group: dss, ID: uint32(instance)}, {Group: dms, ID: uint32(instance) + DMSOffset}}, nil
}
