// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/test/fixture"
)

const poolPage = "opengauss/shared-storage.md"

var program = flag.String("program", "", "the gausskit command for the tests on real openGauss; by default it is built")

// pool is two hosts with real gaussdb and dssserver processes, whose volumes are plain files.
// Everything on the hosts runs as the user omm.
type pool struct {
	*site
	omm  *user.User
	base string // holds the installations, the instances and the volumes
	// rootCert verifies the servers. It is empty without TLS.
	rootCert string
}

// newPool follows the manual's steps up to the start of the managers. It returns nil if the test has
// run in another process.
func newPool(t *testing.T) *pool {
	t.Helper()
	p := newTrial(t, false)
	if p != nil {
		p.moveToHosts()
	}
	return p
}

// newTrial is like newPool, but leaves the instances on one machine, as "gausskit init --storage-trial" creates them.
func newTrial(t *testing.T, secure bool) *pool {
	t.Helper()
	s := newPoolNetwork(t, 2)
	if s == nil {
		return nil
	}
	return createTrial(s, secure)
}

// newPoolNetwork creates hosts and a store. It returns nil if the test has run in another process.
func newPoolNetwork(t *testing.T, hosts int) *site {
	t.Helper()
	home := os.Getenv("GAUSSHOME")
	if _, err := os.Stat(filepath.Join(home, "bin", "dssserver")); home == "" || err != nil || gaussdbsim.IsIn(home) {
		t.Skip("GAUSSHOME does not name an openGauss installation with dssserver")
	}
	lab := fixture.NewNetwork(t, hosts)
	if lab == nil {
		return nil
	}
	s := &site{Lab: lab}
	s.Build(*program)
	s.store = s.StartEtcd("etcd", "10.77.0.254:2379")
	return s
}

// createTrial creates the instances and the member files of a site's two hosts.
func createTrial(s *site, secure bool) *pool {
	p := &pool{site: s, base: s.Path("pool")}
	var err error
	p.omm, err = user.Lookup("omm")
	p.Must(err)
	p.Launch = func(h *host) *exec.Cmd { return p.asOmm(h, p.Program, "member", "-c", h.File) }
	p.Explain = func() string {
		status, _ := p.Gausskit(p.Hosts[0], "status")
		return status
	}
	cache := os.Getenv("GAUSSKIT_TEST_POOL")
	if cache != "" {
		p.base = filepath.Join(cache, "members") // the instances' files contain absolute paths
	}
	if first := p.Hosts[0].Name; first != "m1" {
		p.base += "-" + first
	}
	if secure {
		p.base += "-tls"
		p.rootCert = p.base + "/cluster-ca.crt"
	}
	for i, h := range p.Hosts {
		h.Dir = filepath.Join(p.base, fmt.Sprint("m", i+1))
		h.Data = h.Dir + "/data"
		p.writeMemberFile(h)
		p.AddLog(h.Data + ".run/dssserver.log")
	}
	p.Must(os.RemoveAll(p.base))
	kept := p.base + ".new"
	if _, err := os.Stat(kept); err == nil {
		p.MustRun(exec.Command("cp", "-a", kept+"/.", p.base))
	} else if p.createInstances(os.Getenv("GAUSSHOME")); cache != "" {
		p.MustRun(exec.Command("cp", "-aT", p.base, kept+".part"))
		p.Must(os.Rename(kept+".part", kept))
	}
	m1, m2 := p.Hosts[0], p.Hosts[1]
	p.Note("gausskit lint\n%s", p.MustRun(exec.Command(p.Program, "lint", m1.Data+".dss", m1.Data, m2.Data+".dss", m2.Data)))
	return p
}

