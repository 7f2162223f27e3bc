// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/dcf/dcflog"
)

func TestErrorTexts(t *testing.T) {
	for want, err := range map[string]*dcflog.Error{
		"dcflog: write: stream 1: this node is not the leader":                                 {Op: "write", Stream: 1, Err: dcflog.ErrNotLeader},
		"dcflog: start: Tcp port conflict ::1:5 (506 ERR_TCP_PORT_CONFLICTED)":                 {Op: "start", Code: 506, Text: "Tcp port conflict ::1:5"},
		"dcflog: promote: stream 1: the library rejected the call without a reason":            {Op: "promote", Stream: 1},
		"dcflog: start: new (12345)":                                                           {Op: "start", Code: 12345, Text: "new"},
		"dcflog: change group: stream 1: the outcome is not known: slow (503 ERR_TCP_TIMEOUT)": {Op: "change group", Stream: 1, Code: 503, Text: "slow", Err: dcflog.ErrUncertain},
	} {
		if err.Error() != want {
			t.Errorf("%s, want %s", err, want)
		}
	}
	for what, want := range map[fmt.Stringer]string{
		dcflog.ExceptionMissingLog: "missing log", dcflog.ExceptionNone: "none", dcflog.Exception(9): "Exception(9)",
		dcflog.LogWarning: "warning", dcflog.LogLevel(9): "LogLevel(9)",
	} {
		if what.String() != want {
			t.Errorf("%s, want %s", what, want)
		}
	}
}
