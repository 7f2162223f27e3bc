// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestHostsThatTheEmbeddedStoreNeeds(t *testing.T) {
	for _, tt := range []struct{ peers, learner, failing, needed, advice string }{
		{peers: "m1=a m2=b", needed: "a,b", advice: "add a witness"},
		{peers: "m1=a m2=b w1=c"},
		{peers: "m1=a m2=b w1=c", learner: "w1", needed: "a,b", advice: "start w1"},
		{peers: "m1=a m2=b w1=c", failing: "w1", needed: "a,b", advice: "start w1"},
		{peers: "m1=a m2=b w1=b:7479", needed: "b", advice: "separate hosts"},
		{peers: "m1=a m2=b m3=c m4=d"},
	} {
		node := control.Node{Healthy: true, Failing: []string{tt.failing}}
		for text := range strings.FieldsSeq(tt.peers) {
			p, err := control.ParsePeer(text)
			testkit.Must(t, err)
			node.Peers = append(node.Peers, p)
			node.Members = append(node.Members, control.Member{Peer: p, Learner: p.Name == tt.learner})
		}
		node.Peer = node.Peers[0]
		got := new(Config).embeddedHosts(node)
		if got.Needed != tt.needed || got.Own != "a" || !strings.Contains(got.Advice, tt.advice) {
			t.Errorf("%+v: got %+v, want those hosts and that advice", tt, got)
		}
	}
}

func TestHostsThatEtcdNeeds(t *testing.T) {
	for _, tt := range []struct{ endpoints, needed, own string }{
		{"a:2379", "a", "a"},
		{"https://b:2379/", "b", ""},
		{"a:2379 http://B:2379", "a,b", "a"},
		{"a:2379 b:2379 c:2379", "", ""},
		{"b:2379 b:2479 c:2379", "b", ""},
		{"127.0.0.1:2379", "", ""},
	} {
		got := etcdHosts(strings.Fields(tt.endpoints), func(host string) bool { return host == "a" })
		if got.Needed != tt.needed || got.Own != tt.own {
			t.Errorf("etcdHosts(%q) = %+v, want the needed hosts %q and the own host %q", tt.endpoints, got, tt.needed, tt.own)
		}
	}
}
