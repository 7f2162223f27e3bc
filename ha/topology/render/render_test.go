// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package render_test

import (
	"encoding/xml"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/render"
)

func sample(name string) topology.Snapshot {
	replica := func(address, parent, name string) topology.Member {
		return topology.Member{
			Address: address, Parent: parent, Name: name, Kind: topology.PostgreSQL, Role: topology.Replica, Applied: topology.Position{LSN: 4096},
			Upstream: &topology.Upstream{State: topology.Streaming, Applying: true, Acknowledges: true},
		}
	}
	s := topology.Snapshot{Kind: topology.PostgreSQL, Manager: topology.Patroni, Members: []topology.Member{
		replica("a:1", "p:1", name), replica("b:1", "p:1", "b"), replica("c:1", "a:1", "c"),
		{
			Address: "p:1", Version: "17.2", Role: topology.Primary, Writable: true, Received: topology.Position{LSN: 4096},
			Sync: topology.Sync{Required: 1, Connected: 1}, Downstreams: []topology.Downstream{{Member: "a:1", Synchronous: true}},
		},
	}}
	s.Members[1].Failure, s.Members[1].Error, s.Members[2].Applied.LSN = topology.Refused, name, 1024
	return s
}

func draw(t *testing.T, format func(io.Writer, topology.Snapshot, []topology.Problem) error, s topology.Snapshot) string {
	var b strings.Builder
	if err := format(&b, s, topology.Analyze(s, topology.Thresholds{})); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestText(t *testing.T) {
	const want = `PostgreSQL 17.2, 4 members, managed by Patroni

MEMBER     NAME    ROLE     STATE      LAG      SYNC
p:1                primary  writable            needs 1, has 1
├─ a:1     北京一  standby  streaming  0        sync
│  └─ c:1  c       cascade  streaming  3.0 KiB  async
└─ b:1     b       standby  down

warning: dead-replica on b:1
  The server is down (北京一).
  Start it, or remove it from the cluster.
`
	if got := draw(t, render.Text, sample("北京一")); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestRingIsDrawnOnce(t *testing.T) {
	s := sample("a")
	s.Members[3].Role, s.Members[3].Parent = topology.Replica, "c:1"
	if got := draw(t, render.Mermaid, s); strings.Count(got, "style") != len(s.Members) {
		t.Errorf("want one style line for each of %d members in:\n%s", len(s.Members), got)
	}
}

func FuzzNamesStayText(f *testing.F) {
	for _, name := range []string{"a", `</text><script>alert("x")</script>`, "\"]\nclick m0 call x()", "\x1b[2J\u202e\xff\x00", "`*a*` fa:fa-bug &amp; %%{init}%%"} {
		f.Add(name)
	}
	mermaidLine := regexp.MustCompile(`^(flowchart LR|  m\d\["([\pL\p{Nd} .,-]|:\d|#\d+;|<br>)*"\]|  style m\d [a-z0-9:#,]+|  m\d [-.=]+> m\d)\n$`)
	f.Fuzz(func(t *testing.T, name string) {
		s, harmless := sample(name), sample("a")
		text := draw(t, render.Text, s)
		if strings.Count(text, "\n") != strings.Count(draw(t, render.Text, harmless), "\n") || strings.ContainsAny(text, "\x00\x1b\r\u202e") {
			t.Errorf("text: %q; want the same number of lines, and no control character", text)
		}
		for line := range strings.Lines(draw(t, render.Mermaid, s)) {
			if !mermaidLine.MatchString(line) {
				t.Errorf("Mermaid: %q; want a line of the expected grammar", line)
			}
		}
		if got, want := elements(t, draw(t, render.SVG, s)), elements(t, draw(t, render.SVG, harmless)); got != want {
			t.Errorf("SVG has the elements %s, want %s", got, want)
		}
	})
}

func elements(t *testing.T, svg string) (names string) {
	for decoder := xml.NewDecoder(strings.NewReader(svg)); ; {
		token, err := decoder.Token()
		if err == io.EOF {
			return names
		} else if err != nil {
			t.Fatal(err)
		}
		if start, ok := token.(xml.StartElement); ok {
			names += start.Name.Local + " "
		}
	}
}
