// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// installation checks the XML file from which OM installs a cluster.
func (l *Linter) installation(file string, raw []byte) {
	x := &xmlCheck{l: l, path: file}
	x.major, _ = strconv.Atoi(l.release.String()[:1])
	root, fault := readXML(raw)
	if fault != nil {
		x.refuse(xmlParam{line: fault.line}, fault.what, fault.fix)
		return
	}
	if !x.readSections(root) {
		return
	}
	x.checkCluster()
	if x.get(x.cluster, "clusterType").text == "single-inst-one-node" {
		l.unchecked = append(l.unchecked, "the DEVICE of a single-inst-one-node cluster")
		return
	}
	if x.orderDevices() {
		x.checkDevices()
	}
	if !x.refused {
		x.checkOwnReader(raw)
	}
}

func (x *xmlCheck) readSections(root *element) bool {
	for _, tag := range []string{"CLUSTER", "DEVICELIST"} {
		if len(root.named(tag)) == 0 {
			x.refuse(xmlParam{line: root.line}, root.tag+" has no element "+tag, "add it, with its name in capital letters")
			return false
		}
	}
	cluster, device := x.knownNames()
	x.cluster = x.section(root.named("CLUSTER")[0], cluster, device, floatIPName)
	for _, e := range root.named("DEVICELIST")[0].named("DEVICE") {
		x.devices = append(x.devices, x.section(e, device, cluster, syncNodeName))
	}
	return true
}

// checkOwnReader warns about a file that OM reads, but from which gausskit cannot take a cluster.
func (x *xmlCheck) checkOwnReader(raw []byte) {
	_, err := gssdr.ParseInstallation(x.path, raw)
	if invalid, ok := errors.AsType[*gssdr.InputError](err); ok {
		for _, p := range invalid.Problems {
			x.warn(xmlParam{name: p.Field, line: p.Line}, join(": ", quote(p.Got), p.What),
				advice{"OM reads the file, but gausskit init --adopt and gausskit sdr refuse it", cmp.Or(p.Mend, "correct the value")})
		}
	}
}

func (x *xmlCheck) usesDCF() bool { return x.cluster.params["enable_dcf"].raw == "on" }
func (x *xmlCheck) usesDSS() bool { return x.cluster.params["enable_dss"].text == "on" }

func (x *xmlCheck) checkCluster() {
	log := x.get(x.cluster, "gaussdbLogPath")
	for _, p := range []xmlParam{x.need(x.cluster, "clusterName"), x.need(x.cluster, "gaussdbAppPath"), log, x.get(x.cluster, "clusterType")} {
		x.plainText(p, p.text)
	}
	if log.text != "" && !path.IsAbs(log.text) {
		x.refuse(log, quote(log.text)+" is not an absolute path", "begin the path with /")
	}
	dss, group := x.get(x.cluster, "enable_dss"), x.get(x.cluster, "enable_dcf")
	x.choice(dss, dss.text, "on", "off")
	x.choice(group, group.raw, "on", "off")
	if x.major >= 6 {
		uwal := x.get(x.cluster, "enable_uwal")
		x.choice(uwal, uwal.raw, "on", "off")
	}
	switch {
	case x.usesDCF() && x.usesDSS():
		x.refuse(group, "enable_dss is also on", "turn one of them off")
	case x.usesDCF():
		x.checkGroup()
	case x.usesDSS():
		x.checkStorage()
	}
}

// checkGroup checks dcf_config. OM only counts words in it, and passes it to the servers as it is.
func (x *xmlCheck) checkGroup() {
	p := x.need(x.cluster, dcf.ParamConfig)
	if strings.Count(p.text, "role")-strings.Count(p.text, "PASSIVE") < 3 {
		x.refuse(p, "the list has fewer than three nodes that vote", dcfForm+", with &quot; for each quote")
		return
	}
	for _, problem := range dcf.Lint(p.text) {
		x.warn(p, description(problem, problem.Reason), advice{"OM installs the value, but " + dcfEffect(p.text), cmp.Or(dcfAdvice[problem.Reason].fix, dcfForm)})
	}
}

var cpuRange = regexp.MustCompile(`\d+ \d+`) // read-only

func (x *xmlCheck) checkStorage() {
	for _, name := range []string{"dss_home", "votingDiskPath", "shareDiskDir", "ss_dss_vg_name", "dss_vg_info"} {
		if p := x.need(x.cluster, name); p.text == "" {
			x.refuse(p, "the value is empty", "set it, or turn enable_dss off")
			return
		}
	}
	x.checkVolumes()
	ssl := x.get(x.cluster, "dss_ssl_enable")
	x.choice(ssl, ssl.text, "on", "off")
	network, cpus := x.get(x.cluster, "ss_interconnect_type"), x.get(x.cluster, "ss_rdma_work_config")
	x.choice(network, network.raw, "TCP", "RDMA")
	if network.raw == "RDMA" && cpus.raw != "" && !cpuRange.MatchString(cpus.raw) {
		x.refuse(cpus, "invalid value "+quote(cpus.raw), "write the first and the last processor, such as 6 10")
	}
}

func (x *xmlCheck) checkVolumes() {
	info, data := x.cluster.params["dss_vg_info"], x.cluster.params["ss_dss_vg_name"]
	used := map[string]bool{}
	useDisk := func(p xmlParam, disk string) {
		switch {
		case !path.IsAbs(disk) || disk != strings.TrimSpace(disk):
			x.refuse(p, quote(disk)+" is not the path of a device", "write an absolute path without spaces")
		case used[disk]:
			x.refuse(p, "the device "+disk+" is used twice", "give each volume group, votingDiskPath and shareDiskDir a device of its own")
		}
		used[disk] = true
	}
	for _, name := range []string{"votingDiskPath", "shareDiskDir"} {
		useDisk(x.cluster.params[name], x.cluster.params[name].raw)
	}
	var groups []string
	for entry := range strings.SplitSeq(strings.Trim(info.raw, ","), ",") {
		name, disk, _ := strings.Cut(entry, ":")
		if name == "" || strings.Count(entry, ":") != 1 || slices.Contains(groups, name) {
			x.refuse(info, "invalid or repeated entry "+quote(entry), "write NAME:DEVICE for each volume group, such as data:/dev/sdb,log:/dev/sdc")
			return
		}
		groups = append(groups, name)
		useDisk(info, disk)
	}
	if !slices.Contains(groups, data.raw) {
		x.refuse(data, "dss_vg_info has no volume group "+quote(data.raw), "write one of "+strings.Join(groups, ", "))
	}
	if x.major >= 6 && len(groups) != 2 {
		x.refuse(info, "the list does not have two volume groups", "list one for data and one for WAL")
	}
}
