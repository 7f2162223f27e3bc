// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	corev1 "k8s.io/api/core/v1"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// changes lists the tasks that can be repeated in any order.
func changes() []scenario {
	return []scenario{
		{"Scale", scale}, {"Parameters", changeParameters}, {"Limits", changeLimits}, {"Access", changeAccess}, {"Resources", changeResources},
		{"GrowVolumes", growVolumes}, {"Passwords", changePasswords}, {"Certificate", renewCertificate},
		{"LostNode", loseNode}, {"Recreate", recreate}, {"Restore", restore}, {"Command", useCommand},
	}
}

func (d *database) hasMembers(want int) {
	d.Helper()
	if got := len(d.pods()); got != want {
		d.Fatalf("the cluster has %d Pods, want %d", got, want)
	}
	if out := d.gausskit(d.primary().Name, "store", "status", "-o", "json"); !strings.Contains(strings.Join(strings.Fields(out), ""), fmt.Sprint(`"voters":`, want)) {
		d.Fatalf("the store reports %s, want %d voters", out, want)
	}
}

func scale(d *database) {
	d.kubectl("scale", "gk/orders", "--replicas=5")
	d.settle()
	d.hasMembers(5)
	d.check()
	before := d.pods()
	d.edit("instances: 3")
	d.settle()
	d.hasMembers(3)
	for _, pod := range before { // the volumes of the removed members are kept
		var claim corev1.PersistentVolumeClaim
		d.must(d.get(pod.Name, &claim))
	}
	d.kubectl("delete", "pvc", "-l", objects.StateLabel+"="+objects.Removed)
}

func changeParameters(d *database) {
	d.keepsPods(func() {
		d.edit("parameters: {work_mem: 4 bananas}")
		d.refuses("ChangingParametersFailed", "work_mem")
		value := strconv.Itoa(2+time.Now().Second()) + "MB"
		d.edit("parameters: {work_mem: %s}", value)
		d.everywhere("SHOW work_mem", value)
	})
}

// changeLimits raises and lowers a parameter for which the servers must restart in opposite orders.
func changeLimits(d *database) {
	for _, locks := range []string{"300", "280"} {
		d.keepsPods(func() { d.edit("parameters: {max_locks_per_transaction: %s}", locks) })
		d.everywhere("SHOW max_locks_per_transaction", locks)
	}
}

func changeAccess(d *database) {
	method, anywhere := "scram-sha-256", "all"
	if d.isOpenGauss() {
		method, anywhere = "sha256", "0.0.0.0/0"
	}
	app := d.secret("orders-app", "uri")
	d.keepsPods(func() { d.edit("access: ['hostssl all dba %s %s']", anywhere, method) })
	if _, err := ask(d.Context(), app, "SELECT 1"); err == nil {
		d.Fatal("the application logged in, want its rule to be gone")
	}
	d.keepsPods(func() { d.edit("access: null") })
	d.expect(app, "SELECT current_user", "app")
	if _, err := ask(d.Context(), strings.Replace(app, "sslmode=require", "sslmode=disable", 1), "SELECT 1"); err == nil {
		d.Fatal("the application logged in without TLS, want a refusal")
	}
}

// changeResources first requests more memory than any node has, which must stop only one standby.
func changeResources(d *database) {
	d.edit("resources: {requests: {memory: 4Ti}}")
	d.await(time.Minute, func() error {
		if !slices.ContainsFunc(d.resource().Status.Members, func(m api.Member) bool { return strings.Contains(m.Problem, "cannot be scheduled") }) {
			return errors.New("no member reports that it cannot be scheduled")
		}
		return nil
	})
	d.writer.awaitWrite(d.site, 10*time.Second)
	d.rolls(func() { d.edit("resources: {requests: {memory: %dKi}}", 100_000+time.Now().Unix()%10_000) })
}

func (d *database) volumeSize() int64 {
	var claim corev1.PersistentVolumeClaim
	d.must(d.get(d.pods()[0].Name, &claim))
	return claim.Status.Capacity.Storage().Value()
}

// growVolumes raises the size, and then lets a volume that is almost full grow by itself.
func growVolumes(d *database) {
	size := d.volumeSize() + 64<<20
	hasSize := func(want int64) {
		d.await(3*time.Minute, func() error {
			if got := d.volumeSize(); got != want {
				return fmt.Errorf("the volume has %d bytes, want %d", got, want)
			}
			return nil
		})
	}
	d.keepsPods(func() { d.edit("storage: {size: %d, maxSize: %d}", size, size+256<<20) })
	hasSize(size)
	defer d.fill(d.standby().Name, size/10)()
	hasSize(size + 256<<20)
	d.edit("storage: {maxSize: null}")
}

