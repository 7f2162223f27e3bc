// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/clib/libdcf"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	listVariable = "GAUSSKIT_TEST_DCF_CONFIG"
	nodeVariable = "GAUSSKIT_TEST_DCF_NODE"
)

// startNode starts a node of libdcf in another process, because the library can crash. The caller
// must call stop.
func startNode(t *testing.T, id int, list string) (p *process, stop func()) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestStartDCFNode$", "-test.timeout=2m")
	cmd.Env = append(os.Environ(), listVariable+"="+list, fmt.Sprint(nodeVariable, "=", id), "LD_LIBRARY_PATH="+os.Getenv("GAUSSHOME")+"/lib")
	cmd.Dir = t.TempDir()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	p = start(t, cmd)
	if !p.logs("library loaded", time.Minute) {
		t.Fatalf("cannot load libdcf: %q", p.read)
	}
	return p, func() {
		p.kill()
		testkit.Must(t, os.RemoveAll(cmd.Dir))
	}
}

func startsDCF(t *testing.T, list string) bool {
	p, stop := startNode(t, 1, list)
	defer stop()
	return p.logs("node started", time.Minute)
}

// groupsReplicate reports for each new group whether all its members receive the entries of a leader.
func groupsReplicate(t *testing.T, texts []string) []bool {
	_, correct, _ := strings.Cut(group()["m1/postgresql.conf"], "dcf_config = ")
	if !groupReplicates(t, "3 "+strings.Trim(correct, "'\n")) {
		t.Fatal("a group with a correct list does not replicate")
	}
	return each(groupReplicates)(t, texts)
}

// electionPatience exceeds the 20 election timeouts for which a new follower waits for the designated leader.
const electionPatience = 30 * time.Second

func groupReplicates(t *testing.T, text string) bool {
	members, list := splitGroup(text)
	nodes := make([]*process, members)
	for id := members; id > 0; id-- { // the leader starts last, so that its first election succeeds
		p, stop := startNode(t, id, list)
		defer stop()
		if !p.logs("node started", time.Minute) {
			t.Logf("%s: node %d does not start", text, id)
			return false
		}
		nodes[id-1] = p
	}
	for i, p := range nodes {
		if !p.logs("entry received", electionPatience) {
			t.Logf("%s: node %d receives no entry", text, i+1)
			return false
		}
	}
	return true
}

// TestStartDCFNode is the process of startNode. It runs until it is killed.
func TestStartDCFNode(t *testing.T) {
	list, isChild := os.LookupEnv(listVariable)
	if !isChild {
		return
	}
	id, err := strconv.Atoi(os.Getenv(nodeVariable))
	testkit.Must(t, err)
	lib, err := libdcf.Open(os.Getenv("GAUSSHOME")+"/lib/libdcf.so", false)
	testkit.Must(t, err)
	dir, err := os.Getwd()
	testkit.Must(t, err)
	for _, pair := range []string{"DATA_PATH\x00" + dir, "DATA_FILE_SIZE\x0010", "ELECTION_TIMEOUT\x001"} {
		if r := lib.Do(libdcf.Call{Op: libdcf.OpSetParam, Buf: []byte(pair + "\x00")}); r.Ret != 0 {
			t.Fatalf("the library rejects %q: %s; want r.Ret = 0", pair, r.Text)
		}
	}
	fmt.Println("library loaded")
	if r := lib.Do(libdcf.Call{Op: libdcf.OpStart, Node: id, Buf: []byte(list + "\x00")}); r.Ret != 0 {
		t.Fatalf("the node does not start: %s", r.Text)
	}
	fmt.Println("node started")
	const stream, entry = 1, "entry" // the database uses only this stream
	for range time.Tick(200 * time.Millisecond) {
		last := lib.Do(libdcf.Call{Op: libdcf.OpLastIndex, Stream: stream})
		if r := lib.Do(libdcf.Call{Op: libdcf.OpRead, Stream: stream, X: last.N, Y: 4096, Buf: make([]byte, 4096)}); string(r.Data) == entry {
			fmt.Println("entry received")
		} else if lib.Do(libdcf.Call{Op: libdcf.OpRole, Stream: stream}).Ready {
			lib.Do(libdcf.Call{Op: libdcf.OpWrite, Stream: stream, Buf: []byte(entry)})
		}
	}
}
