// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Do runs one simulation command. Fault schedules and transcripts use the same commands:
//
//	crash|restart|kill-node|kill-server|hang|wake|freeze|thaw|close|leave <member>
//	stop-server <member>                            a clean shutdown by hand
//	partition <place>[,<place>...] [<place>...]     only members of a group can communicate
//	cut <place> <place>                             one way
//	cut-off <member>                                from the store, both ways
//	heal                                            the network
//	exchange|give-back <member>                     swap a stopped member's data for another database
//	slow-store <member> <duration>                  delay requests, responses and watches
//	slow-disk <member> <times>
//	forget <member> <n>                             stop its server and drop the last n records
//	sight <member> true|blind|rosy                  what it observes when it queries the primary
//	probe <member> well|veto|object|dead            its probe result; dead also triggers a failover
//	unfit <member> [settings|paused|delayed]        make it unfit for promotion; no reason clears that
//	slow-log <member> <duration>
//	dirty <member> <duration>                       slow its next clean shutdown or checkpoint
//	quiet-log <member> on|off                       block only its replication traffic
//	damage-wal <member> on|off                      a standby confirms WAL that it cannot replay
//	miss-damage <member> on|off                     the same, and its engine notices only after the promotion
//	fill-disk <member> on|off                       no space for WAL: its server responds but rejects writes
//	spoil <member> on|off                           break its settings, so that its server cannot restart
//	hide <member> on|off                            its server keeps running but cannot be inspected
//	crowd <member> on|off                           clients use up a primary's connections, locking out its manager
//	turn-away <member> on|off                       its server refuses the logins of standbys
//	in-step <member> on|off                         observations see a rejected receiver as streaming
//	slow-watch <member> <duration>
//	store down|up
//	back-up-store | restore-store                   back up the store, or revert it to the last backup
//	wipe-store                                      delete all records and leases
//	delete-grant
//	revoke <member>                                 its lease
//	fail <member> <action> <fate> [<n>]             apply the fate after skipping n actions
//	switchover [<member>]
//	failover [<member>] [force]
//	reinit <member> [force]
//	restart-server <member> [force] [in-place]          in-place also restarts the primary
//	pause [<duration>] | resume
//	schedule <duration> [<member>]                  schedule a switchover
//	cancel                                          cancel the scheduled switchover
//	downtime <member> [<duration>] [force]
//	end-downtime <member>
//	approve [on|off]                                approve the pending failover, or set whether approval is required
//	limit <n> [<duration>]                          automatic failovers per window; -1 for none
//	remove <member> [force]
//	clock <member> <duration>                       offset its wall clock
//	sync <k>                                        required acknowledgements; 0 ends quorum mode
//	mode lease|quorum                               how the primary is chosen
//	fail-safe on|off                                keep writing while the store is unreachable
//	degrade <duration>                              wait before writing without standbys; 0s means never
//	ttl <duration>
//	big on|off                                      size of the client's rows
//	writes on|off
//	minority [<member>|best] honest|all|none [force]   minority mode, and which members the operator declares stopped
//	normal                                          leave minority mode
//	node <member> joins|logger|leaves|passive|follower   change the group; joins adds a passive node, logger a logger
//	starve <member>                                 it receives no WAL from the current leader
//	restore-group                                   restore all members from a backup
//	suspend|awake <member>                          freeze or resume the whole host; a fence device then reports it as off
//	kill-dss <member>                               kill its dssserver, which terminates the database
//	storage <member> on|off                         its host's connection to the shared storage
//	source stop|promote|seize|crash|failover|start|idle|busy|lag|even|cut|reach   the other cluster (Options.Source)
//	source tool|take                                also needs Options.Storage and no running server
//	partner                                         register the other cluster as the partner
//	follow-cluster [force]                          follow the other cluster
//	promote-cluster [force|unseen]                  stop following it; unseen relies on a claim that may be wrong
//	heal-all
//	foreign on|off|heal | foreign switchover|split [<member>]   the other manager (Options.Shadow)
//	take-over [<member>...]                         stop the other manager and activate all nodes except these
//	run <duration>
//	settle <duration>                               run until the cluster has recovered
//	serve <duration>                                run until a write is acknowledged
//
// These commands need [Options].Gate:
//
//	snapshot <member>                               of its disks
//	restore <member> data|host                      from that snapshot; a host then needs a restart
//	empty <member>                                  kill its server, and delete its data
//	recycle-wal <member>                            remove the WAL that no connected standby needs
//	fsync <member> on|off                           if off, a crash of its host loses flushed WAL
//
// These also need a cluster without DCF or shared storage:
//
//	start-by-hand <member> <n>                      kill its manager, and commit n rows without a promotion
//	archive on|off                                  primaries archive WAL, and starting standbys replay it
//	data-checks on|off                              check the source and the result of each rewind or copy
//	corrupt <member> on|off                         damage its tables
//
// These commands need [ThemeTwoHosts]:
//
//	devices power|network|one-login                 they cut the power, cut only the network, or are one that allows one login
//	device <member> works|blind|slow|fails|hangs|denies|late   its calls of the devices; blind cannot reach its own
//	continue-by-hand <member>                       recover the store and force a failover, if the other host is off
//	reboot <member> <duration>                      a planned stop, after which the host is off for that long
//	kill-store-node <member>
//	cut-link                                        between the two hosts, both ways; the client still reaches both
//
// A place is a member, "store" or "client". A member can also be given as "primary" (the one whose
// server accepts writes), "standby" (the first whose server does not), "main" (the holder of the
// leader lock), "parent:<member>" (the one that this member's server is set to follow) or "all"
// (each member in turn). A command that does not apply in the current state does nothing. Do
// returns an error only for an invalid command.
func (c *Cluster) Do(command string) error {
	words := strings.Fields(command)
	if len(words) == 0 {
		return nil
	}
	verb, args := words[0], words[1:]
	v, ok := verbs[verb]
	if !ok {
		return fmt.Errorf("hatest: command %q: no such command", command)
	}
	if v.member && len(args) > 0 && args[0] == "all" {
		for _, m := range c.members {
			if err := c.Do(verb + " " + string(m.name) + " " + strings.Join(args[1:], " ")); err != nil {
				return err
			}
		}
		return nil
	}
	args = c.named(args)
	if len(args) < v.least || len(args) > v.most {
		return fmt.Errorf("hatest: command %q: want %d to %d arguments", command, v.least, v.most)
	}
	args = append(args, "", "", "", "")[:max(len(args), 4)]
	if v.member && c.member(ha.MemberID(args[0])) == nil {
		return fmt.Errorf("hatest: command %q: no member %q", command, args[0])
	}
	if err := v.do(c, args); err != nil {
		return fmt.Errorf("hatest: command %q: %w", command, err)
	}
	return nil
}

