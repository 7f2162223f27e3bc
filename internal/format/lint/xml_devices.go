// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"math"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
)

// The range of a base port. OM also uses the next port.
const firstPort, lastPort = 1024, 65534

func (x *xmlCheck) deviceNames() (names []string) {
	for _, d := range x.devices {
		names = append(names, d.params["name"].raw)
	}
	return names
}

// hasDevice reports whether a name in a parameter is that of a DEVICE.
func (x *xmlCheck) hasDevice(p xmlParam, name string) bool {
	names := x.deviceNames()
	if !slices.Contains(names, name) {
		x.refuse(p, "no DEVICE has the name "+quote(name), "use the names of the DEVICE elements: "+quote(strings.Join(names, ",")))
	}
	return slices.Contains(names, name)
}

// orderDevices sorts the devices like nodeNames. It returns false if the two do not match.
func (x *xmlCheck) orderDevices() bool {
	x.devices = slices.DeleteFunc(x.devices, func(d xmlSection) bool { return !x.get(d, "name").isSet }) // as OM does
	p := x.need(x.cluster, "nodeNames")
	var ordered []xmlSection
	for i, name := range p.list() {
		if !p.isSet || !x.hasDevice(p, name) {
			return false
		}
		if slices.Index(p.list(), name) < i {
			x.refuse(p, quote(name)+" is listed twice", "list each host once")
			return false
		}
		ordered = append(ordered, x.devices[slices.Index(x.deviceNames(), name)])
	}
	if !x.hasOneEach(p, len(x.devices), "DEVICE") {
		return false
	}
	x.devices = ordered
	return true
}

func (x *xmlCheck) checkDevices() {
	var addresses []netip.Addr
	managers := 0
	for _, d := range x.devices {
		addresses = append(addresses, x.checkHost(d)...)
		if x.number(x.get(d, "cmsNum"), 0, math.MinInt16, math.MaxInt16) > 0 {
			managers = len(x.devices)
			x.checkManagers(d)
		}
	}
	if x.major >= 6 && len(addresses) == len(x.devices) {
		x.compareAddresses(addresses)
	}
	x.compareManagerDirs()
	for _, d := range x.devices {
		if x.checkServerCount(d) {
			x.checkServers(d)
		}
	}
	const addCM = "add cmsNum, cmServerRelation and cmServerlevel to one DEVICE, and cmDir to each"
	switch {
	case x.usesDSS() && managers == 0:
		x.refuse(x.cluster.params["enable_dss"], "shared storage needs CM", addCM)
	case x.usesDCF() && managers < 3 && !x.refused:
		x.refuse(x.cluster.params["enable_dcf"], "DCF needs CM on at least three hosts", addCM)
	case !x.usesDSS() && managers == 1:
		x.refuse(x.devices[0].params["cmsNum"], "CM needs at least two hosts", "remove the parameters of CM, or add a host")
	}
}

// checkHost checks what each DEVICE has. It returns its backIp1, if that is valid.
func (x *xmlCheck) checkHost(d xmlSection) []netip.Addr {
	back := x.need(d, "backIp1")
	address := x.addresses(back, back.text)
	if ssh := x.get(d, "sshIp1"); ssh.text != "" {
		x.addresses(ssh, ssh.text)
	}
	if zone := x.need(d, "azName"); zone.text == "" {
		x.refuse(zone, "the value is empty", "name the host's availability zone, such as AZ1")
	}
	if priority := x.need(d, "azPriority"); x.number(priority, 0, 1, 10) == 0 {
		x.refuse(priority, "the value is empty", "use a number from 1 to 10")
	}
	x.get(d, "cascadeRole")
	return address
}

// compareAddresses checks that backIp1s lists the addresses of the devices.
func (x *xmlCheck) compareAddresses(devices []netip.Addr) {
	p := x.need(x.cluster, "backIp1s")
	listed := x.addresses(p, p.list()...)
	const fix = "list the backIp1 of each DEVICE, in the order of nodeNames"
	for i, want := range devices {
		name := x.deviceNames()[i]
		if i >= len(listed) {
			x.refuse(p, "the list has no address for "+name, fix)
			return
		}
		if listed[i] != want {
			x.refuse(p, fmt.Sprintf("entry %d is %s, but the backIp1 of %s is %s", i+1, listed[i], name, want), fix)
			return
		}
	}
}

