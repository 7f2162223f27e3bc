// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

// replies tracks how long each standby has been silent. No view of openGauss shows that, but the kernel counts
// the bytes that a connection receives, and only the standby's WAL receiver sends any: after it has received
// WAL, when it has heard nothing for half of wal_receiver_timeout, and once every wal_receiver_status_interval.
// If the count differs between two observations, a reply arrived after the first one began.
type replies struct {
	mu    sync.Mutex
	clock monotime.Clock // started by the first update
	last  time.Duration  // when the previous counts were requested
	of    map[Channel]reply
	// works is set once the kernel has reported a count. It stays set, because the primary has then promised
	// its successor a short wait, and must treat a standby that it cannot observe as silent.
	works bool
}

// reply is the latest reply on a connection.
type reply struct {
	count uint64
	heard time.Duration // the reply arrived after this time
}

// unknownSilence is how long a standby counts as silent if the time of its last reply is unknown.
const unknownSilence = time.Hour

// update sets the Silent field of the streaming receivers, and returns [ha.Observation].Hears. It leaves the
// receivers unchanged on a host where received is not supported.
func (r *replies) update(senders []Downstream, receivers []ha.Receiver, received func(Channel) (uint64, error)) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.of == nil {
		r.clock = monotime.Start()
	}
	asked := r.clock.Since()
	now := map[Channel]reply{}
	unsupported := false
	silent := map[ha.MemberID]time.Duration{}
	for _, s := range senders {
		if s.State != SenderStreaming {
			continue
		}
		count, err := received(s.Channel)
		if err != nil {
			unsupported = unsupported || errors.Is(err, errors.ErrUnsupported)
			continue
		}
		at, known := r.of[s.Channel]
		switch {
		case !known:
			at = reply{count, asked - unknownSilence}
		case at.count != count:
			at = reply{count, r.last}
		}
		now[s.Channel], r.works = at, true
		m := memberNamed(s.Name)
		if other, found := silent[m]; !found || asked-at.heard < other { // an old connection is listed until it times out
			silent[m] = asked - at.heard
		}
	}
	r.last, r.of = asked, now
	if unsupported && !r.works {
		return false
	}
	for i := range receivers {
		if receivers[i].Streaming {
			receivers[i].Silent = cmp.Or(silent[receivers[i].Member], unknownSilence)
		}
	}
	return r.works
}

// received returns how many bytes the local end of a connection has received.
func (c Channel) received() (uint64, error) {
	t, err := c.traffic()
	return t.Bytes, err
}

// idle returns how long the local end of a connection has received nothing, or 0 if that is unknown.
func (c Channel) idle() time.Duration {
	t, err := c.traffic()
	if err != nil {
		return 0
	}
	return t.Idle
}

func (c Channel) traffic() (engine.Traffic, error) {
	local, lerr := netip.ParseAddr(c.Local.Host)
	remote, rerr := netip.ParseAddr(c.Remote.Host)
	if lerr != nil || rerr != nil {
		return engine.Traffic{}, fmt.Errorf("%w: the server does not show the addresses of the connection", errors.ErrUnsupported)
	}
	return engine.Received(netip.AddrPortFrom(local.Unmap(), uint16(c.Local.Port)), netip.AddrPortFrom(remote.Unmap(), uint16(c.Remote.Port)))
}
