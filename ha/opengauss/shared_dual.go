// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/replconn"
)

// This file handles two clusters on separate storage, where the second receives the first's WAL;
// see docs/operate/second-site.md. A command-line flag tells each server whether it belongs to the primary
// or the standby cluster. The first server to start writes that role to the storage, where it
// applies to all servers (postmaster.cpp: SSDisasterRefreshMode). cross_cluster_replconninfoN names
// the source of the WAL.

// runMode is the cluster role that a server is started with.
type runMode string

const (
	runAlone   runMode = "" // there is no other cluster, so the server would ignore the flag
	runPrimary runMode = "cluster_primary"
	runStandby runMode = "cluster_standby"
)

// dualMode is how the WAL of one cluster reaches the other.
type dualMode string

const (
	dualNone   dualMode = "single"
	dualStream dualMode = "stream" // over a connection
	dualArray  dualMode = "dorado" // the storage array replicates the WAL volume group
)

// dualMode reads the mode from postgresql.conf.
func (e *SharedEngine) dualMode() (dualMode, error) {
	c, err := e.db.conf.Load()
	if c == nil {
		return dualNone, err
	}
	set := c.Effective()
	if mode, ok := set[dms.ParamDisasterMode]; ok {
		return dualMode(strings.ToLower(mode)), nil
	}
	// Releases before 7.0 have a separate parameter for each mode.
	for name, mode := range map[string]dualMode{"ss_enable_dorado": dualArray, "ss_stream_cluster": dualStream} {
		if v, err := set.Value(name); err == nil && v.Bool() {
			return mode, nil
		}
	}
	return dualNone, nil
}

// dualParameters returns the parameters with which the server replicates with Config.OtherCluster. The mode needs a restart.
func (e *SharedEngine) dualParameters() (map[string]string, error) {
	others := e.db.managed.otherCluster()
	if len(others) == 0 {
		return nil, nil
	}
	values := map[string]string{}
	local, err := e.db.cfg.self().endpoint()
	if err != nil {
		return nil, err
	}
	for i, p := range others {
		remote, err := p.endpoint()
		if err != nil {
			return nil, err
		}
		channel := replconn.Channel{
			Local:  replconn.Endpoint{Host: local.Host, Port: local.Port},
			Remote: replconn.Endpoint{Host: remote.Host, Port: remote.Port},
		}
		values[crossPrefix+strconv.Itoa(i+1)] = channel.String()
	}
	if mode, _ := e.dualMode(); mode == dualArray { // every observation reports an unreadable file
		return values, nil
	}
	values["synchronous_standby_names"] = "" // otherwise, commits would wait for the other cluster (syncrep.cpp: SyncRepWaitForLSN)
	switch programs := e.db.programs.current(); {
	case programs.Knows(dms.ParamDisasterMode):
		values[dms.ParamDisasterMode] = string(dualStream)
	case programs.Knows("ss_stream_cluster"):
		values["ss_stream_cluster"] = "on"
	default:
		return nil, fmt.Errorf("release %s cannot stream WAL between clusters on shared storage", programs.Release)
	}
	return values, nil
}

// StartFollowing is like Start, but starts the servers as members of a standby cluster.
func (e *SharedEngine) StartFollowing(ctx context.Context) error {
	return e.db.do(ctx, "start", func(ctx context.Context) error { return e.start(ctx, true) })
}

// FindSource implements ha.SourceFinder, as [Engine.FindSource] does.
func (e *SharedEngine) FindSource(ctx context.Context, addresses []string) ([]ha.Peer, error) {
	return e.db.FindSource(ctx, addresses)
}

// setRunMode configures both servers to start as members of a primary cluster or of a standby
// cluster.
func (e *SharedEngine) setRunMode(following bool) (runMode, error) {
	dual, err := e.dualMode()
	if err != nil {
		return "", err
	}
	mode := runPrimary
	switch {
	case dual == dualNone && following:
		return "", fmt.Errorf("%s does not set %s: the server would start as a member of a primary cluster", e.db.conf.Path(), dms.ParamDisasterMode)
	case dual == dualNone:
		mode = runAlone
	case following:
		mode = runStandby
	}
	return mode, e.tellDSS(following && dual == dualArray)
}

// followsFile is a marker file in the run directory. It records that this engine configured
// dssserver for a standby cluster. If another tool did so instead, the engine refuses to start the
// server in primary-cluster mode.
const followsFile = "follows"

// tellDSS tells dssserver whether a storage array replicates the WAL from another cluster, in which
// case dssserver does not write to the WAL.
func (e *SharedEngine) tellDSS(copied bool) error {
	const name = "CLUSTER_RUN_MODE" // cluster_primary by default
	file := dss.InstPath(e.cfg.DSS.Home)
	inst, err := dss.OpenInst(file)
	if err != nil {
		return fmt.Errorf("dssserver configuration: %w", err)
	}
	mark := e.db.dir.RunPath(followsFile)
	ours, err := engine.Exists(mark)
	if err != nil {
		return err
	}
	mode := runPrimary
	if copied {
		mode = runStandby
		if err := e.markFollowing(mark, ours); err != nil {
			return err
		}
	}
	if s, _ := inst.Get(name); strings.EqualFold(s.Value, string(runStandby)) != copied {
		if !copied && !ours {
			return fmt.Errorf("%s has %s %s, which was not set by a manager: another tool configured this storage to follow another cluster. To let the managers take over, set Config.Source. If the storage does not follow another cluster, set %s", file, name, s.Value, runPrimary)
		}
		err := atomicfile.Edit(file, func(text string) (string, error) {
			inst := dss.ParseInst(file, text)
			err := inst.Set(name, string(mode))
			return inst.String(), err
		})
		if err != nil {
			return err
		}
	}
	if copied || !ours {
		return nil
	}
	return atomicfile.Remove(mark)
}

func (e *SharedEngine) markFollowing(mark string, there bool) error {
	if there {
		return nil
	}
	if err := e.db.dir.MakeDir(e.db.cfg.RunDir); err != nil {
		return err
	}
	return atomicfile.Write(mark, nil, 0o600, atomicfile.Owner{})
}
