// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package excerpt_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/excerpt"
)

const ctl = "[2027-01-04 09:00:00.000][71][dn1][gs_ctl]: "

var failures = map[string]struct{ output, want string }{
	"refused by the primary, among other servers": {
		ctl + "stop failed, killing gaussdb by force ...\n" +
			ctl + "build connection to 10.0.0.3 failed cause FATAL:  can not accept connection in standby mode.\n" +
			ctl + "build connection to 10.0.0.1 failed cause FATAL:  no pg_hba.conf entry for host \"10.0.1.2\"\n" +
			ctl + "build connection to 10.0.0.4 failed cause could not connect to server: Connection refused\n" +
			ctl + "full build failed(/data).\n0 LOG:  [Alarm Module]Get ENV GS_CLUSTER_NAME failed!\n",
		`build connection to 10.0.0.1 failed cause FATAL:  no pg_hba.conf entry for host "10.0.1.2"`},
	"a directory, after another server has refused": {
		ctl + "build connection to 10.0.0.3 failed cause FATAL:  Invalid username/password,login denied.\n" +
			ctl + "build try host(10.0.0.1) port(5433) success\nProgress: 0%\r" +
			ctl + "could not create directory \"/srv/ts\": Permission denied\n" + ctl + "auto build failed(/data).\n",
		`could not create directory "/srv/ts": Permission denied`},
	"no server answers": {
		ctl + "build connection to 10.0.0.4 failed cause could not connect to server: Connection refused\n" + ctl + "could not connect to server.\n",
		"build connection to 10.0.0.4 failed cause could not connect to server: Connection refused"},
	"a setting comes before its fatal error": {
		"2027-01-04 09:00:00.000 [unknown] 0 [BACKEND] LOG:  unrecognized configuration parameter \"x\"\nFATAL:  configuration file contains errors\n",
		`LOG:  unrecognized configuration parameter "x"`},
	"only noise": {"0 LOG:  [Alarm Module]can not read GAUSS_WARNING_TYPE env.\n" + ctl + "full build failed(/data).\n", ""},
}

func TestCause(t *testing.T) {
	for name, c := range failures {
		if got := excerpt.Cause(c.output); got != c.want {
			t.Errorf("%s: Cause() = %q, want %q", name, got, c.want)
		}
	}
}

func FuzzCause(f *testing.F) {
	for _, c := range failures {
		f.Add(c.output)
	}
	f.Fuzz(func(t *testing.T, output string) {
		if got := excerpt.Cause(output); !strings.Contains(output, got) || strings.ContainsAny(got, "\r\n") {
			t.Errorf("Cause(%q) = %q, want a part of one line", output, got)
		}
	})
}
