// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	gausskit "github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// scenario leaves the cluster with three members on three nodes, or on its way there.
type scenario struct {
	name string
	play func(*database)
}

func faults() []scenario {
	return []scenario{
		{"DeletedPod", deletePod}, {"KilledNode", killNode}, {"CutOffNode", cutOffNode}, {"Drain", drain},
		{"APIOutage", apiOutage}, {"DNSOutage", dnsOutage}, {"OperatorOutage", operatorOutage},
		{"CrashedManager", crashManager}, {"AllPodsDeleted", deleteAllPods}, {"WipedVolume", wipeVolume}, {"FullVolume", fillVolume},
	}
}

func deletePod(d *database) {
	primary := d.primary()
	d.kubectl("delete", "pod", primary.Name)
	d.awaitFailover(primary)
}

func killNode(d *database) {
	primary := d.primary()
	d.must(d.lab.Kill(d.Context(), primary.Spec.NodeName))
	d.awaitFailover(primary)
	d.awaitDegraded()
	d.must(d.lab.Restart(d.Context(), primary.Spec.NodeName))
}

func (d *database) awaitDegraded() {
	d.Helper()
	d.await(time.Minute, func() error { return d.is(map[string][]string{api.Healthy: {"Degraded"}}) })
}

// cutOffNode also checks that the former primary acknowledges nothing to a client on its own node, and
// that it leaves the read Service. On openGauss, it archives a segment that its successor must replace.
func cutOffNode(d *database) {
	primary := d.primary()
	cfg, err := pgx.ParseConfig(adminDSN(primary.Status.PodIP))
	d.must(err)
	conn := d.connectFrom(primary.Spec.NodeName, cfg)
	defer conn.Close(d.Context())
	otherCfg, err := pgx.ParseConfig(adminDSN(primary.Status.PodIP))
	d.must(err)
	other := d.connectFrom(primary.Spec.NodeName, otherCfg)
	defer other.Close(d.Context())
	forksArchive := d.isOpenGauss()
	d.must(d.lab.CutOff(d.Context(), primary.Spec.NodeName))
	if forksArchive {
		d.switchWithoutStandbys(other)
	}
	d.awaitFailover(primary)
	ctx, cancel := context.WithTimeout(d.Context(), 2*time.Second)
	defer cancel()
	if _, err := conn.Exec(ctx, fmt.Sprint("INSERT INTO rows VALUES (", -rand.Int64(), ")")); err == nil {
		d.Fatalf("%s acknowledged a write after it was cut off, want a timeout or an error", primary.Name)
	}
	reads := adminDSN(d.serviceIP("orders-ro"))
	d.expect(reads, "SELECT pg_is_in_recovery()", "t")
	d.awaitDegraded()
	d.must(d.lab.Reconnect(d.Context(), primary.Spec.NodeName))
	if forksArchive {
		d.awaitArchivedFile(d.value(d.writes(), "SELECT pg_xlogfile_name(pg_switch_xlog())"))
		d.awaitArchivedFile("*.replaced-*")
	}
}

// switchWithoutStandbys ends the WAL segment of an openGauss primary that is cut off. The call then blocks, so it is abandoned.
func (d *database) switchWithoutStandbys(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(d.Context(), time.Second)
	defer cancel()
	if _, err := conn.Exec(ctx, "SELECT pg_switch_xlog()"); !errors.Is(err, context.DeadlineExceeded) {
		d.must(err)
	}
}

