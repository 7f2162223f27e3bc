// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// The names that OM accepts from release 6.0 on (ClusterParams.py, DeviceListParams.py). Earlier releases ignore other names.
const (
	clusterParams = "clusterName nodeNames gaussdbAppPath gaussdbLogPath tmpMppdbPath gaussdbToolPath corePath backIp1s clusterType " +
		"enable_dcf dcf_config enable_dss dss_home ss_dss_vg_name dss_vg_info votingDiskPath shareDiskDir dss_ssl_enable " +
		"ss_interconnect_type ss_rdma_work_config enable_uwal uwal_disk_size uwal_log_path uwal_devices_path uwal_async_append_switch " +
		"uwal_rpc_compression_switch uwal_rpc_flowcontrol_switch uwal_rpc_flowcontrol_value"
	deviceParams = "name azName azPriority backIp1 sshIp1 cascadeRole dataNum dataPortBase dataNode1 dataNode1_syncNum dataListenIp1 " +
		"dataNodeXlogPath1 floatIpMap1 dataPortStandby dataPortDummyStandby cmsNum cmDir cmServerPortBase cmServerPortStandby " +
		"cmServerListenIp1 cmServerHaIp1 cmServerlevel cmServerLevel cmServerRelation localStreamIpmap1 remoteStreamIpmap1 remotedataPortBase"
)

var (
	floatIPName  = regexp.MustCompile(`^floatIp[0-9]`)       // read-only
	syncNodeName = regexp.MustCompile(`^syncNode_`)          // read-only
	leadingZeros = regexp.MustCompile(`\b0{1,2}(\d{1,2}\b)`) // read-only
)

// xmlParam is a PARAM element. If it is not set, line is that of its CLUSTER or DEVICE.
type xmlParam struct {
	name string
	raw  string // the value as written
	text string // the value without surrounding spaces
	line int

	isSet, hasValue bool
}

