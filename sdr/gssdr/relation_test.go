// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/quick"
	"unicode/utf16"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

func golden(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// pair returns the relation that cluster_conf_record and cluster.xml describe.
func pair() gssdr.Relation {
	nodes := func(ips ...string) (all []gssdr.Node) {
		for _, ip := range ips {
			a := netip.MustParseAddr(ip)
			all = append(all, gssdr.Node{IP: a, DataIP: a})
		}
		return all
	}
	return gssdr.Relation{
		Local:  gssdr.Cluster{Port: 26000, Nodes: nodes("192.168.56.20", "192.168.56.30")},
		Remote: gssdr.Cluster{Port: 26500, Nodes: nodes("192.168.56.50", "192.168.56.60")},
	}
}

func same(a, b gssdr.Relation) bool { return fmt.Sprint(a) == fmt.Sprint(b) }

func TestRecord(t *testing.T) {
	text := golden(t, "cluster_conf_record")
	r, err := gssdr.ParseRecord("", []byte(text))
	if err != nil || !same(r, pair()) {
		t.Fatalf("read %v, %v; want the pair of the example", r, err)
	}
	if got := r.Record(); got != strings.TrimSuffix(text, "\n") {
		t.Errorf("written\n%s\nwant\n%s", got, text)
	}
}

func TestXML(t *testing.T) {
	r, err := gssdr.ParseXML("cluster.xml", []byte(golden(t, "cluster.xml")))
	if err != nil || !same(r, pair()) {
		t.Fatalf("read %v, %v; want the pair of the example", r, err)
	}
}

// TestFilesSavedByEditors verifies that parsing is not affected by the changes that editors or copy
// and paste make to a file.
func TestFilesSavedByEditors(t *testing.T) {
	utf16File := func(s string) string {
		b := []byte("\xff\xfe")
		for _, u := range utf16.Encode([]rune(s)) {
			b = append(b, byte(u), byte(u>>8))
		}
		return string(b)
	}
	change := map[string]func(string) string{
		"as it is":                func(s string) string { return s },
		"UTF-16":                  utf16File,
		"byte-order mark":         func(s string) string { return "\ufeff" + s },
		"Windows line ends":       func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"curly quotes":            func(s string) string { return strings.ReplaceAll(s, `"`, "”") },
		"wide commas":             func(s string) string { return strings.ReplaceAll(s, ",", "，") },
		"hard blanks":             func(s string) string { return strings.ReplaceAll(s, " ", "\u00a0") },
		"blanks around addresses": func(s string) string { return strings.ReplaceAll(s, "192", " 192") },
		"other letters": func(s string) string {
			return strings.NewReplacer("dataI", "datai", "Stream", "stream", "Cluster", "cluster").Replace(s)
		},
		"comment in GBK":        func(s string) string { return strings.Replace(s, "the database server", "\xca\xfd\xbe\xdd\xbf\xe2", 1) },
		"port as a text":        func(s string) string { return strings.Replace(s, `: 26500`, `: "26500"`, 1) },
		"port of a spreadsheet": func(s string) string { return strings.Replace(s, `: 26500`, `: 26500.0`, 1) },
		"comma too many":        func(s string) string { return strings.Replace(s, "]]}}", "]]},}", 1) },
		"copied from a page": func(s string) string {
			return strings.Replace("```json\n// ours\n"+s+"\n```\n", "```json\n// ours\n<", "<", 1)
		},
		"one list too few": func(s string) string { return strings.NewReplacer("[[", "[", "]]", "]").Replace(s) },
	}
	for name, f := range change {
		t.Run(name, func(t *testing.T) {
			if r, err := gssdr.ParseXML("x", []byte(f(golden(t, "cluster.xml")))); err != nil || !same(r, pair()) {
				t.Errorf("XML: read %v, %v", r, err)
			}
			if r, err := gssdr.ParseJSON("j", []byte(f(golden(t, "cluster_conf_record")))); err != nil || !same(r, pair()) {
				t.Errorf("JSON: read %v, %v", r, err)
			}
		})
	}
}

// TestAllProblemsAreReported verifies that one run reports every problem of a file.
func TestAllProblemsAreReported(t *testing.T) {
	for name, tt := range map[string]struct {
		parse func(string, []byte) (gssdr.Relation, error)
		text  string
		want  []string
	}{
		"JSON": {gssdr.ParseJSON, `{"localClusterConf": {"port": "2600O", "shards": [[{"ip": "10.0.0.300", "dataIp": "10.0.0.1"},
 {"ip": "10.0.0.2", "dataip": "10.0.0.1"}]]},
 "remoteClusterConf": {"port": 65533, "shards": [[{"ip": "10.1.0.1/24", "dataIp": "db1"}, {"ip": "10.1.0.2:26000"}]]}}`, []string{
			`j:1:31: localClusterConf.port: "2600O": not a valid port: use the port for SQL clients, 1 to 65530`,
			`j:1:59: localClusterConf.shards[0][0].ip: "10.0.0.300": not an IP address: host names cannot be used here`,
			`j:2:31: localClusterConf.shards[0][1].dataIp: "10.0.0.1": another node of the cluster has this address: each server needs its own machine`,
			`j:3:32: remoteClusterConf.port: "65533": a server cannot use this port together with the five above it: use the port for SQL clients, 1 to 65530`,
			`j:3:58: remoteClusterConf.shards[0][0].ip: "10.1.0.1/24": this is a network address: use the server's address without the prefix length`,
			`j:3:83: remoteClusterConf.shards[0][0].dataIp: "db1": not an IP address: host names cannot be used here`,
			`j:3:98: remoteClusterConf.shards[0][1].ip: "10.1.0.2:26000": not an IP address: omit the port`,
			`j:3:91: remoteClusterConf.shards[0][1].dataIp: the address is missing`,
		}},
		"missing cluster": {gssdr.ParseJSON, `{"localClusterConf": {"port": 1, "shards": []}, "remoteClustrConf": {}}`, []string{
			`j:1:1: remoteClusterConf: missing: use remoteClusterConf instead of remoteClustrConf`,
		}},
		"no JSON": {gssdr.ParseJSON, "{\"localClusterConf\": {\"port\": 1,\n  \"shards\" []}}", []string{
			`j:2:12: invalid JSON: invalid character '[' after object key: the mistake may be before this position`,
		}},
		"too many": {gssdr.ParseJSON, relation(4, 6).Record(), []string{
			`j:1:23: remoteClusterConf: the two clusters have 10 servers, but a server can have channels to only 8 others: omit some servers of the other cluster; its main standby connects to one of those that are listed`,
		}},
		"both the same": {gssdr.ParseJSON, gssdr.Relation{Local: pair().Local, Remote: pair().Local}.Record(), []string{
			`j:1:85: remoteClusterConf.shards[0][0].dataIp: "192.168.56.20": the local cluster has this address, with ports that overlap: use the addresses of the other cluster`,
			`j:1:137: remoteClusterConf.shards[0][1].dataIp: "192.168.56.30": the local cluster has this address, with ports that overlap: use the addresses of the other cluster`,
		}},
		"XML": {gssdr.ParseXML, "<ROOT>\n<DEVICE>\n <PARAM name='localStreamIpmap1' value='(10.0.0.1,10.0.0.1),(10.0.0.2)'/>\n</DEVICE></ROOT>", []string{
			`j:3:2: localStreamIpmap1, pair 2: "10.0.0.2": not a pair of addresses: use (10.1.0.1,10.9.0.1),(10.1.0.2,10.9.0.2)`,
			`j:2:1: remotedataPortBase: the port is missing: use the port for SQL clients, 1 to 65530`,
			`j:2:1: remoteStreamIpmap1: the cluster has no nodes: list the addresses of its servers`,
		}},
		"XML of one cluster": {gssdr.ParseXML, "<ROOT><DEVICE><PARAM name='dataNode1' value='/d'/></DEVICE></ROOT>", []string{
			`j: localStreamIpmap1: no DEVICE has this parameter: put localStreamIpmap1, remoteStreamIpmap1 and remotedataPortBase into the DEVICE that has dataNode1`,
		}},
		"no XML": {gssdr.ParseXML, "<ROOT>\n<DEVICE", []string{`j:2:8: invalid XML: unexpected EOF`}},
		"empty":  {gssdr.ParseXML, " \n", []string{`j: the file is empty`}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := tt.parse("j", []byte(tt.text))
			var in *gssdr.InputError
			if !errors.As(err, &in) || !errors.Is(err, gssdr.ErrInvalid) {
				t.Fatalf("got %v; want an InputError that wraps ErrInvalid", err)
			}
			for i, p := range in.Problems {
				if i >= len(tt.want) || p.Error() != tt.want[i] {
					t.Errorf("problem %d: %s; want the problems in the table", i, p.Error())
				}
			}
			if len(in.Problems) < len(tt.want) {
				t.Errorf("%d problems, want %d", len(in.Problems), len(tt.want))
			}
		})
	}
}