func drain(d *database) {
	primary := d.primary()
	d.kubectl("drain", primary.Spec.NodeName, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=60s")
	d.awaitFailover(primary)
	d.awaitDegraded()
	second := d.primary().Spec.NodeName
	if out, err := d.try("", "kubectl", "drain", second, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=2s"); err == nil {
		d.Fatalf("a second node was drained, want the disruption budget to block that:\n%s", out)
	}
	d.kubectl("uncordon", primary.Spec.NodeName, second)
}

// apiOutage checks that writes continue, and that after a failover, clients follow without the Service.
func apiOutage(d *database) {
	primary, service := d.primary(), d.target.Load().(string)
	uri := d.secret("orders-app", "members-uri")
	var hosts []string
	for address := range strings.SplitSeq(d.secret("orders-app", "members"), ",") {
		hosts = append(hosts, strings.TrimSuffix(address, ":5432"))
	}
	routed, err := gausskit.Open(adminDSN(strings.Join(hosts, ",")), gausskit.Options{})
	d.must(err)
	defer routed.Close()
	proxy := exec.CommandContext(d.Context(), "gausskit", append([]string{"proxy"}, hosts...)...)
	d.must(proxy.Start())
	defer func() { _, _ = proxy.Process.Kill(), proxy.Wait() }() // Wait reports the signal
	proxied := adminDSN("127.0.0.1") + " port=5000"
	d.expect(proxied, "SELECT host(inet_server_addr())", primary.Status.PodIP)
	d.must(d.lab.FreezeAPI(d.Context()))
	d.writer.awaitWrite(d.site, 10*time.Second)
	d.must(d.lab.CutOff(d.Context(), primary.Spec.NodeName))
	d.expect(uri, "SELECT pg_is_in_recovery()", "f")
	d.await(time.Minute, func() error {
		_, err := routed.Primary().Exec(d.Context(), fmt.Sprint("INSERT INTO rows VALUES (", -rand.Int64(), ")"))
		return err
	})
	d.expect(proxied, "INSERT INTO rows SELECT (-1 - random() * 1e18)::bigint", "") // each attempt has a new key
	d.must(d.lab.ThawAPI(d.Context()))
	d.expect(service, "SELECT pg_is_in_recovery()", "f")
	d.awaitFailover(primary)
	d.awaitDegraded()
	d.must(d.lab.Reconnect(d.Context(), primary.Spec.NodeName))
}

func dnsOutage(d *database) {
	primary := d.primary()
	d.must(d.lab.FreezeDNS(d.Context()))
	d.must(d.lab.Kill(d.Context(), primary.Spec.NodeName))
	d.awaitFailover(primary)
	d.awaitDegraded()
	d.must(d.lab.ThawDNS(d.Context()))
	d.must(d.lab.Restart(d.Context(), primary.Spec.NodeName))
}

func operatorOutage(d *database) {
	primary := d.primary()
	d.run("", "kubectl", "-n", operatorNamespace, "scale", "deploy/gausskit-operator", "--replicas=0")
	d.run("", "kubectl", "-n", operatorNamespace, "wait", "pods", "--all", "--for=delete")
	d.must(d.lab.Kill(d.Context(), primary.Spec.NodeName))
	d.awaitFailover(primary)
	d.run("", "kubectl", "-n", operatorNamespace, "scale", "deploy/gausskit-operator", "--replicas=1")
	d.awaitDegraded()
	d.must(d.lab.Restart(d.Context(), primary.Spec.NodeName))
}

func crashManager(d *database) {
	primary, started := d.primary(), "SELECT pg_postmaster_start_time()"
	since := d.value(d.writes(), started)
	manager := func() string {
		return d.kubectl("exec", primary.Name, "-c", objects.DatabaseContainer, "--", "sh", "-c",
			`for p in /proc/[0-9]*; do [ $p != /proc/1 ] && tr '\0' ' ' <$p/cmdline 2>/dev/null | grep -q '^[^ ]*gausskit member' && echo ${p#/proc/}; done; true`)
	}
	killed := manager()
	d.kubectl("exec", primary.Name, "-c", objects.DatabaseContainer, "--", "kill", "-9", killed)
	d.await(time.Minute, func() error {
		if now := manager(); now == "" || now == killed {
			return errors.New("no new manager runs")
		}
		return nil
	})
	d.settle()
	d.expect(d.writes(), started, since)
}

func deleteAllPods(d *database) {
	d.kubectl("delete", "pods", "-l", objects.ClusterLabel+"=orders")
	d.writer.awaitWrite(d.site, 3*time.Minute)
}

// wipeVolume replaces the disk of the primary's node.
func wipeVolume(d *database) {
	primary := d.primary()
	d.must(d.lab.Kill(d.Context(), primary.Spec.NodeName))
	d.must(d.lab.DestroyVolume(d.Context(), d.namespace, primary.Name))
	d.awaitFailover(primary)
	d.awaitDegraded()
	d.must(d.lab.Restart(d.Context(), primary.Spec.NodeName))
}

// fill leaves the given number of bytes free on a member's volume, and returns the function that undoes that.
func (d *database) fill(claim string, free int64) (empty func()) {
	root, err := d.lab.VolumePath(d.Context(), d.namespace, claim)
	d.must(err)
	path := filepath.Join(root, "ballast")
	d.run("", "sh", "-c", fmt.Sprintf(`fallocate -l $(( $(stat -f -c '%%a * %%S' $0) - %d )) $1`, max(free, 64<<20)), root, path)
	if free == 0 {
		_, _ = d.try("", "sh", "-c", "cat /dev/zero >>$0", path) // it ends when the volume is full
	}
	return func() { d.must(os.Remove(path)) }
}

// fillVolume fills the volumes of all members, and recovers by raising their size.
func fillVolume(d *database) {
	for _, pod := range d.pods() {
		defer d.fill(pod.Name, 0)()
	}
	dsn := d.target.Load().(string)
	d.await(time.Minute, func() error {
		if _, err := ask(d.Context(), dsn, "CREATE TABLE IF NOT EXISTS filler (x text); INSERT INTO filler SELECT md5(i::text) FROM generate_series(1, 100000) i"); err == nil {
			return errors.New("a write to a full volume has succeeded")
		}
		return nil
	})
	d.await(time.Minute, func() error { return d.is(map[string][]string{api.Healthy: {"Degraded"}}) })
	d.edit("storage: {size: %d}", d.volumeSize()+400<<20)
	d.writer.awaitWrite(d.site, 3*time.Minute)
	d.expect(dsn, "DROP TABLE IF EXISTS filler", "")
}
