// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/netip"
	"sync"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
)

// counter is the replicated state of each node. Only log entries change it.
type counter struct {
	mu    sync.Mutex
	sum   int
	index uint64 // must be saved together with sum
}

func (c *counter) apply(e dcflog.Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sum += len(e.Data)
	c.index = e.Index
}

// This example starts one node of a three-node group. The application's state persists across
// restarts of the node.
func Example() {
	group, err := dcf.Parse(`[{"stream_id":1,"node_id":1,"ip":"10.0.0.1","port":7001,"role":"LEADER"},
		{"stream_id":1,"node_id":2,"ip":"10.0.0.2","port":7001,"role":"FOLLOWER"},
		{"stream_id":1,"node_id":3,"ip":"10.0.0.3","port":7001,"role":"FOLLOWER"}]`)
	if err != nil {
		log.Fatal(err)
	}
	state := &counter{} // restored from disk in a real program
	node, err := dcflog.Start(dcflog.Config{
		Group: group, Node: 1, DataDir: "/srv/counter/log", LogDir: "/srv/counter/trace",
		Applied: map[int]uint64{dcf.ServerStream: state.index},
		Events:  dcflog.Events{Entry: state.apply},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()

	ctx, stop := context.WithTimeout(context.Background(), 10*time.Second)
	defer stop()
	index, err := node.Log(dcf.ServerStream).Write(ctx, []byte("+1"))
	switch {
	case errors.Is(err, dcflog.ErrNotLeader):
		// Use Forward to send the entry to the leader.
	case errors.Is(err, dcflog.ErrLost):
		// The entry is not in the log. Write it again.
	case errors.Is(err, dcflog.ErrUncertain):
		// The entry may be in the log. Check the state later.
	default:
		fmt.Println("committed at", index)
	}
}

// This example delivers events through a channel. A slow reader does not block the library.
func ExampleEvents() {
	entries := make(chan dcflog.Entry)
	events := dcflog.Events{Entry: func(e dcflog.Entry) { entries <- e }}
	go events.Entry(dcflog.Entry{Index: 2, Data: []byte("order 17")}) // normally called by a Node
	e := <-entries
	fmt.Println(e.Index, string(e.Data))
	// Output: 2 order 17
}

// Start reports all invalid fields of a configuration in one error.
func ExampleStart() {
	_, err := dcflog.Start(dcflog.Config{
		Group: dcf.ConfigOf(dcf.Node{ID: 1, Addr: netip.MustParseAddrPort("10.0.0.1:7001"), Role: dcf.RoleLeader}),
		Node:  2, DataDir: "log", LogDir: "/srv/counter/trace",
	})
	fmt.Println(err)
	// Output:
	// dcflog: Config.Node: 2 is not in Group
	// dcflog: Config.DataDir: want the absolute path of a directory, not "log"
}

// This example adds a node to a running group by applying the steps in order.
func ExampleLog_ChangeGroup() {
	var node *dcflog.Node // the leader
	var now, wanted dcf.Config
	steps, problems := dcf.Steps(now, wanted)
	if len(problems) > 0 {
		log.Fatal(problems.Err())
	}
	for _, step := range steps {
		if err := node.Log(dcf.ServerStream).ChangeGroup(context.Background(), step); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(len(steps), "steps")
	// Output: 0 steps
}
