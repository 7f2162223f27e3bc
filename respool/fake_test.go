// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// files stores the state of the fake programs, in memory or on disk.
type files interface {
	read(path string) (string, bool)
	write(path, text string)
	remove(path string) // recursive
	below(path string) []string
}

// memory maps paths to file contents. The path of a directory ends in a slash.
type memory map[string]string

func (m memory) read(path string) (string, bool) { s, ok := m[path]; return s, ok }
func (m memory) write(path, text string)         { m[path] = text }
func (m memory) remove(path string) {
	for p := range m {
		if p == path || strings.HasPrefix(p, path+"/") {
			delete(m, p)
		}
	}
}

func (m memory) below(path string) []string {
	var names []string
	for p := range m {
		if rest, ok := strings.CutPrefix(p, path+"/"); ok && rest != "" {
			name, _, _ := strings.Cut(rest, "/")
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// disk stores the state in real files. It is used when the fake programs run as separate processes.
// Disk errors show up in the programs' results.
type disk struct{}

func (disk) read(path string) (string, bool) {
	text, err := os.ReadFile(path)
	return string(text), err == nil
}

func (disk) write(path, text string) {
	if os.MkdirAll(filepath.Dir(path), 0o700) == nil && !strings.HasSuffix(path, "/") {
		_ = os.WriteFile(path, []byte(text), 0o600)
	}
}
func (disk) remove(path string) { _ = os.RemoveAll(path) }
func (disk) below(path string) []string {
	var names []string
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// fakes simulate the programs to the extent that a plan needs. They reject what the real programs
// reject.
var fakes = map[string]func(p *process) (int, string){
	"dsscmd": (*process).dsscmd, "dssserver": (*process).dssserver, "gs_initdb": (*process).gsInitdb,
	"gaussdb": (*process).gaussdb, "gs_ctl": (*process).gsCtl, "pg_controldata": (*process).controldata,
}

// process is one run of a fake program.
type process struct {
	files
	args []string
	env  map[string]string
	half bool // the run is interrupted midway
	of   release.Release
}

// says formats a server status as "dsscmd getstatus" prints it in the simulated release (see
// dsscmd.c at the DSS release tags).
func (p *process) says(text string) (int, string) {
	switch words, _, _ := strings.Cut(text, "DSS_MAINTAIN is "); p.of {
	case release.V311:
		return 1, "cmd:getstatus can not find.\n"
	case release.V500:
		mode := 1
		if strings.Contains(text, "READWRITE") {
			mode = 2
		}
		return 0, fmt.Sprintf("Server status is %d.\n", mode)
	case release.V501, release.V502, release.V503, release.V510, release.V600RC1:
		return 0, words
	}
	return 0, text
}

// TestMain makes the test binary act as one of the fake programs if it is invoked under that
// program's name.
func TestMain(m *testing.M) {
	if fake, ok := fakes[filepath.Base(os.Args[0])]; ok {
		p := &process{files: disk{}, of: release.V700RC2, args: os.Args[1:], env: map[string]string{}}
		for _, e := range os.Environ() {
			name, value, _ := strings.Cut(e, "=")
			p.env[name] = value
		}
		exit, out := fake(p)
		fmt.Print(out)
		os.Exit(exit)
	}
	os.Exit(m.Run())
}

// option returns the argument after a short option, or after the '=' of a long option.
func (p *process) option(name string) string {
	for i, a := range p.args {
		if a == name && i+1 < len(p.args) {
			return p.args[i+1]
		}
		if v, ok := strings.CutPrefix(a, name+"="); ok {
			return v
		}
	}
	return ""
}

func (p *process) home() string {
	for _, name := range []string{"-U", "--socketpath"} { // for gs_initdb, -U is a user name
		if u, ok := strings.CutPrefix(p.option(name), "UDS:"); ok {
			return filepath.Dir(u)
		}
	}
	return p.env["DSS_HOME"]
}

// setting reads one line of a configuration file.
func (p *process) setting(file, name string) string {
	text, _ := p.read(file)
	m := regexp.MustCompile(`(?m)^`+name+`\s*=\s*'?([^'\n]*)'?`).FindAllStringSubmatch(text, -1)
	if len(m) == 0 {
		return ""
	}
	return m[len(m)-1][1]
}

// volume returns the volume of a group according to dss_vg_conf.ini.
func (p *process) volume(group string) string {
	text, _ := p.read(p.home() + "/cfg/dss_vg_conf.ini")
	for line := range strings.Lines(text) {
		if name, path, _ := strings.Cut(strings.TrimSpace(line), ":"); name == strings.TrimPrefix(group, "+") {
			return path
		}
	}
	return ""
}

const header = "DSS header of "

// group returns the group named in a volume's header.
func (p *process) group(volume string) string {
	text, _ := p.read(volume)
	rest, ok := strings.CutPrefix(text, header)
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(rest, "\n")
	return name
}

// inGroup returns the location of a path of the form +group/name.
func (p *process) inGroup(path string) string {
	group, name, _ := strings.Cut(strings.TrimPrefix(path, "+"), "/")
	return strings.TrimRight(p.volume(group)+".files/"+name, "/")
}

func (p *process) dsscmd() (int, string) {
	home := p.home()
	if home == "" {
		return 255, "no DSS_HOME\n"
	}
	up, isUp := p.read(home + "/up")
	switch verb := p.args[0]; verb {
	case "cv":
		volume, name := p.option("-v"), p.option("-g")
		if _, ok := p.read(volume); !ok || p.group(volume) != "" || p.volume(name) != volume {
			return 255, " detail reason [2100] : Failed to add volume\n"
		}
		p.remove(volume + ".files")
		p.write(volume, header+name+"\n")
		if p.half {
			break
		}
		p.write(volume+".files/.recycle", "")
	case "showdisk":
		name, flag := p.group(p.volume(p.option("-g"))), "0"
		if name != "" {
			flag = "1597463007"
		}
		return 0, "vg_header = {\n  vg_name = " + name + "\n  valid_flag = " + flag + "\n}\n"
	case "getstatus":
		if !isUp && p.of != release.V311 {
			return 255, ""
		}
		return p.says(up)
	case "stopdss":
		p.remove(home + "/up")
		if !isUp {
			return 255, ""
		}
	case "lsvg", "ls", "rm", "rmdir", "unlink":
		if !isUp {
			return 255, " detail reason [2418] : connect failed\n"
		}
		return p.serve(verb, home)
	default:
		return 1, "unknown verb\n"
	}
	return 0, "Succeed.\n"
}

func (p *process) serve(verb, home string) (int, string) {
	path := p.option("-p")
	switch verb {
	case "lsvg":
		out := "vg_name   volume_count\n"
		text, _ := p.read(home + "/cfg/dss_vg_conf.ini")
		for line := range strings.Lines(text) {
			name, _, _ := strings.Cut(line, ":")
			out += name + "     1\n"
		}
		return 0, out
	case "ls":
		out := "type time size written_size name fid node_id\n"
		for _, name := range p.below(p.inGroup(path)) {
			out += "d    2026-11-21 09:56:59 0.00000        0.00000        " + name + "            0    9216\n"
		}
		return 0, out
	}
	if _, ok := p.read(p.inGroup(path)); !ok && len(p.below(p.inGroup(path))) == 0 {
		return 255, " detail reason [2190] : not found\n"
	}
	p.remove(p.inGroup(path))
	return 0, "Succeed.\n"
}

func (p *process) dssserver() (int, string) {
	home := p.option("-D")
	inst := home + "/cfg/dss_inst.ini"
	if _, ok := p.read(home + "/up"); ok {
		return 255, "dss failed to startup.\n"
	}
	text, _ := p.read(home + "/cfg/dss_vg_conf.ini")
	p.env["DSS_HOME"] = home
	for line := range strings.Lines(text) {
		name, volume, _ := strings.Cut(strings.TrimSpace(line), ":")
		if p.group(volume) != name {
			return 255, "dss failed to startup.\n"
		}
	}
	id, server := p.setting(inst, "INST_ID"), "READONLY"
	maintain := "FALSE"
	if p.env["DSS_MAINTAIN"] == "TRUE" {
		maintain = "TRUE"
	}
	if id == "0" || maintain == "TRUE" {
		server = "READWRITE"
	}
	p.write(home+"/up", "Server status of instance "+id+" is open and "+server+".\nMaster id is 0 .\nDSS_MAINTAIN is "+maintain+".\n")
	return 0, "DSS SERVER STARTED.\n"
}

func (p *process) gsInitdb() (int, string) {
	dir, id := p.option("-D"), p.option("-I")
	if _, up := p.read(p.home() + "/up"); !up {
		return 1, "gs_initdb: cannot connect to dssserver\n"
	}
	secret, _ := p.read(p.option("--pwfile"))
	if strings.TrimSpace(secret) != "Gauss@1234" {
		return 1, "gs_initdb: bad password file\n"
	}
	if len(p.below(dir)) > 0 {
		return 1, "gs_initdb: directory " + dir + " exists but is not empty\n"
	}
	data, log, two := strings.Cut(p.option("--vgname"), ",")
	if !two {
		log = data
	}
	_, made := p.read(p.inGroup(data + "/base/1"))
	if made == (id == "0") {
		return 1, "gs_initdb: files are there, or not there\n"
	}
	if id == "0" {
		for _, name := range []string{data + "/base/1", data + "/global/1", data + "/pg_control", log + "/pg_xlog/1", log + "/pg_replication/1"} {
			p.write(p.inGroup(name), "")
		}
	}
	if p.half {
		p.write(dir+"/PG_VERSION", "")
		return 1, ""
	}
	p.write(dir+"/postgresql.conf", "#port = 5432\n#listen_addresses = 'localhost'\nss_enable_dss = on\nmax_connections = 200\nss_instance_id = "+id+"\n")
	p.write(dir+"/pg_hba.conf", "local   all             all                                     trust\nhost    all             all             127.0.0.1/32            trust\n")
	return 0, "Success.\n"
}

// gaussdb starts a fake database. The database's dssserver must be running. For a standby, instance
// 0 must be running as well.
func (p *process) gaussdb() (int, string) {
	dir := p.option("-D")
	conf := dir + "/postgresql.conf"
	socket := strings.TrimPrefix(p.setting(conf, "ss_dss_conn_path"), "UDS:")
	if _, up := p.read(filepath.Dir(socket) + "/up"); !up || p.setting(conf, "port") == "" {
		return 1, "FATAL: no dssserver\n"
	}
	id, mode := p.setting(conf, "ss_instance_id"), p.option("-z")
	if !p.of.Can(release.RunModeFlag) {
		mode = "cluster_" + p.option("-M")
	}
	role := "Standby"
	switch {
	case id == "0" && mode == "cluster_standby":
		if _, built := p.read(dir + "/built"); !built {
			return 1, "FATAL: invalid value\n"
		}
		role = "Main Standby"
	case id == "0":
		role = "Primary"
	}
	p.write(dir+"/role", role)
	n, _ := strconv.Atoi(id)
	stable, _ := p.read(p.env["GAUSSLOG"] + "/stable")
	mask, _ := strconv.Atoi(stable)
	p.write(p.env["GAUSSLOG"]+"/stable", strconv.Itoa(mask|1<<n))
	return 0, ""
}

// isDorado reports whether a database belongs to a dual cluster whose log is replicated by the
// storage array. The parameter for this differs between generations of releases.
func (p *process) isDorado(dir string) bool {
	conf := dir + "/postgresql.conf"
	return p.setting(conf, "ss_disaster_mode") == "dorado" || p.setting(conf, "ss_enable_dorado") == "on" || p.setting(conf, "cluster_run_mode") != ""
}

func (p *process) isStream(dir string) bool {
	return p.setting(dir+"/postgresql.conf", "ss_disaster_mode") == "stream"
}

func (p *process) gsCtl() (int, string) {
	dir := p.option("-D")
	role, up := p.read(dir + "/role")
	switch p.args[0] {
	case "query":
		if !up {
			return 1, "no server\n"
		}
		out := fmt.Sprintf(" HA state:           \n\tlocal_role                     : %s\n\tstatic_connections             : 0\n\tdb_state                       : Normal\n", role)
		switch {
		case role == "Primary" && p.isDorado(dir):
			out += " Senders info:       \n\tpeer_role                      : StandbyCluster_Standby\n\tpeer_state                     : Normal\n"
		case role == "Main Standby":
			out += " Receiver info:      \n\tpeer_role                      : Primary\n\tpeer_state                     : Normal\n"
		}
		return 0, out
	case "stop":
		p.remove(dir + "/role")
		if !up {
			return 1, "no server\n"
		}
	case "build":
		if up || !p.isDorado(dir) && !p.isStream(dir) || slices.Contains(p.args, "-g") == p.of.Can(release.RunModeFlag) {
			return 1, "could not build\n"
		}
		p.write(dir+"/built", "")
	}
	return 0, ""
}

func (p *process) controldata() (int, string) {
	stable, _ := p.read(p.env["GAUSSLOG"] + "/stable")
	page := "reformer data (last page id 64)\n\nReform control version number:        1\nStable instances list:                " + stable +
		"\nPrimary instance ID:                  0\n"
	if p.of.Can(release.ClusterRunMode) {
		page += "Cluster status:                       normal\n"
	}
	return 0, page
}
