// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

const pairXML = `<ROOT><CLUSTER><PARAM name="clusterName" value="orders"/><PARAM name="gaussdbAppPath" value="%s"/></CLUSTER>
<DEVICELIST><DEVICE><PARAM name="name" value="a"/><PARAM name="backIp1" value="10.77.0.1"/><PARAM name="dataPortBase" value="5432"/>
<PARAM name="dataNode1" value="%s,b,%s"/></DEVICE>
<DEVICE><PARAM name="name" value="b"/><PARAM name="backIp1" value="10.77.0.2"/></DEVICE></DEVICELIST></ROOT>`

const witnessFlag = " --witness w1=10.77.0.3"

// adoptedPair is a primary and a standby whose commits continue without the standby: openGauss from OM with
// most_available_sync, or PostgreSQL under Patroni without its strict mode. The third host has no database.
type adoptedPair struct {
	*migration
	witness *host
	tool    string // the argument of take-over
	port    string // of the managers' health checks
}

func newAdoptedPair(t *testing.T, e fixture.Engine) *adoptedPair {
	if e == fixture.PostgreSQL {
		fixture.Programs(t, "patroni")
	}
	m := newMigration(t, e)
	if m == nil {
		return nil
	}
	p := &adoptedPair{migration: m, witness: m.Hosts[2], tool: fixture.ForEngine(e, "patroni", "om"), port: fixture.ForEngine(e, managerPort, ":8008")}
	p.witness.Name = "w1"
	m.Lab = m.Part(m.Hosts[:2])
	return p
}

// install starts the servers and the application.
func (p *adoptedPair) install() {
	if !p.IsOpenGauss() {
		p.startPatroni("")
		return
	}
	p.Hosts[0].Name, p.Hosts[1].Name = "dn_6001", "dn_6002"
	p.installAsOM("most_available_sync = on")
	p.WriteFile(p.Path("cluster.xml"), fmt.Sprintf(pairXML, fixture.GaussHome(p), p.Hosts[0].Data, p.Hosts[1].Data), 0o644)
	cfg, err := gausspgx.ParseConfig(fixture.AppURL(appPassword, 1, p.Hosts...))
	p.Must(err)
	p.conn = cfg
	p.app = p.StartWriter("the application", p.Table(cfg, "t"), 50*time.Millisecond, 10*time.Second)
}

// conversion returns the manual's command that writes the member files of a pair with a witness.
func (p *adoptedPair) conversion() string {
	line := p.step("gausskit import-patroni /etc/patroni/patroni.yml --peers")
	if p.IsOpenGauss() {
		line = fixture.Step(p, "opengauss/opengauss-adopt.md", "gausskit init --adopt /opt/software/cluster.xml --witness")
	}
	return strings.NewReplacer("/opt/software", p.Dir, "10.0.0.1", "10.77.0.").Replace(line)
}

// startMembers writes the member files with a command, and starts the managers. It returns the command's last output.
func (p *adoptedPair) startMembers(command string) (output string) {
	for i, h := range p.Hosts {
		if i > 0 && p.IsOpenGauss() {
			p.execute("cp -rp "+p.Hosts[0].Dir+"/secrets .", h)
		}
		output = p.MustRun(p.shell(h, command))
		p.Note("%s$ %s\n%s", h.Name, command, output)
	}
	p.execute("gausskit member --check\nsystemctl enable --now gausskit-member", p.Hosts...)
	return output
}

// startWitness copies the only secret that the witness needs, writes its file with a command, and starts it.
func (p *adoptedPair) startWitness(command string) {
	secret := p.Hosts[0].Dir + fixture.ForEngine(p.Engine, "/", "/secrets/") + "replication-password"
	p.execute("mkdir secrets\ncp -p "+secret+" secrets/", p.witness)
	p.execute(command+" --data-dir "+p.witness.Data+"\ngausskit member --check\nsystemctl enable --now gausskit-member", p.witness)
}

