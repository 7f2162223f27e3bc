// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/dcf"
)

// groupParameters are the parameters without which a new node of a DCF group cannot start.
func groupParameters() []string { return []string{dcf.ParamNodeID, dcf.ParamConfig, dcf.ParamDataPath} }

// ownParameters returns a copy of the parameters without the enable_dcf that [dcf.Mesh] generates. The engine writes that
// line itself, and without the comment that it gives to Parameters: gs_ctl build would otherwise not recognize the value,
// and create a node that never starts (pg_build.cpp: GetPaxosValue).
func (c Config) ownParameters(parameters map[string]string) map[string]string {
	parameters = maps.Clone(parameters)
	if c.DCF && parameters[dcf.ParamEnable] == "on" {
		delete(parameters, dcf.ParamEnable)
	}
	return parameters
}

// describesGroup reports whether Parameters, rather than an existing postgresql.conf, describe the DCF node.
func (c Config) describesGroup() bool {
	return c.DCF && slices.ContainsFunc(groupParameters(), func(name string) bool { return c.Parameters[name] != "" })
}

// createsGroupNode reports whether the DCF node will get all its settings from Parameters.
func (c Config) createsGroupNode() bool {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(c.DataDir, name))
		return !errors.Is(err, fs.ErrNotExist)
	}
	mayGetAFile := c.Restore.Run != nil || c.FirstCopy != nil || c.AfterCopy != nil
	return c.DCF && !exists("PG_VERSION") && !exists("postgresql.conf") && !mayGetAFile
}

// groupFaults returns the mistakes in Parameters with which the server starts, but its DCF node does not, or
// never gets a leader. The server then logs "Failed to Init DCF" and tries again, without end.
func (c Config) groupFaults() (faults []error) {
	for _, name := range groupParameters() {
		if c.Parameters[name] == "" {
			faults = append(faults, fmt.Errorf("%s is required with DCF; dcf.Mesh generates the settings of each node", name))
		}
	}
	if faults != nil {
		return faults
	}
	settings := dcf.Settings{}
	maps.Copy(settings, c.Parameters)
	settings[dcf.ParamEnable] = "on"
	nodes, err := settings.Config()
	if err != nil {
		return []error{fmt.Errorf("%s: %w", dcf.ParamConfig, err)}
	}
	if len(nodes.Nodes) == 1 {
		faults = append(faults, errors.New(single))
	}
	fatal := []dcf.Reason{dcf.ReasonNoNodes, dcf.ReasonDuplicateNode, dcf.ReasonTwoLeaders, dcf.ReasonAddressClash, dcf.ReasonTooManyNodes,
		dcf.ReasonNobodyElectable, dcf.ReasonSelfNotListed, dcf.ReasonUnknownGroup}
	for _, p := range settings.Check() {
		if slices.Contains(fatal, p.Reason) {
			faults = append(faults, p)
		}
	}
	id, _ := settings.NodeID() // validateParameters reports an invalid number
	if own, ok := nodes.Node(id); ok && own.Addr.Addr().String() == c.Host && slices.Contains([]int{c.Port, c.Port + 1}, int(own.Addr.Port())) {
		faults = append(faults, fmt.Errorf("%s gives node %d the port %d, on which the server itself listens", dcf.ParamConfig, id, own.Addr.Port()))
	}
	return faults
}
