// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// Rebuild is the inverse of [Mesh.Settings]. It reconstructs the cluster from the settings of all
// servers, and checks each server's settings against release r. It also reports conflicts between
// servers: two servers have the same ID, a server is missing from another's URL, URLs disagree
// about an instance, or a parameter differs although it must or should be equal. The settings
// describe a consistent cluster if [Problems.Err] returns nil for the result.
//
// If the URLs differ, Rebuild uses the most common one, or the earliest in a tie. A listed instance
// whose settings were not provided becomes a member without a name or socket.
func Rebuild(nodes []NodeSettings, r Release) (Mesh, Problems) {
	b := rebuilder{release: r}
	b.found = checkEach(nodes, r)
	b.parse(nodes)
	b.choose()
	b.ids()
	b.urls()
	b.unseen()
	b.params()
	mesh := b.mesh()
	b.found = append(b.found, sharedSockets(mesh.Members)...)
	return mesh, b.found
}

// nodeConfig is one server's view of the cluster.
type nodeConfig struct {
	NodeSettings
	id   int // ss_instance_id; -1 if it is invalid
	text string
	url  URL
	ok   bool // url was parsed successfully
}

type rebuilder struct {
	release Release
	configs []nodeConfig
	chosen  int // index of the server whose URL is used; -1 if none
	found   Problems
}

func (b *rebuilder) add(reason Reason, node, key, text, detail string) {
	b.found = append(b.found, Problem{Reason: reason, Node: node, Index: -1, Key: key, Text: text, Offset: -1, Detail: detail})
}

func (b *rebuilder) parse(nodes []NodeSettings) {
	for _, n := range nodes {
		o := nodeConfig{NodeSettings: n, id: -1, text: n.Settings[ParamURL]}
		if id, err := n.Settings.InstanceID(b.release); err == nil {
			o.id = id
		}
		if _, set := n.Settings[ParamURL]; !set {
			b.add(ReasonNoSettings, n.Name, ParamURL, "", "")
		} else if u, err := Parse(o.text); err == nil {
			o.url, o.ok = u, true
		}
		if !n.Settings.Enabled(b.release) {
			b.add(ReasonNotEnabled, n.Name, ParamEnableDMS, n.Settings.Text(ParamEnableDMS, b.release), "")
		}
		b.configs = append(b.configs, o)
	}
}

// choose selects the URL that most servers have.
func (b *rebuilder) choose() {
	b.chosen = problem.Most(b.configs, func(a, b nodeConfig) bool { return a.ok && b.ok && a.url.Equal(b.url) })
}

// ids finds servers that have the same ss_instance_id.
func (b *rebuilder) ids() {
	for o, before := range problem.Repeated(b.configs, func(o, before nodeConfig) bool { return o.id >= 0 && o.id == before.id }) {
		b.add(ReasonSameID, o.Name, ParamInstanceID, strconv.Itoa(o.id), "node "+before.Name)
	}
}

// urls compares every URL with the chosen one, instance by instance.
func (b *rebuilder) urls() {
	if b.chosen < 0 {
		return
	}
	ref := b.configs[b.chosen]
	for _, o := range b.configs {
		if !o.ok || o.text == ref.text {
			continue
		}
		before := len(b.found)
		missing := func(on, listed string) func(Instance) {
			return func(x Instance) {
				b.add(ReasonNotListed, on, ParamURL, "", fmt.Sprintf("instance %d, listed by %s, is missing", x.ID, listed))
			}
		}
		problem.Compare(ref.url.Instances, o.url.Instances, func(a, b Instance) bool { return a.ID == b.ID },
			func(want, got Instance) {
				if got != want {
					b.add(ReasonURLsDiffer, o.Name, ParamURL, got.String(), fmt.Sprintf("node %s has %q", ref.Name, want))
				}
			}, missing(o.Name, ref.Name), missing(ref.Name, o.Name))
		if len(b.found) == before {
			reason := ReasonTextDiffers
			if !o.url.Equal(ref.url) {
				reason = ReasonURLsDiffer // the same instances in another order
			}
			b.add(reason, o.Name, ParamURL, o.text, "node "+ref.Name+" has "+quoteShort(ref.text))
		}
	}
}

// unseen reports instances that are listed in the URL but whose settings were not provided.
func (b *rebuilder) unseen() {
	if b.chosen < 0 {
		return
	}
	for _, want := range b.configs[b.chosen].url.Instances {
		if !slices.ContainsFunc(b.configs, func(o nodeConfig) bool { return o.id == want.ID }) {
			b.add(ReasonUnseen, "", ParamInstanceID, strconv.Itoa(want.ID), "")
		}
	}
}

// params finds parameters that differ between servers although they must or should be equal. The
// most common value is the reference.
func (b *rebuilder) params() {
	for p := range Params(b.release) {
		if p.Scope != ScopeEqual && p.Scope != ScopeAlike || p.Kind == KindURL || len(b.configs) == 0 {
			continue
		}
		ref := b.common(p)
		want := ref.Settings.Text(p.Name, b.release)
		for _, o := range b.configs {
			got := o.Settings.Text(p.Name, b.release)
			if p.same(got, want) {
				continue
			}
			reason := ReasonParamDiffers
			if p.Scope == ScopeAlike {
				reason = ReasonParamUneven
			}
			b.add(reason, o.Name, p.Name, got, fmt.Sprintf("node %s has %q", ref.Name, want))
		}
	}
}

// common returns a node that has the most common value of the parameter.
func (b *rebuilder) common(p Param) nodeConfig {
	text := func(o nodeConfig) string { return o.Settings.Text(p.Name, b.release) }
	return b.configs[problem.Most(b.configs, func(x, y nodeConfig) bool { return p.same(text(x), text(y)) })]
}

// mesh builds the resulting Mesh from the servers' settings.
func (b *rebuilder) mesh() Mesh {
	var m Mesh
	if b.chosen < 0 {
		return m
	}
	for _, x := range b.configs[b.chosen].url.Instances {
		member := Member{Instance: x}
		if i := slices.IndexFunc(b.configs, func(o nodeConfig) bool { return o.id == x.ID }); i >= 0 {
			member.Name = b.configs[i].Name
			member.Socket = b.configs[i].Settings.Text(ParamSocket, b.release)
		}
		m.Members = append(m.Members, member)
	}
	for p := range Params(b.release) {
		if isMembers(p.Name) {
			continue
		}
		if text, set := b.common(p).Settings[p.Name]; set {
			if m.Params == nil {
				m.Params = Settings{}
			}
			m.Params[p.Name] = text
		}
	}
	return m
}
