// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"fmt"
	"iter"
	"strconv"
)

// The keys of a channel, as spelled in a setting.
const (
	KeyLocalHost           = "localhost"
	KeyLocalPort           = "localport"
	KeyLocalHeartbeatPort  = "localheartbeatport"
	KeyLocalService        = "localservice"
	KeyRemoteHost          = "remotehost"
	KeyRemotePort          = "remoteport"
	KeyRemoteHeartbeatPort = "remoteheartbeatport"
	KeyRemoteService       = "remoteservice"
	KeyRemoteNodeID        = "remotenodeid"
	KeyRemoteUwalHost      = "remoteuwalhost"
	KeyRemoteUwalPort      = "remoteuwalport"
	KeyIsCascade           = "iscascade"
	KeyIsCrossRegion       = "iscrossregion"
	KeySSLMode             = "sslmode"
)

// Endpoint is one side of a channel. Host and Port are required. A port of 0 means unset.
type Endpoint struct {
	Host Host
	// Port is the HA port ("localport", "remoteport"): WAL senders listen on it.
	Port uint16
	// HeartbeatPort is the port of the heartbeat thread. The thread runs only if at least one
	// channel has a heartbeat port on both sides.
	HeartbeatPort uint16
	// ServicePort is "localservice" or "remoteservice". The server ignores it, but the cluster
	// tools write it and gs_sdr requires it.
	ServicePort uint16
}

// Offsets from the SQL client port, by the convention of the cluster tools
// (gspylib/common/Common.py and gs_mergecluster in openGauss-OM). The server itself always listens
// on port+1.
const (
	haPortOffset        = 1
	servicePortOffset   = 4
	heartbeatPortOffset = 5
)

// DeriveEndpoint returns the endpoint of a member from its SQL port (GUC
// "port", 1 to 65530). The HA port is port+1, the service port is port+4, and the heartbeat port is
// port+5.
func DeriveEndpoint(host Host, port uint16) (Endpoint, error) {
	if port == 0 || port > 65535-heartbeatPortOffset {
		return Endpoint{}, fmt.Errorf("replconn: cannot derive the endpoint of %s: port %d is not between 1 and %d (three more ports, up to port+%d, are needed)",
			host, port, 65535-heartbeatPortOffset, heartbeatPortOffset)
	}
	return Endpoint{
		Host:          host,
		Port:          port + haPortOffset,
		HeartbeatPort: port + heartbeatPortOffset,
		ServicePort:   port + servicePortOffset,
	}, nil
}

// String returns "host:port", with brackets around an IPv6 address.
func (e Endpoint) String() string {
	host := e.Host.String()
	if addr, ok := e.Host.Addr(); ok && addr.Is6() {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(e.Port))
}

// Uwal describes the peer's UWAL service. Host and Port must be both set or both unset.
type Uwal struct {
	NodeID int32 // 0 or more; 0 means unset
	Host   Host
	Port   uint16
}

// Channel is one connection between this server and a peer. Channels can be compared with ==.
type Channel struct {
	Local  Endpoint // where this server listens
	Remote Endpoint // where the peer listens
	Uwal   Uwal     // the peer's UWAL service
	// IsCascade marks the peer as a cascade standby. In streaming disaster recovery, it marks a
	// channel within the cluster instead.
	IsCascade Flag
	// IsCrossRegion marks a channel to the other cluster in streaming disaster recovery.
	IsCrossRegion Flag
	SSLMode       SSLMode
	Extra         Extras
}

// Mirror returns the channel as seen from the peer, with the local and remote sides swapped. Uwal
// and IsCascade describe only the peer, so they are cleared. SSLMode and Extra are kept.
func (c Channel) Mirror() Channel {
	c.Local, c.Remote = c.Remote, c.Local
	c.Uwal = Uwal{}
	c.IsCascade = Unset
	return c
}

// String returns the channel in canonical form; see [Value.String].
func (c Channel) String() string { return string(c.appendTo(nil)) }

// appendTo writes the canonical form, with the keys in the order that the cluster tools use. The
// order matters: the openGauss Cluster Manager (CM) expects localhost and localport first, and
// gs_sdr expects the first eight fields (through remoteservice) in exactly this order. In addition,
// a host must not be the last token.
func (c Channel) appendTo(b []byte) []byte {
	b = c.Local.appendTo(b, KeyLocalHost, KeyLocalPort, KeyLocalHeartbeatPort, KeyLocalService)
	b = c.Remote.appendTo(b, KeyRemoteHost, KeyRemotePort, KeyRemoteHeartbeatPort, KeyRemoteService)
	if c.Uwal.NodeID != 0 || !c.Uwal.Host.IsZero() {
		b = strconv.AppendInt(appendKey(b, KeyRemoteNodeID), int64(c.Uwal.NodeID), 10)
	}
	if !c.Uwal.Host.IsZero() {
		b = c.Uwal.Host.appendTo(appendKey(b, KeyRemoteUwalHost))
	}
	b = appendPort(b, KeyRemoteUwalPort, c.Uwal.Port)
	b = appendText(b, KeyIsCascade, c.IsCascade.String())
	b = appendText(b, KeyIsCrossRegion, c.IsCrossRegion.String())
	b = appendText(b, KeySSLMode, c.SSLMode.String())
	if !c.Extra.IsEmpty() {
		b = append(append(b, ' '), c.Extra.text...)
	}
	return b
}

func (e Endpoint) appendTo(b []byte, host, port, heartbeat, service string) []byte {
	b = e.Host.appendTo(appendKey(b, host))
	b = strconv.AppendUint(appendKey(b, port), uint64(e.Port), 10)
	b = appendPort(b, heartbeat, e.HeartbeatPort)
	return appendPort(b, service, e.ServicePort)
}

func appendPort(b []byte, key string, port uint16) []byte {
	if port == 0 {
		return b
	}
	return strconv.AppendUint(appendKey(b, key), uint64(port), 10)
}

func appendText(b []byte, key, text string) []byte {
	if text == "" {
		return b
	}
	return appendPair(b, key, text)
}

// MarshalText implements [encoding.TextMarshaler] like [Value.MarshalText].
func (c Channel) MarshalText() ([]byte, error) { return ValueOf(c).MarshalText() }

// UnmarshalText implements [encoding.TextUnmarshaler] using [Parse]. The text must contain exactly
// one channel; otherwise the error matches [ErrInvalid].
func (c *Channel) UnmarshalText(text []byte) error {
	v, err := Parse(string(text))
	if err != nil {
		return err
	}
	if len(v.Channels) != 1 {
		return fmt.Errorf("%w: found %d channels, want one", ErrInvalid, len(v.Channels))
	}
	*c = v.Channels[0]
	return nil
}

// pairs yields every key and value of the canonical form.
func (c Channel) pairs() iter.Seq2[string, string] {
	return Extras{c.String()}.All()
}
