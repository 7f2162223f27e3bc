// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// This file starts and stops the servers of a cluster on shared storage, through CM or directly.

// double returns the value for CM's parameter ss_double_cluster_mode.
func (m runMode) double() string {
	return map[runMode]string{runAlone: "0", runPrimary: "1", runStandby: "2"}[m]
}

// storage returns the run mode as dssserver spells it.
func (m runMode) storage() string {
	if m == runStandby {
		return string(runStandby)
	}
	return string(runPrimary)
}

// The following methods describe this file's operations in the printed plan.

func (s sharedStorage) stopCommands() string {
	if s.c.HasCM {
		return "cm_ctl stop -m f"
	}
	return "gs_ctl stop -m fast on all"
}

func (s sharedStorage) modeCommands(m runMode) string {
	var all []string
	if s.c.HasCM {
		all = append(all, "cm_ctl set --param --agent, and --server, -k "+doubleMode+"="+m.double())
	}
	if s.c.Storage == gssdr.Dorado {
		all = append(all, clusterMode+"="+m.storage()+" for all dssservers")
	}
	return strings.Join(append(all, "note "+string(m)), "; ")
}

func (s sharedStorage) startCommands(m runMode) string {
	if s.c.HasCM {
		return "cm_ctl start"
	}
	return "dssserver and gaussdb -z " + string(m) + " on all"
}

func (s sharedStorage) restartCommands(m runMode) string {
	return s.stopCommands() + "; " + s.modeCommands(m) + "; " + s.startCommands(m)
}

// stop stops all databases. The primary is stopped last, because otherwise another server would
// start to take over and the WAL would not end with a checkpoint.
func (s sharedStorage) stop(ctx context.Context, how string) error {
	if err := s.recordLeader(ctx); err != nil {
		return err
	}
	if err := s.stopIfManaged(ctx, how); err != nil {
		return err
	}
	last, err := s.first(ctx)
	if err != nil {
		return err
	}
	before := ""
	if how == stopFast && len(s.c.Nodes) > 1 {
		before, _ = s.queryValue(ctx, last, lastReform) // empty if the server does not respond
	}
	err = s.onEach(ctx, func(ctx context.Context, n *Node) error {
		if n == last {
			return nil
		}
		return s.stopServer(ctx, n, how)
	})
	if err != nil {
		return err
	}
	if before != "" {
		s.awaitReform(ctx, last, before)
	}
	return s.stopServer(ctx, last, how)
}

// lastReform queries the end time of the last successful reform. A reform is the process in which
// the servers agree on the cluster's membership.
const lastReform = "select 'gk', max(reform_end_time) from query_node_reform_info() where is_reform_success;"

// awaitReform waits until a server knows that it is the only remaining member, because a server
// stopped during a reform exits uncleanly. If the reform does not happen, the server is stopped
// anyway after a while.
func (s sharedStorage) awaitReform(ctx context.Context, n *Node, before string) {
	const polls = 20
	tick := time.NewTicker(s.poll())
	defer tick.Stop()
	for range polls {
		if now, err := s.queryValue(ctx, n, lastReform); err == nil && now != "" && now != before {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// stopAs stops all servers immediately and sets their next run mode.
func (s sharedStorage) stopAs(ctx context.Context, m runMode) error {
	if err := s.stopIfManaged(ctx, stopImmediate); err != nil {
		return err
	}
	if err := s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.stopServer(ctx, n, stopImmediate) }); err != nil {
		return err
	}
	return s.setMode(ctx, m)
}

func (s sharedStorage) stopServer(ctx context.Context, n *Node, how string) error {
	down, err := s.isDown(ctx, n)
	if err != nil || down {
		return err
	}
	limit := toolTimeout
	if how == stopFast { // before exiting, a primary may preallocate WAL files: 10 GB by default
		limit = max(limit, s.timeout())
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := s.run(ctx, n, nil, "gs_ctl", "stop", "-D", n.Dir, "-m", how, "-t", strconv.Itoa(int(limit.Seconds())))
	if err != nil || r.Exit == 0 {
		return err
	}
	if down, err := s.isDown(ctx, n); err != nil || down { // gs_ctl failed, but the server may have exited uncleanly
		return err
	}
	return exitError(n, "gs_ctl", r)
}

func (s sharedStorage) stopIfManaged(ctx context.Context, how string) error {
	if !s.c.HasCM {
		return nil
	}
	up, err := s.isManaged(ctx)
	if err != nil {
		return err
	}
	return s.stopCM(ctx, how, up)
}

// setMode sets the cluster's run mode for its next start. A running CM and running dssservers are
// updated immediately.
func (s sharedStorage) setMode(ctx context.Context, m runMode) error {
	if s.c.HasCM {
		up, err := s.isManaged(ctx)
		if err != nil {
			return err
		}
		if err := s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.setCMMode(ctx, n, m, up) }); err != nil {
			return err
		}
	}
	if s.c.Storage == gssdr.Dorado {
		err := s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.setStorageMode(ctx, n, m) })
		if err != nil {
			return err
		}
	}
	return s.updateRecord(ctx, func(r *record) error { r.Mode = string(m); return nil })
}

