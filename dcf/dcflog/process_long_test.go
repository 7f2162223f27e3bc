// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"syscall"
	"time"

	"github.com/gausskit/gausskit/dcf"
)

// signal sends a signal, such as SIGCONT to resume a frozen process; see [testkit.Freeze].
func (p *process) signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// write performs a write in the process. If the process was killed, the outcome is unknown.
func (p *process) write(text string, limit time.Duration) Outcome {
	var o Outcome
	if err := p.Call("Member.Write", Order{Text: text, Limit: limit}, &o); err != nil {
		return Outcome{Kind: "uncertain", Text: err.Error()}
	}
	return o
}

func (p *process) call(method string, args, reply any) {
	p.t.Helper()
	if err := p.Call("Member."+method, args, reply); err != nil {
		p.t.Fatalf("node %d: %s: %v", p.id, method, err)
	}
}

func (p *process) info() dcf.StreamInfo {
	p.t.Helper()
	var text string
	p.call("Info", 0, &text)
	info, err := dcf.ParseStreamInfo(text)
	if err != nil {
		p.t.Fatal(err)
	}
	return info
}
