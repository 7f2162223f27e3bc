// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"encoding/binary"
	"errors"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// pasted returns variants of a tool's output as it looks after passing through a shell, a chat, a
// word processor or another operating system.
func pasted(text string) map[string]string {
	each := func(f func(string) string) string {
		lines := strings.Split(text, "\n")
		for i, line := range lines {
			lines[i] = f(line)
		}
		return strings.Join(lines, "\n")
	}
	units := utf16.Encode([]rune("\ufeff" + text))
	wide := make([]byte, 2*len(units))
	for i, u := range units {
		binary.LittleEndian.PutUint16(wide[2*i:], u)
	}
	var full []string
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) != "" {
			full = append(full, line)
		}
	}
	return map[string]string{
		"by a shell":            strings.TrimRight(text, "\n"),
		"trimmed":               strings.TrimSpace(text),
		"with blanks behind":    each(func(s string) string { return s + "  " }),
		"without blanks behind": each(func(s string) string { return strings.TrimRight(s, " ") }),
		"without indentation":   each(strings.TrimSpace),
		"from Windows":          strings.ReplaceAll(text, "\n", "\r\n"),
		"with a mark":           "\ufeff" + text,
		"from PowerShell":       string(wide),
		"from a web page":       strings.ReplaceAll(text, "  ", "\u00a0 "),
		"indented":              each(func(s string) string { return "    " + s }),
		"from a Chinese page":   strings.NewReplacer("  ", "\u3000", "\t", "\u3000").Replace(text),
		"from a word processor": strings.ReplaceAll(text, " ", "\u2002"),
		"from a chat":           each(func(s string) string { return "\u200b" + s + "\u200b" }),
		"in colours":            each(func(s string) string { return "\x1b[32m" + s + "\x1b[0m" }),
		"with returns only":     strings.ReplaceAll(text, "\n", "\r"),
		"with double spacing":   strings.ReplaceAll(text, "\n", "\n\n"),
		"without empty lines":   strings.Join(full, ""),
	}
}

func TestParsersIgnoreWhiteSpace(t *testing.T) {
	for _, name := range []string{"cluster.gs_ctl-query-n1", "cluster.gs_ctl-query-n2", "cluster.gs_ctl-query-n4", "dcf.gs_ctl-query-d1"} {
		want := query(t, name)
		want.Log = nil
		for how, text := range pasted(read(t, "query/"+name+".out")) {
			got, err := opengauss.ParseQuery(text)
			if got.Log = nil; err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s %s: %v\n%+v\nwant\n%+v", name, how, err, got, want)
			}
		}
	}
	for name, text := range map[string]string{"gs_om": omStatus, "cm_ctl": read(t, "article/cm_ctl_query_cluster1.txt")} {
		want, err := opengauss.ParseClusterStatus(text)
		if err != nil {
			t.Fatal(err)
		}
		want.Log = nil
		for how, text := range pasted(text) {
			got, err := opengauss.ParseClusterStatus(text)
			if got.Log = nil; err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s %s: %v\n%+v\nwant\n%+v", name, how, err, got, want)
			}
		}
	}
	control := read(t, "control/primary.pg_controldata.out")
	want, err := opengauss.ParseControlData(control)
	if err != nil {
		t.Fatal(err)
	}
	for how, text := range pasted(control) {
		if got, err := opengauss.ParseControlData(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("pg_controldata %s: %v\n%+v\nwant\n%+v", how, err, got, want)
		}
	}
}

// TestWhiteSpaceChangesNoOutcome verifies that white space variations in the output do not change
// the parsed outcome of a command.
func TestWhiteSpaceChangesNoOutcome(t *testing.T) {
	for name, exit := range map[string]int{"primary.gs_guc-reload": 0, "stopped.gs_guc-check-port": 0, "stopped.gs_guc-set-unknown": 1} {
		out := read(t, "guc/"+name+".out")
		want := opengauss.ReadGuc(exit, out)
		for how, text := range pasted(out) {
			if got := opengauss.ReadGuc(exit, text); !reflect.DeepEqual(got, want) {
				t.Errorf("%s %s:\n%+v\nwant\n%+v", name, how, got, want)
			}
		}
	}
	const odd = "'a\u00a0b'"
	if r := opengauss.ReadGuc(0, "gs_guc check: n1: application_name="+odd+": [/d/postgresql.conf]\n"); len(r.Values) != 1 || r.Values[0].Value != odd {
		t.Errorf("a value is not given as it is written: %+v", r.Values)
	}
	for how, text := range pasted(read(t, "result/start.gs_ctl-start-n1-primary.out")) {
		if r := opengauss.ReadResult(opengauss.CommandStart, 0, text); r.Outcome != opengauss.Done {
			t.Errorf("gs_ctl start %s: %v; want Done", how, r.Outcome)
		}
	}
	for how, text := range pasted(read(t, "result/misc.gs_ctl-query-L-ahead.out")) {
		if q, err := opengauss.ParseLSNQuery(text); err != nil || q.Max != 0x7037148 || q.Report != "It's not a valid WAL record start at F/FF000000" {
			t.Errorf("gs_ctl query -L %s: %+v, %v", how, q, err)
		}
	}
}

func TestQueryOfRelease1(t *testing.T) {
	q, err := opengauss.ParseQuery(`2020-07-25 15:58:52  15481 gs_ctl:gs_ctl query ,datadir is -D "/srv/dn1"  
 HA state:           
	local_role                     : Standby
	static_connections             : 2
	db_state                       : Need repair
	detail_information             : Connecting...

 Senders info:       
2020-07-25 15:58:52  15481 gs_ctl:No information 
 Receiver info:      
2020-07-25 15:58:52  15481 gs_ctl:No information 
`)
	if err != nil || q.HA.Role != ha.RoleStandby || len(q.Senders) > 0 || q.Receiver != nil {
		t.Errorf("ParseQuery = %+v, %v; want a standby without senders or a receiver", q, err)
	}
}

