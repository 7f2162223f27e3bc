// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// slowFacts holds the server properties that change rarely and are expensive to read.
type slowFacts struct {
	read, started   time.Time
	noProcess       bool // the account sees only its own sessions
	noBinlogMonitor bool
	writableAtStart bool
	readOnlyAtStart bool
	privileges      []string          // the account's global privileges; nil if unknown
	events          []string          // the enabled events that the account may see
	purged          *topology.GTIDSet // MariaDB only; nil if unknown
}

const (
	slowFactsTTL = 5 * time.Second
	// binlogTimeout bounds reading MariaDB's binary log, which hangs while commits are blocked.
	binlogTimeout = 500 * time.Millisecond
)

// slowFacts returns the cached facts, and reads them again if they are old.
func (d *Driver) slowFacts(ctx context.Context, s *session, r *reading) (slowFacts, error) {
	var f slowFacts
	d.withServer(s.address, func(srv *server) { f = srv.facts })
	if !f.started.Equal(s.started) {
		f = slowFacts{started: s.started}
	}
	if time.Since(f.read) > slowFactsTTL {
		err := checkProcess(ctx, s)
		f.noProcess = isDenied(err)
		if err != nil && !f.noProcess {
			return f, err
		}
		if err := f.readStartup(ctx, s); err != nil {
			return f, err
		}
		if err := f.readPrivileges(ctx, s); err != nil {
			return f, err
		}
		if err := f.readEvents(ctx, s, r); err != nil {
			return f, err
		}
		// While commits are blocked, each attempt would leave a hung thread on the server.
		if r.mariaDB && r.variables.on("log_bin") && r.sync().LongestWait < 2*time.Second {
			d.readPurged(ctx, s.address, r, &f)
		}
		f.read = time.Now()
		d.withServer(s.address, func(srv *server) { srv.facts = f })
	}
	if f.noProcess {
		r.missing = append(r.missing, "PROCESS ON *.*")
	}
	if f.noBinlogMonitor {
		r.missing = append(r.missing, "BINLOG MONITOR ON *.*")
	}
	return f, nil
}

// checkProcess returns an error if the account lacks the PROCESS privilege. An explicit check is
// needed because the server would otherwise silently return an incomplete process list.
func checkProcess(ctx context.Context, s *session) error {
	_, err := s.query(ctx, "SHOW ENGINE MyISAM STATUS")
	return err
}

// readStartup determines whether the server is configured to start in read-write mode. After SET
// GLOBAL, the server no longer reports the startup value, so the previous result is kept.
func (f *slowFacts) readStartup(ctx context.Context, s *session) error {
	if !s.mariaDB && !s.mysqlSince(80000) {
		return nil
	}
	r, err := s.row(ctx, s.pick(
		"SELECT variable_source AS origin, @@global.read_only AS value, (SELECT COUNT(*) FROM performance_schema.persisted_variables "+
			"WHERE variable_name IN ('read_only', 'super_read_only') AND variable_value = 'ON') AS persisted "+
			"FROM performance_schema.variables_info WHERE variable_name = 'read_only'",
		"SELECT global_value_origin AS origin, global_value AS value FROM information_schema.system_variables WHERE variable_name = 'READ_ONLY'"))
	switch {
	case s.broken:
		return err
	case r.on("persisted"):
		f.writableAtStart, f.readOnlyAtStart = false, true
	case r != nil && r["origin"] != "DYNAMIC" && r["origin"] != "SQL":
		f.writableAtStart, f.readOnlyAtStart = !r.on("value"), r.on("value")
	case !s.mariaDB: // a persisted value may have been removed
		f.readOnlyAtStart = false
	}
	return nil
}

// readPurged finds the start of MariaDB's oldest binary log, which no server variable reports. If
// that fails, the previous value stays.
func (d *Driver) readPurged(ctx context.Context, address string, r *reading, f *slowFacts) {
	ctx, cancel := context.WithTimeout(ctx, binlogTimeout)
	defer cancel()
	err := d.use(ctx, address, func(s *session) error {
		files, err := s.query(ctx, "SHOW BINARY LOGS")
		if err != nil {
			return err
		}
		// If the server has logged nothing, all of its data came from a backup.
		start := r.gtids["replicated"]
		for _, file := range files {
			events, err := s.query(ctx, "SHOW BINLOG EVENTS IN "+quote(file["log_name"])+" LIMIT 6")
			if err != nil {
				return err
			}
			if text, found := logStart(events); found {
				start = text
				break
			}
		}
		set, err := topology.ParseGTIDSet(start)
		if err == nil {
			f.purged = new(set.Floor())
		}
		return err
	})
	f.noBinlogMonitor = isDenied(err)
}

// logStart returns the position before the first transaction of a binary log.
func logStart(events []row) (position string, found bool) {
	for _, e := range events {
		switch e["event_type"] {
		case "Gtid_list":
			if list := strings.Trim(e["info"], "[]"); list != "" {
				return list, true
			}
		case "Gtid": // "BEGIN GTID 0-1-4 cid=7"
			words := strings.Fields(e["info"])
			i := slices.Index(words, "GTID")
			if i < 0 || i+1 == len(words) {
				return "", false
			}
			gtid := words[i+1]
			last := strings.LastIndex(gtid, "-") + 1
			sequence, err := strconv.ParseUint(gtid[last:], 10, 64)
			return gtid[:last] + strconv.FormatUint(max(sequence, 1)-1, 10), err == nil
		}
	}
	return "", false
}