// setStorageMode tells a node's dssserver whether the WAL belongs to another cluster, in which case
// dssserver neither locks nor writes it.
func (s sharedStorage) setStorageMode(ctx context.Context, n *Node, m runMode) error {
	up, err := s.storageStatus(ctx, n)
	if err != nil {
		return err
	}
	if up != nil {
		if _, err := s.must(ctx, n, nil, "dsscmd", "setcfg", "-n", clusterMode, "-v", m.storage(), "-U", s.socket(n)); err != nil {
			return err
		}
	}
	file := dss.InstPath(s.value(n, "DSS_HOME"))
	return s.edit(ctx, n, file, func(text string) (string, error) {
		inst := dss.ParseInst(file, text)
		if set, ok := inst.Get(clusterMode); ok && set.Value == m.storage() {
			return text, nil
		}
		err := inst.Set(clusterMode, m.storage())
		return inst.String(), err
	})
}

// hasMode checks that setMode has taken effect.
func (s sharedStorage) hasMode(m runMode) plan.Check {
	return check("the run mode for the next start is "+string(m), func(ctx context.Context) (string, error) {
		if r, err := s.load(ctx); err != nil || r.Mode != string(m) {
			return "the run mode is not recorded", err
		}
		return s.isMode(ctx, m)
	})
}

// isMode checks the run mode in the configuration files, and names the files in which it is wrong.
func (s sharedStorage) isMode(ctx context.Context, m runMode) (string, error) {
	if s.c.HasCM {
		why, err := s.every(ctx, func(ctx context.Context, n *Node) (string, error) { return s.hasCMMode(ctx, n, m) })
		if err != nil || why != "" {
			return why, err
		}
	}
	if s.c.Storage != gssdr.Dorado {
		return "", nil
	}
	other := make(chan string, len(s.c.Nodes))
	err := s.onEach(ctx, func(ctx context.Context, n *Node) error {
		file := dss.InstPath(s.value(n, "DSS_HOME"))
		text, _, err := s.read(ctx, n, file)
		if err != nil {
			return err
		}
		if set, ok := dss.ParseInst(file, string(text)).Get(clusterMode); ok && set.Value != m.storage() || !ok && m == runStandby {
			other <- n.Name + ": " + file + " has a different value"
		}
		return nil
	})
	close(other)
	return <-other, err
}

// start starts all servers that are not running.
func (s sharedStorage) start(ctx context.Context, m runMode) error {
	if s.c.HasCM {
		if err := s.sequentially(ctx, s.endMaintenance); err != nil { // CM would mistake a running dssserver for the one that CM starts
			return err
		}
		return s.startManaged(ctx, m)
	}
	if err := s.sequentially(ctx, s.startStorage); err != nil {
		return err
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		down, err := s.isDown(ctx, n)
		if err != nil || !down {
			return err
		}
		return s.runDetached(ctx, n, "gaussdb", "gaussdb", "-D", n.Dir, "-z", string(m))
	})
}

func (s sharedStorage) runDetached(ctx context.Context, n *Node, log string, args ...string) error {
	_, err := s.shell(ctx, n, nil, scripts.StartDetached, append([]string{path.Join(s.files(n), log+".log")}, args...)...)
	return err
}

// stopTries is how many times a cluster is restarted to get a clean shutdown. A shutdown by CM can
// be unclean for two reasons: CM kills a primary that has not exited after a minute, and CM stops
// all servers at the same time, so another server can start to take over.
const stopTries = 3

// cleanWALEnd is like walEnd, for a primary cluster. If the shutdown was not clean, it starts and
// stops the cluster and tries again.
func (s sharedStorage) cleanWALEnd(ctx context.Context) (end wal.LSN, err error) {
	for try := 1; ; try++ {
		if end, err = s.walEnd(ctx); !errors.Is(err, errUncleanShutdown) || try == stopTries {
			return end, err
		}
		if err := s.restartAs(ctx, runPrimary); err != nil {
			return 0, err
		}
		if err := s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) }); err != nil {
			return 0, err
		}
		if err := s.stop(ctx, stopFast); err != nil {
			return 0, err
		}
	}
}

// walEnd returns the start of the last WAL record, which is the shutdown checkpoint. Every
// acknowledged commit precedes it.
func (s sharedStorage) walEnd(ctx context.Context) (wal.LSN, error) {
	n, err := s.first(ctx)
	if err != nil {
		return 0, err
	}
	text, err := s.configuration(ctx, n)
	if err != nil {
		return 0, err
	}
	group := settingIn(text, "ss_dss_data_vg_name")
	if group == nil {
		return 0, fmt.Errorf("%s: %s does not set ss_dss_data_vg_name", n.Name, confFile)
	}
	if err := s.maintainStorage(ctx, n); err != nil {
		return 0, err
	}
	output, err := s.must(ctx, n, nil, "env", "LC_ALL=C", "pg_controldata", "--enable-dss", "--socketpath="+s.socket(n), *group)
	if err != nil {
		return 0, err
	}
	if err := s.endMaintenance(ctx, n); err != nil {
		return 0, err
	}
	end, err := checkpointIn(output)
	if err != nil {
		return 0, fmt.Errorf("%s: pg_controldata: %w", n.Name, err)
	}
	return end, nil
}

// checkpointIn parses the output of pg_controldata. Earlier releases print one section per
// instance, and the section with the newest checkpoint is the primary's.
func checkpointIn(text string) (end wal.LSN, err error) {
	state, last := "", ""
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		switch strings.TrimSpace(name) {
		case "Database cluster state":
			state = value
		case "Latest checkpoint location":
			at, err := wal.ParseLSN(value)
			if err != nil {
				return 0, err
			}
			if at > end {
				end, last = at, state
			}
		}
	}
	if end == 0 {
		return 0, errors.New("the output has no latest checkpoint location")
	}
	if last != "shut down" {
		return 0, fmt.Errorf("%w (%s)", errUncleanShutdown, last)
	}
	return end, nil
}
