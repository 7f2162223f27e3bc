// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"fmt"
	"log"
	"net/netip"

	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// This example reads the JSON file of gs_sdr, and derives a server's channel to the other site.
func Example() {
	relation, err := gssdr.ParseJSON("sites.json", []byte(`{
		"localClusterConf":  {"port": 26000, "shards": [[{"ip": "10.1.0.1", "dataIp": "10.1.0.1"}]]},
		"remoteClusterConf": {"port": 26000, "shards": [[{"ip": "10.2.0.1", "dataIp": "10.2.0.1"}]]}
	}`))
	if err != nil {
		log.Fatal(err)
	}
	settings, err := relation.Connect(gssdr.SDR, netip.MustParseAddr("10.1.0.1"), replconn.Settings{})
	if err != nil {
		log.Fatal(err)
	}
	for slot, text := range settings.All() {
		fmt.Printf("%s = '%s'\n", slot, text)
	}
	// Output:
	// replconninfo1 = 'localhost=10.1.0.1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=10.2.0.1 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004 iscascade=false iscrossregion=true'
}
