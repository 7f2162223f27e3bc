// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"maps"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/replconn"
)

func channelToHost(n int) string {
	return fmt.Sprintf("localhost=10.0.0.1 localport=5433 remotehost=10.0.0.%d remoteport=5433", n)
}

func flagged(n int) string { return channelToHost(n) + " iscascade=true" }

func TestPlaceChannels(t *testing.T) {
	c := channelToHost
	adopted := "localhost=10.0.0.1 localport=5433 localheartbeatport=5437 remotehost=10.0.0.2 remoteport=5433 remoteheartbeatport=5437"
	ofSDR := c(2) + " iscascade=true iscrossregion=false"
	for name, tc := range map[string]struct {
		oldOwn, oldCross, own, cross, wantOwn, wantCross channelSet
		duty                                             duty
	}{
		"another order":     {oldOwn: channelSet{c(3), c(2)}, own: channelSet{c(2), c(3)}, wantOwn: channelSet{c(3), c(2)}},
		"member added":      {oldOwn: channelSet{c(3), c(4)}, own: channelSet{c(2), c(3), c(4)}, wantOwn: channelSet{c(3), c(4), c(2)}},
		"member removed":    {oldOwn: channelSet{c(2), c(3), c(4)}, own: channelSet{c(2), c(4)}, wantOwn: channelSet{c(2), "", c(4)}},
		"first removed":     {oldOwn: channelSet{c(2), c(3)}, own: channelSet{c(3)}, wantOwn: channelSet{flagged(3), c(3)}},
		"duplicate stays":   {oldOwn: channelSet{flagged(3), c(3)}, own: channelSet{c(3)}, wantOwn: channelSet{flagged(3), c(3)}},
		"all removed":       {oldOwn: channelSet{c(2)}},
		"adopted channels":  {oldOwn: channelSet{adopted, flagged(3)}, own: channelSet{c(2), c(3)}, wantOwn: channelSet{adopted, flagged(3)}},
		"channel of gs_sdr": {oldOwn: channelSet{ofSDR}, own: channelSet{c(2)}, wantOwn: channelSet{c(2)}},
		"other cluster added": {
			oldOwn: channelSet{c(2)}, own: channelSet{c(2)}, wantOwn: channelSet{c(2)},
			cross: channelSet{c(11), c(12)}, wantCross: channelSet{6: c(12), 7: c(11)},
		},
		"other cluster removed": {
			oldOwn: channelSet{c(2)}, own: channelSet{c(2)}, wantOwn: channelSet{c(2)},
			oldCross: channelSet{0: c(11), 1: c(12), 7: c(13)}, wantCross: channelSet{c(11)},
		},
		"start": {
			duty: duty{starts: true}, oldOwn: channelSet{c(2), flagged(3)}, own: channelSet{c(3), c(2)}, wantOwn: channelSet{c(3), c(2)},
			oldCross: channelSet{c(11)}, cross: channelSet{c(11)}, wantCross: channelSet{7: c(11)},
		},
		"build": {
			duty: duty{only: true}, oldOwn: channelSet{c(2), c(11)}, own: channelSet{c(11)}, wantOwn: channelSet{c(11)},
			cross: channelSet{c(11)}, wantCross: channelSet{c(11)},
		},
	} {
		old, values, f := map[string]string{}, map[string]string{}, conf.Parse(gsdata.ConfFile, "")
		tc.oldOwn.store(old, ownChannel)
		tc.oldCross.store(old, crossPrefix)
		for name, value := range old {
			if err := f.Set(name, value); err != nil {
				t.Fatal(err)
			}
		}
		tc.own.store(values, ownChannel)
		tc.cross.store(values, crossPrefix)
		placeChannels(f, values, tc.duty)
		own, _ := channelsInMap(values, ownChannel)
		cross, _ := channelsInMap(values, crossPrefix)
		if own != tc.wantOwn || cross != tc.wantCross {
			t.Errorf("%s:\n got %q %q\nwant %q %q", name, own, cross, tc.wantOwn, tc.wantCross)
		}
	}
}

func TestPlaceOwnWithAllPositionsInUse(t *testing.T) {
	var old, want channelSet
	for i := range replconn.SlotsPerKind {
		old[i], want[i] = channelToHost(max(i, 1)+1), channelToHost(i+2)
	}
	if got := placeOwn(old, want); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFlagChannels(t *testing.T) {
	c := channelToHost
	second := []Peer{{Host: "10.0.0.2", Port: 5432}}
	for name, tc := range map[string]struct {
		own, cross channelSet
		use        standbyUse
		want       map[string]string
	}{
		"cascade standby":   {own: channelSet{c(2), c(3)}, use: standbyUse{expected: second}, want: map[string]string{"replconninfo2": flagged(3)}},
		"moves to primary":  {own: channelSet{flagged(2)}, use: standbyUse{expected: second}, want: map[string]string{"replconninfo1": c(2)}},
		"duplicate":         {own: channelSet{flagged(2), c(2)}, use: standbyUse{expected: second}},
		"no site follows":   {cross: channelSet{7: c(11)}, want: map[string]string{"cross_cluster_replconninfo8": flagged(11)}},
		"shared position":   {own: channelSet{c(2)}, cross: channelSet{c(11)}, use: standbyUse{expected: second}},
		"unmanaged standby": {own: channelSet{c(2), c(3)}, use: standbyUse{others: 1, hosts: []string{"10.0.0.3"}}, want: map[string]string{"replconninfo1": flagged(2)}},
		"a site follows": {
			cross: channelSet{6: flagged(12), 7: flagged(11)}, use: standbyUse{others: 1, hosts: []string{"10.0.0.11"}},
			want: map[string]string{"cross_cluster_replconninfo8": c(11)},
		},
	} {
		if got := flagChannels(tc.own, tc.cross, tc.use); !maps.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
