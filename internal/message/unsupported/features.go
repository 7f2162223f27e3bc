// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package unsupported

import "slices"

// Mode is the kind of cluster that lacks a feature.
type Mode string

// The kinds of cluster. OpenGauss includes the other two.
const (
	OpenGauss     Mode = "openGauss"
	DCF           Mode = "DCF"
	SharedStorage Mode = "shared storage"
)

// Feature is one row of the list.
type Feature struct {
	With Mode
	// Keys are the keys of the member file that the member refuses with Refusal.
	Keys []string
	// Name describes, in Markdown, a feature without such keys. The code that refuses it must give the Reason.
	Name string
	// Reason is why the server makes the feature impossible or meaningless.
	Reason string
	// Source is the evidence in the server's code.
	Source string
	// Implicit is true if no key or command requests the feature, so that there is nothing to refuse.
	Implicit bool
}

// Refusal returns the message for one of the keys.
func (f Feature) Refusal() string {
	return "cannot be used with " + string(f.With) + ", because " + f.Reason
}

// OtherParams is why openGauss takes only some of replication.params.
const OtherParams = "the WAL receiver writes its own connection string"

// PermanentSlots is why openGauss cannot keep the physical slot of another program across a failover.
const PermanentSlots = "a standby cannot advance a slot"

// SecondSite is why a DCF group cannot follow another cluster.
const SecondSite = "the servers take WAL only from their own group"

// RestoreInPlace is why the database on shared storage cannot be restored in place.
const RestoreInPlace = "gs_probackup restores only to empty volume groups"

// PoolCopy is why release 6.0.2 cannot be a second site on shared storage.
const PoolCopy = "its copy lacks pg_tblspc and other directories, and its replay stops at the end of a WAL segment"

// PoolWAL is why the WAL on shared storage cannot be followed as one stream before 6.0.2.
const PoolWAL = "each instance writes its WAL to its own directory"

// PoolLayout is why some upgrades on shared storage cannot restart one server at a time.
const PoolLayout = "the WAL directories and pg_control must be converted while all servers are stopped"

// Features returns the features that a kind of cluster lacks. Any other mode stands for streaming replication.
func Features(mode Mode) []Feature {
	return slices.DeleteFunc(All(), func(f Feature) bool { return f.With != OpenGauss && f.With != mode })
}

// All returns the list.
func All() []Feature {
	return []Feature{
		{
			With: OpenGauss, Keys: []string{"replication.networks"}, Source: "`hba.cpp`, `is_node_internal_connection`",
			Reason: "the server replicates only to the single addresses in its channels, which replication.peers sets",
		},
		{
			With: OpenGauss, Keys: []string{"replication.clientCert"}, Source: "`fe-connect.cpp`, `remotetype`",
			Reason: "gs_ctl build copies the database without TLS, so the server cannot require a certificate for that",
		},
		{With: OpenGauss, Name: "`replication.params`, except for TLS", Reason: OtherParams, Source: "`libpqwalreceiver.cpp`"},
		{
			With: OpenGauss, Keys: []string{"server.superuser"}, Source: "`hba.cpp`, `check_hba`",
			Reason: "only an initial user with the name of server.osUser can log in without a password",
		},
		{With: OpenGauss, Name: "`gausskit.permanent_slots`", Reason: PermanentSlots, Source: "`slotfuncs.cpp`, `pg_replication_slot_advance`"},
		{With: DCF, Name: "a second site", Reason: SecondSite, Source: "`walreceiver.cpp`, `WalReceiverMain`"},
		{With: DCF, Name: "`gausskit failover`", Reason: "the database elects its leader itself", Source: "`pg_ctl.cpp`, `do_failover`"},
		{With: DCF, Name: "`shadow`", Reason: "the database elects its leader"},
		{With: DCF, Name: "`durability`", Reason: "the group's majority confirms commits"},
		{With: DCF, Name: "`approve`, `askPrimary`", Reason: "the group elects its own leader"},
		{With: DCF, Name: "`fencing`", Reason: "only a majority can commit"},
		{With: DCF, Name: "`failSafe`", Reason: "writes do not depend on a lease"},
		{
			With: DCF, Name: "a renewed certificate for `dcf_ssl` without a restart", Implicit: true,
			Reason: "DCF reads its certificate only at the start", Source: "`mec_func.c`, `mec_init_ssl`",
		},
		{
			With: DCF, Name: "authentication of a connecting node", Implicit: true,
			Reason: "DCF does not require the peer's certificate", Source: "`mec_func.c`, `mec_init_ssl`",
		},
		{
			With: DCF, Name: "the same leader, and unlogged rows, after `gausskit start`", Implicit: true,
			Reason: "every server starts as a standby, and the group elects",
		},
		{
			With: SharedStorage, Name: "`tls` between the servers", Implicit: true,
			Reason: "DMS and DSS of 6.0 disable TLS whatever their parameters say", Source: "`mes_func.c`, `mes_init_ssl`",
		},
		{
			With: SharedStorage, Keys: []string{"server.copy", "server.afterCopy", "server.copyInPlace", "server.savedWal", "replication.peers"},
			Reason: "the members neither copy, rewind nor stream their one database",
		},
		{With: SharedStorage, Keys: []string{"server.prewarmRate"}, Reason: "DSS reads the volumes without the page cache", Source: "`dss_file_def.h`, `O_DIRECT`"},
		{With: SharedStorage, Name: "`gausskit restore --to`, `gausskit set-aside`", Reason: RestoreInPlace, Source: "`restore.cpp`, `do_restore_or_validate`"},
		{
			With: SharedStorage, Keys: []string{"setup.initOptions"},
			Reason: "gs_initdb needs the volumes for itself before any member starts; use gausskit init --init-option",
		},
		{With: SharedStorage, Name: "a second site, in 6.0.2 and 6.0.3", Reason: PoolCopy, Source: "`basebackup.cpp`, `IsSkipDir`; `xlog.cpp`, `XLogFileReadAnyTLI`"},
		{With: SharedStorage, Name: "`backupRepository` and a second site, before 6.0.2", Reason: PoolWAL, Source: "`ss_reform_common.cpp`, `SSGetRecoveryXlogPath`"},
		{
			With: SharedStorage, Name: "`gausskit upgrade` from before 6.0.2 to that release, a later one or another series",
			Reason: PoolLayout, Source: "OM's `UpgradeImpl.py`, `process_dssfiles_onexlog`",
		},
		{With: SharedStorage, Name: "`durability`", Reason: "the cluster has a single copy of the data"},
		{With: SharedStorage, Name: "`askPrimary`", Reason: "standbys do not detect failures"},
		{With: SharedStorage, Name: "`failSafe`", Reason: "writes do not depend on a lease"},
	}
}
