// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// TestDailyUse begins with a wrong storage class and a wrong script, and then uses the optional parts of the spec.
func TestDailyUse(t *testing.T) {
	s := newGentleSite(t)
	s.prepare()
	c := s.create("orders", "image: '%s', %s, parameters: {shared_preload_libraries: pg_stat_statements, random_page_cost: 1.1, jit: off},"+
		"application: {extensions: [citext]}, setup: {locale: C.UTF-8, sql: SELEKT}", postgresImage, strings.Replace(patient, "1Gi", "1Gi, className: locl", 1))
	c.refuses("Waiting", `"locl"`)
	c.edit("storage: {className: local}")
	c.reports(api.Healthy, "Creating", "SELEKT")
	c.edit(`setup: {sql: "CREATE TABLE first AS SELECT lower('ÉCOLE')"}`)
	d := c.load()
	d.expect(d.writes(), "SELECT concat_ws(' ', lower, current_setting('random_page_cost'), current_setting('jit')) FROM first", "école 1.1 off")
	d.playAll([]scenario{
		{"Zones", shareZone}, {"Memberships", revokeMembership}, {"Settings", correctSettings}, {"DeniedAPI", denyAPI},
		{"Sidecar", addSidecarAndLDAP}, {"Libraries", loseLibraries}, {"AbsentStandby", fillWAL},
	})
}

func shareZone(d *database) {
	var node corev1.Node
	d.must(d.client.Get(d.Context(), client.ObjectKey{Name: kubelab.Workers()[0]}, &node))
	label := func(zone string) {
		d.kubectl("label", "--overwrite", "node", node.Name, corev1.LabelTopologyZone+"="+zone)
	}
	defer label(node.Labels[corev1.LabelTopologyZone])
	label("zone2")
	d.reports(api.Healthy, "SharedZone", "zone2")
}

func (d *database) setRoles(roles string) {
	d.edit("%s, %s]", strings.TrimSuffix(adminRole, "]"), roles)
}

func revokeMembership(d *database) {
	const granted = "SELECT string_agg(roleid::regrole::text, ' ') FROM pg_auth_members WHERE member = 'mig'::regrole"
	d.setRoles("{name: mig, memberOf: [pg_read_all_data]}")
	d.expect(d.writes(), granted, "pg_read_all_data")
	d.expect(d.writes(), "GRANT pg_monitor TO mig", "")
	d.setRoles("{name: mig}")
	d.expect(d.writes(), granted, "pg_monitor")
}

func correctSettings(d *database) {
	d.edit("settings: {ttl: 2h}")
	d.refuses("InvalidSpec", "above 1h")
	d.edit("settings: {ttl: 21s}, access: [host all]")
	d.refuses("ChangingParametersFailed", "host all")
	d.edit("access: null")
	d.settle()
	if got := d.gausskit(d.primary().Name, "show-config"); !strings.Contains(got, "21s") {
		d.Errorf("the settings are %s, want a ttl of 21s", got)
	}
}

func denyAPI(d *database) {
	for _, node := range kubelab.Workers() {
		d.must(d.lab.DenyAPI(d.Context(), node))
		defer func() { d.must(d.lab.AllowAPI(d.Context(), node)) }()
	}
	d.reports(api.Healthy, "Degraded", "cannot use the API server")
	old := d.primary().Name
	d.gausskit(old, "switchover", "--yes")
	d.writer.awaitWrite(d.site, time.Minute)
	d.await(time.Minute, func() error {
		labelled := d.kubectl("get", "pods", "-l", objects.RoleLabel+"=primary", "-o", "jsonpath={.items[*].metadata.name} {.items[*].spec.nodeName}")
		routed := d.kubectl("get", "endpointslice", "orders-rw", "-o", "jsonpath={.endpoints[*].targetRef.name} {.endpoints[*].nodeName}")
		if labelled != routed || strings.Contains(routed, old) {
			return fmt.Errorf("the label is on %q and the Service leads to %q, want the new primary", labelled, routed)
		}
		return nil
	})
}