// named replaces role arguments, such as "primary", with member names.
func (c *Cluster) named(args []string) []string {
	out := slices.Clone(args)
	for i, a := range out {
		parts := strings.Split(a, ",")
		for j, word := range parts {
			if child, ok := strings.CutPrefix(word, "parent:"); ok {
				parts[j] = string(c.parentOf(ha.MemberID(child)))
			}
			if word == "main" {
				parts[j] = string(c.mainStandby())
			}
			if word == "primary" || word == "standby" {
				parts[j] = string(c.inRole(word == "primary"))
			}
		}
		out[i] = strings.Join(parts, ",")
	}
	return out
}

// inRole returns the first member with a writable server or, if the argument is false, the first
// without one. It returns m1 if no member matches.
func (c *Cluster) inRole(writable bool) ha.MemberID {
	for _, m := range c.members {
		if m.writable() == writable {
			return m.name
		}
	}
	return c.members[0].name
}

// verbOf defines one command of the simulation's script language.
type verbOf struct {
	least, most int
	member      bool // the first argument is a member name
	do          func(c *Cluster, args []string) error
}

func onMember(f func(*Cluster, ha.MemberID)) verbOf {
	return verbOf{1, 1, true, func(c *Cluster, a []string) error {
		f(c, ha.MemberID(a[0]))
		return nil
	}}
}

func plain(f func(*Cluster)) verbOf {
	return verbOf{0, 0, false, func(c *Cluster, _ []string) error {
		f(c)
		return nil
	}}
}