// relation returns a relation with the given number of nodes in each cluster.
func relation(local, remote int) gssdr.Relation {
	nodes := func(n int, first string) (all []gssdr.Node) {
		a := netip.MustParseAddr(first)
		for range n {
			all = append(all, gssdr.Node{IP: a, DataIP: a})
			a = a.Next()
		}
		return all
	}
	return gssdr.Relation{Local: gssdr.Cluster{Port: 26000, Nodes: nodes(local, "10.0.0.1")}, Remote: gssdr.Cluster{Port: 26000, Nodes: nodes(remote, "10.1.0.1")}}
}

// TestRelationsRoundTrip verifies that every valid relation can be read back from each of its
// formats.
func TestRelationsRoundTrip(t *testing.T) {
	make6 := func(b [16]byte) netip.Addr { b[0], b[1] = 0xfd, b[1]&0x0f; return netip.AddrFrom16(b) }
	make4 := func(b [16]byte) netip.Addr { return netip.AddrFrom4([4]byte{10, b[1], b[2], b[3]}) }
	valid := 0
	check := func(p, q uint16, ips [][16]byte, is6 bool, shard uint8) bool {
		address := make4
		if is6 {
			address = make6
		}
		r := gssdr.Relation{Local: gssdr.Cluster{Port: p}, Remote: gssdr.Cluster{Port: q}}
		for i, b := range ips[:min(len(ips), 9)] {
			c := &r.Local
			if i%2 == 1 {
				c = &r.Remote
			}
			n := gssdr.Node{IP: address(b)}
			b[3]++
			n.DataIP = address(b)
			if shard%3 == 0 {
				n.Shard = fmt.Sprint(shard)
			}
			c.Nodes = append(c.Nodes, n)
		}
		if r.Check() != nil {
			_, err := gssdr.ParseJSON("", []byte(r.Record()))
			return err != nil
		}
		valid++
		fromJSON, err := gssdr.ParseJSON("", []byte(r.Record()))
		if err != nil || !same(fromJSON, r) || !same(r.Mirror().Mirror(), r) {
			t.Logf("%v, read %v, %v", r, fromJSON, err)
			return false
		}
		for _, c := range []*gssdr.Cluster{&r.Local, &r.Remote} {
			for i := range c.Nodes {
				c.Nodes[i].Shard = "" // the XML file does not record shards
			}
		}
		text := fmt.Sprintf("<R><DEVICE><PARAM name='dataPortBase' value='%d'/>%s</DEVICE></R>", p, r.Params())
		fromXML, err := gssdr.ParseXML("", []byte(text))
		return err == nil && same(fromXML, r)
	}
	if err := quick.Check(check, &quick.Config{MaxCount: 500}); err != nil {
		t.Error(err)
	}
	if valid < 100 {
		t.Errorf("only %d relations were valid", valid)
	}
}