// moveToHosts gives the instances their hosts' addresses. The plan and the linter accept plain files
// on one machine only, because DSS locks them with a local file. These hosts share that file.
func (p *pool) moveToHosts() {
	kind := "host"
	if p.rootCert != "" {
		kind = "hostssl"
	}
	move := strings.NewReplacer("0:127.0.0.1:", "0:"+p.Hosts[0].Addr+":", "1:127.0.0.1:", "1:"+p.Hosts[1].Addr+":",
		"listen_addresses = 'localhost'", "listen_addresses = '*'", "port = 5532", "port = 5432")
	for _, h := range p.Hosts {
		for _, file := range []string{dss.InstPath(h.Data + ".dss"), h.Data + "/postgresql.conf"} {
			p.WriteFile(file, move.Replace(p.ReadFile(file)), 0o600)
		}
		for name, line := range map[string]string{
			"pg_hba.conf":     kind + " all all 10.77.0.0/24 sha256",
			"postgresql.conf": "unix_socket_directory = '.'", // OM also sets a directory, which is then not the manager's run directory
		} {
			file := filepath.Join(h.Data, name)
			p.WriteFile(file, p.ReadFile(file)+"\n"+line+"\n", 0o600)
		}
		p.Must(os.RemoveAll(h.Data + ".run")) // the members get another store
	}
	p.openAdmin(p.Hosts[0])
}

// asOmm returns a command that runs on a host as the servers' user.
func (p *pool) asOmm(h *host, args ...string) *exec.Cmd {
	return exec.Command("env", slices.Concat(strings.Fields(h.Enter()), []string{"-S", p.omm.Uid, "-G", p.omm.Gid, "--"}, args)...)
}

// writeMemberFile writes the manual's file, with this host's paths. Plain files cannot fence a host,
// so the file also names a program that confirms a power cut.
func (p *pool) writeMemberFile(h *host) {
	password := p.Path("password")
	p.WriteFile(password, "Between_members1\n", 0o600)
	p.Configure(h, p.Replace(fixture.Example(p, poolPage, "cluster: orders"),
		"name: m1", "name: "+h.Name, "10.77.0.11:5432", h.Address(), "/srv/dn", h.Data, "/opt/opengauss", h.Data+".app",
		"/srv/dss", fmt.Sprintf(`%s.dss, plainFiles: true, fence: {run: [/bin/sh, -c, 'test -e %s/$GAUSSKIT_TARGET.off']}`, h.Data, p.Dir),
		`"10.77.0.1:2379", "10.77.0.2:2379", "10.77.0.3:2379"`, `"10.77.0.254:2379"`, "/etc/gausskit/replication-password", password))
	if p.rootCert != "" {
		p.Configure(h, fmt.Sprintf("%s\ntls:\n  authority: %s/secrets/authority.pem\n  ca: %s\n", p.ReadFile(h.File), p.base, p.rootCert))
	}
	p.MustRun(exec.Command("chown", "omm:", password, h.File))
}

// createInstances runs the manual's command for a trial. It must print the manual's next command.
func (p *pool) createInstances(home string) {
	steps := strings.NewReplacer("/srv/pool", p.base, "/opt/opengauss", home).Replace(fixture.Example(p, poolPage, "gausskit init --storage-trial"))
	lines := strings.Split(steps, "\n")
	cmd := exec.CommandContext(p.Context(), p.Program, strings.Fields(lines[0])[1:]...)
	if p.rootCert != "" {
		cmd.Args = append(cmd.Args, "--tls", "--init-option=--locale=C.UTF-8")
	}
	cmd.Stderr = p.Output()
	out, err := cmd.Output()
	if p.Must(err); !strings.Contains(string(out), lines[1]) {
		p.Errorf("gausskit init printed %q, want the command %q", out, lines[1])
	}
	p.Note("the instances exist")
}

// cutPower switches a host off, and lets the fence program confirm it.
func (p *pool) cutPower(h *host) {
	p.PowerOff(h)
	p.WriteFile(p.Path(h.Name+".off"), "", 0o644)
}

func (p *pool) boot(h *host) {
	p.Must(os.Remove(p.Path(h.Name + ".off")))
	p.Boot(h)
}

// killDSS kills a host's dssserver.
func (p *pool) killDSS(h *host) {
	isDSS := func(pid int) bool {
		program, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
		return err == nil && filepath.Base(program) == "dssserver"
	}
	if n := h.Signal(p.T, syscall.SIGKILL, isDSS); n != 1 {
		p.Fatalf("killed %d dssservers on %s, want 1", n, h)
	}
}