func delaying(f func(*Cluster, ha.MemberID, time.Duration)) verbOf {
	return verbOf{2, 2, true, func(c *Cluster, a []string) error {
		d, err := time.ParseDuration(a[1])
		if err != nil {
			return err
		}
		f(c, ha.MemberID(a[0]), d)
		return nil
	}}
}

func toggle(off, on string, f func(c *Cluster, on bool)) verbOf {
	return verbOf{1, 1, false, func(c *Cluster, a []string) error {
		if a[0] != off && a[0] != on {
			return fmt.Errorf("want %s or %s", off, on)
		}
		f(c, a[0] == on)
		return nil
	}}
}

var verbs = map[string]verbOf{ // read-only
	"crash": onMember((*Cluster).Crash), "restart": onMember((*Cluster).Restart), "close": onMember((*Cluster).Close), "leave": onMember((*Cluster).Leave),
	"kill-node": onMember((*Cluster).KillNode), "kill-server": onMember((*Cluster).KillServer), "stop-server": onMember((*Cluster).stopServer),
	"hang": onMember((*Cluster).HangServer), "wake": onMember((*Cluster).WakeServer),
	"freeze": onMember((*Cluster).Freeze), "thaw": onMember((*Cluster).Thaw), "revoke": onMember((*Cluster).RevokeLease),
	"heal": plain((*Cluster).Heal), "heal-all": plain((*Cluster).HealAll), "delete-grant": plain((*Cluster).DeleteGrant),
	"reinit": {1, 2, true, doMemberOrder(ha.OrderReinit)}, "restart-server": {1, 3, true, doMemberOrder(ha.OrderRestart)},
	"pause": {0, 1, false, doPause}, "schedule": {1, 2, false, doSchedule}, "cancel": ordering(ha.OrderCancel),
	"downtime": {1, 3, true, doDowntime}, "clock": {2, 2, true, doClock}, "remove": {1, 2, true, doRemove},
	"end-downtime": onMember(func(c *Cluster, m ha.MemberID) { c.Order(ha.Order{Kind: ha.OrderEndDowntime, Member: m}) }),
	"approve":      {0, 1, false, doApprove}, "limit": {1, 2, false, doLimit},
	"stop-cluster": ordering(ha.OrderStop), "start-cluster": ordering(ha.OrderStart),
	"resume":   plain(func(c *Cluster) { c.Resume() }),
	"exchange": onMember((*Cluster).Exchange), "give-back": onMember((*Cluster).GiveBack),
	"cut-off": onMember(func(c *Cluster, m ha.MemberID) {
		c.Cut(m, "store")
		c.Cut("store", m)
	}),
	"partition":  {1, maxMembers, false, doPartition},
	"cut":        {2, 2, false, doCut},
	"slow-store": delaying((*Cluster).SlowStore), "slow-log": delaying((*Cluster).SlowReplication),
	"slow-watch": delaying((*Cluster).SlowWatch), "backlog": delaying((*Cluster).Backlog), "dirty": delaying((*Cluster).Dirty),
	"probe":       {2, 2, true, doProbe},
	"unfit":       {1, 2, true, doUnfit},
	"sight":       {2, 2, true, doSight},
	"quiet-log":   {2, 2, true, onOff("quiet-log", (*Cluster).Quiet)},
	"fill-disk":   {2, 2, true, onOff("fill-disk", (*Cluster).FillDisk)},
	"damage-wal":  {2, 2, true, onOff("damage-wal", (*Cluster).damageWAL)},
	"miss-damage": {2, 2, true, onOff("miss-damage", (*Cluster).damageWALUnseen)},
	"spoil":       {2, 2, true, onOff("spoil", (*Cluster).Spoil)},
	"hide":        {2, 2, true, onOff("hide", (*Cluster).hide)},
	"crowd":       {2, 2, true, onOff("crowd", (*Cluster).crowd)},
	"turn-away":   {2, 2, true, onOff("turn-away", (*Cluster).TurnAway)},
	"in-step":     {2, 2, true, onOff("in-step", (*Cluster).InStep)},
	"slow-disk":   {2, 2, true, doSlowDisk},
	"forget":      {2, 2, true, doForget},
	"store": toggle("down", "up", func(c *Cluster, up bool) {
		if up {
			c.StoreUp()
		} else {
			c.StoreDown()
		}
	}),
	"back-up-store": plain((*Cluster).backUpStore), "restore-store": plain((*Cluster).restoreStore),
	"wipe-store": plain((*Cluster).wipeStore),
	"big":        toggle("off", "on", func(c *Cluster, on bool) { c.writer.big = on }),
	"writes":     toggle("off", "on", func(c *Cluster, on bool) { c.writer.paused = !on }),
	"fail":       {3, 4, true, doFail},
	"switchover": {0, 1, false, func(c *Cluster, a []string) error { c.Switchover(ha.MemberID(a[0])); return nil }},
	"failover":   {0, 2, false, doFailover},
	"sync":       {1, 1, false, doSync},
	"mode":       {1, 1, false, doMode},
	"degrade":    {1, 1, false, doDegrade},
	"fail-safe": toggle("off", "on", func(c *Cluster, on bool) {
		next := c.set
		next.FailSafe = on
		if c.Configure(next) == "" {
			c.set = next
		}
	}),
	"ttl":       {1, 1, false, doTTL},
	"foreign":   {1, 2, false, doForeign},
	"take-over": {0, maxMembers, false, doTakeOver},
	"minority":  {2, 3, false, doMinority},
	"normal":    plain(func(c *Cluster) { c.Order(ha.Order{Kind: ha.OrderRunMode}) }),
	"node":      {2, 2, true, doNode},
	"starve":    onMember((*Cluster).Starve), "restore-group": plain((*Cluster).RestoreGroup),
	"suspend": onMember((*Cluster).Suspend), "awake": onMember((*Cluster).Awake), "kill-dss": onMember((*Cluster).KillStorageServer),
	"storage": {2, 2, true, onOff("storage", func(c *Cluster, m ha.MemberID, on bool) { c.LoseStorage(m, !on) })},
	"run":     {1, 1, false, doRun},
	"settle":  {1, 1, false, doSettle},
	"serve":   {1, 1, false, doServe},
	"source":  {1, 1, false, doSource}, "follow-cluster": {0, 1, false, doFollowCluster}, "partner": plain(doPartner), "promote-cluster": {0, 1, false, doPromoteCluster},

	"device": onTwoHosts(2, doDevice), "reboot": onTwoHosts(2, doReboot), "kill-store-node": onTwoHosts(1, doKillStoreNode),
	"devices": {1, 1, false, doDevices}, "continue-by-hand": onTwoHosts(1, doContinueByHand),
	"cut-link": plain(func(c *Cluster) {
		c.Cut("m1", "m2")
		c.Cut("m2", "m1")
	}),

	"snapshot":      withGate(onMember((*Cluster).takeSnapshot)),
	"restore":       withGate(verbOf{2, 2, true, doRestore}),
	"empty":         withGate(onMember((*Cluster).emptyData)),
	"start-by-hand": withStreaming(verbOf{2, 2, true, doStartByHand}),
	"recycle-wal":   withGate(onMember((*Cluster).recycleWAL)),
	"archive":       withStreaming(toggle("off", "on", (*Cluster).setArchive)),
	"fsync":         withGate(verbOf{2, 2, true, onOff("fsync", (*Cluster).setFsync)}),
	"data-checks":   withStreaming(toggle("off", "on", func(c *Cluster, on bool) { c.checksData = on })),
	"corrupt":       withStreaming(verbOf{2, 2, true, onOff("corrupt", (*Cluster).corruptData)}),
}