func TestGucOnAllNodes(t *testing.T) {
	const head = "Begin to perform the total nodes: 3.\nPopen count is 3, Popen success count is 3, Popen failure count is 0.\nBegin to perform gs_guc for datanodes.\n"
	r := opengauss.ReadGuc(0, head+"Command count is 3, Command success count is 3, Command failure count is 0.\n\nTotal instances: 3. Failed instances: 0.\nALL: Success to perform gs_guc!\n\n")
	if r.Outcome != opengauss.Done || r.Total != 3 || r.Err() != nil {
		t.Errorf("ReadGuc = %+v, want Done on 3 instances", r)
	}
	r = opengauss.ReadGuc(1, head+"Command count is 3, Command success count is 2, Command failure count is 1.\n\nTotal instances: 3. Failed instances: 1.\nALL: Failure to perform gs_guc!\n\n")
	if r.Outcome != opengauss.Failed || r.Failed != 1 {
		t.Errorf("ReadGuc = %+v, want Failed on 1 instance", r)
	}
}

func TestControlDataWithLocalizedTimes(t *testing.T) {
	plain := read(t, "control/primary.pg_controldata.out")
	want, err := opengauss.ParseControlData(plain)
	if err != nil {
		t.Fatal(err)
	}
	stamp := strings.TrimSpace(strings.Split(strings.SplitN(plain, "last modified:", 2)[1], "\n")[0])
	d, err := opengauss.ParseControlData(strings.ReplaceAll(plain, stamp, "Tue 08 Dec 2026 04:23:38 PM CST"))
	if err != nil || !d.Modified.IsZero() || d.Checkpoint != want.Checkpoint || len(d.Warnings) == 0 || !strings.Contains(d.Warnings[0], "LC_ALL=C") {
		t.Errorf("ParseControlData = %+v, %v; want the checkpoint, no modification time, and a warning that advises LC_ALL=C", d, err)
	}
}

const clusterHead = "[   Cluster State   ]\n\ncluster_state   : Normal\nredistributing  : No\ncurrent_az      : AZ_ALL\n\n[  Datanode State   ]\n\n"

func TestClusterStatusWithWrappedLines(t *testing.T) {
	s, err := opengauss.ParseClusterStatus(clusterHead + `    nodenode_ip         port      instance     state
---------------------------------------------------------------
1  db1 10.0.0.1        15400      6001 /srv/dn   P Primary Normal
`)
	want := opengauss.Datanode{NodeID: 1, Node: "db1", IP: "10.0.0.1", Port: 15400, ID: 6001, Path: "/srv/dn", Static: "P", Role: "Primary", State: "Normal"}
	if err != nil || len(s.Datanodes) != 1 || s.Datanodes[0] != want {
		t.Errorf("short names: %+v, %v; want len(s.Datanodes) = 1, s.Datanodes[0] = %v and no error", s, err, want)
	}
	s, err = opengauss.ParseClusterStatus(clusterHead + `node             node_ip         instance        state            |
node             node_ip         instance        state
--------------------------------------------------------------------
1  a.db.example  10.0.0.1        6001 /srv/dn  P Primary Normal |
2  b.db.example  10.0.0.2        6002 /srv/dn  S Standby Normal
`)
	if err != nil || len(s.Datanodes) != 2 || s.Datanodes[1].Node != "b.db.example" || s.Datanodes[1].Group != 0 {
		t.Errorf("folded: %+v, %v; want two data nodes, the second on b.db.example without a group", s, err)
	}
	const first, second = "node node_ip instance state\n1 a 10.0.0.1 6001 /srv/dn P Primary Normal", "2 b 10.0.0.2 6002 /srv/dn S Standby Normal\n"
	s, err = opengauss.ParseClusterStatus(clusterHead + first + "\n| " + second)
	if err != nil || len(s.Datanodes) != 2 || s.Datanodes[1].Group != 0 {
		t.Errorf("folded before the bar: %+v, %v", s, err)
	}
	if s, err = opengauss.ParseClusterStatus(clusterHead + first + " " + second); !errors.Is(err, opengauss.ErrFormat) {
		t.Errorf("two lines that were joined: %+v, %v", s, err)
	}
}

// TestFormatErrorsNameTheRightCommand verifies that each error names the command that prints the
// supported format.
func TestFormatErrorsNameTheRightCommand(t *testing.T) {
	for name, text := range map[string]string{
		"gs_om -t status --all":          "cluster_state             : Normal\nredistributing            : No\n\nnode                      : 1\nnode_name                 : node1\ninstance_state            : Primary\n",
		"ptk without the cluster's name": clusterHead + "  id  |    ip    | port  | user | instance | db_role | state\n",
		"ptk cluster status": clusterHead + "  cluster_name |  id  |    ip    | port  | user | nodename | db_role | state  | upstream\n" +
			"---------------+------+----------+-------+------+----------+---------+--------+---------\n  orders       | 6001 | 10.0.0.1 | 26000 | omm  | dn_6001  | primary | Normal | -\n",
	} {
		_, err := opengauss.ParseClusterStatus(text)
		if !errors.Is(err, opengauss.ErrFormat) || !strings.Contains(err.Error(), "gs_om -t status --detail") {
			t.Errorf("%s: ParseClusterStatus = %v, want ErrFormat that names gs_om -t status --detail", name, err)
		}
	}
}
