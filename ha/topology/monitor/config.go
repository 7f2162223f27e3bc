// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// Config configures a [Monitor]. The caller closes the store and the drivers.
type Config struct {
	Settings
	// Store holds the records. The monitor does not add a prefix to its keys. Required.
	Store dcs.Store
	// Drivers are the supported databases. At least one is required.
	Drivers []topology.Driver
	// ClusterDrivers overrides Drivers for individual clusters, for example to use a different
	// login. It is keyed by cluster name.
	ClusterDrivers map[string][]topology.Driver
	// Admins holds an admin client for each cluster that gausskit members manage, keyed by cluster
	// name. If such a cluster has no entry, the monitor displays it but cannot control it.
	Admins map[string]*ha.Admin
	Name   string      // name of this instance; default "monitor"
	URL    string      // where this instance serves HTTP; optional
	Logger *zap.Logger // may be nil
}

// Settings are the keys of the configuration file that the monitor itself interprets.
type Settings struct {
	// Clusters are the clusters to monitor.
	Clusters []ClusterSettings `json:"clusters,omitempty"`
	// Seeds are server addresses (host:port) from which additional clusters are discovered. Each of
	// those clusters is named after its primary at the time of discovery.
	Seeds []string `json:"seeds,omitempty"`
	// Members assigns zones, promotion rules and tags. Later entries override earlier ones.
	Members []MemberSettings `json:"members,omitempty"`
	// Aliases gives aliases to clusters by pattern. The first match applies.
	Aliases []AliasRule `json:"aliases,omitempty"`
	// Poll configures the probes.
	Poll Poll `json:"poll,omitzero"`
	// Recovery configures the operations.
	Recovery Recovery `json:"recovery,omitzero"`
	// Hooks are programs that run before and after operations.
	Hooks recovery.Hooks `json:"hooks,omitzero"`
	// Lease is how long the other monitor instances wait before replacing a failed active instance.
	// Default 3s.
	Lease time.Duration `json:"lease,omitempty"`
}

// ClusterSettings describes one cluster.
type ClusterSettings struct {
	// Name is the cluster's permanent name. Required.
	Name string `json:"name"`
	// Alias is a second name, for display and for hooks.
	Alias string `json:"alias,omitempty"`
	// Seeds are the addresses (host:port) of one or more members. Required.
	Seeds []string `json:"seeds"`
	// Recover enables automatic recovery. Default false.
	Recover bool `json:"recover,omitempty"`
	// SameZone sets recovery.sameZone for this cluster.
	SameZone bool `json:"sameZone,omitempty"`
	// AllowUnfenced sets recovery.allowUnfenced for this cluster.
	AllowUnfenced bool `json:"allowUnfenced,omitempty"`
	// Rebuild sets recovery.rebuild for this cluster.
	Rebuild bool `json:"rebuild,omitempty"`
	// MaxLoss overrides the limits of recovery.maxLoss for this cluster.
	MaxLoss recovery.LossLimit `json:"maxLoss,omitzero"`
	// Hooks replaces all of the top-level hooks for this cluster.
	Hooks *recovery.Hooks `json:"hooks,omitempty"`
}

// MemberSettings holds the settings for the members selected by Address or Match.
type MemberSettings struct {
	// Address selects the member at host:port, or all members on a host.
	Address string `json:"address,omitempty"`
	// Match selects the members whose host:port contains a match of this regular expression.
	Match string `json:"match,omitempty"`
	// Zone is the members' data center or availability zone. Use $1 to insert a capture group from
	// the match expression.
	Zone string `json:"zone,omitempty"`
	// Region is the members' region. It may contain $1, as zone may.
	Region string `json:"region,omitempty"`
	// Promotion is prefer, neutral, avoid or never. Default neutral.
	Promotion recovery.Promotion `json:"promotion,omitempty"`
	// Tags are name-value pairs for display and search.
	Tags map[string]string `json:"tags,omitempty"`
	// StandbyName is the member's name in synchronous_standby_names. Set it if the server does not
	// report that name.
	StandbyName string `json:"standbyName,omitempty"`
	// Ignore puts the members into permanent downtime. Default false.
	Ignore bool `json:"ignore,omitempty"`
}

