// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/deploy/deploytest"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/rollout"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// lab has the simulated hosts 10.0.0.1 to 10.0.0.6.
type lab struct {
	*testing.T
	*deploytest.Hosts
	dir     string
	options rollout.Options
}

func address(i int) string { return fmt.Sprint("10.0.0.", i) }

func newLab(t *testing.T) *lab {
	l := &lab{T: t, Hosts: deploytest.NewHosts(address(1), address(2), address(3), address(4), address(5), address(6)), dir: t.TempDir()}
	l.options = rollout.Options{Transport: l.Hosts, Program: l.write("gausskit", "first"), Patience: 100 * time.Millisecond}
	l.write("s3-key", "a secret key\n")
	return l
}

func (l *lab) write(name, text string) string {
	path := filepath.Join(l.dir, name)
	testkit.Must(l, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// hostList expands "m1 m2@5 w3": the digit is the address unless @ gives another, and w is a witness.
func hostList(hosts string) string {
	var entries []string
	for word := range strings.FieldsSeq(hosts) {
		name, _, _ := strings.Cut(word, "@")
		entries = append(entries, fmt.Sprintf("{name: %s, address: 10.0.0.%s, witness: %v}", name, word[len(word)-1:], name[0] == 'w'))
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

func gauss(hosts string, lines ...string) string {
	return "cluster: orders\nengine: opengauss\nhosts: " + hostList(hosts) + "\n" + strings.Join(lines, "\n")
}

func postgres(hosts string, lines ...string) string {
	return strings.Replace(gauss(hosts, lines...), "opengauss", "postgresql", 1)
}

func (l *lab) prepare(text string) (*rollout.Rollout, error) {
	f, err := clusterfile.Load(l.write("cluster.yaml", text))
	if err != nil {
		return nil, err
	}
	return rollout.Prepare(l.Context(), f, l.options)
}

func (l *lab) try(text string) (plan.Plan, error) {
	r, err := l.prepare(text)
	if err != nil {
		return plan.Plan{}, err
	}
	defer r.Close()
	return r.Plan, r.Run(l.Context(), nil)
}

func stepNames(p plan.Plan) string {
	var names []string
	for _, s := range p.Steps {
		names = append(names, s.Name)
	}
	return strings.Join(names, "; ")
}

// apply also checks that another run has nothing to do.
func (l *lab) apply(text string) plan.Plan {
	l.Helper()
	p, err := l.try(text)
	if err != nil {
		l.Fatalf("apply failed: %v\nplan: %s", err, stepNames(p))
	}
	if again, err := l.try(text); err != nil || len(again.Steps) > 0 {
		l.Fatalf("the next run = %v, want no steps:\n%s", err, again)
	}
	return p
}

func (l *lab) refuses(text string, want ...string) {
	l.Helper()
	before := l.files()
	_, err := l.try(text)
	for _, part := range want {
		if !errors.Is(err, rollout.ErrRefused) || !strings.Contains(err.Error(), part) {
			l.Errorf("apply = %v, want a refusal with %q", err, part)
		}
	}
	if !slices.Equal(l.files(), before) {
		l.Error("the refused run has changed a member file")
	}
}

func (l *lab) files() (all []string) {
	for i := range 6 {
		all = append(all, l.MemberFile(address(i+1)))
	}
	return all
}

const (
	bucket = "backupRepository: {location: 's3://b/p', retention: 14d, s3: {accessKey: {file: s3-key}, secretKey: {file: s3-key}}}"
	three  = "m1 m2 m3"
	volume = "volumes: [/dev/sdb]"
)

type change struct {
	name, from, to string
	before         func(*lab)
	steps          string // optional
	has            string // in a member file afterwards
}

func changes() []change {
	south := "secondSite: {cluster: south, hosts: " + hostList("s4 s5") + "}"
	stop := func(l *lab) { l.Stop("orders") }
	return []change{
		{name: "create", to: gauss(three, "tls: true"), has: "shared_buffers: 8192MB"},
		{name: "create a pair with a witness", to: postgres("m1 m2 w3"), has: "degrade: 5s"},
		{name: "create a group", to: gauss(three, "dcf: true"), has: "arbitration: dcf"},
		{name: "create on shared storage", to: gauss(three, volume), has: "dssHome:"},
		{
			name: "add on shared storage", from: gauss("m1 m2 w3", volume), to: gauss("m4 m1 m2 w3", volume), before: stop,
			steps: "prepare m4; create the instance of m4; list the instances on m1; list the instances on m2; start orders; " +
				"update m2; update w3; update m1; add m4; check orders",
		},
		{name: "replace on shared storage", from: gauss(three, volume), to: gauss("m1 m2@4 m3", volume), before: stop},
		{
			name: "replace a lost host on shared storage", from: gauss(three, volume, "dataDir: /srv/db"), to: gauss("m1 m2 m4", volume, "dataDir: /srv/db"),
			before: func(l *lab) {
				l.PowerOff(address(3))
				stop(l)
			},
		},
		{name: "create two sites", to: gauss("m1 m2 w3", south, "tls: true"), has: "standbyOf:"},
		{name: "add a site", from: postgres(three), to: postgres(three, south), has: "standbyOf:"},
		{name: "add", from: gauss(three), to: gauss("m1 m2 m3 m4"), steps: "prepare m4; update m2; update m3; update m1; add m4; check orders"},
		{name: "add to a group", from: gauss(three, "dcf: true"), to: gauss("m4 m1 m2 m3", "dcf: true"), has: "dcf_node_id: '4'"},
		{name: "replace in a group", from: gauss(three, "dcf: true"), to: gauss("m2 m3 m4", "dcf: true"), has: "dcf_node_id: '4'"},
		{
			name: "remove the primary", from: gauss("m1 m2 m3 m4"), to: gauss("m2 m3 m4"),
			steps: "remove m1; update the list of members on m2; update the list of members on m3; update the list of members on m4; check orders",
		},
		{name: "replace the primary", from: gauss(three), to: gauss("m2 m3 m4")},
		{name: "replace under the same name", from: gauss(three), to: gauss("m1@4 m2 m3")},
		{name: "replace a lost host", from: gauss(three), to: gauss("m1@4 m2 m3"), before: func(l *lab) { l.PowerOff(address(1)) }},
		{name: "grow a pair", from: gauss("m1 m2 w3"), to: gauss("m1 m2 m4")},
		{name: "grow a single member", from: gauss("m1"), to: gauss(three)},
		{name: "shrink to one", from: gauss(three), to: gauss("m2")},
		{name: "add a witness", from: postgres("m1 m2"), to: postgres("m1 m2 w3"), has: "witness: true"},
		{name: "turn on TLS", from: gauss("m1 m2 w3"), to: gauss("m1 m2 w3", "tls: true"), has: "hostssl"},
		{name: "turn on TLS and add", from: postgres(three), to: postgres("m1 m2 m3 m4", "tls: true"), has: "hostssl"},
		{name: "turn off TLS", from: gauss(three, "tls: true"), to: gauss(three), has: "store-secret"},
		{name: "turn on backups", from: gauss(three), to: gauss(three, bucket), has: "/etc/gausskit/secrets/s3-key"},
		{name: "resize", from: gauss(three), to: gauss(three, "server: {parameters: {shared_buffers: 1GB}}"), has: "shared_buffers: 1GB"},
		{name: "set the timing", from: gauss(three), to: gauss(three, "timing: careful"), steps: "change the settings of orders; check orders"},
		{name: "add a tablespace", from: gauss(three), to: gauss(three, "tablespaces: [/data/ts1]"), steps: "prepare m1; prepare m2; prepare m3; check orders"},
		{
			name: "upgrade", from: gauss(three), to: gauss(three), before: func(l *lab) { l.write("gausskit", "second") },
			steps: "update m2; update m3; update m1; check orders",
		},
	}
}

func (c change) setUp(t *testing.T) *lab {
	l := newLab(t)
	if c.from != "" {
		_, err := l.try(c.from)
		testkit.Must(t, err)
	}
	if c.before != nil {
		c.before(l)
	}
	return l
}

func TestChangesConverge(t *testing.T) {
	for _, c := range changes() {
		t.Run(c.name, func(t *testing.T) {
			l := c.setUp(t)
			p := l.apply(c.to)
			if got := stepNames(p); c.steps != "" && got != c.steps {
				t.Errorf("steps = %s\nwant %s", got, c.steps)
			}
			if all := strings.Join(l.files(), "\n"); !strings.Contains(all, c.has) {
				t.Errorf("no member file has %q:\n%s", c.has, all)
			}
			if text := p.String(); strings.Contains(text, "Gk_") || strings.Contains(text, "a secret key") {
				t.Errorf("the plan shows a secret:\n%s", text)
			}
			l.checkExport()
		})
	}
}

// checkExport checks that the exported file of the cluster changes nothing.
func (l *lab) checkExport() {
	l.Helper()
	seed := slices.IndexFunc(l.files()[1:], func(file string) bool { return file != "" }) + 2
	f, err := rollout.Export(l.Context(), address(seed), l.options)
	testkit.Must(l, err)
	text, err := f.Text()
	testkit.Must(l, err)
	if p, err := l.try(string(text)); err != nil || len(p.Steps) > 0 {
		l.Errorf("applying the exported file = %v, want no steps:\n%s\n%s", err, text, p)
	}
}

func TestRunCompletesAfterACrash(t *testing.T) {
	for _, c := range changes() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			whole := c.setUp(t)
			whole.apply(c.to)
			stride := longtest.Size(17, 1)
			for n := len(c.name) % stride; ; n += stride {
				l := c.setUp(t)
				l.CrashAfter(n)
				if _, err := l.try(c.to); err == nil {
					return
				}
				if p, err := l.try(c.to); err != nil {
					t.Fatalf("the run after a crash at request %d failed: %v\nplan: %s", n, err, stepNames(p))
				}
				if p, err := l.try(c.to); err != nil || len(p.Steps) > 0 {
					t.Fatalf("after a crash at request %d, the third run = %v, want no steps:\n%s", n, err, p)
				}
				for i, file := range l.files() {
					got, _, _ := strings.Cut(file, "\nsettings:") // those apply only to a new cluster
					if want, _, _ := strings.Cut(whole.files()[i], "\nsettings:"); got != want {
						t.Fatalf("after a crash at request %d, the member file is\n%s\nwant\n%s", n, got, want)
					}
				}
			}
		})
	}
}

func TestGrowingAPairChangesItsDurability(t *testing.T) {
	l := newLab(t)
	l.apply(gauss("m1 m2 w3"))
	const want = "set durability.degrade: 5s -> (not set); durability.quorum: (not set) -> true"
	if p := l.apply(gauss("m1 m2 m4")); !strings.Contains(p.String(), want) {
		t.Errorf("the plan lacks %q:\n%s", want, p)
	}
}

func TestPoolGrowsOnlyWhileStopped(t *testing.T) {
	l := newLab(t)
	l.apply(gauss(three, volume))
	f, err := rollout.Export(t.Context(), address(1), l.options)
	testkit.Must(t, err)
	if !slices.Equal(f.Volumes, []string{"/dev/sdb"}) {
		t.Errorf("the exported volumes = %q, want /dev/sdb", f.Volumes)
	}
	l.refuses(gauss("m1 m2 m3 m4", volume), "ss_interconnect_url only at a start; run gausskit stop")
	l.refuses(gauss("m1 m2 m3 m4", "volumes: [/dev/sdc]"), "its volumes are /dev/sdb")
	l.Stop("orders")
	l.refuses(gauss(three, volume, "log: {level: debug}"), "the cluster is stopped")
	l.PowerOff(address(1))
	l.refuses(gauss("m2 m3 m4", volume), "no dssserver runs on 10.0.0.1")
}

func TestMovesThatWouldBlockCommitsAreRefused(t *testing.T) {
	l := newLab(t)
	l.apply(gauss(three))
	l.refuses(gauss("m1 m2@4 m3@5"), "commits would wait until the new hosts of m2, m3 have the database")
	l.apply(gauss("m1 m4 m5"))
}

func TestPairWithDevicesGrows(t *testing.T) {
	l := newLab(t)
	agent := l.write("fence_test", `#!/bin/sh
echo '<resource-agent><parameters><parameter name="plug" required="1"/><parameter name="password"/><parameter name="power_wait"/></parameters>
<actions><action name="reboot"/><action name="off"/><action name="status"/></actions></resource-agent>'`)
	testkit.Must(t, os.Chmod(agent, 0o700))
	fence := func(members ...int) string {
		var hosts []string
		for _, i := range members {
			hosts = append(hosts, fmt.Sprintf("{member: m%d, options: {plug: %[1]d}}", i))
		}
		return fmt.Sprintf("fence: {agent: %s, secrets: {password: {file: s3-key}}, hosts: [%s]}", agent, strings.Join(hosts, ", "))
	}
	l.apply(gauss("m1 m2", fence(1, 2)))
	for _, want := range []string{"fencing: device", "ttl: 15s", "power_wait: '0'", "file: /etc/gausskit/secrets/s3-key"} {
		if file := l.MemberFile(address(1)); !strings.Contains(file, want) {
			t.Errorf("the member file lacks %q:\n%s", want, file)
		}
	}
	l.checkExport()
	l.refuses(gauss(three, fence(1, 2)), "the host of m3")
	if p := l.apply(gauss(three, fence(1, 2, 3))); !strings.Contains(p.String(), "ttl: 15s -> (not set)") {
		t.Errorf("the plan keeps the timing of two hosts:\n%s", p)
	}
	l.apply(gauss("m2 m3 m4", fence(2, 3, 4)))
}

func TestChangedSecretIsCopied(t *testing.T) {
	l := newLab(t)
	l.apply(gauss(three, bucket))
	l.write("s3-key", "another key")
	if p := l.apply(gauss(three, bucket)); strings.Count(p.String(), "write the secrets s3-key") != 3 {
		t.Errorf("the plan does not copy the key to three hosts:\n%s", p)
	}
}

func TestKeysOfOneHostAreExported(t *testing.T) {
	l := newLab(t)
	l.apply(`{cluster: orders, engine: postgresql, dataDir: /srv/db/data, setup: {roles: null, databases: []}, server: {parameters: {shared_buffers: null}}, hosts: [
	  {name: m1, address: 10.0.0.1, tags: {zone: a}}, {name: m2, address: '10.0.0.2:5433', dataDir: /data/m2, server: {parameters: {log_line_prefix: '%m '}}}]}`)
	if file := l.MemberFile(address(1)); strings.Contains(file, "shared_buffers") || strings.Contains(file, "setup:") {
		t.Errorf("the member file has the defaults that the cluster file removes:\n%s", file)
	}
	l.checkExport()
}

func TestEditedFileIsReported(t *testing.T) {
	l := newLab(t)
	l.apply(gauss(three))
	written := l.MemberFile(address(2))
	l.SetMemberFile(address(2), written+"log: {level: debug}\n")
	l.refuses(gauss(three), "m2 (10.0.0.2): /etc/gausskit/member.yaml was edited on the host (log.level: (not set) -> debug)")
	l.apply(strings.Replace(gauss(three), "name: m2,", "name: m2, log: {level: debug},", 1))

	for _, edited := range []string{written + "lgo: 1\n", ""} {
		l.options.Overwrite = false
		l.SetMemberFile(address(2), edited)
		l.refuses(gauss(three), "was edited on the host")
		l.options.Overwrite = true
		if l.apply(gauss(three)); l.MemberFile(address(2)) != written {
			t.Errorf("the overwritten file is\n%s\nwant\n%s", l.MemberFile(address(2)), written)
		}
	}
}

func TestAllProblemsAreReportedBeforeAnyChange(t *testing.T) {
	l := newLab(t)
	l.apply(strings.Replace(gauss("m1"), "orders", "other", 1))
	l.refuses(gauss("m1 m2 m9", "server: {access: [nonsense]}"),
		"m1 (10.0.0.1): the host already runs the member m1 of the cluster other", "m9 (10.0.0.9): deploytest: no route", "cluster.yaml:4:19: server.access[0]")
	l.apply(gauss("m2 m3 m4"))
	l.refuses(gauss("m2 m3 m4", "dataDir: /srv/data", "port: 15400", "compatibility: pg"),
		"dataDir cannot change from /var/lib/gausskit/data to /srv/data", "address cannot change", "compatibility mode A, which cannot change to PG")
	l.refuses(gauss("m2 m3 m4", "dcf: true"), "settings.arbitration cannot change")
	l.refuses(gauss("m2", "settings: {durability: {k: 1}}"), "only 0 would remain")
	l.refuses(gauss("m2 m3 m4", strings.ReplaceAll(bucket, "s3-key", "/etc/key")), "/etc/key, which no host has")
	l.refuses(gauss("m2 m3 m4", strings.ReplaceAll(bucket, "s3-key", "typo")), "cannot read a secret")
}

func TestSecondRunIsRefused(t *testing.T) {
	l := newLab(t)
	first, err := l.prepare(gauss(three))
	testkit.Must(t, err)
	if _, err := l.prepare(gauss("m3 m4")); !errors.Is(err, plan.ErrBusy) {
		t.Errorf("the second run = %v, want ErrBusy", err)
	}
	first.Close()
	l.apply(gauss(three))
}

func (l *lab) uninstall(text string, d rollout.Deletions) error {
	f, err := clusterfile.Parse("cluster.yaml", []byte(text))
	testkit.Must(l, err)
	r, err := rollout.PrepareUninstall(l.Context(), f, l.options, d)
	if err != nil {
		return err
	}
	defer r.Close()
	return r.Run(l.Context(), nil)
}

func TestUninstallKeepsTheDataUnlessAsked(t *testing.T) {
	other := strings.Replace(gauss(three), "orders", "other", 1)
	for n := 0; ; n++ {
		l := newLab(t)
		l.apply(gauss(three))
		l.CrashAfter(n)
		crashed := l.uninstall(gauss(three), rollout.Deletions{}) != nil
		l.CrashAfter(-1)
		testkit.Must(t, l.uninstall(gauss(three), rollout.Deletions{}))
		l.refuses(other, "/var/lib/gausskit/data has the data of another cluster")
		if crashed {
			continue
		}
		l.apply(gauss(three))
		if err := l.uninstall(gauss("m1 m2"), rollout.Deletions{}); !errors.Is(err, rollout.ErrRefused) {
			t.Errorf("uninstalling two of three hosts = %v, want a refusal", err)
		}
		testkit.Must(t, l.uninstall(gauss(three), rollout.Deletions{Data: true}))
		l.apply(other)
		return
	}
}
