// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// Start implements [topology.Lifecycle]. The server's output goes to gausskit-start.log in its data
// directory.
func (d *Driver) Start(ctx context.Context, m topology.Member) error {
	script := "start"
	if m.Role != topology.Primary {
		script = `running || [ -f "$data/standby.signal" ] || fail "standby.signal is missing, so the server would start as a primary"; start`
	}
	_, err := d.run(ctx, m, script, "")
	return pgsql.Failed(err, "start", m)
}

// Stop implements [topology.Lifecycle]. If a fast shutdown takes over a minute, Stop switches to an
// immediate shutdown.
func (d *Driver) Stop(ctx context.Context, m topology.Member) error {
	_, err := d.run(ctx, m, `[ -f "$data/PG_VERSION" ] || fail "$data is not a data directory"; stop`, "")
	return pgsql.Failed(err, "stop", m)
}

// source holds the details that a member needs to copy a parent's data and replicate from it.
type source struct {
	member      topology.Member
	major       string   // the parent's major version
	conninfo    string   // connection string for the driver's login, without the password
	password    string   // the password, as a line of input for the scripts
	settings    string   // lines for postgresql.auto.conf
	tablespaces []string // the parent's tablespaces, as alternating OIDs and directories
	restores    bool     // the member has a restore_command, so it may get WAL that the parent has removed
}

var notInSlotName = regexp.MustCompile(`[^a-z0-9_]`) // read-only

// ownSettingsScript prints two lines. A setting that cannot be read, for example because the data
// directory is gone, is empty.
const ownSettingsScript = `printf 'conninfo:%s\nrestore:%s\n' "$(setting primary_conninfo)" "$(setting restore_command)"`

func (d *Driver) prepare(ctx context.Context, m, parent topology.Member) (src source, err error) {
	if m.Address == parent.Address {
		return src, errors.New("a server cannot be its own upstream")
	}
	output, err := d.run(ctx, m, ownSettingsScript, "")
	if err != nil {
		return src, err
	}
	_, output, _ = strings.Cut(output, "conninfo:")
	setting, restoreCommand, _ := strings.Cut(output, "\nrestore:")
	own, _, _ := parsePrimaryConninfo(setting) // an invalid setting is replaced
	cfg, err := d.pool.Config(parent.Address)
	if err != nil {
		return src, err
	}
	if strings.Contains(cfg.Password, "\n") {
		return src, errors.New("the password contains a line break")
	}
	src.password, src.restores = cfg.Password+"\n", restoreCommand != ""
	err = d.on(ctx, parent, func(p session) error {
		src.member, src.major = p.now, strconv.Itoa(major(p.now.Version))
		conninfo, err := d.rejoinLogin(ctx, p, m, parent, own)
		if err != nil {
			return err
		}
		tools := pgformat.Conninfo{"user": cfg.User, "dbname": cfg.Database}
		if conninfo["user"] == cfg.User {
			copyTLS(tools, conninfo, tlsOptions)
		}
		src.conninfo = pointAt(tools, parent.Address).String()
		slot, err := p.slotFor(ctx, m)
		if err != nil {
			return err
		}
		if src.tablespaces, err = p.tablespaces(ctx); err != nil {
			return err
		}
		src.settings = fmt.Sprintf("\nprimary_conninfo = %s\nprimary_slot_name = %s\nrecovery_target_timeline = 'latest'\n",
			quote.Setting(conninfo.String()), quote.Setting(slot))
		// pg_rewind reads the parent's timeline from its control file, which a checkpoint updates.
		if err := p.createSlot(ctx, slot); err != nil {
			return err
		}
		if err := p.Exec(ctx, "CHECKPOINT"); err != nil {
			return err
		}
		src.member, err = probe(ctx, p.Conn) // the checkpoint may have removed WAL
		return err
	})
	return src, err
}

// tlsOptions are the connection options that name files on the client's host, or say how to use
// them. They exclude sslpassword, because the options of a program are visible to other users.
const tlsOptions = "sslmode sslcert sslkey sslrootcert sslcrl"

func copyTLS(to, from pgformat.Conninfo, options string) {
	for option := range strings.FieldsSeq(options) {
		if value, ok := from[option]; ok {
			to[option] = value
		}
	}
}