func (p xmlParam) list() []string {
	items := strings.Split(p.text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

// xmlSection is the CLUSTER or a DEVICE.
type xmlSection struct {
	line   int
	params map[string]xmlParam
}

// xmlCheck applies the rules of OM's reader (DbClusterInfo.py: initFromXml) to one file. What OM refuses is
// an error, and what it accepts is at most a warning.
type xmlCheck struct {
	l       *Linter
	path    string
	major   int // of the release
	cluster xmlSection
	devices []xmlSection // in the order of nodeNames, once that is checked
	refused bool
	hasIPv4 *bool // the family of the first address
}

const omRefuses = "OM refuses the file"

func (x *xmlCheck) at(p xmlParam) Finding { return x.l.at(x.path, p.line, p.name) }

func (x *xmlCheck) refuse(p xmlParam, what, fix string) {
	x.refused = true
	x.l.addOnce(x.at(p).saying(what, advice{omRefuses, fix}))
}

func (x *xmlCheck) warn(p xmlParam, what string, a advice) {
	f := x.at(p).saying(what, a)
	f.Warning, f.minor = true, true
	x.l.addOnce(f)
}

// refuseFrom6 reports a mistake that OM checks only from release 6.0 on. Effect describes the earlier releases.
func (x *xmlCheck) refuseFrom6(p xmlParam, what string, a advice) {
	if x.major >= 6 {
		x.refuse(p, what, a.fix)
	} else {
		x.warn(p, what, a)
	}
}

// knownNames returns the names of the release's parameters in CLUSTER and in DEVICE.
func (x *xmlCheck) knownNames() (cluster, device []string) {
	cluster, device = strings.Fields(clusterParams), strings.Fields(deviceParams)
	if x.major >= 7 {
		device = append(device, "sshPort")
	}
	if x.l.release == release.V700RC3 || x.l.release == release.V700 {
		return append(cluster, "enableHugeBin"), device
	}
	return append(cluster, "password"), device
}

// section reads the parameters of an element. A misspelt name is corrected for the later checks.
func (x *xmlCheck) section(e *element, known, misplaced []string, numbered *regexp.Regexp) xmlSection {
	s := xmlSection{e.line, map[string]xmlParam{}}
	for _, child := range e.children {
		p := xmlParam{name: child.attrs["name"], line: child.line, isSet: true}
		p.raw, p.hasValue = child.attrs["value"]
		p.text = strings.TrimSpace(p.raw)
		if child.tag != "PARAM" {
			x.warn(p, "unknown element "+quote(child.tag), advice{"OM ignores the element", instead("PARAM", child.tag)})
			continue
		}
		if _, hasName := child.attrs["name"]; !hasName {
			x.refuse(p, "the PARAM has no name", `write <PARAM name="..." value="..."/>`)
			continue
		}
		if !slices.Contains(known, p.name) && !numbered.MatchString(p.name) {
			p.name = x.correctName(p, known, misplaced)
		}
		if isPath := strings.Contains(p.name, "Dir") || strings.HasPrefix(p.name, "dataNode"); isPath && e.tag != "CLUSTER" && p.text != "" {
			p.text = path.Clean(p.text) // as OM does, even for a list or a number (findParamByName)
		}
		earlier, isRepeated := s.params[p.name]
		if isRepeated {
			used := map[bool]string{true: "first", false: "last"}[e.tag == "CLUSTER"]
			x.warn(p, fmt.Sprintf("the parameter is also set in line %d", earlier.line), advice{"OM uses the " + used + " value", "remove one of them"})
		}
		if !isRepeated || e.tag != "CLUSTER" {
			s.params[p.name] = p
		}
	}
	return s
}

// correctName reports an unknown name, and returns the name under which the parameter is checked.
func (x *xmlCheck) correctName(p xmlParam, known, misplaced []string) string {
	right, fix := nearest(p.name, known), "remove the parameter"
	switch {
	case slices.Contains(misplaced, p.name):
		right, fix = "", "move the parameter between CLUSTER and DEVICE"
	case right != "":
		fix = instead(right, p.name)
	case x.major < 6: // OM reads more names than the later releases accept
		return p.name
	}
	x.refuseFrom6(p, "OM has no such parameter here", advice{"OM may ignore the parameter", fix})
	if x.major < 6 {
		return p.name
	}
	return cmp.Or(right, p.name)
}

// get returns a parameter that OM reads.
func (x *xmlCheck) get(s xmlSection, name string) xmlParam {
	p, ok := s.params[name]
	if !ok {
		return xmlParam{name: name, line: s.line}
	}
	if !p.hasValue {
		x.refuse(p, "the PARAM has no value", `write <PARAM name="`+name+`" value="..."/>`)
	}
	return p
}

// need is like get, but reports a missing parameter.
func (x *xmlCheck) need(s xmlSection, name string) xmlParam {
	p := x.get(s, name)
	if !p.isSet {
		x.refuse(p, "the parameter is missing", `add <PARAM name="`+name+`" value="..."/>`)
	}
	return p
}

// number returns the value of an integer parameter. It returns fallback for an empty value, and for one that it reports.
func (x *xmlCheck) number(p xmlParam, fallback, least, most int) int {
	if p.text == "" {
		return fallback
	}
	n, err := strconv.Atoi(p.text)
	if err != nil || n < least || n > most {
		x.refuse(p, quote(p.text)+" is not a number in the allowed range", fmt.Sprintf("use a number from %d to %d", least, most))
		return fallback
	}
	return n
}

// choice reports a value that is neither empty nor one of the words.
func (x *xmlCheck) choice(p xmlParam, value string, words ...string) {
	if value != "" && !slices.Contains(words, value) {
		x.refuse(p, "invalid value "+quote(value), "write "+strings.Join(words, " or "))
	}
}

// plainText reports the characters that OM keeps out of its shell commands.
func (x *xmlCheck) plainText(p xmlParam, text string) {
	if i := strings.IndexAny(text, " |;&$<>`\\'\"{}()[]~*?!"); i >= 0 {
		x.refuse(p, quote(text)+" contains the character "+quote(text[i:i+1]), "use a value without spaces and the special characters of a shell")
	}
}

// addresses returns the IP addresses in a parameter, or nil if one is invalid.
func (x *xmlCheck) addresses(p xmlParam, texts ...string) (all []netip.Addr) {
	for _, text := range texts {
		addr, err := netip.ParseAddr(x.unpadded(p, text))
		if err != nil {
			x.refuse(p, quote(text)+" is not an IP address", "write an address such as 10.0.0.1, and separate addresses with commas")
			return nil
		}
		if x.hasIPv4 == nil {
			x.hasIPv4 = new(addr.Is4())
		}
		if addr.Is4() != *x.hasIPv4 {
			x.refuse(p, "the file has both IPv4 and IPv6 addresses", "use one kind of address")
			return nil
		}
		all = append(all, addr)
	}
	return all
}

// unpadded removes the leading zeros in IPv4 addresses, which OM accepts before release 6.0, and warns about them.
func (x *xmlCheck) unpadded(p xmlParam, text string) string {
	plain := leadingZeros.ReplaceAllString(text, "$1")
	if x.major >= 6 || plain == text || strings.Contains(text, ":") {
		return text
	}
	x.warn(p, "an address has a number with a leading zero", advice{"other programs read the number as octal, or refuse it", instead(plain, text)})
	return plain
}

// hasOneEach reports whether a list has one item for each of n servers.
func (x *xmlCheck) hasOneEach(p xmlParam, n int, server string) bool {
	if len(p.list()) != n {
		x.refuse(p, fmt.Sprintf("the list has %d entries, not %d", len(p.list()), n), "list one for each "+server)
	}
	return len(p.list()) == n
}
