// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/cmagent"
)

// TestMessageLayoutsMatchCM compares messages with the layouts of cm_msg.h.
func TestMessageLayoutsMatchCM(t *testing.T) {
	s := &cmagent.State{Version: 0x0102030405, Instances: []cmagent.Instance{
		{Node: 1, CMInstance: 20001, ID: 6001, Member: true, Status: cmagent.StatusOnline},
		{Node: 2, CMInstance: 20002, ID: 6002, Status: cmagent.StatusOffline},
	}}
	for _, x := range []struct {
		name    string
		message []byte
		size    int
		want    string // leading bytes in hex; the rest is zero
	}{
		{"list", cmagent.ListMessage("dms_res", s), 1344, "8e000000 00000000 0100000000000000" +
			"0504030201000000 02000000" + hex.EncodeToString([]byte("dms_res")) + strings.Repeat("00", 25) +
			"01000000 214e0000 71170000 01000000 01000000" + "02000000 224e0000 72170000 00000000 02000000"},
		{"lock answer", cmagent.LockAck(6001, cmagent.CodeTimeout, "dss cm lock"), 56,
			"a1000000 00000000 0100000000000000 71170000 05000000" + hex.EncodeToString([]byte("dss cm lock"))},
		{"init answer", cmagent.InitAck(true), 24, "9f000000 00000000 0100000000000000 01"},
		{"init answer: no", cmagent.InitAck(false), 24, "9f000000 00000000 0100000000000000"},
	} {
		want := strings.ReplaceAll(x.want, " ", "")
		want += strings.Repeat("00", x.size-len(want)/2)
		if got := hex.EncodeToString(x.message); got != want {
			t.Errorf("%s:\n%s, want\n%s", x.name, got, want)
		}
	}
}

func TestCodeAndStatusNames(t *testing.T) {
	for code, want := range map[cmagent.Code]string{cmagent.CodeNoOwner: "no owner", 7: "code 7"} {
		if got := code.String(); got != want {
			t.Errorf("Code(%d).String() = %q, want %q", code, got, want)
		}
	}
	for status, want := range map[cmagent.Status]string{cmagent.StatusOffline: "offline", 3: "status 3"} {
		if got := status.String(); got != want {
			t.Errorf("Status(%d).String() = %q, want %q", status, got, want)
		}
	}
}