// compareManagerDirs checks that all devices have cmDir, or none. OM compares the values by a running
// exclusive or, and only at a DEVICE without the parameter, so it accepts some such files.
func (x *xmlCheck) compareManagerDirs() {
	const what, fix = "only some DEVICE elements have this parameter", "set it in each DEVICE"
	isUsed := slices.ContainsFunc(x.devices, func(d xmlSection) bool { return d.params["cmDir"].hasValue })
	isOdd, differs := false, false
	for i, d := range x.devices {
		p := xmlParam{name: "cmDir", line: d.line}
		has := d.params[p.name].hasValue
		isOdd = isOdd != has
		differs = differs || (i > 0 && isOdd)
		switch {
		case has || !isUsed:
		case differs:
			x.refuse(p, what, fix)
		default:
			x.warn(p, what, advice{"the host has no directory for CM", fix})
		}
	}
}

// checkManagers checks the DEVICE that describes the servers of CM.
func (x *xmlCheck) checkManagers(d xmlSection) {
	x.number(x.get(d, "cmServerPortBase"), 0, firstPort, lastPort)
	level := x.get(d, "cmServerlevel")
	if level.text == "" && (x.major >= 6 || !level.isSet) {
		level = x.get(d, "cmServerLevel")
		if !level.isSet {
			x.refuse(x.get(d, "cmServerlevel"), "the parameter is missing or empty", `write <PARAM name="cmServerlevel" value="1"/>`)
		}
	}
	x.number(level, 0, math.MinInt32, math.MaxInt32)
	hosts := x.need(d, "cmServerRelation")
	names := hosts.list()
	if x.major < 6 { // OM takes this DEVICE for the first entry, without reading it
		names[0] = d.params["name"].raw
	}
	if !x.hasOneEach(hosts, len(x.devices), "DEVICE") || slices.ContainsFunc(names, func(name string) bool { return !x.hasDevice(hosts, name) }) {
		return
	}
	x.addressList(x.get(d, "cmServerHaIp1"), len(x.devices), "DEVICE")
	listen := x.get(d, "cmServerListenIp1")
	for i, address := range x.addressList(listen, len(x.devices), "DEVICE") {
		host := x.devices[slices.Index(x.deviceNames(), names[i])]
		if i == 0 {
			host = d
		}
		if back, err := netip.ParseAddr(host.params["backIp1"].text); err == nil && back != address {
			x.refuse(listen, fmt.Sprintf("entry %d is %s, but the backIp1 of %s is %s", i+1, address, host.params["name"].raw, back),
				"list the backIp1 of this DEVICE, and then of the others in the order of cmServerRelation")
		}
	}
}

// addressList returns the addresses of an optional parameter that has one for each of n servers.
func (x *xmlCheck) addressList(p xmlParam, n int, server string) []netip.Addr {
	if p.text == "" || !x.hasOneEach(p, n, server) {
		return nil
	}
	return x.addresses(p, p.list()...)
}

// checkServerCount reports whether a DEVICE describes database servers.
func (x *xmlCheck) checkServerCount(d xmlSection) bool {
	p := x.get(d, "dataNum")
	n := x.number(p, 0, 0, math.MaxInt16)
	if _, hasSecond := d.params["dataNode2"]; n > 1 && !hasSecond {
		x.refuse(p, "the DEVICE has no dataNode2", "write 1; dataNode1 lists the primary and all standbys")
	}
	if n == 0 && d.params["dataNode1"].isSet {
		x.warn(p, "dataNum is missing or 0", advice{"OM ignores dataNode1", `write <PARAM name="dataNum" value="1"/>`})
	}
	return n == 1
}

