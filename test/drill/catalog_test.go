// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import "slices"

// A scenario injects a fault or runs an operation, observes the cluster, and does what an operator
// would do to finish. The drill then waits for the cluster to recover by itself.
type scenario struct {
	name     string
	min, max int // range of cluster sizes that the scenario supports
	store    storeKind
	command  string // a command that an older program may lack
	postgres bool   // needs PostgreSQL's programs
	reloads  bool   // needs the real gausskit binary, which can reload its configuration
	resizes  bool   // changes the members
	mixes    bool   // is an operation, during which a fault can be injected
	fragile  bool   // has lost a copy of the data, and would not survive a fault that destroys another
	named    bool   // is played only by -play, because it needs optional parts of the kernel
	run      func(*cluster)
}

type storeKind int

const (
	anyStore storeKind = iota
	externalStore
	embeddedStore
)

func scenarios() []scenario {
	return []scenario{
		{name: "kill-server", min: 1, max: 4, run: killServer},
		{name: "freeze-postmaster", min: 1, max: 4, postgres: true, run: freezePostmaster},
		{name: "lose-host", min: 1, max: 4, run: loseHost},
		{name: "lose-second-host", min: 3, max: 3, run: loseSecondHost},
		{name: "lose-standbys", min: 2, max: 4, run: loseStandbys},
		{name: "cut-off-primary", min: 2, max: 4, run: cutOffPrimary},
		{name: "drop-large-packets", min: 3, max: 4, named: true, run: dropLargePackets},
		{name: "replace-disk", min: 2, max: 4, run: replaceDisk},
		{name: "blackout", min: 1, max: 4, run: func(c *cluster) { blackout(c, func() {}) }},
		{name: "restore-hosts", min: 3, max: 3, postgres: true, run: func(c *cluster) { restoreHosts(c, false) }},
		{name: "restore-hosts-after-failover", min: 3, max: 3, store: embeddedStore, run: func(c *cluster) { restoreHosts(c, true) }},

		{name: "blackout-empty-store", min: 1, max: 4, store: externalStore, run: func(c *cluster) { blackout(c, c.store.erase) }},
		{name: "blackout-restored-store", min: 1, max: 4, store: externalStore, run: func(c *cluster) { blackout(c, c.store.restore) }},
		{name: "blackout-cleaned-store", min: 1, max: 4, store: externalStore, run: func(c *cluster) { blackout(c, c.restoreStoreWithoutKeys) }},
		{name: "wipe-store", min: 1, max: 4, store: externalStore, run: wipeStore},
		{name: "restore-store", min: 1, max: 4, store: externalStore, run: restoreStore},
		{name: "fill-store", min: 1, max: 4, store: externalStore, run: fillStore},
		{name: "replace-store", min: 1, max: 4, store: externalStore, run: replaceStore},

		{name: "foreign-standby", min: 3, max: 4, postgres: true, run: foreignStandby},
		{name: "restore-into-archive", min: 1, max: 4, postgres: true, run: restoreIntoArchive},
		{name: "break-archive", min: 1, max: 4, postgres: true, run: breakArchive},
		{name: "overwrite-server-files", min: 1, max: 4, postgres: true, run: overwriteServerFiles},
		{name: "overwrite-member-file", min: 1, max: 4, reloads: true, run: overwriteMemberFile},

		{name: "switchover", min: 2, max: 4, mixes: true, run: switchover},
		{name: "failover", min: 3, max: 4, mixes: true, run: failover},
		{name: "schedule", min: 3, max: 4, mixes: true, run: schedule},
		{name: "restart", min: 3, max: 4, mixes: true, run: restart},
		{name: "reinit", min: 3, max: 4, mixes: true, run: reinit},
		{name: "pause", min: 3, max: 4, mixes: true, run: pause},
		{name: "downtime", min: 3, max: 4, mixes: true, run: downtime},
		{name: "approve", min: 3, max: 4, mixes: true, run: approve},
		{name: "stop-start", min: 3, max: 4, mixes: true, command: "stop", run: stopAndStart},
		{name: "parameters", min: 3, max: 4, mixes: true, postgres: true, run: changeParameters},
		{name: "verify", min: 3, max: 4, mixes: true, postgres: true, command: "verify", run: verifyData},
		{name: "backup", min: 3, max: 4, mixes: true, postgres: true, run: takeBackup},
		{name: "backup-verify", min: 3, max: 4, mixes: true, postgres: true, command: "backup verify", run: backUpAndVerify},
		{name: "minor-upgrade", min: 3, max: 4, mixes: true, postgres: true, run: minorUpgrade},
		{name: "major-upgrade", min: 3, max: 4, mixes: true, postgres: true, run: majorUpgrade},

		{name: "restore-in-place", min: 3, max: 3, postgres: true, command: "set-aside", run: restoreInPlace},
		{name: "recover-store", min: 3, max: 3, store: embeddedStore, mixes: true, fragile: true, run: recoverStore},
		{name: "move-store", min: 3, max: 3, run: moveStore},
		{name: "replace-host", min: 3, max: 3, mixes: true, fragile: true, resizes: true, run: replaceHost},
		{name: "change-password", min: 2, max: 4, postgres: true, run: changePassword},
		{name: "change-address", min: 3, max: 3, postgres: true, run: changeAddress},
		{name: "change-store-secret", min: 3, max: 3, store: embeddedStore, run: changeStoreSecret},
		{name: "require-certificates", min: 2, max: 4, postgres: true, run: requireCertificates},
		{name: "renew-certificates", min: 1, max: 4, postgres: true, run: renewCertificates},
		{name: "damage-page", min: 3, max: 4, postgres: true, command: "verify", run: damagePage},
		{name: "reinit-from-damage", min: 3, max: 4, postgres: true, command: "verify", run: reinitFromDamagedPrimary},
		{name: "move-database", min: 3, max: 4, postgres: true, command: "verify", run: moveDatabase},
		{name: "unmount-tablespace", min: 3, max: 4, postgres: true, command: "stop", run: unmountTablespace},
		{name: "lose-store-and-member", min: 3, max: 4, store: externalStore, postgres: true, run: loseStoreAndMember},
		{name: "empty-database", min: 3, max: 4, store: externalStore, postgres: true, run: createEmptyDatabase},
		{name: "empty-database-new-store", min: 3, max: 3, store: embeddedStore, postgres: true, command: "set-aside", run: createEmptyDatabaseInNewStore},
		{name: "start-over", min: 3, max: 4, store: externalStore, postgres: true, run: startOver},
		{name: "rewind-without-checksums", min: 3, max: 4, postgres: true, run: rewindWithoutChecksums},
		{name: "add-member", min: 1, max: 3, store: externalStore, resizes: true, run: addMember},
		{name: "remove-member", min: 2, max: 4, store: externalStore, resizes: true, run: removeMember},
		{name: "shrink", min: 3, max: 4, store: externalStore, resizes: true, run: shrink},
		{name: "grow", min: 1, max: 2, store: externalStore, resizes: true, run: grow},
	}
}

