// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/verify"
)

// databaseConnector is an engine that opens sessions in any database of its server.
type databaseConnector interface {
	ConnectDatabase(ctx context.Context, database string) (*pgx.Conn, error)
}

// newDataChecker returns the agent that checks the data after a copy, a rewind, a restore or an upgrade.
func (m *Member) newDataChecker(store dcs.Store) *datacheck.Agent {
	c := m.Config()
	cfg := datacheck.Config{Cluster: c.Cluster, Member: c.Name, RunDir: c.runDir(), Store: store, Check: m.checkData, Logger: m.log.Logger}
	cfg.IndexesBlockCopies = c.Engine == OpenGauss
	cfg.Leaderless = func() bool {
		s := m.node.Status()
		return s.Primary == "" || s.State == ha.StateElecting // in quorum mode, a term lasts until an election succeeds
	}
	if engine, ok := m.engine.(databaseConnector); ok {
		cfg.Repeater = verify.Repeater{Connect: engine.ConnectDatabase}
	}
	if engine, ok := m.engine.(interface{ CheckReadable(context.Context) error }); ok {
		cfg.CheckFiles = engine.CheckReadable
	}
	return datacheck.New(cfg)
}

func (m *Member) lastPrimary() ha.MemberID { return m.node.Status().Latest.Holder }

// checkData implements [datacheck.Check].
func (m *Member) checkData(ctx context.Context, only []datacheck.Object) (datacheck.Report, error) {
	engine, ok := m.engine.(databaseConnector)
	if !ok {
		return datacheck.Report{}, errors.New("the engine cannot open a session")
	}
	if len(only) == 0 {
		if _, shared := m.engine.(*sharedEngine); shared && m.node.Status().Primary == m.Config().Name {
			m.log.Logger.Info("leaving the check of the shared storage to the standbys, because a server stops when it reads a damaged page")
			return datacheck.Report{}, nil
		}
		found, failure := verify.Quick(ctx, engine.ConnectDatabase)
		report, err := checkReport(found, failure)
		report.Sampled = found.Relations > 0 && (failure == nil || errors.Is(ctx.Err(), context.DeadlineExceeded))
		return report, err
	}
	tables := make([]verify.Table, len(only))
	for i, o := range only {
		tables[i] = verify.Table(o)
	}
	return checkReport(verify.Tables(ctx, engine.ConnectDatabase, tables))
}

// checkReport converts a report. A whole database that was not checked counts as an error.
func checkReport(found verify.Report, err error) (datacheck.Report, error) {
	var report datacheck.Report
	for _, f := range found.Findings {
		finding := f.Record(false)
		switch {
		case f.Damaged():
			report.Findings = append(report.Findings, finding)
		case f.Pending():
			report.Pending = append(report.Pending, finding)
		case f.Relation != "":
			report.Skipped = append(report.Skipped, finding)
		case err == nil:
			err = errors.New(finding.String())
		}
	}
	return report, err
}