// Poll configures the probes.
type Poll struct {
	// Interval is the time between two polls of a cluster without automatic recovery. Default 1s.
	Interval time.Duration `json:"interval,omitempty"`
	// Timeout is how long a member has to respond before it is considered unreachable. Default 1s.
	Timeout time.Duration `json:"timeout,omitempty"`
	// Parallel is the maximum number of concurrent probes. Default 512.
	Parallel int `json:"parallel,omitempty"`
	// Networks restricts the addresses discovered from servers: the monitor connects only to those
	// within these CIDR blocks. Default: the seed hosts, loopback and the private networks.
	Networks []netip.Prefix `json:"networks,omitempty"`
	// Ports are the ports to try on a replica's host when the upstream does not know the replica's
	// port.
	Ports []int `json:"ports,omitempty"`
}

// Recovery configures the operations.
type Recovery struct {
	// Clusters enables automatic recovery for each cluster whose whole name or alias matches one of
	// these regular expressions.
	Clusters []string `json:"clusters,omitempty"`
	// IntermediateClusters, if set, replaces clusters for one kind of recovery: moving the replicas
	// of a dead intermediate replica.
	IntermediateClusters []string `json:"intermediateClusters,omitempty"`
	// Interval is the time between two polls of a cluster with automatic recovery. Default 300ms.
	Interval time.Duration `json:"interval,omitempty"`
	// Delay is how long a primary must be down before an automatic failover. Default 0.
	Delay time.Duration `json:"delay,omitempty"`
	// ReconnectTimeout is the time allowed for replicas to reconnect to an unreachable primary
	// before that primary counts as dead. Default 500ms.
	ReconnectTimeout time.Duration `json:"reconnectTimeout,omitempty"`
	// StepTimeout is how long a step may go without progress before it is aborted. Default 15s.
	StepTimeout time.Duration `json:"stepTimeout,omitempty"`
	// SameZone limits failovers to the zone of the old primary. Default false.
	SameZone bool `json:"sameZone,omitempty"`
	// SameRegion limits failovers to the region of the old primary. Default false.
	SameRegion bool `json:"sameRegion,omitempty"`
	// CoPrimaryOnly limits the failover of a MySQL or MariaDB co-primary to the other co-primary.
	// Default false.
	CoPrimaryOnly bool `json:"coPrimaryOnly,omitempty"`
	// ManualWrites leaves a MySQL or MariaDB primary read-only after a failover, for a hook or an
	// operator to allow writes. Default false.
	ManualWrites bool `json:"manualWrites,omitempty"`
	// AllowUnfenced allows a failover from an asynchronous primary that cannot be fenced. Two
	// primaries may then accept writes. Default false.
	AllowUnfenced bool `json:"allowUnfenced,omitempty"`
	// MaxLoss bounds the known loss that a failover accepts unless it is forced.
	MaxLoss recovery.LossLimit `json:"maxLoss,omitzero"`
	// ManualRejoin leaves a returning old primary fenced, instead of rejoining it. Default false.
	ManualRejoin bool `json:"manualRejoin,omitempty"`
	// Rebuild allows the monitor to replace a rejoining member's data with a fresh copy, provided
	// that no acknowledged commit is lost. Default false.
	Rebuild bool `json:"rebuild,omitempty"`
	// CoolDown is the time before an automatic operation may be repeated.
	CoolDown CoolDown `json:"coolDown,omitzero"`
}

// CoolDown holds one cool-down period for each kind of problem. An operator's acknowledgement ends
// the periods early.
type CoolDown struct {
	// Failover is the cool-down after a failover, for the whole cluster. Default 5m.
	Failover time.Duration `json:"failover,omitempty"`
	// Repair is the cool-down after a repair. It applies to replicas that share the same upstream.
	// Default 10s.
	Repair time.Duration `json:"repair,omitempty"`
	// Rejoin is the cool-down after a rejoin, for one member. Default 1m.
	Rejoin time.Duration `json:"rejoin,omitempty"`
}

