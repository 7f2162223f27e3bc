// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// PARAM names in a cluster's XML file. The tools read them from the DEVICE of the primary's node.
const (
	paramLocalMap   = "localStreamIpmap1"
	paramRemoteMap  = "remoteStreamIpmap1"
	paramRemotePort = "remotedataPortBase"
	paramPort       = "dataPortBase"
	paramData       = "dataNode1"

	defaultPort = "40000" // the tools' default when dataPortBase is missing
)

// device is a DEVICE element. Its PARAMs are keyed by lower-case name.
type device struct {
	value
	params map[string]value
}

func (d device) get(name string) value {
	if v, ok := d.params[strings.ToLower(name)]; ok {
		return v
	}
	return value{field: name, at: d.at}
}

func (d device) has(name string) bool { return d.get(name).text != "" }

// ParseXML reads both clusters from the XML file that was used to install the local cluster. The
// DEVICE that has dataNode1 must have these PARAMs:
//
//	<PARAM name="localStreamIpmap1" value="(10.1.0.1,10.9.0.1),(10.1.0.2,10.9.0.2)"/>
//	<PARAM name="remoteStreamIpmap1" value="(10.2.0.1,10.9.1.1),(10.2.0.2,10.9.1.2)"/>
//	<PARAM name="remotedataPortBase" value="26000"/>
//
// Each pair describes a node: the address used by its own cluster's tools, and the address used for
// replication between the clusters. The name argument is used in messages. The error is an
// [*InputError].
func ParseXML(name string, text []byte) (Relation, error) {
	in := reading{file: name}
	_, devices, ok := in.xml(text)
	if !ok {
		return Relation{}, in.err()
	}
	d, ok := in.device(devices)
	if !ok {
		return Relation{}, in.err()
	}
	rel := in.relation(in.xmlCluster(d, paramLocalMap, paramPort), in.xmlCluster(d, paramRemoteMap, paramRemotePort))
	return in.result(rel)
}

// xml reads the PARAMs of the whole cluster, and those of each DEVICE.
func (r *reading) xml(text []byte) (cluster device, devices []device, ok bool) {
	r.open(text)
	if r.found != nil {
		return cluster, nil, false
	}
	all, at, err := readDevices(r.text)
	if err != nil {
		typed := plaintext.Typed(r.text)
		repaired, _, again := readDevices(typed)
		if again != nil {
			r.add(value{at: at}, "invalid XML: "+err.Error(), "")
			return cluster, nil, false
		}
		all, r.text = repaired, typed
	}
	return all[0], all[1:], true
}

// device finds the DEVICE that describes the relation.
func (r *reading) device(all []device) (device, bool) {
	with := slices.DeleteFunc(slices.Clone(all), func(d device) bool { return !d.has(paramLocalMap) && !d.has(paramRemoteMap) })
	if len(with) > 1 {
		if main := slices.DeleteFunc(slices.Clone(with), func(d device) bool { return !d.has(paramData) }); len(main) > 0 {
			with = main
		}
	}
	const fix = "put " + paramLocalMap + ", " + paramRemoteMap + " and " + paramRemotePort + " into the DEVICE that has " + paramData
	if len(with) == 0 {
		r.add(value{field: paramLocalMap, at: -1}, "no DEVICE has this parameter", fix)
		return device{}, false
	}
	for _, d := range with[1:] {
		for _, name := range []string{paramLocalMap, paramRemoteMap, paramRemotePort, paramPort} {
			if tidy(d.get(name).text) != tidy(with[0].get(name).text) {
				r.add(d.get(name), "another DEVICE has a different value", fix+", and only there")
				return device{}, false
			}
		}
	}
	return with[0], true
}

func (r *reading) xmlCluster(d device, mapName, portName string) rawCluster {
	c := rawCluster{value: d.get(mapName), port: d.get(portName)}
	if c.port.text == "" && portName == paramPort {
		c.port.text = defaultPort
	}
	pairs := c.value
	c.text = ""
	if pairs.text == "" {
		return c // an empty cluster is reported later
	}
	text := strings.Trim(tidy(pairs.text), ",; ")
	for i, pair := range strings.Split(text, "(") {
		pair = strings.TrimRight(strings.TrimSpace(pair), ",; )")
		if i == 0 && pair == "" {
			continue
		}
		field := mapName + ", pair " + strconv.Itoa(len(c.nodes)+1)
		ip, dataIP, ok := strings.Cut(pair, ",")
		if !ok || strings.ContainsAny(dataIP, ",") {
			r.add(value{field, pair, pairs.at}, "not a pair of addresses", "use (10.1.0.1,10.9.0.1),(10.1.0.2,10.9.0.2)")
			continue
		}
		c.nodes = append(c.nodes, rawNode{value{field, strings.TrimSpace(ip), pairs.at}, value{field, strings.TrimSpace(dataIP), pairs.at}, value{}})
	}
	return c
}

// readDevices returns the PARAMs outside any DEVICE element, followed by each DEVICE element. On
// failure, it also returns the offset of the error in the text.
func readDevices(text string) (all []device, at int, err error) {
	d := xml.NewDecoder(strings.NewReader(text))
	// The text is already decoded, so ignore the declared encoding.
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	depth, current := 0, 0 // current is the index of the open DEVICE, or 0
	all = []device{{params: map[string]value{}}}
	for {
		at = int(d.InputOffset())
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return all, 0, nil
		}
		if err != nil {
			if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
				err = errors.New(syntax.Msg)
			}
			return nil, int(d.InputOffset()), err
		}
		switch t := token.(type) {
		case xml.StartElement:
			depth++
			if depth > maxDepth {
				return nil, at, errDeep
			}
			if strings.EqualFold(t.Name.Local, "DEVICE") {
				current = len(all)
				all = append(all, device{value{at: at}, map[string]value{}})
			}
			if strings.EqualFold(t.Name.Local, "PARAM") {
				all[current].set(param(t, at), current == 0)
			}
		case xml.EndElement:
			depth--
			if strings.EqualFold(t.Name.Local, "DEVICE") {
				current = 0
			}
		}
	}
}

func param(t xml.StartElement, at int) value {
	v := value{at: at}
	for _, a := range t.Attr {
		switch {
		case strings.EqualFold(a.Name.Local, "name"):
			v.field = tidy(a.Value)
		case strings.EqualFold(a.Name.Local, "value"):
			v.text = strings.TrimSpace(a.Value)
		}
	}
	return v
}

// set adds a PARAM. Of two with the same name, OM uses the first in CLUSTER, and the last in a DEVICE.
func (d device) set(v value, keepFirst bool) {
	key := strings.ToLower(v.field)
	if _, isSet := d.params[key]; !isSet || !keepFirst {
		d.params[key] = v
	}
}

// Params returns the three lines that a cluster's XML file needs for the relation.
func (r Relation) Params() string {
	pairs := func(c Cluster) string {
		all := make([]string, len(c.Nodes))
		for i, n := range c.Nodes {
			all[i] = "(" + eightGroups(n.IP) + "," + eightGroups(n.DataIP) + ")"
		}
		return strings.Join(all, ",")
	}
	params := map[string]string{paramLocalMap: pairs(r.Local), paramRemoteMap: pairs(r.Remote), paramRemotePort: strconv.Itoa(int(r.Remote.Port))}
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(params)) {
		fmt.Fprintf(&b, "<PARAM name=%q value=%q/>\n", name, params[name])
	}
	return b.String()
}
