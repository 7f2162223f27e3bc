// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/replconn"
)

func TestEachPairMayHaveItsOwnEndpoints(t *testing.T) {
	for _, c := range []struct {
		name string
		end  func(own, peer int) (host string, port int)
		typo [2]string // in the second channel of the first member
		want []replconn.ConflictKind
	}{
		{name: "ports", end: func(own, peer int) (string, int) { return fmt.Sprint("10.0.0.", own), 5430 + 2*(own+peer) }},
		{name: "networks", end: func(own, peer int) (string, int) { return fmt.Sprintf("10.0.%d.%d", own+peer, own), 5433 }},
		{"wrong heartbeat", func(own, peer int) (string, int) { return fmt.Sprint("10.0.0.", own), 5430 + 2*(own+peer) },
			[2]string{"remoteheartbeatport=5439", "remoteheartbeatport=5437"}, []replconn.ConflictKind{replconn.ConflictRemote}},
		{name: "shared socket", want: []replconn.ConflictKind{replconn.ConflictPort}, end: func(own, peer int) (string, int) {
			if peer == 3 {
				return "10.0.0.1", 7000
			}
			if own == 3 {
				return "10.0.0.3", 5000 + 10*peer
			}
			return "10.0.0.1", 5000 + 10*own
		}},
	} {
		var all []replconn.MemberSettings
		for own := 1; own <= 3; own++ {
			m := replconn.MemberSettings{Member: fmt.Sprint("m", own)}
			for i, peer := range slices.DeleteFunc([]int{1, 2, 3}, func(n int) bool { return n == own }) {
				local, localPort := c.end(own, peer)
				remote, remotePort := c.end(peer, own)
				text := fmt.Sprintf("localhost=%s localport=%d localheartbeatport=%d remotehost=%s remoteport=%d remoteheartbeatport=%d",
					local, localPort, localPort+1, remote, remotePort, remotePort+1)
				if own == 1 && i == 1 {
					text = strings.Replace(text, c.typo[0], c.typo[1], 1)
				}
				m.Settings = m.Settings.With(replconn.Own(i+1), text)
			}
			all = append(all, m)
		}
		_, found := replconn.Rebuild(all)
		if !slices.EqualFunc(found, c.want, func(f replconn.Conflict, kind replconn.ConflictKind) bool { return f.Kind == kind }) {
			t.Errorf("%s: Rebuild reports %v, want %v", c.name, found, c.want)
		}
	}
}
