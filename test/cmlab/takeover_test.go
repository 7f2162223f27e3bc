// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestTakeOverOfTwoSites joins two clusters that CM manages, and then follows the manual to put
// gausskit's members in charge of both.
func TestTakeOverOfTwoSites(t *testing.T) {
	s := newSites(t)
	if s == nil {
		return
	}
	s.task(s.north, "start -m primary"+login)
	s.paired("start", s.north)
	s.takeOverSites(s.north)
}

// takeOverSites follows the manual's steps for two clusters of gs_sdr.
func (s *sites) takeOverSites(primary *site) {
	s.Helper()
	const password = "Between-members-1"
	standby, leader := primary.other, s.awaitRoles(primary, asPrimary)
	server := s.run(serverPID, leader)
	s.StartEtcd("etcd", "10.77.0.254:2379")
	s.step("cm_ctl pause", primary.hosts[0], standby.hosts[0])
	s.step("crontab -l | sed '/om_monitor/s/^/#/'", s.hosts...)
	s.run(`gsql -d postgres -c "CREATE USER gausskit SYSADMIN PASSWORD '`+password+`'"`, leader)
	s.run("gs_guc reload -D "+dataDir+` -h "host postgres gausskit 10.0.0.0/8 sha256"`, s.hosts...)
	for _, c := range []*site{primary, standby} {
		for _, h := range c.hosts {
			s.run(fmt.Sprintf("cd /etc/gausskit; umask 077; echo %s >replication-password; cat >member.yaml <<'END'\n%sEND\nsystemctl enable --now gausskit-member",
				password, memberFile(c, h, c == standby)), h)
		}
		s.awaitOutput(c.hosts[0], "gausskit status | grep -c 'standby  standby'", fmt.Sprint(len(c.hosts)-1))
	}
	s.awaitOutput(standby.hosts[0], "gausskit status", "main standby     main")
	s.Log(s.run("gausskit sdr start -m primary --yes --partner "+standby.name, leader))
	s.run(gsql+`postgres <<-END
		SELECT pg_drop_replication_slot(slot_name) FROM pg_get_replication_slots() WHERE NOT active;
		DROP GLOBAL CONFIGURATION hadr_user_info;
		END`, leader)
	if now := s.run(serverPID, leader); now != server {
		s.Errorf("the primary was restarted: its process was %s, and is %s", server, now)
	}
	s.run(`echo "export PGHOST=$(sed -n 5p `+dataDir+`/postmaster.pid)" >>.bashrc`, s.hosts...) // a manager moves the socket
	s.sameData("take-over", leader, s.hosts)
	s.awaitOutput(leader, "gausskit sdr query", "'hadr_cluster_stat': 'archive'")
}

// memberFile returns the member file for a host of a site.
func memberFile(c *site, h *host, isStandby bool) string {
	var peers, others []string
	for i, peer := range c.hosts {
		if peer != h {
			peers = append(peers, fmt.Sprintf(`{name: dn_600%d, address: "%s:15400"}`, i+1, peer.Addr))
		}
	}
	for _, other := range c.other.hosts {
		others = append(others, `"`+other.Addr+`:15400"`)
	}
	text := fmt.Sprintf(`cluster: %s
name: dn_600%d
engine: opengauss
address: %s:15400
dataDir: %s
store: {endpoints: ["10.77.0.254:2379"]}
server: {programs: /opt/huawei/install/app, listen: "*"}
hooks: {writes: {run: [/usr/share/gausskit/gausskit-vip, %s, eth0]}}
replication:
  password: {file: /etc/gausskit/replication-password}
  peers: [%s]
  otherCluster: [%s]
`, c.name, slices.Index(c.hosts, h)+1, h.Addr, dataDir, c.vip, strings.Join(peers, ", "), strings.Join(others, ", "))
	if isStandby {
		text += fmt.Sprintf("standbyOf: {cluster: %s, addresses: [%s]}\n", c.other.name, strings.Join(others, ", "))
	}
	return text
}