// takeOver stops the other tool, and runs the command with further flags.
func (p *adoptedPair) takeOver(flags string) {
	first := p.Hosts[0]
	p.AwaitOutput(first, 0, p.Hosts[1].Name, strings.Fields("take-over --dry-run "+p.tool+flags)...)
	if !p.IsOpenGauss() {
		p.execute(p.step("patronictl -c /etc/patroni/patroni.yml pause"), first)
		p.execute("systemctl disable --now patroni", p.Hosts...)
	}
	servers := p.files("postmaster.pid")
	p.execute("gausskit take-over --yes "+p.tool+flags, first)
	p.settled()
	p.app.Verify("the take-over")
	if p.files("postmaster.pid") != servers {
		p.Error("the take-over restarted a server")
	}
}

// settled waits until the standby confirms commits and could be promoted without a loss.
func (p *adoptedPair) settled() (primary, standby *host) {
	p.Helper()
	hosts := p.roles(p.port)
	p.AwaitOutput(hosts[0], 0, "", "switchover", hosts[1].Name, "--dry-run")
	p.Until("a failover that loses nothing", func() bool {
		plan, code := p.Gausskit(hosts[0], "failover", hosts[1].Name, "--dry-run")
		return code == 0 && !strings.Contains(plan, "may be lost")
	})
	return hosts[0], hosts[1]
}

// survive checks that writes resume without a host and without an operator, and then boots the host.
func (p *adoptedPair) survive(lost *host, what string) {
	p.Helper()
	p.app.Gaps.Mark()
	p.PowerOff(lost)
	p.app.Verify(what)
	gap, _ := p.app.Blocked()
	p.Logf("RESULT %s: writes resumed after %v", what, gap.Round(100*time.Millisecond))
	p.Boot(lost)
	p.AwaitOutput(p.witness, 0, "3 of 3 voters healthy", "store", "status")
}

// refuseWithoutWitness starts a pair without a witness, and checks what the operator is told.
func (p *adoptedPair) refuseWithoutWitness() {
	p.install()
	const warning = "the database stops accepting writes when either host fails"
	if output := p.startMembers(p.Replace(p.conversion(), witnessFlag, "")); !strings.Contains(output, warning) {
		p.Errorf("writing the member file printed %q, want the warning %q", output, warning)
	}
	first := p.Hosts[0]
	p.Expect(first, 0, warning, "member", "--check")
	consequence := fmt.Sprintf("losing the host of %s or the host of %s stops writes", first.Name, p.Hosts[1].Name)
	p.AwaitOutput(first, exitRefusedCode, consequence, "take-over", p.tool, "--dry-run")
	p.Expect(first, exitRefusedCode, "docs/deploy/store.md#add-a-witness", "take-over", p.tool, "--yes")
	output, _ := p.Gausskit(first, "take-over", p.tool, "--dry-run")
	p.Note("%s", output)
}

// TestAdoptedPairWithAWitness follows the manual, and then loses each host of the pair.
func TestAdoptedPairWithAWitness(t *testing.T) {
	fixture.EachEngine(t, newAdoptedPair, func(p *adoptedPair) {
		p.install()
		command := p.conversion()
		output := p.startMembers(command)
		if !p.IsOpenGauss() {
			command = regexp.MustCompile(`gausskit init .*`).FindString(output)
		}
		p.startWitness(command)
		p.takeOver("")

		_, standby := p.settled()
		p.survive(standby, "the loss of the standby's host")
		primary, _ := p.settled()
		p.survive(primary, "the loss of the primary's host")
		p.settled()
		p.app.Verify("the return of the former primary")
	})
}

