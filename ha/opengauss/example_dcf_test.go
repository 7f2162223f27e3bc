// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"fmt"
	"log"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// This program creates a DCF group of three servers on one machine. It needs an installation of openGauss with
// DCF in $GAUSSHOME. In production, each machine runs one member, and the store is etcd.
func ExampleNew_dcf() {
	if err := runDCFGroup(); err != nil {
		log.Fatal(err)
	}
	// It prints:
	// mode normal, majority true
}

func runDCFGroup() error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp("", "orders")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil { // if this program is root, the servers run as omm
		return err
	}
	store := memory.New()
	defer store.Close()

	// The mesh generates dcf_config, dcf_node_id and dcf_data_path for each server.
	var members []opengauss.Peer
	mesh := dcf.Mesh{Params: dcf.Settings{"dcf_ssl": "off"}}
	for i, name := range []string{"m1", "m2", "m3"} {
		port := 26400 + 100*i
		members = append(members, opengauss.Peer{Member: ha.MemberID(name), Host: "127.0.0.1", Port: port})
		node := dcf.Node{ID: i + 1, Addr: netip.MustParseAddrPort(fmt.Sprint("127.0.0.1:", port+10)), Role: dcf.RoleFollower}
		mesh.Members = append(mesh.Members, dcf.Member{Name: name, Node: node, DataPath: filepath.Join(dir, name, "dcf_data")})
	}
	nodes, err := mesh.Settings()
	if err != nil {
		return err
	}

	for i, m := range members {
		parameters := map[string]string{"shared_buffers": "64MB", "cstore_buffers": "16MB"}
		maps.Copy(parameters, nodes[i].Settings)
		engine, err := opengauss.New(opengauss.Config{
			Member: m.Member, Host: m.Host, Port: m.Port, DataDir: filepath.Join(dir, string(m.Member)),
			Peers: slices.Delete(slices.Clone(members), i, i+1),
			User:  "gausskit", Password: "Change_me_1",
			DCF: true, Parameters: parameters,
		})
		if err != nil {
			return err
		}
		defer engine.Close()
		node, err := ha.Start(ctx, ha.Config{
			Cluster: "orders", Name: m.Member, Address: fmt.Sprint(m.Host, ":", m.Port), Engine: engine, Store: store,
			Settings: ha.Settings{Arbitration: ha.ArbitrationDCF},
		})
		if err != nil {
			return err
		}
		defer node.Close(ctx) // stops the server
	}

	// One member creates the database, and runs in minority mode until the others have copied it.
	for s := range ha.NewAdmin(store, "orders", "example").Watch(ctx) {
		if s.Writable && s.Group.Minority == nil {
			fmt.Printf("mode %s, majority %t\n", s.Group.Mode, s.Group.Majority)
			return nil
		}
	}
	return ctx.Err()
}