func changePasswords(d *database) {
	old, password := d.secret("orders-app", "uri"), "New'pass word-1"+rand.Text()[:8]
	if d.isOpenGauss() { // which allows only some characters
		password = "New-pass@word-1" + rand.Text()[:8]
	}
	replication := "Replication-1" + rand.Text()[:12]
	d.keepsPods(func() {
		d.kubectl("patch", "secret", "orders-app", "-p", fmt.Sprintf(`{"stringData": {"password": %q}}`, password+"\n"))
		d.kubectl("patch", "secret", "orders-replication", "-p", fmt.Sprintf(`{"stringData": {"password": %q}}`, replication))
		d.await(2*time.Minute, func() error {
			if uri := d.secret("orders-app", "uri"); uri == old {
				return errors.New("the Secret's uri has the old password")
			}
			if d.isOpenGauss() { // which locks an account after ten failed logins
				<-time.After(10 * time.Second)
			}
			_, err := ask(d.Context(), d.secret("orders-app", "uri"), "SELECT 1")
			return err
		})
		if !d.isOpenGauss() {
			d.expect(fmt.Sprintf("host=%s user=gausskit password=%s dbname=postgres sslmode=require", d.primary().Status.PodIP, replication), "SELECT 1", "1")
		}
	})
	if _, err := ask(d.Context(), old, "SELECT 1"); err == nil {
		d.Fatal("the old password still works, want a refusal")
	}
	deletePod(d) // every standby logs in again
}

// renewCertificate checks that clients can verify the new certificate with the Secret's authority and host name.
func renewCertificate(d *database) {
	hours := 1000 + time.Now().Unix()%1000
	change := func() { d.edit("tls: {lifetime: %dh}", hours) }
	if d.isOpenGauss() {
		d.rolls(change)
	} else {
		d.keepsPods(change)
	}
	authority := x509.NewCertPool()
	authority.AppendCertsFromPEM([]byte(d.secret("orders-app", "ca.crt")))
	for _, pod := range d.pods() {
		d.await(2*time.Minute, func() error {
			cfg, err := gausspgx.ParseConfig(adminDSN(d.serviceIP(pod.Name)))
			d.must(err)
			cfg.TLSConfig = &tls.Config{RootCAs: authority, ServerName: d.secret("orders-app", "host")}
			cfg.TLSConfig.VerifyConnection = func(s tls.ConnectionState) error {
				if left := time.Until(s.PeerCertificates[0].NotAfter).Round(time.Hour); left != time.Duration(hours)*time.Hour {
					return fmt.Errorf("the certificate of %s expires in %v, want %dh", pod.Name, left, hours)
				}
				return nil
			}
			conn, err := pgx.ConnectConfig(d.Context(), cfg)
			if err != nil {
				return err
			}
			return conn.Close(d.Context())
		})
	}
}