// TestAdoptedPairGetsAWitness follows the advice of a refused take-over.
func TestAdoptedPairGetsAWitness(t *testing.T) {
	fixture.EachEngine(t, newAdoptedPair, func(p *adoptedPair) {
		p.refuseWithoutWitness()
		for _, h := range p.Hosts {
			text := strings.Replace(p.ReadFile(h.File), "=10.77.0.2]", "=10.77.0.2, w1=10.77.0.3]", 1)          // as init writes a list
			text = regexp.MustCompile(`( *- )\S+=10.77.0.2\n`).ReplaceAllString(text, "${0}${1}w1=10.77.0.3\n") // as import-patroni does
			p.WriteFile(h.File, text, 0o644)
			p.execute("systemctl restart gausskit-member", h)
		}
		p.AwaitOutput(p.Hosts[0], exitRefusedCode, "start w1", "take-over", p.tool, "--dry-run")
		command, _, _ := strings.Cut(fixture.Step(p, "deploy/store.md", "gausskit init --cluster orders"), "\n")
		p.startWitness(strings.NewReplacer("m1=", p.Hosts[0].Name+"=", "m2=", p.Hosts[1].Name+"=", "10.0.0.1", "10.77.0.").Replace(command))
		p.takeOver("")
		_, standby := p.settled()
		p.survive(standby, "the loss of the standby's host")
		p.settled()
	})
}

// powerAgent reports a host as off while the file in its option "plug" exists. It cannot cut the power itself.
const powerAgent = `#!/bin/sh
while IFS='=' read -r name value; do
	case $name in action) action=$value;; plug) plug=$value;; esac
done
case ${action:-metadata} in
metadata) echo '<resource-agent><parameters><parameter name="plug" required="1"/></parameters>
	<actions><action name="reboot"/><action name="off"/><action name="status"/></actions></resource-agent>';;
off) [ -e "$plug" ];;
status) [ ! -e "$plug" ] || exit 2
esac
`

// TestAdoptedPairWithDevices checks that fence devices replace the witness.
func TestAdoptedPairWithDevices(t *testing.T) {
	fixture.EachEngine(t, newAdoptedPair, func(p *adoptedPair) {
		p.install()
		agent, a, b := p.Path("fence_plug"), p.Hosts[0], p.Hosts[1]
		p.WriteFile(agent, powerAgent, 0o755)
		flags := fmt.Sprintf(" --fence-agent %s --fence-option %s:plug=%s.off --fence-option %s:plug=%s.off", agent, a.Name, a.Dir, b.Name, b.Dir)
		p.startMembers(p.Replace(p.conversion(), witnessFlag, fixture.ForEngine(p.Engine, "", flags)))
		if !p.IsOpenGauss() { // import-patroni has no flags for devices
			const section = "fence: {agent: %s, hosts: [{member: %s, options: {plug: %s.off}}, {member: %s, options: {plug: %s.off}}]}\n"
			p.AwaitOutput(a, exitRefusedCode, "or fence devices", "take-over", p.tool, "--dry-run")
			for _, h := range p.Hosts {
				p.WriteFile(h.File, p.ReadFile(h.File)+fmt.Sprintf(section, agent, a.Name, a.Dir, b.Name, b.Dir), 0o644)
				p.execute("systemctl restart gausskit-member", h)
			}
		}
		p.takeOver("")
		_, standby := p.settled()
		p.PowerOff(standby)
		p.WriteFile(standby.Dir+".off", "", 0o644)
		p.app.Verify("the loss of the standby's host")
	})
}

// TestAdoptedPairWithoutAWitness forces the take-over, and checks that its consequence was stated correctly.
func TestAdoptedPairWithoutAWitness(t *testing.T) {
	fixture.EachEngine(t, newAdoptedPair, func(p *adoptedPair) {
		p.refuseWithoutWitness()
		p.takeOver(" --force")
		_, standby := p.settled()
		p.PowerOff(standby)
		p.Until("the primary to stop", func() bool {
			conn, err := pgx.ConnectConfig(p.Context(), p.conn)
			if err == nil {
				p.Must(conn.Close(p.Context()))
			}
			return err != nil
		})
		p.Boot(standby)
		p.app.Verify("the return of the standby's host")
		p.settled()
	})
}