// rejoinLogin returns primary_conninfo for a member whose present setting is own. A standby keeps
// its login. The setting of a former primary may be outdated, so only its TLS files are kept.
func (d *Driver) rejoinLogin(ctx context.Context, p session, m, parent topology.Member, own pgformat.Conninfo) (pgformat.Conninfo, error) {
	if m.Role == topology.Replica && len(own) > 0 {
		return pointAt(own, parent.Address), nil
	}
	conninfo, err := d.replicationLogin(ctx, p, m, parent)
	if err == nil && own["sslcert"] != "" && own["user"] == conninfo["user"] {
		copyTLS(conninfo, own, tlsOptions+" sslpassword")
	}
	return conninfo, err
}

// slotFor returns the name of the slot that a member needs on this server, or "" if it needs none.
func (s session) slotFor(ctx context.Context, m topology.Member) (string, error) {
	ownSlot, err := s.setting(ctx, "primary_slot_name")
	if err != nil || m.Upstream != nil || ownSlot == "" {
		return slotOf(m), err
	}
	slot := notInSlotName.ReplaceAllString(strings.ToLower(pgsql.NameOf(m)), "_")
	return slot[:min(len(slot), 63)], nil
}

// tablespaces returns the OID and the location of each tablespace outside the data directory.
func (s session) tablespaces(ctx context.Context) (pairs []string, err error) {
	results, err := s.Query(ctx, "SELECT oid, pg_tablespace_location(oid) AS location FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE '/%' ORDER BY oid")
	if err != nil {
		return nil, err
	}
	for _, row := range results[0] {
		if strings.Contains(row["location"], "\n") {
			return nil, fmt.Errorf("the location %q of a tablespace contains a line break", row["location"])
		}
		pairs = append(pairs, row["oid"], row["location"])
	}
	return pairs, nil
}

// settle waits until a new standby is streaming. It then unfences the standby and drops any
// replication slots left from its time as a primary.
func (d *Driver) settle(ctx context.Context, m, parent topology.Member, src source) error {
	m.SystemID = src.member.SystemID
	return d.on(ctx, m, func(s session) error {
		// A standby rejects writes by itself. Unfencing it first means that a standby which starts to
		// stream only later, without another rejoin, has its own settings too.
		if s.now.Role == topology.Primary {
			return errNotStandby
		}
		if err := s.unfence(ctx); err != nil {
			return err
		}
		if m.Role == topology.Primary {
			const drop = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND slot_type = 'physical'"
			if err := s.Exec(ctx, drop); err != nil {
				return err
			}
		}
		return d.awaitCatchUp(ctx, s, parent, src)
	})
}

var errDiverged = fmt.Errorf("%w: its WAL is not in the timeline history of the upstream", topology.ErrNeedsRebuild) // read-only

// awaitCatchUp waits until a restarted standby streams from parent. A rejoin has no timeout,
// because replay can take hours, so the wait fails when replay stops advancing.
func (d *Driver) awaitCatchUp(ctx context.Context, s session, parent topology.Member, src source) error {
	const patience = time.Minute
	applied, advanced := s.now.Applied.LSN, time.Now()
	return pgsql.Poll(ctx, "it to stream from "+parent.Address, func() (bool, error) {
		row, err := s.Row(ctx, streamsQuery(parent.Address, src.member.Received.Timeline))
		if err != nil {
			return false, err
		}
		now, err := probe(ctx, s.Conn)
		if err != nil || row.Bool("ok") {
			return true, err
		}
		if now.Applied.LSN != applied {
			applied, advanced = now.Applied.LSN, time.Now()
		}
		switch idle := time.Since(advanced); {
		case idle < time.Second:
		case diverged(row, now, src.member):
			return false, errDiverged
		case applied < src.member.Purged.LSN && !src.restores:
			return false, fmt.Errorf("%w: it needs the WAL from %s, which %s has removed", topology.ErrNeedsRebuild, applied, parent.Address)
		case idle > patience:
			return false, fmt.Errorf("the server is a standby, but does not stream from %s; see its log, and the upstream's pg_hba.conf", parent.Address)
		}
		return false, nil
	})
}

// diverged reports whether a standby has replayed WAL that its parent does not have. The row is the
// result of streamsQuery.
func diverged(row pgsql.Row, standby, parent topology.Member) bool {
	return row.Bool("idle") && standby.Applied.Compare(parent.Received) == topology.Diverged
}