func (c *cluster) scenario(name string) scenario {
	all := scenarios()
	i := slices.IndexFunc(all, func(s scenario) bool { return s.name == name })
	if i < 0 {
		c.Fatalf("scenario %q does not exist", name)
	}
	return all[i]
}

// mixesWith reports whether a fault can be injected into the scenario.
func (s scenario) mixesWith(f fault) bool {
	switch {
	case s.fragile && f.destroys, s.store == embeddedStore && f.external:
		return false
	}
	return s.mixes
}

// isPossible reports whether the engine, the program and the flags allow the scenario.
func (s scenario) isPossible(c *cluster) bool {
	size := fixedSize()
	switch {
	case s.postgres && !c.engine.isPostgres(), s.reloads && c.engine.simulated:
		return false
	case size > 0 && (s.resizes || size < s.min || size > s.max):
		return false
	case (s.store == embeddedStore || s.name == "move-store") && !canEmbed():
		return false
	case s.name == "major-upgrade":
		return c.engine.nextMajor != ""
	}
	if s.command != "" && !c.hasCommand(s.command) {
		c.logf("NOT COVERED: %s: the program has no command %q", s.name, s.command)
		return false
	}
	return true
}

// fits reports whether the cluster has the size and the store that the scenario needs.
func (s scenario) fits(c *cluster) bool {
	if s.store != anyStore && (s.store == embeddedStore) != c.store.embedded {
		return false
	}
	n := len(c.members())
	return n >= s.min && n <= s.max
}
