// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// Fate says what becomes of an entry of the data directory when a rewind or a copy replaces the database. The page
// docs/opengauss/data-directory.md has the consequences for backups, restores, upgrades and support bundles.
type Fate int

// The fates.
const (
	// Unknown entries are kept like those of the host.
	Unknown Fate = iota
	// Database entries come from the upstream, or are rebuilt from its WAL.
	Database
	// Host entries exist only on this host, and are kept.
	Host
	// Disposable entries describe a process or an operation that has ended, and may be replaced or deleted.
	Disposable
)

// build is a set of the kinds of gs_ctl build.
type build int

const (
	rewind build = 1 << iota
	fullCopy
)

// entryGroup describes entries that are treated alike.
type entryGroup struct {
	fate     Fate
	spared   build  // the builds that neither delete nor overwrite the entries
	patterns string // for filepath.Match, separated by spaces; the first group that matches applies
}

// entryGroups lists what the server, its tools and the manager create in a data directory. The sources are initdb.cpp
// (subdirs), syslogger.h, pg_ctl.cpp, pg_build.cpp (DeleteSubDataDir) and pg_rewind's filemap.cpp (excludeFiles).
var entryGroups = [...]entryGroup{ // read-only
	{Database, 0, "PG_VERSION base global undo pg_tblspc pg_location pg_xlog pg_clog pg_csnlog pg_multixact pg_twophase pg_serial"},
	{Database, 0, "pg_replslot pg_llog pg_logical pg_cbm pg_replication mot.ctrl chkpt_* paxosindex paxosindex.backup"},
	{Database, 0, "pg_hba.conf pg_ident.conf gswlm_userinfo.cfg"},

	{Host, rewind | fullCopy, "postgresql.conf lost+found"},
	{Host, rewind | fullCopy, DefaultAuditDir}, // its records are moved out before a build
	{Host, fullCopy, DefaultLogDir + " full_upgrade_bak"},
	{Host, 0, "gs_profile sql_monitor asp_data pg_perf mem_log ffic_log switch.history core core.* core-*"},
	{Host, 0, "mot.conf gs_gazelle.conf cacert.pem server.crt server.key server.key.cipher server.key.rand client.crt client.key"},

	{Disposable, 0, "postmaster.* gaussdb.state gaussdb.state.* term_file disable_conn_file redo.state* disc_readonly_test *.lock"},
	{Disposable, 0, "postgresql.conf.bak* postgresql.conf.guc.bak postgresql.conf.old postgresql.conf.wal* pg_hba.conf.bak pg_hba.conf.old"},
	{Disposable, 0, "pg_stat_tmp pg_notify pg_snapshots pg_errorinfo pg_residualfiles pg_copydir dbe_perf_standby standby_read* delay_ddl"},
	{Disposable, 0, "backup_label* full_backup_label backup_completed.* tablespace_map* database_map delay_xlog_recycle delay_ddl_recycle"},
	{Disposable, 0, "recovery.conf recovery.done barrier_lsn build_completed.* gs_build.pid rewind_lable pg_rewind_bak pg_rewind_filemap"},
	{Disposable, 0, "failover switchover switchover_timeout switchoverstatus finish_redo_file primary standby cascade_standby timeout"},
	{Disposable, 0, "addmember removemember changerole changerolestatus startminority setrunmodestatus"},
	{Disposable, 0, "gausskit.* pgsql_tmp*"},
}

// FateOf returns the fate of an entry of the data directory, whose server has the given settings.
func (d *Dir) FateOf(name string, settings map[string]string) Fate {
	return d.groupOf(name, settings).fate
}

func (d *Dir) groupOf(name string, settings map[string]string) entryGroup {
	g := listedGroup(name)
	holds := func(setting string) bool {
		path, _ := d.Locate(settings[setting])
		return settings[setting] != "" && engine.Within(d.Path(name), path)
	}
	if name == cmp.Or(settings["log_directory"], DefaultLogDir) { // fetch.cpp: recurse_dir
		return entryGroup{fate: Host, spared: g.spared | rewind}
	}
	switch {
	case g.fate != Unknown:
	case holds("dcf_log_path"): // DCF has no rewind
		return entryGroup{fate: Host, spared: rewind | fullCopy}
	case holds("dcf_data_path"):
		g.fate = Database
	case holds("stats_temp_directory"), holds("external_pid_file"):
		g.fate = Disposable
	case holds("log_directory"), holds("audit_directory"), holds("hba_file"), holds("ident_file"):
		g.fate = Host
	case holds("ssl_cert_file"), holds("ssl_key_file"), holds("ssl_ca_file"), holds("ssl_crl_file"):
		g.fate = Host
	}
	return g
}

func listedGroup(name string) entryGroup {
	for _, g := range entryGroups {
		for pattern := range strings.FieldsSeq(g.patterns) {
			if found, _ := filepath.Match(pattern, name); found { // the patterns are valid
				return g
			}
		}
	}
	return entryGroup{}
}
