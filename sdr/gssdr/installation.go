// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"cmp"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Installation is an openGauss cluster as its XML file describes it.
type Installation struct {
	Name    string // clusterName
	App     string // gaussdbAppPath, which is $GAUSSHOME
	Temp    string // tmpMppdbPath, which is $PGHOST; empty if the file has none, see [Installation.Env]
	Tools   string // gaussdbToolPath, which is $GPHOME
	Log     string // gaussdbLogPath, the parent of $GAUSSLOG
	HasCM   bool   // the cluster is managed by CM
	HasDCF  bool   // the servers form a DCF group (enable_dcf)
	Port    uint16 // port for SQL clients
	DSSHome string // dss_home if shared storage (enable_dss) is on; otherwise empty
	Servers []Server
}

// Server is a database server of an [Installation].
type Server struct {
	Name   string     // "dn_6001"
	Host   string     // the machine's name, which is valid only within the cluster
	IP     netip.Addr // backIp1
	DataIP netip.Addr // address that the other cluster uses, from localStreamIpmap1; defaults to IP
	Dir    string     // data directory

	SSHIP   netip.Addr // address for SSH: sshIp1, or else IP
	SSHPort uint16     // sshPort; 0 if the file has none
	Cascade bool       // cascadeRole: the server replicates from a standby while its cluster is the primary
	Zone    string     // azName; empty if the file has none
}

// Default values used by OM, the openGauss installation and management tools.
const (
	defaultTools = "/opt/huawei/wisequery"
	defaultLog   = "/var/log/gaussdb"
)

// Env returns the environment variables that openGauss's tools need, as NAME=value. They match the
// shell profile that OM writes for the cluster's system user.
func (x Installation) Env(user string) []string {
	env := []string{
		"GAUSSHOME=" + x.App,
		"PGHOST=" + cmp.Or(x.Temp, path.Join(x.Tools, user+"_mppdb")),
		"PATH=" + x.App + "/bin:" + x.Tools + "/script/gspylib/pssh/bin:" + x.Tools + "/script",
		"LD_LIBRARY_PATH=" + x.App + "/lib:" + x.Tools + "/lib",
		"PYTHONPATH=" + x.Tools + "/lib",
		"GPHOME=" + x.Tools,
		"GAUSSLOG=" + path.Join(x.Log, user),
	}
	if x.DSSHome != "" {
		env = append(env, "DSS_HOME="+x.DSSHome)
	}
	return env
}

// firstInstance is the number of a cluster's first database server.
const firstInstance = 6001

// ParseInstallation reads the XML file that was used to install a centralized cluster. The PARAM
// elements that [ParseXML] reads are optional here. The name argument is used in messages. The
// error is an [*InputError].
func ParseInstallation(name string, text []byte) (Installation, error) {
	in := reading{file: name}
	cluster, devices, ok := in.xml(text)
	if !ok {
		return Installation{}, in.err()
	}
	at := slices.IndexFunc(devices, func(d device) bool { return d.has(paramData) })
	if at < 0 {
		in.add(value{field: paramData, at: -1}, "no DEVICE has this parameter", "use the file with which the cluster was installed")
		return Installation{}, in.err()
	}
	main := devices[at]
	x := Installation{Name: tidy(cluster.get("clusterName").text), HasCM: slices.ContainsFunc(devices, hasCMServers)}
	if x.Name == "" {
		in.add(cluster.get("clusterName"), "missing", "give the cluster a name")
	}
	x.HasDCF = strings.EqualFold(tidy(cluster.get("enable_dcf").text), "on")
	x.App, x.Temp = in.directory(cluster.get("gaussdbAppPath")), in.directoryOr(cluster.get("tmpMppdbPath"), "")
	x.Tools, x.Log = in.directoryOr(cluster.get("gaussdbToolPath"), defaultTools), in.directoryOr(cluster.get("gaussdbLogPath"), defaultLog)
	if in.isOn(cluster.get("enable_dss")) {
		x.DSSHome = in.directory(cluster.get("dss_home"))
	}
	port := main.get(paramPort)
	if port.text == "" {
		port.text = defaultPort
	}
	x.Port = in.port(port)

	// The first directory is on the DEVICE's own node. Pairs of node and directory follow.
	data := main.get(paramData)
	words := strings.Split(tidy(data.text), ",")
	dataIPs := in.dataIPs(main)
	for i := 0; i < len(words); i += 2 {
		host := tidy(main.get("name").text)
		if i > 0 {
			host = strings.TrimSpace(words[i-1])
		}
		dir := in.directory(value{data.field, strings.TrimSpace(words[i]), data.at})
		s := Server{Name: "dn_" + strconv.Itoa(firstInstance+i/2), Host: host, Dir: dir}
		on := slices.IndexFunc(devices, func(d device) bool { return tidy(d.get("name").text) == host })
		if host == "" || on < 0 {
			in.add(value{data.field, host, data.at}, "no DEVICE has this name", "")
			continue
		}
		in.machine(&s, devices[on])
		s.DataIP = s.IP
		if dataIPs[s.IP].IsValid() {
			s.DataIP = dataIPs[s.IP]
		}
		x.Servers = append(x.Servers, s)
	}
	if len(words)%2 == 0 {
		in.add(data, "a directory is missing", "list the first node's directory, and then each other node and its directory")
	}
	if in.found != nil {
		return Installation{}, in.err()
	}
	return x, nil
}

// hasCMServers reports whether the DEVICE describes CM. CM may be described by a different DEVICE
// than the one that has dataNode1.
func hasCMServers(d device) bool { return d.has("cmsNum") && tidy(d.get("cmsNum").text) != "0" }

// machine reads the settings from a server's own DEVICE.
func (r *reading) machine(s *Server, d device) {
	s.IP = r.address(d.get("backIp1"), map[netip.Addr]bool{})
	s.SSHIP = s.IP
	if d.has("sshIp1") {
		s.SSHIP = r.address(d.get("sshIp1"), map[netip.Addr]bool{})
	}
	if port := d.get("sshPort"); port.text != "" {
		n, err := strconv.ParseUint(tidy(port.text), 10, 16)
		if err != nil || n == 0 {
			r.add(port, "not a valid port", "use a number from 1 to 65535")
		}
		s.SSHPort = uint16(n)
	}
	s.Zone = tidy(d.get("azName").text)
	s.Cascade = r.isOn(d.get("cascadeRole"))
}

// isOn reads a switch that is off by default.
func (r *reading) isOn(v value) bool {
	word := strings.ToLower(tidy(v.text))
	if word != "" && word != "on" && word != "off" {
		r.add(v, "must be on or off", "")
	}
	return word == "on"
}

func (r *reading) directoryOr(v value, fallback string) string {
	if tidy(v.text) == "" {
		return fallback
	}
	return r.directory(v)
}

func (r *reading) directory(v value) string {
	dir := tidy(v.text)
	if !path.IsAbs(dir) {
		r.add(v, "not an absolute path", "")
	}
	return path.Clean(dir)
}

// dataIPs maps the first address of each pair in localStreamIpmap1 to the second.
func (r *reading) dataIPs(d device) map[netip.Addr]netip.Addr {
	all := map[netip.Addr]netip.Addr{}
	if !d.has(paramLocalMap) {
		return all
	}
	for _, n := range r.xmlCluster(d, paramLocalMap, paramPort).nodes {
		all[r.address(n.ip, map[netip.Addr]bool{})] = r.address(n.dataIP, map[netip.Addr]bool{})
	}
	return all
}
