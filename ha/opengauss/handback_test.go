// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

func TestHandBackRestoresSettings(t *testing.T) {
	const (
		channel   = "localhost=10.0.0.11 localport=15401 remotehost=10.0.0.12 remoteport=15401"
		heartbeat = channel + " localheartbeatport=15405 remoteheartbeatport=15405"
		managed   = "listen_addresses = '*'\nunix_socket_directory = '/data/dn.run'\nwal_receiver_timeout = 1000ms\nmost_available_sync = off\n" +
			"synchronous_standby_names = 'ANY 1 (\"dn_6002\")'\nreplconninfo1 = '" + channel + "'\n"
	)
	for name, tt := range map[string]struct {
		original string
		set      ha.SyncSet
		want     map[string]string
	}{
		"an adopted server": {
			original: "listen_addresses = '10.0.0.11'\nmost_available_sync = on\nreplconninfo1 = '" + heartbeat + "'\n",
			set:      ha.SyncSet{K: 1, Members: []ha.MemberID{"dn_6002", "dn_6003"}},
			want: map[string]string{"listen_addresses": "*", "most_available_sync": "on", "replconninfo1": heartbeat,
				"synchronous_standby_names": "ANY 1(dn_6002,dn_6003)", "unix_socket_directory": "", "wal_receiver_timeout": ""},
		},
		"a server without a record": {want: map[string]string{"replconninfo1": channel, "synchronous_standby_names": ""}},
	} {
		f := conf.Parse("postgresql.conf", managed)
		if err := restoreOriginal(f, conf.Parse("original.conf", tt.original), tt.set); err != nil {
			t.Fatal(err)
		}
		for key, want := range tt.want {
			if got, _ := f.Get(key); got.Value != want {
				t.Errorf("%s: %s = %q, want %q", name, key, got.Value, want)
			}
		}
	}
}

func TestAdoptionKeepsListenAddresses(t *testing.T) {
	const host = "10.0.0.11"
	for _, tt := range []struct{ theirs, ours, want string }{
		{"localhost, 127.0.0.1,10.0.0.11", host, ""},
		{"*", host, "*"},
		{"db1", host, "db1"},
		{"*", "localhost,10.0.0.11", ""},
		{"localhost,10.0.0.11,10.0.0.100", "localhost,10.0.0.11", "10.0.0.100"},
		{"localhost,10.0.0.11,10.0.0.100", "*", ""},
		{"10.0.0.11,10.0.1.11", "10.0.0.11, 10.0.1.11", ""},
	} {
		if got := droppedAddress(tt.theirs, tt.ours, host); got != tt.want {
			t.Errorf("droppedAddress(%q, %q) = %q, want %q", tt.theirs, tt.ours, got, tt.want)
		}
	}
}