func (s Settings) withDefaults() Settings {
	p, r := &s.Poll, &s.Recovery
	s.Lease = cmp.Or(s.Lease, 3*time.Second)
	p.Interval = cmp.Or(p.Interval, time.Second)
	p.Timeout = cmp.Or(p.Timeout, time.Second)
	p.Parallel = cmp.Or(p.Parallel, 512)
	r.Interval = cmp.Or(r.Interval, min(300*time.Millisecond, p.Interval))
	r.ReconnectTimeout, r.StepTimeout = cmp.Or(r.ReconnectTimeout, 500*time.Millisecond), cmp.Or(r.StepTimeout, 15*time.Second)
	r.CoolDown = CoolDown{cmp.Or(r.CoolDown.Failover, 5*time.Minute), cmp.Or(r.CoolDown.Repair, 10*time.Second), cmp.Or(r.CoolDown.Rejoin, time.Minute)}
	return s
}

// SettingError describes an invalid setting.
type SettingError struct {
	Key  string // such as "clusters[0].seeds[1]"
	Text string
}

// Error returns the setting's key and the reason why it is invalid.
func (e *SettingError) Error() string { return e.Key + ": " + e.Text }

// validName matches a cluster's name, which is part of store keys and may be an address.
var validName = sync.OnceValue(func() *regexp.Regexp { // read-only; too slow to compile at every start
	return regexp.MustCompile(`^[\pL\pN\[][\pL\pN_.:%\[\]-]{0,99}$`)
})

type checker struct{ errs []error }

func (k *checker) add(wrong bool, key, format string, args ...any) {
	if wrong {
		k.errs = append(k.errs, &SettingError{key, fmt.Sprintf(format, args...)})
	}
}