// TestLargeFilesAreHandledQuickly verifies that parsing does not take quadratic time for files
// within the size limit.
func TestLargeFilesAreHandledQuickly(t *testing.T) {
	bad := `{"ip": "x", "dataIp": "y"},`
	text := `{"remoteClusterConf": {"port": 1, "shards": [[` + strings.TrimSuffix(strings.Repeat(bad, (gssdr.MaxInput-300)/len(bad)), ",") + `]]}, "localClusterConf": {"port": 1, "shards": []}}`
	var in *gssdr.InputError
	if _, err := gssdr.ParseJSON("", []byte(text)); !errors.As(err, &in) || len(in.Problems) > 60 {
		t.Errorf("%d problems; want at most 60", len(in.Problems))
	}
	if _, err := gssdr.ParseJSON("", make([]byte, gssdr.MaxInput+1)); err == nil || !strings.Contains(err.Error(), "larger than") {
		t.Errorf("a file above the limit: %v", err)
	}
	if _, err := gssdr.ParseJSON("", []byte(strings.Repeat("[", 1000))); err == nil || !strings.Contains(err.Error(), "nested too deeply") {
		t.Errorf("a deep file: %v; want an error with \"nested too deeply\"", err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(golden(f, "cluster_conf_record")))
	f.Add([]byte(golden(f, "cluster.xml")))
	f.Add([]byte("\xff\xfe{\x00}\x00"))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, parse := range []func(string, []byte) (gssdr.Relation, error){gssdr.ParseJSON, gssdr.ParseXML} {
			r, err := parse("", text)
			var in *gssdr.InputError
			if err != nil {
				if !errors.As(err, &in) || len(in.Problems) == 0 {
					t.Fatalf("%v is no *InputError with problems", err)
				}
				continue
			}
			back, err := gssdr.ParseRecord("", []byte(r.Record()))
			if err != nil || !same(back, r) {
				t.Fatalf("%v comes back as %v, %v", r, back, err)
			}
		}
	})
}
