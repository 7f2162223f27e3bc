// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/gausskit/gausskit/ha/certificate"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// patient is the spec of a cluster that tolerates a busy machine.
const patient = "storage: {size: 1Gi}, settings: {ttl: 20s, suspectAfter: 6s}, " + adminRole

func newGentleSite(t *testing.T) *site {
	s := newSite(t)
	s.gentle = true
	return s
}

// load waits for a cluster, and starts a writer on it.
func (c cluster) load() *database {
	c.Helper()
	c.settle()
	dsn, target := c.writes(), &atomic.Value{}
	target.Store(dsn)
	return &database{cluster: c, target: target, writer: c.write("rows", func() string { return dsn })}
}

// digest describes all rows that the writer's table has.
const digest = "SELECT count(*) || ' ' || md5(string_agg(id::text, ',' ORDER BY id)) FROM rows"

// TestObjectStore loses everything but the bucket and its credentials, and restores to a chosen second.
func TestObjectStore(t *testing.T) {
	s := newGentleSite(t)
	if !isInstalled("pgbackrest") {
		t.Skip("pgBackRest is not installed")
	}
	server := s3test.Start(t, filepath.Join(t.TempDir(), "s3"), s.clientIP())
	create := func() cluster {
		s.prepare()
		s.kubectl("create", "secret", "generic", "s3", "--from-file=ca.crt="+server.CA,
			"--from-literal=AWS_ACCESS_KEY_ID="+s3test.AccessKey, "--from-literal=AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
		return s.create("orders", "image: '%s', %s, backupRepository: {location: 's3://%s', retention: 14d, s3: {secretName: s3, caSecret: s3, endpoint: '%s'}}",
			backupImage, patient, s3test.Bucket, server.Endpoint)
	}
	server.Await(t)
	d := create().load()
	d.awaitBackup()
	want, target := d.deleteAfterSwitchover()
	segment := s.value(d.writes(), "SELECT pg_walfile_name(pg_switch_wal())")
	s.expect(d.writes(), fmt.Sprintf("SELECT last_archived_wal >= '%s' FROM pg_stat_archiver", segment), "t")
	t.Log(d.gausskit("orders-1", "backup", "list"))

	s.kubectl("delete", "namespace", s.namespace)
	s.createNamespace(s.namespace)
	c := create()
	c.restoreTo(target)
	d.everywhere(digest, want)
	s.expect(c.writes(), digest, want)
	s.must(d.writer.lost(t.Context(), c.writes(), d.writer.Rows()))
	s.expect(s.secret("orders-app", "uri"), "CREATE TABLE later ()", "")
	c.awaitBackup()
	t.Logf("RESULT the restore has exactly the rows %s, of which %d were acknowledged", want, len(d.writer.Rows()))
}

// deleteAfterSwitchover stops the writer and deletes its rows. It returns their digest, and a second at which they existed.
func (d *database) deleteAfterSwitchover() (want string, target time.Time) {
	d.gausskit(d.primary().Name, "switchover", "--yes")
	d.writer.awaitWrite(d.site, time.Minute)
	d.writer.stop()
	d.expect(d.writes(), "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'INSERT%'", "0")
	want, target = d.value(d.writes(), digest), time.Now().UTC().Truncate(time.Second).Add(time.Second)
	d.expect(d.writes(), fmt.Sprintf("SELECT now() > '%s'", target.Format(time.RFC3339)), "t")
	d.expect(d.writes(), "DELETE FROM rows; INSERT INTO rows VALUES (-1)", "")
	return want, target
}

// restoreTo restores a new cluster that finds backups under its name.
func (c cluster) restoreTo(target time.Time) {
	c.refuses("BackupsFound", "spec.restore")
	found := meta.FindStatusCondition(c.resource().Status.Conditions, api.Reconciled).Message
	c.kubectl("annotate", "gk/"+c.name, objects.AllowRestoreAnnotation+"="+regexp.MustCompile(`\S+Z`).FindString(found)) // in case a backup has followed the target
	c.edit("restore: {time: '%s'}", target.Format(time.RFC3339))
	c.settle()
}

func (c cluster) awaitBackup() {
	c.Helper()
	c.await(2*time.Minute, testkit.Check(func() bool { return c.resource().Status.LastBackup != nil }))
}

// outsideServer runs a PostgreSQL whose configuration would not work in a member's Pod, and trusts a user.
const outsideServer = `initdb -N -D /own/data -E UTF8 && cd /own/data && mkdir ../log
echo "listen_addresses = '*'
unix_socket_directories = '/own'
logging_collector = on
log_directory = '/own/log'
max_connections = 150
ssl = on
ssl_cert_file = '/tls/tls.crt'
ssl_key_file = '/tls/tls.key'" >>postgresql.conf
echo "host all postgres all trust
hostssl all,replication all all scram-sha-256" >pg_hba.conf
echo "CREATE ROLE gausskit LOGIN REPLICATION PASSWORD 'for-replication'
GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), \\
pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO gausskit
CREATE ROLE dba LOGIN SUPERUSER PASSWORD '` + adminPassword + `'
CREATE DATABASE app" | postgres --single -D . postgres
exec postgres -D /own/data`

const restricted = "securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}"

// issue creates a Secret with a certificate, its authority and a password.
func (s *site) issue(name, host, password string) certificate.Pair {
	authority, err := certificate.Authority(certificate.Pair{}, "own", time.Now())
	s.must(err)
	pair, err := certificate.Server(certificate.Pair{}, authority, []string{host}, time.Hour, time.Now())
	s.must(err)
	s.apply("{apiVersion: v1, kind: Secret, metadata: {name: %s}, stringData: {tls.crt: %q, tls.key: %q, ca.crt: %q, password: %q}}", name, pair.Cert, pair.Key, authority.Cert, password)
	return pair
}

// TestStandby imports a server that gausskit does not run, switches over to a second site, and forces the way back.
func TestStandby(t *testing.T) {
	s := newGentleSite(t)
	s.prepare()
	s.issue("old", "old", "for-replication")
	s.apply(`{apiVersion: v1, kind: Pod, metadata: {name: old, labels: {app: old}}, spec: {
		securityContext: {runAsNonRoot: true, fsGroup: 999, seccompProfile: {type: RuntimeDefault}},
		volumes: [{name: own, emptyDir: {}}, {name: tls, secret: {secretName: old, defaultMode: 288}}],
		containers: [{name: server, image: '%s', command: [sh, -ec, %q], %s, volumeMounts: [{name: own, mountPath: /own}, {name: tls, mountPath: /tls}]}]}}`,
		postgresImage, outsideServer, restricted)
	s.kubectl("expose", "pod", "old", "--port=5432")
	firstImage := postgresImage
	if os.Getenv("PGBIN") != "" {
		firstImage = newerImage
	}
	north := s.create("north", "image: '%s', %s, standbyOf: {addresses: ['mistyped:5432'], passwordSecret: old, caSecret: old}", firstImage, patient)
	old := adminDSN(s.serviceIP("old"))
	north.reports(api.Healthy, "Creating", "source")
	t.Log(meta.FindStatusCondition(north.resource().Status.Conditions, api.Healthy).Message)
	w := s.write("rows", func() string { return old })
	s.kubectl("exec", "old", "--", "sh", "-c", "umask 777; echo >/own/data/unreadable") // so that the copy is repeated
	north.edit("standbyOf: {addresses: ['old:5432']}")
	if firstImage != postgresImage {
		north.reports(api.Healthy, "Creating", "version")
		north.edit("image: '%s'", postgresImage)
	}
	north.reports(api.Healthy, "Creating", "unreadable")
	s.kubectl("exec", "old", "--", "rm", "-f", "/own/data/unreadable")
	north.settle()
	(&database{cluster: north}).everywhere("SELECT count(*) FROM pg_hba_file_rules WHERE auth_method = 'trust'", "0")
	north.edit("standbyOf: {promote: {sourceStopped: true}}")
	north.refuses("AwaitingSource", "accepts writes")
	w.stop()
	s.kubectl("delete", "pod", "old")
	north.refuses("AwaitingSource", "no server of source answers")
	north.edit("standbyOf: {promote: {force: true}}")
	north.reports(api.Ready, "AcceptsWrites", "")
	north.edit("standbyOf: null")
	s.kubectl("delete", "secret", "old")
	s.expect(s.secret("north-app", "uri"), "CREATE TABLE mine ()", "")
	s.must(w.lost(t.Context(), north.writes(), w.Rows()))
	t.Logf("RESULT the import has all %d rows", len(w.Rows()))

	const follow = "standbyOf: {cluster: %s, addresses: ['%[1]s-rw:5432'], passwordSecret: north-replication, caSecret: %[1]s-app}"
	south := s.create("south", "image: '%s', instances: 1, %s, %s", postgresImage, patient, fmt.Sprintf(follow, "north"))
	south.settle()
	north.settle()
	north.edit(follow, "south")
	north.refuses("RoleDiffers", "follow-cluster south south-rw:5432")
	dsn := north.writes()
	w = s.write("more", func() string { return dsn })
	out := north.gausskit(north.primary().Name, "follow-cluster", "south", "south-rw:5432", "--yes")
	w.stop()
	south.edit("standbyOf: {promote: {sourceStopped: true}}")
	south.refuses("AwaitingSource", "upTo must be")
	south.edit("standbyOf: {promote: {upTo: '%s'}}", regexp.MustCompile(`[0-9A-F]+/[0-9A-F]+`).FindString(out))
	s.expect(south.writes(), "INSERT INTO more VALUES (-1)", "")
	s.must(w.lost(t.Context(), south.writes(), w.Rows()))
	s.expect(adminDSN(s.serviceIP("north-ro")), "SELECT min(id) FROM more", "-1")
	north.settle()
	south.edit("standbyOf: null, partner: {cluster: north, addresses: ['north-rw.standby:5432'], caSecret: north-app}")
	south.settle()
	t.Logf("RESULT the switchover has kept all %d rows", len(w.Rows()))

	north.edit("standbyOf: {promote: {force: true}}")
	south.refuses("RoleDiffers", "has yielded to north")
	s.expect(north.writes(), "INSERT INTO more VALUES (-2)", "")
	s.expect(south.writes(), "SELECT pg_is_in_recovery()", "t")
	south.gausskit("south-1", "follow-cluster", "north", "north-rw:5432", "--force", "--yes")
	south.edit("partner: null, "+follow, "north")
	s.expect(south.writes(), "SELECT min(id) FROM more", "-2")
	north.settle()
	south.settle()
}

// TestRestoredNamespace restores a copy beside its running original as Velero would: without status, owners and
// cluster IPs, and with the resource last.
func TestRestoredNamespace(t *testing.T) {
	s := newGentleSite(t)
	s.prepare()
	d := s.create("orders", "image: '%s', %s", postgresImage, patient).load()
	d.writer.stop() // the volumes are copied file by file
	primary, stage := d.primary().Name, s.in("stage")
	s.copyTo(stage, "pvc,secrets,serviceaccounts")
	stage.prepare()
	stage.kubectl("wait", "pvc", "--all", "--for=jsonpath={.status.phase}=Bound")
	for _, pod := range d.pods() {
		from, fromErr := s.lab.VolumePath(t.Context(), s.namespace, pod.Name)
		to, toErr := s.lab.VolumePath(t.Context(), stage.namespace, pod.Name)
		s.must(errors.Join(fromErr, toErr))
		s.await(time.Minute, func() error { // a file can vanish
			_, err := s.try("", "cp", "-af", from+"/.", to)
			return err
		})
	}
	s.expect(d.writes(), "INSERT INTO rows VALUES (-1)", "")
	s.copyTo(stage, "pods,services,endpointslices")
	s.await(time.Minute, testkit.Check(func() bool {
		log, _ := s.try("", "kubectl", "-n", stage.namespace, "logs", primary) // it fails until the container runs
		return strings.Contains(log, "belong to the namespace")
	}))
	clone := stage.create("orders", "image: '%s', %s", postgresImage, patient)
	clone.refuses("AddressesChanged", s.serviceIP("orders-1"))
	clone.settle()
	s.expect(clone.writes(), "INSERT INTO rows VALUES (-2)", "")
	s.must(d.writer.lost(t.Context(), clone.writes(), d.writer.Rows()))
	s.expect(clone.writes(), "SELECT sum(id) FROM rows WHERE id < 0", "-2")
	d.everywhere("SELECT sum(id) FROM rows WHERE id < 0", "-1")
	if d.settle(); d.primary().Name != primary {
		t.Errorf("the original's primary is %s, want still %s", d.primary().Name, primary)
	}
}

func (s *site) copyTo(target *site, kinds string) {
	var list unstructured.UnstructuredList
	s.must(list.UnmarshalJSON([]byte(s.kubectl("get", kinds, "-l", objects.ClusterLabel, "-o", "json"))))
	for _, o := range list.Items {
		if o.GetGenerateName() != "" {
			continue
		}
		annotations := o.GetAnnotations()
		maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, "pv.kubernetes.io/") })
		o.SetAnnotations(annotations)
		o.SetNamespace(target.namespace)
		for field := range strings.FieldsSeq("status metadata.uid metadata.resourceVersion metadata.ownerReferences spec.clusterIP spec.clusterIPs spec.volumeName spec.nodeName") {
			unstructured.RemoveNestedField(o.Object, strings.Split(field, ".")...)
		}
		s.must(s.client.Create(s.Context(), &o))
	}
}
