// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"os/user"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	pairMembers = " m1=127.0.0.1 m2=127.0.0.2"
	pairWitness = " --witness w1=127.0.0.3"
)

func inPostgresDir(t *testing.T) {
	if _, err := user.Lookup("postgres"); err != nil && os.Getuid() == 0 {
		t.Skipf("needs the user postgres when run as root: %v", err)
	}
	t.Chdir(testkit.ShortDir(t))
}

// checkWitness gives a witness one secret of the member m1.yaml, writes its file with a command, and checks that they form one store.
func checkWitness(t *testing.T, command, secret string) {
	t.Helper()
	command += " --name w1 --data-dir w1/lib/data -c w1/member.yaml"
	withoutStore(t, command, exitError, "w1/secrets/"+secret+" is missing")
	text, err := os.ReadFile("secrets/" + secret)
	testkit.Must(t, err)
	testkit.Must(t, os.MkdirAll("w1/secrets", 0o755))
	testkit.Must(t, os.WriteFile("w1/secrets/"+secret, text, 0o644))
	withoutStore(t, command, exitDone, "for witness w1")

	m1, err := member.Load("m1.yaml")
	testkit.Must(t, err)
	w1, err := member.Load("w1/member.yaml")
	testkit.Must(t, err)
	want, err := m1.EmbeddedConfig()
	testkit.Must(t, err)
	got, err := w1.EmbeddedConfig()
	testkit.Must(t, err)
	if got.Cluster != want.Cluster || len(got.Peers) != 3 || !slices.Equal(got.Peers, want.Peers) || got.Secret != want.Secret {
		t.Errorf("the witness has the store %+v, want that of the member, %+v", got, want)
	}
	if warnings := append(m1.Warnings(), w1.Warnings()...); !w1.Witness || len(warnings) > 0 {
		t.Errorf("witness = %v with the warnings %v, want true and none", w1.Witness, warnings)
	}
	if d := m1.Settings.Durability; d != (ha.Durability{K: 1, Degrade: 5 * time.Second}) {
		t.Errorf("the member's durability is %+v, want k 1 and degrade 5s", d)
	}
}

func TestInitWritesAPairWithAWitness(t *testing.T) {
	for flags, secret := range map[string]string{"": "replication-password", " --tls": "store-secret"} {
		t.Run(secret, func(t *testing.T) {
			inPostgresDir(t)
			command := "init --cluster orders" + flags + pairMembers + pairWitness
			withoutStore(t, command+" --name m1 --data-dir lib/data -c m1.yaml", exitDone, "secrets/"+secret+". Copy that file")
			checkWitness(t, command, secret)
		})
	}
}

func TestInitRefusesAUselessWitness(t *testing.T) {
	inPostgresDir(t)
	const create = "init --cluster orders --name m1 --data-dir lib/data -c m1.yaml"
	for arguments, want := range map[string]string{
		pairWitness:                   "at least two members",
		" m1=127.0.0.1" + pairWitness: "at least two members",
		pairMembers + pairWitness + " --etcd 127.0.0.1:1": "external etcd",
		pairMembers + " --witness w1=127.0.0.2":           "needs a host of its own",
		pairMembers + " --witness m2=127.0.0.3":           "listed twice",
		pairMembers + " --witness 127.0.0.3":              "want NAME=HOST",
	} {
		withoutStore(t, create+arguments, exitUsage, want)
	}
	withoutStore(t, "import-patroni patroni.yml"+pairWitness, exitUsage, "at least two members in --peers")
	withoutStore(t, create+pairMembers, exitDone, "the database stops accepting writes when either host fails")
}

func TestInitAdoptsAPair(t *testing.T) {
	dir := inOpenGaussDir(t)
	installServer(t, dir, 1, "replconninfo2 = ''\nreplconninfo3 = ''\nsynchronous_standby_names = '*'\nmost_available_sync = on")
	xml, _, _ := strings.Cut(strings.Replace(installationXML, ",c,DIR/dn,d,DIR/dn", "", 1), `<DEVICE><PARAM name="name" value="c"/>`)
	testkit.Must(t, os.WriteFile("cluster.xml", []byte(strings.ReplaceAll(xml, "DIR", dir)+"</DEVICELIST></ROOT>"), 0o600))
	const adopt = "init --adopt cluster.xml"
	withoutStore(t, adopt+" --name dn_6001 -c alone.yaml", exitDone, "the database stops accepting writes when either host fails")
	withoutStore(t, adopt+pairWitness+" --name dn_6001 -c m1.yaml", exitDone, "member dn_6001")
	for file, want := range map[string]bool{"alone.yaml": false, "m1.yaml": true} {
		text, err := os.ReadFile(file)
		if got := strings.Contains(string(text), "degrade replaces most_available_sync"); err != nil || got != want {
			t.Errorf("%s says that degrade replaces most_available_sync: %v, %v; want %v", file, got, err, want)
		}
	}
	testkit.Must(t, os.RemoveAll("dn")) // the witness's host has no server
	checkWitness(t, adopt+pairWitness, "replication-password")
}