func doPartition(c *Cluster, args []string) error {
	var groups [][]ha.MemberID
	for _, a := range args {
		if a == "" {
			continue
		}
		var g []ha.MemberID
		for name := range strings.SplitSeq(a, ",") {
			if _, ok := c.place(ha.MemberID(name)); !ok {
				return fmt.Errorf("unknown network location %q", name)
			}
			g = append(g, ha.MemberID(name))
		}
		groups = append(groups, g)
	}
	c.Partition(groups...)
	return nil
}

func doCut(c *Cluster, args []string) error {
	for _, a := range args[:2] {
		if _, ok := c.place(ha.MemberID(a)); !ok {
			return fmt.Errorf("unknown network location %q", a)
		}
	}
	c.Cut(ha.MemberID(args[0]), ha.MemberID(args[1]))
	return nil
}

func doForget(c *Cluster, args []string) error {
	n, err := strconv.Atoi(args[1])
	if err == nil && n < 0 {
		err = fmt.Errorf("hatest: invalid number of records to forget: %d", n)
	}
	if err == nil {
		c.Forget(ha.MemberID(args[0]), n)
	}
	return err
}

func doSlowDisk(c *Cluster, args []string) error {
	n, err := strconv.Atoi(args[1])
	if err == nil {
		c.SlowDisk(ha.MemberID(args[0]), n)
	}
	return err
}

