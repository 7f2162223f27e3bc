// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestAgentRespondsLikeCM sends the same requests to CM's agents and to those of ha/cmagent, and compares
// the responses.
func TestAgentRespondsLikeCM(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.install()
	l.run(`cm_ctl res --add --res_name=demo --res_attr=resources_type=APP,script=/usr/bin/true,check_interval=1,time_out=10,restart_times=5
		for n in 1 2 3; do cm_ctl res --edit --res_name=demo --add_inst=node_id=$n,res_instance_id=$n,res_args=none; done
		`+startCM, l.hosts...)
	l.awaitCM()
	l.Await("all instances to be online", func() error {
		if out, _ := l.try(l.hosts[0], "cm_ctl query -Cv"); strings.Count(out, "OnLine") != len(l.hosts) {
			return fmt.Errorf("CM reports:\n%s", out)
		}
		return nil
	})
	var theirs []string
	for _, h := range l.hosts {
		theirs = append(theirs, cmagent.SocketPath(fmt.Sprintf("/proc/%d/root/opt/huawei/install/app", h.first.Process.Pid)))
	}
	want := l.converse(theirs)
	l.Note("CM:\n%s", strings.Join(want, "\n"))
	if got := l.converse(l.startAgents()); !slices.Equal(got, want) {
		t.Errorf("cmagent responds differently:\n%s", strings.Join(got, "\n"))
	}
}

// startAgents serves the same resource with ha/cmagent, and returns the sockets.
func (l *lab) startAgents() (sockets []string) {
	group, err := cmagent.NewGroup(memory.New(), "orders", "demo")
	l.Must(err)
	var serving sync.WaitGroup
	l.Cleanup(serving.Wait)
	for _, h := range l.hosts {
		n := uint32(h.number)
		l.Must(group.Admit(l.Context(), cmagent.Instance{Node: n, CMInstance: 20000 + n, ID: n, Status: cmagent.StatusOnline}))
		sockets = append(sockets, filepath.Join(l.Dir, h.Name+".socket"))
		agent, err := cmagent.Listen(cmagent.Config{Path: sockets[n-1], Instances: []cmagent.Local{{Group: group, ID: n}}})
		l.Must(err)
		serving.Go(func() { _ = agent.Serve(l.Context()) }) // a failure shows in the responses
	}
	return sockets
}

// Message types and lock operations of CM's protocol.
const (
	msgHeartbeat, msgInit, msgLock               = 136, 137, 160
	msgHeartbeatAck, msgList, msgChange          = 141, 142, 143
	msgInitAck, msgLockAck                       = 159, 161
	opLock, opUnlock, opOwner, opTransfer uint32 = 0, 1, 2, 3
)

// stranger is an instance that the resource does not have.
const stranger = 9

// converse acts as the instances 1 and 2, and returns the meaningful fields of each response.
func (l *lab) converse(sockets []string) (lines []string) {
	order := binary.LittleEndian
	named := func(a, b uint32, name string) []byte {
		return append(order.AppendUint32(order.AppendUint32(nil, a), b), (name + strings.Repeat("\x00", 32))[:32]...)
	}
	text := func(field []byte) string { return strings.Split(string(field), "\x00")[0] }
	conns := make([]net.Conn, len(sockets))
	for i, path := range sockets {
		var err error
		conns[i], err = net.Dial("unix", path)
		l.Must(err)
		defer conns[i].Close()
	}
	lines = append(lines, fmt.Sprint("unknown instance: ", l.exchange(conns[2], msgInit, named(stranger, 0, "demo"), msgInitAck)[0]))
	for i, conn := range conns[:2] {
		lines = append(lines, fmt.Sprint("init: ", l.exchange(conn, msgInit, named(uint32(i+1), 0, "demo"), msgInitAck)[0]))
		list := l.exchange(conn, msgHeartbeat, make([]byte, 8), msgList)
		lines = append(lines, fmt.Sprintf("list of %s: %x", text(list[12:44]), list[44:][:20*order.Uint32(list[8:])]))
		l.exchange(conn, msgHeartbeat, list[:8], msgHeartbeatAck)
	}
	for _, r := range []struct {
		what             string
		from, op, target uint32
	}{
		{"owner of a free lock", 1, opOwner, 0}, {"unlock a free lock", 1, opUnlock, 0}, {"transfer a free lock", 1, opTransfer, 2},
		{"lock", 1, opLock, 0}, {"lock again", 1, opLock, 0}, {"lock by another", 2, opLock, 0}, {"owner", 2, opOwner, 0},
		{"unlock by another", 2, opUnlock, 0}, {"transfer by another", 2, opTransfer, 3},
		{"transfer to a stranger", 1, opTransfer, stranger}, {"transfer to itself", 1, opTransfer, 1}, {"transfer", 1, opTransfer, 2},
		{"new owner", 1, opOwner, 0}, {"unlock", 2, opUnlock, 0}, {"owner after unlock", 1, opOwner, 0},
	} {
		ack := l.exchange(conns[r.from-1], msgLock, named(r.op, r.target, "reformer"), msgLockAck)
		code := cmagent.Code(order.Uint32(ack[4:]))
		line := fmt.Sprintf("%s: %v", r.what, code)
		if r.target != stranger { // CM's agent refuses that request itself, without the lock's name
			line += ", lock " + text(ack[8:])
		}
		if r.op == opOwner && code == cmagent.CodeDone {
			line += fmt.Sprint(", instance ", order.Uint32(ack))
		}
		lines = append(lines, line)
		for _, conn := range conns[:2] { // an agent closes a silent connection
			l.exchange(conn, msgHeartbeat, make([]byte, 8), msgList)
		}
	}
	return lines
}

// exchange sends a message, and returns the body of the next message of the wanted type.
func (l *lab) exchange(conn net.Conn, kind uint64, body []byte, want uint32) []byte {
	l.Helper()
	order := binary.LittleEndian
	l.Must(conn.SetDeadline(time.Now().Add(10 * time.Second)))
	_, err := conn.Write(append(order.AppendUint64(order.AppendUint64(nil, kind), 1), body...))
	l.Must(err)
	sizes := map[uint32]int{msgHeartbeatAck: 0, msgList: 1328, msgChange: 1328, msgInitAck: 8, msgLockAck: 40}
	for {
		head := make([]byte, 16)
		_, err := io.ReadFull(conn, head)
		l.Must(err)
		size, known := sizes[order.Uint32(head)]
		if !known {
			l.Fatalf("the response to message %d has the unknown header %x", kind, head)
		}
		response := make([]byte, size)
		_, err = io.ReadFull(conn, response)
		l.Must(err)
		if order.Uint32(head) == want {
			return response
		}
	}
}
