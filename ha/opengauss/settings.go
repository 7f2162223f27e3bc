// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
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
	if v, ok := s[gsconf.NapParameter]; ok {
		s[gsconf.NapParameter] = gsconf.WithShortNap(v)
	}
	return s
}

// settings returns the values of the managed parameters for the replication setup d.
func (mc *managedConfig) settings(d duty) (map[string]string, error) {
	s, err := mc.isolatedValues(mc.parameters())
	if err != nil {
		return nil, err
	}
	maps.Copy(s, map[string]string{
		"port": strconv.Itoa(mc.cfg.Port), "listen_addresses": mc.cfg.Listen, "unix_socket_directory": mc.cfg.RunDir,
		"application_name": mc.applicationName(d.upstream), "hot_standby": "on", "wal_receiver_timeout": silence(d.upstream),
	})
	if _, given := s[connectParameter]; !given && d.upstream.Patience > 0 {
		s[connectParameter] = connectTimeout(d.upstream.Patience)
	}
	if !mc.cfg.DCF {
		s["synchronous_standby_names"] = d.sync
		s["most_available_sync"] = "off"
		s["synchronous_commit"] = "on"
		s["enable_stream_replication"] = "on" // if this is off, commits never wait for standbys
	}
	// Each member has its own settings, which configuration sync from the primary would overwrite.
	if conf.Known("sync_config_strategy").Has(mc.programs.current().Release) {
		s["sync_config_strategy"] = "none_node"
	}
	if mc.cfg.DCF {
		s["enable_dcf"] = "on"
	}
	channels, err := mc.channels(d)
	if err != nil {
		return nil, err
	}
	maps.Copy(s, channels)
	channels, err = mc.crossChannels(d)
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

const connectParameter = "wal_receiver_connect_timeout"

// connectTimeout returns the value of connectParameter, in seconds. An upstream may take as long for a login as it may
// be silent. The timeout is no longer, because a promotion waits for a receiver that is connecting.
func connectTimeout(patience time.Duration) string {
	const least = 2 // the server's default
	return strconv.Itoa(max(int((patience+time.Second-1)/time.Second), least))
}

// channels returns the values of replconninfo1 to 8: one per peer, ordered by name, then one for an
// upstream that is not a peer. The remaining ones are empty.
func (mc *managedConfig) channels(d duty) (map[string]string, error) {
	peers := slices.Clone(mc.cfg.Peers)
	if d.upstream.Address != "" {
		up, err := mc.cfg.peerAt(d.upstream)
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
	return mc.channelsTo(peers, ownChannel)
}

const ownChannel = "replconninfo" // prefix of the channels within the cluster

// channelsTo returns the numbered channel settings whose names start with prefix. There is one
// channel per peer, and the unused settings are empty.
func (mc *managedConfig) channelsTo(peers []Peer, prefix string) (map[string]string, error) {
	local, err := mc.cfg.self().endpoint()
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
func (mc *managedConfig) configure(ctx context.Context, d duty) (changed map[string]string, err error) {
	want, err := mc.settings(d)
	if err != nil {
		return nil, err
	}
	written, err := mc.conf.WrittenParameters()
	if err != nil {
		return nil, err
	}
	if d.starts && want[gsconf.NodeParameter] == "" {
		name, err := mc.dir.TablespaceNodeName()
		if err != nil {
			return nil, err
		}
		if name != "" {
			want[gsconf.NodeParameter] = name
		}
	}
	var timeout string
	edit := func(f *conf.File) error {
		changed = map[string]string{}
		if d.starts { // on a running server, SetParameters removes dropped parameters and reloads
			gsconf.EndOverrides(f, want, written)
		}
		gsconf.BeginOverrides(f, mc.parameters(), written)
		want := maps.Clone(want)
		want[listenParameter] = mc.listenAddresses(ctx, f, d.starts)
		placeChannels(f, want, d)
		if own, _ := channelsInMap(want, ownChannel); own.hasHeartbeat() {
			want[silenceName] = silence(ha.Upstream{Patience: max(d.upstream.Patience, defaultSilence)})
		}
		timeout = want[silenceName]
		mc.defaultPrune(f, want)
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
			f.Unset(gsconf.StreamMode)
		}
		return nil
	}
	mc.assumed.wrote(d.sync)
	if err := mc.conf.Edit(ctx, edit); err != nil {
		return nil, err
	}
	mc.keep.configured(d, timeout)
	if d.starts {
		return changed, mc.conf.RecordParameters(mc.parameters())
	}
	return changed, nil
}

// CheckRestart implements ha.RestartChecker. The gaussdb program checks the postgresql.conf that Start would
// write. Problems that appear only later in a start, such as insufficient memory, are not found.
func (e *Engine) CheckRestart(ctx context.Context) error {
	return e.do(ctx, "check restart", func(ctx context.Context) error {
		return cmp.Or(e.upgrader.checkCatalog(ctx), e.managed.checkRestart(ctx, e.programs.current()))
	})
}

func (mc *managedConfig) checkRestart(ctx context.Context, in *installed) error {
	if mc.shared != nil {
		return mc.checkSharedStart(ctx, in)
	}
	return mc.checkNextStart(ctx, in)
}

// lockFor returns the connection lock for following an upstream.
func (mc *managedConfig) lockFor(up ha.Upstream) (ConnLock, error) {
	if up.Address == "" {
		return ConnLock{Mode: ConnForbidden}, nil
	}
	p, err := mc.cfg.peerAt(up)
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
func (mc *managedConfig) upstreamOf(l ConnLock) (ha.MemberID, string) {
	if l.Mode != ConnOnly || l.isDeaf() {
		return "", ""
	}
	address := Peer{Host: l.Host.String(), Port: int(l.Port) - 1}.address()
	if m := mc.cfg.memberAt(address); m != "" {
		return m, address
	}
	if up, err := mc.dir.ReadUpstream(); err == nil && up.Address == address {
		return up.Member, address
	}
	return "", address
}

// needsRestart reports whether a change to a parameter takes effect only at the next start.
func needsRestart(name string) bool {
	p, ok := conf.ParamByName(name)
	return ok && p.Apply == conf.ApplyRestart || !ok && name != "listen_addresses" && name != "application_name"
}
