// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/replconn"
)

// managedNames are the parameters that the engine writes, in addition to the channels.
var managedNames = [...]string{ // read-only
	"port", "listen_addresses", "unix_socket_directory", "application_name", "synchronous_standby_names",
	"most_available_sync", "synchronous_commit", "hot_standby", "sync_config_strategy", "wal_receiver_timeout", "enable_dcf",
}

func isManaged(name string) bool {
	return slices.Contains(managedNames[:], name) || strings.HasPrefix(name, "replconninfo")
}

// Defaults for settings that Parameters omits. Roles can change only if every member can send WAL
// and serve reads while it streams.
const (
	walLevel       = "hot_standby"
	maxSenders     = "16"
	maxSlots       = "16"
	replyInterval  = "1s"            // see replies
	defaultSilence = 6 * time.Second // the server's own wal_receiver_timeout
)

// duty describes the replication setup to configure on a server: its upstream and its synchronous
// standbys.
type duty struct {
	upstream ha.Upstream
	sync     string  // synchronous_standby_names
	only     bool    // configure only the upstream's channel, for a build
	as       ha.Role // the kind of standby, if the upstream has already been queried
	starts   bool    // the server is about to be started
}

// ownValues returns the parameter values that do not depend on the server's upstream or synchronous
// standbys.
func ownValues(parameters map[string]string) map[string]string {
	s := map[string]string{"wal_level": walLevel, "max_wal_senders": maxSenders, "max_replication_slots": maxSlots,
		"wal_receiver_status_interval": replyInterval}
	maps.Copy(s, parameters)
	if v, ok := s[napParam]; ok {
		s[napParam] = withShortNap(v)
	}
	return s
}

// settings returns the values of the managed parameters for the replication setup d.
func (e *Engine) settings(d duty) (map[string]string, error) {
	s, err := e.isolatedValues(e.parameters())
	if err != nil {
		return nil, err
	}
	maps.Copy(s, map[string]string{
		"port": strconv.Itoa(e.cfg.Port), "listen_addresses": e.cfg.Listen, "unix_socket_directory": e.cfg.RunDir,
		"application_name": e.applicationName(d.upstream), "hot_standby": "on", "wal_receiver_timeout": silence(d.upstream),
	})
	if !e.cfg.DCF {
		s["synchronous_standby_names"], s["most_available_sync"], s["synchronous_commit"] = d.sync, "off", "on"
		s["enable_stream_replication"] = "on" // if this is off, commits never wait for standbys
	}
	// Each member has its own settings, which configuration sync from the primary would overwrite.
	if conf.Known("sync_config_strategy").Has(e.release) {
		s["sync_config_strategy"] = "none_node"
	}
	if e.cfg.DCF {
		s["enable_dcf"] = "on"
	}
	channels, err := e.channels(d)
	if err != nil {
		return nil, err
	}
	maps.Copy(s, channels)
	channels, err = e.crossChannels(d)
	maps.Copy(s, channels)
	return s, err
}

// silence returns the wal_receiver_timeout to use with an upstream. The receiver pings the upstream
// after half of that time (walreceiver.cpp: WalRcvrProcessData).
func silence(up ha.Upstream) string {
	const least = 100 * time.Millisecond
	d := defaultSilence
	if up.Patience > 0 {
		d = max(up.Patience, least)
	}
	return strconv.FormatInt(d.Milliseconds(), 10) + "ms"
}

// channels returns the values of replconninfo1 to 8: one per peer, ordered by name, then one for an
// upstream that is not a peer. The remaining ones are empty.
func (e *Engine) channels(d duty) (map[string]string, error) {
	peers := slices.Clone(e.cfg.Peers)
	if d.upstream.Address != "" {
		up, err := e.cfg.peerAt(d.upstream)
		if err != nil {
			return nil, err
		}
		same := func(p Peer) bool { return p.address() == up.address() }
		switch {
		case d.only:
			peers = []Peer{up}
		case !slices.ContainsFunc(peers, same):
			peers = append(peers, up)
		}
		if d.starts {
			peers = slices.Insert(slices.DeleteFunc(peers, same), 0, up) // see placeChannels
		}
	}
	if len(peers) > replconn.SlotsPerKind {
		return nil, fmt.Errorf("no replication channel is free for upstream %s at %s", d.upstream.Member, d.upstream.Address)
	}
	return e.channelsTo(peers, ownChannel)
}

const ownChannel = "replconninfo" // prefix of the channels within the cluster

// channelsTo returns the numbered channel settings whose names start with prefix. There is one
// channel per peer, and the unused settings are empty.
func (e *Engine) channelsTo(peers []Peer, prefix string) (map[string]string, error) {
	local, err := e.cfg.self().endpoint()
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for n := range replconn.SlotsPerKind {
		name := prefix + strconv.Itoa(n+1)
		if n >= len(peers) {
			values[name] = ""
			continue
		}
		remote, err := peers[n].endpoint()
		if err != nil {
			return nil, err
		}
		if prefix == ownChannel {
			// Without these ports a server starts no heartbeat thread (postmaster.cpp:
			// NeedHeartbeat). That thread delays shutdown by up to a second, and terminates a
			// healthy receiver if only the heartbeats are lost.
			local.HeartbeatPort, remote.HeartbeatPort = 0, 0
		}
		v := replconn.ValueOf(replconn.Channel{Local: local, Remote: remote})
		if err := v.Validate(); err != nil {
			return nil, err
		}
		values[name] = v.String()
	}
	return values, nil
}

