// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const northFile = `cluster: north
name: m1    # a comment
engine: opengauss
address: 10.0.0.11:15400
dataDir: /srv/data
store: {embedded: {peers: [m1=10.0.0.11, m2=10.0.0.12, w=10.0.0.13], dir: /srv/store}}
replication:
  password: {file: /etc/db/password}
  peers: [{name: m2, address: "10.0.0.12:15400"}]
server:
  access: [host all app 10.0.0.0/24 sha256, host all bi 10.9.0.0/16 sha256]
  parameters: {work_mem: 8MB, archive_command: "/bin/cp %p /archive/%f"}
hooks: {changed: {run: [/bin/true]}}
setup: {roles: [{name: app, password: {file: /etc/db/app}}]}
`

func southMembers() []string { return []string{"s1=10.2.0.11", "s2=10.2.0.12", "s3=10.2.0.13"} }

func TestPartnerChangesOnlyItsKeys(t *testing.T) {
	before, err := Parse("north", []byte(northFile))
	testkit.Must(t, err)
	text, after, err := withPartner("north", northFile, "south", southMembers())
	testkit.Must(t, err)
	if got, want := differences(&before, &after), []string{"partner", "replication.otherCluster"}; !slices.Equal(got, want) {
		t.Errorf("the changed keys are %q, want %q", got, want)
	}
	if !strings.Contains(text, "# a comment") || !slices.Contains(after.Replication.OtherCluster, "10.2.0.13:15400") {
		t.Errorf("the file lacks its comment, or a server of south:\n%s", text)
	}
	if again, _, err := withPartner("north", text, "south", southMembers()); again != text {
		t.Errorf("a second run gives %v and\n%s\nwant the same file", err, again)
	}
	for _, tt := range []struct{ file, cluster, member, want string }{
		{text, "west", "w1=10.3.0.11", "already has the partner south"},
		{northFile, "north", "s1=10.2.0.11", "is this cluster"},
		{northFile, "south", "s1=db.example", "want NAME=IP"},
		{northFile, "south", "s1=10.0.0.11", "list the members of the new site"},
		{strings.Replace(northFile, "{file: /etc/db/password}", "{env: PASSWORD}", 1), "south", "s1=10.2.0.11", "must be {file: PATH}"},
	} {
		if _, _, err := withPartner("north", tt.file, tt.cluster, []string{tt.member}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("withPartner(%s, %s) = %v, want %q", tt.cluster, tt.member, err, tt.want)
		}
	}
}

func TestStandbySiteIsDerivedFromTheFirst(t *testing.T) {
	_, north, err := withPartner("north", northFile, "south", southMembers())
	testkit.Must(t, err)
	s, copies, err := newStandbySite(north, InitOptions{Name: "s2"}, secretsBeside("/etc/gausskit/member.yaml"))
	testkit.Must(t, err)
	if want := map[string]string{"/etc/gausskit/secrets/password": "/etc/db/password"}; !reflect.DeepEqual(copies, want) {
		t.Errorf("the secrets to copy are %v, want %v", copies, want)
	}
	s.subnet, s.servers = "10.2.0.0/24", []string{"10.0.0.11:15400", "10.0.0.12:15400"}
	c := s.config()
	testkit.Must(t, c.Validate())
	for key, tt := range map[string]struct{ got, want any }{
		"address":    {c.Address, "10.2.0.12:15400"},
		"peers":      {c.Replication.Peers, []Peer{{"s1", "10.2.0.11:15400"}, {"s3", "10.2.0.13:15400"}}},
		"standbyOf":  {*c.StandbyOf, ha.Source{Cluster: "north", Addresses: s.servers}},
		"durability": {c.Settings.Durability, ha.Durability{K: 1, Quorum: true}},
		"access":     {c.Server.Access, []string{"host all app 10.0.0.0/24 sha256", "host all app 10.2.0.0/24 sha256", "host all bi 10.9.0.0/16 sha256"}},
		"omitted":    {omittedKeys(&s.source, &c), []string{"hooks.changed", "server.parameters.archive_command"}},
	} {
		if !reflect.DeepEqual(tt.got, tt.want) {
			t.Errorf("%s = %v, want %v", key, tt.got, tt.want)
		}
	}
}
