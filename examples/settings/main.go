// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command settings is the program on the front page. It generates, reads and checks replconninfo and dcf_config.
package main

import (
	"fmt"
	"log"
	"net/netip"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/replconn"
)

func main() {
	var mesh replconn.Mesh
	var nodes []dcf.Node
	for i, ip := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
		addr := netip.MustParseAddr(ip)
		endpoint := replconn.Endpoint{Host: replconn.HostFrom(addr), Port: 5433}
		mesh.Members = append(mesh.Members, replconn.Member{Name: fmt.Sprint("m", i+1), Endpoint: endpoint})
		nodes = append(nodes, dcf.Node{ID: i + 1, Addr: netip.AddrPortFrom(addr, 16683), Role: dcf.RoleFollower})
	}
	members, err := mesh.Settings()
	if err != nil {
		log.Fatal(err)
	}
	for slot, text := range members[0].Settings.All() {
		fmt.Printf("%s = '%s'\n", slot, text)
	}
	group := dcf.ConfigOf(nodes...)
	fmt.Printf("dcf_config = '%s'\n", group.Canonical())
	fmt.Println("nodes 1 and 3 are a majority:", group.Votes(dcf.ServerStream).IsMajority(1, 3))

	_, err = replconn.Parse("localhost=10.0.0.1 localport=5433 remotehost=10.0.0.2 remoteport=75433")
	fmt.Println(err)
}