// checkServers checks the DEVICE of the primary.
func (x *xmlCheck) checkServers(d xmlSection) {
	last := lastPort
	if x.usesDSS() {
		last = math.MaxUint16 - 20 // the port of DMS
	}
	x.number(x.get(d, "dataPortBase"), 0, firstPort, last)
	x.checkSites(d)
	servers := x.checkDirectories(d)
	if servers == 0 {
		return
	}
	const server = "server in dataNode1"
	x.addressList(x.get(d, "dataListenIp1"), servers, server)
	if p := x.get(d, "dataNodeXlogPath1"); p.text != "" {
		x.hasOneEach(p, servers, server)
	}
	if p := x.get(d, "dataNode1_syncNum"); p.isSet && x.number(p, -1, 0, servers-1) < 0 {
		x.refuse(p, "the value is empty", "write the number of synchronous standbys")
	}
	if p := x.get(d, "floatIpMap1"); p.text != "" && x.hasOneEach(p, servers, server) {
		for _, name := range p.list() {
			if !x.get(x.cluster, name).isSet {
				x.refuse(p, "CLUSTER has no parameter "+quote(name), "list the names of parameters such as floatIp1")
			}
		}
	}
}

// checkDirectories checks dataNode1. It returns the number of servers, or 0 if that is unknown.
func (x *xmlCheck) checkDirectories(d xmlSection) int {
	const maxServers = 9
	p := x.need(d, "dataNode1")
	words := slices.Insert(p.list(), 0, d.params["name"].raw)
	if !p.isSet || len(words)%2 != 0 {
		x.refuse(p, "a host or a directory is missing", "list this host's directory, and then each other host and its directory")
		return 0
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(words, 2) {
		host, dir := pair[0], pair[1]
		if !x.hasDevice(p, host) {
			return 0
		}
		if dir == "" || seen[host+":"+dir] {
			x.refuse(p, "the directory of "+host+" is empty, or listed twice", "give each server a directory of its own")
		}
		x.plainText(p, dir)
		cascade := x.devices[slices.Index(x.deviceNames(), host)].params["cascadeRole"]
		if x.usesDCF() && cascade.text == "on" && len(seen) > 0 {
			x.refuse(cascade, "a DCF group has no cascade standbys", "remove the parameter")
		}
		seen[host+":"+path.Clean(dir)] = true
	}
	if len(words)/2 > maxServers {
		x.refuse(p, "the primary has more than eight standbys", "remove servers from the list")
	}
	return len(words) / 2
}

// checkSites checks the parameters of gs_sdr.
func (x *xmlCheck) checkSites(d xmlSection) {
	local := x.get(d, "localStreamIpmap1")
	if local.text == "" {
		return
	}
	port := x.need(d, "remotedataPortBase")
	if _, err := strconv.ParseUint(port.text, 10, 64); err != nil {
		x.refuse(port, quote(port.text)+" is not a port", "write the dataPortBase of the other cluster")
	}
	if own := x.need(d, "dataPortBase"); strings.Trim(own.text, "0123456789") != "" || own.text == "" {
		x.refuse(own, quote(own.text)+" is not a port", "write the port in digits")
	}
	for _, p := range []xmlParam{local, x.need(d, "remoteStreamIpmap1")} {
		if !isAddressPairs(x.unpadded(p, p.text)) {
			x.refuse(p, "the value is not a list of pairs of IP addresses", "write (10.1.0.1,10.9.0.1),(10.1.0.2,10.9.0.2), and IPv6 addresses with all eight groups")
		}
	}
}

func isAddressPairs(text string) bool {
	for _, pair := range strings.FieldsFunc(text, func(r rune) bool { return r == '(' }) {
		both := strings.Split(strings.Trim(strings.TrimSpace(pair), "),"), ",")
		if len(both) != 2 || !isFullAddress(strings.TrimSpace(both[0])) || !isFullAddress(strings.TrimSpace(both[1])) {
			return false
		}
	}
	return text != ""
}

func isFullAddress(text string) bool {
	addr, err := netip.ParseAddr(text)
	return err == nil && (!strings.Contains(text, "::") || addr.IsLoopback() || addr.IsUnspecified())
}
