// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
)

// channelName returns the name of a channel, which MariaDB calls a connection.
func channelName(c row) string { return c["channel_name"] + c["connection_name"] }

// focus limits an operation to the channel that the snapshot names as the member's upstream. If the
// snapshot shows a primary, the channels that it had then are set aside.
func (r *reading) focus(m topology.Member) error {
	r.shared = len(r.channels) > 1
	switch {
	case m.Role == topology.Primary && len(m.Sources) > 0:
		r.ignore = func(c row) bool {
			return slices.ContainsFunc(m.Sources, func(u topology.Upstream) bool { return u.Channel == channelName(c) && mayComeFrom(u.Address, c) })
		}
	case r.shared && m.Upstream != nil:
		r.ignore = func(c row) bool { return channelName(c) != m.Upstream.Channel }
	}
	r.setChannels(r.channels)
	if len(r.channels) > 1 || (len(r.channels) == 0 && r.shared && m.Role != topology.Primary) {
		return fmt.Errorf("the replication channels of %s have changed since the last poll", m.Address)
	}
	return nil
}

// mayComeFrom compares a channel with an address from a snapshot. The collector may have rewritten the
// host, so a channel whose host is spelled differently counts as the same while it is not running.
func mayComeFrom(address string, c row) bool {
	host, port, _ := net.SplitHostPort(address) // snapshots have valid addresses
	return port == c["source_port"] && (strings.EqualFold(host, c["source_host"]) || !receiverRuns(c))
}

// setChannels divides the server's channels into those that the operation concerns and the others.
func (r *reading) setChannels(all []row) {
	r.channels, r.ignored = nil, nil
	for _, c := range all {
		if r.ignore != nil && r.ignore(c) {
			r.ignored = append(r.ignored, c)
		} else {
			r.channels = append(r.channels, c)
		}
	}
}

// reuseChannel handles the channel that a former primary had while it was a primary. If it comes from
// the new source, it is kept with its login and options. Otherwise it is removed, and its name is
// used for the new channel.
func (o *operation) reuseChannel(ctx context.Context, source *operation) (kept bool, err error) {
	if len(o.ignored) == 0 {
		o.ignore = nil
		return false, nil
	}
	i := slices.IndexFunc(o.ignored, func(c row) bool { return c["source_server_id"] == source.variables["server_id"] && receiverRuns(c) })
	c := o.ignored[max(i, 0)]
	o.ignore, o.channels = func(other row) bool { return channelName(other) != channelName(c) }, []row{c}
	if err := o.onChannel(ctx, "STOP REPLICA"); err != nil || i >= 0 {
		return i >= 0, err
	}
	return false, o.onChannel(ctx, "RESET REPLICA ALL")
}

// pausingOthers calls f while the receivers of a semi-sync replica's other sources are stopped. The
// server keeps one semi-sync state for all channels, so a receiver fails on its next event once
// another one has stopped. That may already have happened during the detach.
func (o *operation) pausingOthers(ctx context.Context, m topology.Member, f func() error) (err error) {
	if o.channel() == nil || !o.variables.on(replicaEnabled) {
		return f()
	}
	var paused []row
	for _, c := range o.ignored {
		streamed := func(u topology.Upstream) bool { return u.Channel == channelName(c) && u.State == topology.Streaming }
		if failed := threadError(c, "io") != "" && slices.ContainsFunc(m.Sources, streamed); failed || receiverRuns(c) {
			paused = append(paused, c)
			err = errors.Join(err, o.exec(ctx, o.naming(c, o.sql("STOP REPLICA IO_THREAD"))))
		}
	}
	if err == nil {
		err = f()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreTimeout)
	defer cancel()
	for _, c := range paused {
		start := o.naming(c, o.sql("START REPLICA IO_THREAD"))
		err = errors.Join(err, o.driver.use(ctx, o.address, func(s *session) error { return s.exec(ctx, start) }))
	}
	return err
}

// channelTLS returns the TLS options of a channel.
func channelTLS(c row) topology.ChannelTLS {
	if c["source_ssl_allowed"] != "Yes" {
		return topology.ChannelTLS{}
	}
	t := topology.ChannelTLS{
		Enabled: true, Verify: c["source_ssl_verify_server_cert"] == "Yes", CA: c["source_ssl_ca_file"], CAPath: c["source_ssl_ca_path"],
		Cert: c["source_ssl_cert"], Key: c["source_ssl_key"], Cipher: c["source_ssl_cipher"], Versions: c["source_tls_version"],
	}
	// Some MariaDB releases repeat the CA's paths in the columns for revocation lists.
	if c["source_ssl_crl"] != t.CA {
		t.CRL = c["source_ssl_crl"]
	}
	if c["source_ssl_crlpath"] != t.CAPath {
		t.CRLPath = c["source_ssl_crlpath"]
	}
	return t
}

// tlsOptions returns the options of CHANGE REPLICATION SOURCE that set up TLS.
func (r release) tlsOptions(t topology.ChannelTLS) string {
	verify := 0
	if t.Verify {
		verify = 1
	}
	options := r.sql("SOURCE_SSL = 1, SOURCE_SSL_VERIFY_SERVER_CERT = %d", verify)
	for _, option := range [][2]string{
		{"SSL_CA", t.CA}, {"SSL_CAPATH", t.CAPath}, {"SSL_CERT", t.Cert}, {"SSL_KEY", t.Key},
		{"SSL_CRL", t.CRL}, {"SSL_CRLPATH", t.CRLPath}, {"SSL_CIPHER", t.Cipher}, {"TLS_VERSION", t.Versions},
	} {
		if option[1] != "" {
			options += r.sql(", SOURCE_%s = %s", option[0], quote(option[1]))
		}
	}
	return options
}