func doProbe(c *Cluster, args []string) error {
	const why = "probe disk is dead: told to be"
	h, ok := map[string]ha.Health{
		"well": {}, "veto": {Unfit: why, Weak: true}, "object": {Objects: why, Weak: true}, "dead": {Lost: why, Unfit: why, Weak: true},
	}[args[1]]
	if !ok {
		return fmt.Errorf("unknown verdict %q", args[1])
	}
	c.SetHealth(ha.MemberID(args[0]), h)
	return nil
}

func doUnfit(c *Cluster, args []string) error {
	why, ok := map[string]string{
		"": "", "settings": "max_connections is below what its log needs", "paused": "replay is paused", "delayed": "its log is applied late",
	}[args[1]]
	if !ok {
		return fmt.Errorf("unknown reason %q", args[1])
	}
	c.SetUnfit(ha.MemberID(args[0]), why)
	return nil
}

func doSight(c *Cluster, args []string) error {
	i := slices.Index(sightNames[:], args[1])
	if i < 0 {
		return fmt.Errorf("unknown visibility mode %q", args[1])
	}
	c.SetSight(ha.MemberID(args[0]), Sight(i))
	return nil
}

func onOff(verb string, f func(*Cluster, ha.MemberID, bool)) func(*Cluster, []string) error {
	return func(c *Cluster, args []string) error {
		if args[1] != "on" && args[1] != "off" {
			return fmt.Errorf("%s %s: want on or off", verb, args[1])
		}
		f(c, ha.MemberID(args[0]), args[1] == "on")
		return nil
	}
}

func doFail(c *Cluster, args []string) error {
	var kind ha.ActionKind
	if err := kind.UnmarshalText([]byte(strings.ReplaceAll(args[1], "-", " "))); err != nil {
		return err
	}
	how := slices.Index(fateNames[:], args[2])
	if how <= 0 {
		return fmt.Errorf("unknown failure mode %q", args[2])
	}
	if Fate(how) == FateDenied && kind != ha.ActFence && kind.Lane() != ha.LaneGuard {
		return fmt.Errorf("action %s always reports its result correctly; the failure mode 'denied' applies only to fencing and watchdog actions", kind)
	}
	n := 0
	if args[3] != "" {
		var err error
		if n, err = strconv.Atoi(args[3]); err != nil {
			return err
		}
	}
	c.FailLater(ha.MemberID(args[0]), kind, n, Fate(how))
	return nil
}

func doRun(c *Cluster, args []string) error {
	d, err := time.ParseDuration(args[0])
	if err == nil {
		c.Run(d)
	}
	return err
}

func doSettle(c *Cluster, args []string) error {
	d, err := time.ParseDuration(args[0])
	if err == nil && !c.Settle(d) {
		c.tell(notSettled+"%v", d)
	}
	return err
}

func doServe(c *Cluster, args []string) error {
	d, err := time.ParseDuration(args[0])
	acked := c.Acked()
	if err == nil && !c.runUntil(c.now+int64(d), func() bool { return c.Acked() > acked }) {
		c.tell(notSettled+"%v: no write is acknowledged", d)
	}
	return err
}

// notSettled begins the trace line that reports an unsettled cluster.
const notSettled = "not settled after "
