// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command sitesettings generates the replication settings of an openGauss cluster at two sites,
// checks them, and shows how the check reports a wrong port. It needs no server.
package main

import (
	"fmt"
	"log"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	mesh := replconn.Mesh{Recovery: replconn.RecoveryStreaming}
	for site, name := range []string{"north", "south"} {
		for n := 1; n <= 2; n++ {
			host, err := replconn.ParseHost(fmt.Sprintf("10.%d.0.%d", site+1, n))
			if err != nil {
				return err
			}
			endpoint, err := replconn.DeriveEndpoint(host, 26000) // the other ports follow from the SQL port
			if err != nil {
				return err
			}
			mesh.Members = append(mesh.Members, replconn.Member{Name: fmt.Sprint(name, n), Cluster: site, Endpoint: endpoint})
		}
	}
	members, err := mesh.Settings()
	if err != nil {
		return err
	}

	// conf.Edit changes a file on disk in the same way.
	var files []*conf.File
	for _, m := range members {
		file := conf.Parse(m.Member, "port = 26000\n")
		for slot, text := range m.Settings.All() {
			if err := file.Set(slot.String(), text); err != nil {
				return err
			}
		}
		files = append(files, file)
	}
	fmt.Printf("postgresql.conf of %s:\n%s\n", files[0].Name(), files[0])
	check(files)

	fmt.Println("\nafter a wrong edit on south2:")
	files[3] = conf.Parse("south2", strings.Replace(files[3].String(), "remoteheartbeatport=26005", "remoteheartbeatport=26050", 1))
	check(files)
	return nil
}

// check reads the channels from the files of all members, and prints their problems.
func check(files []*conf.File) {
	var members []replconn.MemberSettings
	for _, file := range files {
		m := replconn.MemberSettings{Member: file.Name()}
		for slot := range replconn.Slots() {
			if setting, ok := file.Get(slot.String()); ok {
				m.Settings = m.Settings.With(slot, setting.Value)
			}
		}
		for _, finding := range m.Settings.Lint() {
			fmt.Printf("%s: %s\n", m.Member, finding)
		}
		members = append(members, m)
	}
	mesh, conflicts := replconn.Rebuild(members)
	fmt.Printf("%d members, %s disaster recovery, conflicts: %d\n", len(mesh.Members), mesh.Recovery, len(conflicts))
	for _, c := range conflicts {
		fmt.Println(c)
	}
}
