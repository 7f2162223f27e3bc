// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// TestVolumes runs under a quota, with a file server that can fail. With RELEASED, the operator of that release
// creates the cluster.
func TestVolumes(t *testing.T) {
	s, released := newGentleSite(t), os.Getenv("RELEASED")
	if released != "" {
		s.kubectl("apply", "-f", released+"/operator/chart/crds")
		s.installChart(released+"/operator/chart", "--set=image="+releasedImage)
	}
	s.prepare()
	export := s.export()
	d := s.create("orders", "image: '%s', storage: {size: 1Gi}, %s, parameters: {%s, max_connections: 50}, backup: {claimName: export},"+
		"resources: {requests: {memory: 100Mi}, limits: {memory: 1Gi}}", postgresImage, adminRole, smallBuffer).load()
	d.gausskit(d.primary().Name, "edit-config", "--yes", "--set", "ttl=20s", "--set", "suspectAfter=6s")
	d.awaitBackup()
	s.kubectl("create", "quota", "memory", "--hard=requests.memory=600Mi") // no room for a fourth member
	if released != "" {
		d.playAll([]scenario{{"Upgrade", upgradeOperator}})
	}
	d.playAll([]scenario{
		{"Quota", exceedQuota}, {"Memory", exceedMemory}, {"FileServer", func(d *database) { loseFileServer(d, export) }},
		{"WAL", addWALVolumes}, {"Rewind", rewindWithWALVolume}, {"LostWAL", loseWALVolume}, {"Restore", restoreFromExport},
	})
}

// export creates the claim "export", which cannot be mounted while the returned directory is renamed.
func (s *site) export() string {
	s.kubectl("wait", "pvc/backups", "--for=jsonpath={.status.phase}=Bound")
	root, err := s.lab.VolumePath(s.Context(), s.namespace, "backups")
	s.must(err)
	s.run("", "mkdir", "-m", "777", root+"/export")
	name := s.kubectl("get", "pvc/backups", "-o", "jsonpath={.spec.volumeName}")
	const shared = "storageClassName: '', accessModes: [ReadWriteMany]"
	s.apply("{apiVersion: v1, kind: PersistentVolume, metadata: {name: in-%s}, spec: {%s, capacity: {storage: 1Gi}, local: {path: %s/export}, nodeAffinity: %s}}",
		name, shared, s.kubectl("get", "pv", name, "-o", "jsonpath={.spec.local.path}"), s.kubectl("get", "pv", name, "-o", "jsonpath={.spec.nodeAffinity}"))
	s.apply("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: export}, spec: {%s, volumeName: in-%s, resources: {requests: {storage: 1Gi}}}}", shared, name)
	return root + "/export"
}

func upgradeOperator(d *database) {
	uri := d.secret("orders-app", "uri")
	d.rolls(func() {
		d.kubectl("apply", "-f", "../chart/crds")
		d.install()
	})
	d.expect(uri, "SHOW max_connections", "50")
}

func exceedQuota(d *database) {
	d.keepsPods(func() {
		d.edit("resources: {requests: {memory: 500Mi}}")
		d.refuses("PodRefused", "the resource quota memory allows 600Mi")
		d.edit("resources: {requests: {memory: 100Mi}}")
	})
}

// exceedMemory checks that only the session of a query that needs too much memory ends.
func exceedMemory(d *database) {
	other, err := pgconn.Connect(d.Context(), d.writes())
	d.must(err)
	defer other.Close(d.Context())
	_, err = ask(d.Context(), d.writes(), "SELECT cardinality(array_agg(lpad(i::text, 10000))) FROM generate_series(1, 300000) i")
	if refusal, ok := errors.AsType[*pgconn.PgError](err); !ok || refusal.Code != "57P01" {
		d.Errorf("the query has ended with %v, want its session to be terminated", err)
	}
	d.must(other.Ping(d.Context()))
}

func loseFileServer(d *database, export string) {
	standby, primary := d.standby(), d.primary()
	d.must(os.Rename(export, export+"-down"))
	d.kubectl("delete", "pod", standby.Name)
	d.refuses("BackupVolumeMissing", "cannot mount")
	d.check()
	d.must(os.Rename(export+"-down", export))
	d.settle()
	if d.must(d.get(standby.Name, standby)); !objects.HasBackups(standby) || d.primary().UID != primary.UID {
		d.Errorf("the standby has the volumes %v, and the primary is %s; want the backup volume, and the same primary", standby.Spec.Volumes, d.primary().Name)
	}
}

func (d *database) hasWALVolumes() {
	d.Helper()
	d.settle()
	for _, pod := range d.pods() {
		if got := d.kubectl("exec", pod.Name, "--", "readlink", "-f", podfs.DataDir+"/pg_wal"); filepath.Dir(got) != podfs.WALVolume {
			d.Errorf("the WAL of %s is in %s, want it on its own volume", pod.Name, got)
		}
	}
}

func addWALVolumes(d *database) {
	d.keepsPods(func() {
		d.edit("storage: {wal: {size: 256Mi, className: locl}}")
		d.refuses("Waiting", `"locl"`)
		d.edit("storage: {wal: null}")
	})
	crowded, ballast := d.standby().Name, podfs.DataDir+"/pg_wal/ballast"
	d.kubectl("exec", crowded, "--", "dd", "if=/dev/zero", "of="+ballast, "bs=1M", "count=250")
	d.rolls(func() { d.edit("storage: {wal: {size: 256Mi}}") })
	d.refuses("Waiting", crowded+" cannot move its WAL")
	d.kubectl("exec", crowded, "--", "rm", ballast)
	d.edit("storage: {wal: {size: 512Mi}}")
	d.hasWALVolumes()
	d.keepsPods(func() { d.edit("storage: {wal: {size: 640Mi}}") })
	d.everywhere("SHOW wal_keep_size", "80MB")
}

func rewindWithWALVolume(d *database) {
	killNode(d)
	d.settle()
	d.gausskit(d.primary().Name, "reinit", d.standby().Name, "--yes")
	d.check()
	d.hasWALVolumes()
}

func loseWALVolume(d *database) {
	lost := d.standby()
	name, others := lost.Name, "--selector=kubernetes.io/hostname!="+lost.Spec.NodeName
	d.kubectl("cordon", others) // the old Pod still occupies its node, so the scheduler has no preference
	defer d.kubectl("uncordon", others)
	d.kubectl("delete", "quota/memory", "pvc/"+name+"-wal", "pod/"+name, "--wait=false")
	d.awaitRemoval(name)
	d.hasWALVolumes()
}

// restoreFromExport replays the WAL of all earlier scenarios onto the first backup.
func restoreFromExport(d *database) {
	_, rows := d.archived()
	c := d.create("copy", "image: '%s', instances: 1, storage: {size: 1Gi, wal: {size: 1Gi}}, %s, restore: {claimName: export, cluster: orders}", postgresImage, adminRole)
	(&database{cluster: c}).hasWALVolumes()
	d.await(time.Minute, func() error { return d.writer.lost(d.Context(), c.writes(), rows) })
}