// Validate checks the settings. The returned error joins one [*SettingError] for each problem
// found.
func (s *Settings) Validate() error {
	var k checker
	names, seeds := map[string]bool{}, map[string]string{}
	for i, c := range s.Clusters {
		key := fmt.Sprintf("clusters[%d]", i)
		k.add(c.Name == "", key+".name", "missing")
		k.add(c.Name != "" && !validName().MatchString(c.Name), key+".name", "%.120q: want up to 100 letters, digits, dots, dashes and underscores", c.Name)
		k.add(c.Name != "" && names[c.Name], key+".name", "%q: duplicate name", c.Name)
		k.add(c.Alias != "" && names[c.Alias], key+".alias", "%q: duplicate name", c.Alias)
		names[c.Name], names[c.Alias] = true, true
		k.add(len(c.Seeds) == 0, key+".seeds", "missing")
		k.seeds(key+".seeds", c.Seeds)
		for _, seed := range c.Seeds {
			k.add(cmp.Or(seeds[seed], c.Name) != c.Name, key+".seeds", "%s also belongs to cluster %s", seed, seeds[seed])
			seeds[seed] = c.Name
		}
		k.lossLimit(key+".maxLoss", c.MaxLoss)
		if c.Hooks != nil {
			k.hooks(key+".hooks", c.Hooks)
		}
	}
	k.seeds("seeds", s.Seeds)
	k.hooks("hooks", &s.Hooks)
	for i, m := range s.Members {
		key := fmt.Sprintf("members[%d]", i)
		_, err := regexp.Compile(m.Match)
		k.add(err != nil, key+".match", "%v", err)
		k.add((m.Address == "") == (m.Match == ""), key, "want either address or match")
		k.add(!m.Promotion.Valid(), key+".promotion", "%q: want prefer, neutral, avoid or never", m.Promotion)
	}
	for key, patterns := range map[string][]string{"clusters": s.Recovery.Clusters, "intermediateClusters": s.Recovery.IntermediateClusters} {
		for i, pattern := range patterns {
			_, err := regexp.Compile(pattern)
			k.add(err != nil, fmt.Sprintf("recovery.%s[%d]", key, i), "%v; .* selects all clusters", err)
		}
	}
	k.aliases(s.Aliases)
	for i, port := range s.Poll.Ports {
		k.add(port < 1 || port > 65535, fmt.Sprintf("poll.ports[%d]", i), "%d: want 1 to 65535", port)
	}
	k.add(s.Poll.Parallel < 0, "poll.parallel", "must not be negative")
	k.durations(s)
	k.lossLimit("recovery.maxLoss", s.Recovery.MaxLoss)
	slices.SortStableFunc(k.errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(k.errs...)
}

func (k *checker) durations(s *Settings) {
	const shortest = 10 * time.Millisecond
	r := &s.Recovery
	for key, d := range map[string]time.Duration{
		"poll.interval": s.Poll.Interval, "poll.timeout": s.Poll.Timeout, "recovery.interval": r.Interval, "recovery.delay": r.Delay,
		"recovery.reconnectTimeout": r.ReconnectTimeout, "recovery.stepTimeout": r.StepTimeout,
		"recovery.coolDown.failover": r.CoolDown.Failover, "recovery.coolDown.repair": r.CoolDown.Repair, "recovery.coolDown.rejoin": r.CoolDown.Rejoin,
	} {
		k.add(d != 0 && d < shortest, key, "%v: want at least %v", d, shortest)
	}
	k.add(s.Lease != 0 && s.Lease < time.Second, "lease", "%v: want at least 1s", s.Lease)
}

func (k *checker) lossLimit(key string, l recovery.LossLimit) {
	k.add(l.Transactions < 0, key+".transactions", "must not be negative")
	k.add(l.Time < 0, key+".time", "must not be negative")
}

func (k *checker) seeds(key string, seeds []string) {
	for i, seed := range seeds {
		_, err := topology.ParseAddress(seed, 0)
		k.add(err != nil, fmt.Sprintf("%s[%d]", key, i), "%v", err)
	}
}

func (k *checker) hooks(key string, hooks *recovery.Hooks) {
	for moment, list := range hooks.ByMoment() {
		for i, h := range list {
			at := fmt.Sprintf("%s.%s[%d]", key, moment, i)
			k.add(len(h.Run) == 0, at+".run", "missing")
			k.add(len(h.Run) > 0 && !filepath.IsAbs(h.Run[0]), at+".run", "want a list that begins with the absolute path of a program")
			k.add(h.Timeout < 0, at+".timeout", "must not be negative")
		}
	}
}

// selector is a compiled entry of Settings.Members.
type selector struct {
	MemberSettings
	pattern *regexp.Regexp // nil if the selector matches by address
}

// apply copies the selector's settings into traits if the selector matches member m.
func (s *selector) apply(m *topology.Member, traits *recovery.Traits) {
	for _, address := range append([]string{m.Address}, m.Aliases...) {
		zone, region := s.Zone, s.Region
		if s.pattern == nil {
			host, _, _ := net.SplitHostPort(address) // members have valid addresses
			if !strings.EqualFold(s.Address, address) && !strings.EqualFold(s.Address, host) {
				continue
			}
		} else if groups := s.pattern.FindStringSubmatchIndex(address); groups != nil {
			zone = string(s.pattern.ExpandString(nil, zone, address, groups))
			region = string(s.pattern.ExpandString(nil, region, address, groups))
		} else {
			continue
		}
		*traits = overlay(*traits, recovery.Traits{Zone: zone, Region: region, Promotion: s.Promotion, Tags: s.Tags, StandbyName: s.StandbyName, Downtime: s.Ignore})
		return
	}
}

// overlay returns a copy of base, overridden by the fields that are set in top.
func overlay(base, top recovery.Traits) recovery.Traits {
	out := recovery.Traits{
		Zone: cmp.Or(top.Zone, base.Zone), Region: cmp.Or(top.Region, base.Region), Promotion: cmp.Or(top.Promotion, base.Promotion),
		StandbyName: cmp.Or(top.StandbyName, base.StandbyName), Downtime: base.Downtime || top.Downtime,
	}
	for _, tags := range []map[string]string{base.Tags, top.Tags} {
		for name, value := range tags {
			put(&out.Tags, name, value)
		}
	}
	return out
}

func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}