// startLDAP runs a directory that has the user ann, and that only its administrator can search. It returns a URL
// for StartTLS and one for TLS.
func (s *site) startLDAP() (plain, secure string) {
	dir, ip := s.TempDir(), s.clientIP()
	pair := s.issue("ldap", ip, `a "b", #c`+"\n")
	for name, text := range map[string]string{
		"cert": string(pair.Cert), "key": string(pair.Key),
		"conf": "include /etc/ldap/schema/core.schema\nTLSCertificateFile cert\nTLSCertificateKeyFile key\nsecurity tls=1\naccess to * by * auth\n" +
			"database ldif\ndirectory .\nsuffix o=test\nrootdn cn=admin,o=test\n" + `rootpw "a \"b\", #c"` + "\n",
		"entries": "dn: o=test\nobjectClass: organization\no: test\n\ndn: cn=ann,o=test\nobjectClass: person\ncn: ann\nsn: a\nuserPassword: in-ldap\n",
	} {
		s.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	plain, secure = "ldap://"+ip, "ldaps://"+ip
	server := exec.CommandContext(s.Context(), "sh", "-ec", `slapadd -f conf -l entries; exec slapd -d none -f conf -h "$0"`, plain+" "+secure)
	server.Dir, server.Stderr = dir, s.Output()
	s.must(server.Start())
	s.Cleanup(func() { _ = server.Wait() }) // it has been killed
	return plain, secure
}

// addSidecarAndLDAP applies the manual's exporter and LDAP in one supervised rollout.
func addSidecarAndLDAP(d *database) {
	if !isInstalled(exporter) || !isInstalled("slapd") {
		d.Skip("needs slapd and " + exporter)
	}
	page, err := os.ReadFile("../../docs/deploy/kubernetes-customize.md")
	d.must(err)
	example := regexp.MustCompile("(?s)## Database metrics.*?```yaml\n(.*?)```").FindStringSubmatch(string(page))[1]
	plain, secure := d.startLDAP()
	d.kubectl("create", "secret", "generic", "metrics-password", "--from-literal=password=for-metrics")
	d.setRoles("{name: staff, options: [nologin]}, {name: ann, memberOf: [staff]}")
	d.expect(d.writes(), "SELECT 'ann'::regrole", "ann")
	d.kubectl("patch", "gk", "orders", "--type=merge", "-p", strings.Replace(example, "EXPORTER_IMAGE", exporterImage, 1)+
		"    writeService: {spec: {type: NodePort, ports: [{port: 5432, nodePort: 30432}]}}\n  primaryUpdate: Supervised\n"+
		"  ldap: {role: staff, url: '"+plain+"', baseDN: o=test, filter: (cn=$username), bindDN: 'cn=admin,o=test', passwordSecret: ldap, caSecret: ldap}")
	d.refuses("AwaitingPrimaryUpdate", "gausskit switchover")
	d.gausskit(d.primary().Name, "switchover", "--yes")
	d.settle()
	ann := "user=ann dbname=app sslmode=require connect_timeout=5 port=30432 host=" + d.clientIP()
	login := func(password string) error { return d.logIn(ann + " password=" + password) }
	d.await(time.Minute, func() error { return login("in-ldap") })
	d.edit("ldap: {url: '%s'}", secure)
	d.expect(d.writes(), "SELECT strpos(pg_read_file('pg_hba.conf'), '=ldaps') > 0", "t")
	if d.must(login("in-ldap")); login("wrong") == nil {
		d.Error("a login with a wrong password succeeded, want an error")
	}
	if got := d.run("", "busybox", "wget", "-Y", "off", "-qO-", "http://"+d.primary().Status.PodIP+":9187/metrics"); !strings.Contains(got, "\npg_up 1") {
		d.Errorf("the exporter reports %s, want pg_up 1", got)
	}
}

// loseLibraries removes a parameter that a rollout is stuck on.
func loseLibraries(d *database) {
	d.edit("image: '%s'", noCitextImage)
	d.refuses("CheckFailed", "citext")
	d.edit("image: '%s', primaryUpdate: Automatic", brokenImage)
	d.reports(api.Healthy, "Degraded", "pg_stat_statements")
	d.edit("parameters: {shared_preload_libraries: null}")
	d.settle()
	d.expect(d.writes(), "UPDATE pg_proc SET probin = '$libdir/absent' WHERE proname = 'citext_eq'", "")
	d.reports(api.Healthy, "Degraded", "databases use: absent")
	d.expect(d.writes(), "DROP EXTENSION citext", "")
}

// fillWAL writes more WAL than the volume holds, while a standby cannot be scheduled.
func fillWAL(d *database) {
	standby, started := d.standby(), d.value(d.writes(), "SELECT pg_postmaster_start_time()")
	d.kubectl("cordon", standby.Spec.NodeName)
	defer d.kubectl("uncordon", standby.Spec.NodeName)
	d.kubectl("delete", "pod", standby.Name)
	for range 75 {
		d.value(d.writes(), "SELECT pg_switch_wal(); CHECKPOINT")
		d.writer.awaitWrite(d.site, time.Minute)
	}
	d.Log(meta.FindStatusCondition(d.resource().Status.Conditions, api.Healthy).Message)
	if got := d.value(d.writes(), "SELECT pg_postmaster_start_time()"); got != started {
		d.Errorf("the primary's server has started at %s, want still %s", got, started)
	}
}
