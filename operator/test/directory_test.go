// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

const mountsRepository = "templates: {pod: {spec: {volumes: [{name: repository, persistentVolumeClaim: {claimName: backups}}]," +
	"containers: [{name: database, volumeMounts: [{name: repository, mountPath: /repository}]}]}}}"

// TestGaussRepository loses all volumes of an openGauss cluster, and restores it to a second after a switchover.
func TestGaussRepository(t *testing.T) {
	if _, err := os.Stat(os.Getenv("IMAGES") + "/opengauss.tar"); err != nil || os.Getenv("GAUSSHOME") == "" {
		t.Skip("needs GAUSSHOME, and its image from build-images in IMAGES")
	}
	s := newGentleSite(t)
	s.slow = true
	s.prepare()
	const spec = "image: '" + gaussImage + "', " + smallGauss + ", settings: {ttl: 20s, suspectAfter: 6s}, " + adminRole + ", " + mountsRepository +
		", setup: {locale: C.UTF-8}, backupRepository: {location: /repository, retention: 1d, verify: 'off'}"
	d := s.create("orders", spec).load()
	d.awaitBackup()
	want, target := d.deleteAfterSwitchover()
	segment := s.value(d.writes(), "SELECT pg_xlogfile_name(pg_switch_xlog())")
	s.kubectl("exec", "orders-1", "--", "sh", "-c", "until ls /repository/*/orders/wal/*/"+segment+".gz; do sleep 1; done")
	t.Log(d.gausskit("orders-1", "backup", "list"), d.gausskit("orders-1", "backup", "verify"))

	s.kubectl("delete", "gk", "orders")
	s.kubectl("delete", "pvc", "-l", objects.ClusterLabel+"=orders", "--wait=false")
	c := s.create("orders", spec+", instances: 1")
	c.restoreTo(target)
	s.expect(c.writes(), digest, want)
	s.must(d.writer.lost(t.Context(), c.writes(), d.writer.Rows()))
	s.expect(c.writes(), "SELECT lower('ÉCOLE')", "école")
	c.awaitBackup()
}

// TestDirectoryRepository takes scheduled backups into a directory, and restores a chosen one in another namespace.
func TestDirectoryRepository(t *testing.T) {
	s := newGentleSite(t)
	if !isInstalled("pgbackrest") {
		t.Skip("pgBackRest is not installed")
	}
	const spec = "image: '" + backupImage + "', instances: 1, " + patient + ", " + mountsRepository + ", "
	s.prepare()
	d := s.create("orders", spec+"setup: {encoding: LATIN1},"+
		"backupRepository: {location: /repository, retention: 1d, full: '0 0 1 * *', incremental: '* * * * *', verify: 'off'}").load()
	var list struct {
		Archives []struct {
			Name    string
			Backups []struct{ Label string }
		}
	}
	d.awaitBackup()
	first := d.resource().Status.LastBackup
	s.await(3*time.Minute, testkit.Check(func() bool { return first.Before(d.resource().Status.LastBackup) }))
	d.edit("backupRepository: {incremental: 'off'}")
	s.must(json.Unmarshal([]byte(d.gausskit("orders-1", "backup", "list", "-o", "json")), &list))
	if len(list.Archives) != 1 || len(list.Archives[0].Backups) < 2 || list.Archives[0].Name == "" || !strings.HasSuffix(list.Archives[0].Backups[1].Label, "I") {
		t.Fatalf("the repository has %+v, want one archive with a full and an incremental backup", list)
	}
	d.writer.stop()
	segment := s.value(d.writes(), "SELECT pg_walfile_name(pg_switch_wal())")
	s.expect(d.writes(), fmt.Sprintf("SELECT last_archived_wal >= '%s' FROM pg_stat_archiver", segment), "t")
	s.kubectl("delete", "gk", "orders", "--cascade=foreground")

	drill := s.in("drill")
	drill.prepare()
	drill.kubectl("wait", "pvc/backups", "--for=jsonpath={.status.phase}=Bound")
	from, fromErr := s.lab.VolumePath(t.Context(), s.namespace, "backups")
	to, toErr := s.lab.VolumePath(t.Context(), drill.namespace, "backups")
	s.must(errors.Join(fromErr, toErr))
	s.run("", "cp", "-a", from+"/.", to)
	const absent = "20010203-040506F"
	c := drill.create("copy", spec+"restore: {repository: {location: /repository}, cluster: orders, clusterNamespace: %s, archive: '%s', backup: %s}",
		s.namespace, list.Archives[0].Name, absent)
	c.reports(api.Healthy, "Creating", "cannot choose a backup")
	c.edit("restore: {backup: %s}", list.Archives[0].Backups[0].Label)
	c.settle()
	s.expect(c.writes(), "SHOW server_encoding", "LATIN1")
	s.must(d.writer.lost(t.Context(), c.writes(), d.writer.Rows()))
}

// TestRestoreInPod runs gausskit restore in a Pod, and then creates the resource again on its volumes. It must still own its archive.
func TestRestoreInPod(t *testing.T) {
	s := newGentleSite(t)
	if !isInstalled("pgbackrest") {
		t.Skip("pgBackRest is not installed")
	}
	const spec = "image: '" + backupImage + "', " + patient + ", " + mountsRepository +
		", backupRepository: {location: /repository, retention: 1d, verify: 'off'}"
	s.prepare()
	d := s.create("orders", spec).load()
	d.awaitBackup()
	want, target := d.deleteAfterSwitchover()
	t.Log(d.gausskit(d.standby().Name, "restore", "--yes", "--to", target.Format(time.RFC3339)))
	d.settle()
	d.everywhere(digest, want)
	s.expect(d.writes(), digest, want)
	s.must(d.writer.lost(t.Context(), d.writes(), d.writer.Rows()))
	d.gausskit(d.primary().Name, "restore", "--discard", "--yes")
	d.gausskit(d.primary().Name, "backup")

	s.kubectl("delete", "gk", "orders", "--cascade=foreground")
	c := s.create("orders", spec)
	c.settle()
	c.gausskit(c.primary().Name, "backup")
	s.expect(c.writes(), digest, want)
}