// loseNode deletes the primary's node for good. When a node is available again, deleting a volume claim
// moves a member there.
func loseNode(d *database) {
	primary := d.primary()
	d.edit("replaceAfter: 5s")
	d.must(d.lab.Kill(d.Context(), primary.Spec.NodeName))
	d.awaitFailover(primary)
	d.kubectl("delete", "node", primary.Spec.NodeName)
	d.kubectl("delete", "pod", primary.Name, "--force", "--ignore-not-found") // as the garbage collector would a minute later
	d.awaitRemoval(primary.Name)
	d.edit("replaceAfter: 10m")
	d.settle("SharedNode")
	d.hasMembers(3)
	d.check()
	d.must(d.lab.Restart(d.Context(), primary.Spec.NodeName))
	pods := d.pods()
	newest := slices.MaxFunc(pods, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	if newest.Spec.NodeName != primary.Spec.NodeName {
		d.kubectl("delete", "pvc", newest.Name, "--wait=false")
		d.awaitRemoval(newest.Name)
	}
	d.kubectl("delete", "pvc", primary.Name, "--wait=false")
}

func (d *database) awaitRemoval(name string) {
	d.Helper()
	d.await(4*time.Minute, func() error {
		if members := d.resource().Status.Members; slices.ContainsFunc(members, func(m api.Member) bool { return m.Name == name }) {
			return fmt.Errorf("the members are %+v, want %s to be replaced", members, name)
		}
		return nil
	})
}

// recreate deletes the resource and applies it again, as a GitOps tool can.
func recreate(d *database) {
	saved := d.resource()
	address, password := d.serviceIP("orders-rw"), d.secret("orders-app", "password")
	d.kubectl("delete", "gk", "orders", "--cascade=foreground")
	// The clients of this test have the address, which a new Service would not get.
	d.apply("{apiVersion: v1, kind: Service, metadata: {name: orders-rw, labels: {%s: orders}}, spec: {clusterIP: %s, ports: [{name: database, port: 5432}]}}", objects.ClusterLabel, address)
	again := &api.Cluster{Spec: saved.Spec}
	again.Name, again.Namespace = saved.Name, saved.Namespace
	d.must(d.client.Create(d.Context(), again))
	if d.settle(); d.secret("orders-app", "password") != password {
		d.Fatal("the application's password has changed, want the old one")
	}
}

// archived pauses the workload, and returns when the archive has everything before the returned time
// and a commit after it.
func (d *database) archived() (target time.Time, rows []int64) {
	d.await(3*time.Minute, func() error {
		if d.resource().Status.LastBackup == nil {
			return errors.New("there is no backup")
		}
		return nil
	})
	rows = d.writer.Rows()
	target = time.Now().Add(time.Second).Truncate(time.Second).Add(time.Second)
	d.await(5*time.Second, func() error {
		if time.Now().Before(target.Add(100 * time.Millisecond)) {
			return errors.New("the target is in the future")
		}
		return nil
	})
	d.writer.awaitWrite(d.site, time.Minute)
	name := "pg_walfile_name(pg_switch_wal())"
	if d.isOpenGauss() {
		name = "pg_xlogfile_name(pg_switch_xlog())"
	}
	d.awaitArchivedFile(d.value(d.writes(), "SELECT "+name))
	return target, rows
}

// awaitArchivedFile waits until the archive has a file that matches a pattern of the shell.
func (d *database) awaitArchivedFile(pattern string) {
	d.Helper()
	d.await(time.Minute, func() error {
		_, err := d.try("", "kubectl", "-n", d.namespace, "exec", d.primary().Name, "-c", objects.DatabaseContainer, "--", "sh", "-c", "ls /backups/orders/*/wal/"+pattern+".gz")
		return err
	})
}

// restore creates a second cluster from the backups of the first, at a point in time.
func restore(d *database) {
	resume := func() {}
	if d.oracle != nil {
		resume = d.oracle.Pause()
	}
	target, rows := d.archived()
	compare := func(string) {}
	if d.oracle != nil {
		mark := d.oracle.Mark()
		compare = func(dsn string) { d.must(d.oracle.CheckRestored(d.Context(), serverAt(dsn), mark)) }
	}
	resume()
	later := d.writer.Rows()
	spec := d.resource().Spec
	spec.Restore = &api.Restore{ClaimName: "backups", Cluster: "orders"}
	spec.Instances, spec.DeletionPolicy = 1, api.Delete
	copied := &api.Cluster{Spec: spec}
	copied.Name, copied.Namespace = "copy-"+strings.ToLower(rand.Text()[:4]), d.namespace
	copied.Spec.Restore.Time = newTime(target.Add(-24 * time.Hour))
	d.must(d.client.Create(d.Context(), copied))
	c := cluster{d.site, copied.Name}
	c.refuses("CheckFailed", "after the requested time")
	c.edit("restore: {time: '%s'}", target.UTC().Format(time.RFC3339))
	c.settle()
	d.expect(c.writes(), "SELECT pg_is_in_recovery()", "f") // kube-proxy can lag behind the condition
	d.must(d.writer.lost(d.Context(), c.writes(), rows))
	if d.writer.lost(d.Context(), c.writes(), later[len(later)-1:]) == nil {
		d.Fatal("the copy has a row from after the target, want none")
	}
	compare(c.writes())
	d.expect(d.secret(c.name+"-app", "uri"), "SELECT current_user", "app") // the role has the new cluster's password
	d.await(2*time.Minute, func() error {
		if c.resource().Status.LastBackup == nil {
			return errors.New("the copy has no backup of its own")
		}
		return nil
	})
	d.kubectl("delete", "gk", c.name)
	d.await(2*time.Minute, func() error {
		if left := d.kubectl("get", "pvc,secrets,services,pods", "-l", objects.ClusterLabel+"="+c.name, "-o", "name"); left != "" {
			return fmt.Errorf("%s remain, want nothing with the policy Delete", left)
		}
		return nil
	})
}

func useCommand(d *database) {
	primary, standby := d.primary(), d.standby()
	d.await(time.Minute, func() error { // the check of a new copy is an alarm until it has passed
		_, err := d.try("", "kubectl", "-n", d.namespace, "exec", standby.Name, "--", "gausskit", "status", "--check")
		return err
	})
	d.gausskit(standby.Name, "verify", "--quick")
	d.archived()
	d.gausskit(standby.Name, "backup", "verify")
	d.gausskit(standby.Name, "switchover", "--yes")
	d.awaitFailover(primary)
}

func (d *database) connectFrom(node string, cfg *pgx.ConnConfig) *pgx.Conn {
	d.Helper()
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return d.lab.DialFrom(ctx, node, network, address)
	}
	d.must(gausspgx.Configure(&cfg.Config, gausspgx.Options{}))
	conn, err := pgx.ConnectConfig(d.Context(), cfg)
	d.must(err)
	return conn
}