// configure writes the replication setup d into postgresql.conf, and returns the new values of the
// settings that changed.
func (e *Engine) configure(ctx context.Context, d duty) (changed map[string]string, err error) {
	want, err := e.settings(d)
	if err != nil {
		return nil, err
	}
	written, err := e.conf.WrittenParameters()
	if err != nil {
		return nil, err
	}
	if name := e.dir.TablespaceNodeName(); d.starts && name != "" && want[gsconf.NodeParameter] == "" {
		want[gsconf.NodeParameter] = name
	}
	var timeout string
	edit := func(f *conf.File) error {
		changed = map[string]string{}
		if d.starts { // on a running server, SetParameters removes dropped parameters and reloads
			gsconf.EndOverrides(f, want, written)
		}
		gsconf.BeginOverrides(f, e.parameters(), written)
		want := maps.Clone(want)
		placeChannels(f, want, d)
		if own, _ := channelsInMap(want, ownChannel); own.hasHeartbeat() {
			want[silenceName] = silence(ha.Upstream{Patience: max(d.upstream.Patience, defaultSilence)})
		}
		timeout = want[silenceName]
		e.defaultPrune(f, want)
		for _, name := range slices.Sorted(maps.Keys(want)) {
			f.Spell(name) // otherwise configuration sync would not treat it as member-specific
			old, is := f.Get(name)
			if is && old.Value == want[name] || !is && want[name] == "" && strings.Contains(name, "replconninfo") {
				continue
			}
			changed[name] = want[name]
			if err := f.Set(name, want[name]); err != nil {
				return err
			}
		}
		if d.starts && d.upstream.TakeOver {
			f.Unset(streamMode)
		}
		return nil
	}
	e.assumed.wrote(d.sync)
	if err := conf.Edit(ctx, e.conf.Path(), edit); err != nil {
		return nil, err
	}
	e.keep.configured(d, timeout)
	if d.starts {
		return changed, e.conf.RecordParameters(e.parameters())
	}
	return changed, nil
}

// lint rejects a configuration with which the server would not start.
func (e *Engine) lint() error {
	c, err := conf.Load(e.conf.Path())
	if c == nil || err != nil {
		return err
	}
	return e.judge(c)
}

// CheckRestart implements ha.RestartChecker. It runs the same checks on postgresql.conf as Start,
// but skips the settings that Start rewrites. The gaussdb program then parses the file. Problems that
// appear only later in a start, such as insufficient memory, are not found.
func (e *Engine) CheckRestart(ctx context.Context) error {
	return e.do(ctx, "check restart", func(ctx context.Context) error {
		c, err := conf.Load(e.conf.Path())
		if c == nil || err != nil {
			return err
		}
		fresh, err := e.settings(duty{})
		if err != nil {
			return err
		}
		for f := range c.Files() {
			for name := range fresh {
				f.Unset(name)
			}
		}
		if err := e.judge(c); err != nil {
			return fmt.Errorf("%w: %w", ha.ErrWouldNotStart, err)
		}
		return e.checkNextStart(ctx)
	})
}

// judge returns the problems that would prevent a server from starting.
func (e *Engine) judge(c *conf.Config) error {
	var errs []error
	for _, p := range conf.Lint(c, e.release) {
		if p.Reason.IsFatal() && !(p.Reason == conf.ReasonUnknown && e.knows(p.Name)) {
			errs = append(errs, errors.New(p.String()))
		}
	}
	return errors.Join(errs...)
}

// lockFor returns the connection lock for following an upstream.
func (e *Engine) lockFor(up ha.Upstream) (ConnLock, error) {
	if up.Address == "" {
		return ConnLock{Mode: ConnForbidden}, nil
	}
	p, err := e.cfg.peerAt(up)
	if err != nil {
		return ConnLock{}, err
	}
	addr, err := netip.ParseAddr(p.Host)
	if err != nil {
		return ConnLock{}, err
	}
	end, err := p.endpoint()
	return ConnLock{Mode: ConnOnly, Host: addr, Port: end.Port}, err
}

// upstreamOf returns the upstream that a connection lock allows. The lock contains the replication
// port; the returned address uses the client port, which is one lower.
func (e *Engine) upstreamOf(l ConnLock) (ha.MemberID, string) {
	if l.Mode != ConnOnly || l.isDeaf() {
		return "", ""
	}
	address := Peer{Host: l.Host.String(), Port: int(l.Port) - 1}.address()
	if m := e.cfg.memberAt(address); m != "" {
		return m, address
	}
	if up, err := e.dir.ReadUpstream(); err == nil && up.Address == address {
		return up.Member, address
	}
	return "", address
}

// needsRestart reports whether a change to a parameter takes effect only at the next start.
func needsRestart(name string) bool {
	p, ok := conf.ParamByName(name)
	return ok && p.Apply == conf.ApplyRestart || !ok && name != "listen_addresses" && name != "application_name"
}

// sameSetting reports whether two values of a parameter are equivalent, even if they are spelled
// differently.
func sameSetting(name, a, b string) bool {
	p, ok := conf.ParamByName(name)
	if !ok {
		return a == b
	}
	va, aerr := p.Parse(a)
	vb, berr := p.Parse(b)
	if aerr != nil || berr != nil {
		return a == b
	}
	return va == vb
}
